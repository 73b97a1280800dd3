/** Whether the evidence on one chain meets one requirement. */
import { EMERGENCY } from '../../capture/exception-facts.ts'
import { counted } from '../../platform/text.ts'
import { commitsOf } from '../commits.ts'
import { relianceOf } from '../declarations/exceptions.ts'
import { type EvidenceItem, evidenceIn } from '../groups.ts'
import type { RecordedEvent } from '../recorded-event.ts'
import { ReportFiles, whyOverwritten } from '../report-files.ts'
import { filesOf, inForce, seriesOf } from '../series.ts'
import { countPeople } from './approvals.ts'
import { type Chain, isHeard } from './chain.ts'
import { failedCommand } from './commands.ts'
import { isIn } from './environments.ts'
import { whyLapsed, withApproval } from './exceptions.ts'
import { causesOf, checkFindings, toolOf } from './findings.ts'
import { digestsOf, inTimeOrder, isKind, type Records } from './records.ts'
import type { ReleaseExceptions } from './release-exceptions.ts'
import { isByPeople, isOlder, type Requirement, type Terms, type Verdict } from './requirement.ts'

const isFor = ({ isOnlyAgainst }: EvidenceItem) => !isOnlyAgainst

export function weigh<R extends Requirement>(
  records: Records,
  chain: Chain,
  requirement: R,
  terms: Terms<R>,
  exceptions?: ReleaseExceptions,
): Verdict {
  const { evidence, reporters, notBy, environment, rules, withinDays } = requirement
  const { groups, nowMs, daysOf, ignores, whyUnverified } = terms
  const group = groups.get(evidence)!
  const events = inOrder(records, chain)
  const recorded = inTimeOrder(evidenceIn(events, group), (item) => timeSeries(records, chain, item))
    .filter((item) => !ignores?.(item) && (environment === undefined || isIn(item, environment)))
    .reverse()
  const vouched = recorded.filter(({ reporter }) => isHeard(reporter, reporters))
  const unverified = (item: EvidenceItem) =>
    item.result === 'success'
      ? (whyUnfounded(records, item) ?? whyUnverified?.(item.origin, requirement))
      : undefined
  // What speaks against the release does so whatever rules it has followed.
  const heard = vouched.filter(
    (item) =>
      (rules === undefined || item.result !== 'success' || rules.includes(item.rules ?? '')) &&
      !unverified(item),
  )
  const files = new ReportFiles(
    events.filter((each) => each.report && isHeard(each.reporter, reporters) && !ignores?.(each)),
  )
  const current = inForce(sinceEmergency(records, heard).filter((item) => !files.isReadSince(item)))
  if (!current.some(isFor)) {
    const unsigned = vouched.find(unverified)
    if (unsigned) return { against: unverified(unsigned)!, events: [unsigned] }
    return whyNone(requirement, recorded.filter(isFor), vouched.filter(isFor), current)
  }
  const limitOf = (item: EvidenceItem) => daysOf?.(item, isExact(records, chain, item))
  const isStale = (item: EvidenceItem) =>
    isOlder(terms.isByRecording ? { recordedMs: item.recordedMs } : item, limitOf(item), nowMs)
  const tooOld = (counting: readonly EvidenceItem[]): Verdict | undefined => {
    const isFresh = (item: EvidenceItem) => !isStale(item) && !isOlder(item, withinDays, nowMs)
    if (counting.some(isFresh)) return undefined
    const days = counted(withinDays ?? limitOf(counting[0]!)!, 'day')
    return { against: `The newest ${evidence} is older than ${days}.`, events: [counting[0]!] }
  }
  const whyTooOld = (item: EvidenceItem) =>
    isStale(item) ? `the ${evidence} is older than ${counted(limitOf(item)!, 'day')}` : undefined
  const authored = notBy === undefined ? undefined : groups.get(notBy)
  const verdict = isByPeople(requirement, group)
    ? countPeople({ records, chain, requirement, notBy: authored, whyTooOld }, heard.filter(isFor))
    : (failedIn(evidence, current) ?? { events: current.filter(isFor) })
  if (verdict.against !== undefined) return verdict
  const [overwriting] = current.flatMap((item) => files.overwriting(item, group) ?? [])
  const decisions = newestDecisions(verdict.events as EvidenceItem[])
  const inherited = relianceOf(decisions.map(({ facts }) => facts?.reliance))
  const emergencies = inherited.emergencies?.map((each) => withApproval(each, records.exceptions, nowMs))
  const met = { ...verdict, ...inherited, ...(emergencies && { emergencies }) }
  return (
    // However many people count, no report may have failed.
    failedIn(
      evidence,
      current.filter(({ report, scan }) => report ?? scan),
    ) ??
    (overwriting && sentence(whyOverwritten(overwriting, evidence), overwriting)) ??
    failedCommand(records, chain, current, reporters) ??
    tooOld(verdict.events as EvidenceItem[]) ??
    lapsedIn(records, decisions, nowMs) ??
    checkFindings(requirement, current, heard, met, exceptions)
  )
}

/** An emergency release is often made outside the pipeline that has refused it, so it replaces that gate's decisions of any source. */
function sinceEmergency(records: Records, items: readonly EvidenceItem[]): EvidenceItem[] {
  const passes = items.filter(
    ({ type, facts }) =>
      type === 'gate.passed' &&
      facts?.reliance?.emergencies?.some(({ entry }) =>
        records.exceptions.some((each) => each.index === entry && each.type === EMERGENCY),
      ),
  )
  return items.filter(
    ({ type, kind, index, series }) =>
      !type.startsWith('gate.') ||
      kind === 'verified provenance statement' ||
      !passes.some((pass) => pass.index > index && pass.series === series),
  )
}

