/**
 * The rules for appending a block to the chain, as pure functions. They do not wait and do not look anything up:
 * they return the signatures that the caller must verify, and ask the caller for duplicates.
 */

import { fromHex, toHex } from '../bytes.ts'
import { keyId } from '../crypto/keys.ts'
import { FormatError, RefusedError } from '../errors.ts'
import { ENTRY_BYTES_MAX, ENVELOPE_SIGNATURES_MAX } from '../limits.ts'
import { atOnce } from '../steps.ts'
import type { Block, SealPlace } from './block.ts'
import { adminsOf, applyChange, type Change } from './change.ts'
import { type Envelope, groupPlaceOf } from './dsse.ts'
import { type Entry, entryAt, type SignatureCheck, signatureCheck, uniqueIds } from './entry.ts'
import type { EpochStatement } from './epoch-record.ts'
import type { Claim } from './event.ts'
import type { Genesis, GenesisParameters } from './genesis.ts'
import { checkGroups, leavesOf } from './group.ts'
import type { GroupStatement } from './group-statement.ts'
import type { Submitter } from './member.ts'
import { checkMajority, type Membership } from './membership.ts'
import { maySpeak } from './pattern.ts'
import { PAYLOAD_TYPES } from './payload-types.ts'
import { EPOCH_RULES, GROUP_RULES } from './rules.ts'

/** The part of the chain's state that is needed to check the next block. */
export interface ChainState {
  readonly parameters: GenesisParameters
  /** The membership in force for the next block: genesis with all changes since. */
  readonly membership: Membership
  readonly height: number
  readonly term: number
  /** The hash of the last block, in hex. */
  readonly hash: string
  /** The number of leaves so far, which is the index of the next leaf. */
  readonly size: number
  /** The time of the last block, in milliseconds since 1970. */
  readonly time: number
}

export function genesisState(genesis: Genesis): ChainState {
  const { parameters, membership, block } = genesis
  return { parameters, membership, ...tipOf(block) }
}

/** The state after `block` with these entries. The block must have passed `checkBlock`. */
export function extend(state: ChainState, block: Block, entries: readonly Entry[]): ChainState {
  const change = entries.find((entry) => entry.change)?.change
  const membership = change ? applyChange(state.membership, change) : state.membership
  return { ...state, membership, ...tipOf(block) }
}

/** The learner that an entry would promote to validator under `membership`, if any. */
export function learnerPromotedBy(entry: Entry, membership: Membership): string | undefined {
  const what = entry.change?.what
  if (!what || !('put' in what) || what.put.kind !== 'validator') return undefined
  const { name } = what.put
  return membership.nodeByName.get(name)?.kind === 'learner' ? name : undefined
}

function tipOf(block: Block) {
  const { seal } = block
  return {
    height: seal.height,
    term: seal.term,
    hash: block.id,
    size: seal.firstIndex + seal.count + 1,
    time: seal.time,
  }
}

/**
 * The place of the next block, for its seal. Time never decreases along the chain, whatever the proposer's clock
 * says.
 */
export function nextPlace(state: ChainState, term: number, proposer: string, now: number): SealPlace {
  return {
    ledger: state.parameters.ledger,
    height: state.height + 1,
    term,
    proposer,
    previous: fromHex(state.hash),
    firstIndex: state.size,
    time: Math.max(now, state.time),
  }
}

export interface CheckedBlock {
  readonly entries: readonly Entry[]
  /** The signature of the seal. The block is valid only if this and all `entrySignatures` verify. */
  readonly sealSignature: SignatureCheck
  /** The signatures of each entry, in the order of the entries. An event leaf has none: its signature leaf covers it. */
  readonly entrySignatures: readonly (readonly SignatureCheck[])[]
}

/**
 * Checks everything about `block` as the successor of `state`, except signatures. Throws RefusedError or
 * FormatError.
 * @param now this node's clock in ms, to reject seals from the future; Infinity for blocks of the past
 * @param decode reads the leaf at an index of the block; a node can pass entries that it has decoded already
 * @param seen whether the chain already has one of the entry's `uniqueIds`
 */
export function checkBlock(
  state: ChainState,
  block: Block,
  now: number,
  seen: (id: string) => boolean,
  decode?: (leaf: Uint8Array, place: number) => Entry,
): CheckedBlock {
  return atOnce(checkBlockInSteps(state, block, now, seen, decode))
}

/** Checking entries of this many bytes takes about 1 ms. */
const STEP_BYTES = 524_288

