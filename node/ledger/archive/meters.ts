/** Metrics of the archive. */
import type { ArchiveStatus } from '../../api/results.ts'
import type { Meters } from '../../platform/metrics.ts'
import type { Archive } from '../../store/blocks/archive/api.ts'

export function archiveMeters(
  { counter, gauge, onCollect }: Meters,
  archive: Pick<Archive, 'reads'>,
  status: () => ArchiveStatus,
): void {
  const blocks = gauge('archive_blocks', 'Blocks in the archive')
  const bytes = gauge('archive_bytes', 'Size of the segments in the archive')
  const segments = gauge('archive_segments', 'Segments in the archive')
  const lost = gauge('archive_lost_segments', 'Missing or corrupt segments that are not restored yet')
  const undeleted = gauge(
    'archive_undeleted_segments',
    'Replaced segments that the archive refuses to delete',
  )
  const failing = gauge('archive_failing_seconds', 'How long the archive has been failing; 0 if it works')
  const restored = counter('archive_restored_segments_total', 'Lost segments that the node has restored')
  const reads = counter('archive_reads_total', 'Range requests for blocks that were not in the cache', [
    'outcome',
  ])
  const counted = { ok: 0, failed: 0, restored: 0 }
  onCollect(async () => {
    const now = status()
    blocks.set(now.blocks)
    bytes.set(now.bytes)
    segments.set(now.segments)
    lost.set(now.lostSegments)
    undeleted.set(now.undeletedSegments)
    failing.set((now.failingMs ?? 0) / 1_000)
    const { counts } = archive.reads
    restored.inc(now.restoredSegments - counted.restored)
    for (const outcome of ['ok', 'failed'] as const)
      reads.inc({ outcome }, counts[outcome] - counted[outcome])
    Object.assign(counted, counts, { restored: now.restoredSegments })
  })
}
