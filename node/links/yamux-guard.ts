/**
 * Bounds the memory that a peer can make yamux hold, and counts the work that it asks for. Yamux collects a data frame of
 * any length and in any number of pieces before it checks anything. So this class follows the headers in the stream
 * (https://github.com/hashicorp/yamux/blob/master/spec.md, "Framing").
 */
import { Uint8ArrayList } from 'uint8arraylist'
import { QkdError } from './key-provider.ts'

const HEADER_BYTES = 12
const TYPE_AT = 1
const FLAGS_AT = 2
const LENGTH_AT = 8
const TYPE_DATA = 0
const FLAG_SYN = 1
/** The largest window that our yamux gives. */
export const DATA_BYTES_MAX = 16 * 1024 * 1024
/** Yamux keeps an object for each piece. */
export const RECORDS_PER_FRAME_MAX = 4_096
/** A frame that opens a stream, or asks for a ping, counts as so many. */
export const FRAMES_PER_SYN = 100
/** A stream keeps the whole record alive of which it holds a part. So it gets a copy of a part below this share. */
const COPIED_SHARE = 1 / 8

export interface Checked {
  /** The same bytes, for yamux. */
  readonly content: Uint8ArrayList
  /** The work that they ask for, in frames. At least 1, because a record costs something, too. */
  readonly frames: number
}

export class YamuxGuard {
  readonly #header = new DataView(new ArrayBuffer(HEADER_BYTES))
  /** Of the present frame: bytes of its header that have come, bytes of its data that have not, and its records. */
  #headerBytes = 0
  #dataLeft = 0
  #records = 0

  /** Takes the content of the next record. Throws QkdError `record`; the link must end then. */
  check(record: Uint8Array): Checked {
    if (++this.#records > RECORDS_PER_FRAME_MAX && this.#headerBytes + this.#dataLeft > 0)
      throw new QkdError('record', 'The peer sends a frame in too many pieces. The link is closed.')
    const content = new Uint8ArrayList()
    let frames = 0
    let passed = 0
    for (let at = 0; at < record.length; ) {
      if (this.#dataLeft === 0) {
        frames += this.#readHeader(record[at++]!)
        continue
      }
      const bytes = Math.min(this.#dataLeft, record.length - at)
      if (bytes < COPIED_SHARE * record.length) {
        if (passed < at) content.append(record.subarray(passed, at))
        content.append(new Uint8Array(record.subarray(at, at + bytes)))
        passed = at + bytes
      }
      this.#dataLeft -= bytes
      at += bytes
    }
    if (passed < record.length) content.append(record.subarray(passed))
    return { content, frames: Math.max(1, frames) }
  }

  /** Takes a byte of a header. Returns what its frame counts as, or 0 while the header is not whole. */
  #readHeader(byte: number): number {
    if (this.#headerBytes === 0) this.#records = 1
    this.#header.setUint8(this.#headerBytes++, byte)
    if (this.#headerBytes < HEADER_BYTES) return 0
    this.#headerBytes = 0
    if (this.#header.getUint8(TYPE_AT) === TYPE_DATA) this.#dataLeft = this.#header.getUint32(LENGTH_AT)
    if (this.#dataLeft > DATA_BYTES_MAX)
      throw new QkdError('record', 'The peer sends a frame that no window has room for. The link is closed.')
    return this.#header.getUint16(FLAGS_AT) & FLAG_SYN ? FRAMES_PER_SYN : 1
  }
}
