/** Makes the proof of the entries on which a report rests, and of the gaps that it has found. */

import { toHex, utf8 } from '../../../src/bytes.ts'
import { keyId } from '../../../src/crypto/keys.ts'
import { decodeBlock } from '../../../src/ledger/block.ts'
import { decodeEnvelope } from '../../../src/ledger/dsse.ts'
import { memberIn } from '../../../src/light/block-leaves.ts'
import { BUNDLE_FILES } from '../../../src/light/bundle.ts'
import { inParallel } from '../../../src/light/collect-proof-set.ts'
import { COMPLETE_FILE } from '../../../src/light/complete-file.ts'
import { eventPathsIn, groupsAmong, type ShownGroup } from '../../../src/light/event-paths.ts'
import { type ProofFiles, SET_FILE } from '../../../src/light/handed-proof.ts'
import { policySequence } from '../../../src/light/next-policy.ts'
import { encodeProofSet } from '../../../src/light/proof-set.ts'
import type { PlacedLeaf } from '../../../src/light/records.ts'
import { type ReadFile, TileSource } from '../../../src/light/tile-source.ts'
import { encodeUpdateFiles } from '../../../src/light/update-files.ts'
import { updatesAfter } from '../../../src/light/update-pages.ts'
import type { PolicyUpdate } from '../../../src/light/updates.ts'
import { HASH_BYTES } from '../../../src/limits.ts'
import { leafHash } from '../../../src/merkle/hash.ts'
import { TILE_WIDTH } from '../../../src/merkle/tiles.ts'
import { parseCheckpoint } from '../../../src/notes/checkpoint.ts'
import { parseNote } from '../../../src/notes/note.ts'
import { parsePolicy } from '../../../src/notes/policy.ts'
import type { Group } from '../../history/groups.ts'
import type { Period } from '../../history/read-period.ts'
import type { RecordedEvent } from '../../history/recorded-event.ts'
import { firstOfEach } from '../../history/series.ts'
import { proveGaps, type Shown } from './gap-proof.ts'
import type { Population } from './populations/population.ts'
import type { Gaps } from './questions/coverage.ts'

/** A browser opens a page of this size in a few seconds. */
const BYTES_MAX = 16_777_216
const ENTRIES_MAX = 1_000
/** It divides ENTRIES_MAX. */
const AT_ONCE = 10

export interface Evidence {
  readonly files: ProofFiles
  /** The entries that it proves: their ids by their places. */
  readonly entries: ReadonlyMap<number, string>
  /** The places of the entries in its complete list, whether it shows them or not. */
  readonly listed: ReadonlySet<number>
  /** How many entries were cited. */
  readonly cited: number
}

interface Found {
  readonly cited: readonly RecordedEvent[]
  /** The groups of which the period has no event, by name. */
  readonly lacking: ReadonlyMap<string, Group>
  readonly populations: readonly Population[]
}

interface Trust {
  /** The policy that the reader has. */
  readonly given: string
  /** The same after all changes of the members. */
  readonly current: string
}

/**
 * Proves as many of the cited events as fit, the first ones first, and the gaps if it can. Returns no evidence if there is
 * nothing to prove. The caller verifies the result.
 */
export async function collectEvidence(
  read: ReadFile,
  period: Period,
  { cited, lacking, populations }: Found,
  { given, current }: Trust,
): Promise<{ readonly evidence?: Evidence; readonly gaps: Gaps }> {
  const source = new TileSource(keepTiles(read))
  const certificate = await source.certificate()
  const { size } = parseCheckpoint(parseNote(certificate).text)
  const node = period.index?.leaves
  const leafAt = node ? async (index: number) => (await node.leaf(index)).bytes : fromBundles(source, size)
  /** An entry and the seal of its block. */
  const withSeal = async ({
    index,
    seal,
  }: Pick<RecordedEvent, 'index' | 'seal'>): Promise<[number, Uint8Array][]> => {
    if (!node)
      return [
        [index, await leafAt(index)],
        [seal!, await leafAt(seal!)],
      ]
    const [leaf, over] = await Promise.all([leafAt(index), node.sealOver(index)])
    return [
      [index, leaf],
      [over.firstIndex + over.count, over.leaf.bytes],
    ]
  }
  const updates = await allUpdates(source, size, policySequence(parsePolicy(current)))
  const founding = await foundingLeaves(source, leafAt)
  const leaves = new Map([[0, founding[0]!]])
  const shown: Shown[] = []
  const distinct = firstOfEach(cited, ({ index }) => String(index))
  let bytes = 0
  for (let at = 0; at < Math.min(distinct.length, ENTRIES_MAX) && bytes < BYTES_MAX; at += AT_ONCE) {
    const events = distinct.slice(at, at + AT_ONCE)
    for (const [i, pair] of (await Promise.all(events.map(withSeal))).entries()) {
      if (bytes >= BYTES_MAX) break
      for (const [index, leaf] of pair) {
        if (!leaves.has(index)) bytes += leaf.length
        leaves.set(index, leaf)
      }
      shown.push({ event: events[i]!, leaf: pair[0]![1] })
    }
  }
  const { gaps, complete, indexes = new Set<number>() } = await proveGaps(period, lacking, shown, populations)
  if (shown.length === 0 && gaps.proved.size === 0 && !gaps.listed?.size) return { gaps }
  const entries = shown.map(({ event }) => event.index)
  if (complete) for (const [index, leaf] of await withSeal({ index: complete.leaf })) leaves.set(index, leaf)
  const keys = new Set(shown.map(({ leaf }) => decodeEnvelope(leaf).signatures[0]!.keyid))
  for (const [index, leaf, key] of submittersOf(founding, updates)) if (keys.has(key)) leaves.set(index, leaf)
  const eventPaths: [number, Uint8Array[]][] = []
  await inParallel(groupsAmong(leaves), async (group) => {
    leaves.set(group.signature, await leafAt(group.signature))
    eventPaths.push(...eventPathsIn(group, await hashesOf(source, group, size)))
  })
  const placed: PlacedLeaf[] = []
  await inParallel([...leaves], async ([index, leaf]) => {
    placed.push({ index, leaf, path: await source.inclusion(index, size) })
  })
  const since = policySequence(parsePolicy(given))
  const later = since === undefined ? [] : updates.slice(since).filter((update) => update.size < size)
  const evidence = {
    cited: distinct.length,
    listed: indexes,
    entries: new Map(entries.map((index) => [index, toHex(leafHash(leaves.get(index)!))])),
    files: {
      [SET_FILE]: encodeProofSet(
        certificate,
        complete ? [...entries, complete.leaf] : entries,
        placed,
        new Map(eventPaths),
      ),
      ...(complete && { [COMPLETE_FILE]: complete.bytes }),
      [BUNDLE_FILES.policy]: utf8(current),
      ...encodeUpdateFiles(later),
    },
  }
  return { evidence, gaps }
}

