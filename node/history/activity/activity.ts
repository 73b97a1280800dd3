/**
 * An event as people read it: who did what to which subject, and how it ended. The node counts by this, and the pages
 * show it. Pure.
 */

import type { Json } from '../../../src/json.ts'
import { gatewayName } from '../../api/own-event.ts'
import {
  type Declaration,
  type Evidence,
  type EvidenceKind,
  endingOf,
  type Outcome,
} from '../../capture/declaration.ts'
import { kindInWords, scalarAt, withCustom } from '../../capture/event-facts.ts'
import { WITHDRAWN } from '../../capture/exception-facts.ts'
import { at, textAt } from '../../capture/members.ts'
import { actionOf } from '../../capture/record-actions.ts'
import type { Phase } from '../../capture/shorthand.ts'
import type { Signed } from '../../client/envelope-events.ts'
import { entryOf } from '../../client/event-blocks.ts'
import type { AuditEvent } from '../../client/reader-types.ts'
import { recordEnding } from '../declarations/plain.ts'
import { RECORD_KINDS } from '../declarations/record-types.ts'
import { PLAIN_WORDS } from '../declarations/words.ts'
import { SNAPSHOT } from '../model/running.ts'
import { recordedIn } from '../read-blocks.ts'
import type { RecordedEvent } from '../recorded-event.ts'
import { verbInType, verbOf } from './actions.ts'
import { gateDetail } from './gate-details.ts'
import { phaseOf } from './phase.ts'

/** All texts come from the submitter. */
export interface Activity {
  /** An in-toto statement is its `data`. A type that its signer may not use begins with "not by". */
  readonly event: AuditEvent
  /** Who did it, as the event says. Never its reporter, except that a node is the actor of its own routine. */
  readonly namedActor: string | undefined
  readonly isActorEncrypted: boolean
  /** Who told the ledger: the submitter, or the token or webhook for which a node signed. */
  readonly reporter: string
  /** A verb such as "deployed", or else the type in words, such as "link degraded". */
  readonly action: string
  /** The subject for display: "web 1.4.2" for `web@1.4.2`. For an alert of a node, its rule. */
  readonly object: string
  /** Such as "to production" or "with 1 critical finding". */
  readonly detail: string | undefined
  readonly outcome: Outcome | undefined
  readonly phase: Phase | undefined
  /** What it is declared to be evidence of. */
  readonly kind: EvidenceKind | undefined
  /** It is an application's audit record, whose fields `recordIn` reads. */
  readonly isRecord: boolean
  readonly commit: string | undefined
  /** The W3C trace or the chain of CDEvents. */
  readonly trace: string | undefined
  /** Of a finished scan or a scanner's alert: its open critical findings. It replaces earlier ones of the same series. */
  readonly findings: { readonly series: string; readonly critical: number } | undefined
  /** Such as "dana deployed web 1.4.2 to production". Without an actor, it begins with the action. */
  readonly sentence: string
}

const ENVIRONMENTS = ['environment', 'deployment.environment', 'subject.content.environment.id', 'namespace']
const OF_RECORDS: ReadonlySet<EvidenceKind> = new Set(Object.values(RECORD_KINDS).flat())
/** Withdrawing an exception is no failure, and "success" would read as if all that runs had a pass. */
const WITHOUT_OUTCOME: readonly string[] = [WITHDRAWN, SNAPSHOT]
const OWN_ALERT = /^dev\.quantum-audit-trail\.alert\./
const VERSIONED = /^([^@\s]+)@(v?\d[\w.+-]*)$/

/**
 * One for each event of an entry. Seals and the records of genesis have none. Throws FormatError.
 * @param submitter the member that has signed the entry
 * @param senders the declarations of connectors and collectors
 * @param open puts decrypted values into an event before it is read
 */
export function activitiesIn(
  envelope: Signed,
  submitter: string,
  senders: readonly Declaration[],
  open: (event: AuditEvent) => AuditEvent = (event) => event,
): Activity[] {
  const entry = entryOf({ envelope, index: 0, submitter })!
  const events = entry.events.map((event) => open(event))
  const recorded = recordedIn({ ...entry, events }, { seal: 0, recordedMs: 0 }, { declarations: senders })
  const isByNode = entry.kind === 'events' && submitter.startsWith(gatewayName(''))
  return events.map((event, i) => activityOf(event, recorded[i]!, isByNode && event.authid === undefined))
}

