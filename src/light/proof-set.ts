/**
 * A proof set: the proofs of many entries under one certificate. The ledger's records and the hashes of the tree that
 * the proofs share stand in it once. `bundlesOf` gives the bundle of each entry back, so that a set proves exactly what
 * the bundles prove.
 *
 * The format is canonical JSON (FORMATS.md, section "Proof sets").
 */
import { fromUtf8, toHex, utf8 } from '../bytes.ts'
import { keyId } from '../crypto/keys.ts'
import { FormatError, withUpgradeAdvice } from '../errors.ts'
import { array, canonicalJson, count, fields, type Json, parseCanonicalJson } from '../json.ts'
import { decodeChange } from '../ledger/change.ts'
import { decodeEnvelope, type Envelope, envelopeToJson, groupPlaceOf, respell } from '../ledger/dsse.ts'
import { groupRange } from '../ledger/group.ts'
import { decodeMember, type Member, type Submitter } from '../ledger/member.ts'
import { PAYLOAD_TYPES, SUBMITTED } from '../ledger/payload-types.ts'
import { decodeSeal, hash } from '../ledger/seal.ts'
import { NOTE_BYTES_MAX, PROOF_SET_BYTES_MAX, PROOF_SET_LEAVES_MAX } from '../limits.ts'
import { leafHash } from '../merkle/hash.ts'
import { joinPaths, type Subtree, splitPaths } from '../merkle/multi-proof.ts'
import { parseCheckpoint } from '../notes/checkpoint.ts'
import { parseNote } from '../notes/note.ts'
import { parseTlogProof, printTlogProof } from '../notes/tlog-proof.ts'
import type { Bundle, ChainedBundle } from './bundle.ts'
import {
  decodeRecords,
  eventPathFromJson,
  leavesOfRecords,
  type PlacedLeaf,
  printRecords,
  type RecordLeaves,
} from './records.ts'

/** A set as read. Nothing in it is verified. */
export interface ProofSet {
  /** The certificate's note. */
  readonly certificate: string
  /** Leaves of the certified tree. */
  readonly size: number
  /** The indexes of the entries that the set proves, in ascending order. */
  readonly entries: readonly number[]
  /** By index: those entries, and the ledger's records about them. */
  readonly leaves: ReadonlyMap<number, SetLeaf>
  readonly eventPaths: EventPaths
  readonly subtrees: readonly Subtree[]
}

/** By the index of each event leaf: its inclusion path in the tree of its group. */
export type EventPaths = ReadonlyMap<number, readonly Uint8Array[]>

interface SetLeaf {
  readonly bytes: Uint8Array
  readonly envelope: Envelope
}

/**
 * The bytes of a set. `leaves` holds the entries of `entries` and, for each, genesis, the seal of its block, the
 * record of its submitter and the signature leaf of its group, with their paths in the tree of `certificate`.
 * Throws FormatError if one is missing.
 */
export function encodeProofSet(
  certificate: string,
  entries: readonly number[],
  leaves: readonly PlacedLeaf[],
  eventPaths: EventPaths = new Map(),
): Uint8Array {
  const { size } = parseCheckpoint(parseNote(certificate).text)
  const placed = [...new Map(leaves.map((leaf) => [leaf.index, leaf])).values()].sort(
    (a, b) => a.index - b.index,
  )
  const bytes = canonicalJson({
    certificate,
    entries: [...new Set(entries)].sort((a, b) => a - b),
    leaves: placed.map(({ index, leaf }) => ({
      ...(eventPaths.has(index) && { eventPath: eventPaths.get(index)!.map(toHex) }),
      index,
      leaf: envelopeToJson(decodeEnvelope(leaf)),
    })),
    subtrees: joinPaths(size, placed).map(({ start, end, hash }) => ({ start, end, hash: toHex(hash) })),
  })
  // This throws if a leaf or hash is missing.
  for (const _ of placedEntries(decodeProofSet(bytes)));
  return bytes
}

/**
 * The proof set of one bundle, with the bundle's own certificate. Throws FormatError, also if the bundle has no
 * records.
 */
export function proofSetOf({ entry, proof, records }: Bundle): Uint8Array {
  if (!entry || !proof) throw new FormatError('bad-proof', 'The proof lacks its entry or its path.')
  const { index, path, checkpoint } = parseTlogProof(fromUtf8(proof))
  if (!records) throw new FormatError('bad-proof', 'The proof lacks the records of the ledger.')
  const read = decodeRecords(records)
  const leaves = [{ index, leaf: entry, path }, ...leavesOfRecords(read)]
  return encodeProofSet(checkpoint, [index], leaves, read.group && new Map([[index, read.group.eventPath]]))
}

