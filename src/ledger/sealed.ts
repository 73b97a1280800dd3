/**
 * Sealed fields: values of an event that can be erased later, although the ledger only grows (FORMATS.md section 14).
 * The event has the ciphertext and a commitment. The key is outside of the ledger, in a vault. Once the key is destroyed,
 * nobody can read the value or check a guess of it, and all proofs of the event still verify.
 */
import { concat, fromBase64, fromHex, fromUtf8, toBase64, toHex, utf8 } from '../bytes.ts'
import { sha256 } from '../crypto/hash.ts'
import type { SealingSuite } from '../crypto/sealing-suite.ts'
import { FormatError, ProofError } from '../errors.ts'
import { parseExactJson } from '../exact-json.ts'
import { fields, isObject, type Json, type JsonObject, text } from '../json.ts'
import { ENTRY_BYTES_MAX } from '../limits.ts'

const LABEL = 'quantum-audit-trail/sealed-field/v1'
const LABEL_BYTES = utf8(LABEL)
const MARK = '$sealed'
/** The name in `data` of a sealed raw record: see raw-record.ts. */
export const RAW_RECORD = 'rawRecord'
export const FIELD_KEY_BYTES = 32
const SALT_BYTES = 32
const NONCE_BYTES = 12
/** The text is padded to a multiple, so that its length says little: most names and addresses have one length. */
const PADDED_BYTES = 64

/** What the event has in place of a value. */
export interface SealedField {
  /** Id of the key, in hex: see key-record.ts. It tells nothing about the person. */
  readonly key: string
  /** In hex. */
  readonly commitment: string
  /** In base64. */
  readonly ciphertext: string
}

/** A sealed field and its place in `data`, as a JSON Pointer (RFC 6901). */
export interface PlacedField {
  readonly pointer: string
  readonly field: SealedField
}

/** A key of one data subject. */
export interface FieldKey {
  /** In hex. */
  readonly id: string
  readonly bytes: Uint8Array
}

/** Shows one value. Everybody who has the event can check it, without any key. */
export interface Disclosure {
  readonly source: string
  readonly id: string
  readonly pointer: string
  /** In hex. */
  readonly salt: string
  /** The value as JSON text, exactly as it was sealed. */
  readonly value: string
}

/**
 * Seals the values at the pointers into `data`. Throws FormatError `bad-event` if there is no such value. The caller
 * looks for copies of the values first: clear-copies.ts.
 */
export function sealFields(
  suite: SealingSuite,
  event: JsonObject,
  pointers: readonly string[],
  key: FieldKey,
): JsonObject {
  let { data } = event
  for (const pointer of pointers) {
    data = replaceAt(data, stepsOf(pointer), pointer, (value) => {
      // Nobody could open it: readers find only the outer field.
      if (sealedFields({ data: value }).length > 0)
        throw new FormatError('bad-event', `A value in ${pointer || 'the data'} is already encrypted.`, {
          pointer,
        })
      return sealValue(suite, event, pointer, value, key)
    })
  }
  return { ...event, data: data! }
}

/** The value at a JSON Pointer into `data`, or undefined. Throws FormatError `bad-event` if it is no pointer. */
export function valueAt({ data }: JsonObject, pointer: string): Json | undefined {
  return stepsOf(pointer).reduce(childOf, data)
}

/** What stands at `pointer` in the data of the event in place of the value. */
export function sealValue(
  suite: SealingSuite,
  event: JsonObject,
  pointer: string,
  value: Json,
  key: FieldKey,
): JsonObject {
  const salt = suite.random(SALT_BYTES)
  const json = utf8(JSON.stringify(value))
  const padding = new Uint8Array(-json.length & (PADDED_BYTES - 1)).fill(0x20)
  const nonce = suite.random(NONCE_BYTES)
  const place = placeBytes(event, pointer)
  // The input of the commitment overlaps the plaintext, and an allocation costs more than a hash.
  const whole = concat(LABEL_BYTES, salt, json, padding)
  const encrypted = suite.encrypt(key.bytes, nonce, whole.subarray(LABEL_BYTES.length), place)
  const field: SealedField = {
    key: key.id,
    commitment: toHex(sha256(whole.subarray(0, whole.length - padding.length))),
    ciphertext: toBase64(concat(nonce, encrypted)),
  }
  return { [MARK]: { ...field } }
}

/**
 * Opens one field. Throws ProofError `bad-commitment` if the key is another one, or the field is from another place, and
 * FormatError if the sender has sealed what is no JSON value.
 */
export function openField(
  suite: SealingSuite,
  event: JsonObject,
  { pointer, field }: PlacedField,
  key: Uint8Array,
): Disclosure {
  const bytes = fromBase64(field.ciphertext)
  const [nonce, encrypted] = [bytes.subarray(0, NONCE_BYTES), bytes.subarray(NONCE_BYTES)]
  const plain = suite.decrypt(key, nonce, encrypted, placeBytes(event, pointer))
  if (!plain) {
    const message = `The key does not decrypt ${pointer}: it is not the key of this field, or the field was copied from another event.`
    throw new ProofError('bad-commitment', message, { pointer })
  }
  const salt = toHex(plain.subarray(0, SALT_BYTES))
  const value = fromUtf8(plain.subarray(SALT_BYTES)).replace(/ +$/, '')
  const disclosure = readDisclosure({ source: event.source!, id: event.id!, pointer, salt, value })
  checkDisclosure(event, disclosure)
  return disclosure
}

/**
 * Checks that the event has sealed this value at this place. Throws ProofError `bad-commitment` if not. AES-GCM alone does
 * not show it: a sender could make one ciphertext that two keys open to two values.
 */
