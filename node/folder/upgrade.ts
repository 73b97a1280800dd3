/**
 * Upgrades the folder of a stopped node from any earlier release. Each step is atomic, and follows from what the folder
 * holds. So the upgrade can be interrupted anywhere and repeated.
 */
import { existsSync } from 'node:fs'
import { rename } from 'node:fs/promises'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { errorCode } from '../../src/errors.ts'
import { isObject } from '../../src/json.ts'
import { syncFolder } from '../platform/durable-file.ts'
import { isWithoutRole, tokensFromJson } from '../rpc/tokens.ts'
import { LedgerStore, StoreError } from '../store/ledger-store.ts'
import { layoutIn, openStoreDirectory } from '../store/open-store.ts'
import {
  checkedKv,
  checkVersion,
  DISK_RESERVE_BYTES,
  hasStore,
  type Kv,
  type LevelOptions,
  META,
  openLevel,
  refuseUnknown,
  STORE_VERSION_OF_PLAIN_RAFT,
  upgradeWrites,
} from '../store/records/api.ts'
import { migrateStore, type OnProgress } from '../store/transfer/api.ts'
import { ConfigFile } from './config-file.ts'
import {
  EARLIER_CONFIG,
  FILES,
  FolderError,
  parseTokens,
  readNodeFolder,
  readPart,
  readTokens,
  writeNodeConfig,
  writeTokens,
} from './layout.ts'

const SET_ASIDE = `${EARLIER_CONFIG}.old`

/** What each step does, for the operator; in the order of the steps. */
export const STEP_TEXTS = {
  settings: `The settings are in ${FILES.config}.`,
  'open-reads': `Everybody who can connect may still read the ledger. To require tokens, remove "openReads" from ${FILES.config}.`,
  store: 'The store is upgraded. Nodes of the first release cannot connect any more: upgrade them all.',
  tokens: 'Tokens without a role are submitters, with the same sources and types.',
  'set-aside': `${EARLIER_CONFIG} is not read any more, and is kept as ${SET_ASIDE}.`,
  indexes:
    'The indexes are complete, and in files of their own (layout 6). Earlier releases cannot open the store any more.',
} as const

export type UpgradeStep = keyof typeof STEP_TEXTS

export interface Upgraded {
  /** Empty if the folder was up to date. */
  readonly steps: readonly UpgradeStep[]
  /** What the operator has to mend. */
  readonly note?: string
}

/**
 * Holds the lock of the store throughout. Throws FolderError, or StoreError before anything has changed: `store-locked`
 * while the node runs, `store-version`, `store-mismatch`, `store-damaged`, `disk-full`.
 */
export async function upgradeFolder(dir: string, onRepaired?: LevelOptions['onRepaired']): Promise<Upgraded> {
  const { genesis } = await readNodeFolder(dir)
  const raw = await openIfThere(dir, onRepaired)
  try {
    const layout = raw && (await layoutIn(raw))
    if (!raw || layout !== STORE_VERSION_OF_PLAIN_RAFT) {
      if (layout !== undefined) refuseUnknown(layout)
      return await upgradeFiles(dir)
    }
    const kv = checkedKv(raw)
    const writes = await upgradeWrites(kv)
    checkVersion(writes.find(({ key }) => key === META.version)!.value!, genesis.block.id)
    if ((await raw.free()) < DISK_RESERVE_BYTES) {
      const message = `The disk of ${dir} is nearly full. Free ${DISK_RESERVE_BYTES / 2 ** 20} MiB, and run the command again. Nothing was changed.`
      throw new StoreError('disk-full', message, { dir })
    }
    return await upgradeFiles(dir, { isFirstRelease: true, upgradeStore: () => kv.write(writes, true) })
  } finally {
    await raw?.close()
  }
}

/**
 * Upgrades all but the store, for a command that is about to replace the store. Only the old store may show which release
 * the settings are from.
 */
export async function upgradeBesideStore(dir: string): Promise<Upgraded> {
  if (!existsSync(join(dir, EARLIER_CONFIG))) return { steps: [] }
  const raw = await openIfThere(dir).catch((error: unknown) => {
    if (errorCode(error) === 'store-locked') throw error
    return undefined
  })
  try {
    return await upgradeFiles(dir, {
      isFirstRelease: (raw && (await layoutIn(raw))) === STORE_VERSION_OF_PLAIN_RAFT,
    })
  } finally {
    await raw?.close()
  }
}

