/** Background work in short pieces. */
import { type Clock, nextTurn, systemClock } from './clock.ts'

/** Runs a short piece of work, and then waits as long as the rate limit demands. */
export type Paced = <T>(work: () => T | Promise<T>) => Promise<T>

const SLICE_MS = 10

/** For urgent work: it has no rate limit, but lets other work in. Rejects once the signal is aborted. */
export function inSlices(signal?: AbortSignal, clock: Pick<Clock, 'elapsed' | 'soon'> = systemClock): Paced {
  let startMs = clock.elapsed()
  return async (work) => {
    if (clock.elapsed() - startMs >= SLICE_MS) {
      await nextTurn(clock)
      startMs = clock.elapsed()
    }
    signal?.throwIfAborted()
    return work()
  }
}
