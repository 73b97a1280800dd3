/** `qat report`: writes what the ledger can say about the controls of a standard. */

import { type Command, Option } from 'commander'
import { errorCode } from '../../../../src/errors.ts'
import { formatInstant } from '../../../../src/json.ts'
import type { ReadFile } from '../../../../src/light/tile-source.ts'
import { asOfText } from '../../../../src/light/view-age.ts'
import { printPolicy } from '../../../../src/notes/policy.ts'
import {
  type GlobalOptions,
  rpcOption,
  tokenOption,
  wholeNumber,
  withMainOptions,
} from '../../../cli/options.ts'
import { printJson, printText, printWarning } from '../../../cli/output.ts'
import { createProgress } from '../../../cli/progress.ts'
import { refuseExisting } from '../../../cli/proof-writer.ts'
import { toMs as endMs, fromMs as startMs } from '../../../cli/time-options.ts'
import type { Call } from '../../../client/complete-epochs.ts'
import { logFiles } from '../../../client/log-files.ts'
import { nodeCall } from '../../../client/node-call.ts'
import { readingFailure } from '../../../client/server-files.ts'
import { trustedPolicy } from '../../../client/trusted-log.ts'
import { inFile, readJsonInput, reasonOf } from '../../../platform/files.ts'
import { findName } from '../../../platform/names.ts'
import { OperationError } from '../../../platform/operation-error.ts'
import type { Progress } from '../../../platform/progress.ts'
import { counted, factSheet, table } from '../../../platform/text.ts'
import type { ControlMap } from '../controls/control-map.ts'
import { CONTROL_MAPS, type Framework } from '../controls/control-maps.ts'
import type { Exported } from '../page/population-files.ts'
import type { Report } from '../page/report-page.ts'
import { SAMPLE_SIZE, SAMPLE_SIZE_MAX, type Sampling, whyBadSeed } from '../populations/sampling.ts'
import { coveredUntil, resultOf, uncoveredPart, untilText, whyIncomplete } from '../questions/coverage.ts'
import { minuteOf } from '../questions/times.ts'

interface Options extends GlobalOptions {
  readonly framework?: Framework
  readonly controls?: string
  readonly from?: number
  readonly to?: number
  readonly out: string
  readonly rpc: string
  readonly token?: string
  readonly tiles?: string
  readonly backup?: string
  readonly policy?: string
  readonly seed?: string
  readonly sample?: number
}

const DAY = 86_400_000
const MAP_BYTES_MAX = 1_048_576
const TYPES_SHOWN = 10
const FRAMEWORKS = Object.keys(CONTROL_MAPS)

const EXAMPLES = `
Examples:
  qat report --framework soc2 --from 2026-07-01 --to 2026-09-30 --out soc2-q3 \\
    --policy policy
  qat report --framework slsa --tiles /media/usb/ledger --out slsa \\
    --policy policy
  qat report --framework dora --from 2026-Q3 --to 2026-Q3 --out dora-q3 \\
    --seed 83151 --sample 40 --policy policy
  qat report controls soc2 > our-controls.json
  qat report --controls our-controls.json --out q3 --policy policy

The command writes report.html, evidence.html (a proof of the entries and gaps
that verifies itself in any browser), the population of each question as CSV in
populations/, and report.pdf if Chromium or Chrome is installed.

Everything is verified first against the trust policy: get it from somebody you
trust and pass it with --policy, or pin it (qat policy pin). Without --from, the
report covers 90 days.

The report shows what the ledger holds, including exceptions and gaps. It does
not certify compliance. An editable file maps events to controls. See
docs/guides/reports.md.
`

export function addReportCommand(program: Command): void {
  const report = program
    .command('report')
    .description('write an audit report: SOC 2, ISO 27001, GDPR and others')
    .addOption(new Option('--framework <name>', 'compliance framework').choices(FRAMEWORKS))
    .option('--controls <file>', 'file of custom controls, instead of a framework')
    .option('--from <time>', 'start of the period, such as 2026-Q1; see "qat help times"', startMs)
    .option('--to <time>', 'end of the period; a day, month or quarter is included in full', endMs)
    .option('--out <dir>', 'new directory for the report')
    .option('--seed <text>', "draw a sample of each population from the auditor's seed")
    .option(
      '--sample <items>',
      `size of each sample (default: ${SAMPLE_SIZE})`,
      wholeNumber(1, SAMPLE_SIZE_MAX),
    )
    .addOption(rpcOption())
    .addOption(tokenOption())
    .option('--tiles <location>', 'read a tiled log in a directory or at a URL instead')
    .option('--backup <file>', 'read a file from "qat node backup" instead')
    .option('--policy <file>', "the ledger's trust policy from somebody you trust")
    .addHelpText('after', EXAMPLES)
    .action(async (_options, command: Command) => run(command.optsWithGlobals<Options>()))
  withMainOptions(report.command('controls'), program)
    .argument('<framework>', `one of ${FRAMEWORKS.join(', ')}`)
    .description('print the controls of a framework, for editing')
    .addHelpText('after', '\nExamples:\n  qat report controls soc2 > our-controls.json\n')
    .action(async (name: string) => printText(await editable(name)))
}

