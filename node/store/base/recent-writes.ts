/** The rows that LevelDB has only in its memory table and its write-ahead log. */
import { type Binary, firstWhere, type Row, type Span } from './coding.ts'

/** About what LevelDB's memory table needs for a row, besides its key and value. */
const ROW_BYTES = 40
/** Up to this many new keys are inserted one by one. With more, sorting all keys is faster. */
const INSERTED_MAX = 64

interface Keys {
  readonly sorted: Binary[]
  readonly added: Binary[]
}

export class RecentWrites {
  readonly #sequence: number
  /** Null stands for a deletion. */
  readonly #values = new Map<Binary, Binary | null>()
  /** By first byte. They are sorted on demand, because the largest indexes are never read in order. */
  readonly #keys: (Keys | undefined)[] = []
  #bytes = 0

  /** @param sequence of all its rows; higher than that of any row that they replace */
  constructor(sequence: number) {
    this.#sequence = sequence
  }

  get bytes(): number {
    return this.#bytes
  }

  /** The least and the greatest key; undefined if there is none. */
  get range(): { smallest: Binary; largest: Binary } | undefined {
    let [smallest, largest]: (Binary | undefined)[] = []
    for (const key of this.#values.keys()) {
      if (smallest === undefined || key < smallest) smallest = key
      if (largest === undefined || key > largest) largest = key
    }
    return smallest === undefined ? undefined : { smallest, largest: largest! }
  }

  set(key: Binary, value: Binary | undefined): void {
    this.#bytes += ROW_BYTES + key.length + (value?.length ?? 0)
    const { size } = this.#values
    if (this.#values.set(key, value ?? null).size === size) return
    const byte = firstByte(key)
    this.#keys[byte] ??= { sorted: [], added: [] }
    this.#keys[byte].added.push(key)
  }

  find(key: Binary): Row | undefined {
    const value = this.#values.get(key)
    return value === undefined ? undefined : { key, sequence: this.#sequence, value: value ?? undefined }
  }

  /** Do not call `set` before the last row has been read. */
  *rows({ from, to, reverse }: Span): Generator<Row> {
    const [low, high] = [firstByte(from), firstByte(to)]
    for (let bytes = 0; bytes <= high - low; bytes++) {
      const byte = reverse ? high - bytes : low + bytes
      if (byte === high && to.length <= 1) continue
      const keys = this.#sorted(byte)
      const start = firstWhere(keys.length, (i) => keys[i]! >= from)
      const end = firstWhere(keys.length, (i) => keys[i]! >= to)
      for (let done = 0; done < end - start; done++) {
        yield this.find(keys[reverse ? end - 1 - done : start + done]!)!
      }
    }
  }

  #sorted(byte: number): readonly Binary[] {
    const { sorted, added } = this.#keys[byte] ?? { sorted: [], added: [] }
    const inserts = added.length <= INSERTED_MAX
    for (const key of added.splice(0)) {
      if (inserts)
        sorted.splice(
          firstWhere(sorted.length, (i) => sorted[i]! > key),
          0,
          key,
        )
      else sorted.push(key)
    }
    return inserts ? sorted : sorted.sort()
  }
}

function firstByte(key: Binary): number {
  return key.charCodeAt(0) || 0
}
