/**
 * What a mirror holds about each block, as documents. Each follows from the leaves of its block alone, so a mirror can be
 * compared with the ledger, or made again. Pure.
 */

import { toHex } from '../../../src/bytes.ts'
import { keyId } from '../../../src/crypto/keys.ts'
import { ML_DSA } from '../../../src/crypto/suite.ts'
import { parseExactJson, SpelledNumber } from '../../../src/exact-json.ts'
import { isObject, type Json, type JsonObject } from '../../../src/json.ts'
import { decodeChange } from '../../../src/ledger/change.ts'
import { type Envelope, type EnvelopeSignature, groupPlaceOf } from '../../../src/ledger/dsse.ts'
import { splitEvents } from '../../../src/ledger/entry-events.ts'
import { readClaims } from '../../../src/ledger/event.ts'
import { groupRange } from '../../../src/ledger/group.ts'
import type { Member } from '../../../src/ledger/member.ts'
import { PAYLOAD_TYPES } from '../../../src/ledger/payload-types.ts'
import type { Seal } from '../../../src/ledger/seal.ts'
import { type Leaf, memberIn, type Submitters, sealOf } from '../../../src/light/block-leaves.ts'
import { ENTRY_BYTES_MAX } from '../../../src/limits.ts'
import { leafHash } from '../../../src/merkle/hash.ts'
import { timestampMs } from '../../platform/timestamp-ms.ts'

/** Documents of each kind are in a collection or table of this name. */
export const COLLECTIONS = ['audit_logs', 'blocks', 'members'] as const
export type Collection = (typeof COLLECTIONS)[number]

/** `index` is that of the leaf. Dates are Date objects, and numbers that a double cannot hold are SpelledNumbers. */
export interface Document {
  readonly _id: string
  readonly index: number
  readonly height: number
  readonly [name: string]: unknown
}

export type Documents = Readonly<Record<Collection, readonly Document[]>>

const WITHOUT_DOCUMENT: readonly string[] = [PAYLOAD_TYPES.genesis, PAYLOAD_TYPES.epoch, PAYLOAD_TYPES.group]

/** The attributes of a CloudEvent that have a field of their own. */
const OWN_FIELDS: readonly string[] = ['id', 'source', 'type', 'subject', 'time', 'data', 'specversion']

/** Events may have times of other years, through a time zone as well, and PostgreSQL refuses some of them. */
const [DATE_MIN, DATE_MAX] = [new Date('0001-01-01T00:00:00Z'), new Date('9999-12-31T23:59:59.999Z')]

/**
 * Numbers that every database holds to the last digit. MongoDB has 34 digits. PostgreSQL writes a number without exponent,
 * so a short text could fill its memory.
 */
const HELD_NUMBER = /^-?(?!\d{35})[\d.]{1,35}(?:e[-+]?\d{1,3})?$/i

/**
 * The documents of one block.
 * @param leaves all leaves of the block, with the seal at the end
 * @param submitters those of earlier blocks; gets those of this one
 */
export function documentsOf(leaves: readonly Leaf[], submitters: Submitters): Documents {
  const seal = sealOf(leaves)
  const found = { audit_logs: [] as Document[], blocks: [] as Document[], members: [] as Document[] }
  for (const [i, { bytes, envelope }] of leaves.slice(0, -1).entries()) {
    const member = memberIn(envelope)
    const place = { index: seal.firstIndex + i, height: seal.height }
    if (WITHOUT_DOCUMENT.includes(envelope.payloadType)) continue
    if (envelope.payloadType === PAYLOAD_TYPES.member || envelope.payloadType === PAYLOAD_TYPES.change) {
      found.members.push(memberDocument(place, envelope, member, seal))
      if (member) submitters.add(member)
    } else
      found.audit_logs.push(
        ...eventDocuments(place, { bytes, envelope }, signatureOf(leaves, i), seal, submitters),
      )
  }
  found.blocks.push(blockDocument(seal, leaves.at(-1)!.bytes))
  return found
}

/** The signature of the leaf at a place of a block, or that of its group. */
function signatureOf(leaves: readonly Leaf[], at: number): EnvelopeSignature {
  const group = groupPlaceOf(leaves[at]!.envelope)
  return leaves[group ? groupRange(at, group).signature : at]!.envelope.signatures[0]!
}

interface Place {
  readonly index: number
  readonly height: number
}

