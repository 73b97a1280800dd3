/** Counts what a ledger has recorded in a period, in memory that does not grow with the number of blocks. */

/** The blocks that were sealed in the period. Times are in ms since 1970. */
export interface LogFacts {
  readonly blocks: number
  readonly firstBlock?: number
  readonly lastBlock?: number
  readonly entries: number
  readonly events: number
  /** For each minute with entries: when the first of them was sealed, and how many events they have. */
  readonly sealed: readonly { readonly ms: number; readonly events: number }[]
  /** When the last entry was sealed, and the longest time between two entries. 0 without entries. */
  readonly lastMs: number
  readonly pauseMs: number
}

const MINUTE = 60_000

/** Takes blocks and entries in the order of the ledger. */
export class LogCounter {
  #heights: { readonly firstBlock: number; readonly lastBlock: number } | undefined
  readonly #sealed: { readonly ms: number; events: number }[] = []
  readonly #counts = { entries: 0, events: 0, lastMs: 0, pauseMs: 0 }

  addBlocks(first: number, last: number): void {
    if (first <= last) this.#heights = { firstBlock: this.#heights?.firstBlock ?? first, lastBlock: last }
  }

  addEntry(ms: number, events: number): void {
    const [counts, minute] = [this.#counts, this.#sealed.at(-1)]
    if (minute) counts.pauseMs = Math.max(counts.pauseMs, ms - counts.lastMs)
    if (minute && Math.floor(minute.ms / MINUTE) === Math.floor(ms / MINUTE)) minute.events += events
    else this.#sealed.push({ ms, events })
    counts.lastMs = ms
    counts.entries++
    counts.events += events
  }

  get facts(): LogFacts {
    const heights = this.#heights
    const blocks = heights ? heights.lastBlock - heights.firstBlock + 1 : 0
    return { blocks, ...heights, ...this.#counts, sealed: this.#sealed }
  }
}
