/**
 * Pages of index records, and their merge. A record is: length of the key u8, length of the value u16, key, value. The
 * records of a page are sorted by key. An empty value is a tombstone, since every real value ends with a checksum.
 */
import type { Binary, Row } from '../base/coding.ts'

export const HEADER_BYTES = 3
/** A page ends with the first record that reaches this size. */
const PAGE_BYTES = 4_096
const RECORD_BYTES_MAX = HEADER_BYTES + 255 + 65_535

export function endOfKey(page: Buffer, at: number): number {
  return at + HEADER_BYTES + page[at]!
}

export function endOfRecord(page: Buffer, at: number): number {
  return endOfKey(page, at) + page[at + 1]! * 256 + page[at + 2]!
}

export function keyAt(page: Buffer, at: number): Binary {
  return page.toString('latin1', at + HEADER_BYTES, endOfKey(page, at))
}

export function valueAt(page: Buffer, at: number): Binary | undefined {
  return page.toString('latin1', endOfKey(page, at), endOfRecord(page, at)) || undefined
}

/** The position of the first record whose key is at least `key`, or the length of the page. */
export function seek(page: Buffer, key: Binary): number {
  let at = 0
  for (; at < page.length; at = endOfRecord(page, at)) {
    const length = page[at]!
    let i = 0
    while (i < length && i < key.length && page[at + HEADER_BYTES + i] === key.charCodeAt(i)) i++
    if (i === key.length || (i < length && page[at + HEADER_BYTES + i]! > key.charCodeAt(i))) break
  }
  return at
}

/** One page of any size with these records, in their order. */
export function pack(rows: Iterable<Pick<Row, 'key' | 'value'>>): Buffer {
  let text = ''
  for (const { key, value = '' } of rows) {
    if (value.length > 65_535) throw new RangeError('The value of an index record is too long.')
    text += String.fromCharCode(key.length, value.length >>> 8, value.length & 255) + key + value
  }
  return Buffer.from(text, 'latin1')
}

export function* unpack(page: Buffer): Generator<Pick<Row, 'key' | 'value'>> {
  for (let at = 0; at < page.length; at = endOfRecord(page, at)) {
    yield { key: keyAt(page, at), value: valueAt(page, at) }
  }
}

/**
 * Merges sorted sources into pages of the usual size, without tombstones. Of several records with one key, that of the
 * last source counts. A page is valid only until the next one is requested.
 */
export function* merge(sources: readonly Iterable<Buffer>[]): Generator<Buffer> {
  let cursors = sources.map((pages) => new Cursor(pages)).filter((cursor) => cursor.advance())
  const page = Buffer.allocUnsafe(PAGE_BYTES + RECORD_BYTES_MAX)
  let size = 0
  while (cursors.length > 0) {
    let least = cursors[0]!
    let isOutdated = false
    for (let i = 1; i < cursors.length; i++) {
      const order = cursors[i]!.compare(least)
      if (order < 0) least = cursors[i]!
      if (order <= 0) isOutdated = order === 0
    }
    const { bytes, at, end } = least
    if (!isOutdated && end > endOfKey(bytes, at)) for (let i = at; i < end; i++) page[size++] = bytes[i]!
    if (!least.advance()) cursors = cursors.filter((cursor) => cursor !== least)
    if (size < PAGE_BYTES) continue
    yield page.subarray(0, size)
    size = 0
  }
  if (size > 0) yield page.subarray(0, size)
}

class Cursor {
  readonly #pages: Iterator<Buffer>
  bytes: Buffer = Buffer.alloc(0)
  at = 0
  end = 0
  /** The first six bytes of the key. Keys begin with a hash, so these decide nearly all comparisons. */
  #prefix = 0

  constructor(pages: Iterable<Buffer>) {
    this.#pages = pages[Symbol.iterator]()
  }

  /** Returns false at the end. */
  advance(): boolean {
    this.at = this.end
    while (this.at >= this.bytes.length) {
      const { done, value } = this.#pages.next()
      if (done) return false
      this.bytes = value
      this.at = 0
    }
    this.end = endOfRecord(this.bytes, this.at)
    this.#prefix = this.bytes.readUIntBE(this.at + HEADER_BYTES, 6)
    return true
  }

  compare(other: Cursor): number {
    if (this.#prefix !== other.#prefix) return this.#prefix < other.#prefix ? -1 : 1
    const [start, end] = [other.at + HEADER_BYTES, endOfKey(other.bytes, other.at)]
    return this.bytes.compare(other.bytes, start, end, this.at + HEADER_BYTES, endOfKey(this.bytes, this.at))
  }
}
