/** `qat audit`: verifies a whole ledger from its first entry on. */

import { stat } from 'node:fs/promises'
import type { Command } from 'commander'
import { FormatError, isSendersFault } from '../../../src/errors.ts'
import { readGenesis } from '../../../src/ledger/genesis.ts'
import { policyOf } from '../../../src/ledger/membership.ts'
import { type AsOf, asOf, asOfText } from '../../../src/light/view-age.ts'
import { POLICY_BYTES_MAX } from '../../../src/limits.ts'
import { certifiedTime } from '../../../src/notes/certified-time.ts'
import type { Policy } from '../../../src/notes/policy.ts'
import { type AuditReport, audit } from '../../audit/audit.ts'
import { CheckedChain } from '../../audit/checked-chain.ts'
import { EntryList, type ListFilter } from '../../audit/entry-list.ts'
import { SavedAudit } from '../../audit/saved-audit.ts'
import type { AuditSource } from '../../audit/source.ts'
import { backupSource, nodeSource } from '../../audit/sync-source.ts'
import { tilesAuditSource } from '../../audit/tiles-source.ts'
import { signSummary } from '../../client/audit-summary.ts'
import { unanswerable } from '../../client/complete-asked.ts'
import { nodeAddress } from '../../client/connection.ts'
import { isUrl, logFiles, type TokenOf, tokensOf } from '../../client/log-files.ts'
import { needPinnedPolicy, readPolicy } from '../../client/pinned-policies.ts'
import { genesisBytes, readReply } from '../../client/replies.ts'
import { askUntil, type Target } from '../../client/rpc.ts'
import { useNativeCode } from '../../crypto/native.ts'
import { opensslSuite } from '../../crypto/openssl.ts'
import { createFile } from '../../platform/durable-file.ts'
import { readInput, reasonOf } from '../../platform/files.ts'
import { OperationError } from '../../platform/operation-error.ts'
import { counted, factSheet, printable } from '../../platform/text.ts'
import { type InspectorThreads, inspectorThreads } from '../../store/verify/api.ts'
import { EXIT } from '../exit.ts'
import { openSigner } from '../open-signer.ts'
import { type GlobalOptions, rpcUnless, tokensOption } from '../options.ts'
import { printJson, printText } from '../output.ts'
import { createProgress } from '../progress.ts'
import { storedCertificate, syncFrom } from '../sync-source.ts'
import { listingText } from '../text/audit-list.ts'
import { lateBlocksText } from '../text/late-blocks.ts'
import { checkRange, fromMs, toMs } from '../time-options.ts'

interface Options extends GlobalOptions, ListFilter {
  readonly rpc?: string
  readonly token?: readonly string[]
  readonly tiles?: string
  readonly backup?: string
  readonly against?: string
  readonly policy?: string
  readonly state?: string
  readonly key?: string
  readonly out?: string
}

const EXAMPLES = `
Examples:
  qat audit --tiles https://audit.example/payments --policy policy
  qat audit --backup ledger.qat-backup --policy policy --state audit.state
  qat audit --rpc http://10.0.0.7:8480 --token "$QAT_TOKEN" --policy policy \\
    --against https://mirror.example/payments --key auditor.key \\
    --out summary.json
  qat audit --policy policy --subject web --from 2026-11 --to 2026-11

The command verifies every entry, signature, block seal, checkpoint certificate
and membership change since genesis, and recomputes the index of every epoch. It
trusts only the trust policy: get it from somebody you trust, or pin it (qat
policy pin). It warns of blocks that were certified long after their time. Only
a node (--rpc) has the certificates that show all of them.

With --source, --type, --subject, --submitter, --from or --to, it also lists the
matching events, and says whether any can be missing.

--state saves the progress of the audit. A later run with the same file resumes
there and verifies only what is new. Nothing after the first finding is saved,
so you can resume from another source.

--against names a second copy of the ledger: a backup file, or a directory or
URL with tiles. The command compares all leaves that both have, and reports how
many are identical. The second copy may lag, but it must be valid.

--key and --out write a signed summary. Others verify it with
"qat verify summary.json --keys auditor.jwk".

The exit code is 0 if everything is valid, and 1 if there are findings. It is 8
if the ledger is valid, but pruned entries may be missing from the list.
`

const QUESTION_MS = 30_000

