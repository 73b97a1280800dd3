/**
 * The light client: verifies a bundle with nothing but its bytes and a trusted policy. Runs unchanged in browsers.
 */
import { equalBytes, toHex } from '../bytes.ts'
import type { PublicKey, SignatureSuite } from '../crypto/suite.ts'
import { errorCode, errorMessage, FormatError, ProofError, RefusedError } from '../errors.ts'
import { formatInstant } from '../json.ts'
import { groupPlaceOf } from '../ledger/dsse.ts'
import type { Claim } from '../ledger/event.ts'
import { foundingRules } from '../ledger/genesis.ts'
import type { Member } from '../ledger/member.ts'
import { CLOCK_SKEWS_MAX, VERIFIER_SKEW_MS } from '../limits.ts'
import { leafHash } from '../merkle/hash.ts'
import { verifyInclusion } from '../merkle/verify.ts'
import {
  type Cosigner,
  type PossibleTimes,
  verifyCertificate,
  withPossibleTimes,
} from '../notes/certificate.ts'
import type { Checkpoint } from '../notes/checkpoint.ts'
import type { Policy } from '../notes/policy.ts'
import {
  BUNDLE_PARTS,
  type Bundle,
  type ChainedBundle,
  ofPart,
  type ReadBundle,
  readBundle,
} from './bundle.ts'
import { checkSignatures, type EntrySignature, type Leaf, type LeafKind, readCertifiedLeaf } from './leaf.ts'
import { type Effect, policySequence } from './next-policy.ts'
import { type Records, verifyRecordPaths, verifyRecords } from './records.ts'
import { signedFirst } from './signed-first.ts'
import { type FollowedChange, followChanges, type PolicyUpdate } from './updates.ts'
import { type AsOf, asOf } from './view-age.ts'

/**
 * What a valid bundle proves, as long as the policy's quorum is honest: this entry is at this index of this ledger,
 * for ever.
 */
export interface Proven {
  readonly origin: string
  /** The entry's index, from 0, and the number of leaves of the certified tree. */
  readonly index: number
  readonly size: number
  /** The root of the certified tree, 64 hex digits. */
  readonly root: string
  /** The entry's id: its RFC 6962 leaf hash, 64 hex digits. */
  readonly leafHash: string
  /** The policy's witnesses that cosigned, each with the time of its own clock. */
  readonly cosigners: readonly Cosigner[]
  /** Witnesses whose cosignatures do not count, because their times are impossible. */
  readonly misdated: readonly Cosigner[]
  /**
   * Seconds since 1970. By this time more than half of the quorum's cosigners had signed, each by its own clock. If
   * fewer than half of them lie, the time is within the range of the honest cosigners' times. The entry may have
   * been recorded earlier.
   */
  readonly recordedBy: number
  /**
   * When the entry was recorded, by the seal of its block. The same in every proof. Absent if the bundle has no
   * records.
   */
  readonly recorded?: Recorded
  /**
   * The submitter, by the ledger's record. Absent if the bundle has no records, and for the ledger's own records.
   */
  readonly submitter?: ProvenSubmitter
  /** The kind of leaf: a submitted entry, or one of the ledger's own records. */
  readonly kind: LeafKind
  readonly payloadType: string
  /**
   * The ids of the keys that signed the leaf: the submitter's, or for the ledger's own records those of its
   * signers.
   */
  readonly keyids: readonly string[]
  /** The entry's claims, one for each event or subject. Empty for the ledger's own records. */
  readonly claims: readonly Claim[]
  /** For an event leaf: its position, from 0, among the `size` events that share one signature. */
  readonly group?: { readonly position: number; readonly size: number }
  /**
   * `verified` with the submitter's record or with one of `keys`; `not-checked` without both; `unknown-key` if none
   * of `keys` signed the leaf. The signature of an event leaf is in the records, and is `not-checked` without them.
   */
  readonly entrySignature: EntrySignature
  /** The number of membership changes that the given policy included; absent if the policy does not say. */
  readonly policySequence?: number
  /** The further changes that were followed, in order, to the policy that the certificate satisfies. */
  readonly changes: readonly ProvenChange[]
  /**
   * The proof was verified against a saved checkpoint, whose `size` and `root` these are. No cosignature was verified, so
   * `cosigners` is empty, and `recordedBy` and `recorded.withinMs` are infinite.
   */
  readonly bySavedCheckpoint?: true
  /** Present only if the caller gave the roots of time-stamping authorities. */
  readonly timeStamp?: ProvenTimeStamp
  /** Why the proof stands. Present only if the caller named compromised keys. */
  readonly stands?: {
    /** What vouches for the tree. */
    readonly ledger: 'saved-checkpoint' | 'other-keys' | 'time-stamp'
    /** If a compromised key signed the entry or its submitter's record: what shows that the entry is older. */
    readonly signer?: 'time-stamp' | 'cosigners'
    /** The ids of the named keys of which the verdict uses no signature. They may be misspelled. */
    readonly unrelated: readonly string[]
  }
}

