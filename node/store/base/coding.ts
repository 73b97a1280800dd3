/** What LevelDB's files and the index files have in common: keys, rows, and the merge of sorted rows. */
import type { CorruptFile } from './corrupt-file.ts'

/** Bytes as a Latin-1 string. Such strings compare as their bytes do, and can be the keys of a Map. */
export type Binary = string

export function toBinary(bytes: Uint8Array): Binary {
  // V8 keeps a short array on its heap, and would have to move it to provide its buffer.
  if (bytes.length <= 64) return Reflect.apply(String.fromCharCode, undefined, bytes)
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1')
}

export function fromBinary(text: Binary): Uint8Array {
  const bytes = new Uint8Array(text.length)
  if (text.length > 64) Buffer.from(bytes.buffer).write(text, 'latin1')
  else for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i)
  return bytes
}

/** One version of a record. Of two versions, the one with the higher sequence number is newer. */
export interface Row {
  readonly key: Binary
  readonly sequence: number
  /** Undefined for a deletion. */
  readonly value: Binary | undefined
}

/** The keys from `from` up to, but not including, `to`. */
export interface Span {
  readonly from: Binary
  readonly to: Binary
  readonly reverse: boolean
}

/** In tables and manifests, a key is followed by the kind of its row (1 byte) and its sequence number (7 bytes). */
export const TAG_BYTES = 8

/** Reads fields one after the other. Throws RangeError past the end. */
export class Fields {
  readonly #bytes: Buffer
  at: number

  constructor(bytes: Buffer, at = 0) {
    this.#bytes = bytes
    this.at = at
  }

  varint(): number {
    let value = 0
    for (let scale = 1; ; scale *= 128) {
      const byte = this.#bytes[this.at++]
      if (byte === undefined || (byte === 0 && scale > 1)) throw new RangeError('An integer is malformed.')
      value += (byte & 127) * scale
      if (byte < 128) return value
    }
  }

  /** The next `length` bytes. By default, their length precedes them. */
  binary(length = this.varint()): Binary {
    if (this.at + length > this.#bytes.length) throw new RangeError('A field is truncated.')
    this.at += length
    return this.#bytes.toString('latin1', this.at - length, this.at)
  }
}

/** The first position in [0, length) at which `holds` is true, or `length`. It must be true from there on. */
export function firstWhere(length: number, holds: (position: number) => boolean): number {
  let [low, high] = [0, length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if (holds(middle)) high = middle
    else low = middle + 1
  }
  return low
}

export interface Page {
  readonly records: readonly (readonly [key: Binary, value: Binary])[]
  /** What is left of the span. */
  readonly rest: Span | undefined
}

/** A page ends after this many keys, deleted ones included, or after this many bytes of values. */
const PAGE = { keys: 1_024, bytes: 262_144 }

export interface RecordReader {
  get(key: Binary): Binary | undefined
  page(span: Span, limit: number, onCorrupt: (error: CorruptFile) => void): Page
}

/** Merges sources that each have the rows of a span in its order. */
export function pageOf(sources: readonly Iterator<Row>[], span: Span, limit: number): Page {
  const heads = sources.map((source): Row | undefined => source.next().value)
  const records: [Binary, Binary][] = []
  for (let keys = 1, bytes = 0; ; keys++) {
    let next: Binary | undefined
    for (const head of heads) {
      if (head && (next === undefined || (span.reverse ? head.key > next : head.key < next))) next = head.key
    }
    if (next === undefined) return { records, rest: undefined }
    let newest: Row | undefined
    for (const [i, source] of sources.entries()) {
      for (; heads[i]?.key === next; heads[i] = source.next().value) newest = newer(newest, heads[i])
    }
    if (newest?.value !== undefined) records.push([next, newest.value])
    bytes += newest?.value?.length ?? 0
    if (records.length >= limit || keys >= PAGE.keys || bytes >= PAGE.bytes) {
      return { records, rest: span.reverse ? { ...span, to: next } : { ...span, from: `${next}\0` } }
    }
  }
}

export function newer(one: Row | undefined, other: Row | undefined): Row | undefined {
  return !one || (other && other.sequence > one.sequence) ? other : one
}
