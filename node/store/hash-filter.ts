/**
 * Knows, without LevelDB, that a key by hash is not in the store. A node looks up the hash and the events of every new
 * entry, and nearly all of them are absent. LevelDB charges each such miss to a table, and merges that table with the next
 * level after a thousand misses ("seek compaction"). So it would rewrite its indexes by hash without end.
 *
 * A split block Bloom filter (Putze, Sanders, Singler 2007; Apache Parquet) in layers of doubling size. Own code: the keys
 * are hashes already, and packages hash them again.
 */
import { BY_HASH, isByHash } from './keys.ts'
import type { KvRange } from './kv.ts'

/** A key sets one bit in each word of one block. */
const BLOCK_WORDS = 8
/** A full layer then takes about one absent key in 800 for present. */
const BYTES_PER_KEY = 2

export interface LayerSizes {
  readonly firstBytes: number
  /** The layer of this size takes all further keys. It then spares fewer and fewer reads. */
  readonly lastBytes: number
}

/** 62 MiB at most, for 32 million keys. */
const SIZES: LayerSizes = { firstBytes: 2 * 1024 * 1024, lastBytes: 32 * 1024 * 1024 }

export class HashFilter {
  readonly #lastBytes: number
  readonly #layers: Int32Array[]
  /** Keys in the newest layer. */
  #count = 0
  #isComplete = false

  constructor({ firstBytes, lastBytes }: LayerSizes = SIZES) {
    this.#lastBytes = lastBytes
    this.#layers = [new Int32Array(firstBytes / 4)]
  }

  /** Call this for every key before it is written. Keys that are not by hash are left out. */
  add(key: Uint8Array): void {
    if (!isByHash(key)) return
    const layer = this.#layerWithRoom()
    const block = blockOf(layer, key)
    for (let word = 0; word < BLOCK_WORDS; word++) layer[block + word]! |= bitOf(key, word)
    this.#count++
  }

  /**
   * Adds the keys that the store has already, unless that is done. Until it resolves, and if it rejects, no key counts as
   * absent.
   * @param pagesOf reads the keys of a range, many at a time
   */
  async fill(pagesOf: (range: KvRange) => AsyncIterable<readonly Uint8Array[]>): Promise<void> {
    if (this.#isComplete) return
    for (const range of BY_HASH) {
      for await (const page of pagesOf(range)) for (const key of page) this.add(key)
    }
    this.#isComplete = true
  }

  /** True only for a key that the store does not have. False says nothing. */
  isAbsent(key: Uint8Array): boolean {
    return this.#isComplete && isByHash(key) && !this.#layers.some((layer) => mayHave(layer, key))
  }

  #layerWithRoom(): Int32Array {
    const { byteLength, length } = this.#layers.at(-1)!
    if (this.#count * BYTES_PER_KEY >= byteLength && byteLength < this.#lastBytes) {
      this.#layers.push(new Int32Array(2 * length))
      this.#count = 0
    }
    return this.#layers.at(-1)!
  }
}

function mayHave(layer: Int32Array, key: Uint8Array): boolean {
  const block = blockOf(layer, key)
  for (let word = 0; word < BLOCK_WORDS; word++) {
    if ((layer[block + word]! & bitOf(key, word)) === 0) return false
  }
  return true
}

/** By the last three bytes of the hash. Not by its first: `fill` gets keys in order, and they would crowd a few blocks. */
function blockOf(layer: Int32Array, key: Uint8Array): number {
  const number = (key[30]! << 16) | (key[31]! << 8) | key[32]!
  return (number * BLOCK_WORDS) % layer.length
}

/** By the eight bytes before those. */
function bitOf(key: Uint8Array, word: number): number {
  return 1 << (key[22 + word]! & 31)
}
