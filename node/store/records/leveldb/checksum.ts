/** The checksum in LevelDB's files: a masked CRC-32C (RFC 3720, appendix B.4). node:zlib has only CRC-32. */

const POLYNOMIAL = 0x82f63b78
const MASK_DELTA = 0xa282ead8
const START = -1

/** Eight tables of 256 entries, to process eight bytes in one step. */
const TABLES = new Int32Array(8 * 256)
for (let byte = 0; byte < 256; byte++) {
  let crc = byte
  for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ POLYNOMIAL : crc >>> 1
  TABLES[byte] = crc
}
for (let i = 256; i < TABLES.length; i++) TABLES[i] = step(TABLES[i - 256]!, 0)

/** The checksum of the bytes from `start` up to `end`. */
export function checksum(bytes: Uint8Array, start: number, end: number): number {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  const tables = TABLES
  let crc = START
  let at = start
  for (; at + 8 <= end; at += 8) {
    const low = crc ^ view.getInt32(at, true)
    const high = view.getInt32(at + 4, true)
    crc =
      tables[1792 + (low & 255)]! ^
      tables[1536 + ((low >>> 8) & 255)]! ^
      tables[1280 + ((low >>> 16) & 255)]! ^
      tables[1024 + (low >>> 24)]! ^
      tables[768 + (high & 255)]! ^
      tables[512 + ((high >>> 8) & 255)]! ^
      tables[256 + ((high >>> 16) & 255)]! ^
      tables[high >>> 24]!
  }
  for (; at < end; at++) crc = step(crc, bytes[at]!)
  return masked(crc)
}

/**
 * The first `end` at which `matches` accepts the checksum of the bytes from `start` up to it. This finds the end of data
 * whose stored length is corrupt.
 */
export function findEnd(
  bytes: Uint8Array,
  start: number,
  matches: (sum: number, end: number) => boolean,
): number | undefined {
  let crc = START
  for (let at = start; at < bytes.length; at++) {
    crc = step(crc, bytes[at]!)
    if (matches(masked(crc), at + 1)) return at + 1
  }
  return undefined
}

function step(crc: number, byte: number): number {
  return TABLES[(crc ^ byte) & 255]! ^ (crc >>> 8)
}

function masked(state: number): number {
  const crc = ~state
  return (((crc >>> 15) | (crc << 17)) + MASK_DELTA) >>> 0
}