async function run(options: Options): Promise<void> {
  const { out, json } = options
  if (out === undefined) throw new OperationError('usage', 'Give --out with the name of a new directory.')
  const toMs = options.to ?? Date.now()
  const fromMs = options.from ?? toMs - 90 * DAY
  if (fromMs >= toMs)
    throw new OperationError('usage', 'The period ends before it begins: see --from and --to.')
  const sampling = samplingOf(options)
  await refuseExisting(out)
  const map = await mapOf(options)
  const [{ makeReport }, { writeReport }, { findBrowser }, { opensslSuite }, { useNativeCode }] =
    await Promise.all([
      import('../make-report.ts'),
      import('../write-report.ts'),
      import('../pdf.ts'),
      import('../../../crypto/openssl.ts'),
      import('../../../crypto/native.ts'),
    ])
  const [{ closeEpochBefore }, { MARGIN_MS }] = await Promise.all([
    import('../../../history/close-epoch.ts'),
    import('../../../history/read-period.ts'),
  ])
  useNativeCode()
  const progress = createProgress(json === true)
  const log = await openSource(options, progress)
  try {
    const policy = printPolicy(await trustedPolicy(options.policy, log.name, log.read))
    const source = { read: log.read, policy, suite: opensslSuite, now: Date.now }
    // Only closed epochs can prove a gap.
    if (log.call) await closeEpochBefore(log.call, toMs + MARGIN_MS)
    const onProgress = (done: number, total: number) => progress.update('Reading', done, total, 'records')
    const made = await makeReport(source, map, { fromMs, toMs, sampling }, onProgress, {
      call: log.call,
      onSlow: printWarning,
    })
    progress.end()
    const { HOW_TO_DECLARE } = await import('../questions/unclassified.ts')
    const browser = await findBrowser()
    const files = await writeReport(out, made, policy, browser, log.call)
    if (json) printJson({ out, files, ...summaryOf(made.report) })
    else printText(textOf(made.report, out, files, HOW_TO_DECLARE))
    const why = whyIncomplete(made.report.period)
    if (why !== undefined) printWarning(`This report is incomplete. ${why}`)
    if (browser === undefined)
      printWarning(
        'No PDF was written, because neither Chromium nor Chrome was found. Print report.html instead.',
      )
  } catch (error) {
    throw explained(error, log.name)
  } finally {
    progress.end()
    await log.close?.()
  }
}

function samplingOf({ seed, sample }: Options): Sampling | undefined {
  if (seed === undefined) {
    if (sample === undefined) return undefined
    throw new OperationError('usage', '--sample needs --seed, with a text that the auditor chooses.')
  }
  const why = whyBadSeed(seed)
  if (why !== undefined) throw new OperationError('usage', `${why} Give another one with --seed.`)
  return { seed, size: sample ?? SAMPLE_SIZE }
}

interface Source {
  readonly name: string
  readonly read: ReadFile
  /** Only a node has one. */
  readonly call?: Call
  readonly close?: () => Promise<void>
}

async function openSource({ rpc, tiles, backup, token }: Options, progress: Progress): Promise<Source> {
  if (tiles !== undefined && backup !== undefined)
    throw new OperationError('usage', 'Give either --tiles or --backup.')
  if (tiles !== undefined) return { name: tiles, read: logFiles(tiles, token) }
  if (backup === undefined)
    return {
      name: rpc,
      read: logFiles(rpc, token),
      call: nodeCall({ rpc, ...(token !== undefined && { token }) }),
    }
  const { openBackupLog } = await import('../backup-log.ts')
  try {
    const log = await openBackupLog(backup, (done, total) =>
      progress.update('Verifying', done, total, 'bytes'),
    )
    return { name: backup, ...log }
  } catch (error) {
    if (!(error instanceof Error && 'syscall' in error)) throw explained(error, backup)
    const message = `${backup} could not be read: ${reasonOf(error)}.`
    throw new OperationError('file', message, { path: backup }, { cause: error })
  } finally {
    progress.end()
  }
}

