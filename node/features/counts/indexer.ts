/** Keeps the index up to date in the background. It takes little of the node's time unless somebody is reading counts. */

import { errorMessage } from '../../../src/errors.ts'
import { SHARES } from '../../platform/background-budget.ts'
import { Backoff } from '../../platform/backoff.ts'
import { type Clock, nextTurn } from '../../platform/clock.ts'
import type { Logger } from '../../platform/logger.ts'
import { Throttle } from '../../platform/throttle.ts'
import { Wakeup } from '../../platform/wakeup.ts'
import type { EventIndex } from './event-index.ts'

const IN_USE_MS = 10_000
const POLL_MS = 5_000
/** A call waits so long for the index, and then answers with what it has. */
const WAIT_MS = 200
/** Retention is taken to be done after this time. */
const PRUNING_MS = 1_000
const CACHE_MS = 600_000

export interface IndexerPorts {
  readonly clock: Clock
  readonly logger: Logger
  readonly dropCache: () => void
  /** Whether entries wait to be ordered, and the node has no time to spare. */
  readonly isSaturated: () => boolean
}

export class Indexer {
  readonly #index: EventIndex
  readonly #ports: IndexerPorts
  #askedMs = Number.NEGATIVE_INFINITY
  #askedByProgramMs = Number.NEGATIVE_INFINITY
  #prunedMs = Number.NEGATIVE_INFINITY
  readonly #steps: Wakeup
  #throttle: Throttle | undefined
  #running: Promise<void> | undefined

  constructor(index: EventIndex, ports: IndexerPorts) {
    this.#index = index
    this.#ports = ports
    this.#steps = new Wakeup(ports.clock)
  }

  start(signal: AbortSignal): void {
    this.#throttle = new Throttle(this.#ports.clock, () => this.#share(), signal)
    this.#running = this.#run(this.#throttle, signal)
  }

  /** Resolves once the signal of `start` has ended the work. */
  async stopped(): Promise<void> {
    await this.#running
  }

  /** Resolves when the index covers so many leaves, or after a short time. A page does not wait for a saturated node. */
  async reach(size: number, isPage: boolean): Promise<void> {
    const { clock } = this.#ports
    this.#askedMs = clock.elapsed()
    if (!isPage) this.#askedByProgramMs = this.#askedMs
    // Waking the indexer would cut short the pause that keeps it within its share.
    if (this.#index.indexed >= size || (isPage && this.#ports.isSaturated())) return
    const endMs = clock.elapsed() + WAIT_MS
    this.#throttle?.wake()
    while (this.#index.indexed < size && clock.elapsed() < endMs)
      await this.#steps.wait({ ms: endMs - clock.elapsed() })
  }

  async pruned(height: number, entries: number): Promise<void> {
    this.#prunedMs = this.#ports.clock.elapsed()
    await this.#index.pruned(height, entries)
  }

  async #run(throttle: Throttle, signal: AbortSignal): Promise<void> {
    const { clock, logger, dropCache } = this.#ports
    const backoff = new Backoff({ min: POLL_MS, max: 60_000 })
    while (!signal.aborted) {
      const startedMs = clock.elapsed()
      let pauseMs = POLL_MS
      try {
        const hasWorked = await this.#index.step(startedMs - this.#prunedMs > PRUNING_MS)
        throttle.count(clock.elapsed() - startedMs)
        const earnedMs = throttle.takePause()
        if (hasWorked) pauseMs = Math.min(earnedMs, POLL_MS)
        backoff.reset()
      } catch (error) {
        if (signal.aborted) return
        pauseMs = backoff.next()
        logger.error({ error: errorMessage(error), retryMs: pauseMs }, 'the index of event counts failed')
      }
      this.#steps.notify()
      if (startedMs - this.#askedMs > CACHE_MS) dropCache()
      // A rest rejects only when the signal ends this loop.
      await (pauseMs === 0 ? nextTurn(clock) : throttle.rest(pauseMs).catch(() => {}))
    }
  }

  #share(): number {
    const { clock, isSaturated } = this.#ports
    const { inUse, watched, unused, deferred } = SHARES.counts
    const isRecent = (ms: number) => clock.elapsed() - ms < IN_USE_MS
    if (!isRecent(this.#askedMs)) return isSaturated() ? deferred : unused
    return isSaturated() && !isRecent(this.#askedByProgramMs) ? watched : inUse
  }
}
