/** `qat node fsck`: verifies the store of a stopped node, and repairs it. */
import { join } from 'node:path'
import type { Command } from 'commander'
import type { QatError } from '../../../src/errors.ts'
import { nodeAddress } from '../../client/connection.ts'
import { useNativeCode } from '../../crypto/native.ts'
import { opensslSuite } from '../../crypto/openssl.ts'
import { verifyQueue } from '../../crypto/verify-queue.ts'
import { archiveSetting } from '../../folder/archive-setting.ts'
import { checkOtherFiles } from '../../folder/check-files.ts'
import { FILES, readNodeFolder } from '../../folder/layout.ts'
import { commandsFor, keyRingOf, prepareNewKeys } from '../../folder/new-keys.ts'
import { foundingRecord } from '../../folder/node-record.ts'
import { upgradeBesideStore } from '../../folder/upgrade.ts'
import { forgetCursors } from '../../kernel/cursors.ts'
import { validatorsToAsk } from '../../ledger/membership/resumption.ts'
import { counted, factSheet, printable } from '../../platform/text.ts'
import { checkDirectory, type DirectoryReport, type FindingKind, MEANINGS } from '../../store/check/api.ts'
import { inspectorThreads } from '../../store/verify/api.ts'
import { EXIT } from '../exit.ts'
import { folderPassphrase } from '../folder-passphrase.ts'
import { type GlobalOptions, tokenOption } from '../options.ts'
import { printJson, printText } from '../output.ts'
import { createProgress } from '../progress.ts'
import { syncFromAny } from '../sync-source.ts'
import { newKeysText, sameKeysText } from '../text/new-keys.ts'
import { checkArchiveText, inUseText, reworded } from '../text/store-advice.ts'
import { upgradeText } from '../text/upgrade.ts'

type Repaired = NonNullable<DirectoryReport['repair']>

interface Options extends GlobalOptions {
  readonly repair?: true
  readonly rpc?: readonly string[]
  readonly token?: string
}

const EXAMPLES = `
Examples:
  qat node fsck ledger/alpha
  qat node fsck ledger/alpha --repair --token "$QAT_TOKEN" \\
    --rpc http://10.0.0.8:8480 http://10.0.0.9:8480

Stop the node first. The command verifies the whole store: blocks, signatures,
tree, indexes, certificates, and the node's votes and cosignatures. It also
verifies the stores and state files of features, and unencrypted keys.

--repair builds a new store from the intact parts and from blocks fetched from
--rpc, and keeps the corrupt store under another name. If the store may lack
some of the node's signatures, the old keys must not sign again. The command
then writes new keys to DIR/next, which an admin must admit. If the node's keys
are encrypted, set QAT_PASSPHRASE or QAT_PASSPHRASE_FILE.

The exit code is 0 if all is intact or was repaired, 4 if something is corrupt,
and 1 or 5 if the store could not be checked.
`

export function addFsckCommand(program: Command): void {
  program
    .command('fsck')
    .argument('<dir>', 'data directory of the node, which must be stopped')
    .description("verify a node's store, and repair it")
    .option('--repair', 'build a new store from the intact parts')
    .option('--rpc <url...>', 'nodes that can provide lost blocks', addUrl)
    .addOption(tokenOption())
    .addHelpText('after', EXAMPLES)
    .action(async (dir: string, _options, command: Command) => fsck(dir, command.optsWithGlobals<Options>()))
}

function addUrl(value: string, earlier: readonly string[] = []): string[] {
  return [...earlier, nodeAddress('--rpc')(value)]
}

async function fsck(dir: string, { repair, rpc = [], token, json }: Options): Promise<void> {
  const nodes = rpc.map((url) => ({ rpc: url, ...(token !== undefined && { token }) }))
  const passphrase = repair ? await folderPassphrase(dir) : undefined
  useNativeCode()
  const { config, genesis } = await readNodeFolder(dir)
  const progress = createProgress(json === true)
  // Leaves room in the thread pool for disk access beside thousands of signatures.
  const suite = verifyQueue(opensslSuite).ordinary
  const onProgress = (phase: 'checking' | 'rebuilding', done: number, total: number) =>
    progress.update(phase === 'checking' ? 'Checking' : 'Rebuilding', done, total, 'blocks')
  const folder = join(dir, FILES.store)
  const fetch = (from: number) =>
    syncFromAny(nodes, from, (message) => {
      progress.end()
      if (!json) process.stderr.write(`qat: ${printable(message)}\n`)
    })
  const archive = archiveSetting(dir, config)
  const inspector = inspectorThreads(genesis)
  try {
    const task = {
      directory: folder,
      genesis,
      name: config.name,
      suite,
      inspector,
      onProgress,
      archive,
    }
    const upgraded = repair && (await upgradeBesideStore(dir))
    if (upgraded?.steps.length && !json) printText(`${upgradeText(dir, upgraded)}\n`)
    const startMs = performance.now()
    const report = await checkDirectory(
      task,
      repair ? { fetch, keys: await keysOf(dir, passphrase) } : undefined,
    )
    const seconds = (performance.now() - startMs) / 1_000
    progress.end()
    const asked = report.repair?.recovering
      ? await prepare(dir, config.name, passphrase, report.repair)
      : undefined
    const { findings, store } = report
    const isStoreIntact = !findings.damage || report.repair?.missing.length === 0
    await checkOtherFiles({ dir, name: config.name, members: store.members, findings })
    const sound = isStoreIntact && findings.count('feature') + findings.count('setup') === 0
    if (json) printJson({ dir, sound, seconds: Number(seconds.toFixed(3)), ...jsonOf(dir, report, asked) })
    else printText(textOf(dir, report, seconds, asked, archive?.address))
    if (!sound) process.exitCode = EXIT.damaged
  } catch (error) {
    throw reworded(error, (each) => adviceFor(dir, rpc.length > 0, each))
  } finally {
    progress.end()
    await inspector.close()
  }
}