/** Of each gate, wherever it has run. Different gates may have rules of the same name, which only an emergency release ignores. */
function newestDecisions(items: readonly EvidenceItem[]): EvidenceItem[] {
  // That a signature was verified does not depend on any exception.
  const passes = items.filter(
    ({ type, kind }) => type === 'gate.passed' && kind !== 'verified provenance statement',
  )
  const replaces = (newer: EvidenceItem, { series, rules, facts }: EvidenceItem) =>
    newer.series === series && (newer.rules === rules || facts?.reliance?.emergencies !== undefined)
  return passes.filter((pass, i) => !passes.slice(0, i).some((newer) => replaces(newer, pass)))
}

/** A decision does not outlive what it has relied on. */
function lapsedIn(records: Records, decisions: readonly EvidenceItem[], nowMs: number): Verdict | undefined {
  for (const decision of decisions) {
    const why = whyLapsed(decision.facts?.reliance ?? {}, records.exceptions, nowMs)
    if (why !== undefined)
      return { against: `The gate passed in entry ${decision.index}, but ${why}.`, events: [decision] }
  }
  return undefined
}

/** Whoever may record a decision can write anything into it, so the provenance that it cites must be there. */
function whyUnfounded(records: Records, { kind, artifacts = [], facts }: EvidenceItem): string | undefined {
  if (kind !== 'verified provenance statement') return undefined
  const isFounded = [...artifacts, ...(facts?.manifests ?? [])]
    .flatMap((digest) => records.byArtifact.of(digest))
    .some(
      (each) =>
        facts?.verified?.includes(each.index) && each.facts?.isSigned && isKind(each, 'provenance statement'),
    )
  return isFounded ? undefined : 'The decision of the gate cites no signed provenance of the artifact.'
}

const sentence = (clause: string, ...events: RecordedEvent[]): Verdict => ({
  against: `${clause}.`,
  clause,
  events,
})

/** What ran for the head of a request comes first, so that it never replaces what ran for the released commit itself. */
function inOrder(records: Records, chain: Chain): RecordedEvent[] {
  const events = inTimeOrder(chain.events, (event) =>
    event.isOfRequest ? event.subject : `\n${event.index}`,
  )
  const isEarly = (event: RecordedEvent) => isOfHead(records, chain, event)
  return [...events.filter(isEarly), ...events.filter((event) => !isEarly(event))]
}

function isOfHead({ commits }: Records, { versions, release }: Chain, event: RecordedEvent): boolean {
  const named = [event.commit, event.headCommit]
  return (
    !event.isOfRequest &&
    event.evidence?.some(({ kind }) => kind === 'approval') !== true &&
    commits.overlap(named, versions) &&
    !commits.overlap(named, release.commits)
  )
}

/** Of the results that replace each other, the one that was made last wins, even if an older one was delivered after it. */
function timeSeries(records: Records, chain: Chain, item: EvidenceItem): string {
  const series = item.report ? filesOf(item)[0] : seriesOf(item)
  return JSON.stringify([series, item.reporter, isOfHead(records, chain, item)])
}

function isExact({ commits }: Records, { versions, release }: Chain, item: EvidenceItem): boolean {
  return (
    commits.overlap(commitsOf(item), versions) ||
    release.digests?.some((digest) => digestsOf(item)?.includes(digest)) === true
  )
}

function whyNone(
  { evidence, environment }: Requirement,
  recorded: readonly EvidenceItem[],
  vouched: readonly EvidenceItem[],
  current: readonly EvidenceItem[],
): Verdict {
  const none = `No ${evidence}${environment === undefined ? '' : ` in ${environment}`} is recorded`
  const mistyped = current.find(({ report }) => report !== undefined)
  if (mistyped) {
    const why = `${mistyped.report!.name} has the type "${mistyped.type}": record it without --type, --event and --phase`
    return { against: `${none}. ${why}.`, events: [mistyped] }
  }
  const isDecided = ({ result }: EvidenceItem) => result !== 'skipped'
  const other = recorded.find(isDecided)
  const why = vouched.some(isDecided)
    ? ' by the rules that count'
    : other && ` by those who may vouch for it, only by ${other.reporter}`
  return { against: `${none}${why ?? ''}.`, events: other ? [other] : [] }
}

function failedIn(evidence: string, current: readonly EvidenceItem[]): Verdict | undefined {
  const bad = current.find(({ result }) => result !== 'success')
  if (!bad) return undefined
  const thing = evidence.replace(/^(?:successful|passed) /, '')
  const clause = `the ${thing} ended with ${bad.outcome ? `"${bad.outcome}"` : 'no known outcome'}`
  return { against: whyFailed(thing, bad), clause, events: [bad] }
}

function whyFailed(thing: string, item: EvidenceItem): string {
  const { report, series, outcome, scan } = item
  const name = report?.path ?? report?.name ?? series
  if (report?.isUnreadable)
    return `The report ${name} could not be read. Record a readable one of the same path.`
  if (scan?.isIncomplete || outcome === 'incomplete') return `The ${thing} of ${toolOf(item)} is incomplete.`
  const newest = `The newest ${thing}${name === undefined ? '' : ` of ${name}`}`
  return outcome === undefined
    ? `${newest} (${item.type}) does not say how it ended.`
    : `${newest} ended with "${outcome}".${causesOf(item)}`
}
