/**
 * Reads the payload of an entry: CloudEvents 1.0 in JSON (single or batch), an in-toto Statement v1, or a decision. Returns the
 * claims by which the ledger checks permissions and answers queries.
 */

import { fromBase64 } from '../bytes.ts'
import { FormatError, RefusedError } from '../errors.ts'
import { sameJson } from '../exact-json.ts'
import { array, isObject, isText, type Json, type JsonObject, object, parseJson, text } from '../json.ts'
import { ATTRIBUTE_BYTES_MAX, BATCH_EVENTS_MAX, ENTRY_BYTES_MAX } from '../limits.ts'
import { withSharedSummary } from './file-repeats.ts'
import { asGiven, filledIn } from './filled-in.ts'
import { isJsonType, isMediaType } from './media-type.ts'
import { PAYLOAD_TYPES, tooLarge, WITH_EVENTS } from './payload-types.ts'
import { withoutRawRecord } from './raw-record.ts'
import { hasOtherValues, withoutCiphertexts } from './sealed-repeats.ts'
import { isTimestamp } from './timestamp.ts'
import { isUri, isUriReference } from './uri.ts'

/** One event as the submitter claims it. The ledger proves who claimed it and when, not that it is true. */
export interface Claim {
  readonly source: string
  readonly type: string
  readonly subject: string
  /** CloudEvents id. `source` and `id` together identify an event. In-toto statements have none. */
  readonly id?: string
  /** The time of the event according to its producer, as it was spelled. */
  readonly time?: string
  /** The producer gave no time. `time` is when `qat log` or a gateway signed the event. */
  readonly timeFilledIn?: true
  /** The ledger's origin, if the producer bound the event to one ledger (extension attribute `ledger`). */
  readonly ledger?: string
  /** `describesFile` holds for its data. Only the index of an epoch needs it, so it is not enumerable. */
  readonly hasFile?: true
}

const ENCODE = 'Percent-encode what is not allowed in a URI, such as spaces and ü.'

const STATEMENT_TYPE = 'https://in-toto.io/Statement/v1'

/** In-toto statements have no source. Permissions and queries use this one. */
export const IN_TOTO_SOURCE = 'in-toto'

/** Algorithm name, colon and digest together are at most as long as an attribute. */
const DIGEST_NAME_BYTES_MAX = 64
const DIGEST_BYTES_MAX = ATTRIBUTE_BYTES_MAX - DIGEST_NAME_BYTES_MAX - 1

const REQUIRED = ['specversion', 'id', 'source', 'type', 'subject', 'time', 'datacontenttype'] as const

const REQUIRED_NAMES: ReadonlySet<string> = new Set(REQUIRED)
const ATTRIBUTE_NAME = /^[a-z0-9]{1,64}$/

const RESERVED: readonly string[] = Object.values(PAYLOAD_TYPES).filter((type) => !WITH_EVENTS.includes(type))

// Events that follow one another mostly have the same source and type of content.
const isSource = unlessRepeated(isUriReference)
const isContentType = unlessRepeated(isMediaType)
const isJsonContent = unlessRepeated(isJsonType)

type EventReader = (value: Json) => Claim

/**
 * Reads a payload of the given type as a block may hold it, and returns at least one claim. Throws FormatError, and
 * RefusedError reserved-payload-type for types that only the ledger itself may write.
 */
export function readClaims(payloadType: string, payload: Uint8Array): readonly Claim[] {
  return claimsIn(payloadType, payload, readRecordedEvent)
}

/** Like `readClaims`, for a payload that is to be signed or submitted: its events must also pass `readEvent`. */
export function readNewClaims(payloadType: string, payload: Uint8Array): readonly Claim[] {
  return claimsIn(payloadType, payload, readEvent)
}

function claimsIn(payloadType: string, payload: Uint8Array, read: EventReader): readonly Claim[] {
  if (payload.length > ENTRY_BYTES_MAX) throw tooLarge('The payload', payloadType, payload.length)
  switch (payloadType) {
    case PAYLOAD_TYPES.event:
      return [read(parseJson(payload, ENTRY_BYTES_MAX))]
    case PAYLOAD_TYPES.batch:
      return readBatch(parseJson(payload, ENTRY_BYTES_MAX), read)
    case PAYLOAD_TYPES.inToto:
      return readStatement(parseJson(payload, ENTRY_BYTES_MAX))
    case PAYLOAD_TYPES.decision:
      return [readDecision(parseJson(payload, ENTRY_BYTES_MAX))]
    default:
      if (RESERVED.includes(payloadType)) {
        throw new RefusedError('reserved-payload-type', `Submitters may not send ${payloadType}.`)
      }
      throw new FormatError(
        'unknown-payload-type',
        `Entries of type ${payloadType} are not known to this ledger.`,
      )
  }
}

