/**
 * DSSE v1 envelopes (secure-systems-lab/dsse) with exactly one encoding: the RFC 8785 form of `{payload,
 * payloadType, signatures: [{keyid, sig}]}`. These bytes are the leaf of the tree. The payload stays byte for byte
 * as its producer signed it.
 */
import { concat, equalBytes, fromBase64, fromUtf8, toBase64, utf8 } from '../bytes.ts'
import { keyId } from '../crypto/keys.ts'
import type { PublicKey, Signer } from '../crypto/suite.ts'
import { ML_DSA } from '../crypto/suite.ts'
import { FormatError } from '../errors.ts'
import { array, count, fields, type Json, parseJson, text } from '../json.ts'
import { ENTRY_BYTES_MAX, ENVELOPE_SIGNATURES_MAX } from '../limits.ts'
import { groupSize } from './group-statement.ts'
import { PAYLOAD_TYPES, tooLarge } from './payload-types.ts'

/** Where an event leaf is in its signed group. */
export type GroupPlace = {
  /** From 0. */
  readonly position: number
  /** 16 random bytes in base64. */
  readonly salt: string
  /** The number of event leaves. */
  readonly size: number
}

export interface EnvelopeSignature {
  /** RFC 7638 thumbprint of the signer's AKP key: 43 characters of base64url. */
  readonly keyid: string
  readonly sig: Uint8Array
  /** Only in an event leaf, whose `sig` is empty: the key has signed the signature leaf of this group. */
  readonly group?: GroupPlace
}

type SpelledSignature = { readonly group?: GroupPlace; readonly keyid: string; readonly sig: string }

export interface Envelope {
  readonly payload: Uint8Array
  readonly payloadType: string
  readonly signatures: readonly EnvelopeSignature[]
}

// base64url of 32 bytes has 43 characters. The last one carries four bits, and its two spare bits are zero.
const KEY_ID = /^[A-Za-z0-9_-]{42}[AEIMQUYcgkosw048]$/
const SIGNATURE_SIZES = new Set(Object.values(ML_DSA).map((sizes) => sizes.signature))
const SALT = /^[A-Za-z0-9+/]{21}[AQgw]==$/
const ENVELOPE_START = '{"payload":"'
/** What follows the payload of an event leaf. */
const EVENT_LEAF_TAIL =
  /","payloadType":"application\/cloudevents\+json","signatures":\[\{"group":\{"position":(0|[1-9]\d{0,2}),"salt":"(.{24})","size":([1-9]\d{0,2})\},"keyid":"(.{43})","sig":""\}\]\}$/y
const EVENT_LEAF_END = utf8('"sig":""}]}')

/** The `sig` of an event leaf. */
export const NO_SIGNATURE: Uint8Array = new Uint8Array(0)

/** Undefined unless the envelope is an event leaf. */
export function groupPlaceOf({ signatures }: Envelope): GroupPlace | undefined {
  return signatures[0]?.group
}

/** Whether a leaf is an event leaf, if it is valid at all. */
export function isEventLeaf(leaf: Uint8Array): boolean {
  return equalBytes(leaf.subarray(-EVENT_LEAF_END.length), EVENT_LEAF_END)
}

export function isKeyId(text: string): boolean {
  return KEY_ID.test(text)
}

/** The start of the last encoding. Entries that follow one another mostly have the same type. */
let last: { readonly payloadType?: string; readonly head: Uint8Array } = { head: new Uint8Array(0) }

/** The bytes to sign: DSSE's pre-authentication encoding, `DSSEv1 SP len(type) SP type SP len(body) SP body`. */
export function pae(payloadType: string, payload: Uint8Array): Uint8Array {
  if (payloadType !== last.payloadType) {
    last = { payloadType, head: utf8(`DSSEv1 ${utf8(payloadType).length} ${payloadType} `) }
  }
  return concat(last.head, utf8(`${payload.length} `), payload)
}

/** Signs `payload` once with each signer. `keyid` is the id of the signer's key. */
export async function signEnvelope(
  payloadType: string,
  payload: Uint8Array,
  signers: readonly { keyid: string; signer: Signer }[],
): Promise<Envelope> {
  const message = pae(payloadType, payload)
  const signatures = await Promise.all(
    signers.map(async ({ keyid, signer }) => ({ keyid, sig: await signer.sign(message) })),
  )
  return { payload, payloadType, signatures }
}

/**
 * An envelope for a signature that `key` made elsewhere over `pae(payloadType, payload)`. The signature is not
 * verified.
 */
