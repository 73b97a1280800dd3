/** `qat ledger checkpoint compare`: says whether one certified tree extends another. */
import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { Command } from 'commander'
import { isSendersFault } from '../../../src/errors.ts'
import { evidenceToJson } from '../../../src/ledger/evidence.ts'
import { type LedgerSource, type Step, stepLightClient, type Trusted } from '../../../src/light/client.ts'
import { CHECKPOINT_PATH, TileSource } from '../../../src/light/tile-source.ts'
import { asOf, asOfSentence } from '../../../src/light/view-age.ts'
import { POLICY_BYTES_MAX } from '../../../src/limits.ts'
import { type Checkpoint, parseCheckpoint } from '../../../src/notes/checkpoint.ts'
import { parseNote } from '../../../src/notes/note.ts'
import { type Policy, printPolicy } from '../../../src/notes/policy.ts'
import { isUrl, logFiles, newestOf, tokensOf } from '../../client/log-files.ts'
import { needPinnedPolicy, readPolicy } from '../../client/pinned-policies.ts'
import { readProof } from '../../client/proof-input.ts'
import { opensslSuite } from '../../crypto/openssl.ts'
import { inFile, readInput } from '../../platform/files.ts'
import { OperationError } from '../../platform/operation-error.ts'
import { evidenceAdvice, writeEvidence } from '../alerts.ts'
import { EXIT } from '../exit.ts'
import { type GlobalOptions, tokensOption } from '../options.ts'
import { printJson, printText } from '../output.ts'

interface Options extends GlobalOptions {
  readonly policy?: string
  readonly from?: string
  readonly token?: readonly string[]
}

const EXAMPLES = `
Examples:
  qat ledger checkpoint compare https://audit.example/payments old-proof.zip \\
    --policy policy
  qat ledger checkpoint compare monday.note tuesday.note \\
    --from https://audit.example/payments

Each argument is a checkpoint certificate file, a proof (its certificate is
used), or the URL or directory of a log (its latest certificate is used).

Comparing trees of different sizes needs a consistency proof. The command
fetches it, and any membership changes since the trust policy, from the larger
log or from --from. It verifies both, so that log need not be trusted.

The exit code is 0 if one tree extends the other, and 1 if they conflict. In
that case the command writes equivocation proofs against the validators that
signed both.
`

export function addCheckpointCommand(program: Command): void {
  const checkpoint = program
    .command('checkpoint')
    .description('compare checkpoint certificates of a ledger')
    .helpCommand(false)
    .addHelpText('after', EXAMPLES)
  checkpoint
    .command('compare')
    .argument('<a>', 'certificate, proof or log')
    .argument('<b>', 'certificate, proof or log')
    .description('check whether one certified tree extends the other')
    .option('--policy <file>', "the ledger's trust policy from somebody you trust")
    .option('--from <location>', 'URL or directory of a log with the larger tree')
    .addOption(tokensOption())
    .addHelpText('after', EXAMPLES)
    .action(async (a: string, b: string, _options, command: Command) =>
      compare(a, b, command.optsWithGlobals<Options>()),
    )
}

interface Side {
  readonly name: string
  readonly note: string
  readonly checkpoint: Checkpoint
  /** The log from which the certificate came. */
  readonly log?: TileSource
}

