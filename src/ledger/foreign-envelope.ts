/**
 * Reads DSSE envelopes (DSSE v1.0.2) of other software. These may use standard or URL-safe base64, with or without
 * padding, unknown members, and key ids that are missing or private to the writer. None of this changes the signed
 * bytes. The ledger itself stores envelopes in the canonical form of dsse.ts.
 */
import { FormatError } from '../errors.ts'
import { array, type Json, object } from '../json.ts'
import { ENVELOPE_SIGNATURES_MAX } from '../limits.ts'
import { isKeyId } from './dsse.ts'

/** An envelope with base64 as in dsse.ts. Key ids may be missing, and the values are checked later. */
export type ForeignEnvelope = {
  readonly payload: string
  readonly payloadType: Json
  /**
   * `keyid` is absent if the envelope has no key id of our form. Then only trying the known keys shows which one
   * signed.
   */
  readonly signatures: readonly { readonly keyid?: string; readonly sig: string }[]
}

/** Throws FormatError. */
export function readForeignEnvelope(value: Json): ForeignEnvelope {
  const envelope = object(value, 'The envelope')
  const signatures = array(envelope.signatures, '"signatures"', 1, ENVELOPE_SIGNATURES_MAX).map((item) => {
    const { keyid, sig } = object(item, 'A signature')
    const text = respelled(sig, '"sig"')
    return typeof keyid === 'string' && isKeyId(keyid) ? { keyid, sig: text } : { sig: text }
  })
  return {
    payload: respelled(envelope.payload, '"payload"'),
    payloadType: envelope.payloadType ?? null,
    signatures,
  }
}

/** The key ids of all signatures; undefined if a signature has none. */
export function keyIdsOf({ signatures }: ForeignEnvelope): string[] | undefined {
  const keyids = signatures.flatMap(({ keyid }) => keyid ?? [])
  return keyids.length === signatures.length ? keyids : undefined
}

/** Adds a key id to each signature, in order. */
export function withKeyIds({ signatures, ...rest }: ForeignEnvelope, keyids: readonly string[]): Json {
  return { ...rest, signatures: signatures.map(({ sig }, i) => ({ keyid: keyids[i]!, sig })) }
}

/** Converts base64 of either alphabet to the standard one, with padding. */
function respelled(value: Json | undefined, what: string): string {
  if (typeof value !== 'string') throw new FormatError('bad-field', `${what} must be a base64 text.`)
  const standard = value.replaceAll('-', '+').replaceAll('_', '/')
  return standard.length % 4 === 0 ? standard : standard + '='.repeat(4 - (standard.length % 4))
}
