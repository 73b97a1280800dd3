/**
 * The two ways to generate load. In a closed loop, each client has one call at a time, which measures the maximum
 * throughput. In an open loop, calls start at a fixed rate regardless of the answers, which measures the latency that
 * users see. An open loop counts latency from when a call was due, even if the client sent it late (no coordinated
 * omission).
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { errorMessage } from '../../src/errors.ts'
import { type Spread, spread, sum } from './figures.ts'

/** `done`: succeeded. `later`: refused with a retry time. Otherwise the reason of the failure. */
export type Outcome = 'done' | 'later' | { readonly failed: string }

/** Makes the call with this number. An exception counts as a failure. */
export type Send = (number: number, client: number) => Promise<Outcome>

/** Called when the measured time begins and ends, to read counters. */
export interface Meter {
  begin(): Promise<void>
  end(): Promise<void>
}

export interface LoadResult {
  /** Calls completed within the measured time, and its length. */
  readonly done: number
  readonly seconds: number
  readonly perS: number
  /** Latency. Closed loop: of calls answered within the measured time. Open loop: of calls due within it. */
  readonly latencyMs: Spread
  /**
   * All calls that succeeded, were refused with a retry time, and failed, including those outside the measured time.
   */
  readonly total: number
  readonly later: number
  readonly failed: number
  readonly why: ReadonlyMap<string, number>
  /** Open loop: the longest delay by which the client itself sent a call late. */
  readonly clientLateMs: number
}

/** Counts the outcomes of calls, and records the latencies within the measured time. */
class Tally {
  readonly #by: 'answer' | 'send'
  readonly #latenciesMs: number[] = []
  readonly #why = new Map<string, number>()
  #fromMs = Number.POSITIVE_INFINITY
  #toMs = Number.POSITIVE_INFINITY
  #doneWithin = 0
  #later = 0
  /** All calls, also outside the measured time. */
  done = 0
  clientLateMs = 0

  /**
   * @param by whether a call counts by the time of its answer or of its sending. An open loop uses the sending: the
   * slowest answers arrive after the last call was sent, and must count.
   */
  constructor(by: 'answer' | 'send') {
    this.#by = by
  }

  begin(fromMs = performance.now()): void {
    this.#fromMs = fromMs
  }

  end(): void {
    this.#toMs = performance.now()
  }

  async take(call: Promise<Outcome>, sinceMs: number): Promise<void> {
    const outcome = await call.catch((error: unknown) => ({ failed: errorMessage(error) }))
    const nowMs = performance.now()
    if (outcome === 'later') this.#later++
    else if (outcome !== 'done') this.#why.set(outcome.failed, (this.#why.get(outcome.failed) ?? 0) + 1)
    else {
      this.done++
      if (this.#isWithin(nowMs)) this.#doneWithin++
      if (this.#isWithin(this.#by === 'send' ? sinceMs : nowMs)) this.#latenciesMs.push(nowMs - sinceMs)
    }
  }

  #isWithin(ms: number): boolean {
    return ms >= this.#fromMs && ms <= this.#toMs
  }

  result(): LoadResult {
    const seconds = (this.#toMs - this.#fromMs) / 1_000
    return {
      done: this.#doneWithin,
      total: this.done,
      seconds,
      perS: this.#doneWithin / seconds,
      latencyMs: spread(this.#latenciesMs),
      later: this.#later,
      failed: sum([...this.#why.values()]),
      why: this.#why,
      clientLateMs: this.clientLateMs,
    }
  }
}

const POLL_MS = 50

export interface ClosedLoopOptions {
  readonly clients: number
  /** The number of prepared calls. The loop ends after the last one, or when its time is over. */
  readonly calls: number
  /** Warm-up before the measured time, for the clients to start and the compilers to optimise. */
  readonly rampSeconds: number
  readonly seconds: number
  /** The measured time goes on until this many calls have ended within it. */
  readonly callsMin?: number
  readonly send: Send
  readonly meter?: Meter
  readonly onProgress?: (done: number) => void
}

/** Resolves when the last call has its answer. */
export async function closedLoop(options: ClosedLoopOptions): Promise<LoadResult> {
  const { clients, calls, rampSeconds, seconds, callsMin = 0, send, meter, onProgress } = options
  const tally = new Tally('answer')
  const over = new AbortController()
  let next = 0
  const client = async (number: number) => {
    while (!over.signal.aborted && next < calls) {
      await tally.take(send(next++, number), performance.now())
      onProgress?.(tally.done)
    }
    // The measured time ends here: fewer clients would be a different load.
    over.abort()
  }
  const running = Array.from({ length: clients }, (_, number) => client(number))
  await sleep(rampSeconds * 1_000, undefined, { signal: over.signal }).catch(() => {})
  await meter?.begin()
  tally.begin()
  const first = next
  await sleep(seconds * 1_000, undefined, { signal: over.signal }).catch(() => {})
  while (next - first < callsMin && !over.signal.aborted) await sleep(POLL_MS)
  tally.end()
  await meter?.end()
  over.abort()
  await Promise.all(running)
  return tally.result()
}

export interface OpenLoopOptions {
  readonly perS: number
  readonly calls: number
  readonly rampSeconds: number
  readonly send: Send
  readonly meter?: Meter
  readonly onProgress?: (sent: number) => void
}

/** Resolves when the last call has its answer. The measured time ends when the last call is sent. */
export async function openLoop(options: OpenLoopOptions): Promise<LoadResult> {
  const { perS, calls, rampSeconds, send, meter, onProgress } = options
  const tally = new Tally('send')
  const underWay: Promise<void>[] = []
  const startMs = performance.now()
  let begun: Promise<void> | undefined
  const begin = () => {
    tally.begin(startMs + rampSeconds * 1_000)
    return meter?.begin() ?? Promise.resolve()
  }
  for (let sent = 0; sent < calls; ) {
    const nowMs = performance.now()
    if (nowMs - startMs >= rampSeconds * 1_000) begun ??= begin()
    const due = Math.min(calls, Math.floor(((nowMs - startMs) * perS) / 1_000) + 1)
    for (; sent < due; sent++) {
      const dueMs = startMs + (sent * 1_000) / perS
      tally.clientLateMs = Math.max(tally.clientLateMs, performance.now() - dueMs)
      underWay.push(tally.take(send(sent, 0), dueMs))
    }
    onProgress?.(sent)
    await sleep(1)
  }
  await (begun ?? begin())
  tally.end()
  await meter?.end()
  await Promise.all(underWay)
  return tally.result()
}
