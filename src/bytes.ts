/**
 * Conversions between bytes and text or numbers. They are strict: each value has exactly one valid encoding, and
 * all others are rejected with a FormatError.
 */
import { bytesToHex, hexToBytes } from '@noble/hashes/utils.js'
import { FormatError } from './errors.ts'

export { fromBase64, fromBase64Url, toBase64, toBase64Url } from './base64.ts'

const encoder = new TextEncoder()
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** V8 keeps arrays up to this length in its own heap, where they cost a tenth of what TextEncoder makes. */
const SHORT_BYTES_MAX = 64

const HEX_DIGITS = '0123456789abcdef'

/** Encodes in lower-case hex. */
export function toHex(bytes: Uint8Array): string {
  if (!(bytes instanceof Uint8Array) || bytes.length > SHORT_BYTES_MAX) return bytesToHex(bytes)
  // Hashes are the keys of maps. noble would append pair by pair, which leaves a chain of thirty strings for each.
  const codes = new Array<number>(2 * bytes.length)
  for (let i = 0; i < bytes.length; i++) {
    codes[2 * i] = HEX_DIGITS.charCodeAt(bytes[i]! >> 4)
    codes[2 * i + 1] = HEX_DIGITS.charCodeAt(bytes[i]! & 15)
  }
  return String.fromCharCode(...codes)
}

export function utf8(text: string): Uint8Array {
  if (text.length > SHORT_BYTES_MAX) return encoder.encode(text)
  const bytes = new Uint8Array(text.length)
  for (let i = 0; i < bytes.length; i++) {
    const code = text.charCodeAt(i)
    if (code > 0x7f) return encoder.encode(text)
    bytes[i] = code
  }
  return bytes
}

/**
 * Is the text longer than `max` bytes in UTF-8? A text of n UTF-16 units has n to 3n bytes, so few texts must be
 * encoded.
 */
export function exceedsUtf8(text: string, max: number): boolean {
  return text.length > max || (3 * text.length > max && utf8(text).length > max)
}

export function fromUtf8(bytes: Uint8Array): string {
  try {
    return decoder.decode(bytes)
  } catch {
    throw new FormatError('bad-utf8', 'The text is not valid UTF-8.')
  }
}

/** Decodes lower-case hex. `bytes`, if given, is the required length. */
export function fromHex(text: string, bytes?: number): Uint8Array {
  if (!/^(?:[0-9a-f]{2})*$/.test(text)) throw new FormatError('bad-hex', 'Expected lower-case hex digits.')
  if (bytes !== undefined && text.length !== 2 * bytes) {
    throw new FormatError('bad-hex', `Expected ${2 * bytes} hex digits, got ${text.length}.`)
  }
  return hexToBytes(text)
}

export function concat(...parts: readonly Uint8Array[]): Uint8Array {
  let length = 0
  for (const part of parts) length += part.length
  const whole = new Uint8Array(length)
  let at = 0
  for (const part of parts) {
    whole.set(part, at)
    at += part.length
  }
  return whole
}

/** Runs in constant time for a given length. Lengths are not secret. */
export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false
  let difference = 0
  for (let i = 0; i < a.length; i++) difference |= a[i]! ^ b[i]!
  return difference === 0
}

/** Parses a decimal whole number up to 2^53 − 1, without sign or leading zeros. Throws FormatError bad-integer. */
export function parseDecimal(text: string): number {
  const value = /^(?:0|[1-9][0-9]{0,15})$/.test(text) ? Number(text) : Number.NaN
  if (!Number.isSafeInteger(value)) {
    throw new FormatError(
      'bad-integer',
      'Expected a decimal number from 0 to 2^53 - 1 without leading zeros.',
    )
  }
  return value
}

/** Encodes a whole number from 0 to 2^53 − 1 in eight big-endian bytes. Throws FormatError bad-integer. */
export function u64(value: number): Uint8Array {
  if (!Number.isSafeInteger(value) || value < 0) {
    throw new FormatError('bad-integer', 'Expected a whole number from 0 to 2^53 - 1.', { value })
  }
  const out = new Uint8Array(8)
  for (let rest = value, i = 7; rest > 0; rest = Math.floor(rest / 256)) out[i--] = rest % 256
  return out
}

/** Decodes eight big-endian bytes at `offset`. Throws FormatError truncated, or bad-integer above 2^53 − 1. */
export function fromU64(bytes: Uint8Array, offset = 0): number {
  if (bytes.length < offset + 8) throw new FormatError('truncated', 'Expected eight more bytes.')
  let value = 0
  for (let i = offset; i < offset + 8; i++) value = value * 256 + bytes[i]!
  if (!Number.isSafeInteger(value)) throw new FormatError('bad-integer', 'The number exceeds 2^53 - 1.')
  return value
}
