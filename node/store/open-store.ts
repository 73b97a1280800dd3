/** Opens the directory of a ledger's store, with the parts that its layout has. */
import { join } from 'node:path'
import { type Clock, systemClock } from '../platform/clock.ts'
import { type Disk, systemDisk } from './base/disk.ts'
import { corruption } from './base/store-error.ts'
import { Archive, type ArchiveOptions } from './blocks/archive/archive.ts'
import { type BlockFileSizes, BlockFiles } from './blocks/block-files.ts'
import { Blocks } from './blocks/blocks.ts'
import { Index } from './index/index.ts'
import { inspectIndex } from './index/inspect-index.ts'
import { LiveIndex } from './index/live-index.ts'
import { LedgerStore, StoreParts } from './ledger-store.ts'
import { checkedKv } from './records/checked-kv.ts'
import * as keys from './records/keys.ts'
import type { Kv } from './records/kv.ts'
import { type LevelOptions, openLevel } from './records/level.ts'
import { checkLayout, layoutOf, type Owner } from './records/meta.ts'
import { siftValue } from './records/sift.ts'
import { asUpgraded } from './records/upgrade.ts'

export interface StoreDirectoryOptions extends LevelOptions, ArchiveOptions, BlockFileSizes {
  /** The size of the index records after which they are written to a file. */
  readonly indexBufferBytes?: number
  readonly disk?: Disk
  readonly clock?: Clock
}

/** All blocks pass through LevelDB's memory table in such a store. */
const BUFFER_BYTES_WITHOUT_FILES = 32 * 1024 * 1024

/** For `LedgerStore.open` and fsck. A store of the first release can only be read. Throws like `openLevel`. */
export async function openStoreDirectory(
  directory: string,
  options: StoreDirectoryOptions = {},
): Promise<StoreParts> {
  const level = await openLevel(directory, options)
  if (options.onProblems || (await layoutIn(level)) !== keys.STORE_VERSION_WITHOUT_FILES)
    return openParts(level, directory, options)
  await level.close()
  const larger = { ...options, bufferBytes: BUFFER_BYTES_WITHOUT_FILES, wasOpen: true }
  return StoreParts.within(await openLevel(directory, larger))
}

/** Opens the files beside an open LevelDB. Closes that if it fails. */
export async function openParts(
  level: Kv,
  directory: string,
  options: StoreDirectoryOptions,
): Promise<StoreParts> {
  const { onProblems, disk = systemDisk, clock = systemClock, indexBufferBytes: bufferBytes } = options
  const layout = await layoutIn(level)
  if (layout === keys.STORE_VERSION_OF_PLAIN_RAFT) return StoreParts.within(await asUpgraded(level))
  // Such a store keeps its layout, so that the release before can still open it.
  if (layout === keys.STORE_VERSION_WITHOUT_FILES) return StoreParts.within(level)
  const records = checkedKv(level)
  try {
    if (layout === undefined && !onProblems) await refuseUnlessNew(level)
    // Earlier releases must not open a store that lacks blocks, so only the present layout has an archive.
    const archive =
      layout === undefined || layout === keys.STORE_VERSION ? new Archive(records, options) : undefined
    const blocks = new Blocks(records, new BlockFiles(disk, directory, options), archive)
    // A corrupt store may have lost the pointer to a file, and a later layout may point to it in another way.
    const isKnown = layout === keys.STORE_VERSION || layout === keys.STORE_VERSION_WITHOUT_INDEX_FILES
    if (isKnown && !onProblems) await blocks.removeOrphans()
    // Without its records, fsck reports the archived blocks as missing.
    await archive?.reload().catch((error: unknown) => (onProblems ? undefined : Promise.reject(error)))
    const place = { records, blocks, disk, clock, directory: join(directory, keys.INDEX_DIRECTORY) }
    if (!archive || (onProblems && layout === undefined && !(await disk.list(place.directory))))
      return new StoreParts(records, blocks, new Index(records))
    if (!onProblems) {
      const files = await LiveIndex.open(place, bufferBytes)
      return new StoreParts(records, blocks, new Index(files.stored, files))
    }
    const { stored, problems, close } = await inspectIndex(place)
    onProblems(problems)
    return new StoreParts(records, blocks, new Index(stored), close)
  } catch (error) {
    await level.close()
    throw error
  }
}

/** Undefined if the store is new, or its version record is lost or unreadable. */
export async function layoutIn(level: Kv): Promise<number | undefined> {
  return layoutOf(await siftValue(checkedKv(level), keys.META.version))
}

/** The next read of the version may succeed, and a node must not then run without the files of its layout. */
async function refuseUnlessNew(level: Kv): Promise<void> {
  await checkLayout(level)
  if (await level.findFirst([keys.META.version, keys.META.applied]))
    throw corruption('The version record of the store is corrupt or missing.')
}

/** Since every node starts with a store, a missing one means a lost disk, and forgotten signatures. */
export async function createStore(directory: string, genesis: Uint8Array, owner: Owner): Promise<void> {
  const parts = await openStoreDirectory(directory)
  try {
    const store = await LedgerStore.open(parts, genesis, { fresh: true })
    await store.promises.setOwner(owner)
  } finally {
    await parts.close()
  }
}
