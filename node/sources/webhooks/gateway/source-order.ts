/**
 * Keeps the events of a source in the order in which they came. Events of one type may be under way at the same time,
 * because the gateway keeps their order when it signs them. An event of another type waits until they are on disk.
 */
import type { JsonObject } from '../../../../src/json.ts'

interface Run {
  readonly type: string | undefined
  /** Resolves when the run before this one is over. */
  readonly before: Promise<void>
  readonly over: Promise<void>
  readonly end: () => void
  members: number
}

export class SourceOrder {
  /** The last run of each source that has events under way. */
  readonly #runs = new Map<string, Run>()

  /**
   * Resolves when it is the turn of a delivery with these events. The caller must call the returned function when they are on
   * disk. Several events take a turn of their own.
   */
  async enter([first, ...others]: readonly JsonObject[]): Promise<() => void> {
    const source = String(first?.source)
    const type = others.length > 0 ? undefined : String(first?.type)
    const last = this.#runs.get(source)
    const run =
      last && type !== undefined && last.type === type
        ? last
        : this.#begin(source, type, last?.over ?? Promise.resolve())
    run.members++
    await run.before
    return () => {
      run.members--
      if (run.members > 0) return
      run.end()
      if (this.#runs.get(source) === run) this.#runs.delete(source)
    }
  }

  #begin(source: string, type: string | undefined, before: Promise<void>): Run {
    const { promise, resolve } = Promise.withResolvers<void>()
    const run = { type, before, over: promise, end: resolve, members: 0 }
    this.#runs.set(source, run)
    return run
  }
}
