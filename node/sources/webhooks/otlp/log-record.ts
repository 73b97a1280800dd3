/** Turns a log record, in the form of OTLP's JSON, into an event's attributes and plain JSON. All functions throw FormatError. */
import { FormatError } from '../../../../src/errors.ts'
import { isObject, type Json, type JsonObject } from '../../../../src/json.ts'
import { known, textAt } from '../../../capture/members.ts'
import type { Happening } from '../../common/event.ts'
import { wordAt } from '../../common/fields.ts'
import { OTLP_LOG } from '../../common/log-records.evidence.ts'
import type { Message } from './protobuf.ts'

const DEPTH_MAX = 32
const VALUES = [
  'stringValue',
  'boolValue',
  'intValue',
  'doubleValue',
  'arrayValue',
  'kvlistValue',
  'bytesValue',
]
const RECORD_METADATA = [
  ...['timeUnixNano', 'observedTimeUnixNano', 'severityNumber', 'severityText'],
  ...['traceId', 'spanId', 'flags', 'droppedAttributesCount'],
]

/** Who has written a record. */
export interface Origin {
  readonly resource: JsonObject | undefined
  readonly scope: JsonObject | undefined
}

export function attributesOf({ attributes }: Message): JsonObject | undefined {
  return unlessEmpty(membersOf(attributes))
}

export function scopeOf(scope: Message): JsonObject | undefined {
  return unlessEmpty(
    known({ name: textOf(scope.name), version: textOf(scope.version), attributes: attributesOf(scope) }),
  )
}

export function logHappening(record: Message, origin: Origin, source: string): Happening {
  checkNames(record, ['body', 'attributes', 'eventName'], RECORD_METADATA)
  checkNames(messageOf(record.body), VALUES)
  const attributes = membersOf(record.attributes)
  const eventName = textOf(record.eventName)
  const word = wordAt({ name: eventName ?? attributes['event.name'] ?? null }, 'name')
  const service = ['service.namespace', 'service.name'].map((name) => origin.resource?.[name] ?? null)
  const [traceId, spanId] = [record.traceId, record.spanId].map((id) => textOf(id)?.toLowerCase())
  const observedTime = instantOf(record.observedTimeUnixNano)
  return {
    source,
    type: word === undefined ? OTLP_LOG : `${OTLP_LOG}.${word}`,
    subject: service.flatMap((part) => textAt({ part }, 'part') ?? []).join('/') || source,
    time: instantOf(record.timeUnixNano) ?? observedTime,
    traceparent: `00-${traceId}-${spanId}-0${Number(integerOf(record.flags ?? 0) & 1n)}`,
    data: known({
      body: plainValue(record.body) ?? undefined,
      attributes: unlessEmpty(attributes),
      severityText: textOf(record.severityText),
      severityNumber: severityOf(record.severityNumber),
      eventName,
      traceId,
      spanId,
      observedTime,
      ...origin,
    }),
  }
}

const malformed = (what: string): FormatError => new FormatError('bad-field', `OTLP demands ${what} here.`)
const isAbsent = (value: unknown): value is null | undefined => value === undefined || value === null
const unlessEmpty = (members: JsonObject): JsonObject | undefined =>
  Object.keys(members).length > 0 ? members : undefined

/**
 * OTLP demands that unknown members are ignored. But if a message has some and no `content`, they probably hold its content,
 * which must not be lost without a trace.
 * @param metadata its other known members
 */
export function checkNames(
  message: Message,
  content: readonly string[],
  metadata: readonly string[] = [],
): void {
  const names = Object.keys(message)
  if (names.some((name) => content.includes(name)) || names.every((name) => metadata.includes(name))) return
  throw new FormatError(
    'missing-field',
    `A message lacks "${content[0]}", and has members that OTLP does not define.`,
  )
}

export function messageOf(value: unknown): Message {
  if (isAbsent(value)) return {}
  if (isObject(value)) return value
  throw malformed('an object')
}

export function listOf(value: unknown): readonly unknown[] {
  if (isAbsent(value)) return []
  if (Array.isArray(value)) return value
  throw malformed('an array')
}

/** Protobuf does not tell an empty string from none. */
function textOf(value: unknown): string | undefined {
  if (isAbsent(value)) return undefined
  if (typeof value === 'string') return value.toWellFormed() || undefined
  throw malformed('a string')
}

function integerOf(value: unknown): bigint {
  if (Number.isSafeInteger(value) || (typeof value === 'string' && /^-?\d{1,20}$/.test(value)))
    return BigInt(value as number | string)
  throw malformed('an integer')
}

/** OTLP forbids the names of enum values, but some senders use them. */
function severityOf(value: unknown): Json | undefined {
  if (typeof value === 'string' && value.startsWith('SEVERITY_NUMBER_')) return textOf(value)
  return Number(integerOf(value ?? 0)) || undefined
}

/** RFC 3339 with nanoseconds. Zero means unknown. */
function instantOf(value: unknown): string | undefined {
  const ns = integerOf(value ?? 0)
  if (ns < 0n) throw malformed('a time after 1970')
  if (ns === 0n) return undefined
  const seconds = new Date(Number(ns / 1_000_000n)).toISOString().slice(0, 19)
  return `${seconds}.${String(ns % 1_000_000_000n).padStart(9, '0')}Z`
}

function membersOf(pairs: unknown, depth = 0): JsonObject {
  return Object.fromEntries(
    listOf(pairs)
      .map(messageOf)
      .map(({ key, value }) => [textOf(key) ?? '', plainValue(value, depth)]),
  )
}

/** Bytes become base64. Numbers that JSON's readers would change or refuse become strings. */
function plainValue(given: unknown, depth = 0): Json {
  if (depth > DEPTH_MAX) throw new FormatError('json-too-deep', `A value has more than ${DEPTH_MAX} levels.`)
  const { stringValue, bytesValue, boolValue, intValue, doubleValue, arrayValue, kvlistValue } =
    messageOf(given)
  if (!isAbsent(stringValue ?? bytesValue)) return textOf(stringValue ?? bytesValue) ?? ''
  if (typeof boolValue === 'boolean') return boolValue
  if (!isAbsent(boolValue)) throw malformed('true or false')
  if (!isAbsent(intValue)) {
    const integer = integerOf(intValue)
    return Number.isSafeInteger(Number(integer)) ? Number(integer) : String(integer)
  }
  if (!isAbsent(doubleValue)) {
    const spelled = typeof doubleValue === 'number' ? String(doubleValue) : textOf(doubleValue)
    if (Number.isFinite(Number(spelled))) return Number(spelled)
    if (spelled && /^(?:NaN|-?Infinity)$/.test(spelled)) return spelled
    throw malformed('a number')
  }
  if (!isAbsent(arrayValue))
    return listOf(messageOf(arrayValue).values).map((item) => plainValue(item, depth + 1))
  return isAbsent(kvlistValue) ? null : membersOf(messageOf(kvlistValue).values, depth + 1)
}
