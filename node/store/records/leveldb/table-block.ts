/** The blocks of a table: sorted entries, and Bloom filters (LevelDB's doc/table_format.md). Verify a block first. */
import { type Binary, Fields, firstWhere, type Row, TAG_BYTES } from '../../base/coding.ts'

/** Calls `visit` with each key and the position of its value, until it returns true. */
export function visitEntries(
  block: Buffer,
  visit: (key: Binary, start: number, end: number) => unknown,
  from = 0,
): void {
  const end = restartsAt(block)
  const fields = new Fields(block, from)
  let key = ''
  while (fields.at < end) {
    const shared = fields.varint()
    const own = fields.varint()
    const length = fields.varint()
    key = key.slice(0, shared) + fields.binary(own)
    if (visit(key, fields.at, fields.at + length) === true) return
    fields.at += length
  }
}

/** The rows of a data block in a range of keys: ascending by key, and the newest version of each key first. */
export function rowsOf(block: Buffer, from: Binary, isPast: (key: Binary) => boolean): Row[] {
  const rows: Row[] = []
  const visit = (tagged: Binary, start: number, end: number) => {
    const key = tagged.slice(0, -TAG_BYTES)
    if (key < from) return false
    if (isPast(key)) return true
    let sequence = 0
    for (let at = tagged.length - 1; at > key.length; at--) sequence = sequence * 256 + tagged.charCodeAt(at)
    const isDeletion = tagged.charCodeAt(key.length) === 0
    rows.push({ key, sequence, value: isDeletion ? undefined : block.toString('latin1', start, end) })
    return false
  }
  visitEntries(block, visit, restartBefore(block, from))
  return rows
}

/** A block ends with the offsets of the entries that share no prefix with their predecessor, and with their number. */
function restartsAt(block: Buffer): number {
  return block.length - 4 - 4 * block.readUInt32LE(block.length - 4)
}

function restartBefore(block: Buffer, key: Binary): number {
  const list = restartsAt(block)
  const offset = (position: number) => block.readUInt32LE(list + 4 * position)
  const isAtOrPast = (position: number) => {
    const fields = new Fields(block, offset(position + 1))
    fields.varint()
    const length = fields.varint()
    fields.varint()
    return fields.binary(length - TAG_BYTES) >= key
  }
  return offset(firstWhere((block.length - 4 - list) / 4 - 1, isAtOrPast))
}

/** The hash of a key in Bloom filters (LevelDB's util/hash.cc). */
export function filterHash(key: Binary): number {
  const factor = 0xc6a4a793
  let hash = 0xbc9f1d34 ^ Math.imul(key.length, factor)
  for (let at = 0; at < key.length; at += 4) {
    const count = Math.min(4, key.length - at)
    let word = 0
    for (let i = 0; i < count; i++) word |= key.charCodeAt(at + i) << (8 * i)
    hash = Math.imul(hash + word, factor)
    hash ^= hash >>> (count === 4 ? 16 : 24)
  }
  return hash >>> 0
}

/** False if the data block at `offset` has no key with this hash (LevelDB's table/filter_block.cc, util/bloom.cc). */
export function mayContain(filters: Buffer, offset: number, hash: number): boolean {
  const slot = filters.readUInt32LE(filters.length - 5) + 4 * (offset >>> filters[filters.length - 1]!)
  const start = filters.readUInt32LE(slot)
  const last = filters.readUInt32LE(slot + 4) - 1
  const bits = 8 * (last - start)
  const delta = (hash >>> 17) | (hash << 15)
  for (let left = filters[last]!, probe = hash; left > 0; left--, probe = (probe + delta) >>> 0) {
    const bit = probe % bits
    if ((filters[start + (bit >>> 3)]! & (1 << (bit & 7))) === 0) return false
  }
  return true
}