function adviceFor(dir: string, hasPeers: boolean, { code, facts, message }: QatError): string | undefined {
  if (code === 'store-locked') return inUseText(dir)
  if (code !== 'store-damaged' || facts.height === undefined) return undefined
  return hasPeers
    ? `${message} The nodes of --rpc must accept --token, and let it read all entries.`
    : `${message} If the ledger has no other node, it needs a backup: see "A store is corrupt" in docs/operations/recovery.md.`
}

/** The ids of all keys that the node has at present. */
async function keysOf(dir: string, passphrase: string | undefined): Promise<string[]> {
  const { inPlace, next } = await keyRingOf(dir, passphrase).ids()
  return [...inPlace, ...next]
}

/** The validators that the node must hear before it goes on with its keys; undefined if it has got new keys. */
type Asked = readonly string[] | undefined

async function prepare(
  dir: string,
  name: string,
  passphrase: string | undefined,
  { membership, mark }: Repaired,
): Promise<Asked> {
  const asked = validatorsToAsk(mark, membership, name)
  const before = membership.nodeByName.get(name) ?? (await foundingRecord(dir))
  if (!asked) await prepareNewKeys(dir, before, passphrase, mark.keys)
  await forgetCursors(dir)
  return asked
}

function jsonOf(dir: string, { findings, store, repair }: DirectoryReport, asked: Asked): object {
  const { badBlocks: _, members: _1, ...checked } = store
  const report = { ...checked, counts: findings.counts, findings: findings.kept }
  if (!repair) return report
  const { membership: _2, mark: _3, ...done } = repair
  const next = asked ? `qat start --dir ${dir}` : commandsFor(dir).here
  return { ...report, repair: { ...done, ...(repair.recovering && { next }) } }
}

function textOf(
  dir: string,
  { findings, store, repair }: DirectoryReport,
  seconds: number,
  asked: Asked,
  archive: string | undefined,
): string {
  const total = Object.values(findings.counts).reduce((sum, count) => sum + count, 0)
  const facts = factSheet([
    ['Store', join(dir, FILES.store)],
    ['Height', store.height],
    ['Leaves', store.size],
    ['Entries', store.entries],
    [
      'Pruned',
      store.pruned ? `${counted(store.pruned, 'entry', 'entries')}, verified by hash only` : undefined,
    ],
    ['Signatures', `${store.signatures} of entries and seals verified`],
    ['Took', timeOf(store, repair === undefined ? seconds : undefined)],
    ['Recovering', store.recovering ? 'yes: the store may lack signatures of the node' : undefined],
    ['Found', total === 0 ? 'nothing wrong' : counted(total, 'problem')],
  ])
  const kinds = (Object.keys(MEANINGS) as FindingKind[]).filter((kind) => findings.count(kind) > 0)
  const sections = kinds.map((kind) => {
    const kept = findings.kept.filter((finding) => finding.kind === kind)
    // One block has many records of a kind. Equal lines are counted.
    const times = new Map<string, number>()
    for (const { where, what } of kept) {
      const line = printable(`${where} ${what}`)
      times.set(line, (times.get(line) ?? 0) + 1)
    }
    const lines = [...times].map(([line, count]) => `  - ${line}${count > 1 ? ` (${count} times)` : ''}`)
    const more = findings.count(kind) - kept.length
    if (more > 0) lines.push(`  and ${more} more of this kind`)
    // A repair has dealt with the store, but not with the files beside it.
    if (repair && kind !== 'feature' && kind !== 'setup') return lines.join('\n')
    const { means, mend } = MEANINGS[kind]
    return `${lines.join('\n')}\n  What it means: ${means}\n  What to do:    ${mend}`
  })
  if (archive && !repair && findings.count('block') > 0) sections.push(checkArchiveText(archive))
  return [facts, ...sections, ...(repair ? [repairText(dir, repair, asked)] : [])].join('\n\n')
}

/** The duration of a check. It is not shown for a repair, which verifies everything again. */
function timeOf(store: DirectoryReport['store'], seconds: number | undefined): string | undefined {
  if (seconds === undefined) return undefined
  return `${seconds.toFixed(1)} s, ${Math.round(store.entries / seconds)} entries/s`
}

function repairText(dir: string, repair: Repaired, asked: Asked): string {
  const { height, fetched, unapplied, pending, recovering, missing, kept } = repair
  const facts = factSheet([
    ['Rebuilt', `up to block ${height}, with ${counted(fetched, 'block')} from peers`],
    ['Log', unapplied > 0 ? `${counted(unapplied, 'block')} not applied yet` : undefined],
    ['Pending', pending > 0 ? counted(pending, 'entry', 'entries') : undefined],
    ['Old store', kept],
  ])
  const lost = missing.map((what) => `  - ${what} could not be recovered`)
  const next = asked
    ? sameKeysText(dir, asked)
    : recovering
      ? newKeysText(dir)
      : `Next: qat start --dir ${dir}`
  return `${[facts, ...(lost.length > 0 ? [lost.join('\n')] : [])].join('\n')}\n\n${next}`
}
