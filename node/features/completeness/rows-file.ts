/**
 * The file with the rows of one epoch. A proof reads a few pages of it, and hashes a few dozen rows.
 *
 *   file    = pages of 8,192 bytes of content (fewer in the last), each followed by its u32 CRC-32, seeded with its number
 *   content = u32 version ‖ root ‖ offsets ‖ nodes ‖ rows
 *   offsets = for every 16th row, its u32 position in the content
 *   nodes   = the hashes of the perfect subtrees of 16 rows, then of 32 rows, and so on
 *   row     = u16 length of the key ‖ u32 length of the postings ‖ key ‖ postings
 *
 * The number of rows comes from the record in the ledger.
 */
import { crc32 } from 'node:zlib'
import { fromHex, toHex } from '../../../src/bytes.ts'
import { sha256 } from '../../../src/crypto/hash.ts'
import { FormatError } from '../../../src/errors.ts'
import type { OpenEpoch } from '../../../src/ledger/epoch.ts'
import type { EpochRecord } from '../../../src/ledger/epoch-record.ts'
import { type Row, type RowSource, rowHash } from '../../../src/ledger/epoch-rows.ts'
import { HASH_BYTES } from '../../../src/limits.ts'
import { Frontier, type OnNode } from '../../../src/merkle/frontier.ts'
import { splitPoint } from '../../../src/merkle/geometry.ts'
import { EMPTY_ROOT, nodeHash } from '../../../src/merkle/hash.ts'

const VERSION = 1
const HEAD_BYTES = 4 + HASH_BYTES
const ROW_HEAD_BYTES = 6
const PAGE_BYTES = 8_192
const CRC_BYTES = 4
const GROUP_LEVEL = 4
const GROUP_ROWS = 2 ** GROUP_LEVEL
/** Between two yields: a few ms. */
const STEP = { copied: 8_192, hashed: 512 }

/** Reads a part of a file. The result is shorter at its end. */
export type ReadAt = (position: number, length: number) => Uint8Array

export interface EncodedEpoch {
  readonly record: EpochRecord
  readonly file: Uint8Array
}

/** Ends an epoch before a block of the time `after`. It yields every few ms. */
export function* closeToFile(open: OpenEpoch, after: number): Generator<undefined, EncodedEpoch> {
  const levels: Uint8Array[][] = []
  const { record, rows } = yield* open.close(after, keepIn(levels))
  return { record, file: yield* encode(record, rows, levels) }
}

/** Hashes all rows of an untrusted file, and encodes them anew. Throws FormatError unless they are those of the record. */
export function* verifiedCopy(record: EpochRecord, file: Uint8Array): Generator<undefined, Uint8Array> {
  const source = new RowsFile(record, (position, length) => file.subarray(position, position + length))
  const [rows, levels, tree] = [[] as Row[], [] as Uint8Array[][], new Frontier()]
  const onNode = keepIn(levels)
  let bytes = 0
  for (let at = 0; at < record.rows; at++) {
    const row = { key: source.keyAt(at), postings: source.postingsAt(at) }
    // False offsets could name the same long row many times.
    bytes += row.key.length + row.postings.length
    if (bytes > file.length) throw corrupt(record, 'has rows that overlap')
    rows.push(row)
    tree.append(rowHash(row.key, sha256(row.postings)), onNode)
    if (at % STEP.hashed === 0) yield
  }
  if (toHex(tree.root()) !== record.root) throw corrupt(record, 'does not match the recorded root')
  return yield* encode(record, rows, levels)
}

function keepIn(levels: Uint8Array[][]): OnNode {
  return (level, _index, hash) => {
    if (level < GROUP_LEVEL) return
    levels[level - GROUP_LEVEL] ??= []
    levels[level - GROUP_LEVEL]!.push(hash)
  }
}

function* encode(
  { root }: EpochRecord,
  rows: readonly Row[],
  levels: readonly (readonly Uint8Array[])[],
): Generator<undefined, Uint8Array> {
  const nodes = levels.flat()
  let position = nodesAt(rows.length)
  const rowBytes = rows.reduce((sum, row) => sum + ROW_HEAD_BYTES + row.key.length + row.postings.length, 0)
  const content = Buffer.alloc(position + HASH_BYTES * nodes.length + rowBytes)
  const put = (bytes: Uint8Array): void => {
    content.set(bytes, position)
    position += bytes.length
  }
  content.set(fromHex(root), content.writeUInt32BE(VERSION))
  for (const node of nodes) put(node)
  for (const [at, { key, postings }] of rows.entries()) {
    if (at % GROUP_ROWS === 0) content.writeUInt32BE(position, HEAD_BYTES + (4 * at) / GROUP_ROWS)
    position = content.writeUInt32BE(postings.length, content.writeUInt16BE(key.length, position))
    put(key)
    put(postings)
    if (at % STEP.copied === 0) yield
  }
  const pages = Math.ceil(content.length / PAGE_BYTES)
  const file = Buffer.alloc(content.length + CRC_BYTES * pages)
  for (let number = 0; number < pages; number++) {
    const page = content.subarray(PAGE_BYTES * number, PAGE_BYTES * (number + 1))
    const start = (PAGE_BYTES + CRC_BYTES) * number
    file.writeUInt32BE(crc32(page, number), start + page.copy(file, start))
  }
  return file
}