export function addAuditCommand(program: Command): void {
  program
    .command('audit')
    .description('verify a whole ledger')
    .option('--rpc <url>', 'audit the ledger of a running node (env: QAT_RPC)', nodeAddress('--rpc'))
    .addOption(tokensOption())
    .option('--tiles <location>', 'audit a tiled log in a directory or at a URL')
    .option('--backup <file>', 'audit a file from "qat node backup"')
    .option('--against <source>', 'second source to compare with')
    .option('--policy <file>', "the ledger's trust policy from somebody you trust")
    .option('--state <file>', 'save progress in this file, and resume from it')
    .option('--key <file>', 'private key that signs the summary')
    .option('--out <file>', 'file for the signed summary')
    .option('--source <pattern>', 'list events from this source; * matches any text')
    .option('--type <pattern>', 'list events of this type')
    .option('--subject <pattern>', 'list events about this subject')
    .option('--submitter <name>', 'list events that this member signed')
    .option('--from <time>', 'list events recorded from this time on; see "qat help times"', fromMs)
    .option('--to <time>', 'list events recorded until this time; a day or month is included in full', toMs)
    .addHelpText('after', EXAMPLES)
    .action(async (_options, command: Command) => {
      const options = command.optsWithGlobals<Options>()
      const rpc = rpcUnless(options.rpc, options.tiles, options.backup)
      await run({ ...options, ...(rpc !== undefined && { rpc }) })
    })
}

async function run(options: Options): Promise<void> {
  const { against, state, key, out, json } = options
  if ((key === undefined) !== (out === undefined)) {
    throw new OperationError('usage', 'A signed summary needs both --key and --out.')
  }
  const list = listOf(options)
  const signer = key === undefined ? undefined : await openSigner(key)
  const places = [options.rpc ?? options.tiles, against].filter((place) => place !== undefined)
  const tokenOf = tokensOf(places, options.token)
  const source = await sourceOf(options, tokenOf)
  const second = against === undefined ? undefined : await givenSource(against, tokenOf(against))
  const progress = createProgress(json === true)
  let threads: InspectorThreads | undefined
  useNativeCode()
  try {
    const policy = await policyFor(source, options.policy)
    const saved = state === undefined ? undefined : new SavedAudit(state)
    let last: CheckedChain | undefined
    const report = await audit({
      source,
      against: second,
      policy,
      suite: opensslSuite,
      inspector: (genesis) => {
        threads = inspectorThreads(genesis, { withRecords: false })
        return threads
      },
      begin: async (genesis) => {
        list?.begin(genesis)
        last = await (saved?.begin(opensslSuite, genesis) ?? CheckedChain.begin(opensslSuite, genesis))
        return last
      },
      ...(saved && { onBlock: (chain, hashes) => saved.onBlock(chain, hashes) }),
      onInspected: (found) => list?.take(found),
      onProgress: (done, total) => progress.update('Auditing', done, total, source.unit),
    })
    if (last) await saved?.save(last)
    progress.end()
    if (signer && out !== undefined) await write(out, await signSummary(report, signer, Date.now()))
    const listing = list?.result(report)
    const age = asOf({ size: report.leaves, ...timesOf(last!) }, Date.now())
    if (json) printJson({ ...report, asOf: age, ...(listing && { list: listing }) })
    else
      printText(
        reportText(report, age, source.name, out) + (listing ? `\n\n${listingText(listing, options)}` : ''),
      )
    if (!report.ok) process.exitCode = EXIT.refused
    else if (listing?.complete === false) process.exitCode = EXIT.notShown
  } catch (error) {
    // What the source sent is not even a ledger.
    if (!isSendersFault(error) || error instanceof OperationError) throw error
    throw new OperationError(
      'file',
      `${source.name} is not a ledger: ${error.message}`,
      { step: error.code },
      { cause: error },
    )
  } finally {
    progress.end()
    await Promise.all([source.close(), second?.close(), threads?.close()])
  }
}

/** An audit with findings may have no certificate for its last block. */
function timesOf(chain: CheckedChain): { readonly lastBlockMs: number; readonly signedMs?: number } {
  const { genesis, members, state } = chain.walk
  const note = chain.noteAt(state.size)
  const policy = policyOf(genesis.parameters.ledger, members.at(state.size))
  return { lastBlockMs: state.time, ...(note !== undefined && { signedMs: certifiedTime(policy, note) }) }
}

function listOf({ source, type, subject, submitter, from, to, state }: Options): EntryList | undefined {
  const filter = { source, type, subject, submitter, from, to }
  if (Object.values(filter).every((value) => value === undefined)) return undefined
  if (state !== undefined) {
    const message = 'A list needs all blocks, and --state skips those of earlier runs. Leave out --state.'
    throw new OperationError('usage', message)
  }
  checkRange(from, to === undefined ? undefined : to - 1)
  if (from !== undefined && from > Date.now()) throw unanswerable('Its period has not begun yet.')
  return new EntryList(filter)
}

