/** Opens the directory of a ledger's store: LevelDB, and the files of large blocks and of the index if its layout has them. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { ArchiveOptions } from './blocks/archive/archive.ts'
import { ArchivedKv } from './blocks/archived-kv.ts'
import { BlockFiles } from './blocks/block-files.ts'
import { FiledKv } from './blocks/filed-kv.ts'
import { openIndexedKv, type StoreKv } from './index/indexed-kv.ts'
import { inspectIndex } from './index/inspect-index.ts'
import { LedgerStore } from './ledger-store.ts'
import {
  INDEX_DIRECTORY,
  META,
  STORE_VERSION,
  STORE_VERSION_OF_PLAIN_RAFT,
  STORE_VERSION_WITHOUT_FILES,
  STORE_VERSION_WITHOUT_INDEX_FILES,
} from './records/keys.ts'
import type { Kv } from './records/kv.ts'
import { type LevelOptions, openLevel } from './records/level.ts'
import type { Owner } from './records/meta.ts'
import { layoutOf } from './records/meta.ts'
import { siftValue } from './records/sift.ts'
import { asUpgraded } from './records/upgrade.ts'

export type { StoreKv } from './index/indexed-kv.ts'

export interface StoreDirectoryOptions extends LevelOptions, ArchiveOptions {
  /** The size of the index records after which they are written to a file. */
  readonly indexBufferBytes?: number
}

/** All blocks pass through LevelDB's memory table in such a store. */
const BUFFER_BYTES_WITHOUT_FILES = 32 * 1024 * 1024

/**
 * The Kv below the checksums, for `LedgerStore.open` and fsck. A store of the first release can only be read. Throws like
 * `openLevel`.
 */
export async function openStoreDirectory(
  directory: string,
  options: StoreDirectoryOptions = {},
): Promise<StoreKv> {
  const level = await openLevel(directory, options)
  const layout = layoutOf(await siftValue(level, META.version))
  if (layout === STORE_VERSION_OF_PLAIN_RAFT) return asUpgraded(level)
  // Such a store keeps its layout, so that the release before can still open it.
  if (layout === STORE_VERSION_WITHOUT_FILES) {
    if (options.onProblems) return level
    await level.close()
    return openLevel(directory, { ...options, bufferBytes: BUFFER_BYTES_WITHOUT_FILES, wasOpen: true })
  }
  const kv = new FiledKv(level, new BlockFiles(directory))
  try {
    // A corrupt store may have lost the pointer to a file, and a later layout may point to it in another way.
    const isKnown = layout === STORE_VERSION || layout === STORE_VERSION_WITHOUT_INDEX_FILES
    if (isKnown && !options.onProblems) await kv.removeOrphans()
    // Earlier releases must not open a store that lacks blocks, so only the present layout has an archive.
    if (layout !== undefined && layout !== STORE_VERSION) return kv
    const archived = new ArchivedKv(kv, options)
    const { archive } = archived
    // Without its records, fsck reports the archived blocks as missing.
    await archive.reload().catch((error: unknown) => (options.onProblems ? undefined : Promise.reject(error)))
    return Object.assign(await withIndexFiles(archived, directory, layout, options), { archive })
  } catch (error) {
    await level.close()
    throw error
  }
}

/** @param layout undefined if the store is new, or has lost its version record */
async function withIndexFiles(
  kv: Kv,
  store: string,
  layout: number | undefined,
  { onProblems, indexBufferBytes }: StoreDirectoryOptions,
): Promise<StoreKv> {
  const directory = join(store, INDEX_DIRECTORY)
  if (!onProblems) {
    const isNew = async () => !(await kv.findFirst([META.version, META.applied]))
    return layout !== undefined || (await isNew()) ? openIndexedKv(kv, directory, indexBufferBytes) : kv
  }
  if (layout === undefined && !existsSync(directory)) return kv
  const inspected = await inspectIndex(kv, directory)
  onProblems(inspected.problems)
  return inspected.kv
}

/** Since every node starts with a store, a missing one means a lost disk, and forgotten signatures. */
export async function createStore(directory: string, genesis: Uint8Array, owner: Owner): Promise<void> {
  const kv = await openStoreDirectory(directory)
  try {
    const store = await LedgerStore.open(kv, genesis, { fresh: true })
    await store.promises.setOwner(owner)
  } finally {
    await kv.close()
  }
}
