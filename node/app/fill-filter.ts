/** Fills the filter of a node's store while the node runs, and tells the operator how that went. */
import { errorCode, errorMessage } from '../../src/errors.ts'
import type { Clock } from '../platform/clock.ts'
import type { Logger } from '../platform/logger.ts'
import type { Meters } from '../platform/metrics.ts'
import type { FilteredKv } from '../store/filtered-kv.ts'

const RETRY_MS = 60_000

export interface FillPorts {
  readonly clock: Pick<Clock, 'after'>
  readonly logger: Pick<Logger, 'error'>
  readonly meters: Pick<Meters, 'gauge'>
}

/** Returns a function to call before the store closes. A node without the filter is only slower, so it goes on. */
export function fillFilter(kv: Pick<FilteredKv, 'fill'>, { clock, logger, meters }: FillPorts): () => void {
  const ready = meters.gauge(
    'store_filter_ready',
    '1 once the node can rule out absent leaves and events in memory',
  )
  let isStopped = false
  let cancelRetry = () => {}
  const fill = async () => {
    try {
      await kv.fill()
      ready.set(1)
    } catch (error) {
      if (isStopped) return
      const code = errorCode(error)
      // A node also reopens its store after the disk was full, which ends all reads.
      if (code !== 'store-damaged') cancelRetry = clock.after(RETRY_MS, fill)
      else logger.error({ code, error: errorMessage(error) }, 'an index of the store is damaged')
    }
  }
  void fill()
  return () => {
    isStopped = true
    cancelRetry()
  }
}
