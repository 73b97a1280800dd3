import { blockKey, META } from '../../../node/store/records/keys.ts'
import { fromU64 } from '../../../src/bytes.ts'
import type { SimDisk } from '../disk.ts'
import { STORE } from '../files.ts'
import type { SimBucket } from './bucket.ts'
import type { Model } from './model.ts'

/** A block of the log of which a power cut at this moment could leave no copy, unless a fault has taken that. */
export function blockAtRisk(
  disk: SimDisk,
  bucket: SimBucket,
  corrupted: ReadonlySet<string>,
): string | undefined {
  for (const view of ['durable', 'peek'] as const) {
    const logEnd = disk[view](META.logEnd)
    for (let height = logEnd ? fromU64(logEnd) : -1; height >= 0; height--) {
      const record = disk.record(blockKey(height), view)
      if (!record && !isArchived(bucket, height))
        return `block ${height} is freed, and the bucket has no safe copy of it`
      const file = record && disk.fileOf(record)
      if (file && !corrupted.has(file) && !disk.files.durable(file))
        return `a power cut now could lose the file of block ${height}`
    }
  }
  return undefined
}

/** The store would rebuild such a file, but only after all lookups have waited for that. */
export function indexAtRisk({ files }: SimDisk): string | undefined {
  const isAtRisk = files.paths(`${STORE}/index`).some((path) => path.endsWith('.idx') && files.mayTear(path))
  return isAtRisk ? 'a power cut now could tear an index file that is in use' : undefined
}

function isArchived({ objects }: SimBucket, height: number): boolean {
  for (const { name, arrived, isFlushed, excused } of objects.values()) {
    if (!name || !arrived || !isFlushed) continue
    if (name.first <= height && height <= name.last && (excused?.(height) ?? true)) return true
  }
  return false
}

/** A file that nothing refers to, or pruned content that is still stored. */
export function leftOver(disk: SimDisk, bucket: SimBucket, model: Model): string | undefined {
  const { steps } = model.script
  const records = steps.flatMap((_, height) => disk.record(blockKey(height), 'peek') ?? [])
  const used = records.map((record) => disk.fileOf(record))
  // A crash in the very first write may leave a copy of genesis, which has nothing to prune.
  const orphan = disk.files
    .paths(`${STORE}/blocks`)
    .find((path) => !used.includes(path) && !path.includes('/0-'))
  if (orphan) return `no record points to ${orphan.replace(/-\w+$/, '')}`
  const files = disk.files.paths().map((path) => disk.files.peek(path)!)
  const stored = Buffer.concat([
    ...records,
    ...files,
    ...[...bucket.objects.values()].flatMap(({ bytes }) => bytes ?? []),
  ])
  for (const [height, { entries }] of steps.entries()) {
    for (const { bytes } of entries.filter((entry) => model.mayBeGone(height, entry))) {
      const { sig } = JSON.parse(Buffer.from(bytes).toString()).signatures[0]
      if (stored.includes(sig.slice(0, 40))) return `a pruned entry of block ${height} is still stored`
    }
  }
  return undefined
}
