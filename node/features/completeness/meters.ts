/** The metrics of epochs. The alerts `epoch-late` and `epoch-differs` read them. */
import type { Meters } from '../../platform/metrics.ts'
import type { Completeness } from './completeness.ts'
import type { Directory } from './directory.ts'

export function epochMeters(meters: Meters, completeness: Completeness, directory: Directory): void {
  const recorded = meters.gauge('epochs', 'Final epoch leaves')
  const overdue = meters.gauge(
    'epoch_overdue_seconds',
    'Time for which an ended epoch has waited for its leaf',
  )
  const differing = meters.gauge(
    'epochs_differing',
    'Epochs whose final record differs from the blocks of this node',
  )
  const files = meters.gauge('epoch_files', 'Epochs whose rows this node has')
  const repairs = meters.counter(
    'epoch_file_repairs_total',
    'Files of epochs that were found corrupt, rebuilt from blocks, or fetched from another node',
    ['outcome'],
  )
  meters.onCollect(async () => {
    differing.set(directory.numbers('differs').size)
    files.set(directory.numbers('rows').size)
    repairs.reset()
    for (const [outcome, count] of Object.entries(completeness.rows.counts)) repairs.inc({ outcome }, count)
    recorded.set(completeness.progress.count)
    overdue.set(completeness.progress.overdueMs / 1_000)
  })
}
