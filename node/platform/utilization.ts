/** How busy this thread is, for work that should give way when there is no time to spare. */
import { performance } from 'node:perf_hooks'

/** From this utilization on, further work delays ordering. Even under full load, a node waits for its peers part of the time. */
const SATURATED = 0.6
const WINDOW_MS = 750
/** The estimate rises at once and falls slowly, because load comes in waves, one for each block. */
const HALF_LIFE_MS = 8_000

let windowStart = performance.eventLoopUtilization()
let utilization = 0

/** The spare time of the event loop in the last seconds: 1 if it was idle, 0 if it was saturated. */
export function spareTime(): number {
  const now = performance.eventLoopUtilization()
  const window = performance.eventLoopUtilization(now, windowStart)
  const ms = window.idle + window.active
  if (ms >= WINDOW_MS) {
    utilization = Math.max(window.utilization, utilization * 0.5 ** (ms / HALF_LIFE_MS))
    windowStart = now
  }
  return Math.max(0, 1 - utilization / SATURATED)
}
