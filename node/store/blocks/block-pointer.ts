/**
 * The record that stands in LevelDB for a block that is in a file. It says where each leaf is, and has a checksum for
 * each, so that one leaf can be read and trusted without the others.
 *
 * MARK ‖ block hash ‖ u8 length ‖ name of the file ‖ for each leaf: its end u32, its CRC-32 u32. A leaf is here what
 * the block has at its place: a length and bytes, or a tombstone.
 */
import { crc32 } from 'node:zlib'
import { concat, equalBytes, fromUtf8, utf8 } from '../../../src/bytes.ts'
import { decodeLeaves, leafEnds } from '../../../src/ledger/hole.ts'
import { BLOCK_ENTRIES_MAX, HASH_BYTES } from '../../../src/limits.ts'
import { leafHash } from '../../../src/merkle/hash.ts'

/** No block begins like this: it would be a tombstone for a leaf whose SHA-256 is this text. */
const MARK = utf8('\0\0this block has a file of its own')
const NAME_AT = MARK.length + HASH_BYTES + 1
const ROW_BYTES = 8

export interface BlockPointer {
  readonly file: string
  readonly blockHash: Uint8Array
  /** One row for each leaf. */
  readonly rows: Uint8Array
}

/** Where a leaf is in its file. */
export interface Piece {
  readonly start: number
  readonly end: number
  readonly checksum: number
}

/** Throws FormatError if `block` is none. */
export function pointerTo(file: string, block: Uint8Array): BlockPointer {
  const { leaves } = decodeLeaves(block, BLOCK_ENTRIES_MAX + 1)
  const rows = Buffer.alloc(leaves.length * ROW_BYTES)
  let start = 0
  for (const [place, end] of leafEnds(block, leaves).entries()) {
    rows.writeUInt32BE(end, place * ROW_BYTES)
    rows.writeUInt32BE(crc32(block.subarray(start, end)), place * ROW_BYTES + 4)
    start = end
  }
  return { file, blockHash: leafHash(leaves.at(-1)!), rows }
}

export function encodePointer({ file, blockHash, rows }: BlockPointer): Uint8Array {
  const name = utf8(file)
  return concat(MARK, blockHash, Uint8Array.of(name.length), name, rows)
}

export function isPointer(bytes: Uint8Array): boolean {
  return equalBytes(bytes.subarray(0, MARK.length), MARK)
}

/** Check the checksum of the record first. */
export function decodePointer(bytes: Uint8Array): BlockPointer {
  const rowsAt = NAME_AT + bytes[NAME_AT - 1]!
  return {
    file: fromUtf8(bytes.subarray(NAME_AT, rowsAt)),
    blockHash: bytes.subarray(MARK.length, NAME_AT - 1),
    rows: bytes.subarray(rowsAt),
  }
}

/** Undefined if the block has no leaf at `place`. */
export function pieceAt({ rows }: BlockPointer, place: number): Piece | undefined {
  const at = place * ROW_BYTES
  if (at >= rows.length) return undefined
  const view = new DataView(rows.buffer, rows.byteOffset, rows.length)
  const start = place === 0 ? 0 : view.getUint32(at - ROW_BYTES)
  return { start, end: view.getUint32(at), checksum: view.getUint32(at + 4) }
}

export function pieceSizes(pointer: BlockPointer): number[] {
  return Array.from({ length: pointer.rows.length / ROW_BYTES }, (_, place) => {
    const { start, end } = pieceAt(pointer, place)!
    return end - start
  })
}
