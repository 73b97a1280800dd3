/**
 * `qat node restore`: restores a node's store from a backup. A backup lacks the node's signatures, so the node gets new keys,
 * or asks the other validators before it signs again.
 */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { Command } from 'commander'
import { errorCode, FormatError, ProofError, RefusedError } from '../../../src/errors.ts'
import type { Membership } from '../../../src/ledger/membership.ts'
import { checkMemberName } from '../../../src/ledger/names.ts'
import { useNativeCode } from '../../crypto/native.ts'
import { opensslSuite } from '../../crypto/openssl.ts'
import { verifyQueue } from '../../crypto/verify-queue.ts'
import { archiveSetting } from '../../folder/archive-setting.ts'
import { FILES, readNodeFolder } from '../../folder/layout.ts'
import { commandsFor, keyRingOf, prepareNewKeys } from '../../folder/new-keys.ts'
import { foundingRecord } from '../../folder/node-record.ts'
import { upgradeBesideStore } from '../../folder/upgrade.ts'
import { forgetCursors } from '../../kernel/cursors.ts'
import { isOnlyValidator, OTHER_KEYS, validatorsToAsk } from '../../ledger/membership/resumption.ts'
import { reasonOf } from '../../platform/files.ts'
import { OperationError } from '../../platform/operation-error.ts'
import { factSheet } from '../../platform/text.ts'
import type { LedgerStore, Recovering } from '../../store/ledger-store.ts'
import { hasStore, openLevel } from '../../store/records/api.ts'
import { BackupReader, type BackupResult, readBackup, replaceStore } from '../../store/transfer/api.ts'
import { folderPassphrase } from '../folder-passphrase.ts'
import type { GlobalOptions } from '../options.ts'
import { printJson, printText, printWarning } from '../output.ts'
import { createProgress } from '../progress.ts'
import { newKeysText, sameKeysText } from '../text/new-keys.ts'
import { inUseText, reworded } from '../text/store-advice.ts'
import { upgradeText } from '../text/upgrade.ts'

interface Options extends GlobalOptions {
  readonly dir: string
  /** True if the option has no names. */
  readonly without?: readonly string[] | true
  readonly force?: true
}

const EXAMPLES = `
Examples:
  qat node restore ledger.qat-backup --dir ledger/alpha
  qat node restore ledger.qat-backup --dir ledger/alpha --without delta

DIR is the data directory of a node, with its keys. The command verifies the
whole backup before it replaces anything.

The backup does not contain the node's later signatures, so the old keys must
not sign again. The command writes new keys to DIR/next, and prints how an admin
admits them. The node serves the ledger immediately, but votes and cosigns only
after that.

The node keeps its keys with --without, and if too few other validators remain
to admit new ones, as in a ledger of up to three. It signs again once it has
caught up and heard from every other validator except those named. If a named
validator still has its store, or another one is Byzantine, the node may
equivocate. Give --without no name if all other validators run, but no admin can
admit new keys.

If the node's keys are encrypted, set QAT_PASSPHRASE or QAT_PASSPHRASE_FILE.
`

export function addRestoreCommand(program: Command): void {
  program
    .command('restore')
    .argument('<file>', 'file from "qat node backup"')
    .description("restore a node's store from a backup")
    .requiredOption('--dir <dir>', 'data directory of the node, which must be stopped')
    .option('--without [name...]', 'keep the keys, and do not wait for these lost or restored validators')
    .option('--force', 'rename an existing store')
    .addHelpText('after', EXAMPLES)
    .action(async (file: string, _options, command: Command) =>
      restore(file, command.optsWithGlobals<Options>()),
    )
}

