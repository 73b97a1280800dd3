/**
 * The records of a store: small state in LevelDB. The CRC-32 of key ‖ value follows every value, so a read detects flipped
 * bits, a shortened value, and a value under the wrong key. The checksum protects against failing disks; signatures protect
 * against attackers.
 */
import { crc32 } from 'node:zlib'
import { toHex } from '../../../src/bytes.ts'
import { crc32 as shortCrc32 } from '../../../src/crc.ts'
import { corruption, type StoreError } from '../base/store-error.ts'
import type { Kv, KvRange, KvWrite, Reads } from './kv.ts'

export const CHECKSUM_BYTES = 4
/** With its checksum, such a value stays in V8's heap. */
const SHORT_VALUE_BYTES_MAX = 60

/** Reads throw StoreError `store-damaged` for a value with a wrong checksum. */
export interface CheckedReads extends Reads {
  /** Includes the keys of corrupt values. */
  keys(range: KvRange): AsyncIterable<Uint8Array>
}

export interface Records extends Kv, CheckedReads {
  /** The values as they are stored, with their checksums. */
  readonly unchecked: Kv
  /** While it is set, every write fails with this error. */
  refusal?: StoreError | undefined
}

/** Close and reopen `raw` through the result. */
export function checkedKv(raw: Kv): Records {
  const records: Records = {
    ...checkedReads(raw),
    unchecked: raw,
    write: (batch, sync) =>
      records.refusal ? Promise.reject(records.refusal) : raw.write(sealBatch(batch), sync),
    ...(raw.compact && { compact: (range) => raw.compact!(range) }),
    ...(raw.verifyFiles && { verifyFiles: () => raw.verifyFiles!() }),
    free: () => raw.free(),
    reopen: () => raw.reopen(),
    close: () => raw.close(),
  }
  return records
}

export function checkedReads(raw: Reads): CheckedReads {
  return {
    async get(key) {
      const stored = await raw.get(key)
      return stored && openValue(key, stored)
    },
    getMany: async (keys) =>
      (await raw.getMany(keys)).map((stored, i) => stored && openValue(keys[i]!, stored)),
    async findFirst(keys) {
      const found = await raw.findFirst(keys)
      return found && [found[0], openValue(keys[found[0]]!, found[1])]
    },
    hasMany: (keys) => raw.hasMany(keys),
    async *range(range) {
      for await (const [key, value] of raw.range(range)) yield [key, openValue(key, value)]
    },
    async *keys(range) {
      for await (const [key] of raw.range(range)) yield key
    },
  }
}

/** The bytes on the disk for `value` under `key`. */
export function sealValue(key: Uint8Array, value: Uint8Array): Uint8Array {
  if (value.length > SHORT_VALUE_BYTES_MAX) return sealBatch([{ key, value }])[0]!.value!
  const sealed = new Uint8Array(value.length + CHECKSUM_BYTES)
  sealed.set(value)
  const sum = shortCrc32(value, shortCrc32(key))
  for (let i = 0; i < CHECKSUM_BYTES; i++) sealed[value.length + i] = sum >>> (24 - 8 * i)
  return sealed
}

/**
 * The batch as it is on the disk, in one piece of memory: key ‖ value ‖ checksum for each write. LevelDB takes a third
 * of the time for such a batch, and each checksum is one pass over key and value.
 */
function sealBatch(batch: readonly KvWrite[]): KvWrite[] {
  let size = 0
  for (const { key, value } of batch) size += key.length + (value ? value.length + CHECKSUM_BYTES : 0)
  const bytes = new Uint8Array(Buffer.allocUnsafeSlow(size).buffer)
  const view = new DataView(bytes.buffer)
  let at = 0
  return batch.map(({ key, value }) => {
    const start = at
    bytes.set(key, start)
    const middle = start + key.length
    at = middle
    if (value === undefined) return { key: bytes.subarray(start, middle) }
    bytes.set(value, middle)
    const end = middle + value.length
    view.setUint32(end, crc32(bytes.subarray(start, end)))
    at = end + CHECKSUM_BYTES
    return { key: bytes.subarray(start, middle), value: bytes.subarray(middle, at) }
  })
}

/** The value in `stored`. Throws StoreError `store-damaged` unless it was written under this key. */
export function openValue(key: Uint8Array, stored: Uint8Array): Uint8Array {
  const end = stored.length - CHECKSUM_BYTES
  if (end < 0) throw badValue(key)
  const value = stored.subarray(0, end)
  const expected = new DataView(stored.buffer, stored.byteOffset + end).getUint32(0)
  if (checksum(key, value) !== expected) throw badValue(key)
  return value
}

function checksum(key: Uint8Array, value: Uint8Array): number {
  return crc32(value, crc32(key))
}

function badValue(key: Uint8Array): StoreError {
  return corruption('A record of the store is corrupt: its checksum is wrong.', { key: toHex(key) })
}
