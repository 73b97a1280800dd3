/**
 * The ledger's own records about an entry, as part of its proof: genesis, the seal of the entry's block (when), the
 * record of its submitter (who), and for an event leaf the signature leaf of its group. Each is a leaf of the same
 * certified tree, so a verifier need not ask or trust anyone else.
 */
import { fromUtf8, toHex, utf8 } from '../bytes.ts'
import { keyId } from '../crypto/keys.ts'
import type { SignatureSuite } from '../crypto/suite.ts'
import { FormatError, ProofError, RefusedError } from '../errors.ts'
import { array, count, fields, type Json, object, parseCanonicalJson, parseJson } from '../json.ts'
import { checkPermission } from '../ledger/chain.ts'
import { decodeChange } from '../ledger/change.ts'
import { type Envelope, groupPlaceOf, respell } from '../ledger/dsse.ts'
import type { Claim } from '../ledger/event.ts'
import { type GenesisParameters, readParameters } from '../ledger/genesis.ts'
import { groupRange } from '../ledger/group.ts'
import { decodeGroupStatement, type GroupStatement } from '../ledger/group-statement.ts'
import { decodeMember, type Submitter } from '../ledger/member.ts'
import { PAYLOAD_TYPES, SUBMITTED } from '../ledger/payload-types.ts'
import { decodeSeal, hash, type Seal } from '../ledger/seal.ts'
import { GROUP_EVENTS_MAX, PROOF_HASHES_MAX, RECORDS_BYTES_MAX } from '../limits.ts'
import { leafHash } from '../merkle/hash.ts'
import { verifyInclusion } from '../merkle/verify.ts'
import type { Checkpoint } from '../notes/checkpoint.ts'
import { checkSignatures } from './leaf.ts'

const EVENT_PATH_MAX = Math.ceil(Math.log2(GROUP_EVENTS_MAX))

/** A leaf and its place in the proof's tree. */
export interface PlacedLeaf {
  readonly index: number
  /** The leaf, byte for byte. */
  readonly leaf: Uint8Array
  /** RFC 6962 inclusion path, the leaf's sibling first. */
  readonly path: readonly Uint8Array[]
}

/** The signature leaf of an event's group. */
export interface GroupRecord extends PlacedLeaf {
  /** The inclusion path of the event leaf in the tree of its group. */
  readonly eventPath: readonly Uint8Array[]
}

/** The records as a node collects them. */
export interface RecordLeaves {
  /** The first leaf of the tree, with the ledger's parameters. */
  readonly genesis: PlacedLeaf
  /** Present if and only if the entry is an event leaf. */
  readonly group?: GroupRecord
  /** The last leaf of the entry's block. */
  readonly seal: PlacedLeaf
  /**
   * The member record of the entry's submitter in genesis, or the change that added it. Absent for the ledger's own
   * records.
   */
  readonly submitter?: PlacedLeaf
}

/** The records as `decodeRecords` parses them. Nothing is verified. */
export interface Records {
  readonly genesis: PlacedLeaf & { readonly parameters: GenesisParameters }
  readonly group?: GroupRecord & { readonly envelope: Envelope; readonly statement: GroupStatement }
  readonly seal: PlacedLeaf & { readonly seal: Seal }
  /** `ledger` is the ledger for which the change was signed. */
  readonly submitter?: PlacedLeaf & { readonly record: Submitter; readonly ledger?: string }
}

/** Encodes the records in canonical JSON. Throws FormatError if a leaf is of another kind. */
export function encodeRecords(records: RecordLeaves): Uint8Array {
  const bytes = utf8(printRecords(records))
  decodeRecords(bytes)
  return bytes
}

/** The text of `encodeRecords`, without its check. Leaves are canonical JSON, so they go in as they are. */
export function printRecords({ genesis, group, seal, submitter }: RecordLeaves): string {
  const hashes = (path: readonly Uint8Array[]) => JSON.stringify(path.map(toHex))
  const print = ({ index, leaf, path }: PlacedLeaf, before = '') =>
    `{${before}"index":${index},"leaf":${fromUtf8(leaf)},"path":${hashes(path)}}`
  const second = group ? `,"group":${print(group, `"eventPath":${hashes(group.eventPath)},`)}` : ''
  const last = submitter ? `,"submitter":${print(submitter)}` : ''
  return `{"genesis":${print(genesis)}${second},"seal":${print(seal)}${last}}`
}

