/** Logs by OTLP/HTTP, in JSON or protobuf: https://opentelemetry.io/docs/specs/otlp/#otlphttp. */
import { FormatError } from '../../../../src/errors.ts'
import { ENTRY_BYTES_MAX } from '../../../../src/limits.ts'
import { eventOf } from '../../common/event.ts'
import { readObject } from '../../common/fields.ts'
import { otlpEvidence } from '../../common/log-records.evidence.ts'
import type { Connector, Delivery, Protocol } from '../delivery/connector.ts'
import { BODY_BYTES_MAX } from '../delivery/encoding.ts'
import { BadRecord, bytesOf, checkRecordCount, type Mapped } from '../delivery/records.ts'
import { attributesOf, checkNames, listOf, logHappening, messageOf, scopeOf } from './log-record.ts'
import {
  decodeMessage,
  encodePartialSuccess,
  encodeStatus,
  type Message,
  type MessageName,
} from './protobuf.ts'

const [PROTOBUF, JSON_TYPE] = ['application/x-protobuf', 'application/json']
const isProtobuf = (contentType = ''): boolean => /^application\/(?:x-)?protobuf\b/i.test(contentType)

const protocol: Protocol = {
  path: '/v1/logs',
  accept(contentType, [first, ...others]) {
    const rejected = others.length + 1
    const errorMessage = `The ledger has only the digests of these records. The first: ${first}`
    if (isProtobuf(contentType))
      return { status: 200, type: PROTOBUF, body: first ? encodePartialSuccess(rejected, errorMessage) : '' }
    const partialSuccess = first && { rejectedLogRecords: String(rejected), errorMessage }
    return { status: 200, type: JSON_TYPE, body: JSON.stringify({ partialSuccess }) }
  },
  refuse: (contentType, message) =>
    isProtobuf(contentType)
      ? { type: PROTOBUF, body: encodeStatus(message) }
      : { type: JSON_TYPE, body: JSON.stringify({ message }) },
}

export const otlp: Connector = {
  title: 'OpenTelemetry logs (OTLP/HTTP)',
  verify: [{ kind: 'shared-secret', in: 'authorization' }],
  isVerbatim: true,
  evidence: otlpEvidence,
  protocol,
  map(delivery) {
    const { headers, body } = delivery
    const request = isProtobuf(headers['content-type'])
      ? decodeMessage('Request', body)
      : readObject(body, parseJson)
    // Unknown members must be ignored, but a shipper that sends plain JSON must not lose its logs without a trace.
    if (request.resourceLogs === undefined && Object.keys(request).length > 0)
      return [new BadRecord(body, new FormatError('missing-field', 'The request lacks "resourceLogs".'))]
    return eventsOf(request, delivery)
  },
}

/**
 * An id is the digest of the request and the position of the record in it. So a retry repeats the ids, and equal records keep
 * different ones.
 */
function eventsOf(request: Message, { digest, source }: Delivery): Mapped[] {
  const mapped: Mapped[] = []
  /** Each event repeats its resource, so the events can be much larger than the request. */
  let length = 0
  const checkLimits = () => {
    checkRecordCount(mapped.length)
    if (length > BODY_BYTES_MAX)
      throw new FormatError('too-large', `The events exceed ${BODY_BYTES_MAX} bytes. Send smaller batches.`)
  }
  const forEach = (parts: unknown, read: (part: unknown) => void) => {
    for (const part of listOf(parts)) {
      try {
        read(part)
      } catch (error) {
        // A request with too many records is refused, so that its sender can split it.
        if (!(error instanceof FormatError) || 'recordsMax' in error.facts) throw error
        checkLimits()
        mapped.push(new BadRecord(bytesOf(part), error, `${digest}-${mapped.length}`))
      }
      checkLimits()
    }
  }
  forEach(request.resourceLogs, (resourceLogs) => {
    const ofResource = open('ResourceLogs', resourceLogs)
    checkNames(ofResource, ['scopeLogs'], ['resource', 'schemaUrl'])
    const { resource, scopeLogs } = ofResource
    const attributes = once(() => attributesOf(openSmall('Resource', resource)))
    forEach(scopeLogs, (each) => {
      const ofScope = open('ScopeLogs', each)
      checkNames(ofScope, ['logRecords'], ['scope', 'schemaUrl'])
      const { scope, logRecords } = ofScope
      const about = once(() => scopeOf(openSmall('Scope', scope)))
      forEach(logRecords, (record) => {
        const origin = { resource: attributes(), scope: about() }
        const happening = logHappening(openSmall('LogRecord', record), origin, source)
        const event = eventOf({ digest }, { ...happening, id: `${digest.slice(0, 32)}-${mapped.length}` })
        const { length: own } = JSON.stringify(event)
        length += Math.min(own, ENTRY_BYTES_MAX)
        if (own > ENTRY_BYTES_MAX) throw tooLarge()
        mapped.push(event)
      })
    })
  })
  return mapped
}

/** Many records share a resource. If it is bad, each of them fails for it without reading it again. */
function once<T>(read: () => T): () => T {
  try {
    const value = read()
    if (JSON.stringify([value]).length > ENTRY_BYTES_MAX) throw tooLarge()
    return () => value
  } catch (error) {
    return () => {
      throw error
    }
  }
}

const tooLarge = (): FormatError => new FormatError('too-large', 'The record does not fit into an entry.')

function open(name: MessageName, part: unknown): Message {
  return part instanceof Uint8Array ? decodeMessage(name, part) : messageOf(part)
}

/** For the parts that go into an entry. A larger one is not worth decoding. */
function openSmall(name: MessageName, part: unknown): Message {
  if (part instanceof Uint8Array && part.length > ENTRY_BYTES_MAX) throw tooLarge()
  return open(name, part)
}

/** 64-bit integers may be JSON numbers, which a double would round. */
function parseJson(text: string): unknown {
  if (!/:\s*-?\d{16}/.test(text)) return JSON.parse(text)
  return JSON.parse(text, (_name, value: unknown, context?: { readonly source?: string }) =>
    Number.isInteger(value) && !Number.isSafeInteger(value) ? context?.source : value,
  )
}
