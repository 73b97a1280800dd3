/**
 * A Kv that knows without the disk that a leaf or an event is not in the store. A node looks up the hash and the events of
 * every new entry, and nearly all of them are absent. LevelDB charges each such miss to a table, and merges that table with
 * the next level after a thousand misses ("seek compaction"). So it would rewrite its indexes by hash without end.
 */
import { concat } from '../../src/bytes.ts'
import { SerialQueue } from '../platform/serial-queue.ts'
import { checkedKv } from './checked-kv.ts'
import { HashFilter } from './hash-filter.ts'
import { BY_HASH, isByHash } from './keys.ts'
import type { Kv, KvRange } from './kv.ts'

/** Keys that `fill` reads with one iterator. classic-level frees the 40 kB of an iterator only in a full garbage collection. */
const PAGE_KEYS = 32_768
const AFTER_ALL_KEYS = Uint8Array.of(255)

export interface FilteredKv extends Kv {
  /**
   * Reads all keys by hash. Until this has resolved, every read goes to the disk. Throws StoreError, also if the store is
   * closed or reopened meanwhile.
   */
  fill(): Promise<void>
}

/** Like `raw`, this Kv is below the checksums. All writes must go through it. */
export function filteredKv(raw: Kv, pageKeys = PAGE_KEYS): FilteredKv {
  const filter = new HashFilter()
  /** Pages and compactions take turns: for an open iterator, LevelDB would keep the old bytes of pruned entries. */
  const turns = new SerialQueue()
  let isFilled = false
  const isAbsent = (key: Uint8Array) => isFilled && isByHash(key) && !filter.mayHave(key)
  /** The keys that the filter cannot rule out, and the place of each in `keys`. */
  const unsure = (keys: readonly Uint8Array[]) => {
    const places = [...keys.keys()].filter((place) => !isAbsent(keys[place]!))
    return { places, asked: places.map((place) => keys[place]!) }
  }
  async function readMany<T>(
    keys: readonly Uint8Array[],
    absent: T,
    read: (keys: Uint8Array[]) => Promise<T[]>,
  ) {
    const { places, asked } = unsure(keys)
    const answers = keys.map(() => absent)
    for (const [i, answer] of (await read(asked)).entries()) answers[places[i]!] = answer
    return answers
  }

  return {
    async fill() {
      const read = (range: KvRange) => readPage(checkedKv(raw), range, (key) => filter.add(key), pageKeys)
      for (const range of BY_HASH) {
        for (let rest: KvRange | undefined = range; rest; ) rest = await turns.run(() => read(rest!))
      }
      isFilled = true
    },
    get: (key) => (isAbsent(key) ? Promise.resolve(undefined) : raw.get(key)),
    getMany: (keys) => readMany<Uint8Array | undefined>(keys, undefined, (asked) => raw.getMany(asked)),
    hasMany: (keys) => readMany(keys, false, (asked) => raw.hasMany(asked)),
    async findFirst(keys) {
      const { places, asked } = unsure(keys)
      const found = await raw.findFirst(asked)
      return found && [places[found[0]]!, found[1]]
    },
    write(batch, sync) {
      // Before the write: its keys can be read before it resolves, and even if it fails.
      for (const { key } of batch) if (isByHash(key)) filter.add(key)
      return raw.write(batch, sync)
    },
    ...(raw.getPiece && { getPiece: (key, place) => raw.getPiece!(key, place) }),
    range: (range) => raw.range(range),
    ...(raw.compact && { compact: (range) => turns.run(() => raw.compact!(range)) }),
    free: () => raw.free(),
    reopen: () => raw.reopen(),
    close: () => raw.close(),
  }
}

/**
 * Reads the first keys of a range. Returns the rest of the range, or undefined at its end.
 *
 * A damaged key can make LevelDB skip the rest of a range without an error. So each key must have its checksum, and so must
 * the one that ends the range.
 */
async function readPage(
  checked: Kv,
  { from, to }: KvRange,
  onKey: (key: Uint8Array) => void,
  limit: number,
): Promise<KvRange | undefined> {
  let last: Uint8Array | undefined
  for await (const [key] of checked.range({ from, to, limit })) {
    onKey(key)
    last = key
  }
  if (last) return { from: concat(last, Uint8Array.of(0)), to }
  for await (const [next] of checked.range({ from, to: AFTER_ALL_KEYS, limit: 1 })) {
    // It was written just now.
    if (Buffer.compare(next, to) < 0) return { from, to }
  }
  return undefined
}