/** Reads what `encodeProofSet` writes and nothing else. Throws FormatError. */
export function decodeProofSet(bytes: Uint8Array): ProofSet {
  try {
    return readSet(bytes)
  } catch (cause) {
    if (!(cause instanceof FormatError)) throw cause
    throw new FormatError(cause.code, withUpgradeAdvice(cause), cause.facts, { cause })
  }
}

function readSet(bytes: Uint8Array): ProofSet {
  const found = fields(parseCanonicalJson(bytes, PROOF_SET_BYTES_MAX), 'The proof set', [
    'certificate',
    'entries',
    'leaves',
    'subtrees',
  ])
  const { certificate } = found
  if (typeof certificate !== 'string' || certificate.length > NOTE_BYTES_MAX) {
    throw new FormatError('bad-field', '"certificate" must be the text of a note.')
  }
  const { size } = parseCheckpoint(parseNote(certificate).text)
  const eventPaths = new Map<number, Uint8Array[]>()
  const listed = array(found.leaves, '"leaves"', 1, PROOF_SET_LEAVES_MAX).map((item) => {
    const given = fields(item, 'A leaf', ['index', 'leaf'], ['eventPath'])
    const [index, leaf] = [indexBelow(size, given.index), respell(given.leaf as Json)]
    if (groupPlaceOf(leaf.envelope)) eventPaths.set(index, eventPathFromJson(given.eventPath))
    else if (given.eventPath !== undefined)
      throw new FormatError('bad-field', 'Only an event leaf has an "eventPath".', { index })
    return [index, leaf] as const
  })
  checkAscending(
    listed.map(([index]) => index),
    '"leaves"',
  )
  const leaves = new Map(listed)
  const entries = array(found.entries, '"entries"', 1, PROOF_SET_LEAVES_MAX).map((item) =>
    indexBelow(size, item),
  )
  checkAscending(entries, '"entries"')
  const missing = entries.find((index) => !leaves.has(index))
  if (missing !== undefined) throw new FormatError('bad-proof', `The proof set lacks the leaf ${missing}.`)
  return { certificate, size, entries, leaves, eventPaths, subtrees: subtreesFromJson(found.subtrees) }
}

/** Each index may be listed once, so that one entry is not counted as several. */
function checkAscending(indexes: readonly number[], what: string): void {
  if (indexes.some((index, i) => i > 0 && index <= indexes[i - 1]!)) {
    throw new FormatError('bad-proof', `${what} must be in ascending order, each index once.`)
  }
}

function indexBelow(size: number, value: Json | undefined): number {
  const index = count(value, 'An index')
  if (index >= size)
    throw new FormatError('bad-field', `Index ${index} lies beyond the tree.`, { index, size })
  return index
}

function subtreesFromJson(value: Json | undefined): Subtree[] {
  // Each leaf needs at most 53 hashes of its own.
  const subtrees = array(value, '"subtrees"', 0, 53 * PROOF_SET_LEAVES_MAX).map((item) => {
    const found = fields(item, 'A subtree', ['end', 'hash', 'start'])
    const [start, end] = [count(found.start, '"start"'), count(found.end, '"end"')]
    return { start, end, hash: hash(found.hash, '"hash"') }
  })
  if (subtrees.some(({ start }, i) => i > 0 && start < subtrees[i - 1]!.end)) {
    throw new FormatError('bad-proof', '"subtrees" must be in ascending order, and must not overlap.')
  }
  return subtrees
}

/**
 * The bundle of each entry, in order, with the verifier's `policy` and `updates`. Throws FormatError if a part is
 * missing.
 */
export function* bundlesOf(
  set: ProofSet,
  policy: Uint8Array,
  updates?: Uint8Array,
  moreUpdates?: readonly Uint8Array[],
): Generator<ChainedBundle> {
  for (const { index, leaf, path, records } of placedEntries(set)) {
    yield {
      entry: leaf,
      proof: utf8(printTlogProof({ index, path, checkpoint: set.certificate })),
      // Every verifier decodes them, which takes most of its time.
      records: utf8(printRecords(records)),
      policy,
      ...(updates && { updates }),
      ...(moreUpdates && { moreUpdates }),
    }
  }
}

