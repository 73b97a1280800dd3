/**
 * Verifies entries that a node has shown against a trusted policy. It needs no right beyond reading those entries: the
 * seal of a block covers the ids of its entries, so one inclusion proof verifies all entries of a block.
 */

import { fromHex } from '../../src/bytes.ts'
import { keyId } from '../../src/crypto/keys.ts'
import type { SignatureSuite } from '../../src/crypto/suite.ts'
import { isSendersFault } from '../../src/errors.ts'
import { array, formatInstant, type Json, object } from '../../src/json.ts'
import { decodeBlock } from '../../src/ledger/block.ts'
import { decodeEnvelope, envelopeFromJson } from '../../src/ledger/dsse.ts'
import { WITH_EVENTS } from '../../src/ledger/payload-types.ts'
import { hash } from '../../src/ledger/seal.ts'
import { memberIn } from '../../src/light/block-leaves.ts'
import { type LedgerSource, stepLightClient } from '../../src/light/client.ts'
import { eventProof, inParallel, sparseAmong } from '../../src/light/collect-proof-set.ts'
import { policySequence } from '../../src/light/next-policy.ts'
import { unfitFor } from '../../src/light/verify.ts'
import { HASH_BYTES, PROOF_HASHES_MAX } from '../../src/limits.ts'
import { leafHash } from '../../src/merkle/hash.ts'
import { verifyInclusion } from '../../src/merkle/verify.ts'
import type { Checkpoint } from '../../src/notes/checkpoint.ts'
import { parsePolicy } from '../../src/notes/policy.ts'
import { agree, WrongAnswer } from '../api/answers.ts'
import type { BlockView, CheckpointView, EntryView } from '../api/results.ts'
import { groupBy } from '../platform/group-by.ts'
import { OperationError } from '../platform/operation-error.ts'
import { pause } from './pause.ts'
import { genesisBytes, policyUpdates, readReply } from './replies.ts'
import { askUntil, type MethodName, type Params, type Target } from './rpc.ts'
import type { TrustedPolicy } from './session.ts'

/** For one call, with its retries. */
const CALL_MS = 20_000
const POLL_MS = 100

/** What was verified earlier. Concurrent verifications share it, so it only grows. */
export interface Certainties {
  tree?: Checkpoint
  /** When a quorum had signed that tree, in ms since 1970. */
  signedMs?: number
  /** By key id: the verified records with that key. A key may be admitted again under another name. */
  readonly signers: Map<string, { readonly index: number; readonly name: string }[]>
  /** The membership changes that `signers` includes, and the leaf before which the node shows no other. */
  members?: { readonly sequence: number; readonly end: number }
}

interface Certifying {
  readonly policy: TrustedPolicy
  readonly suite: SignatureSuite
  readonly known: Certainties
  /** The time that is left to wait for certificates. */
  readonly patience: { leftMs: number }
}

export class CertifiedEntries {
  readonly #target: Target
  readonly #how: Certifying

  constructor(target: Target, how: Certifying) {
    this.#target = target
    this.#how = how
  }

