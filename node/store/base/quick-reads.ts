/**
 * Decides whether a small read is made on the calling thread. From the kernel's cache it takes microseconds there. On the
 * thread pool it waits for the next turn of the event loop, which takes tens of milliseconds under load, and a proof needs
 * a dozen reads in a row.
 *
 * Each turn has a budget of time. Reads beyond it go to the pool, or wait for the next turn. So a long walk through the store lets other work in, and a
 * slow disk delays a turn by one read, or by twelve of lookups. A disk that hangs stops the whole node, and the others take it for dead.
 * Lookups of clients, such as proofs, have a budget of their own, because intake and the feed's consumers use up the
 * common one under load.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import { type Clock, nextTurn, systemClock } from '../../platform/clock.ts'

const TURN_MS = { common: 2, reserved: 36 }
/** What a read counts at least. Its caller works on the result, too. */
const READ_MS_MIN = 0.05
/** What it counts at most. On shared cores, a read may only seem slow because the thread was preempted. */
const READ_MS_MAX = 3

export class QuickReads {
  readonly #clock: Pick<Clock, 'elapsed' | 'soon'>
  readonly #spentMs = { common: 0, reserved: 0 }
  /** The call of `reserved` from which the running code descends. Work that it has started may outlast it. */
  readonly #lookup = new AsyncLocalStorage<{ isRunning: boolean }>()

  constructor(clock: Pick<Clock, 'elapsed' | 'soon'>) {
    this.#clock = clock
  }

  /** The result of `now`, or that of `later` if this turn has no time left. */
  read<T>(now: () => T, later = () => nextTurn(this.#clock).then(now)): T | Promise<T> {
    const spentMs = this.#spentMs
    const budget = this.#lookup.getStore()?.isRunning ? 'reserved' : 'common'
    if (spentMs[budget] >= TURN_MS[budget]) return later()
    if (spentMs.common + spentMs.reserved === 0) this.#clock.soon(() => this.#nextTurn())
    const startMs = this.#clock.elapsed()
    try {
      return now()
    } finally {
      spentMs[budget] += Math.min(READ_MS_MAX, Math.max(READ_MS_MIN, this.#clock.elapsed() - startMs))
    }
  }

  /** Charges the reads of `work`, and no others, to the reserved budget. */
  async reserved<T>(work: () => Promise<T>): Promise<T> {
    const lookup = { isRunning: true }
    try {
      return await this.#lookup.run(lookup, work)
    } finally {
      lookup.isRunning = false
    }
  }

  #nextTurn(): void {
    this.#spentMs.common = 0
    this.#spentMs.reserved = 0
  }
}

/** All stores of a thread share its event loop, and so its budget. */
export const quickReads = new QuickReads(systemClock)
