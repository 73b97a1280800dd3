/**
 * Checks a block without the rest of the store: the rules of the chain at a given place, and all signatures. Derives
 * the records that the store must have of it. May run in another thread (inspector-threads.ts), so it takes and returns
 * plain values and few arrays.
 */
import { toHex } from '../../../src/bytes.ts'
import type { SignatureSuite } from '../../../src/crypto/suite.ts'
import { errorMessage, invariant } from '../../../src/errors.ts'
import { decodeBlock } from '../../../src/ledger/block.ts'
import { type ChainState, checkBlock, genesisState } from '../../../src/ledger/chain.ts'
import { applyChange, decodeChange } from '../../../src/ledger/change.ts'
import { decodeEnvelope } from '../../../src/ledger/dsse.ts'
import { type Entry, type SignatureCheck, verifyAll } from '../../../src/ledger/entry.ts'
import { decodeEpochPayload, type EpochRecord } from '../../../src/ledger/epoch-record.ts'
import type { KeyedLeaf } from '../../../src/ledger/epoch-rows.ts'
import type { Genesis } from '../../../src/ledger/genesis.ts'
import { decodeLeaves } from '../../../src/ledger/hole.ts'
import { PAYLOAD_TYPES, SUBMITTED } from '../../../src/ledger/payload-types.ts'
import { leastRetentionDays } from '../../../src/ledger/retention-decision.ts'
import { decodeSeal } from '../../../src/ledger/seal.ts'
import { BLOCK_ENTRIES_MAX, HASH_BYTES } from '../../../src/limits.ts'
import { leafHash } from '../../../src/merkle/hash.ts'
import { toBinary } from '../base/coding.ts'
import { type Derived, derivedWrites, factsOf } from '../index/derived.ts'
import { factsKey } from '../records/keys.ts'
import type { KvWrite } from '../records/kv.ts'
import { ifReadable } from '../records/sift.ts'

/** The state of the chain before or after a block, without its members. */
export type Place = Omit<ChainState, 'parameters' | 'membership'>

/** `problem` says why the block is not the next one at its place. */
export type Inspection = { readonly problem: string } | Inspected

export interface Inspected {
  readonly problem?: never
  /** Set if a signature is invalid: what is wrong. */
  readonly unsigned?: string
  readonly proposer: string
  readonly firstIndex: number
  readonly entries: number
  /** Entries whose content was pruned, so that their signatures cannot be verified. */
  readonly pruned: number
  /** After how many days decisions of this block let the first entries go, if it has such a decision. */
  readonly retentionDays?: number
  /** Entries that are in-toto statements. */
  readonly statements: number
  /** Number of verified signatures, of the seal and the entries. */
  readonly signatures: number
  /** After the block. */
  readonly place: Place
  /** 32 bytes each, the seal's last. */
  readonly leafHashes: Uint8Array
  /**
   * All records that follow from the block, except its facts, because these need the root of the tree. Absent if the
   * inspector was told to leave them out.
   */
  readonly records?: PackedRecords
  /** Payload of the change of membership in the block, if it has one. */
  readonly change?: Uint8Array
  /** What an audit needs in place of the records. */
  readonly content?: BlockContent
}

export interface BlockContent {
  /** The protocol version by which the block was judged. */
  readonly rules: number
  /** All leaves before the seal. */
  readonly leaves: readonly KeyedLeaf[]
  /** The records of the block's epoch leaves. */
  readonly epochs: readonly EpochRecord[]
}

/** Keys and values in turn, concatenated. */
export interface PackedRecords {
  readonly bytes: Uint8Array
  readonly lengths: Uint32Array
  /** The number of those that come first, and belong to the index. */
  readonly indexed: number
}

/** Checks blocks, one or more at a time, under the membership after the last `change`. */
export interface Inspector {
  /** Bytes of blocks to hand over at a time to keep it busy; at least one block. */
  readonly appetite: number
  inspect(place: Place, bytes: Uint8Array): Promise<Inspection>
  /** Blocks inspected from now on come after this change of membership. */
  change(payload: Uint8Array): void
}

/** Bytes for one thread: a few blocks, so that the next one is ready when one is done. */
export const BLOCK_APPETITE = 4 * 2 ** 20

export class BlockInspector implements Inspector {
  readonly appetite = BLOCK_APPETITE
  readonly #suite: SignatureSuite
  readonly #parameters: ChainState['parameters']
  readonly #withRecords: boolean
  #membership: ChainState['membership']

  /** @param withRecords whether inspections have the records that a store must have; only fsck needs them */
  constructor(suite: SignatureSuite, genesis: Genesis, withRecords = true) {
    this.#suite = suite
    this.#withRecords = withRecords
    const { parameters, membership } = genesisState(genesis)
    this.#parameters = parameters
    this.#membership = membership
  }

  change(payload: Uint8Array): void {
    this.#membership = applyChange(this.#membership, decodeChange(payload))
  }