async function compare(a: string, b: string, options: Options): Promise<void> {
  const tokenOf = tokensOf([a, b, ...(options.from === undefined ? [] : [options.from])], options.token)
  const openLog = (place: string) => new TileSource(logFiles(place, tokenOf(place)))
  const sides = (await Promise.all([a, b].map((name) => readSide(name, openLog)))) as [Side, Side]
  const [smaller, larger] = sides.toSorted((one, two) => one.checkpoint.size - two.checkpoint.size) as [
    Side,
    Side,
  ]
  const [from, to] = [smaller.checkpoint.size, larger.checkpoint.size]
  const log = larger.log ?? (options.from === undefined ? undefined : openLog(options.from))
  const policy = await policyFor(smaller, options.policy)
  const known = await follow({ policy: printPolicy(policy) }, smaller, log)
  if (from !== to && !log) {
    const message = `Nothing is compared: the trees have ${from} and ${to} leaves. Give a log that has the larger one with --from.`
    throw new OperationError('not-judged', message, { from, to })
  }
  const nowMs = Date.now()
  const { outcome, evidence, ageMs } = await follow(known.trusted, larger, log, nowMs)
  const age = asOf({ size: to, signedMs: nowMs - ageMs }, nowMs)
  const split = outcome === 'split-view' ? { evidence } : undefined
  const files = split ? await writeEvidence('.', split.evidence) : []
  if (split) process.exitCode = EXIT.refused
  if (options.json) {
    const relation = split ? 'contradiction' : from === to ? 'same' : 'extends'
    const evidence = split && { evidence: split.evidence.map(evidenceToJson), files }
    printJson({ ok: !split, relation, smaller: from, larger: to, ...evidence, asOf: age })
  } else if (split) {
    const who = split.evidence.length === 0 ? 'No validator signed both.' : ''
    printText(
      `CONTRADICTION: ${smaller.name} and ${larger.name} certify different histories. ${who}${evidenceAdvice(files)}`,
    )
  } else if (from === to) printText(`Both certificates certify the same tree of ${to} leaves.`)
  else
    printText(`${larger.name} (${to} leaves) extends ${smaller.name} (${from} leaves): nothing was changed.`)
  if (!options.json) printText(asOfSentence(age))
}

async function readSide(name: string, openLog: (place: string) => TileSource): Promise<Side> {
  const isFolder = !isUrl(name) && (await stat(name).catch(() => undefined))?.isDirectory()
  const isLog = isUrl(name) || (isFolder && (await stat(join(name, CHECKPOINT_PATH)).catch(() => undefined)))
  const log = isLog ? openLog(name) : undefined
  if (log) return { name, log, ...(await newestOf(name, log)) }
  const note = await noteIn(name, isFolder === true)
  const checkpoint = inFile(name, () => parseCheckpoint(parseNote(note).text))
  return { name, note, checkpoint }
}

/** A certificate as it is, in a C2SP tlog-proof, or in another form of a proof. */
async function noteIn(path: string, isFolder: boolean): Promise<string> {
  if (isFolder) return (await readProof(path)).certificate
  const text = new TextDecoder().decode(await readInput(path, Number.POSITIVE_INFINITY))
  if (text.startsWith('c2sp.org/tlog-proof@v1\n')) return text.slice(text.indexOf('\n\n') + 2)
  return text.includes('\n\n\u2014 ') ? text : (await readProof(path)).certificate
}

async function policyFor({ checkpoint }: Side, given: string | undefined): Promise<Policy> {
  if (given !== undefined) return readPolicy(given, await readInput(given, POLICY_BYTES_MAX))
  return (await needPinnedPolicy(checkpoint.origin, 'Nothing is compared.')).policy
}

/**
 * Verifies a certificate and compares it with the trusted one, if there is one. The members may have changed since the
 * policy: the log has the changes, and the light client verifies them.
 */
async function follow(
  trusted: Trusted,
  { name, note }: Side,
  log: TileSource | undefined,
  nowMs = Date.now(),
): Promise<Step> {
  const source: LedgerSource = {
    certificate: async () => note,
    policyUpdates: async (since) => log?.policyUpdates(since) ?? [],
    growth: (size, end) => log!.growth(size, end).catch(noProof),
  }
  try {
    return await stepLightClient(opensslSuite, trusted, source, nowMs)
  } catch (cause) {
    if (!isSendersFault(cause)) throw cause
    if (cause.code === 'bad-consistency') return noProof(cause)
    const message = `Nothing is compared. The policy cannot decide the certificate in ${name}. ${cause.message}`
    throw new OperationError('not-judged', message, { step: cause.code }, { cause })
  }
}

/** For an error of the log that should prove that one tree extends the other. */
function noProof(cause: unknown): never {
  if (!isSendersFault(cause)) throw cause
  const message = `Nothing is compared: the log sent no valid consistency proof. ${cause.message} Ask another log with --from.`
  throw new OperationError('not-judged', message, { step: cause.code }, { cause })
}
