/**
 * A set of keys by hash in two bytes for each key. It may take an absent key for present, and never the other way round.
 *
 * A split block Bloom filter (Putze, Sanders, Singler 2007; Apache Parquet) in layers of doubling size. Own code: the keys
 * are hashes already, and packages hash them again.
 */

/** A key sets one bit in each word of one block. */
const BLOCK_WORDS = 8
/** A full layer then takes about one absent key in 800 for present. */
const BYTES_PER_KEY = 2

export interface LayerSizes {
  readonly firstBytes: number
  /** The layer of this size takes all further keys. It then rules out fewer and fewer. */
  readonly lastBytes: number
}

/** 62 MiB at most, for 32 million keys. */
const SIZES: LayerSizes = { firstBytes: 2 * 1024 * 1024, lastBytes: 32 * 1024 * 1024 }

/** Only the last eleven bytes of a key count. Not its first: keys that come in order would crowd a few blocks. */
export class HashFilter {
  readonly #lastBytes: number
  readonly #layers: Int32Array[]
  /** Keys in the newest layer. */
  #count = 0

  constructor({ firstBytes, lastBytes }: LayerSizes = SIZES) {
    this.#lastBytes = lastBytes
    this.#layers = [new Int32Array(firstBytes / 4)]
  }

  add(key: Uint8Array): void {
    const layer = this.#layerWithRoom()
    const block = blockOf(layer, key)
    for (let word = 0; word < BLOCK_WORDS; word++) layer[block + word]! |= bitOf(key, word)
    this.#count++
  }

  mayHave(key: Uint8Array): boolean {
    return this.#layers.some((layer) => isIn(layer, key))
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

function isIn(layer: Int32Array, key: Uint8Array): boolean {
  const block = blockOf(layer, key)
  for (let word = 0; word < BLOCK_WORDS; word++) {
    if ((layer[block + word]! & bitOf(key, word)) === 0) return false
  }
  return true
}

/** The first word of the key's block, by the three bytes before the last eight. */
function blockOf(layer: Int32Array, key: Uint8Array): number {
  const end = key.length - BLOCK_WORDS
  const number = (key[end - 3]! << 16) | (key[end - 2]! << 8) | key[end - 1]!
  return (number * BLOCK_WORDS) % layer.length
}

function bitOf(key: Uint8Array, word: number): number {
  return 1 << (key[key.length - 1 - word]! & 31)
}
