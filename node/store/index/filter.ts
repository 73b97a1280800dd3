/**
 * A blocked Bloom filter (Putze, Sanders and Singler, 2007): all bits of a key are in one cache line. About 0.03 % of
 * absent keys pass it. Each of them costs a read, which blocks the node if the page is not cached.
 */

const LINE_BYTES = 64
const BITS_PER_KEY = 20
const PROBES = 7
const FACTOR = 0x9e3779b1

/** Chooses the line, and the bits in it. */
export interface KeyHash {
  readonly line: number
  readonly bits: number
}

/** An index key has a part of a SHA-256 after its first byte. Keys of the same attribute value differ in their end. */
export function hashOf(bytes: Buffer, start: number, end: number): KeyHash {
  const tail = Math.imul(bytes.readInt32BE(end - 4) ^ bytes[start]!, FACTOR)
  return {
    line: (bytes.readInt32LE(start + 1) ^ tail) >>> 2,
    bits: bytes.readInt32LE(start + 5) ^ (tail >>> 9),
  }
}

export function emptyFilter(keys: number): Buffer {
  return Buffer.alloc(LINE_BYTES * Math.max(1, Math.ceil((keys * BITS_PER_KEY) / (8 * LINE_BYTES))))
}

export function addTo(filter: Buffer, { line, bits }: KeyHash): void {
  const start = (line % (filter.length / LINE_BYTES)) * LINE_BYTES
  for (let i = 0, state = bits; i < PROBES; i++) {
    state = Math.imul(state + 1, FACTOR)
    filter[start + (state >>> 26)]! |= 1 << ((state >>> 23) & 7)
  }
}

export function mayContain(filter: Buffer, { line, bits }: KeyHash): boolean {
  const start = (line % (filter.length / LINE_BYTES)) * LINE_BYTES
  for (let i = 0, state = bits; i < PROBES; i++) {
    state = Math.imul(state + 1, FACTOR)
    if ((filter[start + (state >>> 26)]! & (1 << ((state >>> 23) & 7))) === 0) return false
  }
  return true
}
