/**
 * An entry: a signed submission of events or of a membership change. It is one leaf of the tree, and its id is its
 * leaf hash.
 */

import { toHex, utf8 } from '../bytes.ts'
import { sha256 } from '../crypto/hash.ts'
import { keyId } from '../crypto/keys.ts'
import type { PublicKey, SignatureSuite, Signer } from '../crypto/suite.ts'
import { FormatError } from '../errors.ts'
import type { Json } from '../json.ts'
import { leafHash } from '../merkle/hash.ts'
import type { Block } from './block.ts'
import { type Change, decodeChange } from './change.ts'
import { decodeEnvelope, type Envelope, encodeEnvelope, pae, respell, signEnvelope } from './dsse.ts'
import { decodeEpochPayload, type EpochStatement } from './epoch-record.ts'
import { type Claim, readClaims, readNewClaims } from './event.ts'
import { decodeGroupStatement, type GroupStatement } from './group-statement.ts'
import type { Hole } from './hole.ts'
import { PAYLOAD_TYPES } from './payload-types.ts'

export interface Entry {
  /** The leaf: the envelope in canonical form. */
  readonly bytes: Uint8Array
  /** RFC 6962 leaf hash of `bytes`. */
  readonly hash: Uint8Array
  /** `hash` in hex: the entry's id. */
  readonly id: string
  readonly envelope: Envelope
  /** The events in the entry; empty for a membership change, an epoch leaf and a signature leaf. */
  readonly claims: readonly Claim[]
  /** The change of membership that the entry carries, if it carries one. */
  readonly change?: Change
  /** Set for an epoch leaf. */
  readonly epoch?: EpochStatement
  /** Set for the signature leaf of a group, and for a whole group. */
  readonly group?: GroupStatement
  /**
   * Set for a whole group before it is in a block (group.ts): its event leaves, then its signature leaf. It has the id and the
   * envelope of the signature leaf, and the bytes, claims and names of all leaves.
   */
  readonly leaves?: readonly Entry[]
  /** An event meets only the relaxed rules of the first release. */
  readonly isRelaxed?: true
  /**
   * The names under which a ledger records the content once: a CloudEvent has its source and id, and a statement, which
   * has no id, its signer and payload. So a repeated submission is detected although its signature differs. An epoch leaf
   * has a name that no event can take.
   */
  readonly names: readonly string[]
  /** Set if the content was pruned. Then the entry has nothing else but `hash` and `id`. */
  readonly hole?: Hole
}

/**
 * Decodes a submitted entry from its canonical bytes. Throws FormatError or RefusedError.
 * @param hash the leaf hash of `bytes`, if the caller has it
 */
export function decodeEntry(bytes: Uint8Array, hash: Uint8Array = leafHash(bytes)): Entry {
  const envelope = decodeEnvelope(bytes)
  // Only here: nobody may submit or sign an epoch leaf like other entries.
  if (envelope.payloadType === PAYLOAD_TYPES.epoch) {
    const epoch = decodeEpochPayload(envelope.payload)
    return {
      bytes,
      hash,
      id: toHex(hash),
      envelope,
      claims: [],
      epoch,
      names: [`epoch ${epoch.record.number}`],
    }
  }
  const { payloadType, payload } = envelope
  try {
    return entryOf(bytes, hash, envelope, readPayload(payloadType, payload, readNewClaims))
  } catch (error) {
    if (!(error instanceof FormatError)) throw error
    return {
      ...entryOf(bytes, hash, envelope, readPayload(payloadType, payload, readClaims)),
      isRelaxed: true,
    }
  }
}

const NO_BYTES = new Uint8Array(0)
const NO_ENVELOPE: Envelope = { payload: NO_BYTES, payloadType: '', signatures: [] }

/** What is left of an entry whose content was pruned. */
export function prunedEntry(hole: Hole): Entry {
  const { hash } = hole
  return { bytes: NO_BYTES, hash, id: toHex(hash), envelope: NO_ENVELOPE, claims: [], names: [], hole }
}

/** The entry at a place of a block. Throws FormatError or RefusedError. */
export function entryAt({ leaves, leafHashes, holes }: Block, place: number): Entry {
  const hole = holes?.get(place)
  return hole ? prunedEntry(hole) : decodeEntry(leaves[place]!, leafHashes[place])
}

