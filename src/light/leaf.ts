/** Reads any leaf of the tree: a submitted entry, or one of the ledger's own records. */

import { keyId } from '../crypto/keys.ts'
import type { PublicKey, SignatureSuite } from '../crypto/suite.ts'
import { errorCode, isSendersFault, RefusedError } from '../errors.ts'
import { decodeChange } from '../ledger/change.ts'
import { decodeEnvelope, type Envelope } from '../ledger/dsse.ts'
import { signatureCheck, verifyAll } from '../ledger/entry.ts'
import { decodeEpochPayload } from '../ledger/epoch-record.ts'
import { type Claim, readClaims } from '../ledger/event.ts'
import { readParameters } from '../ledger/genesis.ts'
import { decodeGroupStatement } from '../ledger/group-statement.ts'
import { decodeMember } from '../ledger/member.ts'
import { PAYLOAD_TYPES } from '../ledger/payload-types.ts'
import { RULES } from '../ledger/rules.ts'
import { decodeSeal } from '../ledger/seal.ts'

/** An event leaf is an `entry`, and the signature leaf of its group is a `group`. */
export type LeafKind = 'entry' | 'group' | 'change' | 'decision' | 'epoch' | 'seal' | 'genesis' | 'member'

export interface Leaf {
  readonly kind: LeafKind
  readonly envelope: Envelope
  /** The claims of a submitted entry, at least one. Empty for the ledger's own records. */
  readonly claims: readonly Claim[]
}

/** The result of checking the leaf's own signatures. The validators checked them before they recorded the entry. */
export type EntrySignature = 'verified' | 'unknown-key' | 'not-checked'

/**
 * Reads a leaf of any kind with its payload. Throws FormatError, or RefusedError for a payload that is never a
 * leaf.
 */
export function readLeaf(bytes: Uint8Array): Leaf {
  const envelope = decodeEnvelope(bytes)
  const { payloadType, payload } = envelope
  switch (payloadType) {
    case PAYLOAD_TYPES.seal:
      decodeSeal(payload)
      return { kind: 'seal', envelope, claims: [] }
    case PAYLOAD_TYPES.genesis:
      readParameters(envelope)
      return { kind: 'genesis', envelope, claims: [] }
    case PAYLOAD_TYPES.member:
      decodeMember(payload)
      return { kind: 'member', envelope, claims: [] }
    case PAYLOAD_TYPES.change:
      decodeChange(payload)
      return { kind: 'change', envelope, claims: [] }
    case PAYLOAD_TYPES.epoch:
      decodeEpochPayload(payload)
      return { kind: 'epoch', envelope, claims: [] }
    case PAYLOAD_TYPES.group:
      decodeGroupStatement(payload)
      return { kind: 'group', envelope, claims: [] }
    case PAYLOAD_TYPES.decision:
      return { kind: 'decision', envelope, claims: readClaims(payloadType, payload) }
    default:
      return { kind: 'entry', envelope, claims: readClaims(payloadType, payload) }
  }
}

/**
 * Like `readLeaf`, for a leaf of a certified tree. Throws RefusedError unknown-rules if a later protocol version may
 * explain why it cannot be read.
 * @param rules the latest version that verified leaves show for its ledger
 */
export function readCertifiedLeaf(bytes: Uint8Array, rules: number): Leaf {
  try {
    return readLeaf(bytes)
  } catch (cause) {
    const isLater = rules > RULES || errorCode(cause) === 'unknown-payload-type'
    if (!isLater || !isSendersFault(cause)) throw cause
    const message = `The entry is in the ledger, but this release cannot read it: it supports protocol versions up to ${RULES}. Upgrade, and verify again.`
    throw new RefusedError('unknown-rules', message, { known: RULES }, { cause })
  }
}

/**
 * Verifies all signatures of the envelope by `keys`. Returns `verified` if there is at least one, and `unknown-key`
 * if there is none. Throws RefusedError bad-signature if one does not verify.
 */
export async function checkSignatures(
  suite: SignatureSuite,
  envelope: Envelope,
  keys: readonly PublicKey[],
): Promise<'verified' | 'unknown-key'> {
  const byKeyId = new Map(keys.map((key) => [keyId(key), key]))
  const checks = envelope.signatures.flatMap(({ keyid }, i) => {
    const key = byKeyId.get(keyid)
    return key ? [signatureCheck(envelope, i, key)] : []
  })
  if (checks.length === 0) return 'unknown-key'
  if (await verifyAll(suite, checks)) return 'verified'
  throw new RefusedError(
    'bad-signature',
    'A signature on the entry itself, by a key that is known here, does not verify.',
  )
}