/**
 * Completes the indexes of an upgraded store, and moves them to files of their own. A node that starts only completes them,
 * so that it can still be rolled back. Returns whether there was anything to do.
 */
export async function upgradeIndexes(dir: string, onProgress?: OnProgress): Promise<boolean> {
  const folder = join(dir, FILES.store)
  if (!(await hasStore(folder))) return false
  const { genesis } = await readNodeFolder(dir)
  const kv = await openStoreDirectory(folder, { create: false })
  const { statements, values } = await LedgerStore.open(kv, genesis)
    .then((store) => store.completeIndexes())
    .finally(() => kv.close())
  return (await migrateStore(folder, onProgress)) || statements + values > 0
}

interface OldStore {
  readonly isFirstRelease?: boolean
  readonly upgradeStore?: () => Promise<void>
}

async function upgradeFiles(dir: string, { isFirstRelease, upgradeStore }: OldStore = {}): Promise<Upgraded> {
  const steps: UpgradeStep[] = []
  const [earlier, tokens] = [join(dir, EARLIER_CONFIG), join(dir, FILES.tokens)]
  const hasEarlier = existsSync(earlier)
  // Otherwise the file may be somebody else's to write, and the node reads tokens without a role as they are.
  const hasOldTokens = hasEarlier && (await lacksRoles(tokens))
  try {
    // First, because only the old store and the old tokens show that reads needed no token.
    if (hasEarlier && !existsSync(join(dir, FILES.config))) {
      const { config } = await readNodeFolder(dir)
      const opens = (isFirstRelease || hasOldTokens) && config.rpc.openReads === undefined
      await writeNodeConfig(dir, opens ? { ...config, rpc: { ...config.rpc, openReads: true } } : config)
      steps.push('settings', ...(opens ? (['open-reads'] as const) : []))
    }
    // Before the tokens, which the first release cannot read afterwards. From here on it refuses to start.
    if (upgradeStore) {
      await upgradeStore()
      steps.push('store')
    }
    if (hasOldTokens) {
      await writeTokens(tokens, await readTokens(tokens))
      steps.push('tokens')
    }
    if (!hasEarlier) return { steps }
    if (!(await hasSameSettings(dir))) {
      const note = `${earlier} is not read, and its settings differ from those in ${FILES.config}. Move what you need there, and delete it.`
      return { steps, note }
    }
    await rename(earlier, join(dir, SET_ASIDE))
    await syncFolder(dir)
    return { steps: [...steps, 'set-aside'] }
  } catch (error) {
    throw error instanceof Error && 'syscall' in error ? interrupted(dir, error) : error
  }
}

function interrupted(dir: string, cause: Error): FolderError {
  const message = `${dir} is not upgraded completely: ${cause.message}. Nothing is lost. Fix that, and run the command again.`
  return new FolderError('folder-damaged', message, { dir }, { cause })
}

/** Whether qat.yaml has the settings of node.json, as after the first step. */
async function hasSameSettings(dir: string): Promise<boolean> {
  const read = async (name: string) => {
    const { rpc, ...rest } = await readPart(join(dir, name), (bytes) => new ConfigFile(bytes).value)
    return { ...rest, rpc: isObject(rpc) ? { ...rpc, openReads: null } : rpc }
  }
  return isDeepStrictEqual(await read(FILES.config), await read(EARLIER_CONFIG).catch(() => undefined))
}

/** False for a file that cannot be used: the node starts with it, and says what is wrong. */
function lacksRoles(path: string): Promise<boolean> {
  return readPart(path, (bytes) => {
    const records = parseTokens(bytes)
    tokensFromJson(records)
    return Array.isArray(records) && records.some(isWithoutRole)
  }).catch(() => false)
}

async function openIfThere(dir: string, onRepaired?: LevelOptions['onRepaired']): Promise<Kv | undefined> {
  const folder = join(dir, FILES.store)
  return (await hasStore(folder)) ? openLevel(folder, { create: false, onRepaired }) : undefined
}
