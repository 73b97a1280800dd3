/**
 * The blocks of a source by height. The audit reads ahead, and may read a block again. Blocks that it has passed are
 * dropped.
 */
import type { Place, Sifted } from '../store/verify/api.ts'
import type { AuditSource, Run } from './source.ts'

export class BlockStream {
  readonly #runs: AsyncIterator<Run>
  readonly #onRun: (run: Run) => void
  readonly #blocks = new Map<number, Uint8Array>()
  /** The highest block received. */
  #top: number
  /** Runs are read one after another, also if several callers wait. */
  #reading: Promise<boolean> | undefined

  /** @param onRun is called for each run as it arrives, before its blocks can be read */
  constructor(source: AuditSource, place: Place, onRun: (run: Run) => void = () => {}) {
    this.#runs = source.runs(place)[Symbol.asyncIterator]()
    this.#onRun = onRun
    this.#top = place.height
  }

  /** Returns the block at `height`, or undefined if the source ends before it. */
  async get(height: number): Promise<Uint8Array | undefined> {
    while (height > this.#top && (await this.#more()));
    return this.#blocks.get(height)
  }

  async read(height: number): Promise<Sifted> {
    const value = await this.get(height)
    return value ? { is: 'there', value } : { is: 'missing' }
  }

  /** Drops a block that nobody reads again. */
  drop(height: number): void {
    this.#blocks.delete(height)
  }

  async stop(): Promise<void> {
    await this.#runs.return?.()
  }

  #more(): Promise<boolean> {
    this.#reading ??= this.#next().finally(() => {
      this.#reading = undefined
    })
    return this.#reading
  }

  async #next(): Promise<boolean> {
    const { done, value } = await this.#runs.next()
    if (done) return false
    for (const block of value.blocks) this.#blocks.set(++this.#top, block)
    this.#onRun(value)
    return true
  }
}