function eventDocuments(
  { index, height }: Place,
  { bytes, envelope: { payloadType, payload } }: Leaf,
  { keyid, sig }: EnvelopeSignature,
  seal: Seal,
  submitters: Submitters,
): Document[] {
  const recorded = {
    recorded: new Date(seal.time),
    height,
    index,
    entryId: toHex(leafHash(bytes)),
    submitter: submitters.nameOf(keyid) ?? keyid,
    signature: { algorithm: algorithmOf(sig), keyId: keyid },
    proof: 'final',
  }
  const content = parseExactJson(payload, ENTRY_BYTES_MAX)
  if (payloadType === PAYLOAD_TYPES.inToto) {
    // The ledger has one claim for each subject of a statement. All are in its data.
    const [{ type, source, subject } = { type: '', source: '', subject: '' }] = readClaims(
      payloadType,
      payload,
    )
    return [
      {
        _id: `${index}.1`,
        position: 1,
        event: type,
        type,
        source,
        subject,
        ...recorded,
        data: holdable(content),
      },
    ]
  }
  return splitEvents(content).map((event, i) => {
    return { _id: `${index}.${i + 1}`, position: i + 1, ...eventFields(event), ...recorded }
  })
}

function eventFields(event: JsonObject): Omit<Document, '_id' | 'index' | 'height'> {
  const { id, type, source, subject, time, data } = event
  const timestamp = new Date(timestampMs(String(time)))
  const isDate = timestamp >= DATE_MIN && timestamp <= DATE_MAX
  const attributes = Object.entries(event).filter(
    ([name, value]) => value !== null && (!OWN_FIELDS.includes(name) || (name === 'time' && !isDate)),
  )
  return {
    event: sentenceOf(data) ?? type,
    eventId: id,
    type,
    source,
    subject,
    timestamp: isDate ? timestamp : null,
    data: holdable(data ?? null),
    attributes: Object.fromEntries(attributes),
  }
}

/** The document with the text of each attribute that a database could refuse as a number, such as 0e-20000. */
export function storable(document: Document): Document {
  const { attributes } = document
  if (!isObject(attributes) || isHeld(attributes)) return document
  const entries = Object.entries(attributes).map(([name, value]) => [name, holdable(value)])
  return { ...document, attributes: Object.fromEntries(entries) }
}

/** Data that a database could refuse or change is there as its JSON text. One event must not stop a mirror. */
function holdable(data: Json): Json {
  return isHeld(data) ? data : JSON.stringify(data)
}

function isHeld(value: unknown): boolean {
  if (typeof value === 'string') return !value.includes('\0')
  if (value instanceof SpelledNumber) return HELD_NUMBER.test(value.spelled)
  if (Array.isArray(value)) return value.every(isHeld)
  if (!isObject(value)) return true
  // MongoDB's drivers take an object with such names for a value of another type, and may refuse it.
  if (Object.hasOwn(value, '_bsontype') || (Object.hasOwn(value, '$ref') && Object.hasOwn(value, '$id')))
    return false
  return Object.keys(value).every((name) => !name.includes('\0') && isHeld(value[name]))
}

function algorithmOf({ length }: Uint8Array): string {
  const [name] = Object.entries(ML_DSA).find(([, { signature }]) => signature === length)!
  return name
}

/** What `qat log --event` was told. */
function sentenceOf(data: Json | undefined): string | undefined {
  const text = typeof data === 'object' && data !== null && !Array.isArray(data) ? data.text : undefined
  // Databases end a text with a NUL, or refuse it.
  return typeof text === 'string' && !text.includes('\0') ? text : undefined
}

function memberDocument(
  { index, height }: Place,
  { payload }: Envelope,
  member: Member | undefined,
  seal: Seal,
): Document {
  const since = { index, height, recorded: new Date(seal.time) }
  if (!member) {
    const { what } = decodeChange(payload)
    return { _id: String(index), ...since, change: 'removed', name: 'remove' in what ? what.remove : '' }
  }
  const { kind, name, team } = member
  const key = 'key' in member ? member.key : member.nodeKey
  const rights = member.kind === 'submitter' && { sources: [...member.sources], types: [...member.types] }
  return { _id: String(index), ...since, change: 'put', kind, name, team, keyId: keyId(key), ...rights }
}

function blockDocument(
  { height, time, term, proposer, firstIndex, count, previous }: Seal,
  leaf: Uint8Array,
): Document {
  const hashes = { hash: toHex(leafHash(leaf)), previous: toHex(previous) }
  const leaves = { index: firstIndex + count, firstIndex, leaves: count + 1 }
  return { _id: String(height), height, ...leaves, recorded: new Date(time), term, proposer, ...hashes }
}
