/** Splits a byte stream into frames, each behind its length as u16. */
import { concat } from '../../src/bytes.ts'

export const LENGTH_BYTES = 2

export class FrameReader {
  /** What has come of the next frame. */
  #parts: Uint8Array[] = []
  #bytes = 0

  /**
   * Takes the next bytes, and passes on the frames that are whole now, with their length fields. If `take` throws, no more
   * are cut: 64 KiB of zeros are 32,768 frames.
   */
  read(chunk: Uint8Array, take: (frame: Uint8Array) => void): void {
    this.#parts.push(chunk)
    this.#bytes += chunk.length
    while (this.#bytes >= LENGTH_BYTES) {
      // Joined at most twice for each frame: to read its length, and once all of it is there.
      if (this.#parts[0]!.length < LENGTH_BYTES) this.#join()
      const [high, low] = this.#parts[0]!
      const length = LENGTH_BYTES + 256 * high! + low!
      if (this.#bytes < length) break
      if (this.#parts[0]!.length < length) this.#join()
      const bytes = this.#parts[0]!
      this.#bytes -= length
      if (bytes.length > length) this.#parts[0] = bytes.subarray(length)
      else this.#parts.shift()
      take(bytes.subarray(0, length))
    }
  }

  #join(): void {
    this.#parts = [concat(...this.#parts)]
  }
}