function* placedEntries(set: ProofSet): Generator<PlacedLeaf & { readonly records: RecordLeaves }> {
  const { size, leaves, eventPaths, subtrees } = set
  const pathOf = splitPaths(
    size,
    new Map([...leaves].map(([index, { bytes }]) => [index, leafHash(bytes)])),
    subtrees,
  )
  const placed = (index: number): PlacedLeaf => {
    const leaf = leaves.get(index)
    if (!leaf) throw new FormatError('bad-proof', `The proof set lacks the leaf ${index}.`, { index })
    return { index, leaf: leaf.bytes, path: pathOf(index) }
  }
  const { sealOf, recordOf } = indexRecords(set)
  for (const index of set.entries) {
    const entry = placed(index)
    const record = recordOf(index)?.index
    const inGroup = groupPlaceOf(leaves.get(index)!.envelope)
    const signature = inGroup && placed(groupRange(index, inGroup).signature)
    const records = {
      genesis: placed(0),
      ...(signature && { group: { ...signature, eventPath: eventPaths.get(index)! } }),
      seal: placed(sealOf(index).index),
      ...(record !== undefined && { submitter: placed(record) }),
    }
    yield { ...entry, records }
  }
}

/** An entry with what the records of its set say about it. Nothing in it is verified. */
export interface ClaimedEntry {
  readonly index: number
  readonly envelope: Envelope
  /** The leaf, byte for byte. */
  readonly bytes: Uint8Array
  /** When its block was sealed, in ms since 1970. A bundle without records does not say. */
  readonly recordedMs: number | undefined
  readonly submitter?: Submitter
}

/** In order. Throws FormatError if a record is missing. */
export function claimedEntries(set: ProofSet): ClaimedEntry[] {
  const { sealOf, recordOf } = indexRecords(set)
  return set.entries.map((index) => {
    const submitter = recordOf(index)?.submitter
    return {
      index,
      ...set.leaves.get(index)!,
      recordedMs: sealOf(index).time,
      ...(submitter && { submitter }),
    }
  })
}

/** Finds the seal and the submitter's record of an entry among the leaves of the set. */
function indexRecords({ leaves }: ProofSet) {
  type Admission = { readonly index: number; readonly submitter: Submitter }
  const seals: { index: number; firstIndex: number; time: number }[] = []
  /** The records that admit a key, by key id, in ascending order. */
  const records = new Map<string, Admission[]>()
  /** For each leaf, the position in `seals` of the next seal. */
  const nextSeal = new Map<number, number>()
  for (const [index, { envelope }] of [...leaves].sort(([a], [b]) => a - b)) {
    const { payloadType, payload } = envelope
    nextSeal.set(index, seals.length)
    if (payloadType === PAYLOAD_TYPES.seal) {
      const { firstIndex, time } = decodeSeal(payload)
      seals.push({ index, firstIndex, time })
    }
    const submitter = admittedBy(envelope)
    if (submitter === undefined) continue
    const key = keyId(submitter.key)
    records.set(key, [...(records.get(key) ?? []), { index, submitter }])
  }
  const sealOf = (index: number) => {
    const seal = seals[nextSeal.get(index)!]
    if (!seal) throw new FormatError('bad-proof', `The proof set lacks the seal of entry ${index}.`)
    return seal
  }
  return {
    sealOf,
    recordOf(index: number): Admission | undefined {
      const { payloadType, signatures } = leaves.get(index)!.envelope
      if (!SUBMITTED.includes(payloadType)) return undefined
      // A change in the entry's own block applies to later blocks.
      const { firstIndex } = sealOf(index)
      const record = records.get(signatures[0]!.keyid)?.findLast((each) => each.index < firstIndex)
      if (record === undefined) {
        throw new FormatError('bad-proof', `The proof set lacks the submitter of entry ${index}.`)
      }
      return record
    },
  }
}

function admittedBy({ payloadType, payload }: Envelope): Submitter | undefined {
  if (payloadType === PAYLOAD_TYPES.member) return asSubmitter(decodeMember(payload))
  if (payloadType !== PAYLOAD_TYPES.change) return undefined
  const { what } = decodeChange(payload)
  return 'put' in what ? asSubmitter(what.put) : undefined
}

function asSubmitter(member: Member): Submitter | undefined {
  return member.kind === 'submitter' ? member : undefined
}
