/**
 * A segment: consecutive final blocks and their certificates, as one immutable object. Its head has the position and the hash
 * of everything else, so the hash of the head verifies any range. docs/internals/segments.md specifies the format.
 */
import { equalBytes, fromHex, toHex, utf8 } from '../../../../src/bytes.ts'
import { Reader } from '../../../../src/codec/reader.ts'
import { Writer } from '../../../../src/codec/writer.ts'
import { sha256 } from '../../../../src/crypto/hash.ts'
import { FormatError, invariant } from '../../../../src/errors.ts'
import type { Block } from '../../../../src/ledger/block.ts'
import { decodeLeaves, leafEnds } from '../../../../src/ledger/hole.ts'
import { BLOCK_BYTES_MAX, BLOCK_ENTRIES_MAX, HASH_BYTES, NOTE_BYTES_MAX } from '../../../../src/limits.ts'
import type { SegmentName } from './segment-name.ts'

const MAGIC = utf8('qat-segment/v1\n')
/** The magic and the length of the index. */
export const PREFIX_BYTES = MAGIC.length + 4
/** A larger segment would cost more to rewrite when it is pruned, and a smaller one more requests. */
export const SEGMENT_BYTES = 16 * 2 ** 20
export const SEGMENT_BYTES_MAX = 2 ** 26
export const SEGMENT_BLOCKS_MAX = 4_096
export const SEGMENT_LEAVES_MAX = 16_384
export const SEGMENT_CERTIFICATES_MAX = 4_096
const INDEX_BYTES_MAX = 2 ** 20
/** The end of the leaf in its block u32, whether it is a tombstone u8, its leaf hash. */
const ROW_BYTES = 5 + HASH_BYTES

/** A range of a segment, with the SHA-256 of its bytes. */
export interface Extent {
  readonly start: number
  readonly end: number
  readonly sha256: Uint8Array
}

export interface SegmentBlock extends Extent {
  readonly height: number
  readonly firstIndex: number
  /** The number of leaves, including the seal. */
  readonly leaves: number
  /** Read them with `leafAt`. */
  readonly rows: Uint8Array
}

export interface SegmentCertificate extends Extent {
  /** The tree size of its checkpoint. */
  readonly size: number
}

export interface SegmentLeaf {
  /** The range of the segment with the length and the bytes of the leaf, or with its tombstone. */
  readonly start: number
  readonly end: number
  readonly isTombstone: boolean
  readonly hash: Uint8Array
}

export interface SegmentHead {
  readonly name: SegmentName
  /** The hash of block 0, in hex. */
  readonly genesis: string
  readonly headBytes: number
  /** The length of the whole segment. */
  readonly bytes: number
  readonly blocks: readonly SegmentBlock[]
  readonly certificates: readonly SegmentCertificate[]
}

export interface Segment {
  readonly head: SegmentHead
  readonly bytes: Uint8Array
}

/** Builds a segment block by block, so that the caller can pause in between. */
export class SegmentWriter {
  readonly #genesis: string
  readonly #blocks: Uint8Array[] = []
  readonly #certificates: Uint8Array[] = []
  readonly #blockIndex: Uint8Array[] = []
  readonly #certificateIndex = new Writer()
  #first: Block['seal'] | undefined
  #lastId = ''
  #leaves = 0
  #bytes = 0

  constructor(genesis: string) {
    this.#genesis = genesis
  }

  /** The size of the blocks and certificates so far. */
  get bytes(): number {
    return this.#bytes
  }

  /** Whether the limits on the numbers of blocks and leaves allow a further block with this many leaves. */
  hasRoomFor(leaves: number): boolean {
    return this.#blocks.length < SEGMENT_BLOCKS_MAX && this.#leaves + leaves <= SEGMENT_LEAVES_MAX
  }