/** A verified RFC 3161 time stamp of a tree that contains the entry. */
export interface ProvenTimeStamp {
  /** The entry existed before this time, in ms since 1970. */
  readonly beforeMs: number
  /** The subjects of the authority's X.509 certificate, and of the trusted certificate that it leads to. */
  readonly authority: string
  readonly trustedBy: string
  /** The number of leaves of the stamped tree. */
  readonly size: number
  /**
   * Whether the stamped certificate satisfies the given policy, or is the reason why the proof `stands`. Then the quorum's
   * signatures existed by that time, too.
   */
  readonly coversQuorum: boolean
}

/** The time of a block, from its seal. */
export interface Recorded {
  readonly height: number
  /** The validator that sealed the block. */
  readonly proposer: string
  /** Milliseconds since 1970, by the proposer's clock. */
  readonly time: number
  /** The quorum's cosigners that had signed by `recordedBy`, by their own clocks. */
  readonly signedBy: readonly string[]
  /**
   * Bound in milliseconds on the difference between `time` and an honest cosigner's clock when that cosigner
   * received the entry. A validator that helps to order a block rejects a seal that is too far ahead, and cosigns
   * as soon as it has the block. A validator that fetched the block later with its certificate did not compare the
   * times; for it, the bound holds for the moment when it signed.
   */
  readonly withinMs: number
}

/** A submitter whose record was in the ledger before the entry. Its signature of the entry was verified. */
export interface ProvenSubmitter {
  readonly name: string
  readonly team: string
  /** The leaf hash of the genesis record or the change that added the key, 64 hex digits. */
  readonly record: string
}

/** A membership change that a quorum of the previous validators certified. */
export interface ProvenChange {
  readonly sequence: number
  /** The entry id of the change, 64 hex digits. */
  readonly id: string
  readonly what:
    | { readonly put: { readonly kind: Member['kind']; readonly name: string } }
    | { readonly remove: string }
  readonly effect: Effect
  /** The protocol version that it activates. Such a change only repeats a record. */
  readonly rules?: number
}

export interface VerifyOptions {
  /** Public keys that the caller knows. The leaf's signatures by these keys are verified as well. */
  readonly keys?: readonly PublicKey[]
  /** Reject a leaf that none of `keys` signed, with the code unknown-key. */
  readonly requireKnownKey?: boolean
  /**
   * The caller's clock in ms since 1970. Cosignatures more than VERIFIER_SKEW_MS ahead of it do not count. Without
   * it, only times after the year 9999 are rejected.
   */
  readonly now?: number
}

export type Verdict = { readonly ok: true; readonly proves: Proven } | Refusal

/**
 * The phases of a verification, in order: reading the files, the certificate by the policy, the entry's place in the
 * certified tree, the ledger's records with their times and the submitter's signature, and the `keys` of the caller.
 */
export const PHASES = ['files', 'certificate', 'place', 'records', 'keys'] as const
export type Phase = (typeof PHASES)[number]

/** The verifier's own inputs to the verification. */
export type Means = 'policy' | 'keys' | 'clock' | 'release'

/**
 * `code` is that of a QatError, and `reason` is a sentence for people. `part` names a file that is not in its
 * format: it is damaged, or of another kind, and nothing was verified. `unfit` means that the proof may be valid
 * with another policy, other keys, another clock or a newer release. Without both, the proof is false.
 */
export interface Refusal {
  readonly ok: false
  readonly code: string
  readonly reason: string
  readonly failedAt: Phase
  readonly part?: keyof Bundle
  readonly unfit?: Means
}

const UNFIT: Readonly<Record<string, Means>> = {
  'wrong-origin': 'policy',
  'no-log-signature': 'policy',
  'quorum-not-met': 'policy',
  'stale-change': 'policy',
  'unknown-key': 'keys',
  'after-now': 'clock',
  'unknown-rules': 'release',
}

/** Which input of the verifier may be the cause of an error with this code. Undefined if the error shows a false proof. */
export function unfitFor(code: string): Means | undefined {
  return UNFIT[code]
}

/**
 * Verifies a bundle. Never throws: every failure is a verdict. Verifies the entry's place in the ledger first, then
 * reads the leaf as strictly as the validators do. The validators checked the submitter's signature before they
 * recorded the entry. With `keys`, this function checks it too, and does not rely on them.
 */
