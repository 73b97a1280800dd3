/** Reads the JSON text of one record for a mapping, with every digit of its numbers. No message quotes the text. */
import { FormatError } from '../../../src/errors.ts'
import { parseExactJson } from '../../../src/exact-json.ts'
import { isObject, type Json, type JsonObject } from '../../../src/json.ts'
import { JSON_DEPTH_MAX } from '../../../src/limits.ts'
import { isUnfinished, jsonFault } from '../../platform/json-fault.ts'
import { eventOfRecord, type MappedRecord, type Mapping } from './mapping.ts'

/** Encrypted, it still fits into an entry. */
const EVENT_BYTES_MAX = 24_000
const CAUSES: Readonly<Record<string, string>> = {
  'json-duplicate-key': 'has the same name twice in one object',
  'json-too-deep': `is nested more than ${JSON_DEPTH_MAX} levels deep`,
  'bad-utf8': 'has a text that is not valid Unicode',
  'bad-field': 'has a number that is out of range',
}

/** Throws FormatError. The caller bounds the length. */
export function parseRecord(text: string): Json {
  try {
    return parseExactJson(text, Number.MAX_SAFE_INTEGER)
  } catch (error) {
    if (!(error instanceof FormatError)) throw error
    const fault = jsonFault(text)?.replace(/: ".*/s, '')
    if (fault === undefined)
      throw new FormatError(error.code, `The record ${CAUSES[error.code] ?? 'is invalid'}.`)
    const place = text.includes('\n') ? fault : fault.replace('line 1, ', '')
    const hint = 'Look there for a comment, a trailing comma, NaN or other text without double quotes.'
    throw new FormatError(
      'json-syntax',
      `The record is not valid JSON at ${place}.${isUnfinished(text) ? '' : ` ${hint}`}`,
    )
  }
}

/**
 * Like `eventOfRecord`, with the digest by which the ledger knows the whole record. Throws FormatError.
 * @param sha256 in hex
 */
export function mapRecord(record: Json, sha256: string, mapping: Mapping, source: string): MappedRecord {
  if (!isObject(record)) throw new FormatError('bad-field', 'The record is not a JSON object.')
  const { event, ...rest } = eventOfRecord(record, mapping, source, sha256.slice(0, 32))
  if (Buffer.byteLength(JSON.stringify(event)) > EVENT_BYTES_MAX)
    throw new FormatError(
      'too-large',
      `The mapped fields exceed ${EVENT_BYTES_MAX} bytes. Map fewer of them.`,
    )
  return { event: { ...event, data: { ...(event.data as JsonObject), sha256 } }, ...rest }
}