  async inspect(place: Place, bytes: Uint8Array): Promise<Inspection> {
    const state = { ...place, parameters: this.#parameters, membership: this.#membership }
    let signatures: SignatureCheck[]
    let found: Inspected
    try {
      const block = decodeBlock(bytes, true)
      const { entries, sealSignature, entrySignatures } = checkBlock(
        state,
        block,
        Number.POSITIVE_INFINITY,
        () => false,
      )
      signatures = [sealSignature, ...entrySignatures.flat()]
      const { height, term, proposer, firstIndex, time } = block.seal
      const change = entries.find((entry) => entry.change)
      const days = entries.flatMap(({ envelope }) => leastRetentionDays(envelope) ?? [])
      found = {
        proposer,
        firstIndex,
        entries: entries.length,
        pruned: block.holes?.size ?? 0,
        ...(days.length > 0 && { retentionDays: Math.min(...days) }),
        statements: entries.filter(({ envelope }) => envelope.payloadType === PAYLOAD_TYPES.inToto).length,
        signatures: signatures.length,
        place: { height, term, hash: block.id, size: firstIndex + block.leaves.length, time },
        leafHashes: joined(block.leafHashes),
        ...(this.#withRecords && {
          records: packRecords(height, derivedWrites({ block, entries }, factsOf(block, NO_ROOT))),
        }),
        ...(!this.#withRecords && { content: contentOf(entries, this.#membership) }),
        // Copied, because the block's bytes do not go back to the calling thread.
        ...(change && { change: change.envelope.payload.slice() }),
      }
    } catch (error) {
      return { problem: errorMessage(error) }
    }
    try {
      if (await verifyAll(this.#suite, signatures)) return found
      return { ...found, unsigned: `A signature of block ${found.place.height} does not verify.` }
    } catch (error) {
      return { ...found, unsigned: errorMessage(error) }
    }
  }
}

function contentOf(
  entries: readonly Entry[],
  { submitterByKeyId, rules }: ChainState['membership'],
): BlockContent {
  return {
    rules,
    leaves: entries.map(({ envelope: { payloadType, signatures }, claims }) => ({
      payloadType,
      claims: claims.map(({ source, type, subject, hasFile }) => ({
        source,
        type,
        subject,
        ...(hasFile && { hasFile }),
      })),
      ...(SUBMITTED.includes(payloadType) && { submitter: submitterByKeyId.get(signatures[0]!.keyid)!.name }),
    })),
    epochs: entries.flatMap(({ envelope: { payloadType, payload } }) =>
      payloadType === PAYLOAD_TYPES.epoch ? [decodeEpochPayload(payload).record] : [],
    ),
  }
}

/** The inspection of genesis, which is verified already. Genesis has no entries for the indexes. */
export function inspectedGenesis({ block, membership }: Genesis): Inspected {
  const { height, term, proposer, firstIndex, time } = block.seal
  return {
    proposer,
    firstIndex,
    entries: 0,
    pruned: 0,
    statements: 0,
    signatures: 0,
    place: { height, term, hash: block.id, size: block.leaves.length, time },
    leafHashes: joined(block.leafHashes),
    records: packRecords(height, derivedWrites({ block, entries: [] }, factsOf(block, NO_ROOT))),
    content: {
      rules: membership.rules,
      leaves: block.leaves
        .slice(0, -1)
        .map((leaf) => ({ payloadType: decodeEnvelope(leaf).payloadType, claims: [] })),
      epochs: [],
    },
  }
}

/** The place after a block by the claims of its seal; undefined if the seal cannot be read. */
export function claimedPlace(bytes: Uint8Array): Place | undefined {
  return ifReadable(bytes, () => {
    const seal = decodeLeaves(bytes, BLOCK_ENTRIES_MAX + 1).leaves.at(-1)!
    const { height, term, firstIndex, count, time } = decodeSeal(decodeEnvelope(seal).payload)
    return { height, term, hash: toHex(leafHash(seal)), size: firstIndex + count + 1, time }
  })
}

export function leafHashesIn({ leafHashes }: Pick<Inspected, 'leafHashes'>): Uint8Array[] {
  return Array.from({ length: leafHashes.length / HASH_BYTES }, (_, i) =>
    leafHashes.subarray(i * HASH_BYTES, (i + 1) * HASH_BYTES),
  )
}

const NO_ROOT = new Uint8Array(HASH_BYTES)

/** If two entries of the block carry the same event, the record of the later one counts. */
function packRecords(height: number, { records, index }: Derived): PackedRecords {
  const lastOf = (writes: readonly KvWrite[]) => new Map(writes.map((write) => [toBinary(write.key), write]))
  const others = lastOf(records)
  others.delete(toBinary(factsKey(height)))
  return packWrites({ records: [...others.values()], index: [...lastOf(index).values()] })
}

export function packWrites({ records, index }: Derived): PackedRecords {
  const parts = [...index, ...records].flatMap(({ key, value }) => [key, value!])
  const lengths = Uint32Array.from(parts, ({ length }) => length)
  return { bytes: joined(parts), lengths, indexed: index.length }
}

export function recordsIn({ records }: Pick<Inspected, 'records'>): Derived {
  invariant(records, 'The inspection has the records of its block.')
  const { bytes, lengths, indexed } = records
  const writes: KvWrite[] = []
  let at = 0
  const next = (i: number) => {
    const from = at
    at += lengths[i]!
    return bytes.subarray(from, at)
  }
  for (let i = 0; i < lengths.length; i += 2) writes.push({ key: next(i), value: next(i + 1) })
  return { records: writes.splice(indexed), index: writes }
}

/** As `concat`, for any number of parts: spreading too many arguments would overflow the stack. */
function joined(parts: readonly Uint8Array[]): Uint8Array {
  const whole = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0))
  let at = 0
  for (const part of parts) {
    whole.set(part, at)
    at += part.length
  }
  return whole
}