/**
 * The event without attributes that are null, which count as absent in CloudEvents' JSON format. `data` may be
 * null.
 */
export function withoutUnset(event: JsonObject): JsonObject {
  if (!Object.values(event).includes(null)) return event
  return Object.fromEntries(
    Object.entries(event).filter(([name, value]) => value !== null || name === 'data'),
  )
}

/**
 * Whether two events are the same as their producer gave them. A time that only one of them has from the producer does
 * not count: a sender that repeats an event may add or omit it. Nor does a sealed raw record, whose digest both have, nor
 * do the bytes of other encrypted fields.
 */
export function repeats(event: JsonObject, recorded: JsonObject): boolean {
  if (hasOtherValues(event, recorded)) return false
  const [a, b] = [withSharedSummary(event, recorded), withSharedSummary(recorded, event)].map((each) =>
    withoutCiphertexts(withoutRawRecord(withoutUnset(asGiven(each)))),
  ) as [JsonObject, JsonObject]
  if (a.time !== undefined && b.time !== undefined) return sameJson(a, b)
  return sameJson({ ...a, time: null }, { ...b, time: null })
}

/**
 * Reads a new CloudEvents 1.0 event. Also requires the optional attributes `subject`, `time` and `datacontenttype`,
 * because an audit record without them cannot be found or read years later.
 */
export function readEvent(value: Json): Claim {
  const claim = readRecordedEvent(value)
  const event = withoutUnset(object(value, 'The event'))
  checkContent(event)
  if (event.dataschema !== undefined && !isUri(checkedText(event, 'dataschema'))) {
    throw new FormatError('bad-event', `"dataschema" must be a URI (RFC 3986) with its scheme. ${ENCODE}`)
  }
  if (!isSource(claim.source)) {
    const examples = 'such as https://ci.example/build or /ci/build'
    throw new FormatError('bad-event', `"source" must be a URI reference (RFC 3986), ${examples}. ${ENCODE}`)
  }
  return claim
}

/** Takes any text for `source`, `dataschema` and `datacontenttype`: the first release recorded such events. */
function readRecordedEvent(value: Json): Claim {
  const event = withoutUnset(object(value, 'The event'))
  for (const name of REQUIRED) {
    if (!Object.hasOwn(event, name))
      throw new FormatError('missing-field', `The event lacks "${name}".`, { name })
  }
  for (const name of Object.keys(event)) checkAttribute(name, event[name]!)
  if (event.specversion !== '1.0') throw new FormatError('bad-event', '"specversion" must be "1.0".')
  if (Object.hasOwn(event, 'data') && Object.hasOwn(event, 'data_base64')) {
    throw new FormatError('bad-event', 'An event has "data" or "data_base64", not both.')
  }
  checkedText(event, 'datacontenttype')
  if (event.dataschema !== undefined) checkedText(event, 'dataschema')
  const claim: { -readonly [name in keyof Claim]: Claim[name] } = {
    id: checkedText(event, 'id'),
    source: checkedText(event, 'source'),
    type: checkedText(event, 'type'),
    subject: checkedText(event, 'subject'),
    time: timestamp(event.time),
  }
  if (filledIn(event).includes('time')) claim.timeFilledIn = true
  if (event.ledger !== undefined) claim.ledger = checkedText(event, 'ledger')
  return withFile(claim, event.data)
}

/** Whether the data of an event, or a statement, describes a file, as that of `qat log --file` does. */
export function describesFile(data: unknown): boolean {
  return (
    isObject(data) && (isObject(data.file) || (isObject(data.customData) && isObject(data.customData.file)))
  )
}

function withFile(claim: Claim, data: Json | undefined): Claim {
  return describesFile(data) ? Object.defineProperty(claim, 'hasFile', { value: true }) : claim
}

/** An event that names its ledger, so that nobody can carry the decision into another one. */
function readDecision(value: Json): Claim {
  const claim = readEvent(value)
  if (claim.ledger !== undefined) return claim
  throw new FormatError('missing-field', 'A decision must name its "ledger".', { name: 'ledger' })
}

function readBatch(value: Json, read: EventReader): Claim[] {
  const claims = array(value, 'The batch', 1, BATCH_EVENTS_MAX).map(read)
  if (new Set(claims.map(({ id }) => id)).size === claims.length) return claims
  // A source has no control character.
  const names = new Set(claims.map(({ source, id }) => `${source}\n${id}`))
  if (names.size !== claims.length)
    throw new FormatError('bad-event', 'Two events of the batch share source and id.')
  return claims
}

/**
 * Reads an in-toto Statement v1 (https://in-toto.io/Statement/v1). Returns one claim per subject, identified by its
 * name. A subject without a name is identified by `<algorithm>:<digest>`, with the algorithm that sorts first.
 */