/** Reads the output of `encodeRecords`, and rejects anything else. Verifies nothing. Throws FormatError. */
export function decodeRecords(bytes: Uint8Array): Records {
  const found = fields(
    parseCanonicalJson(bytes, RECORDS_BYTES_MAX),
    'The records',
    ['genesis', 'seal'],
    ['group', 'submitter'],
  )
  const genesis = placed(found.genesis, '"genesis"', [PAYLOAD_TYPES.genesis])
  const seal = placed(found.seal, '"seal"', [PAYLOAD_TYPES.seal])
  const { parameters } = readParameters(genesis.envelope)
  const records = {
    genesis: { ...genesis.placed, parameters },
    ...(found.group !== undefined && { group: groupFromJson(found.group) }),
    seal: { ...seal.placed, seal: decodeSeal(seal.envelope.payload) },
  }
  if (found.submitter === undefined) return records
  const submitter = placed(found.submitter, '"submitter"', [PAYLOAD_TYPES.member, PAYLOAD_TYPES.change])
  return { ...records, submitter: { ...submitter.placed, ...submitterIn(submitter.envelope) } }
}

export type EventRecords = Required<Pick<Records, 'group' | 'seal'> & Pick<RecordLeaves, 'submitter'>>

/** A faster `decodeRecords` for an event leaf, for callers that only take the leaves out. Throws FormatError. */
export function readEventRecords(text: string): EventRecords {
  const found = object(parseJson(text, RECORDS_BYTES_MAX), 'The records')
  const seal = placed(found.seal, '"seal"', [PAYLOAD_TYPES.seal])
  return {
    group: groupFromJson(found.group ?? null),
    seal: { ...seal.placed, seal: decodeSeal(seal.envelope.payload) },
    submitter: placed(found.submitter, '"submitter"', [PAYLOAD_TYPES.member, PAYLOAD_TYPES.change]).placed,
  }
}

function groupFromJson(value: Json): NonNullable<Records['group']> {
  const { eventPath, ...rest } = fields(value, '"group"', ['eventPath', 'index', 'leaf', 'path'])
  const { placed: leaf, envelope } = placed(rest as Json, '"group"', [PAYLOAD_TYPES.group])
  return {
    ...leaf,
    eventPath: eventPathFromJson(eventPath),
    envelope,
    statement: decodeGroupStatement(envelope.payload),
  }
}

/** Throws FormatError. */
export function eventPathFromJson(value: Json | undefined): Uint8Array[] {
  return array(value, '"eventPath"', 1, EVENT_PATH_MAX).map((item) => hash(item, 'A hash'))
}

/** The leaves of the records. */
export function leavesOfRecords({ genesis, group, seal, submitter }: RecordLeaves): PlacedLeaf[] {
  return [genesis, group, seal, submitter].filter((record) => record !== undefined)
}

function placed(
  value: Json | undefined,
  what: string,
  types: readonly string[],
): { placed: PlacedLeaf; envelope: Envelope } {
  const found = fields(value, what, ['index', 'leaf', 'path'])
  const { envelope, bytes } = respell(found.leaf as Json)
  if (!types.includes(envelope.payloadType)) {
    throw new FormatError('unknown-payload-type', `${what} holds a leaf of another kind.`)
  }
  const path = array(found.path, `The path of ${what}`, 0, PROOF_HASHES_MAX)
  const index = count(found.index, `The index of ${what}`)
  return { placed: { index, leaf: bytes, path: path.map((item) => hash(item, 'A hash')) }, envelope }
}

/** The submitter that a genesis record or a change adds. */
function submitterIn({ payloadType, payload }: Envelope): { record: Submitter; ledger?: string } {
  if (payloadType === PAYLOAD_TYPES.member) return { record: checkSubmitter(decodeMember(payload)) }
  const { ledger, what } = decodeChange(payload)
  return { record: checkSubmitter('put' in what ? what.put : undefined), ledger }
}

function checkSubmitter(member: ReturnType<typeof decodeMember> | undefined): Submitter {
  if (member?.kind === 'submitter') return member
  throw new FormatError('bad-field', '"submitter" is not the record of a submitter.')
}

