/**
 * Migrates a store of layout 4 or 5 to the present one, which has the large indexes in files of their own. Each step can be
 * interrupted, and the next call completes the migration:
 *
 * 1. The index files are derived from the blocks. The earlier layouts ignore them.
 * 2. One write changes the version record. From then on, earlier releases refuse the store.
 * 3. The old index records, which are no longer read, are deleted from LevelDB.
 */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { systemClock } from '../../platform/clock.ts'
import { systemDisk } from '../base/disk.ts'
import { BlockFiles } from '../blocks/block-files.ts'
import { Blocks } from '../blocks/blocks.ts'
import { LiveIndex } from '../index/live-index.ts'
import { checkedKv, type Records } from '../records/checked-kv.ts'
import { INDEX_DIRECTORY, LOOKUPS, META, STORE_VERSION } from '../records/keys.ts'
import type { Kv, KvWrite } from '../records/kv.ts'
import { openLevel } from '../records/level.ts'
import { readApplied, readVersion, refuseUnknown, versionWrite } from '../records/meta.ts'
import type { OnProgress } from './backup.ts'

const DELETED_AT_ONCE = 4_096

/** Returns whether there was anything to do. Throws StoreError, for example if a block is lost. */
export async function migrateStore(directory: string, onProgress: OnProgress = () => {}): Promise<boolean> {
  const level = await openLevel(directory, { create: false })
  try {
    const kv = checkedKv(level)
    const record = await kv.get(META.version)
    if (!record) return false
    const { version, genesis } = readVersion(record)
    refuseUnknown(version)
    if (version !== STORE_VERSION) {
      const applied = readApplied(await kv.get(META.applied))
      await buildIndex(directory, kv, (height) => onProgress(height, applied))
      await kv.write([versionWrite(genesis)], true)
    }
    return (await deleteOldRecords(level)) || version !== STORE_VERSION
  } finally {
    await level.close()
  }
}

async function buildIndex(
  store: string,
  records: Records,
  onProgress: (height: number) => void,
): Promise<void> {
  const directory = join(store, INDEX_DIRECTORY)
  // A node may have pruned blocks since an interrupted migration wrote these files.
  await rm(directory, { recursive: true, force: true })
  const blocks = new Blocks(records, new BlockFiles(systemDisk, store))
  const index = await LiveIndex.open({ records, blocks, directory, disk: systemDisk, clock: systemClock })
  index.onProgress = onProgress
  await index.settle().finally(() => index.close())
}

async function deleteOldRecords(level: Kv): Promise<boolean> {
  let found = false
  for (const range of LOOKUPS) {
    const batch: KvWrite[] = []
    for await (const [key] of level.range(range)) {
      if (batch.length === DELETED_AT_ONCE) await level.write(batch.splice(0), false)
      batch.push({ key })
    }
    if (batch.length === 0) continue
    found = true
    await level.write(batch, true)
    await level.compact?.(range)
  }
  return found
}
