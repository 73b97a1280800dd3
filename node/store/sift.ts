/** Reads a store that may be corrupt: reports an unreadable value as a result, not as an error. */
import { ArchiveError, archiveProblem, isArchiveError } from './archive/archive-error.ts'
import { openValue } from './checked-kv.ts'
import type { Kv } from './kv.ts'

export type Sifted =
  | { readonly is: 'there'; readonly value: Uint8Array }
  | { readonly is: 'missing' }
  | { readonly is: 'damaged' }

const MISSING: Sifted = { is: 'missing' }
const DAMAGED: Sifted = { is: 'damaged' }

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
    return DAMAGED
  }
}

/** The value, if it is there and intact. */
export async function siftValue(raw: Kv, key: Uint8Array): Promise<Uint8Array | undefined> {
  const found = await sift(raw, key)
  return found.is === 'there' ? found.value : undefined
}

/** For messages. */
export function wordFor({ is }: Sifted): string {
  return is === 'damaged' ? 'corrupt' : is
}

function sifted(key: Uint8Array, stored: Uint8Array | undefined): Sifted {
  if (stored === undefined) return MISSING
  try {
    return { is: 'there', value: openValue(key, stored) }
  } catch {
    return DAMAGED
  }
}