/** @param isOwn whether a node has recorded the event itself */
function activityOf(event: AuditEvent, recorded: RecordedEvent, isOwn: boolean): Activity {
  const { type, subject, reporter, commit, isActorEncrypted = false } = recorded
  const data = withCustom(event.data) as Json | undefined
  const declared = recorded.evidence?.find(({ isOnlyAgainst }) => !isOnlyAgainst)
  const kind = declared?.kind
  const phase = phaseOf(type, kind)
  const evidence = recorded.evidence ? declared : statedIn(data)
  const isRecord = evidence ? OF_RECORDS.has(evidence.kind) : !recorded.evidence && hasRecordFields(data)
  // A node also records the reads of people whom it does not know.
  const node = isOwn && !isRecord && kind !== 'read of the ledger' ? reporter : undefined
  const namedActor = isByGate(kind) ? 'the gate' : (evidence?.actor ?? recorded.namedActor ?? node)
  // This prefix says that the event is not by whom it claims, so it must stay visible.
  const isForged = type.startsWith('not by ')
  const verb = isForged ? undefined : evidence ? declaredVerb(evidence, phase) : verbInType(type, subject)
  const action = verb ?? (isForged ? type : kindInWords(type))
  const rule = OWN_ALERT.test(type) ? textAt(data, 'rule') : undefined
  const object = isRecord ? objectOf(data, subject) : (rule ?? subject.replace(VERSIONED, '$1 $2'))
  const findings = findingsOf(recorded, data)
  const outcome = WITHOUT_OUTCOME.includes(type) ? undefined : outcomeOf(recorded, evidence?.outcome)
  const detail = isRecord
    ? purposeIn(data)
    : rule === undefined
      ? (detailOf(kind, data, findings?.critical) ?? gateDetail(recorded, data))
      : `for ${subject}`
  const deed = verb === undefined ? `${action}, ${object}` : `${verb} ${object}`
  const said =
    namedActor === undefined
      ? deed.replace(/^./, (letter) => letter.toUpperCase())
      : `${namedActor}${verb === undefined ? ':' : ''} ${deed}`
  const isUnsaid = outcome === 'failure' && !/fail|refus|not/.test(action)
  const sentence = [said, detail, isUnsaid && '(failed)'].filter(Boolean).join(' ')
  const trace = traceOf(event, data)
  return {
    event,
    namedActor,
    isActorEncrypted,
    isRecord,
    reporter,
    action,
    object,
    detail,
    outcome,
    phase,
    kind,
    commit,
    trace,
    findings,
    sentence,
  }
}

/** A gate judges by itself, whoever has started the pipeline. */
export const isByGate = (kind: string | undefined): boolean => kind === 'passed gate' || kind === 'snapshot'

const hasRecordFields = (data: Json | undefined) =>
  at(data, 'action') !== undefined && (at(data, 'object') ?? at(data, 'purpose')) !== undefined

/** A record whose type names no action is no evidence, but reads like one. */
function statedIn(data: Json | undefined): Evidence | undefined {
  const action = hasRecordFields(data) ? actionOf(textAt(data, 'action')) : undefined
  return action && { kind: RECORD_KINDS[action][0], ...recordEnding(data) }
}

function objectOf(data: Json | undefined, subject: string): string {
  const object = textAt(data, 'object') ?? subject
  return `${object}/`.startsWith(`${subject}/`) ? object : `${object} of ${subject}`
}

function purposeIn(data: Json | undefined): string | undefined {
  const [recipient, purpose] = [textAt(data, 'recipient'), textAt(data, 'purpose')]
  return [recipient && `to ${recipient}`, purpose && `for ${purpose}`].filter(Boolean).join(' ') || undefined
}

function declaredVerb(evidence: Evidence, phase: Phase | undefined): string | undefined {
  const hasRun = evidence.outcome !== 'skipped' && evidence.outcome !== 'unknown'
  return evidence.kind === 'successful test' && phase === 'build' && hasRun
    ? 'ran pipeline'
    : verbOf(evidence)
}

function outcomeOf({ evidence = [], outcome: word }: RecordedEvent, declared?: Outcome): Outcome | undefined {
  if (evidence.some(({ outcome, isOnlyAgainst }) => isOnlyAgainst && outcome === 'failure')) return 'failure'
  if (declared !== undefined) return evidence[0]?.kind === 'failed login' ? 'failure' : declared
  // A state such as "open" or "queued" is no outcome.
  const { outcome } = endingOf(word, PLAIN_WORDS)
  return outcome === 'unknown' || outcome === 'skipped' ? undefined : outcome
}

function detailOf(kind: EvidenceKind | undefined, data: Json | undefined, critical = 0): string | undefined {
  if (critical > 0) return `with ${critical} critical finding${critical === 1 ? '' : 's'}`
  const environment = kind === 'deployment' ? textAt(data, ...ENVIRONMENTS) : undefined
  return environment && `to ${environment}`
}

function findingsOf(recorded: RecordedEvent, data: Json | undefined): Activity['findings'] {
  const { source, subject, scan } = recorded
  const evidence = recorded.evidence?.find(({ kind }) => kind === 'security scan')
  if (!evidence) return undefined
  if (scan) {
    const { critical } = scan.severities
    // A scan that may have missed something, or that has another type, closes no finding.
    if (critical === 0 && (scan.isIncomplete || evidence.isOnlyAgainst)) return undefined
    // The scan of a new version replaces that of the old one.
    const name = subject.replace(/(?<=.)@.*/, '')
    return { series: JSON.stringify([source, name, scan.tools, scan.category]), critical }
  }
  if (textAt(data, 'alert.rule.security_severity_level') !== 'critical') return undefined
  return { series: JSON.stringify([source, subject]), critical: evidence.isOpenFinding ? 1 : 0 }
}

function traceOf(event: AuditEvent, data: Json | undefined): string | undefined {
  // W3C Trace Context: version, trace id, parent id, flags.
  const trace = /^[0-9a-f]{2}-([0-9a-f]{32})-/.exec(scalarAt(event, 'traceparent') ?? '')?.[1]
  return trace ?? textAt(data, 'context.chainId')
}