/** Like `checkBlock`, for a caller that has other work to do: it yields now and then. */
export function* checkBlockInSteps(
  state: ChainState,
  block: Block,
  now: number,
  seen: (id: string) => boolean,
  decode: (leaf: Uint8Array, place: number) => Entry = (_, place) => entryAt(block, place),
): Generator<undefined, CheckedBlock> {
  const { seal, sealEnvelope } = block
  const { ledger, limits } = state.parameters
  if (seal.ledger !== ledger)
    throw new RefusedError('wrong-ledger', `The block belongs to ledger ${seal.ledger}.`)
  if (
    seal.height !== state.height + 1 ||
    toHex(seal.previous) !== state.hash ||
    seal.firstIndex !== state.size
  ) {
    throw new RefusedError('bad-chain', `Block ${seal.height} does not follow block ${state.height}.`)
  }
  if (seal.term < state.term)
    throw new RefusedError('bad-chain', "The term of a block is lower than its predecessor's.")
  if (seal.time < state.time) throw new RefusedError('bad-time', 'The block is older than its predecessor.')
  if (seal.time > now + limits.clockSkewMs) {
    throw new RefusedError(
      'bad-time',
      `The block's time lies more than ${limits.clockSkewMs} ms in the future.`,
    )
  }
  if (block.bytes.length > limits.blockBytes || seal.count > limits.blockEntries) {
    throw new FormatError('too-large', 'The block exceeds the limits of this ledger.')
  }
  const proposer = state.membership.validatorByName.get(seal.proposer)
  if (!proposer) throw new RefusedError('not-a-member', `The proposer ${seal.proposer} is not a validator.`)
  if (sealEnvelope.signatures.length !== 1 || sealEnvelope.signatures[0]!.keyid !== keyId(proposer.nodeKey)) {
    throw new RefusedError('unknown-key', 'The seal is not signed by its proposer.')
  }
  const ids = new Set<string>()
  const entrySignatures: (readonly SignatureCheck[])[] = []
  let changes = 0
  const entries: Entry[] = []
  let bytes = 0
  for (const [i, leaf] of block.leaves.slice(0, -1).entries()) {
    const entry = decode(leaf, i)
    for (const id of uniqueIds(entry)) {
      if (ids.has(id) || seen(id))
        throw new RefusedError('duplicate-entry', `Entry ${entry.id} is already in the chain.`)
      ids.add(id)
    }
    // The root of the seal proves its hash. The signature went with the content.
    entrySignatures.push(entry.hole ? [] : checkLeaf(state, entry))
    if (entry.change) changes++
    entries.push(entry)
    bytes += leaf.length
    if (bytes < STEP_BYTES) continue
    bytes = 0
    yield
  }
  checkGroups(entries)
  if (changes > 1) throw new RefusedError('bad-change', 'A block carries at most one membership change.')
  return { entries, sealSignature: signatureCheck(sealEnvelope, 0, proposer.nodeKey), entrySignatures }
}

/**
 * Checks whether this ledger accepts an entry or a whole group. An event needs the signature of a known submitter that may log every
 * source and type in it, and must not name another ledger. A membership change must fit the current members. It has enough
 * admins' signatures, and so has a decision. An epoch leaf has those of enough validators.
 * Returns the signatures that the caller must verify. Throws RefusedError.
 */
export function checkEntry(
  state: Pick<ChainState, 'parameters' | 'membership' | 'size'>,
  entry: Entry,
): SignatureCheck[] {
  const { leaves, group, envelope, bytes } = entry
  if (!leaves && (group || groupPlaceOf(envelope)))
    throw new RefusedError('not-permitted', 'A leaf of a group cannot be submitted without the others.')
  const { blockEntries, blockBytes } = state.parameters.limits
  if (leaves && (leaves.length > blockEntries || bytesInBlock(entry) > blockBytes - ENTRY_BYTES_MAX)) {
    const message = 'The group does not fit into a block of this ledger. Send fewer events at once.'
    throw new RefusedError('not-permitted', message, { bytes: bytes.length, blockEntries, blockBytes })
  }
  return checkLeaf(state, entry)
}

/** The bytes that an entry or a whole group adds to a block, where each leaf follows its u16 length. */
export function bytesInBlock(entry: Entry): number {
  return leavesOf(entry).reduce((sum, { bytes }) => sum + 2 + bytes.length, 0)
}

/** Like `checkEntry`, but it leaves it to the caller that groups are whole. */
function checkLeaf(
  state: Pick<ChainState, 'parameters' | 'membership' | 'size'>,
  entry: Entry,
): SignatureCheck[] {
  const { envelope, claims, change, epoch, group } = entry
  if (group) checkGroupStatement(state, group)
  if (state.membership.rules >= GROUP_RULES && (entry.leaves?.some(isRelaxed) ?? isRelaxed(entry))) {
    const message = 'An event needs URIs as "source" and "dataschema", and a media type that fits its data.'
    throw new RefusedError('not-permitted', message)
  }
  if (epoch) return checkEpoch(state, envelope, epoch)
  if (change) return checkChange(state, envelope, change)
  if (envelope.payloadType === PAYLOAD_TYPES.decision) return checkDecision(state, envelope, claims)
  if (envelope.signatures.length !== 1) {
    throw new RefusedError('bad-signature', "An entry carries exactly one signature, its submitter's.")
  }
  const { keyid } = envelope.signatures[0]!
  const submitter = state.membership.submitterByKeyId.get(keyid)
  if (!submitter) {
    throw new RefusedError('unknown-key', `No submitter of this ledger has the key ${keyid}.`, { keyid })
  }
  checkPermission(submitter, claims, state.parameters.ledger)
  return groupPlaceOf(envelope) ? [] : [signatureCheck(envelope, 0, submitter.key)]
}

