/** What gates, reports and pages ask of a release, and the answer. */
import type {
  EmergencyRelease,
  EmergencyTerms,
  GateException,
  Reliance,
} from '../../capture/exception-facts.ts'
import type { EvidenceItem, Group } from '../groups.ts'
import type { RecordedEvent } from '../recorded-event.ts'

/** docs/guides/gate.md explains the fields. */
export interface Requirement {
  readonly evidence: string
  readonly phase?: string | undefined
  readonly withinDays?: number | undefined
  readonly findings?: Readonly<Record<string, number>> | undefined
  readonly people?: number | undefined
  readonly notBy?: string | undefined
  readonly approvers?: readonly string[] | undefined
  readonly environment?: string | undefined
  readonly rules?: readonly string[] | undefined
  readonly reporters?: readonly string[] | undefined
}

export interface Verdict extends Reliance {
  /** Why the requirement is not met, in full sentences; undefined if it is. */
  readonly against?: string
  /** The same as a clause, for a table, if that differs. */
  readonly clause?: string
  /** Why it would not be met without its own exceptions or emergency release. */
  readonly despite?: string
  /** No emergency release counts until this one is approved. */
  readonly overdue?: EmergencyRelease
  /** On what the answer rests, the newest first. */
  readonly events: readonly RecordedEvent[]
}

/** Why a requirement is not met, to continue a sentence or to fill a cell. */
export function clauseOf({ against = '', clause }: Verdict): string {
  return clause ?? against.replace(/^[A-Z](?=[a-z]+ )/, (first) => first.toLowerCase()).slice(0, -1)
}

/** Whether each person's last answer counts, and not the newest result of each series. */
export function isByPeople({ people, notBy, approvers }: Requirement, { kinds }: Group): boolean {
  return (people ?? notBy ?? approvers) !== undefined || kinds?.includes('approval') === true
}

export interface ExceptionRules {
  /** Patterns of credentials. Empty if the rules allow no exceptions. */
  readonly grantedBy: readonly string[]
  readonly people: number
  readonly maxDays: number
}

export interface EmergencyRules extends EmergencyTerms {
  readonly releasedBy: readonly string[]
}

/** The exceptions that cover a requirement or a finding, or else why none does. */
export interface Cover {
  readonly exceptions: readonly GateException[]
  readonly events: readonly RecordedEvent[]
  readonly notes: readonly string[]
}

/** What else decides about a requirement. */
export interface Terms<R extends Requirement = Requirement> {
  readonly groups: ReadonlyMap<string, Group>
  /** From when ages count, in ms since 1970. */
  readonly nowMs: number
  /** The age in days up to which an item meets a requirement. `isExact`: it is tied to the commit or the artifact. */
  readonly daysOf?: (item: EvidenceItem, isExact: boolean) => number | undefined
  /** That age counts from the recording alone, as it does where the rules state no limit. */
  readonly isByRecording?: boolean
  /** Only gates have these two. Without them, nothing stands in for evidence. */
  readonly exceptions?: ExceptionRules | undefined
  readonly emergencies?: EmergencyRules | undefined
  /** Evidence that the caller leaves out, such as a gate's own earlier answers. */
  readonly ignores?: (event: RecordedEvent | EvidenceItem) => boolean
  /** Why a signature that the requirement asks for is missing or not valid. */
  readonly whyUnverified?: ((event: RecordedEvent, requirement: R) => string | undefined) | undefined
}

/** A report from a cache is as old as it says. */
export function isOlder(
  { recordedMs, facts }: Pick<RecordedEvent, 'recordedMs' | 'facts'>,
  days: number | undefined,
  nowMs: number,
): boolean {
  return days !== undefined && nowMs - Math.min(recordedMs, facts?.statedMs ?? recordedMs) > days * 86_400_000
}