  /**
   * Returns the entries with the status `final` if they are verified: content, index, block, time and submitter. The
   * others are not final yet. Throws WrongAnswer, or OperationError `not-judged` if the policy cannot decide.
   */
  async verify(views: readonly EntryView[]): Promise<EntryView[]> {
    try {
      const tree = await this.#treeWith(views)
      const covered = views.filter((view) => isCovered(view, tree))
      const sparse = sparseAmong(covered)
      await inParallel([...sparse], (view) => this.#verifyAlone(view, tree))
      const rest = covered.filter((view) => !sparse.has(view))
      await inParallel([...groupBy(rest, ({ height }) => height)], ([height, entries]) =>
        this.#verifyBlock(height, entries, tree),
      )
      for (const view of covered) await this.#verifySubmitter(view, tree)
      return views.map((view) => {
        if (isCovered(view, tree)) return { ...view, status: 'final' }
        if (view.status !== 'final') return view
        throw new WrongAnswer(`It calls entry ${view.id} final, but has no certificate for it.`)
      })
    } catch (cause) {
      if (!isSendersFault(cause)) throw cause
      if (!unfitFor(cause.code)) throw new WrongAnswer(cause.message, { cause })
      const message = `Nothing is shown: ${this.#how.policy.name} cannot verify the node's certificate. ${cause.message} Check that the policy and the node belong to the same ledger.`
      throw new OperationError('not-judged', message, { step: cause.code }, { cause })
    }
  }

  #call<Name extends MethodName>(method: Name, params: Params<Name>): Promise<Json> {
    return askUntil(this.#target, method, () => params, CALL_MS)
  }

  /** A certified tree that covers these entries, or the newest one when the time is over. */
  async #treeWith(views: readonly EntryView[]): Promise<Checkpoint> {
    // A pending entry has no index to wait for.
    const size = Math.max(...views.map(({ index = -1 }) => index + 1), 1)
    const { known, patience } = this.#how
    while (!known.tree || known.tree.size < size) {
      const startMs = performance.now()
      const newest = (await this.#call('checkpoint.get', {})) as unknown as CheckpointView
      if (!known.tree || newest.size > known.tree.size) await this.#certify(newest.note)
      if (known.tree!.size >= size || patience.leftMs <= 0) break
      await pause(POLL_MS, this.#target.signal)
      patience.leftMs -= performance.now() - startMs
    }
    return known.tree!
  }

  async #certify(note: string): Promise<void> {
    const source: LedgerSource = {
      certificate: async () => note,
      policyUpdates: (since) => this.#changes(since),
      growth: () => Promise.reject(new Error('Without an earlier certificate, no growth is checked.')),
    }
    const { suite, policy, known } = this.#how
    const nowMs = Date.now()
    const { certificate, ageMs } = await stepLightClient(suite, { policy: policy.text }, source, nowMs)
    if (certificate.checkpoint.size <= (known.tree?.size ?? 0)) return
    known.tree = certificate.checkpoint
    known.signedMs = nowMs - ageMs
  }

  async #changes(since: number): ReturnType<LedgerSource['policyUpdates']> {
    return readReply(await this.#call('policy.updates', { since }), policyUpdates)
  }

  async #verifyBlock(
    height: number | undefined,
    views: readonly EntryView[],
    tree: Checkpoint,
  ): Promise<void> {
    if (height === undefined) throw new WrongAnswer(`It does not name the block of entry ${views[0]!.id}.`)
    // The call has checked the block against its seal.
    const block = (await this.#call('block.get', { height })) as unknown as BlockView
    await this.#verifyLeaf(fromHex(block.hash, HASH_BYTES), block.size - 1, tree)
    const ids = [...block.entries, block.hash]
    for (const view of views) {
      if (ids[view.index! - block.firstIndex] !== view.id)
        throw new WrongAnswer(
          `The ledger does not have entry ${view.id} at index ${view.index} in block ${height}.`,
        )
      agree(`Entry ${view.id}`, { recorded: block.time }, view)
    }
  }

  async #verifyAlone(view: EntryView, tree: Checkpoint): Promise<void> {
    const { seal: placed } = await eventProof((method, params) => this.#call(method, params), view.id)
    const { firstIndex, height, time } = placed.seal
    await Promise.all([
      this.#verifyLeaf(fromHex(view.id, HASH_BYTES), view.index!, tree),
      this.#verifyLeaf(leafHash(placed.leaf), placed.index, tree),
    ])
    if (view.index! < firstIndex || view.index! >= placed.index)
      throw new WrongAnswer(`It proves entry ${view.id} with the seal of another block.`)
    agree(`Entry ${view.id}`, { height, recorded: formatInstant(time) }, view)
  }

  async #verifyLeaf(leaf: Uint8Array, index: number, { size, root }: Checkpoint): Promise<void> {
    if (index >= size) throw new WrongAnswer(`It shows leaf ${index} as part of a tree of ${size} leaves.`)
    const { hashes } = object(await this.#call('proof.inclusion', { index, size }), 'The proof')
    const path = array(hashes, '"hashes"', 0, PROOF_HASHES_MAX).map((each) => hash(each, 'A hash'))
    verifyInclusion({ index, size, leafHash: leaf, path, root })
  }

  async #verifySubmitter({ id, index, entry, submitter }: EntryView, tree: Checkpoint): Promise<void> {
    const { payloadType, signatures } = envelopeFromJson(entry)
    if (submitter === undefined && !WITH_EVENTS.includes(payloadType)) return
    const { known } = this.#how
    while ((known.members?.end ?? 0) <= index!) await this.#readMembers(index!, tree)
    const records = known.signers.get(signatures[0]!.keyid) ?? []
    const record = records.findLast((each) => each.index <= index!)
    if (submitter === undefined || record?.name !== submitter)
      throw new WrongAnswer(`Entry ${id} is shown with a false "submitter".`)
  }

  /** Reads genesis, or the next membership changes up to the first one after the leaf `index`. */
  async #readMembers(index: number, tree: Checkpoint): Promise<void> {
    const { known, policy } = this.#how
    const reach = (sequence: number, end: number) => {
      if (end > (known.members?.end ?? 0)) known.members = { sequence, end }
    }
    if (!known.members) {
      const { leaves } = decodeBlock(readReply(await this.#call('genesis.get', {}), genesisBytes))
      await this.#verifyLeaf(leafHash(leaves.at(-1)!), leaves.length - 1, tree)
      for (const leaf of leaves) this.#addMember(leaf, 0)
      return reach(0, leaves.length)
    }
    let { sequence } = known.members
    const shown = await this.#changes(sequence)
    const updates = shown.filter(({ size }) => size <= tree.size)
    for (const { leaf, proof, change } of updates) {
      if (change.sequence !== ++sequence) throw new WrongAnswer('It skips or repeats a membership change.')
      await this.#verifyLeaf(leafHash(leaf), proof.index, tree)
      this.#addMember(leaf, proof.index)
      reach(sequence, proof.index + 1)
      if (proof.index > index) return
    }
    if (updates.length > 0) return
    if (sequence < (policySequence(parsePolicy(policy.text)) ?? 0))
      throw new WrongAnswer(
        `It does not show membership change ${sequence + 1}, which ${policy.name} includes.`,
      )
    reach(sequence, tree.size)
  }

  #addMember(leaf: Uint8Array, index: number): void {
    const member = memberIn(decodeEnvelope(leaf))
    if (member?.kind !== 'submitter' && member?.kind !== 'admin') return
    const { signers } = this.#how.known
    const id = keyId(member.key)
    const records = [...(signers.get(id) ?? []), { index, name: member.name }]
    signers.set(
      id,
      records.sort((a, b) => a.index - b.index),
    )
  }
}

function isCovered({ index }: EntryView, { size }: Checkpoint): boolean {
  return index !== undefined && index < size
}
