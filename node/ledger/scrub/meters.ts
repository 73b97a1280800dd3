/** Metrics of the scrubber. */
import type { ClusterStatus } from '../../api/results.ts'
import type { Meters } from '../../platform/metrics.ts'

export function scrubMeters(
  { counter, gauge, onCollect }: Meters,
  status: () => NonNullable<ClusterStatus['store']>,
) {
  const corrupt = gauge('store_corrupt_blocks', 'Corrupt or missing blocks that no peer has provided yet')
  const stores = gauge(
    'store_corrupt_feature_stores',
    'Stores of features in which the last scrub found corruption',
  )
  const completed = gauge(
    'scrub_completed_timestamp_seconds',
    'When the last scrub of the store ended; 0 if none has since the node started',
  )
  onCollect(async () => {
    const { corruptBlocks, corruptStores = [], scrubbed } = status()
    corrupt.set(corruptBlocks)
    stores.set(corruptStores.length)
    completed.set(scrubbed === undefined ? 0 : Date.parse(scrubbed) / 1_000)
  })
  const repairs = counter('store_repairs_total', 'Blocks, and records or files, that the node has repaired', [
    'kind',
  ])
  for (const kind of ['block', 'record']) repairs.inc({ kind }, 0)
  return {
    repairs,
    blocks: counter('scrub_blocks_total', 'Blocks that the scrubber has checked'),
    seconds: gauge('scrub_duration_seconds', 'How long the last scrub of the store took'),
  }
}