export function envelopeBy(
  key: PublicKey,
  payloadType: string,
  payload: Uint8Array,
  sig: Uint8Array,
): Envelope {
  return { payload, payloadType, signatures: [{ keyid: keyId(key), sig }] }
}

/** Encodes an envelope in canonical form. Throws FormatError too-large if it exceeds a leaf. */
export function encodeEnvelope(envelope: Envelope): Uint8Array {
  return spell(toBase64(envelope.payload), envelope.payloadType, envelope.signatures.map(signatureToJson))
}

/** Decodes an envelope in canonical form, and rejects any other encoding of it. Throws FormatError. */
export function decodeEnvelope(bytes: Uint8Array): Envelope {
  if (bytes.length > ENTRY_BYTES_MAX) {
    throw new FormatError('too-large', `A leaf has at most ${ENTRY_BYTES_MAX} bytes.`, {
      bytes: bytes.length,
    })
  }
  const spelled = fromUtf8(bytes)
  const eventLeaf = readEventLeaf(spelled)
  if (eventLeaf) return eventLeaf
  const apart = takeApart(spelled, bytes)
  if (apart) return envelopeFromJson(apart)
  // Finds the exact reason for the error message.
  envelopeFromJson(parseJson(spelled, ENTRY_BYTES_MAX))
  if (/\s$/.test(spelled)) {
    throw new FormatError(
      'json-not-canonical',
      'White space follows the envelope, as editors add it. Remove it, or get a new copy.',
    )
  }
  throw new FormatError('json-not-canonical', 'The envelope is not in canonical form (RFC 8785).')
}

/** The key of the last event leaf, which is known to be valid. Those of a group all have the same. */
let groupKeyId: string | undefined

/** Reads a canonical event leaf in a third of the time of other envelopes. Returns undefined for any other text. */
function readEventLeaf(spelled: string): Envelope | undefined {
  const payloadEnd = spelled.indexOf('"', ENVELOPE_START.length)
  EVENT_LEAF_TAIL.lastIndex = payloadEnd
  const found = spelled.startsWith(ENVELOPE_START) && EVENT_LEAF_TAIL.exec(spelled)
  if (!found || spelled.includes('\\')) return undefined
  if (found[4] !== groupKeyId) {
    if (!isKeyId(found[4]!)) return undefined
    groupKeyId = found[4]
  }
  const group = checkedPlace(Number(found[1]), found[2], Number(found[3]))
  return {
    payload: fromBase64(spelled.slice(ENVELOPE_START.length, payloadEnd)),
    payloadType: PAYLOAD_TYPES.event,
    signatures: [{ group, keyid: groupKeyId!, sig: NO_SIGNATURE }],
  }
}

const recent = { payloadType: '', keyid: '' }

/**
 * Splits an envelope in canonical form into its values without a JSON parser, which takes a third of the time: four
 * fifths of a leaf are its signature. No value contains a quote; the caller checks the values. Returns undefined
 * for any other text.
 */
function takeApart(spelled: string, bytes: Uint8Array): Json | undefined {
  if (spelled.length !== bytes.length || spelled.includes('\\')) return undefined
  let at = 0
  const skip = (token: string): boolean => {
    const found = spelled.startsWith(token, at)
    if (found) at += token.length
    return found
  }
  /** The position of the quote that ends the current value. */
  const valueEnd = (): number => {
    const end = spelled.indexOf('"', at)
    return end < 0 ? spelled.length : end
  }
  const long = (): string => {
    const start = at
    at = valueEnd()
    return spelled.slice(start, at)
  }
  // Copies the value, unless the last envelope had it, too. A slice would keep the whole text in memory as long as the value
  // lives.
  const short = (name: keyof typeof recent): string => {
    const start = at
    if (long() !== recent[name]) recent[name] = fromUtf8(bytes.subarray(start, at))
    return recent[name]
  }
  if (!skip(ENVELOPE_START)) return undefined
  const payload = long()
  if (!skip('","payloadType":"')) return undefined
  const payloadType = short('payloadType')
  if (!skip('","signatures":[')) return undefined
  const signatures: Json[] = []
  do {
    if (!skip('{"keyid":"')) return undefined
    const keyid = short('keyid')
    if (!skip('","sig":"')) return undefined
    const sig = long()
    if (!skip('"}')) return undefined
    signatures.push({ keyid, sig })
  } while (skip(','))
  return skip(']}') && at === spelled.length ? { payload, payloadType, signatures } : undefined
}

/** The envelope as JSON. Its canonical form is the output of `encodeEnvelope`. */
export function envelopeToJson({ payload, payloadType, signatures }: Envelope): Json {
  return {
    payload: toBase64(payload),
    payloadType,
    signatures: signatures.map(signatureToJson),
  }
}