export function checkDisclosure(event: JsonObject, { source, id, pointer, salt, value }: Disclosure): void {
  const found = sealedFields(event).find((each) => each.pointer === pointer)
  const isOfEvent = event.source === source && event.id === id
  const hash = toHex(commitmentOf(fromHex(salt, SALT_BYTES), utf8(value)))
  if (isOfEvent && found?.field.commitment === hash) {
    if (pointer === `/${RAW_RECORD}`) checkRawRecord(event, value)
    return
  }
  const why = found && isOfEvent ? 'encrypted another value there' : 'has no such encrypted field'
  throw new ProofError('bad-commitment', `The value of ${pointer} is not proved: the event ${why}.`, {
    pointer,
  })
}

/** A sender who knows a record could record its event first, with another text. */
function checkRawRecord({ data }: JsonObject, value: string): void {
  const digest = isObject(data) ? data.sha256 : undefined
  const record = parseExactJson(value, ENTRY_BYTES_MAX)
  if (typeof record === 'string' && toHex(sha256(utf8(record))) === digest) return
  const message = `The text in ${RAW_RECORD} is not the record whose SHA-256 the event has.`
  throw new ProofError('bad-commitment', message, { pointer: `/${RAW_RECORD}` })
}

/** Throws FormatError. */
export function readDisclosure(json: Json | undefined): Disclosure {
  const found = fields(json, 'The disclosure', ['source', 'id', 'pointer', 'salt', 'value'])
  const textOf = (name: string) => text(found[name], `"${name}"`, 1_024)
  const { value, pointer } = found
  if (typeof value !== 'string' || typeof pointer !== 'string')
    throw new FormatError('bad-field', '"value" and "pointer" of a disclosure must be texts.')
  parseExactJson(value, ENTRY_BYTES_MAX)
  if (value !== value.trim())
    throw new FormatError('bad-field', 'The value of a disclosure has no white space around it.')
  fromHex(textOf('salt'), SALT_BYTES)
  return { source: textOf('source'), id: textOf('id'), pointer, salt: textOf('salt'), value }
}

/** The sealed fields of an event, in the order of its text. */
export function sealedFields({ data }: JsonObject): PlacedField[] {
  const found: PlacedField[] = []
  const visit = (value: Json | undefined, pointer: string) => {
    const field = sealedField(value)
    if (field) found.push({ pointer, field })
    else if (Array.isArray(value)) for (const [i, item] of value.entries()) visit(item, `${pointer}/${i}`)
    else if (isObject(value))
      for (const [name, item] of Object.entries(value)) visit(item, `${pointer}/${escaped(name)}`)
  }
  visit(data, '')
  return found
}

/** Undefined for everything else that a producer may have written. */
export function sealedField(value: Json | undefined): SealedField | undefined {
  if (!isObject(value) || value[MARK] === undefined || Object.keys(value).length > 1) return undefined
  const inner = value[MARK]
  if (!isObject(inner) || Object.keys(inner).sort().join() !== 'ciphertext,commitment,key') return undefined
  const { key, commitment, ciphertext } = inner
  const isValid = isHash(key) && isHash(commitment) && typeof ciphertext === 'string'
  return isValid ? { key, commitment, ciphertext } : undefined
}

export const isSealed = (value: Json | undefined): boolean => sealedField(value) !== undefined

export const isHash = (value: Json | undefined): value is string =>
  typeof value === 'string' && /^[0-9a-f]{64}$/.test(value)

function commitmentOf(salt: Uint8Array, json: Uint8Array): Uint8Array {
  // In one piece: sha256 would keep a copy of several parts.
  return sha256(concat(LABEL_BYTES, salt, json))
}

/** Binds a ciphertext to its place, so that nobody can copy it into another event and have a reader open it there. */
function placeBytes({ source, id }: JsonObject, pointer: string): Uint8Array {
  return utf8(JSON.stringify([LABEL, source!, id!, pointer]))
}

/** A name as a step of a JSON Pointer. */
export const escaped = (name: string): string =>
  /[~/]/.test(name) ? name.replaceAll('~', '~0').replaceAll('/', '~1') : name

/** The names and positions in a JSON Pointer. Throws FormatError `bad-event`. */
function stepsOf(pointer: string): string[] {
  if (pointer.startsWith('/') && !pointer.includes('~')) return pointer.slice(1).split('/')
  if (/^(?:\/(?:[^~/]|~[01])*)*$/.test(pointer))
    return pointer
      .split('/')
      .slice(1)
      .map((step) => step.replaceAll('~1', '/').replaceAll('~0', '~'))
  throw new FormatError('bad-event', `${JSON.stringify(pointer)} is not a JSON Pointer, such as /user/email.`)
}

function childOf(value: Json | undefined, step: string): Json | undefined {
  if (Array.isArray(value)) return /^(?:0|[1-9]\d{0,8})$/.test(step) ? value[Number(step)] : undefined
  return isObject(value) && Object.hasOwn(value, step) ? value[step] : undefined
}

function replaceAt(
  value: Json | undefined,
  [step, ...rest]: readonly string[],
  pointer: string,
  replace: (value: Json) => Json,
): Json {
  if (value === undefined || sealedField(value)) {
    const why = value === undefined ? 'has no value' : 'is already encrypted'
    throw new FormatError('bad-event', `The data of the event ${why} at ${pointer || 'its top'}.`, {
      pointer,
    })
  }
  if (step === undefined) return replace(value)
  const replaced = replaceAt(childOf(value, step), rest, pointer, replace)
  if (Array.isArray(value)) return value.with(Number(step), replaced)
  return { ...(value as JsonObject), [step]: replaced }
}
