/** Reads a store that may be corrupt: reports an unreadable value as a result, not as an error. */
import { fromU64 } from '../../../src/bytes.ts'
import { ArchiveError, archiveProblem, isArchiveError } from '../base/archive-error.ts'
import { openValue } from './checked-kv.ts'
import { blockKey, factsKey } from './keys.ts'
import type { Kv } from './kv.ts'

export type Sifted =
  | { readonly is: 'there'; readonly value: Uint8Array }
  | { readonly is: 'missing' }
  | { readonly is: 'corrupt' }

const MISSING: Sifted = { is: 'missing' }
const CORRUPT: Sifted = { is: 'corrupt' }

/** The values under `keys`. `raw` is the Kv below the checksums. */
export async function siftMany(raw: Kv, keys: readonly Uint8Array[]): Promise<Sifted[]> {
  try {
    const values = await raw.getMany(keys)
    return values.map((stored, i) => sifted(keys[i]!, stored))
  } catch {
    // One unreadable key makes LevelDB fail for all, so this reads them one by one.
    return Promise.all(keys.map((key) => sift(raw, key)))
  }
}

export async function sift(raw: Kv, key: Uint8Array): Promise<Sifted> {
  try {
    return sifted(key, await raw.get(key))
  } catch (error) {
    // An archive that does not respond says nothing about its blocks.
    if (isArchiveError(error) && !error.facts.lost) throw new ArchiveError(archiveProblem(error), error.facts)
    return CORRUPT
  }
}

/** The value, if it is there and intact. */
export async function siftValue(raw: Kv, key: Uint8Array): Promise<Uint8Array | undefined> {
  const found = await sift(raw, key)
  return found.is === 'there' ? found.value : undefined
}

function sifted(key: Uint8Array, stored: Uint8Array | undefined): Sifted {
  if (stored === undefined) return MISSING
  try {
    return { is: 'there', value: openValue(key, stored) }
  } catch {
    return CORRUPT
  }
}

/**
 * The height of the applied chain. The recorded height counts if that block has facts. Facts above it count as well,
 * because one batch writes both.
 */
export async function appliedHeight(raw: Kv, recorded: number | undefined): Promise<number> {
  // In a table that LevelDB cannot read, every key looks corrupt, even one that was never written.
  const there = async (key: Uint8Array) => (await sift(raw, key)).is === 'there'
  const trusted = recorded !== undefined && (await sift(raw, factsKey(recorded))).is !== 'missing'
  let height = trusted ? recorded : await highest(raw, factsKey)
  while ((await there(factsKey(height + 1))) && (await there(blockKey(height + 1)))) height++
  return height
}

/** The highest block with a record under the keys of `make`, for a store that has lost the recorded height. */
export async function highest(raw: Kv, make: (height: number) => Uint8Array): Promise<number> {
  const range = { from: make(0), to: make(Number.MAX_SAFE_INTEGER), reverse: true, limit: 1 }
  try {
    for await (const [key] of raw.range(range)) return fromU64(key, 1)
  } catch {
    // No record can be read.
  }
  return 0
}
