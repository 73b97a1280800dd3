/** Limits background work to a share of the time, and ends it when the node stops. */
import { pauseAfter } from './background-budget.ts'
import type { Clock } from './clock.ts'
import type { Paced } from './paced.ts'
import { Wakeup } from './wakeup.ts'

/** Work between two pauses. A request may wait this long for the event loop. */
const BURST_MS = 5
/** A process that was suspended during its work would otherwise pause for days. */
const PAUSE_MS_MAX = 60_000
/**
 * Only the time until a piece of work returns is measured, because it may then wait for other work of the node. These account
 * for the rest: reading files, continuing after a read, and collecting garbage.
 */
const UNMEASURED = { factor: 2, eachMs: 0.1 }

export class Throttle {
  readonly #clock: Pick<Clock, 'after' | 'elapsed'>
  readonly #share: () => number
  readonly #signal: AbortSignal
  readonly #pauses: Wakeup
  readonly #rests: Wakeup
  /** The version of `#rests` when the last rest ended. */
  #rested = 0
  #isLifted = false
  #workedMs = 0
  #burstMs = 0

  /** @param share of the time that the work may take, from `SHARES` */
  constructor(clock: Pick<Clock, 'after' | 'elapsed'>, share: number | (() => number), signal: AbortSignal) {
    this.#clock = clock
    this.#share = typeof share === 'number' ? () => share : share
    this.#signal = signal
    this.#pauses = new Wakeup(clock)
    this.#rests = new Wakeup(clock)
  }

  /** The estimated time of all work so far. */
  get workedMs(): number {
    return this.#workedMs
  }

  /** Rejects once the signal is aborted. */
  readonly paced: Paced = async (work) => {
    const startMs = this.#clock.elapsed()
    const result = work()
    this.count(UNMEASURED.factor * (this.#clock.elapsed() - startMs) + UNMEASURED.eachMs)
    const value = await result
    const pauseMs = this.takePause()
    if (pauseMs > 0) await this.#pauses.wait({ ms: pauseMs, signal: this.#signal })
    this.#signal.throwIfAborted()
    return value
  }

  /** For work that the caller times itself, instead of `paced`. */
  count(costMs: number): void {
    this.#workedMs += costMs
    this.#burstMs += costMs
  }

  /** The pause that the counted work has earned, which the caller must now take. It is 0 until a burst is over. */
  takePause(): number {
    if (this.#burstMs < BURST_MS || this.#isLifted) return 0
    const pauseMs = Math.min(PAUSE_MS_MAX, pauseAfter(this.#burstMs, this.#share()))
    this.#burstMs = 0
    return pauseMs
  }

  /** Waits for `ms`, unless `wake` is called, or was called since the last rest. Rejects once the signal is aborted. */
  async rest(ms: number): Promise<void> {
    // Even a rest that was ended in advance lets other work in.
    await this.#rests.wait({ ms: this.#rests.version === this.#rested ? ms : 0, signal: this.#signal })
    this.#rested = this.#rests.version
    this.#signal.throwIfAborted()
  }

  /** Ends a rest. It does not shorten the pauses of `paced`. */
  wake(): void {
    this.#rests.notify()
  }

  /** Ends the present pause of `paced`, and omits all later ones, because somebody now waits for the work. */
  lift(): void {
    this.#isLifted = true
    this.#pauses.notify()
  }
}
