/** The file `complete.json`, which turns a proof set into a proof of completeness (FORMATS.md, "Proofs of completeness"). */
import { fromBase64, toBase64 } from '../bytes.ts'
import { FormatError } from '../errors.ts'
import {
  array,
  canonicalJson,
  count,
  fields,
  formatInstant,
  instant,
  type Json,
  type JsonObject,
  object,
  parseCanonicalJson,
} from '../json.ts'
import { type EpochRecord, epochRecordFromJson, epochRecordToJson } from '../ledger/epoch-record.ts'
import { POSTING_BYTES, ROW_KEY_BYTES_MAX } from '../ledger/epoch-rows.ts'
import { HASH_BYTES, PROOF_SET_BYTES_MAX } from '../limits.ts'
import { QUESTIONS_MAX, type Question, questionFromJson } from './complete-question.ts'

export const COMPLETE_FILE = 'complete.json'
export const COMPLETE_BYTES_MAX = PROOF_SET_BYTES_MAX

/** A row at its position. Only a row that a question accepts has its postings; the others have their SHA-256. */
export type GivenRow = { readonly at: number; readonly key: Uint8Array } & (
  | { readonly postings: Uint8Array }
  | { readonly digest: Uint8Array }
)

/** Some rows of an epoch, with the hashes that lead from them to the record's root. */
export interface EpochProof {
  readonly record: EpochRecord
  readonly rows: readonly GivenRow[]
  /** Of the largest subtrees without a given row, from left to right. */
  readonly hashes: readonly Uint8Array[]
}

/** The entries that answer any of the questions, and were recorded from `from` until before `to` (ms since 1970). */
export interface Inquiry {
  readonly questions: readonly Question[]
  readonly from: number
  readonly to: number
}

/** The content of the file. Nothing in it is verified. */
export interface CompleteFile extends Inquiry {
  readonly epochs: readonly EpochProof[]
}

export function encodeCompleteFile({ questions, from, to, epochs }: CompleteFile): Uint8Array {
  return canonicalJson({
    questions: [...questions],
    from: formatInstant(from),
    to: formatInstant(to),
    epochs: epochs.map(epochProofToJson),
  })
}

/** Reads what `encodeCompleteFile` writes, and nothing else. Throws FormatError. */
export function decodeCompleteFile(bytes: Uint8Array): CompleteFile {
  const json = parseCanonicalJson(bytes, COMPLETE_BYTES_MAX)
  const file = fields(json, COMPLETE_FILE, ['epochs', 'from', 'questions', 'to'])
  const [from, to] = [instant(file.from, '"from"'), instant(file.to, '"to"')]
  if (from >= to) throw new FormatError('bad-field', '"from" must be earlier than "to".')
  return {
    questions: array(file.questions, '"questions"', 1, QUESTIONS_MAX).map(questionFromJson),
    from,
    to,
    epochs: array(file.epochs, '"epochs"', 1, COMPLETE_BYTES_MAX).map(epochProofFromJson),
  }
}

export function epochProofToJson({ record, rows, hashes }: EpochProof): JsonObject {
  const joined = new Uint8Array(HASH_BYTES * hashes.length)
  for (const [i, hash] of hashes.entries()) joined.set(hash, HASH_BYTES * i)
  return { record: epochRecordToJson(record), rows: rows.map(rowToJson), hashes: toBase64(joined) }
}

function rowToJson(row: GivenRow): JsonObject {
  const content = 'postings' in row ? { postings: toBase64(row.postings) } : { digest: toBase64(row.digest) }
  return { at: row.at, key: toBase64(row.key), ...(content as JsonObject) }
}

/** Throws FormatError. */
export function epochProofFromJson(value: Json | undefined): EpochProof {
  const epoch = fields(value, 'An epoch', ['hashes', 'record', 'rows'])
  const joined = bytesIn(epoch.hashes, '"hashes"', 0, COMPLETE_BYTES_MAX)
  if (joined.length % HASH_BYTES !== 0) throw new FormatError('bad-field', '"hashes" must be whole hashes.')
  return {
    record: epochRecordFromJson(epoch.record),
    rows: array(epoch.rows, '"rows"', 0, COMPLETE_BYTES_MAX).map(rowFromJson),
    hashes: Array.from({ length: joined.length / HASH_BYTES }, (_, i) =>
      joined.subarray(HASH_BYTES * i, HASH_BYTES * (i + 1)),
    ),
  }
}

function rowFromJson(value: Json): GivenRow {
  const hasPostings = Object.hasOwn(object(value, 'A row'), 'postings')
  const row = fields(value, 'A row', ['at', 'key', hasPostings ? 'postings' : 'digest'])
  const [at, key] = [count(row.at, '"at"'), bytesIn(row.key, '"key"', 1, ROW_KEY_BYTES_MAX)]
  if (!hasPostings) return { at, key, digest: bytesIn(row.digest, '"digest"', HASH_BYTES, HASH_BYTES) }
  const postings = bytesIn(row.postings, '"postings"', POSTING_BYTES, COMPLETE_BYTES_MAX)
  if (postings.length % POSTING_BYTES === 0) return { at, key, postings }
  throw new FormatError('bad-field', '"postings" must be whole postings.')
}

function bytesIn(value: Json | undefined, what: string, min: number, max: number): Uint8Array {
  const bytes = typeof value === 'string' ? fromBase64(value) : undefined
  if (bytes && bytes.length >= min && bytes.length <= max) return bytes
  throw new FormatError('bad-field', `${what} must be base64 of ${min} to ${max} bytes.`)
}
