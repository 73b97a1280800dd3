/**
 * What time stamps add to a verified proof, and whether it still stands when keys are compromised (FORMATS.md, "Time
 * stamps" and "Compromised keys").
 */
import { equalBytes, toHex, utf8 } from '../bytes.ts'
import { sha256 } from '../crypto/hash.ts'
import { keyId } from '../crypto/keys.ts'
import type { SignatureSuite } from '../crypto/suite.ts'
import { errorCode, ProofError } from '../errors.ts'
import { formatInstant } from '../json.ts'
import { decodeEnvelope } from '../ledger/dsse.ts'
import { PAYLOAD_TYPES } from '../ledger/payload-types.ts'
import { type Certificate, namesOf, verifyCertificate, withPossibleTimes } from '../notes/certificate.ts'
import type { Checkpoint } from '../notes/checkpoint.ts'
import { type Policy, quorumWitnesses, satisfied } from '../notes/policy.ts'
import { COSIGNATURE_TYPE, type VerifierKey } from '../notes/vkey.ts'
import { type Anchor, certifiedTree, type Stamp, verifyAnchor } from './anchors.ts'
import { type ChainedBundle, type ReadBundle, readBundle } from './bundle.ts'
import { policySequence, validatorsQuorum } from './next-policy.ts'
import { signedFirst } from './signed-first.ts'
import { type FollowedChange, followChanges, type PolicyUpdate } from './updates.ts'
import {
  due,
  type Proven,
  type ProvenTimeStamp,
  possibleTimes,
  provenChange,
  told,
  unfitFor,
} from './verify.ts'
import { lastIndex, readWithoutPolicy } from './verify-saved.ts'

/** What a token proves to a verifier that trusts its authority. */
export type StampedTime = Pick<ProvenTimeStamp, 'beforeMs' | 'authority' | 'trustedBy'>

/**
 * Verifies a token for this SHA-256 hash. Returns the reason if it does not count for this verifier. Throws ProofError
 * bad-time-stamp if it is false.
 */
export type TokenCheck = (stamp: Stamp, imprint: Uint8Array) => StampedTime | { readonly reason: string }

/** The time since which each key is compromised, in ms since 1970, by key id or by the name of a witness. */
export type Compromised = ReadonlyMap<string, number>

export interface Doubts {
  readonly anchors: readonly Anchor[]
  /** With it, an entry needs a time stamp. */
  readonly checkToken?: TokenCheck | undefined
  readonly compromised: Compromised
  /** The same by the names of submitters, for those whose key ids the verifier does not know. */
  readonly submitters: Compromised
  readonly now: number
}

type CountingStamp = StampedTime & { readonly size: number; readonly certificate: string }

/** A certificate with only the cosigners that count. They satisfy the policy. */
interface Vouched {
  readonly policy: Policy
  readonly certificate: Certificate
  readonly changes: readonly FollowedChange[]
}

/** What the policy and its updates rest on. */
interface PolicyKeys {
  /** Key ids and names. */
  readonly cosigners: ReadonlySet<string | undefined>
  /** The key ids of those who have signed a followed change. */
  readonly admins: ReadonlySet<string>
}

/** A compromised key that may have signed an entry, or have admitted its submitter. */
interface Suspect {
  readonly key: string
  readonly sinceMs: number
  readonly did: string
}

/** The key id of a cosigner key; undefined for keys of other types, which never count alone. */
export function cosignerKeyId({ type, bytes }: VerifierKey): string | undefined {
  return type === COSIGNATURE_TYPE ? keyId({ alg: 'ML-DSA-44', bytes }) : undefined
}

export const imprintOf = (certificate: string): Uint8Array => sha256(utf8(certificate))

/** Judges the entries of ONE proof: they share its tree, policy and updates, so these are examined once. */
export class Standing {
  readonly #suite: SignatureSuite
  readonly #doubts: Doubts
  #stamps: { readonly counting: readonly CountingStamp[]; readonly reasons: readonly string[] } | undefined
  #changes: Promise<readonly FollowedChange[]> | undefined
  #policyKeys: PolicyKeys | undefined
  readonly #vouched = new Map<string, Promise<Vouched | undefined>>()

  constructor(suite: SignatureSuite, doubts: Doubts) {
    this.#suite = suite
    this.#doubts = doubts
  }

