/** A release as the page shows it: its evidence by phase, the decisions of gates, and its deployments. Pure. */

import { isObject } from '../../../../src/json.ts'
import { kindInWords } from '../../../capture/event-facts.ts'
import type { Reliance } from '../../../capture/exception-facts.ts'
import { PHASES, type Phase } from '../../../capture/shorthand.ts'
import { type RecordedDecision, readDecision, standing } from '../../../features/gate/recorded-decision.ts'
import { relianceOf } from '../../../history/declarations/exceptions.ts'
import { type EvidenceItem, evidenceIn, groupsWith } from '../../../history/groups.ts'
import { type Chain, chainOf, releaseIn } from '../../../history/model/chain.ts'
import { evaluate } from '../../../history/model/evaluate.ts'
import { emergencyIn, whyLapsed, withdraws } from '../../../history/model/exceptions.ts'
import { explainChain, type Reason } from '../../../history/model/explain.ts'
import { Records } from '../../../history/model/records.ts'
import { weigh } from '../../../history/model/weigh.ts'
import { type RecordedEvent, recordedEvent } from '../../../history/recorded-event.ts'
import { firstOfEach } from '../../../history/series.ts'
import { DECLARATIONS } from '../../../sources/declarations.ts'
import type { ListedEvent } from '../ledger/events.ts'
import { count } from '../parts/format.ts'

export interface ReleaseEvent extends RecordedEvent {
  readonly listed: ListedEvent
}

export type Decision = RecordedDecision<ReleaseEvent>

export interface EvidenceGroup {
  readonly label: string
  readonly count: number
  /** What is wrong with the newest ones, such as "failed". */
  readonly problem: string | undefined
}

export interface PhaseEvidence {
  readonly phase: Phase
  readonly count: number
  readonly groups: readonly EvidenceGroup[]
  readonly hasProblem: boolean
}

export interface Deployment {
  readonly event: ReleaseEvent
  /** Set unless a gate had passed the release before, and none had refused it. `lapse`: what the pass relied on had ended. */
  readonly despite: 'refusal' | 'warning' | 'lapse' | 'no pass' | undefined
}

export interface Release {
  readonly subject: string
  /** All lists have the newest first. */
  readonly events: readonly ReleaseEvent[]
  readonly decisions: readonly Decision[]
  /** Those that nothing has replaced, refusals first. */
  readonly standing: readonly Decision[]
  /** The exceptions that its decisions cite, and its emergency releases. A later pass does not replace their approval. */
  readonly reliance: Required<Reliance>
  /** The events that decide their state, in the order of the ledger. */
  readonly exceptionEvents: readonly RecordedEvent[]
  /** The successful ones. */
  readonly deployments: readonly Deployment[]
  readonly phases: readonly PhaseEvidence[]
  /** That of the anchor, or the one that provenance gives its artifact. */
  readonly commit: string | undefined
  /** From its artifact to its reviews, as a gate would follow it now. */
  readonly chain: readonly Reason[]
  /** The event that names its commit and its artifact. */
  readonly anchor: ReleaseEvent | undefined
}

export function releaseEvent(listed: ListedEvent): ReleaseEvent {
  const { event, view, recordedMs } = listed
  // The page makes no use of the seal.
  const place = { index: view.index!, seal: 0, recordedMs, submitter: view.submitter ?? '' }
  return {
    ...recordedEvent(event, place, DECLARATIONS),
    ...(isObject(event.data) && { data: event.data }),
    listed,
  }
}

/** The page knows no rules, so no evidence is too old. */
const TERMS = { groups: groupsWith({}), nowMs: 0 }

/** Whether a subject has the form `name@version`. */
export const isVersioned = (subject: string) => /.@./.test(subject)

/** @param found events that may belong to the release, each once and in any order */
export function releaseOf(subject: string, found: readonly ReleaseEvent[]): Release {
  const all = found.toSorted((a, b) => b.index - a.index || b.listed.position - a.listed.position)
  const own = all.filter((event) => event.subject === subject)
  const decisions = own.flatMap((event) => readDecision(event) ?? [])
  const current = standing(decisions)
  const decided = current.find(({ verdict }) => verdict !== 'unsupported')
  const anchor = decided?.event ?? own.find(isDeployment) ?? own[0]
  const records = new Records(all.toReversed())
  const asked = { ...(anchor ? releaseIn(anchor) : { commits: [] }), before: Number.POSITIVE_INFINITY }
  const { release, build } = evaluate(records, asked, [{ evidence: 'provenance statement' }], TERMS)
  const chain = chainOf(records, release)
  const reliance = relianceIn(own, decisions)
  const relied = [...reliance.exceptions, ...reliance.emergencies]
  // The grant for a whole service has another subject, and so has its withdrawal.
  const ofReliance = records.exceptions.filter((event) =>
    relied.some(
      (each) =>
        event.index === each.entry ||
        (event.index > each.entry && event.facts?.withdrawals?.some((scope) => withdraws(scope, each))),
    ),
  )
  const related = new Set([...own, ...chain.events, ...ofReliance])
  const events = all.filter((event) => {
    const isGate = event.type.startsWith('gate.')
    // The services of one repository share their commits, but not their decisions or deployments.
    const isOfOther =
      event.subject !== subject && (isGate || (isDeployment(event) && isVersioned(event.subject)))
    return related.has(event) && !isOfOther && event.type !== 'gate.asked'
  })
  const deployments = events
    .filter((event) => isDeployment(event) && event.listed.outcome === 'success')
    .map((event) => ({ event, despite: despiteOf(event, decisions, records) }))
  const phases = PHASES.map((phase) => phaseOf(phase, events, current[0], records, chain))
  return {
    subject,
    events,
    decisions,
    standing: current,
    reliance,
    exceptionEvents: records.exceptions,
    deployments,
    phases,
    anchor,
    commit: release.commits[0],
    chain: explainChain(records, chain, build),
  }
}

