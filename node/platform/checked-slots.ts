/**
 * Checksums for the slots of a file of keys (key-file.ts). Without one, a changed key would pass for an erased one. Earlier
 * releases wrote none.
 */
import { hash } from 'node:crypto'
import { crc32 } from 'node:zlib'
import { concat, equalBytes } from '../../src/bytes.ts'
import { SLOT_BYTES } from './key-file.ts'

export const KEY_BYTES = 32
const CHECKSUM_BYTES = 16
const CRC_AT = SLOT_BYTES - 4

type SlotState = 'intact' | 'unchecked' | 'corrupt'

/** The whole slot for a key. Zero it after use. */
export function checkedSlot(key: Uint8Array): Uint8Array {
  const checksum = hash('sha256', key, 'buffer').subarray(0, CHECKSUM_BYTES)
  return concat(key, checksum, new Uint8Array(SLOT_BYTES - KEY_BYTES - CHECKSUM_BYTES))
}

/** For a slot that is not empty. It is `unchecked` if an earlier release wrote it. */
export function slotState(slot: Uint8Array): SlotState {
  const key = slot.subarray(0, KEY_BYTES)
  const expected = checkedSlot(key)
  const isIntact = equalBytes(slot, expected)
  expected.fill(0)
  if (isIntact) return 'intact'
  return isRandom(key) && slot.subarray(KEY_BYTES).every((byte) => byte === 0) ? 'unchecked' : 'corrupt'
}

/**
 * The key of a corrupt slot if one byte has changed, which the 128 bits of the checksum determine. Returns `erased` if the
 * slot was empty, and undefined if more has changed.
 */
export function recoverKey(slot: Uint8Array): Uint8Array | 'erased' | undefined {
  if (countNonzero(slot) <= 1) return 'erased'
  const key = slot.slice(0, KEY_BYTES)
  const differences = () => {
    const expected = checkedSlot(key)
    const count = countNonzero(expected.map((byte, at) => byte ^ slot[at]!))
    expected.fill(0)
    return count
  }
  if (differences() <= 1) return key
  for (let at = 0; at < KEY_BYTES; at++) {
    for (let byte = 0; byte < 256; byte++) {
      key[at] = byte
      if (differences() <= 1) return key
    }
    key[at] = slot[at]!
  }
  key.fill(0)
  return undefined
}

/** The whole slot for an encrypted record, with a CRC-32 at its end, which can be checked without the record's key. */
export function checkedRecord(record: Uint8Array): Uint8Array {
  const slot = new Uint8Array(SLOT_BYTES)
  slot.set(record)
  new DataView(slot.buffer).setUint32(CRC_AT, crc32(slot.subarray(0, CRC_AT)))
  return slot
}

/** As `slotState`, for a slot of `checkedRecord`. */
export function recordState(slot: Uint8Array): SlotState {
  if (equalBytes(slot, checkedRecord(slot.subarray(0, CRC_AT)))) return 'intact'
  return isRandom(slot) && countNonzero(slot.subarray(CRC_AT)) === 0 ? 'unchecked' : 'corrupt'
}

/** An erased slot with a changed byte is almost all zeros, which no random key is. */
function isRandom(bytes: Uint8Array): boolean {
  return countNonzero(bytes) > KEY_BYTES / 2
}

function countNonzero(bytes: Uint8Array): number {
  return bytes.reduce((count, byte) => count + Math.sign(byte), 0)
}