/**
 * Hashes that a chain has only once: that of the leaf, and for a decision that of its payload, too. Otherwise a lying
 * proposer could repeat an old decision as a new leaf, with the admins' signatures in another order or without some of them.
 * An epoch leaf has that of its number, so that an epoch has one record. A whole group has those of its leaves.
 */
export function uniqueHashes({ hash, envelope, epoch, leaves }: Entry): readonly Uint8Array[] {
  if (leaves) return leaves.map((leaf) => leaf.hash)
  if (epoch) return [hash, epochNumberHash(epoch.record.number)]
  return envelope.payloadType === PAYLOAD_TYPES.decision ? [hash, sha256(envelope.payload)] : [hash]
}

/** `uniqueHashes` in hex. */
export function uniqueIds(entry: Entry): readonly string[] {
  return uniqueHashes(entry).map((hash) => (hash === entry.hash ? entry.id : toHex(hash)))
}

/** No leaf and no decision has this hash, since the hashed bytes begin with neither 00 nor JSON. */
export function epochNumberHash(number: number): Uint8Array {
  return sha256(utf8(`epoch ${number}`))
}

/**
 * Reads a submitted entry from parsed JSON and encodes its envelope in canonical form, so that one signed event has
 * one leaf.
 */
export function entryFromJson(value: Json): Entry {
  const { envelope, bytes } = respell(value)
  const content = readPayload(envelope.payloadType, envelope.payload, readNewClaims)
  return entryOf(bytes, leafHash(bytes), envelope, content)
}

/** Like `entryFromJson`, for an envelope that this program has made. */
export function entryFromEnvelope(envelope: Envelope): Entry {
  const content = readPayload(envelope.payloadType, envelope.payload, readNewClaims)
  const bytes = encodeEnvelope(envelope)
  return entryOf(bytes, leafHash(bytes), envelope, content)
}

/** Signs a payload as an entry. Reads the payload first, so that nothing malformed is signed. */
export async function signEntry(
  payloadType: string,
  payload: Uint8Array,
  ...signers: readonly Signer[]
): Promise<Entry> {
  const content = readPayload(payloadType, payload, readNewClaims)
  const keyed = signers.map((signer) => ({ keyid: keyId(signer.publicKey), signer }))
  const envelope = await signEnvelope(payloadType, payload, keyed)
  const bytes = encodeEnvelope(envelope)
  return entryOf(bytes, leafHash(bytes), envelope, content)
}

function namesOf({ payloadType, payload, signatures }: Envelope, claims: readonly Claim[]): string[] {
  if (payloadType === PAYLOAD_TYPES.inToto) {
    return [JSON.stringify([payloadType, signatures[0]!.keyid, toHex(sha256(payload))])]
  }
  const names: string[] = []
  for (const { source, id } of claims) if (id !== undefined) names.push(eventName(source, id))
  return names
}

export function eventName(source: string, id: string): string {
  return JSON.stringify([source, id])
}

type Content = Pick<Entry, 'claims' | 'change' | 'group'>

function readPayload(payloadType: string, payload: Uint8Array, read: typeof readClaims): Content {
  if (payloadType === PAYLOAD_TYPES.change) return { claims: [], change: decodeChange(payload) }
  if (payloadType === PAYLOAD_TYPES.group) return { claims: [], group: decodeGroupStatement(payload) }
  return { claims: read(payloadType, payload) }
}

function entryOf(bytes: Uint8Array, hash: Uint8Array, envelope: Envelope, content: Content): Entry {
  const { claims, change, group } = content
  const entry = { bytes, hash, id: toHex(hash), envelope, claims, names: namesOf(envelope, claims) }
  return change || group ? { ...entry, ...content } : entry
}

/** A signature to verify. Verification is slow, so the caller does it in parallel. */
export interface SignatureCheck {
  readonly key: PublicKey
  readonly message: Uint8Array
  readonly signature: Uint8Array
}

/** Describes the verification of the envelope's signature at `index` with `key`. */
export function signatureCheck(envelope: Envelope, index: number, key: PublicKey): SignatureCheck {
  return {
    key,
    message: pae(envelope.payloadType, envelope.payload),
    signature: envelope.signatures[index]!.sig,
  }
}

/** True if all signatures verify. */
export async function verifyAll(suite: SignatureSuite, checks: readonly SignatureCheck[]): Promise<boolean> {
  const results = await Promise.all(
    checks.map((check) => suite.verify(check.key, check.message, check.signature)),
  )
  return results.every(Boolean)
}