export function verifyBundle(
  suite: SignatureSuite,
  bundle: ChainedBundle,
  options: VerifyOptions = {},
): Promise<Verdict> {
  return judge((enter) => prove(suite, bundle, options, enter))
}

/**
 * The age of the checkpoint that a proof rests on. Null with a saved checkpoint, whose time only its owner knows.
 * @param newest the last entry of the proof: the cosignatures that count for it count for all
 */
export function proofAsOf({ size, recordedBy, bySavedCheckpoint }: Proven, nowMs: number): AsOf | null {
  return bySavedCheckpoint ? null : asOf({ size, signedMs: 1_000 * recordedBy }, nowMs)
}

type Enter = (phase: Phase) => void

/** Turns the result or the error of a verification into a verdict. */
export async function judge(verify: (enter: Enter) => Promise<Proven>): Promise<Verdict> {
  let failedAt: Phase = 'files'
  const enter = (phase: Phase) => {
    failedAt = phase
  }
  try {
    return { ok: true, proves: await verify(enter) }
  } catch (error) {
    const code = errorCode(error)
    const part = BUNDLE_PARTS.find((name) => error instanceof FormatError && error.facts.part === name)
    const unfit = unfitFor(code)
    return {
      ok: false,
      code,
      reason: errorMessage(error),
      failedAt,
      ...(part && { part }),
      ...(unfit && { unfit }),
    }
  }
}

async function prove(
  suite: SignatureSuite,
  bundle: ChainedBundle,
  options: VerifyOptions,
  enter: Enter,
): Promise<Proven> {
  const read = readBundle(bundle)
  const { policy: trusted, proof, size, records, updates } = read
  enter('certificate')
  const sequence = policySequence(trusted)
  const followed = await followOnce(suite, bundle.policy, trusted, due(sequence, updates, size)).catch(
    (error: unknown) => {
      throw ofPart(errorCode(error) === 'bad-policy' ? 'policy' : 'updates', error)
    },
  )
  const policy = followed.at(-1)?.policy ?? trusted
  const given = await verifyCertificate(suite, policy, proof.checkpoint).catch((error: unknown) => {
    throw ofPart('proof', error)
  })
  const leaf = await verifyLeaf(suite, bundle.entry, read, given.checkpoint, enter, followed)
  const certificate = withPossibleTimes(policy, given, possibleTimes(records, options.now))
  const { early, recordedBy } = signedFirst(policy, certificate)

  enter('keys')
  return {
    ...(await provenLeaf(suite, leaf, read, given.checkpoint, options)),
    cosigners: certificate.cosigners,
    misdated: given.cosigners.filter(({ name }) =>
      certificate.cosigners.every((other) => other.name !== name),
    ),
    recordedBy,
    ...(records && told(records, early, recordedBy)),
    ...(sequence !== undefined && { policySequence: sequence }),
    changes: followed.map(provenChange),
  }
}

interface Followed {
  readonly suite: SignatureSuite
  readonly policy: Uint8Array
  readonly updates: readonly PolicyUpdate[]
  readonly changes: readonly FollowedChange[]
}

/** By the first update. The bundles of a proof set share their updates, and a long chain takes seconds. */
const lastFollowed = new WeakMap<PolicyUpdate, Followed>()

/** @param text the file of `trusted` */
async function followOnce(
  suite: SignatureSuite,
  text: Uint8Array,
  trusted: Policy,
  updates: readonly PolicyUpdate[],
): Promise<readonly FollowedChange[]> {
  const [first] = updates
  if (!first) return []
  const last = lastFollowed.get(first)
  const isSame =
    last?.suite === suite &&
    equalBytes(last.policy, text) &&
    last.updates.length === updates.length &&
    last.updates.every((update, i) => update === updates[i])
  if (isSame) return last.changes
  const policy = Uint8Array.from(text)
  const changes = await followChanges(suite, trusted, updates)
  lastFollowed.set(first, { suite, policy, updates, changes })
  return changes
}

type PlacedEntry = Leaf & { readonly hash: Uint8Array }

