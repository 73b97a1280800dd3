/**
 * Reads a segment by ranges, and verifies each against the hash in the segment's name. That shows only that the bytes are
 * what the writer of the name meant. A reader of somebody else's archive must still verify the blocks against a certificate.
 */
import { equalBytes, fromUtf8 } from '../../../../src/bytes.ts'
import { sha256 } from '../../../../src/crypto/hash.ts'
import { errorMessage, QatError } from '../../../../src/errors.ts'
import { leafHash } from '../../../../src/merkle/hash.ts'
import type { BlobStore } from '../../../blob/blob-store.ts'
import {
  decodeHead,
  type Extent,
  headLength,
  leafAt,
  type SegmentBlock,
  type SegmentCertificate,
  type SegmentHead,
} from './segment.ts'
import { type SegmentName, segmentPath } from './segment-name.ts'

/** Most heads are smaller, and then take one request. */
const FIRST_READ_BYTES = 65_536
const LENGTH_BYTES = 2

/** The archive has responded, but not with the segment. */
export class SegmentError extends QatError<'segment-missing' | 'segment-corrupt'> {}

type Ranges = Pick<BlobStore, 'name' | 'readRange'>

/** All methods throw SegmentError, or the OperationError of an archive that does not respond. */
export class SegmentReader {
  readonly head: SegmentHead
  readonly #archive: Ranges

  /** @param head as `open` or the writer has returned it */
  constructor(archive: Ranges, head: SegmentHead) {
    this.#archive = archive
    this.head = head
  }

  /** @param headBytes the length of the head, if it is known */
  static async open(
    archive: Ranges,
    name: SegmentName,
    headBytes = FIRST_READ_BYTES,
  ): Promise<SegmentReader> {
    const decode = <T>(work: () => T): T => {
      try {
        return work()
      } catch (error) {
        throw corrupt(archive, name, errorMessage(error))
      }
    }
    let bytes = await rangeOf(archive, name, 0, headBytes)
    const length = decode(() => headLength(bytes))
    if (length > bytes.length) bytes = await rangeOf(archive, name, 0, length)
    // A copy, so that the head does not keep the rest of the response in memory.
    const head = decode(() => decodeHead(new Uint8Array(bytes.subarray(0, length))))
    if (segmentPath(head.name) !== segmentPath(name)) {
      throw corrupt(archive, name, 'Its head does not match its name.')
    }
    return new SegmentReader(archive, head)
  }

  /** The row of the block at `height`. Throws RangeError if the segment does not have it. */
  blockAt(height: number): SegmentBlock {
    const block = this.head.blocks[height - this.head.name.first]
    if (!block) throw new RangeError(`The segment has no block ${height}.`)
    return block
  }

  /** The bytes of the blocks from height `first` to `last`, in one request. By default, all of them. */
  blocks(first = this.head.name.first, last = this.head.name.last): Promise<Uint8Array[]> {
    return this.#extents(Array.from({ length: last - first + 1 }, (_, i) => this.blockAt(first + i)))
  }

  /** What a block has at `place`: the length and the bytes of a leaf, or a tombstone. */
  async piece(height: number, place: number): Promise<Uint8Array> {
    const block = this.blockAt(height)
    const leaf = leafAt(block, place)
    if (!leaf) throw new RangeError(`Block ${height} has no leaf ${place}.`)
    // Only the hash of the block covers all fields of a tombstone.
    if (leaf.isTombstone) {
      const [bytes] = await this.#extents([block])
      return bytes!.subarray(leaf.start - block.start, leaf.end - block.start)
    }
    const bytes = await rangeOf(this.#archive, this.head.name, leaf.start, leaf.end)
    const content = bytes.subarray(LENGTH_BYTES)
    if (bytes[0]! * 256 + bytes[1]! !== content.length || !equalBytes(leafHash(content), leaf.hash)) {
      throw corrupt(this.#archive, this.head.name, `Leaf ${block.firstIndex + place} has the wrong hash.`)
    }
    return bytes
  }

  /** Consecutive certificates of the segment, in one request. By default, all of them. */
  async certificates(
    rows: readonly SegmentCertificate[] = this.head.certificates,
  ): Promise<{ size: number; note: string }[]> {
    return (await this.#extents(rows)).map((bytes, i) => ({ size: rows[i]!.size, note: fromUtf8(bytes) }))
  }

  async #extents(extents: readonly Extent[]): Promise<Uint8Array[]> {
    if (extents.length === 0) return []
    const from = extents[0]!.start
    const all = await rangeOf(this.#archive, this.head.name, from, extents.at(-1)!.end)
    return extents.map(({ start, end, sha256: expected }) => {
      const bytes = all.subarray(start - from, end - from)
      if (equalBytes(sha256(bytes), expected)) return bytes
      throw corrupt(this.#archive, this.head.name, `Bytes ${start} to ${end - 1} have the wrong hash.`)
    })
  }
}

async function rangeOf(archive: Ranges, name: SegmentName, start: number, end: number): Promise<Uint8Array> {
  const bytes = await archive.readRange(segmentPath(name), start, end)
  if (bytes) return bytes
  throw new SegmentError('segment-missing', `${describe(archive, name)} is missing.`, factsOf(name))
}

function corrupt(archive: Ranges, name: SegmentName, why: string): SegmentError {
  return new SegmentError('segment-corrupt', `${describe(archive, name)} is corrupt. ${why}`, factsOf(name))
}

function describe(archive: Ranges, { first, last }: SegmentName): string {
  return `The segment with blocks ${first} to ${last} in ${archive.name}`
}

function factsOf(name: SegmentName): Record<string, unknown> {
  return { segment: segmentPath(name) }
}
