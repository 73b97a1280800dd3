/** The state of exceptions and emergency releases at a time of the ledger, for gates, permits, alerts, reports and pages. */
import { formatInstant } from '../../../src/json.ts'
import { isSamePackage, isSameVersion, packageOf } from '../../capture/evidence/packages.ts'
import { withoutVersion } from '../../capture/evidence/scan.ts'
import {
  digestIn,
  EMERGENCY,
  type EmergencyRelease,
  type EmergencyTerms,
  type ExceptionScope,
  type GateException,
  type Reliance,
} from '../../capture/exception-facts.ts'
import type { RecordedEvent } from '../recorded-event.ts'
import { isHeard } from './chain.ts'
import { isAmong } from './people.ts'
import { isKind } from './records.ts'

const HOUR = 3_600_000
export const DAY = 24 * HOUR

/** @param maxDays of the rules. Without it, VEX statements are left out, because they have no end of their own. */
export function exceptionsIn(event: RecordedEvent, maxDays?: number): GateException[] {
  const { index: entry, reporter: grantedBy, recordedMs, facts } = event
  return (facts?.grants ?? []).flatMap(({ durationMs = maxDays && maxDays * DAY, ...grant }) =>
    durationMs === undefined ? [] : { ...grant, entry, grantedBy, endMs: recordedMs + durationMs },
  )
}

export interface ExceptionState {
  readonly state: 'active' | 'expired' | 'withdrawn'
  /** When it ends, or has ended. */
  readonly endMs: number
  readonly withdrawal?: RecordedEvent
}

/**
 * Whoever may record a withdrawal can end an exception. So readers without the rules agree with the gate, and no change of the
 * rules revives one.
 * @param events in the order of the ledger, with all withdrawals since the grant
 * @param atMs a time of the ledger
 */
export function exceptionState(
  exception: ExceptionScope & Pick<GateException, 'entry' | 'endMs'>,
  events: readonly RecordedEvent[],
  atMs: number,
): ExceptionState {
  const { entry, endMs } = exception
  const withdrawal = events.find(
    ({ index, recordedMs, facts }) =>
      index >= entry &&
      recordedMs <= atMs &&
      recordedMs < endMs &&
      facts?.withdrawals?.some((each) => withdraws(each, exception)),
  )
  if (withdrawal) return { state: 'withdrawn', endMs: withdrawal.recordedMs, withdrawal }
  return { state: atMs < endMs ? 'active' : 'expired', endMs }
}

export function withdraws(withdrawal: ExceptionScope, exception: ExceptionScope): boolean {
  const [taken, given] = [findingOf(withdrawal.finding), findingOf(exception.finding)]
  return (
    isOfSubject(withdrawal, exception) &&
    (withdrawal.evidence === undefined || withdrawal.evidence === exception.evidence) &&
    (withdrawal.finding === undefined ||
      (taken.rule === given.rule &&
        (includesPlace(taken.place, given.place) || includesPlace(given.place, taken.place)))) &&
    (withdrawal.phase === undefined || (exception.phase ?? withdrawal.phase) === withdrawal.phase)
  )
}

function isOfSubject(withdrawal: ExceptionScope, exception: ExceptionScope): boolean {
  // Who accepts a risk knows that the product is affected, so a VEX statement only replaces its like.
  if (withdrawal.isVex && !exception.isVex) return false
  const [taken, given] = [withdrawal.subject, exception.subject]
  if (digestIn(taken) && digestIn(given)) return digestIn(taken) === digestIn(given)
  if (!exception.isVex) return taken === given
  // A statement may be about less than the subject that it was logged for.
  const contains = (wide: string, narrow: string) =>
    includes(wide, narrow) || (digestIn(narrow) !== undefined && includes(wide, withoutVersion(narrow)))
  return contains(taken, given) || (withdrawal.isVex === true && contains(given, taken))
}

/**
 * Whether the package or file that a grant names is this one. A grant without one is for all, as is one without a version.
 * @param version of the package, if `place` does not have it
 */
export function includesPlace(
  granted: string | undefined,
  place: string | undefined,
  version?: string,
): boolean {
  if (granted === undefined || granted === place) return true
  const [named, found] = [packageOf(granted), packageOf(place ?? '')]
  return (
    isSamePackage(named, found) &&
    (named.version === undefined || isSameVersion(named.version, version ?? found.version))
  )
}

/** Whether a subject is that release, or its service. No other pattern is read, so nobody can grant an exception for `*`. */
export function includes(subject: string, release: string): boolean {
  return subject === release || subject === `${withoutVersion(release)}@*`
}

/** The parts of `CVE-2026-1234 in openssl`. */
export function findingOf(name = ''): { readonly rule: string; readonly place: string | undefined } {
  const [rule, ...rest] = name.split(' in ')
  return { rule: rule!.toLowerCase(), place: rest.length > 0 ? rest.join(' in ') : undefined }
}

