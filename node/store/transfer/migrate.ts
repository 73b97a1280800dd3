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
import { BlockFiles } from '../blocks/block-files.ts'
import { FiledKv } from '../blocks/filed-kv.ts'
import { openIndexedKv } from '../index/indexed-kv.ts'
import { checkedKv } from '../records/checked-kv.ts'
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
      await buildIndex(directory, level, (height) => onProgress(height, applied))
      await kv.write([versionWrite(genesis)], true)
    }
    return (await deleteOldRecords(level)) || version !== STORE_VERSION
  } finally {
    await level.close()
  }
}

async function buildIndex(directory: string, level: Kv, onProgress: (height: number) => void): Promise<void> {
  // A node may have pruned blocks since an interrupted migration wrote these files.
  await rm(join(directory, INDEX_DIRECTORY), { recursive: true, force: true })
  const { index } = await openIndexedKv(
    new FiledKv(level, new BlockFiles(directory)),
    join(directory, INDEX_DIRECTORY),
  )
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
