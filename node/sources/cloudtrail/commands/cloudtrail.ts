/** `qat source cloudtrail verify`: was anything left out or changed, in the files of a trail or between them and the ledger? */

import type { Command } from 'commander'
import { asOfText } from '../../../../src/light/view-age.ts'
import { EXIT } from '../../../cli/exit.ts'
import { type GlobalOptions, tokenOption } from '../../../cli/options.ts'
import { printJson, printText } from '../../../cli/output.ts'
import { createProgress } from '../../../cli/progress.ts'
import { reporterOption } from '../../../cli/reporter-option.ts'
import { fromDay } from '../../../cli/time-options.ts'
import { nodeAddress } from '../../../client/connection.ts'
import { readingFailure } from '../../../client/server-files.ts'
import { trustedLog } from '../../../client/trusted-log.ts'
import { OperationError } from '../../../platform/operation-error.ts'
import { counted, factSheet, table } from '../../../platform/text.ts'
import { ignoredText, prunedText } from '../../common/log-events.ts'
import type { TrailReport } from '../verify-trail.ts'

interface Options extends GlobalOptions {
  readonly keys?: string
  readonly since?: string
  readonly rpc?: string
  readonly token?: string
  readonly policy?: string
  readonly reporter?: readonly string[]
}

/** Findings and records that are printed. --json has all. */
const SHOWN_MAX = 50

const EXAMPLES = `
Examples:
  qat source cloudtrail verify s3://acme-trail
  qat source cloudtrail verify /media/trail --keys keys.json
  qat source cloudtrail verify s3://acme-trail --since 2026-03-01 \\
    --rpc http://10.0.0.7:8480
  qat source cloudtrail verify --rpc http://10.0.0.7:8480 --policy policy

The command reads CloudTrail log files and digests from a bucket or a copy of
it, and lists each file that was changed, removed or added. It fetches the
public keys from AWS. Without access to AWS, pass a file with the concatenated
key lists of all regions:
  aws cloudtrail list-public-keys --start-time 2026-01-01 \\
    --region us-east-1 >> keys.json

With --rpc, it also lists records that the ledger lacks. Without a location, it
verifies the digests in the ledger and lists the log files whose records are
missing, which needs neither AWS nor its files. The ledger is verified first
against the trust policy (--policy, or qat policy pin). Only events that nodes
collected or received from an EventBridge webhook count.

Buckets need: npm install @aws-sdk/client-s3 @aws-sdk/client-cloudtrail

The exit code is 0 if nothing is found, and 1 otherwise. See
docs/integrations/cloudtrail.md.
`

export function addCloudtrailCommand(program: Command): void {
  program
    .command('cloudtrail')
    .description('check the log files of AWS CloudTrail')
    .helpCommand(false)
    .addHelpText('after', EXAMPLES)
    .command('verify')
    .argument(
      '[location]',
      'a directory, or s3://BUCKET/PREFIX; without it, the digests in the ledger are verified',
    )
    .description('list the files and records that were changed, removed or added')
    .option('--keys <file>', 'public keys of AWS, from "aws cloudtrail list-public-keys"')
    .option('--since <day>', 'skip files delivered before this day (UTC)', fromDay)
    .option('--rpc <url>', 'compare with the ledger of this node', nodeAddress('--rpc'))
    .addOption(tokenOption())
    .option('--policy <file>', "the ledger's trust policy from somebody you trust")
    .addOption(reporterOption())
    .addHelpText('after', EXAMPLES)
    .action(async (place: string | undefined, _options, command: Command) =>
      verify(place, command.optsWithGlobals<Options>()),
    )
}