function nodesAt(rows: number): number {
  return HEAD_BYTES + 4 * Math.ceil(rows / GROUP_ROWS)
}

interface RowPlace {
  readonly keyAt: number
  readonly postingsAt: number
  readonly end: number
}

/** The rows in a file. The constructor and all methods throw FormatError if what they read is corrupt. */
export class RowsFile implements RowSource {
  readonly size: number
  readonly #record: EpochRecord
  readonly #read: ReadAt
  readonly #pages = new Map<number, Buffer>()
  /** The rows that were found of the group that was used last, from its first row on. */
  #group: { readonly first: number; readonly places: RowPlace[] } | undefined

  constructor(record: EpochRecord, read: ReadAt) {
    this.size = record.rows
    this.#record = record
    this.#read = read
    const head = this.#bytes(0, HEAD_BYTES)
    if (head.readUInt32BE() !== VERSION || toHex(head.subarray(4)) !== record.root) {
      throw corrupt(record, 'has other rows than the recorded ones')
    }
  }

  keyAt(at: number): Uint8Array {
    const { keyAt, postingsAt } = this.#placeOf(at)
    return this.#bytes(keyAt, postingsAt)
  }

  postingsAt(at: number): Uint8Array {
    const { postingsAt, end } = this.#placeOf(at)
    return this.#bytes(postingsAt, end)
  }

  hashOf(start: number, end: number): Uint8Array {
    const count = end - start
    if (count === 0) return EMPTY_ROOT
    if (count === 1) return rowHash(this.keyAt(start), sha256(this.postingsAt(start)))
    const half = splitPoint(count)
    if (count < GROUP_ROWS || 2 * half !== count) {
      return nodeHash(this.hashOf(start, start + half), this.hashOf(start + half, end))
    }
    let node = start / count
    for (let width = GROUP_ROWS; width < count; width *= 2) node += Math.floor(this.size / width)
    const position = nodesAt(this.size) + HASH_BYTES * node
    return this.#bytes(position, position + HASH_BYTES)
  }

  /** Verifies the checksums of some rows. With row 0 it also verifies those of everything before the rows. */
  check(start: number, end: number): void {
    this.#bytes(start === 0 ? 0 : this.#placeOf(start).keyAt, this.#placeOf(end - 1).end)
  }

  #placeOf(wanted: number): RowPlace {
    const first = wanted - (wanted % GROUP_ROWS)
    if (this.#group?.first !== first) this.#group = { first, places: [this.#firstOfGroup(first)] }
    const { places } = this.#group
    while (first + places.length <= wanted) places.push(this.#rowAt(places.at(-1)!.end))
    return places[wanted - first]!
  }

  #firstOfGroup(at: number): RowPlace {
    const position = HEAD_BYTES + (4 * at) / GROUP_ROWS
    return this.#rowAt(this.#bytes(position, position + 4).readUInt32BE())
  }

  #rowAt(position: number): RowPlace {
    const keyAt = position + ROW_HEAD_BYTES
    // A search passes many rows, so their heads are read in place unless they span two pages.
    const offset = position % PAGE_BYTES
    const page = this.#page((position - offset) / PAGE_BYTES)
    const [head, at] =
      offset + ROW_HEAD_BYTES <= page.length ? [page, offset] : [this.#bytes(position, keyAt), 0]
    const postingsAt = keyAt + head.readUInt16BE(at)
    return { keyAt, postingsAt, end: postingsAt + head.readUInt32BE(at + 2) }
  }

  #bytes(start: number, end: number): Buffer {
    const parts: Buffer[] = []
    for (let position = start; position < end; ) {
      const offset = position % PAGE_BYTES
      const part = this.#page((position - offset) / PAGE_BYTES).subarray(offset, offset + end - position)
      if (part.length === 0) throw corrupt(this.#record, 'is too short')
      parts.push(part)
      position += part.length
    }
    return parts.length === 1 ? parts[0]! : Buffer.concat(parts)
  }

  #page(number: number): Buffer {
    const known = this.#pages.get(number)
    if (known) return known
    const { buffer, byteOffset, length } = this.#read(
      (PAGE_BYTES + CRC_BYTES) * number,
      PAGE_BYTES + CRC_BYTES,
    )
    const bytes = Buffer.from(buffer, byteOffset, length)
    const page = bytes.subarray(0, -CRC_BYTES)
    if (page.length === 0 || crc32(page, number) !== bytes.readUInt32BE(page.length)) {
      throw corrupt(this.#record, `has a wrong checksum in page ${number}`)
    }
    this.#pages.set(number, page)
    return page
  }
}

function corrupt({ number }: EpochRecord, fault: string): FormatError {
  return new FormatError('bad-field', `The file of epoch ${number} ${fault}.`, { epoch: number })
}