async function restore(file: string, { dir, force, json, ...options }: Options): Promise<void> {
  const without = options.without === true ? [] : options.without
  for (const name of without ?? []) checkMemberName(name)
  const passphrase = await folderPassphrase(dir)
  useNativeCode()
  const { config, genesis } = await readNodeFolder(dir)
  const folder = join(dir, FILES.store)
  await refuseStore(dir, force === true)
  const keyRing = keyRingOf(dir, passphrase)
  const { inPlace, next } = await keyRing.ids()
  const spent = [...inPlace, ...next]
  const reader = await open(file)
  const progress = createProgress(json === true)
  // Leaves room in the thread pool for disk access beside thousands of signatures.
  const suite = verifyQueue(opensslSuite).ordinary
  const mark: Recovering = {
    keys: spent,
    why: 'restored',
    ...(without && { without: [...new Set(without)] }),
  }
  try {
    const build = async (store: LedgerStore) => {
      const done = await readBackup(reader, store, suite, (bytes, total) =>
        progress.update('Restoring', bytes, total, 'bytes'),
      ).catch((cause: unknown) => {
        throw ofFile(file, cause)
      })
      refuseStrangers(store.members.newest, without ?? [], config.name)
      await store.promises.setRecovering(mark)
      return { done, membership: store.members.newest, upgraded: await upgradeBesideStore(dir) }
    }
    const setting = archiveSetting(dir, config)
    const archive = setting && { ...setting, end: Number.POSITIVE_INFINITY }
    const { result, kept } = await replaceStore(folder, genesis, build, archive)
    progress.end()
    await forgetCursors(dir)
    // The backup may have entries that this node had pruned, so pruning starts over.
    await rm(join(dir, FILES.retention), { force: true })
    const { done, membership, upgraded } = result
    const asked = validatorsToAsk(mark, membership, config.name)
    const before = membership.nodeByName.get(config.name) ?? (await foundingRecord(dir))
    const keys = asked ? undefined : await prepareNewKeys(dir, before, passphrase, spent)
    const lacksKeys = isOnlyValidator(membership, config.name) && !(await keyRing.holds(before))
    const keptAs = kept === undefined ? {} : { kept }
    const ahead = keys
      ? { record: keys.path, next: commandsFor(dir).here }
      : { next: `qat start --dir ${dir}`, ...(lacksKeys && { warning: OTHER_KEYS }) }
    if (json) printJson({ ...done, dir, recovering: true, without: without ?? [], ...ahead, ...keptAs })
    else {
      if (upgraded.steps.length > 0) printText(`${upgradeText(dir, upgraded)}\n`)
      printText(`${sheet(done, dir, kept)}\n\n${asked ? sameKeysText(dir, asked) : newKeysText(dir)}`)
    }
    if (lacksKeys) printWarning(OTHER_KEYS)
  } finally {
    progress.end()
    await reader.close()
  }
}

/** A name that is not a validator's would waive nothing, and hide a typing error. */
function refuseStrangers({ validatorByName }: Membership, without: readonly string[], own: string): void {
  const stranger = without.find((name) => name === own || !validatorByName.has(name))
  if (stranger === undefined) return
  const others = [...validatorByName.keys()].filter((name) => name !== own).join(', ')
  throw new OperationError(
    'usage',
    `--without ${stranger}: name other validators of this ledger: ${others || 'it has none'}.`,
  )
}

/** Throws if there is a store, unless `force` is set. Always throws if a running node uses it. */
async function refuseStore(dir: string, force: boolean): Promise<void> {
  const folder = join(dir, FILES.store)
  if (!(await hasStore(folder))) return
  if (!force) {
    const message = `${folder} exists. Stop the node if it is running, and add --force, which keeps that store under another name.`
    throw new OperationError('file', message, { path: folder })
  }
  try {
    const kv = await openLevel(folder, { create: false })
    await kv.close()
  } catch (error) {
    // A corrupt store can be renamed.
    if (errorCode(error) === 'store-locked') throw reworded(error, () => inUseText(dir))
  }
}

async function open(file: string): Promise<BackupReader> {
  try {
    return await BackupReader.open(file)
  } catch (cause) {
    throw ofFile(file, cause)
  }
}

/** Converts errors about the backup to an OperationError that names the file. */
function ofFile(file: string, cause: unknown): unknown {
  const facts = { path: file }
  if (cause instanceof FormatError)
    return new OperationError(
      'file',
      `${file} is not usable: ${cause.message}`,
      { ...facts, step: cause.code },
      { cause },
    )
  if (cause instanceof ProofError || cause instanceof RefusedError) {
    const message = `The backup in ${file} is invalid. ${cause.message}`
    return new OperationError('verification-failed', message, { ...facts, step: cause.code }, { cause })
  }
  if (!(cause instanceof Error && 'syscall' in cause)) return cause
  return new OperationError('file', `${file} could not be read: ${reasonOf(cause)}.`, facts, { cause })
}

function sheet(
  { ledger, genesis, height, size }: BackupResult,
  dir: string,
  kept: string | undefined,
): string {
  return factSheet([
    ['Ledger', ledger],
    ['Genesis', genesis],
    ['Height', height],
    ['Leaves', size],
    ['Directory', dir],
    ['Old store', kept],
  ])
}