function relianceIn(own: readonly ReleaseEvent[], decisions: readonly Decision[]): Required<Reliance> {
  const { exceptions = [], emergencies = [] } = relianceOf(decisions.flatMap(({ needs }) => needs))
  // What the emergency release itself says goes before what a decision says about it.
  const declared = own.flatMap((event) => emergencyIn(event) ?? [])
  return { exceptions, emergencies: firstOfEach([...declared, ...emergencies], ({ entry }) => String(entry)) }
}

const isDeployment = ({ listed }: ReleaseEvent) => listed.kind === 'deployment'

const DESPITE = { refused: 'refusal', warned: 'warning', unsupported: 'no pass' } as const

function despiteOf(
  { index, artifacts, recordedMs }: ReleaseEvent,
  decisions: readonly Decision[],
  { exceptions }: Records,
): Deployment['despite'] {
  const isAboutIt = ({ event }: Decision) =>
    event.index < index &&
    (!artifacts || !event.artifacts || event.artifacts.some((each) => artifacts.includes(each)))
  const current = standing(decisions.filter(isAboutIt))
  const verdict = current[0]?.verdict ?? 'unsupported'
  if (verdict !== 'passed') return DESPITE[verdict]
  // As with a refusal, the pass of somebody else does not hide it.
  const hasLapsed = current.some((each) => lapseOf(each, exceptions, recordedMs) !== undefined)
  return hasLapsed ? 'lapse' : undefined
}

/** Why a pass no longer holds at this time of the ledger, as a clause. */
export function lapseOf(
  { verdict, needs }: Decision,
  events: readonly RecordedEvent[],
  atMs: number,
): string | undefined {
  return verdict === 'passed' ? whyLapsed(relianceOf(needs), events, atMs) : undefined
}

/** For kinds of evidence whose names would claim a result. */
const LABELS: Readonly<Record<string, string>> = {
  approval: 'review',
  'successful test': 'test run',
  'passed gate': 'gate decision',
  'list of components': 'SBOM',
  'provenance statement': 'unverified provenance',
  'published artifact': 'artifact',
  'merged change': 'merge',
}

function labelOf({ type, listed: { phase } }: ReleaseEvent, kind: string | undefined): string {
  if (kind === 'successful test' && phase === 'build') return 'pipeline run'
  return kind === undefined ? kindInWords(type).replace('pipelinerun', 'pipeline') : (LABELS[kind] ?? kind)
}

function phaseOf(
  phase: Phase,
  all: readonly ReleaseEvent[],
  decision: Decision | undefined,
  records: Records,
  chain: Chain,
): PhaseEvidence {
  // Azure DevOps reports a vote as an update of the whole request.
  const reviews = new Set(evidenceIn(chain.events, { kinds: ['approval'] }).map(({ origin }) => origin))
  const kindOf = (event: ReleaseEvent) => (reviews.has(event) ? 'approval' : event.listed.kind)
  const events = all.filter(({ listed }) => listed.phase === phase)
  const groups = [...Map.groupBy(events.toReversed(), (event) => labelOf(event, kindOf(event)))].map(
    ([label, members]): EvidenceGroup => {
      const isGate = members[0]!.listed.kind === 'passed gate'
      const unmet = ['refused', 'warned'].find((verdict) => verdict === decision?.verdict)
      return {
        label,
        count: members.length,
        problem: isGate ? unmet : problemIn(records, chain, members, kindOf(members.at(-1)!)),
      }
    },
  )
  const isUnmet = decision?.needs.some((need) => need.phase === phase && !need.isMet) === true
  return { phase, count: events.length, groups, hasProblem: isUnmet || groups.some(({ problem }) => problem) }
}

/** @param events of one kind, in the order of the ledger */
function problemIn(
  records: Records,
  chain: Chain,
  events: readonly ReleaseEvent[],
  kind: string | undefined,
): string | undefined {
  const { outcome } = events.at(-1)!.listed
  if (kind === undefined) return outcome === 'failure' ? 'failed' : undefined
  // One reporter's success does not replace another one's failure.
  const verdicts = [...Map.groupBy(events, ({ reporter }) => reporter)].map(([reporter, own]) =>
    weigh(records, { ...chain, events: own }, { evidence: kind, reporters: [reporter] }, TERMS),
  )
  const current = verdicts.flatMap((each) => each.events)
  const critical = current.reduce((sum, { scan }) => sum + (scan?.severities.critical ?? 0), 0)
  if (critical > 0) return count(critical, 'critical finding')
  const [bad] = verdicts.flatMap(({ against, events }) =>
    against ? (events as Partial<EvidenceItem>[]) : [],
  )
  if (kind === 'approval' && verdicts.some(({ against }) => against)) return 'not approved'
  return bad && (bad.result === 'failure' || !bad.result ? 'failed' : (bad.outcome ?? 'outcome unknown'))
}