  /**
   * Returns the result with its time stamp, and without what rests on compromised keys. Throws ProofError no-time-stamp
   * or compromised-key if the proof may still be true, and other errors if it is false.
   * @param proven the verified result of `bundle`
   * @param renewed the bundle under a later certificate, if that one was verified instead
   */
  async judge(proven: Proven, bundle: ChainedBundle, renewed?: ChainedBundle): Promise<Proven> {
    const read = proven.bySavedCheckpoint ? readWithoutPolicy(bundle) : readBundle(bundle)
    const stamps = this.#covering(read)
    const [first] = stamps
    const stamped = first && { ...proven, timeStamp: await this.#describe(first, proven, read) }
    if (this.#doubts.compromised.size === 0) return stamped ?? proven
    const { ledger, proves } = await this.#ground(
      stamped ?? proven,
      read,
      renewed && readBundle(renewed),
      stamps,
    )
    const { cosigners, admins } = await this.#keysOfPolicy(read)
    const suspects = this.#suspects(proven, read, cosigners)
    const signer = signerGround(proves, suspects)
    const unrelated = [...this.#doubts.compromised.keys()].filter(
      (id) => !cosigners.has(id) && !admins.has(id) && suspects.every(({ key }) => key !== id),
    )
    return { ...proves, stands: { ledger, ...(signer && { signer }), unrelated } }
  }

  async #keysOfPolicy({ policy, updates }: ReadBundle): Promise<PolicyKeys> {
    if (this.#policyKeys) return this.#policyKeys
    const changes = (await this.#changes) ?? []
    const sequences = new Set(changes.map(({ change }) => change.sequence))
    this.#policyKeys = {
      cosigners: cosignersOf([policy, ...changes.map((change) => change.policy)]),
      admins: new Set(updates.filter(({ change }) => sequences.has(change.sequence)).flatMap(adminsOf)),
    }
    return this.#policyKeys
  }

  async #describe(stamp: CountingStamp, proven: Proven, read: ReadBundle): Promise<ProvenTimeStamp> {
    const { certificate, ...time } = stamp
    const { beforeMs } = stamp
    const vouched = proven.bySavedCheckpoint ? undefined : await this.#vouch(read, certificate, beforeMs)
    // No stamp covers the certificate of a change, so a forger may have admitted the stamped cosigners afterwards.
    const byOwnPolicy =
      vouched && vouched.changes.length > 0
        ? await this.#vouchUnchanged(read, certificate, beforeMs)
        : vouched
    return { ...time, coversQuorum: byOwnPolicy !== undefined }
  }

