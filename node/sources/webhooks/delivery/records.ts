/** Reads the records of a delivery one by one, so that a bad record does not affect its neighbours. */
import { hash } from 'node:crypto'
import { FormatError } from '../../../../src/errors.ts'
import { isObject, type JsonObject } from '../../../../src/json.ts'
import { at } from '../../../capture/members.ts'

/** Records of one delivery. The OpenTelemetry Collector sends batches of 8,192 by default. */
export const RECORDS_MAX = 10_000

/** A record from which a connector cannot make an event. The ledger gets its digest instead. */
export class BadRecord {
  /** SHA-256 of the record, in hex. */
  readonly sha256: string
  readonly error: FormatError
  /** Keeps equal records apart, if the sender means them to be different ones. */
  readonly place: string | undefined

  constructor(record: Uint8Array | string, error: FormatError, place?: string) {
    this.place = place
    this.sha256 = hash('sha256', record, 'hex')
    this.error = error
  }
}

/** A record whose event lacks some of the fields that its mapping names. */
export class PartialRecord {
  readonly event: JsonObject
  readonly error: FormatError

  constructor(event: JsonObject, error: FormatError) {
    this.event = event
    this.error = error
  }
}

export type Mapped = JsonObject | PartialRecord | BadRecord

/** The event of one record, or a BadRecord if `read` throws FormatError. */
export function readRecord<T>(record: Uint8Array | string, read: () => T): T | BadRecord {
  try {
    return read()
  } catch (error) {
    if (error instanceof FormatError) return new BadRecord(record, error)
    throw error
  }
}

/** Throws FormatError `too-large`. */
export function checkRecordCount(count: number, max = RECORDS_MAX): void {
  if (count > max)
    throw new FormatError('too-large', `Send at most ${max} records in one request.`, { recordsMax: max })
}

/**
 * One event for each item of the list at `path`. Without any item, `read` gets an empty object, so that the delivery is still
 * recorded. Throws FormatError if there are too many.
 * @param read gets the position among the objects of the list, on which the ids of recorded events depend
 */
export function mapItems(
  body: JsonObject,
  path: string,
  read: (item: JsonObject, position: number) => JsonObject,
): Mapped[] {
  const list = at(body, path)
  if (!Array.isArray(list) || list.length === 0) return [read({}, 0)]
  checkRecordCount(list.length)
  let position = 0
  return list.map((item) => {
    try {
      if (isObject(item)) return read(item, position++)
      throw new FormatError('bad-field', `An item of "${path}" is not an object.`)
    } catch (error) {
      if (error instanceof FormatError) return new BadRecord(bytesOf(item), error)
      throw error
    }
  })
}

/** A record as it came, or as compact JSON if it was parsed with the whole body. Throws FormatError. */
export function bytesOf(item: unknown): Uint8Array | string {
  if (item instanceof Uint8Array) return item
  try {
    return JSON.stringify(item)
  } catch (cause) {
    throw new FormatError('json-too-deep', 'The body is nested too deeply.', {}, { cause })
  }
}
