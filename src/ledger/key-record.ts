/**
 * The record of a field key: whose data the key protects, and the key itself, encrypted for each group of readers
 * (FORMATS.md section 14). Records are never in the ledger. The nodes that keep them cannot open them.
 */

import { expand, extract } from '@noble/hashes/hkdf.js'
import { sha256 } from '@noble/hashes/sha2.js'
import { concat, fromBase64, toBase64, toHex, utf8 } from '../bytes.ts'
import { sha256 as digest } from '../crypto/hash.ts'
import { ML_KEM_768, type ReaderKey, readerKeyId, type SealingSuite } from '../crypto/sealing-suite.ts'
import { FormatError } from '../errors.ts'
import {
  array,
  canonicalJson,
  fields,
  formatInstant,
  instant,
  type Json,
  type JsonObject,
  text,
} from '../json.ts'
import { ATTRIBUTE_BYTES_MAX } from '../limits.ts'
import { readSalt } from './pseudonym.ts'
import { FIELD_KEY_BYTES, type FieldKey } from './sealed.ts'

/** A field key, encrypted for one group of readers. */
export interface WrappedKey {
  /** Id of the group's public key. */
  readonly reader: string
  /** In base64: the ciphertext of ML-KEM-768, then the encrypted key. */
  readonly wrapped: string
}

/** What the record of a key for pseudonymous events also has. */
export interface SourceSalt {
  readonly source: string
  /** In hex: see pseudonym.ts. */
  readonly salt: string
}

export interface KeyRecord extends Partial<SourceSalt> {
  /** The person whose data it protects, by the name that the senders use. */
  readonly subject: string
  /** From when on it is used. */
  readonly time: string
  readonly readers: readonly WrappedKey[]
}

/** The private key of a group opens the fields that are sealed for it. */
export interface ReaderGroup {
  readonly name: string
  readonly publicKey: Uint8Array
}

export const READER_GROUPS_MAX = 16
const LABEL = 'quantum-audit-trail/field-key/v1'
const TAG_BYTES = 16
const WRAPPED_BYTES = ML_KEM_768.ciphertext + FIELD_KEY_BYTES + TAG_BYTES
/** Each secret of ML-KEM encrypts one key, so the nonce may be constant. */
const NONCE = new Uint8Array(12)
const NOTHING = new Uint8Array(0)
/** A sender wraps many keys for the same readers. */
const readerIds = new WeakMap<Uint8Array, string>()

/** Makes a key for the data of one person, and its record. */
export function newFieldKey(
  suite: SealingSuite,
  subject: string,
  time: string,
  groups: readonly ReaderGroup[],
  salted?: SourceSalt,
): { readonly key: FieldKey; readonly record: KeyRecord } {
  const bytes = suite.random(FIELD_KEY_BYTES)
  const record = { subject, time, readers: groups.map((group) => wrapKey(suite, bytes, group)), ...salted }
  return { key: { id: keyRecordId(record), bytes }, record }
}

/**
 * The id of the key, in hex: the hash of its record. So a holder cannot change the record. The encrypted keys are
 * random, so without them nobody can check a guess of the subject.
 */
export function keyRecordId(record: KeyRecord): string {
  return toHex(digest(canonicalJson(keyRecordJson(record))))
}

/** Encrypts a key for one reader. @param label of the use, so that no key serves two */
export function wrapKey(
  suite: SealingSuite,
  key: Uint8Array,
  to: Pick<ReaderGroup, 'publicKey'>,
  label = LABEL,
): WrappedKey {
  const { ciphertext, secret } = suite.encapsulate(to.publicKey)
  const wrapping = wrappingKey(secret, label)
  const encrypted = suite.encrypt(wrapping, NONCE, key, NOTHING)
  wrapping.fill(0)
  if (!readerIds.has(to.publicKey)) readerIds.set(to.publicKey, readerKeyId(to.publicKey))
  return { reader: readerIds.get(to.publicKey)!, wrapped: toBase64(concat(ciphertext, encrypted)) }
}

/** Undefined if the key was not encrypted for this reader, or by other rules. */
export function unwrapKey(
  suite: SealingSuite,
  readers: readonly WrappedKey[],
  reader: ReaderKey,
  label = LABEL,
): Uint8Array | undefined {
  const own = readers.find((each) => each.reader === readerKeyId(reader.publicKey))
  if (!own) return undefined
  const bytes = fromBase64(own.wrapped)
  const wrapping = wrappingKey(reader.decapsulate(bytes.subarray(0, ML_KEM_768.ciphertext)), label)
  try {
    return suite.decrypt(wrapping, NONCE, bytes.subarray(ML_KEM_768.ciphertext), NOTHING)
  } finally {
    wrapping.fill(0)
  }
}

/** Zeroes the secret. */
function wrappingKey(secret: Uint8Array, label: string): Uint8Array {
  const prk = extract(sha256, secret, NOTHING)
  secret.fill(0)
  return expand(sha256, prk, utf8(label), FIELD_KEY_BYTES)
}

/** Throws FormatError. */
export function readKeyRecord(json: Json | undefined): KeyRecord {
  const { subject, time, readers, salt, source } = fields(
    json,
    'The key record',
    ['subject', 'time', 'readers'],
    ['salt', 'source'],
  )
  return {
    subject: text(subject, '"subject"', ATTRIBUTE_BYTES_MAX),
    time: formatInstant(instant(time, '"time"')),
    readers: readWrappedKeys(readers),
    ...((salt !== undefined || source !== undefined) && {
      salt: readSalt(salt),
      source: text(source, '"source"', ATTRIBUTE_BYTES_MAX),
    }),
  }
}

/** Throws FormatError. */
export function readWrappedKeys(json: Json | undefined): WrappedKey[] {
  return array(json, '"readers"', 1, READER_GROUPS_MAX).map(readWrappedKey)
}

function readWrappedKey(json: Json): WrappedKey {
  const found = fields(json, 'A wrapped key', ['reader', 'wrapped'])
  const wrapped = text(found.wrapped, '"wrapped"', 2_048)
  if (fromBase64(wrapped).length !== WRAPPED_BYTES)
    throw new FormatError('bad-field', `A wrapped key has ${WRAPPED_BYTES} bytes.`)
  return { reader: text(found.reader, '"reader"', 43), wrapped }
}

export function keyRecordJson({ subject, time, readers, salt, source }: KeyRecord): JsonObject {
  return {
    subject,
    time,
    readers: readers.map(({ reader, wrapped }) => ({ reader, wrapped })),
    ...(salt !== undefined && { salt, source: source! }),
  }
}
