/** Background work in short pieces. */
import { nextTurn, systemClock } from './clock.ts'

/** Runs a short piece of work, and then waits as long as the rate limit demands. */
export type Paced = <T>(work: () => T | Promise<T>) => Promise<T>

const SLICE_MS = 10

/** For urgent work: it has no rate limit, but lets other work in. Rejects once the signal is aborted. */
export function inSlices(signal?: AbortSignal): Paced {
  let startMs = systemClock.elapsed()
  return async (work) => {
    if (systemClock.elapsed() - startMs >= SLICE_MS) {
      await nextTurn(systemClock)
      startMs = systemClock.elapsed()
    }
    signal?.throwIfAborted()
    return work()
  }
}
