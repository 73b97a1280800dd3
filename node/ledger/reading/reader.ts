/** Answers questions from the applied chain: entries, blocks, queries, proofs. Only reads. */

import { fromHex, fromUtf8, toBase64, toHex } from '../../../src/bytes.ts'
import { invariant } from '../../../src/errors.ts'
import { formatInstant } from '../../../src/json.ts'
import { decodeBlock } from '../../../src/ledger/block.ts'
import { decodeEnvelope, type Envelope, type GroupPlace, groupPlaceOf } from '../../../src/ledger/dsse.ts'
import { groupPath, groupRange } from '../../../src/ledger/group.ts'
import { decodeMember, type Submitter } from '../../../src/ledger/member.ts'
import { PAYLOAD_TYPES, SUBMITTED } from '../../../src/ledger/payload-types.ts'
import { encodePruningProof } from '../../../src/light/pruning-proof.ts'
import { type GroupRecord, type PlacedLeaf, printRecords } from '../../../src/light/records.ts'
import { encodePolicyUpdates, type PolicyUpdate, readPolicyUpdate } from '../../../src/light/updates.ts'
import { HASH_BYTES, POLICY_UPDATES_MAX } from '../../../src/limits.ts'
import { encodeEntryBundle, TILE_WIDTH, type TileId, tileWidth } from '../../../src/merkle/tiles.ts'
import { claimsQuorum } from '../../../src/notes/certificate.ts'
import { checkpointOf } from '../../../src/notes/checkpoint.ts'
import { type Policy, printPolicy } from '../../../src/notes/policy.ts'
import { printTlogProof } from '../../../src/notes/tlog-proof.ts'
import {
  type EntryQuery,
  type QueryPage,
  VALUES_MAX,
  type ValuePage,
  type ValueQuery,
} from '../../api/queries.ts'
import type { BlockView, BundleFiles, CheckpointView, EntryView } from '../../api/results.ts'
import { type OnRead, ServiceError } from '../../kernel/service.ts'
import { type BlockFacts, type LedgerStore, VALUES_READ_MAX } from '../../store/ledger-store.ts'
import type { PublishedFinality } from '../finality/published.ts'
import { type PageLimits, queryEntries } from './query.ts'
import { blockView, entryView, leafJson, type PlacedEntry } from './views.ts'

/** Limit of one answer with changes of membership: about twenty changes. A client asks again for more. */
const UPDATES_BYTES_PER_ANSWER = 524_288

/** The newest certificate, and the policies. */
type Certified = Pick<PublishedFinality, 'size' | 'note' | 'sequence' | 'policyAt'> &
  Partial<Pick<PublishedFinality, 'needsWitnesses'>>

export class LedgerReader {
  readonly #store: LedgerStore
  readonly #finality: Certified
  readonly #page: PageLimits | undefined
  /** What all proofs need again: the texts of policies, and the leaf of each submitter of genesis. */
  readonly #policies = new WeakMap<Policy, string>()
  readonly #founders = new WeakMap<Submitter, number>()

  constructor(store: LedgerStore, finality: Certified, page?: PageLimits) {
    this.#store = store
    this.#finality = finality
    this.#page = page
  }

  /** The policy that the newest certificate satisfies. */
  policy(): string {
    return this.#policyAt(Math.max(this.#finality.size, 1))
  }

  #policyAt(size: number): string {
    const policy = this.#finality.policyAt(size)
    if (!this.#policies.has(policy)) this.#policies.set(policy, printPolicy(policy))
    return this.#policies.get(policy)!
  }

