/** A cyclic redundancy check of 32 bits, for browsers, which lack node:zlib, and for a few bytes, where it is faster. */

/** The checksum of ZIP archives (ISO 3309). Its second argument is the checksum of the bytes before. */
export const crc32 = checksumBy(0xedb88320)

/** @param polynomial with its bits reversed */
function checksumBy(polynomial: number): (bytes: Uint8Array, before?: number) => number {
  const table = Uint32Array.from({ length: 256 }, (_, byte) => {
    let crc = byte
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ polynomial : crc >>> 1
    return crc
  })
  return (bytes, before = 0) => {
    let crc = ~before
    for (let i = 0; i < bytes.length; i++) crc = table[(crc ^ bytes[i]!) & 255]! ^ (crc >>> 8)
    return (crc ^ 0xffffffff) >>> 0
  }
}
