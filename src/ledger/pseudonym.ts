/**
 * Pseudonyms: the subject of an event about a person (FORMATS.md section 14). The salt is only in the erasure key store, so
 * that the erasure also ends the link between the person and the events.
 */
import { concat, fromHex, toHex, utf8 } from '../bytes.ts'
import { sha256 } from '../crypto/hash.ts'
import { FormatError } from '../errors.ts'
import { fields, type Json, text } from '../json.ts'
import { ATTRIBUTE_BYTES_MAX } from '../limits.ts'

/** Also the label with which a salt is wrapped for readers. */
export const PSEUDONYM_LABEL = 'quantum-audit-trail/pseudonym/v1'
export const PSEUDONYM_SALT_BYTES = 32
/** Pads a list of wrapped salts, so that its length does not show whether a person is known. */
export const PADDING_SALT = '00'.repeat(PSEUDONYM_SALT_BYTES)
/** Salts of one person, in all sources. */
export const PERSON_SALTS_MAX = 512
const DIGITS = 32

/** A person has another salt in each source, so that a sender cannot find the person in the events of others. */
export type PersonInSource = { readonly subject: string; readonly source: string }

/** @param salt in hex */
export function pseudonymOf(salt: string, subject: string): string {
  const bytes = concat(utf8(PSEUDONYM_LABEL), fromHex(salt, PSEUDONYM_SALT_BYTES), utf8(subject))
  return `person:${toHex(sha256(bytes)).slice(0, DIGITS)}`
}

export function isPseudonym(subject: unknown): subject is string {
  return typeof subject === 'string' && /^person:[0-9a-f]{32}$/.test(subject)
}

/** Throws FormatError. */
export function readSalt(json: Json | undefined): string {
  if (typeof json === 'string' && /^[0-9a-f]{64}$/.test(json) && json !== PADDING_SALT) return json
  throw new FormatError('bad-hex', 'A salt has 64 hex digits, which are not all zero.')
}

/** Throws FormatError. */
export function readPersonInSource(json: Json | undefined): PersonInSource {
  const { subject, source } = fields(json, 'A person', ['subject', 'source'])
  return {
    subject: text(subject, '"subject"', ATTRIBUTE_BYTES_MAX),
    source: text(source, '"source"', ATTRIBUTE_BYTES_MAX),
  }
}
