/** The record of an epoch, and the payload of the leaf in which validators sign it (FORMATS.md, "Epochs"). */
import { equalBytes, toHex } from '../bytes.ts'
import { sha256 } from '../crypto/hash.ts'
import { FormatError } from '../errors.ts'
import {
  canonicalJson,
  count,
  fields,
  formatInstant,
  instant,
  type Json,
  type JsonObject,
  object,
  parseJson,
  text,
} from '../json.ts'
import { ENTRY_BYTES_MAX } from '../limits.ts'
import { ORIGIN_BYTES_MAX } from './names.ts'
import { hexHash } from './seal.ts'

/** The CloudEvents type in an epoch leaf. Only the payload type makes an epoch leaf; anybody can use this type. */
export const EPOCH_EVENT_TYPE = 'dev.quantum-audit-trail.epoch.v1'
export const EPOCH_SOURCE = '/epochs'

/** Times are those of block seals, in ms since 1970. Hashes are in hex. */
export interface EpochRecord {
  readonly number: number
  /** The hash of the previous record; zeros for number 0. */
  readonly previous: string
  /** How many earlier epochs began on the same UTC day. */
  readonly earlierToday: number
  /** The index of the epoch's first leaf, and of the first leaf after it. */
  readonly first: number
  readonly end: number
  /** The time of the last block before the epoch; null if the epoch begins with genesis. */
  readonly before: number | null
  /** The time of its first block. */
  readonly opened: number
  /** The time of the first block after it. */
  readonly after: number
  /** The number of rows, and their Merkle root. */
  readonly rows: number
  readonly root: string
}

const FIELDS = 'after before earlierToday end first number opened previous root rows'.split(' ')

export function epochRecordToJson(record: EpochRecord): JsonObject {
  const { after, before, earlierToday, end, first, number, opened, previous, root, rows } = record
  return {
    ...{ earlierToday, end, first, number, previous, root, rows },
    before: before === null ? null : formatInstant(before),
    opened: formatInstant(opened),
    after: formatInstant(after),
  }
}

/** Throws FormatError. */
export function epochRecordFromJson(value: Json | undefined): EpochRecord {
  const record = fields(value, 'The record of an epoch', FIELDS)
  return {
    number: count(record.number, '"number"'),
    previous: hexHash(record.previous, '"previous"'),
    earlierToday: count(record.earlierToday, '"earlierToday"'),
    first: count(record.first, '"first"'),
    end: count(record.end, '"end"'),
    before: record.before === null ? null : instant(record.before, '"before"'),
    opened: instant(record.opened, '"opened"'),
    after: instant(record.after, '"after"'),
    rows: count(record.rows, '"rows"'),
    root: hexHash(record.root, '"root"'),
  }
}

/** What the next record has as `previous`. */
export function epochRecordHash(record: EpochRecord): string {
  return toHex(sha256(canonicalJson(epochRecordToJson(record))))
}

/** The content of an epoch leaf. */
export interface EpochStatement {
  readonly ledger: string
  readonly record: EpochRecord
}

/** A CloudEvent, because mirrors of earlier releases take every unknown leaf for one. A record has one payload. */
export function encodeEpochPayload({ ledger, record }: EpochStatement): Uint8Array {
  return canonicalJson({
    specversion: '1.0',
    datacontenttype: 'application/json',
    type: EPOCH_EVENT_TYPE,
    source: EPOCH_SOURCE,
    id: String(record.number),
    subject: `epoch ${record.number}`,
    time: formatInstant(record.after),
    ledger,
    data: epochRecordToJson(record),
  })
}

/** Reads what `encodeEpochPayload` writes, and nothing else. Throws FormatError. */
export function decodeEpochPayload(payload: Uint8Array): EpochStatement {
  const event = object(parseJson(payload, ENTRY_BYTES_MAX), 'The payload of an epoch leaf')
  const statement = {
    ledger: text(event.ledger, '"ledger"', ORIGIN_BYTES_MAX),
    record: epochRecordFromJson(event.data),
  }
  if (equalBytes(encodeEpochPayload(statement), payload)) return statement
  throw new FormatError('bad-field', 'The payload of an epoch leaf does not match its record.')
}
