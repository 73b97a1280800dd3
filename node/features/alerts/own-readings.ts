/** Measures what only this node can: its disk, what it refused, its certificates and links. */
import { statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { FILES } from '../../folder/layout.ts'
import type { Kernel } from '../../kernel/kernel.ts'
import { SourceHealth } from '../../plugin/source-health.ts'
import type { Reading } from './judge.ts'
import {
  archiveReading,
  diskReading,
  endingReading,
  epochReadings,
  historyReading,
  type Lasting,
  LastMinute,
  mirrorReadings,
  qkdReadings,
  refusedReading,
  sourceReading,
  storeReading,
  timeStampReading,
  webhooksReading,
} from './readings.ts'

const METERS = [
  'submissions_total',
  'epoch_overdue_seconds',
  'epochs_differing',
  'tsa_overdue_seconds',
  'qkd_certificate_end_timestamp_seconds',
  'qkd_qber',
  'qkd_link_state',
  'qkd_pool_keys',
  'qkd_simulated',
  'webhook_waiting',
  'webhook_waiting_seconds',
  'mirror_behind_leaves',
  'mirror_behind_seconds',
  'mirror_differences',
  'mirror_failing_seconds',
] as const
/** Outcomes of submissions that somebody without the right key causes. */
const FORGED: readonly string[] = ['bad-signature', 'unknown-key']

export class OwnReadings {
  readonly #kernel: Kernel
  readonly #lasting: Lasting
  readonly #refused: LastMinute
  readonly #repaired: LastMinute
  readonly #restored: LastMinute

  constructor(kernel: Kernel, lasting: Lasting) {
    this.#kernel = kernel
    this.#lasting = lasting
    this.#refused = new LastMinute(kernel.clock.elapsed())
    this.#repaired = new LastMinute(kernel.clock.elapsed())
    this.#restored = new LastMinute(kernel.clock.elapsed())
  }

  async read(): Promise<Reading[]> {
    const { name, dir, clock, meters, reader } = this.#kernel
    const { bavail, blocks, bfree, bsize } = await statfs(join(dir, FILES.store))
    // As df does: what only the system's administrator may use is neither used nor free.
    const used = blocks - bfree
    const disk = diskReading(name, { used: used / (used + bavail), freeBytes: bavail * bsize })
    const measured = await meters.values(...METERS)
    const refused = measured.submissions_total.filter(({ labels }) => FORGED.includes(String(labels.outcome)))
    const total = refused.reduce((sum, { value }) => sum + value, 0)
    const refusals = refusedReading(name, this.#refused.growth(total, clock.elapsed()))
    const own = [disk, refusals, ...mirrorReadings(name, measured)]
    own.push(
      ...SourceHealth.of(this.#kernel)
        .statuses()
        .map((status) => sourceReading(name, status)),
    )
    const [overdue] = measured.epoch_overdue_seconds
    if (overdue) own.push(...epochReadings(name, overdue.value, measured.epochs_differing[0]!.value))
    own.push(...measured.tsa_overdue_seconds.map((each) => timeStampReading(name, each)))
    const [waiting] = measured.webhook_waiting
    if (waiting) own.push(webhooksReading(name, waiting.value, measured.webhook_waiting_seconds[0]!.value))
    const { endings, nodes, store, archiveStart } = reader.view().cluster
    if (archiveStart?.phase === 'invalid') own.push(historyReading(name, archiveStart.height))
    if (store) {
      const repaired = this.#repaired.growth(store.repairedBlocks + store.repairedRecords, clock.elapsed())
      own.push(storeReading(name, store.corruptBlocks, repaired, store.corruptStores))
    }
    if (store?.archive) {
      const restored = this.#restored.growth(store.archive.restoredSegments, clock.elapsed())
      own.push(archiveReading(name, store.archive, restored))
    }
    own.push(...endings.map((ending) => endingReading(name, ending)))
    // Without QKD there is no certificate for it.
    if (!measured.qkd_certificate_end_timestamp_seconds[0]?.value) return own
    const online = new Set(nodes.flatMap((node) => (node.online ? node.name : [])))
    return [
      ...own,
      ...qkdReadings(name, measured, (peer) => online.has(peer), this.#lasting, clock.elapsed()),
    ]
  }
}
