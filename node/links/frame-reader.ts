/** Splits a byte stream into frames, each behind its length as u16. */

export const LENGTH_BYTES = 2
const FRAME_BYTES_MAX = LENGTH_BYTES + 65_535

export class FrameReader {
  /** Holds a frame that comes in pieces, as nearly all of a large block do. It is reused, which spares the garbage collector. */
  #buffer = new Uint8Array(LENGTH_BYTES)
  #filled = 0

  /**
   * Takes the next bytes, and passes on the frames that are whole now, with their length fields. A frame is valid only until
   * `take` returns. If `take` throws, no more are cut: 64 KiB of zeros are 32,768 frames.
   */
  read(chunk: Uint8Array, take: (frame: Uint8Array) => void): void {
    for (let at = 0; at < chunk.length; ) {
      const end = at + lengthAt(chunk, at, chunk.length)
      if (this.#filled === 0 && end <= chunk.length) {
        take(chunk.subarray(at, end))
        at = end
        continue
      }
      const part = chunk.subarray(at, at + this.#length - this.#filled)
      this.#append(part)
      at += part.length
      const length = this.#length
      if (this.#filled < length) continue
      this.#filled = 0
      take(this.#buffer.subarray(0, length))
    }
  }

  get #length(): number {
    return lengthAt(this.#buffer, 0, this.#filled)
  }

  /** The buffer grows with the bytes that have come, not with the length that a stranger claims. */
  #append(part: Uint8Array): void {
    const filled = this.#filled + part.length
    if (filled > this.#buffer.length) {
      const larger = new Uint8Array(Math.min(2 * filled, FRAME_BYTES_MAX))
      larger.set(this.#buffer)
      this.#buffer = larger
    }
    this.#buffer.set(part, this.#filled)
    this.#filled = filled
  }
}

/** The length of the frame at `at` with its length field; only that of the field if it is not complete before `end`. */
function lengthAt(bytes: Uint8Array, at: number, end: number): number {
  return LENGTH_BYTES + (at + LENGTH_BYTES > end ? 0 : 256 * bytes[at]! + bytes[at + 1]!)
}
