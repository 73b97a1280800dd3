/**
 * Collects the proofs of many entries from a node: every path leads to the root of one certificate. The node is not
 * trusted: the caller verifies the result.
 */
import { utf8 } from '../bytes.ts'
import { FormatError } from '../errors.ts'
import { array, count, type Json, type JsonObject, object } from '../json.ts'
import { encodeEnvelope, envelopeFromJson, groupPlaceOf } from '../ledger/dsse.ts'
import { SUBMITTED } from '../ledger/payload-types.ts'
import { hash } from '../ledger/seal.ts'
import { BLOCK_ENTRIES_MAX, PROOF_HASHES_MAX, PROOF_SET_LEAVES_MAX } from '../limits.ts'
import { pathBefore } from '../merkle/multi-proof.ts'
import { parseTlogProof } from '../notes/tlog-proof.ts'
import { eventPathsIn, groupsAmong, type ShownGroup } from './event-paths.ts'
import { encodeProofSet } from './proof-set.ts'
import { decodeRecords, type EventRecords, type PlacedLeaf, readEventRecords } from './records.ts'

/** Requests in flight. More would delay other clients of the node. */
const AT_ONCE = 8
/** The proof of one entry costs about as much as this many leaves of a block. */
const LEAVES_PER_PROOF = 16

/** An entry as `entry.get` returns it. */
export interface FinalEntry {
  readonly id: string
  readonly index: number
  readonly height: number
  readonly entry: JsonObject
}

export type IndexedLeaf = Pick<PlacedLeaf, 'index' | 'leaf'>

/** The newest certificate, as `checkpoint.get` returns it. */
export interface Certified {
  readonly note: string
  /** Leaves of its tree. */
  readonly size: number
}

interface ProofCalls {
  (method: 'entry.get', params: { readonly index: number }): Promise<Json>
  (method: 'entry.prove', params: { readonly id: string }): Promise<Json>
  (method: 'block.get', params: { readonly height: number }): Promise<Json>
  (method: 'proof.inclusion', params: { readonly index: number; readonly size: number }): Promise<Json>
}

/**
 * Returns the proof set of `entries`, which the certificate must cover (proof-set.ts). Throws FormatError too-large if
 * they are too many, and other FormatErrors if the node's answers are not in their format.
 * @param call makes a JSON-RPC call of the node
 * @param onProgress receives the finished share, from 0 to 1
 * @param records further leaves that the set shows, beside those that its entries need
 */
export async function collectProofSet(
  call: ProofCalls,
  { note, size }: Certified,
  entries: readonly FinalEntry[],
  onProgress: (share: number) => void = () => undefined,
  records: readonly IndexedLeaf[] = [],
): Promise<Uint8Array> {
  const leaves = new Map(entries.map(({ index, entry }) => [index, encodeEnvelope(envelopeFromJson(entry))]))
  const add = ({ index, leaf }: IndexedLeaf) => leaves.set(index, leaf)
  for (const record of records) add(record)

  const eventPaths: [number, readonly Uint8Array[]][] = []
  const paths = new Map<number, Uint8Array[]>()
  const pathOf = async (index: number) => readHashes(await call('proof.inclusion', { index, size }))
  const sparse = sparseAmong(entries)
  await inParallel([...sparse], async ({ id, index }) => {
    const { path, group, seal, submitter } = await eventProof(call, id)
    for (const record of [group, seal, submitter]) add(record)
    checkLeafCount(leaves.size)
    eventPaths.push([index, group.eventPath])
    const later = { index: seal.index, path: await pathOf(seal.index) }
    paths.set(later.index, later.path)
    for (const leaf of [{ index, path }, group]) paths.set(leaf.index, pathBefore(size, leaf, later))
    onProgress(eventPaths.length / entries.length)
  })

  const rest = entries.filter((entry) => !sparse.has(entry))
  const heights = new Map(rest.map(({ index, height }) => [index, height]))
  const blocks = new Map(rest.map(({ height }): [number, ShownGroup[]] => [height, []]))
  const groups = groupsAmong(rest.map(({ index }) => [index, leaves.get(index)!]))
  for (const group of groups) blocks.get(heights.get(group.events[0]!)!)!.push(group)
  const further = [0, ...groups.map(({ signature }) => signature)].filter((index) => !leaves.has(index))
  checkLeafCount(leaves.size + further.length)
  await inParallel(further, async (index) => {
    const { entry } = object(await call('entry.get', { index }), 'The entry')
    add({ index, leaf: encodeEnvelope(envelopeFromJson(entry)) })
  })
  await inParallel([...blocks], async ([height, inBlock]) => {
    const block = await call('block.get', { height })
    add(sealOf(block))
    for (const group of inBlock) eventPaths.push(...eventPathsIn(group, hashesOf(block, group)))
  })
  const recordOf = async ({ id }: FinalEntry) => {
    const { records: own } = object(await call('entry.prove', { id }), 'The proof')
    const submitter = typeof own === 'string' ? decodeRecords(utf8(own)).submitter : undefined
    if (submitter) add(submitter)
    return submitter?.index
  }
  for (const ofKey of byKey(rest)) {
    const [first, last] = await Promise.all([recordOf(ofKey[0]!), recordOf(ofKey.at(-1)!)])
    // The record of a key may have changed in between. Then every entry needs a request for its own.
    if (first !== last) await inParallel(ofKey.slice(1, -1), recordOf)
  }
  checkLeafCount(leaves.size)
  const open = [...leaves.keys()].filter((index) => !paths.has(index))
  const restShare = 1 - sparse.size / entries.length
  await inParallel(open, async (index) => {
    paths.set(index, await pathOf(index))
    onProgress(1 - (restShare * (leaves.size - paths.size)) / open.length)
  })
  const placed = [...leaves].map(([index, leaf]) => ({ index, leaf, path: paths.get(index)! }))
  return encodeProofSet(
    note,
    entries.map(({ index }) => index),
    placed,
    new Map(eventPaths),
  )
}

