/** Reads a store that may be corrupt: reports an unreadable value as a result, not as an error. */
import { fromU64 } from '../../../src/bytes.ts'
import { ArchiveError, archiveProblem, isArchiveError } from '../base/archive-error.ts'
import type { CheckedReads } from './checked-kv.ts'
import { factsKey } from './keys.ts'
import type { KvRange } from './kv.ts'

export type Sifted =
  | { readonly is: 'there'; readonly value: Uint8Array }
  | { readonly is: 'missing' }
  | { readonly is: 'corrupt' }

const MISSING: Sifted = { is: 'missing' }
const CORRUPT: Sifted = { is: 'corrupt' }

/** Records by their keys, or blocks by their heights. */
interface Source<K> {
  get(key: K): Promise<Uint8Array | undefined>
}

export async function siftMany(from: CheckedReads, keys: readonly Uint8Array[]): Promise<Sifted[]> {
  try {
    return (await from.getMany(keys)).map(sifted)
  } catch {
    // One unreadable key makes the read fail for all, so this reads them one by one.
    return Promise.all(keys.map((key) => sift(from, key)))
  }
}

export async function sift<K>(from: Source<K>, key: K): Promise<Sifted> {
  try {
    return sifted(await from.get(key))
  } catch (error) {
    // An archive that does not respond says nothing about its blocks.
    if (isArchiveError(error) && !error.facts.lost) throw new ArchiveError(archiveProblem(error), error.facts)
    return CORRUPT
  }
}

/** The value, if it is there and intact. */
export async function siftValue<K>(from: Source<K>, key: K): Promise<Uint8Array | undefined> {
  const found = await sift(from, key)
  return found.is === 'there' ? found.value : undefined
}

function sifted(value: Uint8Array | undefined): Sifted {
  return value === undefined ? MISSING : { is: 'there', value }
}

/**
 * The height of the applied chain. The recorded height counts if that block has facts. Facts above it count as well,
 * because one batch writes both.
 */
export async function appliedHeight(
  { records, blocks }: { readonly records: CheckedReads; readonly blocks: Source<number> },
  recorded: number | undefined,
): Promise<number> {
  const trusted = recorded !== undefined && (await sift(records, factsKey(recorded))).is !== 'missing'
  let height = trusted ? recorded : await highest(records, factsKey)
  // In a table that LevelDB cannot read, every key looks corrupt, even one that was never written.
  while ((await siftValue(records, factsKey(height + 1))) && (await siftValue(blocks, height + 1))) height++
  return height
}

/** The highest block with a record under the keys of `make`, for a store that has lost the recorded height. */
export async function highest(records: CheckedReads, make: (height: number) => Uint8Array): Promise<number> {
  const range = { from: make(0), to: make(Number.MAX_SAFE_INTEGER), reverse: true, limit: 1 }
  const [key] = await keysIn(records, range)
  return key ? fromU64(key, 1) : 0
}

/** Ends without an error where LevelDB cannot read on. The check that reads the same records one by one reports that. */
export async function keysIn(records: CheckedReads, range: KvRange): Promise<Uint8Array[]> {
  const found: Uint8Array[] = []
  try {
    for await (const key of records.keys(range)) found.push(key)
  } catch {}
  return found
}

/** Undefined if there is no value, or `read` throws for it. */
export function ifReadable<V, T>(value: V | undefined, read: (value: V) => T): T | undefined {
  try {
    return value === undefined ? undefined : read(value)
  } catch {
    return undefined
  }
}