  /** The final changes after the first `since`, oldest first, each with a proof under the policy before it. */
  async policyUpdates(since: number, max = POLICY_UPDATES_MAX): Promise<Uint8Array> {
    const { members, tree } = this.#store
    const updates: PolicyUpdate[] = []
    for (let bytes = 0; bytes < UPDATES_BYTES_PER_ANSWER && updates.length < max; ) {
      const sequence = since + updates.length + 1
      const size = members.boundaryOf(sequence)
      if (size === undefined) break
      const checkpoint = await this.#store.certificates.at(size)
      const index = await this.#store.leaves.change(sequence)
      if (checkpoint === undefined || index === undefined) break
      const leaf = await readLeaf(this.#store, index)
      const path = await tree.inclusionPath(index, size)
      updates.push(readPolicyUpdate(leaf, { index, path, checkpoint }))
      bytes += leaf.length + checkpoint.length
    }
    return encodePolicyUpdates(updates)
  }

  /** A tile of the tree that the newest certificate covers, or of an earlier tree. */
  async tile(tile: TileId, onRead: OnRead): Promise<Uint8Array> {
    const { level, index, width } = tile
    if (width > tileWidth(level, index, this.#finality.size)) {
      throw new ServiceError('not-found', 'No certificate covers this tile yet.', { ...tile })
    }
    if (level !== 'entries') {
      // The tile on disk may have more hashes than the newest certificate covers.
      const hashes = (await this.#store.tree.tile(level, index)).subarray(0, width * HASH_BYTES)
      onRead(hashes.length)
      return hashes
    }
    const first = index * TILE_WIDTH
    const leaves = (await this.#store.chain.leaves(first, first + width - 1, onRead)).map(({ leaf }) => leaf)
    const place = leaves.findIndex((leaf) => leaf.length === 0)
    if (place >= 0) throw await pruned(this.#store, first + place)
    return encodeEntryBundle(leaves)
  }

  minimumIndex(): number {
    return TILE_WIDTH * Math.ceil(this.#store.chain.prunedTo / TILE_WIDTH)
  }

  async pruningProof(): Promise<Uint8Array | undefined> {
    const { chain, tip } = this.#store
    const { prunedTo } = chain
    const facts = prunedTo > 0 ? await chain.factsOfLeaf(prunedTo - 1) : undefined
    if (!facts) return undefined
    const { holes, leaves } = decodeBlock((await chain.blockBytes(facts.height))!, true)
    const index = holes?.values().next().value?.decision
    if (index === undefined || index >= tip.size) return undefined
    const [decision] = await chain.leaves(index, index, () => {})
    return encodePruningProof({ index, decision: decision!.leaf, seal: leaves.at(-1)! })
  }

  /** The index of the leaf with this id (leaf hash in hex), if the applied chain has it. */
  async indexOf(id: string): Promise<number | undefined> {
    const [index] = await this.#store.leaves.find([fromHex(id, HASH_BYTES)])
    // Records of a block can be read a little before it is applied.
    return index !== undefined && index < this.#store.tip.size ? index : undefined
  }

  async place(index: number): Promise<BlockFacts> {
    const facts = await this.#store.chain.factsOfLeaf(index)
    if (!facts) throw new ServiceError('not-found', `There is no leaf ${index} in the tree yet.`, { index })
    return facts
  }

  /** The first leaf in [from, to) with an event of exactly this type. Pruned entries have none. */
  async firstOfType(type: string, from: number, to: number): Promise<number | undefined> {
    for await (const { leaves } of this.#store.leaves.search({ type }, { from, to, reverse: false })) {
      if (leaves.length > 0) return leaves[0]
    }
    return undefined
  }

  async entryAt(index: number): Promise<EntryView> {
    const facts = await this.place(index)
    const leaf = await readLeaf(this.#store, index)
    return this.#view({ leaf, entry: leafJson(leaf), index, facts })
  }

  async block(height: number, onRead: OnRead): Promise<BlockView> {
    const facts = await this.#store.chain.facts(height)
    const bytes = facts && (await this.#store.chain.blockBytes(height))
    onRead(bytes?.length ?? 0)
    if (!facts || !bytes) throw new ServiceError('not-found', `There is no block ${height} yet.`, { height })
    return blockView(bytes, facts)
  }

  async checkpoint(): Promise<CheckpointView> {
    const note = this.#finality.note
    if (note === undefined) throw notFinal('No checkpoint has been certified yet. Retry in a moment.')
    const { origin, size, root } = checkpointOf(note)
    const { height, time } = await this.place(size - 1)
    return { origin, size, root: toBase64(root), height, time: formatInstant(time), note }
  }

  async inclusion(index: number, size: number): Promise<string[]> {
    this.#checkSize(size)
    return (await this.#store.tree.inclusionPath(index, size)).map(toHex)
  }

  async consistency(from: number, to: number): Promise<string[]> {
    this.#checkSize(to)
    return (await this.#store.tree.consistencyPath(from, to)).map(toHex)
  }

  /**
   * The files with which anyone can verify the entry offline. It takes the oldest kept certificate that the verifier
   * can check, because that one shows who had cosigned soon after the entry was recorded.
   * @param since number of changes of membership that the verifier's policy has followed, by default all
   */
  async bundle(id: string, since = this.#finality.sequence): Promise<BundleFiles> {
    const index = await this.indexOf(id)
    if (index === undefined) throw notFound(id)
    const newest = { size: this.#finality.size, note: this.#finality.note }
    if (newest.note === undefined || index >= newest.size) {
      throw notFinal(`Entry ${id} is recorded but no certificate covers it yet. Retry in a moment.`)
    }
    const { members, tree, genesis } = this.#store
    const boundary = since === 0 ? 0 : (members.boundaryOf(since) ?? newest.size)
    const from = Math.max(index, boundary) + 1
    const { needsWitnesses } = this.#finality
    // Under load each read waits for a turn of the event loop. So all that can go together do.
    const [kept, block] = await Promise.all([
      this.#store.certificates.firstFrom(from, needsWitnesses),
      this.place(index),
    ])
    // The operator may demand more witnesses now than when it was made.
    const isEnough = kept && (!needsWitnesses || claimsQuorum(this.#finality.policyAt(kept.size), kept.note))
    const { size, note: checkpoint } = isEnough ? kept : newest
    const placed = async (at: number): Promise<PlacedLeaf> => {
      const [leaf, path] = await Promise.all([
        genesis.block.leaves[at] ?? readLeaf(this.#store, at),
        tree.inclusionPath(at, size),
      ])
      return { index: at, leaf, path }
    }
    const [entry, first, seal] = await Promise.all([placed(index), placed(0), placed(block.size - 1)])
    const envelope = decodeEnvelope(entry.leaf)
    const inGroup = groupPlaceOf(envelope)
    const [submitter, group] = await Promise.all([
      this.#submitterRecord(envelope, index).then((at) => (at === undefined ? undefined : placed(at))),
      inGroup && this.#groupRecord(index, inGroup, placed),
    ])
    return {
      id,
      entry: fromUtf8(entry.leaf),
      proof: printTlogProof({ index, path: entry.path, checkpoint: checkpoint! }),
      records: printRecords({
        genesis: first,
        seal,
        ...(group && { group }),
        ...(submitter && { submitter }),
      }),
      policy: this.#policyAt(size),
    }
  }

  /** Reads no other event of the group: the tree has their hashes, also of those that are pruned. */
  async #groupRecord(
    index: number,
    place: GroupPlace,
    placed: (index: number) => Promise<PlacedLeaf>,
  ): Promise<GroupRecord> {
    const { first, signature } = groupRange(index, place)
    const [leaf, hashes] = await Promise.all([
      placed(signature),
      this.#store.tree.leafHashes(first, place.size),
    ])
    return { ...leaf, eventPath: groupPath(hashes, place.position) }
  }

  /** The index of the leaf that admitted the submitter of entry `index`; undefined for the ledger's own records. */
  async #submitterRecord({ payloadType, signatures }: Envelope, index: number): Promise<number | undefined> {
    const { members, genesis } = this.#store
    if (!SUBMITTED.includes(payloadType)) return undefined
    const submitter = members.at(index + 1).submitterByKeyId.get(signatures[0]!.keyid)
    invariant(submitter, 'The submitter of a recorded entry is not a member.', { index })
    const sequence = members.putBy(submitter, index + 1)
    if (sequence > 0) return this.#store.leaves.change(sequence)
    const isRecord = (leaf: Uint8Array) => {
      const { payloadType, payload } = decodeEnvelope(leaf)
      return payloadType === PAYLOAD_TYPES.member && decodeMember(payload).name === submitter.name
    }
    if (!this.#founders.has(submitter))
      this.#founders.set(submitter, genesis.block.leaves.findIndex(isRecord))
    return this.#founders.get(submitter)
  }

  /** A page of the entries that fit `query`. `onRead` is told the cost of each read, in bytes. */
  query(query: EntryQuery, onRead: OnRead): Promise<QueryPage> {
    return queryEntries(this.#store, query, this.#view, onRead, this.#page)
  }

  /** The sources or types that match a pattern, those in use most recently first. */
  async values({ attribute, pattern }: ValueQuery, onRead: OnRead): Promise<ValuePage> {
    const { values, more } = await this.#store.values.find(attribute, pattern, VALUES_READ_MAX, onRead)
    return { values: values.slice(0, VALUES_MAX), more: more || values.length > VALUES_MAX }
  }

  readonly #view = (entry: PlacedEntry): EntryView =>
    entryView(entry, this.#store.members.at(entry.index + 1), this.#finality.size)

  #checkSize(size: number): void {
    if (size > this.#store.tip.size) {
      throw new ServiceError('not-found', `The tree has ${this.#store.tip.size} leaves so far.`, { size })
    }
  }
}

/** The error for an entry that is not in the log. */
export function notFound(id: string): ServiceError {
  return new ServiceError('not-found', `This node knows no entry ${id}.`, { id })
}

function notFinal(message: string): ServiceError {
  return new ServiceError('not-final', message)
}

/** The bytes of an applied leaf. Throws ServiceError not-found. */
async function readLeaf(store: LedgerStore, index: number): Promise<Uint8Array> {
  const leaf = await store.chain.leaf(index)
  if (!leaf) throw new ServiceError('not-found', `There is no leaf ${index} in the tree yet.`)
  if (leaf.length === 0) throw await pruned(store, index)
  return leaf
}

/** The error for an entry of which only the hash is left. */
async function pruned({ chain }: LedgerStore, index: number): Promise<ServiceError> {
  const hole = await chain.tombstone(index)
  invariant(hole, 'Only a pruned entry has an empty leaf.', { index })
  const { decision, hash } = hole
  const time = formatInstant(hole.prunedAt)
  return new ServiceError(
    'pruned',
    `This node has kept only the hash of entry ${index}: its content was pruned at ${time}, by the ` +
      `retention policy of entry ${decision}. Proofs of it that were made before stay valid.`,
    { index, id: toHex(hash), pruned: time, decision },
  )
}