/**
 * The event leaves that are a small part of their blocks, as one person's are. Their own proofs cost less than `block.get`, for
 * which the node reads up to megabytes. A block is at least as large as each of its groups.
 */
export function sparseAmong<Entry extends { readonly height?: number; readonly entry: JsonObject }>(
  entries: readonly Entry[],
): Set<Entry> {
  const counts = new Map<number | undefined, number>()
  for (const { height } of entries) counts.set(height, (counts.get(height) ?? 0) + 1)
  const isSparse = ({ height, entry }: Entry): boolean =>
    (groupPlaceOf(envelopeFromJson(entry))?.size ?? 0) >= LEAVES_PER_PROOF * counts.get(height)!
  return new Set(entries.filter(isSparse))
}

/** The path and the records of an event leaf, in a tree that the node chooses. Verifies nothing. Throws FormatError. */
export async function eventProof(
  call: (method: 'entry.prove', params: { readonly id: string }) => Promise<Json>,
  id: string,
): Promise<EventRecords & Pick<PlacedLeaf, 'path'>> {
  const { proof, records } = object(await call('entry.prove', { id }), 'The proof')
  if (typeof proof !== 'string' || typeof records !== 'string')
    throw new FormatError('bad-proof', 'The proof of an event lacks its path or its records.')
  return { ...readEventRecords(records), path: parseTlogProof(proof).path }
}

/** The path in a response of `proof.inclusion` or `proof.consistency`. Throws FormatError. */
export function readHashes(response: Json): Uint8Array[] {
  return array(object(response, 'The proof').hashes, '"hashes"', 0, PROOF_HASHES_MAX).map((item) =>
    hash(item, 'A hash'),
  )
}

/** Throws FormatError too-large if one proof set cannot hold so many leaves. */
export function checkLeafCount(leaves: number): void {
  if (leaves <= PROOF_SET_LEAVES_MAX) return
  const message = `These are ${leaves} records: one proof holds ${PROOF_SET_LEAVES_MAX}. Prove them in parts.`
  throw new FormatError('too-large', message)
}

/** Groups entries by the key that signed them, oldest first, without the ledger's own records. */
function byKey(entries: readonly FinalEntry[]): FinalEntry[][] {
  const found = new Map<string, FinalEntry[]>()
  for (const entry of entries.toSorted((a, b) => a.index - b.index)) {
    const { payloadType, signatures } = envelopeFromJson(entry.entry)
    if (!SUBMITTED.includes(payloadType)) continue
    const { keyid } = signatures[0]!
    if (!found.has(keyid)) found.set(keyid, [])
    found.get(keyid)!.push(entry)
  }
  return [...found.values()]
}

/** Runs `work` for all items, AT_ONCE at a time. */
export async function inParallel<T>(items: readonly T[], work: (item: T) => Promise<unknown>): Promise<void> {
  const left = items.values()
  await Promise.all(
    Array.from({ length: AT_ONCE }, async () => {
      for (const item of left) await work(item)
    }),
  )
}

/** A block lists the hashes of all its leaves, also of those that are pruned or outside the reader's scope. */
function hashesOf(block: Json, { first, signature }: ShownGroup): Uint8Array[] {
  const { firstIndex, entries } = object(block, 'The block')
  const start = count(firstIndex, '"firstIndex"')
  return array(entries, '"entries"', 0, BLOCK_ENTRIES_MAX)
    .slice(first - start, signature - start)
    .map((id) => hash(id, 'An id'))
}

function sealOf(answer: Json): IndexedLeaf {
  const { firstIndex, count: entries, seal } = object(answer, 'The block')
  const index = count(firstIndex, '"firstIndex"') + count(entries, '"count"')
  return { index, leaf: encodeEnvelope(envelopeFromJson(seal)) }
}
