/**
 * Bounds what a peer can make yamux do. Yamux collects a data frame of any length and in any number of pieces before it
 * checks anything, and it handles meaningless frames as fast as they come. So this class follows the headers in the
 * stream (https://github.com/hashicorp/yamux/blob/master/spec.md, "Framing").
 */
import { QkdError } from './key-provider.ts'

const HEADER_BYTES = 12
const TYPE_AT = 1
const LENGTH_AT = 8
const TYPE_DATA = 0
/** The largest window that our yamux gives. */
export const DATA_BYTES_MAX = 16 * 1024 * 1024
/** Yamux keeps an object for each piece. */
export const RECORDS_PER_FRAME_MAX = 4_096
/** Ten times what a link carries under full load. A pause of a second earns as many. */
export const FRAMES_PER_SECOND = 50_000

export class YamuxGuard {
  readonly #header = new DataView(new ArrayBuffer(HEADER_BYTES))
  /** Of the present frame: bytes of its header that have come, bytes of its data that have not, and its records. */
  #headerBytes = 0
  #dataLeft = 0
  #records = 0
  /** When the peer has earned all frames that it has sent. */
  #earnedAtMs = Number.NEGATIVE_INFINITY

  /**
   * Takes the content of the next record. Throws QkdError `record`; the link must end then.
   * @returns for how many ms nothing more should be read from the peer; 0 if it is within its rate
   */
  check(content: Uint8Array, nowMs: number): number {
    // A record costs something, even if no frame begins in it.
    const frames = Math.max(1, this.#countFrames(content))
    this.#earnedAtMs = Math.max(this.#earnedAtMs, nowMs - 1_000) + (1_000 * frames) / FRAMES_PER_SECOND
    return Math.max(0, this.#earnedAtMs - nowMs)
  }

  #countFrames(content: Uint8Array): number {
    if (++this.#records > RECORDS_PER_FRAME_MAX && this.#headerBytes + this.#dataLeft > 0)
      throw new QkdError('record', 'The peer sends a frame in too many pieces. The link is closed.')
    let frames = 0
    for (let at = 0; at < content.length; ) {
      if (this.#dataLeft > 0) {
        const bytes = Math.min(this.#dataLeft, content.length - at)
        this.#dataLeft -= bytes
        at += bytes
        continue
      }
      if (this.#headerBytes === 0) {
        frames++
        this.#records = 1
      }
      this.#header.setUint8(this.#headerBytes++, content[at++]!)
      if (this.#headerBytes === HEADER_BYTES) this.#endHeader()
    }
    return frames
  }

  #endHeader(): void {
    this.#headerBytes = 0
    if (this.#header.getUint8(TYPE_AT) !== TYPE_DATA) return
    this.#dataLeft = this.#header.getUint32(LENGTH_AT)
    if (this.#dataLeft > DATA_BYTES_MAX)
      throw new QkdError('record', 'The peer sends a frame that no window has room for. The link is closed.')
  }
}
