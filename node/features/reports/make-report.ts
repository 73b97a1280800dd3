/** Makes a report: reads and verifies the ledger, and answers the questions. Runs in Node and in browsers. */
import { toHex, utf8 } from '../../../src/bytes.ts'
import type { LogToRead } from '../../../src/light/open-log.ts'
import { fileHashOf } from '../../../src/notes/fingerprint.ts'
import { atOneCheckpoint, type Range, readPeriod, withHistory } from '../../history/read-period.ts'
import type { RecordedEvent } from '../../history/recorded-event.ts'
import type { Narrowing } from '../../history/selection.ts'
import { DECLARATIONS } from '../../sources/declarations.ts'
import type { ControlMap } from './controls/control-map.ts'
import { collectEvidence, type Evidence } from './evidence.ts'
import { populationFiles } from './page/population-files.ts'
import type { Report, VerifiedState } from './page/report-page.ts'
import { eventsOf } from './populations/population.ts'
import type { Sampling } from './populations/sampling.ts'
import { type AnsweredControl, answerAll } from './questions/answer-all.ts'
import { unclassifiedIn } from './questions/unclassified.ts'
import { historyOf, selectionOf, typesWithData } from './report-selection.ts'
import { readSourceTimes } from './source-times.ts'

export interface Made {
  readonly report: Report
  readonly evidence?: Evidence
}

/**
 * Throws ProofError, RefusedError or FormatError if the log is not valid.
 * @param node with its `call`, only the entries that concern the report are read, and gaps are proved
 */
export async function makeReport(
  given: LogToRead,
  map: ControlMap,
  { sampling, ...range }: Range & { readonly sampling?: Sampling | undefined },
  onProgress?: (done: number, total: number) => void,
  node: Omit<Narrowing, 'selection'> = {},
): Promise<Made> {
  const source = { ...given, read: atOneCheckpoint(given.read) }
  const { policy, now } = source
  const declared = { ...range, declarations: DECLARATIONS, withData: typesWithData(map) }
  const read = await readPeriod(source, declared, onProgress, { ...node, selection: selectionOf(map) })
  const selection = historyOf(map)
  const period = selection
    ? await withHistory(source, read, declared, { ...node, selection }, onProgress)
    : read
  const { step } = period
  const { checkpoint, cosigners } = step.certificate
  const controls = answerAll(map, period, { sources: await readSourceTimes(source, period), sampling })
  const current = step.trusted.policy
  const names = controls.flatMap(({ answers }) => answers.flatMap(({ lacks }) => lacks ?? []))
  const found = {
    cited: citedIn(controls),
    lacking: new Map(names.map((name) => [name, map.groups.get(name) ?? { types: [name] }])),
    populations: controls.flatMap(({ answers }) => answers.map(({ population }) => population)),
  }
  const { evidence, gaps } = await collectEvidence(source.read, period, found, { given: policy, current })
  const state: VerifiedState = {
    ledger: checkpoint.origin,
    size: checkpoint.size,
    root: toHex(checkpoint.root),
    cosigners: cosigners.map(({ name }) => name),
    signedMs: Date.parse(period.asOf.signed!),
    policy: fileHashOf(utf8(current)),
  }
  const unclassified = unclassifiedIn(period, map)
  const populations = populationFiles(controls, evidence)
  return {
    report: { map, controls, period, unclassified, populations, sampling, gaps, state, madeMs: now() },
    ...(evidence && { evidence }),
  }
}

/** What needs an explanation comes first, then the samples, then some of each answer, because one proof may not hold all. */
function citedIn(controls: readonly AnsweredControl[]): RecordedEvent[] {
  const answers = controls.flatMap((control) => control.answers)
  const shown = answers.flatMap(({ tables }) =>
    tables.flatMap(({ rows }) => rows.flat().filter((cell) => typeof cell === 'object')),
  )
  const rest: RecordedEvent[] = []
  const longest = Math.max(0, ...answers.map(({ cited }) => cited.length))
  for (let i = 0; i < longest; i++) rest.push(...answers.flatMap(({ cited }) => cited[i] ?? []))
  const sampled = answers.flatMap(({ sample = [] }) => sample.flatMap(eventsOf))
  return [...shown, ...sampled, ...rest]
}
