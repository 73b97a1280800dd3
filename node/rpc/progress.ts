/**
 * Tells subscribers how long the ledger is. A page refreshes when it is told, so the number of subscribers that are told in
 * a second follows the node's spare time. If that makes them wait long, all pages learn so at once (`pauseMs`).
 */
import type { LedgerService } from '../kernel/service.ts'
import { type Clock, systemClock } from '../platform/clock.ts'
import { spareTime } from '../platform/utilization.ts'

interface Subscriber {
  /** Of the subscription. */
  readonly id: string
  readonly deliver: (text: string) => void
}

interface Told {
  /** Members of the event, as JSON. */
  readonly progress: string
  readonly pauseMs: number | undefined
}

const EVERY_MS = 1_000
/** Subscribers that are told in a second, besides the new ones. A refresh of the Overview takes the node about 10 ms. */
const RATE = { saturated: 2, idle: 40 }
/** So many are told together, so that their pages can share results (shared-results.ts). */
const GROUP = 10
/** A wait up to this is not announced: pages refresh no faster anyway. */
const LIVE_MS = 5_000
/** Nobody waits longer. */
const PAUSE_MS_MAX = 60_000
/** The pauses that are announced. They are few, because each change is sent to everybody. */
const PAUSES_MS = [15_000, 30_000]

export class Progress {
  readonly #service: Pick<LedgerService, 'view'>
  readonly #clock: Pick<Clock, 'every'>
  readonly #spareTime: () => number
  readonly #isForPages: boolean
  /** What each subscriber was told last. Those whose progress is oldest come first. */
  readonly #told = new Map<Subscriber, Told | undefined>()
  /** The number of subscribers that may be told now. */
  #budget = 0
  /** What the budget grows by in a second. */
  #rate = 0
  #stop: (() => void) | undefined

  /** Programs are not slowed by a busy node, and each of their events has new progress. */
  constructor(
    service: Pick<LedgerService, 'view'>,
    subscribers: 'pages' | 'programs',
    clock: Pick<Clock, 'every'> = systemClock,
    spare: () => number = spareTime,
  ) {
    this.#service = service
    this.#clock = clock
    this.#isForPages = subscribers === 'pages'
    this.#spareTime = this.#isForPages ? spare : () => 1
  }

  add(subscriber: Subscriber): void {
    this.#told.set(subscriber, undefined)
    this.#stop ??= this.#clock.every(EVERY_MS, () => this.#tell())
  }

  remove(subscriber: Subscriber): void {
    this.#told.delete(subscriber)
    if (this.#told.size > 0) return
    this.#stop?.()
    this.#stop = undefined
  }

  #tell(): void {
    const { height, size, finalSize } = this.#service.view().status
    const progress = `"progress":${JSON.stringify({ height, size, finalSize })},"next":${size}`
    const all = [...this.#told]
    const late = all.filter(([, told]) => told && told.progress !== progress).map(([each]) => each)
    const least = Math.max(RATE.saturated, (late.length * EVERY_MS) / PAUSE_MS_MAX)
    const affordable = Math.max(least, RATE.idle * this.#spareTime())
    // The rate rises gradually, because growth after a quiet time is often the start of a burst.
    this.#rate = Math.min(affordable, Math.max(least, Math.min(2 * this.#rate, late.length)))
    const due = new Set(late.slice(0, this.#spend(late.length)))
    const pauseMs = this.#isForPages ? announced((late.length / affordable) * EVERY_MS) : undefined
    for (const [subscriber, told] of all) {
      // A socket that closes while it is told takes its other subscriptions with it.
      if (!this.#told.has(subscriber)) continue
      if (!told || due.has(subscriber)) {
        this.#told.delete(subscriber)
        this.#send(subscriber, { progress, pauseMs })
      } else if (told.pauseMs !== pauseMs) this.#send(subscriber, { progress: told.progress, pauseMs })
    }
  }

  /** Returns how many of the late subscribers are told now. */
  #spend(late: number): number {
    const budget = Math.min(this.#budget, GROUP) + this.#rate
    const count = budget < Math.min(late, GROUP) ? 0 : Math.min(late, Math.floor(budget))
    this.#budget = budget - count
    return count
  }

  #send(subscriber: Subscriber, told: Told): void {
    this.#told.set(subscriber, told)
    const pause = told.pauseMs === undefined ? '' : `,"pauseMs":${told.pauseMs}`
    const event = `{"topic":"progress",${told.progress}${pause}}`
    const params = `{"subscription":${JSON.stringify(subscriber.id)},"event":${event}}`
    subscriber.deliver(`{"jsonrpc":"2.0","method":"subscription","params":${params}}`)
  }
}

function announced(waitMs: number): number | undefined {
  return waitMs <= LIVE_MS ? undefined : (PAUSES_MS.find((ms) => waitMs <= ms) ?? PAUSE_MS_MAX)
}
