/** What the index keeps of each event. Pure: the dashboard makes the same rows of the entries that a text search finds. */
import { fromBase64 } from '../../../src/bytes.ts'
import { PAYLOAD_TYPES, SUBMITTED } from '../../../src/ledger/payload-types.ts'
import { claimsOf } from '../../api/entry-filter.ts'
import { EVENT_ATTRIBUTES } from '../../api/event-filter.ts'
import type { EntryView } from '../../api/results.ts'
import { type Activity, activitiesIn, isByGate } from '../../history/activity/activity.ts'
import { timestampMs } from '../../platform/timestamp-ms.ts'
import { DECLARATIONS } from '../../sources/declarations.ts'

/** Raise it when the same events give other rows. Nodes then rebuild their index. */
export const ROWS_VERSION = 3

export const TEXTS = [...EVENT_ATTRIBUTES, 'series'] as const
export type TextName = (typeof TEXTS)[number]

/** A decision of the admins, which every reader may see. */
export const IN_EVERY_SCOPE = 1
/** A further artifact of the in-toto statement before it. It only serves to find that statement by subject. */
export const OTHER_SUBJECT = 2

const CRITICAL_MAX = 65_535

export interface Row extends Readonly<Record<TextName, string>> {
  /** Of its entry in the ledger, and of the event in its entry. */
  readonly index: number
  readonly position: number
  /** In ms since 1970. */
  readonly recorded: number
  readonly happened: number
  readonly critical: number
  readonly flags: number
}

/** Throws FormatError. */
export function activitiesOf({ entry, submitter = '' }: Pick<EntryView, 'entry' | 'submitter'>): Activity[] {
  const signed = { payloadType: String(entry.payloadType), payload: fromBase64(String(entry.payload)) }
  return activitiesIn(signed, submitter, DECLARATIONS)
}

/** The event's own time. Nothing happens after it is recorded, so a later time counts as that of the record. */
export function happenedMs({ event: { time } }: Activity, recordedMs: number): number {
  const ms = typeof time === 'string' ? timestampMs(time) : recordedMs
  return ms < recordedMs ? Math.floor(ms) : recordedMs
}

/**
 * The row of one event, and for a statement those of its other artifacts.
 * @param view an entry that is in the log
 */
export function rowsOf(view: EntryView, activity: Activity, position: number): Row[] {
  // Scopes and filters apply to the attributes as they were signed.
  const claims = claimsOf(view.entry)
  const claim = claims[position]
  if (!claim) return []
  const {
    namedActor = '',
    reporter,
    outcome = '',
    phase = '',
    kind = '',
    commit = '',
    trace = '',
    findings,
  } = activity
  const recorded = Date.parse(view.recorded!)
  const payloadType = String(view.entry.payloadType)
  const row: Row = {
    index: view.index!,
    position,
    recorded,
    happened: happenedMs(activity, recorded),
    critical: Math.min(findings?.critical ?? 0, CRITICAL_MAX),
    flags: SUBMITTED.includes(payloadType) ? 0 : IN_EVERY_SCOPE,
    source: claim.source,
    type: claim.type,
    subject: claim.subject,
    submitter: view.submitter ?? '',
    // Programs rely on this fallback. The pages use `namedActor`.
    actor: (!isByGate(kind) && namedActor) || reporter.replace(/^webhook\//, ''),
    namedActor,
    outcome,
    phase,
    kind,
    commit,
    trace,
    series: findings?.series ?? '',
  }
  if (payloadType !== PAYLOAD_TYPES.inToto) return [row]
  return [row, ...claims.slice(1).map(({ subject }) => ({ ...row, subject, flags: OTHER_SUBJECT }))]
}