function isRelaxed(entry: Entry): boolean {
  return entry.isRelaxed === true
}

function checkGroupStatement(
  { parameters, membership: { rules } }: Pick<ChainState, 'parameters' | 'membership'>,
  { ledger }: GroupStatement,
): void {
  if (ledger !== parameters.ledger)
    throw new RefusedError('wrong-ledger', `The group was signed for ledger ${ledger}.`, { ledger })
  if (rules >= GROUP_RULES) return
  const message =
    `Signed groups need protocol version ${GROUP_RULES}, and this ledger has version ${rules}. ` +
    'Sign the events as entries, or have the admins run "qat ledger member rules".'
  throw new RefusedError('groups-not-active', message, { rules })
}

/**
 * Checks that the holder of these patterns, a submitter or the principal of a token, may log the claims on the ledger
 * of this origin. Throws RefusedError.
 */
export function checkPermission(
  holder: Pick<Submitter, 'name' | 'sources' | 'types'>,
  claims: readonly Claim[],
  origin: string,
): void {
  for (const claim of claims) {
    const { source, type, ledger } = claim
    if (ledger !== undefined && ledger !== origin) {
      throw new RefusedError('wrong-ledger', `The event was signed for ledger ${ledger}.`, { ledger })
    }
    if (!maySpeak(holder, claim)) {
      const facts = { submitter: holder.name, source, type }
      throw new RefusedError(
        'not-permitted',
        `${holder.name} may not log type ${type} from ${source}.`,
        facts,
      )
    }
  }
}

function checkChange(
  { parameters, membership }: Pick<ChainState, 'parameters' | 'membership'>,
  envelope: Envelope,
  change: Change,
): SignatureCheck[] {
  const { ledger } = change
  if (ledger !== parameters.ledger) {
    throw new RefusedError('wrong-ledger', `The change was signed for ledger ${ledger}.`, { ledger })
  }
  const after = applyChange(membership, change)
  if (membership.rules >= GROUP_RULES) checkMajority(after, membership)
  return adminSignatures(membership, envelope)
}

function checkDecision(
  { parameters, membership }: Pick<ChainState, 'parameters' | 'membership'>,
  envelope: Envelope,
  claims: readonly Claim[],
): SignatureCheck[] {
  const { ledger } = claims[0]!
  if (ledger !== parameters.ledger) {
    throw new RefusedError('wrong-ledger', `The decision was signed for ledger ${ledger}.`, { ledger })
  }
  return adminSignatures(membership, envelope)
}

/** How many validators must sign an epoch leaf: as many as cosign, or as an envelope has room for. */
export function epochQuorum({ cosigners }: Pick<Membership, 'cosigners'>): number {
  return Math.min(cosigners, ENVELOPE_SIGNATURES_MAX)
}

/** It does not check the record against the blocks, so that ordering never waits for the rows. The signers have done that. */
function checkEpoch(
  { parameters, membership, size }: Pick<ChainState, 'parameters' | 'membership' | 'size'>,
  envelope: Envelope,
  { ledger, record }: EpochStatement,
): SignatureCheck[] {
  if (membership.rules < EPOCH_RULES) {
    throw new RefusedError('not-permitted', `Epoch leaves need protocol version ${EPOCH_RULES}.`)
  }
  if (ledger !== parameters.ledger) {
    throw new RefusedError('wrong-ledger', `The epoch leaf was signed for ledger ${ledger}.`, { ledger })
  }
  if (record.end > size)
    throw new RefusedError('bad-chain', 'An epoch must end before the block with its leaf.')
  const signers = envelope.signatures.map(({ keyid }) => {
    const validator = membership.validators.find(({ nodeKey }) => keyId(nodeKey) === keyid)
    if (validator) return validator
    throw new RefusedError('unknown-key', `No validator of this ledger has the key ${keyid}.`, { keyid })
  })
  const quorum = epochQuorum(membership)
  if (new Set(signers).size < quorum) {
    throw new RefusedError('not-permitted', `An epoch leaf needs the signatures of ${quorum} validators.`)
  }
  return signers.map(({ nodeKey }, i) => signatureCheck(envelope, i, nodeKey))
}

function adminSignatures(membership: Membership, envelope: Envelope): SignatureCheck[] {
  return adminsOf(membership, envelope).map((admin, i) => signatureCheck(envelope, i, admin.key))
}
