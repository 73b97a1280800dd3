/** Connects the setting `archive` with the store of a starting node. */

import { FILES } from '../folder/layout.ts'
import { STEP_TEXTS } from '../folder/upgrade.ts'
import { ArchiveKeeper, type KeeperPorts } from '../ledger/archive/keeper.ts'
import { boundedLog } from '../platform/bounded-log.ts'
import { systemClock } from '../platform/clock.ts'
import type { Logger } from '../platform/logger.ts'
import { OperationError } from '../platform/operation-error.ts'
import type { StoreParts } from '../store/ledger-store.ts'
import { openStoreDirectory, type StoreDirectoryOptions } from '../store/open-store.ts'
import { type ArchiveSetting, migrateStore } from '../store/transfer/api.ts'

/** Opens the store of a starting node. One of an earlier layout is upgraded if it is to have an archive. */
export async function openNodeStore(
  folder: string,
  options: StoreDirectoryOptions,
  logger: Logger,
): Promise<StoreParts> {
  const open = () => openStoreDirectory(folder, options)
  const parts = await open()
  if (options.archive === undefined || parts.archive) return parts
  await parts.close()
  const log = boundedLog(logger, systemClock.elapsed)
  await migrateStore(folder, (height, of) => log.info({ height, of }, 'upgrading the store for its archive'))
  logger.warn(`upgraded: ${STEP_TEXTS.indexes}`)
  return open()
}

/** Returns undefined if the node has no archive. Sends no request. Throws OperationError `usage`. */
export async function openArchive(
  setting: ArchiveSetting | undefined,
  ports: Pick<KeeperPorts, 'store' | 'sources' | 'clock' | 'logger' | 'meters'>,
): Promise<ArchiveKeeper | undefined> {
  const { archive } = ports.store
  if (!archive) return undefined
  const { address, former, next } = archive.state
  if (!setting) {
    if (next === 0) return undefined
    throw new OperationError(
      'usage',
      `Blocks 0 to ${next - 1} of this node are archived in ${address}, but ${FILES.config} has no "archive". Put it back. ` +
        'To stop using that address, set archive.to to another one, such as a directory; the node then copies the blocks there.',
      { address },
    )
  }
  await archive.bucket()
  if (former.length > 0) {
    await archive.commit({})
    ports.logger.warn(
      { from: former, to: address },
      'the archive has a new address; the node copies what is missing there',
    )
  }
  return new ArchiveKeeper({ ...ports, ...setting, archive })
}
