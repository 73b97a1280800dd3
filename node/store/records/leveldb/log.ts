/**
 * Reads a write-ahead log or a manifest (LevelDB's doc/log_format.md). Unlike LevelDB, it reports the records that it
 * skips, and it tells a corrupt length from a torn write.
 */
import { Fields, type Row } from '../../base/coding.ts'
import { checksum, findEnd } from './checksum.ts'

export interface Log {
  /** The intact records. */
  readonly records: readonly Buffer[]
  /** The offset of the first corrupt record. */
  readonly corruptAt: number | undefined
  /** Whether the log ends as it can after a crash: in the middle of a record, or with zeros. */
  readonly isTorn: boolean
}

const BLOCK_BYTES = 32_768
/** Checksum (4 bytes), length (2) and type (1). The checksum covers the type and the data, but not the length. */
const HEADER_BYTES = 7
/** A record that crosses the end of a block is split into fragments. */
const TYPE = { full: 1, first: 2, middle: 3, last: 4 }

export function readLog(bytes: Buffer): Log {
  const records: Buffer[] = []
  let fragments: Buffer[] | undefined
  let corruptAt: number | undefined
  for (let at = 0; at < bytes.length; ) {
    const blockEnd = endOfBlock(at)
    if (blockEnd - at < HEADER_BYTES) {
      if (!isZero(bytes.subarray(at, blockEnd))) corruptAt ??= at
      at = blockEnd
      continue
    }
    const end = endOfFragment(bytes, at)
    if (end === undefined) {
      if (isTornAt(bytes, at)) return { records, corruptAt, isTorn: true }
      corruptAt ??= at
      fragments = undefined
      at = nextFragment(bytes, at) ?? blockEnd
      continue
    }
    const type = bytes[at + 6]
    const begins = type === TYPE.full || type === TYPE.first
    if (begins === (fragments !== undefined)) corruptAt ??= at
    if (begins) fragments = []
    fragments?.push(bytes.subarray(at + HEADER_BYTES, end))
    if (fragments && (type === TYPE.full || type === TYPE.last)) {
      records.push(fragments.length === 1 ? fragments[0]! : Buffer.concat(fragments))
      fragments = undefined
    }
    at = end
  }
  return { records, corruptAt, isTorn: fragments !== undefined }
}

/** The rows of a record of a write-ahead log, which is one batch (LevelDB's db/write_batch.cc). */
export function* rowsOfBatch(record: Buffer): Generator<Row> {
  const first = Number(record.readBigUInt64LE(0))
  const fields = new Fields(record, 12)
  for (let sequence = first; fields.at < record.length; sequence++) {
    const hasValue = fields.varint() === 1
    yield { sequence, key: fields.binary(), value: hasValue ? fields.binary() : undefined }
  }
}

/** Undefined unless an intact fragment begins at `at`. */
function endOfFragment(bytes: Buffer, at: number): number | undefined {
  const type = bytes[at + 6] ?? 0
  if (type < TYPE.full || type > TYPE.last) return undefined
  const end = at + HEADER_BYTES + bytes.readUInt16LE(at + 4)
  if (end > Math.min(bytes.length, endOfBlock(at))) return undefined
  return checksum(bytes, at + 6, end) === bytes.readUInt32LE(at) ? end : undefined
}

/** The next intact fragment in the same block. */
function nextFragment(bytes: Buffer, after: number): number | undefined {
  const end = Math.min(bytes.length, endOfBlock(after))
  for (let at = after + 1; at < end; at++) if (endOfFragment(bytes, at) !== undefined) return at
  return undefined
}

/** Whether an interrupted write explains the unreadable fragment at `at`. */
function isTornAt(bytes: Buffer, at: number): boolean {
  // After a power failure, some file systems have the new size of a file without its new data.
  if (at + HEADER_BYTES > bytes.length || isZero(bytes.subarray(at))) return true
  const length = bytes.readUInt16LE(at + 4)
  const end = at + HEADER_BYTES + length
  if (end <= bytes.length || end > endOfBlock(at)) return false
  if (nextFragment(bytes, at) !== undefined) return false
  // The last fragment is complete if its checksum fits with another length. Lengths that differ in both bytes count only
  // at the end of the file, so that a torn write almost never fits by chance.
  const stored = bytes.readUInt32LE(at)
  const fits = (sum: number, otherEnd: number) => {
    const changed = (otherEnd - at - HEADER_BYTES) ^ length
    return sum === stored && (otherEnd === bytes.length || changed < 256 || changed % 256 === 0)
  }
  return findEnd(bytes, at + 6, fits) === undefined
}

function endOfBlock(at: number): number {
  return at - (at % BLOCK_BYTES) + BLOCK_BYTES
}

function isZero(bytes: Uint8Array): boolean {
  return bytes.every((byte) => byte === 0)
}