/** Verifies that the entry and its records are leaves of this tree, and reads the entry. */
export async function verifyLeaf(
  suite: SignatureSuite,
  entry: Uint8Array,
  { proof: { index, path }, records }: ReadBundle,
  tree: Checkpoint,
  enter: Enter,
  followed: readonly FollowedChange[] = [],
): Promise<PlacedEntry> {
  enter('place')
  const hash = leafHash(entry)
  verifyInclusion({ ...tree, index, leafHash: hash, path })
  enter('records')
  if (records) verifyRecordPaths(records, tree)
  const founded = records?.genesis.index === 0 ? foundingRules(records.genesis.parameters.limits) : 1
  const rules = followed.reduce((latest, { change }) => Math.max(latest, change.rules ?? 0), founded)
  const leaf = readCertifiedLeaf(entry, rules)
  if (records) await verifyRecords(suite, records, { ...tree, ...leaf, index, hash })
  return { ...leaf, hash }
}

/** Checks the caller's keys, and returns what is proven about the leaf itself. */
export async function provenLeaf(
  suite: SignatureSuite,
  { kind, envelope, claims, hash }: PlacedEntry,
  { proof, records }: ReadBundle,
  { origin, size, root }: Checkpoint,
  { keys, requireKnownKey }: VerifyOptions,
): Promise<Omit<Proven, 'cosigners' | 'misdated' | 'recordedBy' | 'changes'>> {
  const keyids = envelope.signatures.map(({ keyid }) => keyid)
  const inGroup = groupPlaceOf(envelope)
  const signed = inGroup ? records?.group?.envelope : envelope
  const byKeys = keys && signed ? await checkSignatures(suite, signed, keys) : 'not-checked'
  if (requireKnownKey && byKeys !== 'verified') {
    const message = signed
      ? 'None of the keys that are known here signed the entry.'
      : 'The signature of this event is in the records, which the proof lacks. Ask for the whole proof.'
    throw new RefusedError('unknown-key', message, { keyids })
  }
  return {
    origin,
    index: proof.index,
    size,
    root: toHex(root),
    leafHash: toHex(hash),
    kind,
    payloadType: envelope.payloadType,
    keyids,
    claims,
    ...(inGroup && { group: { position: inGroup.position, size: inGroup.size } }),
    entrySignature: records?.submitter ? 'verified' : byKeys,
  }
}

/** The verified content of the records. */
export function told(
  { genesis, seal, submitter }: Records,
  early: readonly Cosigner[],
  recordedBy: number,
): Pick<Proven, 'recorded' | 'submitter'> {
  const { height, proposer, time } = seal.seal
  const { clockSkewMs } = genesis.parameters.limits
  const earliest = Math.min(recordedBy, ...early.map(({ timestamp }) => timestamp))
  // A cosigner's timestamp is the beginning of the second in which it signed.
  const withinMs = Math.max(clockSkewMs, 1_000 * (recordedBy + 1) - time, time - 1_000 * earliest)
  const recorded = { height, proposer, time, signedBy: early.map(({ name }) => name), withinMs }
  if (!submitter) return { recorded }
  const { name, team } = submitter.record
  return { recorded, submitter: { name, team, record: toHex(leafHash(submitter.leaf)) } }
}

/**
 * The range of possible cosignature times: not before the seal of the entry's block, and not in the verifier's
 * future. Throws ProofError after-now if the seal itself is from the future.
 */
export function possibleTimes(records: Records | undefined, now: number | undefined): PossibleTimes {
  const latestMs = now === undefined ? Number.POSITIVE_INFINITY : now + VERIFIER_SKEW_MS
  const latest = now === undefined ? {} : { latest: Math.floor(latestMs / 1_000) }
  if (!records) return latest
  const { time } = records.seal.seal
  if (time > latestMs) {
    const message = `Its block was sealed at ${formatInstant(time)}, which is after now by this machine's clock.`
    throw new ProofError('after-now', message, { time, now })
  }
  const slackMs = CLOCK_SKEWS_MAX * records.genesis.parameters.limits.clockSkewMs
  return { ...latest, earliest: Math.floor((time - slackMs) / 1_000) }
}

/**
 * The updates that a policy of this sequence still needs, for a proof in a tree of this size. A bundle serves
 * verifiers with older and newer policies, so it may contain updates that this policy already includes, and later
 * ones than the proof needs. This selection uses unverified data; `followChanges` then verifies the updates
 * completely and in order.
 */
export function due(
  sequence: number | undefined,
  updates: readonly PolicyUpdate[],
  size: number,
): PolicyUpdate[] {
  if (sequence === undefined) return []
  return updates.filter((update) => update.change.sequence > sequence && update.size < size)
}

/** The change as plain data, without keys. */
export function provenChange({
  id,
  effect,
  change: { sequence, what, rules },
}: FollowedChange): ProvenChange {
  if ('remove' in what) return { sequence, id, what, effect }
  const { kind, name } = what.put
  return { sequence, id, what: { put: { kind, name } }, effect, ...(rules !== undefined && { rules }) }
}