function signatureToJson({ group, keyid, sig }: EnvelopeSignature): SpelledSignature {
  return group ? { group, keyid, sig: '' } : { keyid, sig: toBase64(sig) }
}

/**
 * Like `envelopeFromJson`, but returns the canonical bytes as well. Throws FormatError too-large if they exceed a
 * leaf.
 */
export function respell(value: Json): { envelope: Envelope; bytes: Uint8Array } {
  const envelope = envelopeFromJson(value)
  // `envelopeFromJson` has checked that the base64 is canonical, so it need not be encoded again.
  const { payload, signatures } = value as { payload: string; signatures: SpelledSignature[] }
  return { envelope, bytes: spell(payload, envelope.payloadType, signatures) }
}

/** Reads an envelope from parsed JSON, with its members in any order. Throws FormatError. */
export function envelopeFromJson(value: Json | undefined): Envelope {
  const envelope = fields(value, 'The envelope', ['payload', 'payloadType', 'signatures'])
  if (typeof envelope.payload !== 'string')
    throw new FormatError('bad-field', '"payload" must be a base64 text.')
  const payloadType = text(envelope.payloadType, '"payloadType"', 128)
  if (!/^[a-z0-9][a-z0-9.+-]*\/[a-z0-9][a-z0-9.+-]*$/.test(payloadType)) {
    throw new FormatError('bad-field', '"payloadType" must be a lower-case media type without parameters.')
  }
  const signatures = array(envelope.signatures, '"signatures"', 1, ENVELOPE_SIGNATURES_MAX).map(
    signatureFromJson,
  )
  if (signatures.length > 1 && new Set(signatures.map(({ keyid }) => keyid)).size !== signatures.length) {
    throw new FormatError('bad-field', 'Two signatures name the same key.')
  }
  if (
    signatures.some(({ group }) => group) &&
    (signatures.length > 1 || payloadType !== PAYLOAD_TYPES.event)
  ) {
    throw new FormatError('bad-field', 'A leaf with "group" has one CloudEvent, and names one key.')
  }
  return { payload: fromBase64(envelope.payload), payloadType, signatures }
}

function signatureFromJson(value: Json): EnvelopeSignature {
  const { group, keyid, sig } = fields(value, 'A signature', ['keyid', 'sig'], ['group'])
  if (typeof keyid !== 'string' || !isKeyId(keyid)) {
    throw new FormatError('bad-field', '"keyid" must be an RFC 7638 thumbprint: 43 characters of base64url.')
  }
  if (typeof sig !== 'string') throw new FormatError('bad-field', '"sig" must be a base64 text.')
  if (group !== undefined) {
    if (sig !== '') throw new FormatError('bad-field', 'Beside "group", "sig" must be empty.')
    const { position, salt, size } = fields(group, '"group"', ['position', 'salt', 'size'])
    return { group: checkedPlace(position, salt, size), keyid, sig: NO_SIGNATURE }
  }
  const bytes = fromBase64(sig)
  if (!SIGNATURE_SIZES.has(bytes.length)) {
    throw new FormatError('bad-field', `No ML-DSA signature has ${bytes.length} bytes.`, {
      bytes: bytes.length,
    })
  }
  return { keyid, sig: bytes }
}

function checkedPlace(
  position: Json | undefined,
  salt: Json | undefined,
  size: Json | undefined,
): GroupPlace {
  if (typeof salt !== 'string' || !SALT.test(salt))
    throw new FormatError('bad-field', '"salt" must be 16 bytes in base64.')
  const place = { position: count(position, '"position"'), salt, size: groupSize(size) }
  if (place.position < place.size) return place
  throw new FormatError('bad-field', '"position" counts from 0, and must be less than "size".')
}

function spellSignature({ group, keyid, sig }: SpelledSignature): string {
  const place = group && `"group":{"position":${group.position},"salt":"${group.salt}","size":${group.size}},`
  return `{${place ?? ''}"keyid":"${keyid}","sig":"${sig}"}`
}

/**
 * Writes RFC 8785 directly: the member names are in order, and the values, which were checked when read, need no
 * escaping.
 */
function spell(payload: string, payloadType: string, signatures: readonly SpelledSignature[]): Uint8Array {
  const list = signatures.map(spellSignature).join(',')
  const spelled = utf8(`{"payload":"${payload}","payloadType":"${payloadType}","signatures":[${list}]}`)
  if (spelled.length > ENTRY_BYTES_MAX) {
    throw tooLarge('The signed entry', payloadType, spelled.length)
  }
  return spelled
}
