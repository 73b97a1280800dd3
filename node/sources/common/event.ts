/** Makes the CloudEvent of a source's record, with a CDEvent inside where one fits (https://cdevents.dev). */
import { type JsonObject, UNPRINTABLE } from '../../../src/json.ts'
import { isUriReference } from '../../../src/ledger/uri.ts'
import { ATTRIBUTE_BYTES_MAX } from '../../../src/limits.ts'
import { withCdEvent } from '../../capture/cdevents.ts'
import { endingOf, type Outcome, type OutcomeWords } from '../../capture/declaration.ts'
import { readTraceparent } from '../../platform/traceparent.ts'

export interface Happening {
  /** Who speaks: the address of a repository, project or server. */
  readonly source: string
  readonly type: string
  /** What it is about. Events with the same subject are shown together, so it is unique among all sources. */
  readonly subject: string
  /** When it happened, by the sender. */
  readonly time?: string | undefined
  /** The id that the body gives the event. Without it and without a `key`, the event's id is the digest of the body. */
  readonly id?: string | undefined
  /**
   * The sender's key of the delivery, from a header. Leave it out if the proof does not cover it: somebody who has seen a
   * delivery could then replay it under other keys. The event also gets the digest of the body, so two bodies with one key
   * differ even if their recorded fields are equal.
   */
  readonly key?: string | undefined
  /** W3C Trace Context. */
  readonly traceparent?: string | undefined
  /** The same as a CDEvent: `pipelinerun.finished`, and the content of its subject. */
  readonly cdevent?: { readonly kind: CdeventKind; readonly content: JsonObject } | undefined
  readonly data: JsonObject
}

/** The versions of the types in CDEvents 0.5. */
const CDEVENTS = {
  'branch.created': '0.3.0',
  'branch.deleted': '0.3.0',
  'change.abandoned': '0.3.0',
  'change.created': '0.4.0',
  'change.merged': '0.3.0',
  'change.reviewed': '0.3.0',
  'change.updated': '0.3.0',
  'pipelinerun.finished': '0.3.0',
  'pipelinerun.queued': '0.3.0',
  'pipelinerun.started': '0.3.0',
  'taskrun.finished': '0.3.0',
  'taskrun.started': '0.3.0',
} as const

export type CdeventKind = keyof typeof CDEVENTS

/**
 * @param digest of the delivery that it came in
 * @param part tells the events of one delivery apart
 */
export function eventOf({ digest }: { readonly digest: string }, happening: Happening, part = 0): JsonObject {
  const { time, cdevent, traceparent, data, key } = happening
  const source = uriOf(happening.source)
  const subject = fitting(happening.subject)
  const id = happening.id ?? key ?? (part === 0 ? digest : `${digest}-${part}`)
  const event = {
    specversion: '1.0',
    id,
    source,
    type: happening.type,
    subject,
    ...(time !== undefined && { time }),
    datacontenttype: 'application/json',
    ...(key !== undefined && { bodysha256: digest }),
    ...(readTraceparent(traceparent) && { traceparent }),
    data,
  } as JsonObject
  // A CDEvent must have a time.
  if (cdevent === undefined || time === undefined) return event
  const type = `dev.cdevents.${cdevent.kind}.${CDEVENTS[cdevent.kind]}`
  const made = withCdEvent({ ...event, type, data: cdevent.content }, time)
  return { ...made, data: { ...(made.data as JsonObject), customData: data } }
}

/**
 * The event of a record in a log.
 * @param sha256 of the record, by which the ledger knows it, in hex
 */
export function loggedEvent(happening: Happening, sha256: string): JsonObject {
  // Half of the digest tells records apart.
  const id = happening.id ?? sha256.slice(0, 32)
  return eventOf({ digest: sha256 }, { ...happening, id, data: { ...happening.data, sha256 } })
}

/** Names in addresses may have any characters. */
function uriOf(text: string): string {
  const uri = isUriReference(text) ? text : encodeURI(text)
  return uri.slice(0, ATTRIBUTE_BYTES_MAX).replace(/%[0-9A-F]?$/, '')
}

/** Without characters that attributes may not have, and cut between two characters if it is too long for one. */
function fitting(text: string): string {
  const printable = text.replace(new RegExp(UNPRINTABLE, 'gu'), '\ufffd')
  const bytes = Buffer.from(printable)
  if (bytes.length <= ATTRIBUTE_BYTES_MAX) return printable
  return bytes
    .subarray(0, ATTRIBUTE_BYTES_MAX)
    .toString()
    .replace(/\ufffd+$/, '')
}

/** The content of a CDEvent's subject, without what the sender did not say. */
export function contentOf(fields: Readonly<Record<string, JsonObject | string | undefined>>): JsonObject {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as JsonObject
}

const CDEVENT_OUTCOMES: Readonly<Record<Outcome, string | undefined>> = {
  success: 'success',
  failure: 'failure',
  cancelled: 'cancel',
  unknown: 'error',
  // CDEvents has no word for it.
  skipped: undefined,
}

/** How a run ended, in the words of CDEvents. `word` is the sender's. */
export function outcomeOf(word: string | undefined, words: OutcomeWords): string | undefined {
  return CDEVENT_OUTCOMES[endingOf(word, words).outcome]
}
