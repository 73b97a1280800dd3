/**
 * The layout of frames in a stream: the length of the rest as an unsigned varint, one byte for the kind, and the content.
 * libp2p's `lpStream` reads the same layout, but throws and catches an exception each time that it finds its buffer empty.
 */
import { FRAME_BYTES_MAX } from './frames.ts'

/** Enough for FRAME_BYTES_MAX. */
const LENGTH_BYTES_MAX = 4

/** What goes before a content of `bytes` bytes. */
export function frameHead(kind: number, bytes: number): Uint8Array {
  const head: number[] = []
  let rest = bytes + 1
  for (; rest >= 0x80; rest >>>= 7) head.push((rest & 0x7f) | 0x80)
  return Uint8Array.of(...head, rest, kind)
}

/** Cuts the bytes of one stream into frames. */
export class FrameCutter {
  /** The length of the next frame, as far as its bytes have come. */
  #length = 0
  #lengthBytes = 0
  /** The frame whose length is known, and how much of it is there. */
  #frame: Uint8Array | undefined
  #filled = 0

  /**
   * Takes the next bytes. Returns the frames that are whole now, each in memory of its own and without its length. Returns
   * undefined if a length is too large or has needless bytes: the stream cannot be read any further then.
   */
  cut(pieces: Iterable<Uint8Array>): Uint8Array[] | undefined {
    const frames: Uint8Array[] = []
    for (const piece of pieces) {
      for (let at = 0; at < piece.length; ) {
        if (this.#frame) {
          const part = piece.subarray(at, at + this.#frame.length - this.#filled)
          this.#frame.set(part, this.#filled)
          this.#filled += part.length
          at += part.length
        } else if (!this.#readLength(piece[at++]!)) return undefined
        if (this.#frame?.length !== this.#filled) continue
        frames.push(this.#frame)
        this.#frame = undefined
      }
    }
    return frames
  }

  /** Takes a byte of a length. False if the length is invalid. */
  #readLength(byte: number): boolean {
    this.#length |= (byte & 0x7f) << (7 * this.#lengthBytes++)
    if (byte >= 0x80) return this.#lengthBytes < LENGTH_BYTES_MAX
    if (this.#length > FRAME_BYTES_MAX || (byte === 0 && this.#lengthBytes > 1)) return false
    this.#frame = new Uint8Array(this.#length)
    this.#filled = this.#length = this.#lengthBytes = 0
    return true
  }
}
