/** Replaces a store by a new one, so that after a crash there is a complete store or none. */
import { randomBytes } from 'node:crypto'
import { mkdir, realpath, rename, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { Genesis } from '../../../src/ledger/genesis.ts'
import { isMounted, syncFolder } from '../../platform/durable-file.ts'
import { LedgerStore } from '../ledger-store.ts'
import { openStoreDirectory } from '../open-store.ts'
import { hasStore, storeFiles } from '../records/level-files.ts'
import { type ArchiveSetting, archiveWhileInstalling } from './archiver.ts'

/**
 * Lets `build` fill a new store beside `directory`, then renames the old store and puts the new one in its place. If
 * `build` fails, nothing changes. A `directory` that is a mount point cannot be renamed, so both stores are inside of it
 * then. Returns the path of the old store as `kept`.
 * @param archive takes the blocks below the height `end` while they are installed
 */
export async function replaceStore<T>(
  directory: string,
  genesis: Genesis,
  build: (store: LedgerStore) => Promise<T>,
  archive?: ArchiveSetting & { readonly end: number },
): Promise<{ result: T; kept: string | undefined }> {
  const place = await realpath(directory).catch(() => directory) // renames the target of a symbolic link
  const inside = await isMounted(place)
  const suffix = randomBytes(4).toString('hex')
  const beside = (what: string) => (inside ? join(place, `${what}-${suffix}`) : `${place}.${what}-${suffix}`)
  const draft = beside('new')
  let result: T
  try {
    const parts = await openStoreDirectory(draft, { archive: archive?.address })
    try {
      const store = await LedgerStore.open(parts, genesis, { fresh: true })
      if (archive) archiveWhileInstalling(store, archive, archive.end)
      result = await build(store)
    } finally {
      await parts.close()
    }
  } catch (error) {
    await rm(draft, { recursive: true, force: true })
    throw error
  }
  const kept = (await hasStore(place)) ? beside('old') : undefined
  if (inside) await moveInside(place, draft, kept)
  else {
    // An empty directory of that name is in the way of a rename on some systems.
    if (kept === undefined) await rm(place, { recursive: true, force: true })
    else await rename(place, kept)
    await rename(draft, place)
  }
  await syncFolder(inside ? place : dirname(place))
  return { result, kept }
}

/**
 * Moves file by file. A directory without CURRENT is no store, so the old CURRENT moves first and the new one last. After
 * a crash in between no node starts, and no file is lost.
 */
async function moveInside(place: string, draft: string, kept: string | undefined): Promise<void> {
  if (kept !== undefined) {
    await mkdir(kept)
    await moveFiles(place, kept, await storeFiles(place))
    await syncFolder(kept)
  }
  await moveFiles(draft, place, (await storeFiles(draft)).toReversed())
  await rm(draft, { recursive: true })
}

async function moveFiles(from: string, to: string, names: readonly string[]): Promise<void> {
  for (const name of names) await rename(join(from, name), join(to, name))
}