/** The verified facts about the entry, with which the records must agree. */
export interface ProvenPlace {
  readonly origin: string
  readonly index: number
  /** The entry's leaf hash. */
  readonly hash: Uint8Array
  readonly envelope: Envelope
  /** Empty for the ledger's own records. */
  readonly claims: readonly Claim[]
}

/** Verifies that the records are leaves of the certified tree. Throws ProofError. */
export function verifyRecordPaths({ genesis, group, seal, submitter }: Records, tree: Checkpoint): void {
  verifyPlaced(genesis, 'genesis', tree)
  verifyPlaced(seal, 'seal', tree)
  if (group) verifyPlaced(group, 'signature leaf', tree)
  if (submitter) verifyPlaced(submitter, "submitter's record", tree)
}

/**
 * Verifies that records which have passed `verifyRecordPaths` belong to this entry, that its submitter was
 * allowed to log it, and the submitter's signature. It relies on the validators for the time of the seal. It cannot
 * know whether a later change removed or replaced the submitter's record before the entry: a prover can choose an old
 * record of the same key. Throws ProofError and RefusedError.
 */
export async function verifyRecords(
  suite: SignatureSuite,
  records: Records,
  place: ProvenPlace,
): Promise<void> {
  const { genesis, seal, submitter } = records
  const { origin, index, envelope, claims } = place
  const { firstIndex, count, ledger } = seal.seal
  if (ledger !== origin || genesis.parameters.ledger !== origin) throw otherLedger()
  const isLast = seal.index === firstIndex + count
  if (genesis.index !== 0 || !isLast || index < firstIndex || index > seal.index) {
    throw new ProofError('out-of-range', "The records are not those of the entry's block.", { index })
  }
  if (SUBMITTED.includes(envelope.payloadType) !== (submitter !== undefined)) {
    throw new ProofError(
      'wrong-submitter',
      'The records must name a submitter for a submitted entry, and only then.',
    )
  }
  const signed = verifyGroup(records, place)
  if (!submitter) return
  const { record } = submitter
  if (submitter.ledger !== undefined && submitter.ledger !== origin) throw otherLedger()
  const [signature, ...others] = signed.signatures
  const isOwn = others.length === 0 && signature?.keyid === keyId(record.key)
  if (!isOwn || submitter.index >= firstIndex) {
    throw new ProofError(
      'wrong-submitter',
      `The record of ${record.name} is not that of the entry's submitter.`,
    )
  }
  checkPermission(record, claims, origin)
  await checkSignatures(suite, signed, [record.key])
}

/** Verifies that an event leaf belongs to the group in its records. Returns the envelope that has the entry's signature. */
function verifyGroup({ group, seal }: Records, place: ProvenPlace): Envelope {
  const { origin, index, envelope } = place
  const claimed = groupPlaceOf(envelope)
  if (!claimed && !group) return envelope
  if (!claimed || !group)
    throw new ProofError('wrong-group', 'The records must have a group for an event leaf, and only then.')
  const { ledger, root, size } = group.statement
  if (ledger !== origin) throw otherLedger()
  const { first, signature } = groupRange(index, claimed)
  const isInBlock = first >= seal.seal.firstIndex && signature < seal.index
  const isSameKey = group.envelope.signatures[0]!.keyid === envelope.signatures[0]!.keyid
  if (group.index !== signature || !isInBlock || size !== claimed.size || !isSameKey)
    throw new ProofError('wrong-group', "The signature leaf is not that of the event's group.", { index })
  try {
    verifyInclusion({ index: claimed.position, size, leafHash: place.hash, path: group.eventPath, root })
  } catch (cause) {
    if (!(cause instanceof ProofError)) throw cause
    const message = 'The event is not among those that the signature of its group covers.'
    throw new ProofError('wrong-group', message, { index }, { cause })
  }
  return group.envelope
}

function verifyPlaced({ index, leaf, path }: PlacedLeaf, what: string, { size, root }: Checkpoint): void {
  try {
    verifyInclusion({ index, size, leafHash: leafHash(leaf), path, root })
  } catch (cause) {
    if (!(cause instanceof ProofError)) throw cause
    throw new ProofError(
      cause.code,
      `The ${what} is not a leaf of this ledger. ${cause.message}`,
      cause.facts,
      {
        cause,
      },
    )
  }
}

function otherLedger(): RefusedError {
  return new RefusedError('wrong-ledger', 'The records are those of another ledger.')
}