/** The hashes of a group's event leaves. */
async function hashesOf(
  source: TileSource,
  { first, signature }: ShownGroup,
  size: number,
): Promise<Uint8Array[]> {
  const hashes: Uint8Array[] = []
  for (let start = first - (first % TILE_WIDTH); start < signature; start += TILE_WIDTH) {
    const tile = await source.hashes(0, start / TILE_WIDTH, size)
    for (let at = Math.max(first - start, 0); at < Math.min(signature - start, TILE_WIDTH); at++)
      hashes.push(tile.subarray(at * HASH_BYTES, (at + 1) * HASH_BYTES))
  }
  return hashes
}

function fromBundles(source: TileSource, size: number): (index: number) => Promise<Uint8Array> {
  const bundles = new Map<number, Promise<Uint8Array[]>>()
  return async (index) => {
    const number = Math.floor(index / TILE_WIDTH)
    const bundle = bundles.get(number) ?? source.entries(number, size)
    bundles.set(number, bundle)
    return (await bundle)[index % TILE_WIDTH]!
  }
}

/** The hashes that many paths share are read once. */
function keepTiles(read: ReadFile): ReadFile {
  const kept = new Map<string, Promise<Uint8Array | undefined>>()
  return (path) => {
    if (path.startsWith('tile/entries/')) return read(path)
    const file = kept.get(path) ?? read(path)
    kept.set(path, file)
    return file
  }
}

/**
 * The changes of the members in a tree of `size` leaves. `inForce` of them were verified, and one more can be in the last
 * block. So a source cannot send them without end.
 */
async function allUpdates(
  source: TileSource,
  size: number,
  inForce = Number.POSITIVE_INFINITY,
): Promise<PolicyUpdate[]> {
  const pageAfter = async (since: number) =>
    since > inForce ? [] : (await source.policyUpdates(since)).filter(({ proof }) => proof.index < size)
  const updates: PolicyUpdate[] = []
  for await (const update of updatesAfter(0, pageAfter)) updates.push(update)
  return updates
}

/** The leaves of genesis. They have a file of their own, since the bundle with them may be pruned. */
async function foundingLeaves(
  source: TileSource,
  leafAt: (index: number) => Promise<Uint8Array>,
): Promise<readonly Uint8Array[]> {
  const file = await source.genesis()
  if (file) return decodeBlock(file).leaves
  const leaves = [await leafAt(0)]
  for (let leaf = await leafAt(1); memberIn(decodeEnvelope(leaf)); leaf = await leafAt(leaves.length))
    leaves.push(leaf)
  return leaves
}

/** The records that admit the keys of submitters, with their places. */
function* submittersOf(
  founding: readonly Uint8Array[],
  updates: readonly PolicyUpdate[],
): Generator<readonly [number, Uint8Array, string]> {
  for (const [index, leaf] of founding.entries()) {
    const member = memberIn(decodeEnvelope(leaf))
    if (member?.kind === 'submitter') yield [index, leaf, keyId(member.key)]
  }
  for (const { leaf, proof, envelope } of updates) {
    const member = memberIn(envelope)
    if (member?.kind === 'submitter') yield [proof.index, leaf, keyId(member.key)]
  }
}