async function sourceOf({ rpc, tiles, backup }: Options, tokenOf: TokenOf): Promise<AuditSource> {
  if ([rpc, tiles, backup].filter((each) => each !== undefined).length !== 1) {
    throw new OperationError('usage', 'Give one of --rpc, --tiles and --backup.')
  }
  if (tiles !== undefined) return tilesAuditSource(tiles, logFiles(tiles, tokenOf(tiles)))
  if (backup !== undefined) return openBackup(backup)
  const token = tokenOf(rpc!)
  const node: Target = { rpc: rpc!, ...(token !== undefined && { token }) }
  const genesis = async () =>
    readReply(await askUntil(node, 'genesis.get', () => ({}), QUESTION_MS), genesisBytes)
  return nodeSource(
    rpc!,
    genesis,
    (from) => syncFrom(node, from),
    (hash) => storedCertificate(node, hash),
  )
}

/** A URL or a folder holds tiles; a file is a backup. */
async function givenSource(place: string, token: string | undefined): Promise<AuditSource> {
  if (isUrl(place)) return tilesAuditSource(place, logFiles(place, token))
  const isFolder = (await stat(place).catch(() => undefined))?.isDirectory()
  return isFolder ? tilesAuditSource(place, logFiles(place)) : openBackup(place)
}

async function openBackup(path: string): Promise<AuditSource> {
  try {
    return await backupSource(path)
  } catch (cause) {
    const why = cause instanceof FormatError ? cause.message : reasonOf(cause)
    throw new OperationError('file', `${path} is not usable: ${why}`, { path }, { cause })
  }
}

/** The policy in the file, or the one that the user has pinned for this ledger. */
async function policyFor(source: AuditSource, given: string | undefined): Promise<Policy> {
  if (given !== undefined) return readPolicy(given, await readInput(given, POLICY_BYTES_MAX))
  const { ledger } = readGenesis(await source.genesis()).parameters
  return (await needPinnedPolicy(ledger)).policy
}

async function write(path: string, bytes: Uint8Array): Promise<void> {
  const isNew = await createFile(path, bytes, 0o644).catch((cause: unknown) => {
    throw new OperationError('file', `${path} could not be written: ${reasonOf(cause)}.`, { path }, { cause })
  })
  if (!isNew) throw new OperationError('file', `${path} exists. Give the name of a new file.`, { path })
}

function reportText(report: AuditReport, age: AsOf, name: string, summary: string | undefined): string {
  const { ok, findings, origin, genesis, blocks, leaves, signatures, certificates, changes, until, root } =
    report
  const facts = factSheet([
    ['Ledger', origin],
    ['Source', name],
    ['Genesis', genesis],
    ['Verified', `${counted(blocks, 'block')} with ${counted(leaves, 'leaf', 'leaves')}`],
    ['Signatures', signatures],
    ['Pruned', report.pruned && `${counted(report.pruned, 'entry', 'entries')}, verified by hash only`],
    ['Certificates', certificates],
    ['Changes', counted(changes, 'membership change')],
    ['Epochs', epochsText(report)],
    ['Until', until],
    ['As of', asOfText(age)],
    ['Root', root],
    ['Compared', comparedText(report)],
    ['Summary', summary && `${summary}, signed`],
  ])
  const late = report.lateBlocks ? `\n\n${lateBlocksText(report.lateBlocks)}` : ''
  if (ok) return `VERIFIED: the whole ledger is valid.\n\n${facts}${late}`
  const lines = findings.map(({ what }) => `  - ${printable(what)}`).join('\n')
  return `NOT VALID: ${counted(findings.length, 'finding')}.\n\n${facts}\n\n${lines}${late}`
}

function epochsText({ epochs }: AuditReport): string | undefined {
  if (!epochs) return undefined
  const recomputed = `${epochs.recomputed.toLocaleString('en')} recomputed`
  if (epochs.notRecomputed.length === 0) return recomputed
  const numbers = epochs.notRecomputed.map(([first, last]) =>
    first === last ? first : `${first} to ${last}`,
  )
  return `${recomputed}. Not recomputed, because entries of their day were pruned or not read: ${numbers.join(', ')}`
}

function comparedText({ compared, leaves, ok }: AuditReport): string | undefined {
  if (compared === undefined) return undefined
  if (compared === 0) return 'nothing'
  const end = ok && compared < leaves ? ' The second source has no more.' : ''
  return `The first ${compared} leaves are the same in both.${end}`
}
