/** Reads blocks and leaves from segments, and keeps the heads and blocks that were read last in a bounded amount of memory. */
import type { BlobStore } from '../../../blob/blob-store.ts'
import { leafAt, type SegmentBlock, type SegmentHead } from './segment.ts'
import { SegmentReader } from './segment-reader.ts'

export const CACHE_BYTES = 32 * 2 ** 20
/** Blocks that begin within one such part of a segment are read together, because most readers go on to the next one. */
const WINDOW_BYTES = 2 ** 19
/** The memory of a decoded block row, beside its bytes. */
const ROW_OVERHEAD_BYTES = 400

type Known = Pick<SegmentHead, 'name' | 'headBytes'>

interface Cached {
  readonly value: Promise<unknown>
  bytes: number
}

/** All methods throw as those of SegmentReader. */
export class SegmentCache {
  /** The one that was used longest ago is first. */
  readonly #cached = new Map<string, Cached>()
  readonly #bucket: Pick<BlobStore, 'name' | 'readRange'>
  readonly #bytesMax: number
  #bytes = 0

  constructor(bucket: Pick<BlobStore, 'name' | 'readRange'>, bytesMax = CACHE_BYTES) {
    this.#bucket = bucket
    this.#bytesMax = bytesMax
  }

  get bytes(): number {
    return this.#bytes
  }

  async block(record: Known, height: number): Promise<Uint8Array> {
    const reader = await this.#reader(record)
    const block = reader.blockAt(height)
    const rows = reader.head.blocks.filter((row) => windowOf(row) === windowOf(block))
    const [first, last] = [rows[0]!, rows.at(-1)!]
    const read = () => reader.blocks(first.height, last.height)
    const blocks = await this.#remember(windowKey(record, block), read, () => last.end - first.start)
    return blocks[height - first.height]!
  }

  async piece(
    record: Known,
    height: number,
    place: number,
  ): Promise<{ bytes: Uint8Array; blockHash: Uint8Array }> {
    const reader = await this.#reader(record)
    const block = reader.blockAt(height)
    const [leaf, blockHash] = [leafAt(block, place), leafAt(block, block.leaves - 1)!.hash]
    if (!leaf || !(leaf.isTombstone || this.#cached.has(windowKey(record, block))))
      return { bytes: await reader.piece(height, place), blockHash }
    const bytes = await this.block(record, height)
    // A copy, so that the caller does not keep the whole window in memory.
    return { bytes: bytes.slice(leaf.start - block.start, leaf.end - block.start), blockHash }
  }

  #reader({ name, headBytes }: Known): Promise<SegmentReader> {
    return this.#remember(
      name.hash,
      () => SegmentReader.open(this.#bucket, name, headBytes),
      ({ head }) => headBytes + head.blocks.length * ROW_OVERHEAD_BYTES,
    )
  }

  /** Readers of the same part share one request. An error is not remembered. */
  async #remember<T>(key: string, read: () => Promise<T>, sizeOf: (value: T) => number): Promise<T> {
    const known = this.#cached.get(key)
    const cached = known ?? { value: read(), bytes: 0 }
    this.#cached.delete(key)
    this.#cached.set(key, cached)
    if (known) return known.value as Promise<T>
    try {
      const value = (await cached.value) as T
      cached.bytes = sizeOf(value)
      this.#bytes += cached.bytes
      this.#evict()
      return value
    } catch (error) {
      this.#cached.delete(key)
      throw error
    }
  }

  #evict(): void {
    for (const [key, { bytes }] of this.#cached) {
      if (this.#bytes <= this.#bytesMax) return
      // It is still being read.
      if (bytes === 0) continue
      this.#cached.delete(key)
      this.#bytes -= bytes
    }
  }
}

const windowOf = ({ start }: SegmentBlock) => Math.floor(start / WINDOW_BYTES)
const windowKey = ({ name }: Known, block: SegmentBlock) => `${name.hash} ${windowOf(block)}`
