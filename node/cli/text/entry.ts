/** Describes entries for tables, fact sheets and JSON output. */

import { parseExactJson } from '../../../src/exact-json.ts'
import type { Json, JsonObject } from '../../../src/json.ts'
import { indentJson } from '../../../src/json-text.ts'
import { envelopeFromJson } from '../../../src/ledger/dsse.ts'
import { splitEvents } from '../../../src/ledger/entry-events.ts'
import { type Claim, readClaims } from '../../../src/ledger/event.ts'
import { WITH_EVENTS } from '../../../src/ledger/payload-types.ts'
import { ENTRY_BYTES_MAX } from '../../../src/limits.ts'
import { type EventQuery, matchingEvents } from '../../api/query-match.ts'
import type { EntryView, EventPlace } from '../../api/results.ts'
import { OperationError } from '../../platform/operation-error.ts'
import { counted, factSheet, printable } from '../../platform/text.ts'
import { type RecordText, recordText } from './record.ts'

export interface EntrySummary {
  readonly payloadType: string
  /** Key ids of the envelope's signatures. */
  readonly keyids: readonly string[]
  /** Empty for the ledger's own records, such as genesis, members and seals. */
  readonly claims: readonly Claim[]
  readonly payload: Json
  /** Only for the ledger's own records. */
  readonly record?: RecordText
}

export function summarizeJson(json: JsonObject): EntrySummary {
  const envelope = envelopeFromJson(json)
  const { payloadType, payload, signatures } = envelope
  const record = recordText(envelope)
  return {
    payloadType,
    keyids: signatures.map(({ keyid }) => keyid),
    claims: WITH_EVENTS.includes(payloadType) ? readClaims(payloadType, payload) : [],
    payload: parseExactJson(payload, ENTRY_BYTES_MAX),
    ...(record && { record }),
  }
}

/** Characters of a payload in text output. JSON output has all of it. */
const PAYLOAD_SHOWN = 4_096

/** A payload, given as JSON text, on indented lines, truncated to so many characters. */
export function payloadText(payload: string, length = PAYLOAD_SHOWN): string {
  const text = indentJson(payload)
  const shown = text.length > length ? text.slice(0, length).replace(/[^\n]*$/, '') : text
  const lines = shown.trimEnd().split('\n').map(printable)
  return shown === text
    ? lines.join('\n')
    : `${lines.join('\n')}\n… and ${text.length - shown.length} further characters: --json prints all`
}

/** The sender of an event, from the Auth Context extension of CloudEvents. A gateway writes the name of the token. */
export interface Sender {
  readonly authtype?: Json
  readonly authid?: Json
}

/** One sender for each event of the payload. The submitter claims them; nothing verifies them. */
export function sendersIn(payload: Json): Sender[] {
  return splitEvents(payload).map(({ authtype, authid }) => {
    return { ...(authtype !== undefined && { authtype }), ...(authid !== undefined && { authid }) }
  })
}

const spelled = (value: Json) => (typeof value === 'string' ? value : JSON.stringify(value))

/** One line for each different sender. */
export function senderLines(payload: Json, shown = 5): string[] {
  const senders = sendersIn(payload).flatMap(({ authtype, authid }) =>
    authid === undefined
      ? []
      : [`${spelled(authid)}${authtype === undefined ? '' : ` (${spelled(authtype)})`}`],
  )
  const lines = [...new Set(senders)]
  const more = lines.length - shown
  return more > 0 ? [...lines.slice(0, shown), `and ${counted(more, 'further sender')}`] : lines
}

/** An event of an entry with several, chosen by its id. */
export interface ChosenEvent {
  readonly place: EventPlace
  readonly claim: Claim
  /** The event as it was signed, with the digits of its numbers. */
  readonly payload: Json
}

/** Throws OperationError `not-found`. */
export function chooseEvent(claims: readonly Claim[], payload: Json, id: string): ChosenEvent {
  const at = claims.findIndex((claim) => claim.id === id)
  const claim = claims[at]
  if (!claim)
    throw new OperationError('not-found', `The entry has no event with the id ${JSON.stringify(id)}.`)
  const place = { position: at + 1, of: claims.length }
  return { place, claim, payload: Array.isArray(payload) ? payload[at]! : payload }
}

/**
 * One line for each of the first `shown` events, and the number of the others.
 * @param place the place of the only event in `claims`, if the entry has others
 */
export function claimLines(
  { claims }: Pick<EntrySummary, 'claims'>,
  shown = 5,
  place?: EventPlace,
): string[] {
  const of = place?.of ?? claims.length
  const lines = claims.slice(0, shown).map(({ source, type, subject, id, time, timeFilledIn }, i) => {
    const number = of > 1 && shown > 1 ? `${place?.position ?? i + 1} of ${of}: ` : ''
    const when =
      time === undefined
        ? ''
        : `, at ${time} by the clock of ${timeFilledIn ? 'its submitter' : 'its source'}`
    return `${number}${type} on ${subject}, from ${source}${id === undefined ? '' : ` (id ${id})`}${when}`
  })
  return claims.length > shown ? [...lines, `and ${counted(claims.length - shown, 'further event')}`] : lines
}

/** An entry for JSON output: the node's answer, with the decoded payload, or with only one of its events. */
export function entryJson(
  view: EntryView,
  event?: string,
): EntryView & { readonly payload: Json; readonly event?: EventPlace } {
  const { claims, payload } = summarizeJson(view.entry)
  if (event === undefined) return { ...view, payload }
  const chosen = chooseEvent(claims, payload, event)
  return { ...view, event: chosen.place, payload: chosen.payload }
}

/**
 * An entry as text, or only one of its events.
 * @param sealed a line for each sealed field
 */
export function entrySheet(view: EntryView, event?: string, sealed: readonly string[] = []): string {
  const whole = summarizeJson(view.entry)
  const chosen = event === undefined ? undefined : chooseEvent(whole.claims, whole.payload, event)
  const summary = chosen ? { ...whole, claims: [chosen.claim], payload: chosen.payload } : whole
  const { record } = summary
  const sheet = factSheet([
    ['Entry', view.id],
    ['Status', view.status],
    ['Index', view.index],
    ['Block', view.height],
    ['Recorded', view.recorded],
    ['Submitter', view.submitter],
    ['Key id', summary.keyids.join(', ')],
    ...senderLines(summary.payload).map((line) => ['Sent by', line] as const),
    ...claimLines(summary, undefined, chosen?.place).map((line) => ['Event', line] as const),
    ...sealed.map((line) => ['Encrypted', line] as const),
    ['Record', record?.line],
    ...(record?.facts ?? []),
  ])
  return `${sheet}\n\n${payloadText(JSON.stringify(summary.payload))}`
}

/** Columns of a table of entries. For a batch, the cells are those of its first matching event. */
export const ENTRY_COLUMNS = ['INDEX', 'RECORDED', 'SOURCE', 'TYPE', 'SUBJECT', 'ID'] as const

export function entryCells(view: EntryView, query: EventQuery = {}): string[] {
  const { claims, payloadType } = summarizeJson(view.entry)
  const [claim = claims[0]] = matchingEvents(claims, query)
  const more = claims.length > 1 ? ` (+${claims.length - 1})` : ''
  return [
    view.index === undefined ? view.status : String(view.index),
    view.recorded ?? '-',
    claim?.source ?? '-',
    claim?.type ?? payloadType,
    `${claim?.subject ?? '-'}${more}`,
    view.id,
  ]
}