async function verify(place: string | undefined, { json, ...options }: Options): Promise<void> {
  const { rpc, keys, since } = options
  const progress = createProgress(json === true)
  const { readKeyFile } = await import('../files/key-ring.ts')
  const how = {
    ...(keys !== undefined && { keys: await readKeyFile(keys) }),
    // As the folders of a trail have it.
    ...(since !== undefined && { since: since.replaceAll('-', '/') }),
    reporters: options.reporter,
    onProgress: progress.update,
  }
  try {
    const ledger = rpc === undefined ? undefined : await trustedLog({ ...options, rpc })
    const { verifyCopy, verifyTrail } = await import('../verify-trail.ts')
    let report: TrailReport
    if (place !== undefined) {
      const { openTrail } = await import('../files/open.ts')
      report = await verifyTrail(await openTrail(place), { ...how, ...(ledger && { ledger }) })
    } else if (ledger) report = await verifyCopy(ledger, how)
    else throw new OperationError('usage', 'Give a directory or a bucket, or a ledger with --rpc.')
    progress.end()
    if (json) printJson({ place: place ?? rpc, ...report })
    else printText(textOf(place ?? rpc!, report))
    if (!report.ok) process.exitCode = EXIT.refused
  } catch (error) {
    throw rpc === undefined ? error : readingFailure(error, rpc)
  } finally {
    progress.end()
  }
}

function textOf(place: string, report: TrailReport): string {
  const { findings, open, unsigned, absent } = report
  const facts = factSheet([
    ['Trail', place],
    ['Regions', report.areas],
    ['Digests', report.digests],
    ['Log files', report.files],
    ['Records', report.records],
    ['As of', report.asOf && asOfText(report.asOf)],
  ])
  const notes = [
    open.length > 0 &&
      `No signed digest covers ${counted(open.length, 'log file')} yet, or any more: ${open[0]}${open.length > 1 ? ' and others' : ''}.`,
    unsigned.length > 0 &&
      `${counted(unsigned.length, 'digest has', 'digests have')} no signature here: ` +
        `${unsigned[0]}${unsigned.length > 1 ? ' and others' : ''}. Only the bucket has the signature of ` +
        'the newest one.',
  ].filter((note) => note !== false)
  const parts = [facts]
  if (findings.length > 0) {
    parts.push(
      listed(
        ['WHAT', 'FILE'],
        findings.map(({ kind, subject }) => [kind.replace('-', ' '), subject]),
      ),
    )
  }
  const unavailable = findings.find(({ kind }) => kind === 'file-unavailable')
  if (unavailable) parts.push(unavailable.facts.because!)
  if (absent && absent.length > 0) {
    parts.push(
      listed(
        ['NOT IN THE LEDGER', 'FILE'],
        absent.map(({ id, file }) => [id, file]),
      ),
    )
  }
  parts.push(...notes, ...ignoredText(report.ignored), ...prunedText(report), verdictOf(report))
  return parts.join('\n\n')
}

function listed(header: readonly string[], rows: readonly (readonly string[])[]): string {
  const more = rows.length - SHOWN_MAX
  return table(header, rows.slice(0, SHOWN_MAX)) + (more > 0 ? `\n… and ${more} more: --json has all` : '')
}

function verdictOf({
  ok,
  digests,
  unsigned,
  uncovered,
  findings: all,
  records,
  absent,
}: TrailReport): string {
  const findings = all.filter(({ kind }) => kind !== 'file-unavailable')
  const unavailable = all.length - findings.length
  if (digests === 0)
    return 'There are no digests, so nobody can tell whether files were changed. Enable log file validation.'
  if (all.length === 0 && digests === unsigned.length)
    return 'No digest has a signature here, so nobody can tell whether files were changed. Check the bucket itself.'
  const where = records === undefined || absent ? 'trail' : 'ledger'
  const wrong = [
    findings.length > 0 &&
      `${counted(findings.length, 'thing')} in the ${where} ${findings.length > 1 ? 'are' : 'is'} not as CloudTrail left it`,
    unavailable > 0 && `${counted(unavailable, 'file')} could not be fetched`,
    uncovered.length > 0 && `no signed digest covers any file of ${uncovered.join(', ')}`,
    absent && absent.length > 0 && `the ledger lacks ${counted(absent.length, 'record')}`,
  ].filter((part) => typeof part === 'string')
  if (!ok && wrong.length === 0) return 'Only a part could be verified. Give a later day with --since.'
  if (!ok) return `${wrong.join(', and ').replace(/^./, (first) => first.toUpperCase())}.`
  if (absent) return 'The files are as CloudTrail wrote them, and the ledger has all of their records.'
  return records === undefined
    ? 'The files are as CloudTrail wrote them.'
    : 'The ledger has the records of all log files that the digests list.'
}