function readStatement(value: Json): Claim[] {
  const statement = object(value, 'The statement')
  if (statement._type !== STATEMENT_TYPE) {
    const older = statement._type === 'https://in-toto.io/Statement/v0.1'
    const why = older
      ? 'This is a statement of version 0.1; entries hold version 1'
      : 'This is not an in-toto statement'
    throw new FormatError(
      'bad-event',
      `${why}: its "_type" must be "${STATEMENT_TYPE}". Have its producer write that, or log it as the data of an event.`,
    )
  }
  const type = attributeText(statement, 'predicateType')
  const subjects = Array.isArray(statement.subject) ? statement.subject.length : 0
  if (subjects > BATCH_EVENTS_MAX) {
    throw new FormatError(
      'bad-field',
      `The statement names ${subjects} subjects, and an entry at most ${BATCH_EVENTS_MAX}. Sign several statements, ` +
        'or log it by its SHA-256 as the data of an event.',
      { subjects },
    )
  }
  return array(statement.subject, '"subject"', 1, BATCH_EVENTS_MAX).map((item) => {
    const subject = object(item, 'A subject')
    const digests = Object.entries(object(subject.digest, 'A subject\'s "digest"'))
    if (digests.length === 0) throw new FormatError('bad-event', 'A subject needs at least one digest.')
    for (const [algorithm, digest] of digests) {
      text(algorithm, 'The name of a digest algorithm', DIGEST_NAME_BYTES_MAX)
      text(digest, `The ${algorithm} digest`, DIGEST_BYTES_MAX)
    }
    // The order of members depends on the writer and the engine, so sort the names.
    const [algorithm, digest] = digests.sort(([a], [b]) => (a < b ? -1 : 1))[0]!
    const name = subject.name === undefined ? `${algorithm}:${digest}` : attributeText(subject, 'name')
    return withFile({ source: IN_TOTO_SOURCE, type, subject: name }, statement)
  })
}

function checkContent(event: JsonObject): void {
  const type = checkedText(event, 'datacontenttype')
  if (!isContentType(type)) {
    throw new FormatError(
      'bad-event',
      '"datacontenttype" must be a media type such as application/json or text/plain.',
    )
  }
  const { data } = event
  if (data === undefined || data === null || typeof data === 'string' || isJsonContent(type)) return
  throw new FormatError(
    'bad-event',
    `"data" of the type ${type} must be a text. Give "datacontenttype" a JSON type, or the bytes as "data_base64".`,
  )
}

/** The content type of an event that has none: JSON for `data`, unknown bytes for `data_base64`. */
export function defaultContentType(event: JsonObject): string {
  return Object.hasOwn(event, 'data_base64') ? 'application/octet-stream' : 'application/json'
}

function checkAttribute(name: string, value: Json): void {
  if (name === 'data') return
  if (name === 'data_base64') {
    if (typeof value !== 'string') throw new FormatError('bad-event', '"data_base64" must be a base64 text.')
    fromBase64(value)
    return
  }
  if (!REQUIRED_NAMES.has(name) && !ATTRIBUTE_NAME.test(name)) {
    throw new FormatError(
      'unknown-field',
      `${JSON.stringify(name.slice(0, 64))} is not a CloudEvents attribute name.`,
    )
  }
  if (typeof value === 'boolean') return
  // CloudEvents 1.0 Integer: signed 32 bits.
  if (typeof value === 'number' && value === Math.trunc(value) && value >= -(2 ** 31) && value < 2 ** 31)
    return
  if (typeof value !== 'string') {
    const kinds = 'a text, true, false, or an integer from -2^31 to 2^31 - 1 in digits only'
    throw new FormatError('bad-field', `The attribute "${name}" must be ${kinds}.`)
  }
  if (!isText(value, ATTRIBUTE_BYTES_MAX)) text(value, `"${name}"`, ATTRIBUTE_BYTES_MAX)
}

function attributeText(holder: JsonObject, name: string): string {
  return text(holder[name], `"${name}"`, ATTRIBUTE_BYTES_MAX)
}

/** Like `attributeText`, after `checkAttribute`, which has checked the value if it is a text. */
function checkedText(event: JsonObject, name: string): string {
  const value = event[name]
  return typeof value === 'string' ? value : attributeText(event, name)
}

/** `check`, which is not asked again about the text that it has accepted last. */
function unlessRepeated(check: (text: string) => boolean): (text: string) => boolean {
  let accepted: string | undefined
  return (text) => {
    if (text !== accepted && !check(text)) return false
    accepted = text
    return true
  }
}

/** Returns the time as it was spelled. */
function timestamp(value: Json | undefined): string {
  const spelled = text(value, '"time"', 64)
  if (!isTimestamp(spelled)) {
    throw new FormatError('bad-event', '"time" must be an RFC 3339 time such as 2026-01-31T12:00:00Z.')
  }
  return spelled
}