/**
 * Undefined for events of other types. One that states no terms is overdue at once.
 * @param terms by default those that the gate has recorded
 */
export function emergencyIn(event: RecordedEvent, terms?: EmergencyTerms): EmergencyRelease | undefined {
  const { type, index: entry, subject, reporter, actor, recordedMs, facts } = event
  if (type !== EMERGENCY) return undefined
  const { reason = '', authors = [] } = facts?.emergency ?? {}
  const {
    approvedBy = [],
    withinHours = 0,
    maxDays = 0,
  } = (facts?.emergency && (terms ?? facts.emergency)) ?? {}
  return {
    ...{ entry, subject, releasedBy: reporter, reason, approvedBy },
    notBy: [...new Set([reporter, actor ?? reporter, ...authors])],
    dueMs: recordedMs + Math.round(withinHours * HOUR),
    endMs: recordedMs + maxDays * DAY,
  }
}

export interface EmergencyState {
  /** It stays overdue after a late approval. */
  readonly state: 'pending' | 'approved' | 'overdue'
  /** The first one that counts, in time or not. */
  readonly approval?: RecordedEvent
}

/** @param events in the order of the ledger, with all approvals since the release */
export function emergencyState(
  emergency: EmergencyRelease,
  events: readonly RecordedEvent[],
  atMs: number,
): EmergencyState {
  const approval = approvalsOf(emergency, events, atMs).find((each) => !whyNoApprover(emergency, each))
  if (!approval) return { state: atMs < emergency.dueMs ? 'pending' : 'overdue' }
  return { state: approval.recordedMs < emergency.dueMs ? 'approved' : 'overdue', approval }
}

/** As a decision cites it. */
export function withApproval(
  emergency: EmergencyRelease,
  events: readonly RecordedEvent[],
  atMs: number,
): EmergencyRelease {
  const { approval } = emergencyState(emergency, events, atMs)
  return approval ? { ...emergency, approval: approval.index } : emergency
}

function approvalsOf(
  { entry, subject }: EmergencyRelease,
  events: readonly RecordedEvent[],
  atMs: number,
): RecordedEvent[] {
  return events.filter(
    (each) =>
      each.subject === subject &&
      each.index > entry &&
      each.recordedMs <= atMs &&
      isKind(each, 'emergency approval'),
  )
}

function whyNoApprover({ approvedBy, notBy }: EmergencyRelease, approval: RecordedEvent): string | undefined {
  const { reporter, actor = reporter } = approval
  if (!isHeard(reporter, approvedBy)) return `${reporter} may not approve it`
  const involved = [reporter, actor].find((name) => isAmong(name, notBy))
  return involved && `${involved} has released or written it`
}

/** Such as `2026-01-31 12:00:00 UTC`. */
export const timeText = (ms: number): string => `${formatInstant(ms).slice(0, 19).replace('T', ' ')} UTC`

/** Why something that a release relies on no longer holds, as a clause. Undefined while all of it holds. */
export function whyLapsed(
  { exceptions = [], emergencies = [] }: Reliance,
  events: readonly RecordedEvent[],
  atMs: number,
): string | undefined {
  for (const each of [...exceptions, ...emergencies]) {
    const name = nameOf(each)
    const { state, endMs, withdrawal } = exceptionState(each, events, atMs)
    if (withdrawal) return `${name} was withdrawn by ${withdrawal.reporter} in entry ${withdrawal.index}`
    if (state === 'expired') return `${name} expired at ${timeText(endMs)}`
  }
  for (const each of emergencies) {
    const { state, approval } = emergencyState(each, events, atMs)
    if (state === 'pending' || approval || each.approval !== undefined) continue
    const ignored = approvalsOf(each, events, atMs).at(-1)
    const why = ignored ? `, and entry ${ignored.index} is none, because ${whyNoApprover(each, ignored)}` : ''
    return `${nameOf(each)} needed an approval by ${timeText(each.dueMs)}${why}`
  }
  return undefined
}

export function nameOf(relied: GateException | EmergencyRelease): string {
  const kind = 'releasedBy' in relied ? 'emergency release' : relied.isVex ? 'VEX statement' : 'exception'
  return `the ${kind} in entry ${relied.entry}`
}

/** One clause for each exception and emergency release, which says who answers for it, and why. */
export function relianceClauses({ exceptions = [], emergencies = [] }: Reliance): string[] {
  return [
    ...exceptions.map(
      (each) =>
        `${nameOf(each)} for ${each.finding ?? each.evidence}, by ${each.grantedBy}, until ${timeText(each.endMs)}: ${JSON.stringify(each.reason)}`,
    ),
    ...emergencies.map((each) => `${nameOf(each)}, by ${each.releasedBy}: ${JSON.stringify(each.reason)}`),
  ]
}
