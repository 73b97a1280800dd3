/** `qat source collector verify`: does the ledger have each line of a log? */

import { access } from 'node:fs/promises'
import { resolve } from 'node:path'
import type { Command } from 'commander'
import { asOfText } from '../../../../src/light/view-age.ts'
import { EXIT } from '../../../cli/exit.ts'
import { type RpcOptions, rpcOption, tokenOption } from '../../../cli/options.ts'
import { printJson, printStatus, printText } from '../../../cli/output.ts'
import { createProgress } from '../../../cli/progress.ts'
import { reporterOption } from '../../../cli/reporter-option.ts'
import { fromDay } from '../../../cli/time-options.ts'
import { readingFailure } from '../../../client/server-files.ts'
import { trustedLog } from '../../../client/trusted-log.ts'
import { reasonOf } from '../../../platform/files.ts'
import { OperationError } from '../../../platform/operation-error.ts'
import { counted, factSheet, table } from '../../../platform/text.ts'
import { ignoredText, prunedText } from '../../common/log-events.ts'
import type { LogReport } from '../verify-log.ts'

interface Options extends RpcOptions {
  readonly since?: string
  readonly policy?: string
  readonly reporter?: readonly string[]
  readonly source?: readonly string[]
}

/** Lines that are printed. --json has all. */
const SHOWN_MAX = 50

const EXAMPLES = `
Examples:
  qat source collector verify /var/log/kubernetes/audit.log \\
    --rpc http://10.0.0.7:8480
  qat source collector verify \\
    https://acme.blob.core.windows.net/insights-activity-logs --since 2026-03-01

The command reads a log that nodes collect ("collector" in qat.yaml), or a copy
of it, and lists each line that the ledger lacks. Such a line was changed or
added later, or has not been collected yet. The ledger is verified first against
the trust policy (--policy, or qat policy pin).

Only events that nodes collected or received from a webhook count, and only
those of one source per file. The command also lists unreadable files, and files
that a node found rewritten.

The exit code is 0 if nothing is found, and 1 otherwise. See
docs/integrations/logs.md.
`

export function addCollectorCommand(program: Command): void {
  program
    .command('collector')
    .description('check the logs that nodes collect from other systems')
    .helpCommand(false)
    .addHelpText('after', EXAMPLES)
    .command('verify')
    .argument('<from>', 'a file, a directory, or the URL of an Azure Storage container or of Okta')
    .description('list the lines of a log that the ledger does not have')
    .option('--since <day>', 'skip files in the directories of earlier days (UTC)', fromDay)
    .addOption(rpcOption())
    .addOption(tokenOption())
    .option('--policy <file>', "the ledger's trust policy from somebody you trust")
    .option(
      '--source <uri>',
      'source of the log; * matches any text; repeatable (default: the first source that has a line of the file)',
      (source: string, earlier: readonly string[] = []) => [...earlier, source],
    )
    .addOption(reporterOption())
    .addHelpText('after', EXAMPLES)
    .action(async (from: string, _options, command: Command) =>
      verify(from, command.optsWithGlobals<Options>()),
    )
}

async function verify(from: string, { json, since = '', ...options }: Options): Promise<void> {
  const isFile = !from.includes('://')
  if (isFile)
    await access(from).catch((cause: unknown) => {
      throw new OperationError('file', `${from} cannot be read: ${reasonOf(cause)}.`, {}, { cause })
    })
  const progress = createProgress(json === true)
  try {
    const [{ allLogFiles }, { oktaFile }, { verifyLog }] = await Promise.all([
      import('../all-log-files.ts'),
      import('../okta-log.ts'),
      import('../verify-log.ts'),
    ])
    const onWait = (ms: number) =>
      printStatus(`Okta's rate limit is reached. Waiting for ${Math.ceil(ms / 1_000)} s.`)
    // A container has a name after the host.
    const isOkta = !isFile && URL.parse(from)?.pathname === '/'
    const address = isFile ? resolve(from) : from.replace(/\/+$/, '')
    const files = isOkta ? [oktaFile(address, since, onWait)] : allLogFiles(address, since)
    const who = { reporters: options.reporter, sources: options.source }
    const report = await verifyLog(files, await trustedLog(options), progress.update, who)
    progress.end()
    if (json) printJson({ from, ...report })
    else printText(textOf(from, report))
    if (!report.ok) process.exitCode = EXIT.refused
  } catch (error) {
    throw readingFailure(error, options.rpc)
  } finally {
    progress.end()
  }
}

function textOf(from: string, report: LogReport): string {
  const { files, lines, sources, absent, rewritten, changed } = report
  const facts = factSheet([
    ['Log', from],
    ...sources.map((source) => ['Source', source] as const),
    ['Files', files],
    ['Lines', lines],
    ['As of', asOfText(report.asOf)],
  ])
  const cells = (list: LogReport['absent']) =>
    list.map(({ file, end, sha256 }) => [sha256.slice(0, 16), `${end}`, file])
  return [
    facts,
    ...listed(
      ['REWRITTEN BEFORE', 'ENTRY', 'FILE'],
      rewritten.map(({ recorded, index, file }) => [recorded, `${index}`, file]),
    ),
    ...listed(['CHANGED OR INSERTED', 'ENDS AT BYTE', 'FILE'], cells(changed)),
    ...listed(['NOT IN THE LEDGER', 'ENDS AT BYTE', 'FILE'], cells(absent)),
    ...listed(['CUT OFF, NOT COMPARED', 'ENDS AT BYTE', 'FILE'], cells(report.incomplete)),
    ...listed(['COULD NOT BE READ'], report.unreadable?.map(({ because }) => [because]) ?? []),
    ...listed(
      ['ENCRYPTED BY RULES, SO THEIR LINES CANNOT BE FOUND'],
      report.encrypted?.map((source) => [source]) ?? [],
    ),
    ...ignoredText(report.ignored),
    ...prunedText(report),
    verdictOf(report),
  ].join('\n\n')
}

/** One table, or none. */
function listed(header: readonly string[], rows: readonly (readonly string[])[]): string[] {
  if (rows.length === 0) return []
  const more = rows.length - SHOWN_MAX
  return [table(header, rows.slice(0, SHOWN_MAX)) + (more > 0 ? `\n… and ${more} more: --json has all` : '')]
}

function verdictOf({ ok, lines, absent, rewritten, unreadable }: LogReport): string {
  if (ok) return 'The ledger has all lines.'
  if (lines === 0) return 'There are no lines, so nothing was compared.'
  return [
    ...(rewritten.length > 0 ? [`A node has found ${counted(rewritten.length, 'file')} rewritten.`] : []),
    ...(absent.length > 0 ? [`The ledger lacks ${counted(absent.length, 'line')}.`] : []),
    ...(unreadable ? [`${counted(unreadable.length, 'file')} could not be read.`] : []),
  ].join(' ')
}
