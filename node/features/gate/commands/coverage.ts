/** `qat gate coverage`: which evidence is missing, by subject and phase. */

import { withoutVersion } from '../../../capture/evidence/scan.ts'
import { printJson, printText, printWarning } from '../../../cli/output.ts'
import { printAge } from '../../../cli/print-age.ts'
import { commitsOf } from '../../../history/commits.ts'
import { relianceJson } from '../../../history/declarations/exceptions.ts'
import { relianceClauses } from '../../../history/model/exceptions.ts'
import type { RecordedEvent } from '../../../history/recorded-event.ts'
import { table } from '../../../platform/text.ts'
import { openRecent } from '../gate-log.ts'
import { daysOfAll, type GateRules, workloadOf } from '../gate-rules.ts'
import { selectionOf, unreadGroups } from '../gate-selection.ts'
import { Judge, type Judged, type JudgeOptions } from '../judge.ts'
import { dataFor, loadRules } from '../rules-file.ts'
import { warningsOf } from '../vouching.ts'
import { readingOf, warnIfIncomplete } from './open-log.ts'
import type { CoverageOptions } from './options.ts'

const DAY = 86_400_000
/** Their subjects may be whole services, old versions, environments or branches. */
const OF_NO_RELEASE = /^(?:exception|emergency|vex|snapshot|reconciliation)\./

export interface Covered {
  readonly subject: string
  readonly workload: string
  readonly judged: readonly Judged[]
}

export async function showCoverage(options: CoverageOptions): Promise<void> {
  const loaded = await loadRules(options.policy, options.trustedRoot)
  const { rules, verifier } = loaded
  const days = options.days ?? daysOfAll(rules)
  const recent = await openRecent(readingOf(options), {
    days,
    earlier: selectionOf(unreadGroups(rules, [])),
    withData: dataFor(loaded),
  })
  const { events, asOf, prunedToMs } = recent
  const incomplete = warnIfIncomplete(recent)
  const warnings = warningsOf([], false, prunedToMs)
  for (const warning of warnings) printWarning(warning)
  const covered = coverageOf(events, rules, Math.max(Date.now(), events.at(-1)?.recordedMs ?? 0), days, {
    verifier,
    prunedToMs,
  }).map((each) => (recent.isWhole ? each : undecided(each)))
  if (options.json) {
    for (const { subject, workload, judged } of covered) {
      const needs = judged.map(({ need: { phase, evidence }, against, ...reliance }) => ({
        ...{ phase, evidence, met: against === undefined },
        ...(against !== undefined && { against }),
        ...relianceJson(reliance),
      }))
      printJson({ subject, workload, needs, asOf, ...incomplete, ...(warnings.length > 0 && { warnings }) })
    }
  } else printText(textOf(covered, options.policy, days))
  printAge(asOf, covered.length, options.json)
}

/** As for the gate: a pruned entry may have spoken against a need. */
function undecided({ judged, ...covered }: Covered): Covered {
  const against = 'Entries of these days were pruned, so a gate would give no decision.'
  return { ...covered, judged: judged.map((each) => ({ ...each, against: each.against ?? against })) }
}

/** The newest version of each subject that a workload names, and that has an event in these days. */
export function coverageOf(
  events: readonly RecordedEvent[],
  rules: GateRules,
  now: number,
  days = daysOfAll(rules),
  options: JudgeOptions = {},
): Covered[] {
  const judge = new Judge(events, rules, options)
  const named = events.filter(({ subject, type }) => !OF_NO_RELEASE.test(type) && workloadOf(subject, rules))
  const bySubject = Map.groupBy(named, ({ subject }) => subject)
  const recent = named.filter(({ recordedMs }) => recordedMs >= now - days * DAY)
  const newest = new Map(recent.map((event) => [withoutVersion(event.subject), event]))
  return [...newest.values()].map(({ subject, source, service }) => {
    const all = bySubject.get(subject)!
    const workload = workloadOf(subject, rules)!
    // As if somebody asked now, about all commits and artifacts that the subject's events name.
    const asked: RecordedEvent = {
      ...{
        type: 'gate.asked',
        source,
        subject,
        reporter: '',
        index: Number.POSITIVE_INFINITY,
        recordedMs: now,
      },
      ...(service !== undefined && { service }),
      mentions: [...new Set(all.flatMap(({ artifacts = [], mentions = [] }) => [...artifacts, ...mentions]))],
      facts: { commits: [...new Set(all.flatMap(commitsOf))] },
    }
    return { subject, workload: workload.name, judged: judge.judge(asked, workload) }
  })
}

function missingIn(judged: Judged): string[] {
  return judged.against === undefined
    ? relianceClauses(judged).map((clause) => `Covered by ${clause}`)
    : [judged.against]
}

function textOf(covered: readonly Covered[], policy: string, days: number): string {
  if (covered.length === 0)
    return `The ledger has no events from the last ${days} days about the subjects in ${policy}.`
  const rows = covered.flatMap(({ subject, judged }) =>
    judged.flatMap((each) => missingIn(each).map((text) => [subject, each.need.phase, text])),
  )
  const complete = covered.filter(({ judged }) => judged.every((each) => missingIn(each).length === 0))
  const summary = `${complete.length} of ${covered.length} subjects have all evidence.`
  return rows.length === 0 ? summary : `${table(['SUBJECT', 'PHASE', 'MISSING'], rows)}\n\n${summary}`
}