  /** The stamps that count and cover the entry, the earliest first. */
  #covering(read: ReadBundle): readonly CountingStamp[] {
    const { anchors, checkToken } = this.#doubts
    if (!checkToken) return []
    this.#stamps ??= checkStamps(anchors, certifiedTree(read.proof.checkpoint), checkToken)
    const { counting, reasons } = this.#stamps
    const covering = counting.filter(({ size }) => lastIndex(read) < size)
    if (covering.length > 0) return covering
    const later =
      counting.length > 0 ? [`Entry ${read.proof.index} was recorded after the stamped tree.`] : []
    const why = [...later, ...new Set(reasons)].join(' ')
    throw new ProofError(
      'no-time-stamp',
      why ? `No time stamp in it counts. ${why}` : 'It has no time stamp.',
    )
  }

  /** Why the tree can still be trusted, and the result by the signatures that count. */
  async #ground(
    proven: Proven,
    read: ReadBundle,
    renewed: ReadBundle | undefined,
    stamps: readonly CountingStamp[],
  ): Promise<{ readonly ledger: NonNullable<Proven['stands']>['ledger']; readonly proves: Proven }> {
    if (proven.bySavedCheckpoint) return { ledger: 'saved-checkpoint', proves: proven }
    const never = Number.POSITIVE_INFINITY
    const own = renewed
      ? await this.#counted(renewed.policy, renewed.proof.checkpoint, never, [])
      : await this.#vouch(read, read.proof.checkpoint, never)
    const byOthers = own && this.#restated(proven, own, read)
    if (byOthers) return { ledger: 'other-keys', proves: byOthers }
    for (const stamp of stamps) {
      const vouched = await this.#vouch(read, stamp.certificate, stamp.beforeMs)
      const proves = vouched && this.#restated(proven, vouched, read)
      if (!proves) continue
      const { certificate: _, ...time } = stamp
      return { ledger: 'time-stamp', proves: { ...proves, timeStamp: { ...time, coversQuorum: true } } }
    }
    const message =
      'Its certificate, or a membership change before it, needs the signature of a compromised key. No time stamp shows that the signature is older than the compromise, and the time in the signature is no evidence.'
    throw new ProofError('compromised-key', message)
  }

  #restated(
    proven: Proven,
    { policy, certificate: given, changes }: Vouched,
    { records }: ReadBundle,
  ): Proven | undefined {
    let certificate: Certificate
    try {
      certificate = withPossibleTimes(policy, given, possibleTimes(records, this.#doubts.now))
    } catch (error) {
      if (error instanceof ProofError) return undefined
      throw error
    }
    const { early, recordedBy } = signedFirst(policy, certificate)
    const { checkpoint, cosigners } = certificate
    return {
      ...proven,
      ...(records && told(records, early, recordedBy)),
      size: checkpoint.size,
      root: toHex(checkpoint.root),
      cosigners,
      misdated: given.cosigners.filter((each) => !cosigners.includes(each)),
      recordedBy,
      changes: changes.map(provenChange),
    }
  }

  #suspects(
    { index, keyids, kind }: Proven,
    { records }: ReadBundle,
    cosigners: PolicyKeys['cosigners'],
  ): Suspect[] {
    const { compromised, submitters } = this.#doubts
    const among = (since: Compromised, keys: readonly string[], did: string) =>
      keys.flatMap((key) => (since.has(key) ? [{ key, sinceMs: since.get(key)!, did }] : []))
    const signed = `has signed entry ${index}`
    const own = among(compromised, keyids, signed)
    if (records?.submitter) {
      // Genesis is older than any compromise.
      const envelope = decodeEnvelope(records.submitter.leaf)
      const admins = envelope.payloadType === PAYLOAD_TYPES.change ? adminsOf({ envelope }) : []
      return [
        ...own,
        ...among(submitters, [records.submitter.record.name], signed),
        ...among(compromised, admins, `has signed the record of the submitter of entry ${index}`),
      ]
    }
    if (kind !== 'entry') return own
    // The sender may have left out the records, because they show a compromised key.
    const others = [...compromised.keys()].filter((key) => !cosigners.has(key) && !keyids.includes(key))
    const maybe = `may be behind entry ${index}, whose proof lacks the record of its submitter`
    return [...own, ...among(compromised, others, maybe), ...among(submitters, [...submitters.keys()], maybe)]
  }

  #since(key: string | undefined): number {
    return this.#doubts.compromised.get(key ?? '') ?? Number.POSITIVE_INFINITY
  }

  /** Verifies a certificate that is known to have existed at `knownMs`, under the policy for its size. */
  #vouch(read: ReadBundle, note: string, knownMs: number): Promise<Vouched | undefined> {
    const name = `${knownMs} ${note}`
    const vouch = async () => {
      this.#changes ??= this.#follow(read)
      const { size } = certifiedTree(note)
      const changes = (await this.#changes).filter((change) => change.size < size)
      return this.#counted(changes.at(-1)?.policy ?? read.policy, note, knownMs, changes)
    }
    if (!this.#vouched.has(name)) this.#vouched.set(name, vouch())
    return this.#vouched.get(name)!
  }

  /** Like `#vouch`, under the verifier's own policy. */
  #vouchUnchanged({ policy }: ReadBundle, note: string, knownMs: number): Promise<Vouched | undefined> {
    const name = `unchanged ${knownMs} ${note}`
    if (!this.#vouched.has(name)) this.#vouched.set(name, this.#counted(policy, note, knownMs, []))
    return this.#vouched.get(name)!
  }

  /**
   * The changes up to the first that needs a compromised key: in its certificate, which no stamp covers, or as that of an
   * admin, unless the change was certified before the compromise.
   */
  async #follow({ policy, updates, size }: ReadBundle): Promise<readonly FollowedChange[]> {
    const largest = Math.max(size, ...(this.#stamps?.counting ?? []).map((stamp) => stamp.size))
    const needed = due(policySequence(policy), updates, largest)
    const changes = await followChanges(this.#suite, policy, needed)
    if (this.#doubts.compromised.size === 0) return changes
    for (const [i, update] of needed.entries()) {
      const before = changes[i - 1]?.policy ?? policy
      const validators = { ...before, quorum: validatorsQuorum(before) }
      const vouched = await this.#counted(validators, update.proof.checkpoint, Number.POSITIVE_INFINITY, [])
      const sinceMs = Math.min(...adminsOf(update).map((keyid) => this.#since(keyid)))
      if (!vouched || !isSignedBefore(signedFirst(validators, vouched.certificate), sinceMs))
        return changes.slice(0, i)
    }
    return changes
  }

  /** Undefined unless the keys that were still secret at `knownMs` satisfy the policy. */
  async #counted(
    policy: Policy,
    note: string,
    knownMs: number,
    changes: readonly FollowedChange[],
  ): Promise<Vouched | undefined> {
    const given = await verifyCertificate(this.#suite, policy, note).catch((error: unknown) => {
      if (unfitFor(errorCode(error)) === 'policy') return undefined
      throw error
    })
    if (!given) return undefined
    const isLost = ({ key, name }: { readonly key: VerifierKey; readonly name?: string }) =>
      Math.min(this.#since(cosignerKeyId(key)), this.#since(name)) < knownMs
    const lost = new Set(policy.witnesses.filter(isLost).map(({ name }) => name))
    const cosigners = given.cosigners.filter(({ name }) => !lost.has(name))
    // Without a quorum of cosigners, any one key of the log makes a certificate.
    const holds =
      quorumWitnesses(policy).size > 0 ? satisfied(policy, namesOf(cosigners)) : !policy.logs.some(isLost)
    return holds ? { policy, certificate: { ...given, cosigners }, changes } : undefined
  }
}

/** Why the entry still counts, if there are suspects. */
function signerGround(proven: Proven, suspects: readonly Suspect[]): 'time-stamp' | 'cosigners' | undefined {
  const [first] = suspects.toSorted((a, b) => a.sinceMs - b.sinceMs)
  if (!first) return undefined
  const { key, sinceMs, did } = first
  if (proven.timeStamp && proven.timeStamp.beforeMs <= sinceMs) return 'time-stamp'
  if (isSignedBefore(proven, sinceMs)) return 'cosigners'
  const message = `The key ${key} ${did}, and nothing shows that the entry existed before ${formatInstant(sinceMs)}.`
  throw new ProofError('compromised-key', message, { keyid: key })
}

/** A cosigner's timestamp is the beginning of the second in which it signed. */
function isSignedBefore({ recordedBy }: Pick<Proven, 'recordedBy'>, ms: number): boolean {
  return 1_000 * (recordedBy + 1) <= ms
}

/** The ids of the keys that have signed a change. */
function adminsOf({ envelope }: Pick<PolicyUpdate, 'envelope'>): string[] {
  return envelope.signatures.map(({ keyid }) => keyid)
}

/** Their key ids and names. */
function cosignersOf(policies: readonly Policy[]): ReadonlySet<string | undefined> {
  const ids = policies.flatMap(({ logs, witnesses }) =>
    [...logs, ...witnesses].map(({ key }) => cosignerKeyId(key)),
  )
  return new Set([...ids, ...policies.flatMap(({ witnesses }) => witnesses.map(({ name }) => name))])
}

/** Throws ProofError unless the anchor's stamp is of a tree that is consistent with `tree`. Does not read the token. */
function verifyStampedTree(anchor: Anchor, { certificate }: Stamp, tree: Checkpoint): void {
  const { origin, size, root } = certifiedTree(certificate)
  if (origin !== tree.origin || size !== anchor.size || !equalBytes(root, anchor.root))
    throw new ProofError('bad-consistency', 'A time stamp in it is of another ledger or another tree.')
  verifyAnchor(anchor, tree, 'the tree with the time stamp')
}

function checkStamps(anchors: readonly Anchor[], tree: Checkpoint, checkToken: TokenCheck) {
  const counting: CountingStamp[] = []
  const reasons: string[] = []
  for (const anchor of anchors) {
    const { stamp, size } = anchor
    if (!stamp) continue
    verifyStampedTree(anchor, stamp, tree)
    const result = checkToken(stamp, imprintOf(stamp.certificate))
    if ('reason' in result) reasons.push(result.reason)
    else counting.push({ ...result, size, certificate: stamp.certificate })
  }
  return { counting: counting.sort((a, b) => a.beforeMs - b.beforeMs), reasons }
}
