/**
 * Compares events whose fields are encrypted (FORMATS.md section 4). Each encryption gives other bytes, so only the sender can
 * say that the values differ, by an attribute that nobody else can compute.
 */
import { isObject, type Json, type JsonObject } from '../json.ts'
import { sealedField } from './sealed.ts'

/** The extension attribute: a tag of the sender's secret, then a MAC of the values. */
export const SEAL_MAC = 'sealmac'
/** Hex digits of each half. */
export const SEAL_MAC_DIGITS = 16

/** Whether the same sender has encrypted other values. */
export function hasOtherValues({ [SEAL_MAC]: a }: JsonObject, { [SEAL_MAC]: b }: JsonObject): boolean {
  if (typeof a !== 'string' || typeof b !== 'string' || a === b) return false
  return a.slice(0, SEAL_MAC_DIGITS) === b.slice(0, SEAL_MAC_DIGITS)
}

/** What stays the same when an event is encrypted again. Of each encrypted field, that is the length. */
export function withoutCiphertexts(event: JsonObject): JsonObject {
  let hasAny = false
  const blank = (value: Json): Json => {
    if (Array.isArray(value)) return value.map(blank)
    if (!isObject(value)) return value
    const field = sealedField(value)
    if (!field) return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, blank(item)]))
    hasAny = true
    // Still an encrypted field, so that no clear value equals it.
    const zeros = '0'.repeat(field.key.length)
    return { $sealed: { key: zeros, commitment: zeros, ciphertext: String(field.ciphertext.length) } }
  }
  const data = blank(event.data ?? null)
  if (!hasAny) return event
  const { [SEAL_MAC]: _, ...rest } = event
  return { ...rest, data }
}