  addBlock(block: Block): void {
    const { bytes, leaves, leafHashes, holes, seal } = block
    invariant(!this.#first || toHex(seal.previous) === this.#lastId, 'A segment has consecutive blocks.')
    const rows = Buffer.alloc(leaves.length * ROW_BYTES)
    for (const [place, end] of leafEnds(bytes, decodeLeaves(bytes, leaves.length).leaves).entries()) {
      rows.writeUInt32BE(end, place * ROW_BYTES)
      rows[place * ROW_BYTES + 4] = holes?.has(place) ? 1 : 0
      rows.set(leafHashes[place]!, place * ROW_BYTES + 5)
    }
    this.#blockIndex.push(new Writer().bytes(sha256(bytes)).u16(leaves.length).bytes(rows).finish())
    this.#blocks.push(bytes)
    this.#first ??= seal
    this.#lastId = block.id
    this.#leaves += leaves.length
    this.#bytes += bytes.length
  }

  /** In ascending order of size. The tree must end with a block of the segment. */
  addCertificate(size: number, note: string): void {
    const bytes = utf8(note)
    this.#certificateIndex.u53(size).u32(bytes.length).bytes(sha256(bytes))
    this.#certificates.push(bytes)
    this.#bytes += bytes.length
  }

  /** Throws FormatError if a limit of the format is exceeded. */
  finish(): Segment {
    invariant(this.#first, 'A segment has a block.')
    const index = new Writer()
      .bytes(fromHex(this.#genesis, HASH_BYTES))
      .u53(this.#first.height)
      .u53(this.#first.firstIndex)
      .u16(this.#blocks.length)
      .bytes(Buffer.concat(this.#blockIndex))
      .u16(this.#certificates.length)
      .bytes(this.#certificateIndex.finish())
    const head = new Writer().bytes(MAGIC).blob(index.finish()).finish()
    return { head: decodeHead(head), bytes: Buffer.concat([head, ...this.#blocks, ...this.#certificates]) }
  }
}

/** The length of the head of a segment that begins with these bytes. Throws FormatError. */
export function headLength(start: Uint8Array): number {
  const reader = new Reader(start)
  if (!equalBytes(reader.bytes(MAGIC.length), MAGIC)) {
    throw new FormatError('bad-field', 'This is not a segment, or one of a later version.')
  }
  const length = reader.u32()
  if (length > INDEX_BYTES_MAX) throw new FormatError('too-large', 'The index of the segment is too large.')
  return PREFIX_BYTES + length
}

/** Decodes exactly the bytes of a head. Throws FormatError. */
export function decodeHead(bytes: Uint8Array): SegmentHead {
  const headBytes = headLength(bytes)
  if (bytes.length !== headBytes) throw malformed('its head has the wrong length')
  const reader = new Reader(bytes.subarray(PREFIX_BYTES))
  const genesis = toHex(reader.bytes(HASH_BYTES))
  const [first, firstIndex] = [reader.u53(), reader.u53()]
  let [end, size, tombstones] = [headBytes, firstIndex, 0]
  const sizes = new Set<number>()
  const blocks = Array.from({ length: reader.count(SEGMENT_BLOCKS_MAX) }, (_, i): SegmentBlock => {
    const [hash, leaves] = [reader.bytes(HASH_BYTES), reader.count(BLOCK_ENTRIES_MAX + 1)]
    const rows = reader.bytes(leaves * ROW_BYTES)
    const found = checkRows(rows)
    const block = { height: first + i, firstIndex: size, leaves, rows, sha256: hash, start: end }
    end += found.bytes
    size += leaves
    tombstones += found.tombstones
    sizes.add(size)
    return { ...block, end }
  })
  let certified = 0
  const certificates = Array.from({ length: reader.count(SEGMENT_CERTIFICATES_MAX) }, () => {
    const [at, length, start] = [reader.u53(), reader.u32(), end]
    if (at <= certified || !sizes.has(at)) throw malformed('a certificate is out of place')
    if (length === 0 || length > NOTE_BYTES_MAX) throw malformed('a certificate has an invalid length')
    certified = at
    end += length
    return { size: at, start, end, sha256: reader.bytes(HASH_BYTES) }
  })
  reader.end()
  if (blocks.length === 0) throw malformed('it has no block')
  if (size - firstIndex > SEGMENT_LEAVES_MAX || end > SEGMENT_BYTES_MAX) throw malformed('it is too large')
  const name = { first, last: first + blocks.length - 1, tombstones, hash: toHex(sha256(bytes)) }
  return { name, genesis, headBytes, bytes: end, blocks, certificates }
}

/** Undefined if the block has no leaf at `place`. */
export function leafAt({ rows, start, leaves }: SegmentBlock, place: number): SegmentLeaf | undefined {
  if (place < 0 || place >= leaves) return undefined
  const view = new DataView(rows.buffer, rows.byteOffset, rows.length)
  const at = place * ROW_BYTES
  return {
    start: start + (place === 0 ? 0 : view.getUint32(at - ROW_BYTES)),
    end: start + view.getUint32(at),
    isTombstone: rows[at + 4] === 1,
    hash: rows.subarray(at + 5, at + ROW_BYTES),
  }
}

/** The leaf hash of each leaf. That of the last one is the block hash. */
export function leafHashesAt(block: SegmentBlock): Uint8Array[] {
  return Array.from({ length: block.leaves }, (_, place) => leafAt(block, place)!.hash)
}

function checkRows(rows: Uint8Array): { bytes: number; tombstones: number } {
  const view = new DataView(rows.buffer, rows.byteOffset, rows.length)
  let [bytes, tombstones] = [0, 0]
  for (let at = 0; at < rows.length; at += ROW_BYTES) {
    const [end, flag] = [view.getUint32(at), rows[at + 4]!]
    if (end <= bytes + 2 || flag > 1) throw malformed('the row of a leaf is invalid')
    bytes = end
    tombstones += flag
  }
  if (bytes === 0 || bytes > BLOCK_BYTES_MAX) throw malformed('a block has an invalid length')
  return { bytes, tombstones }
}

function malformed(why: string): FormatError {
  return new FormatError('bad-field', `The segment is malformed: ${why}.`)
}