async function mapOf({ framework, controls }: Options): Promise<ControlMap> {
  if ((framework === undefined) === (controls === undefined)) {
    const names = FRAMEWORKS.join(', ')
    throw new OperationError('usage', `Give either --framework (${names}) or --controls FILE.`)
  }
  const { readControlMap } = await import('../controls/control-map.ts')
  if (framework !== undefined) return readControlMap(CONTROL_MAPS[framework])
  const given = await readJsonInput(controls!, MAP_BYTES_MAX)
  return inFile(controls!, () => readControlMap(given))
}

/** With the groups of events, which all frameworks share. */
async function editable(typed: string): Promise<string> {
  const name = findName(FRAMEWORKS, typed)
  if (name === undefined) {
    throw new OperationError(
      'usage',
      `There is no framework "${typed}". Give one of: ${FRAMEWORKS.join(', ')}.`,
    )
  }
  const map = CONTROL_MAPS[name as Framework]
  const { readControlMap } = await import('../controls/control-map.ts')
  const { groups } = readControlMap(map)
  const { controls, ...about } = map
  return JSON.stringify({ ...about, controls: controls!, events: Object.fromEntries(groups) }, null, 2)
}

function explained(error: unknown, place: string): unknown {
  if (error instanceof OperationError || errorCode(error) !== 'pruned-block')
    return readingFailure(error, place)
  const pruned = `Some entries of ${place} in this period were pruned. Give a later day with --from: the report also reads the 30 days before it.`
  return new OperationError('not-found', pruned, {}, { cause: error })
}

const withPaths = ({ files, ...counts }: Exported) => ({ files: files.map(({ path }) => path), ...counts })

function summaryOf({ state, controls, unclassified, period, gaps, populations, sampling }: Report) {
  const until = gaps.untilMs !== undefined && { provedUntil: formatInstant(gaps.untilMs) }
  const untilMs = coveredUntil(period)
  const covered = untilMs !== undefined && { coveredUntil: formatInstant(untilMs) }
  const answers = controls
    .flatMap(({ number, answers }) => answers.map((answer) => ({ number, answer })))
    .sort((a, b) => a.answer.jsonOrder - b.answer.jsonOrder)
    .map(({ number, answer }) => {
      const { question, found, text, lacks, population } = answer
      const { sample, ...all } = populations.get(answer)!
      return {
        ...{ control: number, question, found: resultOf(found, period), text, ...covered },
        ...(gaps.proved.has(lacks!) && { proved: true, ...until }),
        population: { ...withPaths(all), ...(gaps.listed?.has(population) && { listed: true, ...until }) },
        ...(sample && { sample: { ...withPaths(sample), seed: sampling!.seed } }),
      }
    })
  const pruned = period.prunedToMs !== undefined && { prunedBefore: formatInstant(period.prunedToMs) }
  const { ledger, size, root } = state
  const notes = { coverage: uncoveredPart(period), incomplete: whyIncomplete(period) }
  return { ledger, size, root, asOf: period.asOf, ...pruned, ...covered, ...notes, answers, unclassified }
}

function textOf(
  { state, controls, unclassified, period, gaps, sampling }: Report,
  out: string,
  files: readonly string[],
  advice: string,
): string {
  const proved = gaps.untilMs === undefined ? 'proved' : `proved until ${minuteOf(gaps.untilMs)} UTC`
  const rows = controls.flatMap(({ number, answers }) =>
    answers.map(({ question, found, short, lacks }) => [
      number,
      resultOf(found, period) === 'evidence' ? `evidence${untilText(period)}` : resultOf(found, period),
      gaps.proved.has(lacks!) ? `${short} (${proved})` : short,
      question,
    ]),
  )
  const facts = factSheet([
    ['Ledger', state.ledger],
    ['As of', asOfText(period.asOf)],
    ['Coverage', uncoveredPart(period)],
    ['Report', `${out} (${files.join(', ')}, populations/)`],
    ['Samples', sampling && `up to ${counted(sampling.size, 'item')} each, from the seed ${sampling.seed}`],
  ])
  const shown = unclassified
    .slice(0, TYPES_SHOWN)
    .map(({ type, events }) => [type, events.toLocaleString('en')])
  const more =
    unclassified.length > TYPES_SHOWN
      ? `\nand ${unclassified.length - TYPES_SHOWN} more types (see --json)`
      : ''
  const others = shown.length === 0 ? [] : [table(['NOT CLASSIFIED', 'EVENTS'], shown) + more, advice]
  return [table(['CONTROL', 'RESULT', 'FINDING', 'QUESTION'], rows), ...others, facts].join('\n\n')
}
