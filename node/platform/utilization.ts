/** How busy this thread is, for work that should give way when there is no time to spare. */
import { performance } from 'node:perf_hooks'

/** From this utilization on, further work delays ordering. */
const SATURATED = 0.8
const WINDOW_MS = 750

let windowStart = performance.eventLoopUtilization()
let utilization = 0

/** The spare time of the event loop in about the last second: 1 if it was idle, 0 if it was saturated. */
export function spareTime(): number {
  const now = performance.eventLoopUtilization()
  const window = performance.eventLoopUtilization(now, windowStart)
  if (window.idle + window.active >= WINDOW_MS) {
    utilization = window.utilization
    windowStart = now
  }
  return Math.max(0, 1 - utilization / SATURATED)
}
