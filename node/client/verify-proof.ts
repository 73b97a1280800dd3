/** Verifies every entry of a proof, offline. The library and the commands reach their verdicts here. */

import { rememberingSuite } from '../../src/crypto/remember.ts'
import type { PublicKey, SignatureSuite } from '../../src/crypto/suite.ts'
import { errorCode, errorMessage } from '../../src/errors.ts'
import { decodeEnvelope, type Envelope } from '../../src/ledger/dsse.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import type { Bundle } from '../../src/light/bundle.ts'
import { type ProvenComplete, verifyComplete } from '../../src/light/complete.ts'
import type { CompleteFile } from '../../src/light/complete-file.ts'
import type { ProofFiles } from '../../src/light/handed-proof.ts'
import { judge, type Proven, type Refusal, verifyBundle } from '../../src/light/verify.ts'
import { checkStampTimes, type ProofWarning, warningsOf } from '../../src/light/warnings.ts'
import { OperationError } from '../platform/operation-error.ts'
import type { Asked } from './complete-asked.ts'
import { type LongTerm, UNCONFIRMED } from './long-term.ts'

export interface ProvenLeaf {
  readonly proven: Proven
  readonly envelope: Envelope
  /** It was verified by a later certificate than its own. */
  readonly isRenewed: boolean
}

export interface Verifying {
  readonly suite: SignatureSuite
  /** Only entries that one of these keys has signed are accepted. */
  readonly keys?: readonly PublicKey[] | undefined
  readonly signal?: AbortSignal | undefined
  /** Moves a bundle that the policy cannot decide to a later certificate, if it can. */
  readonly renew?: (bundle: Bundle) => Promise<Bundle | undefined>
  readonly longTerm?: LongTerm | undefined
  /** `HandedProof.complete`. */
  readonly complete?: CompleteFile | undefined
  /** Returns the error for the first bundle that is not verified. */
  readonly refuse: (refusal: Refusal) => unknown
}

export interface VerifiedLeaves {
  readonly leaves: readonly ProvenLeaf[]
  /** What a proof of completeness proves beyond its entries. */
  readonly complete: ProvenComplete | undefined
}

/** Like `verifyEntries`, and also verifies the list of a proof of completeness, and that time stamps are timely. */
export async function verifyProof(bundles: Iterable<Bundle>, how: Verifying): Promise<VerifiedLeaves> {
  const leaves = await verifyEntries(bundles, how)
  const shown = leaves.map(({ proven, envelope }) => ({ proven, payload: envelope.payload }))
  try {
    const complete = how.complete && verifyComplete(how.complete, shown)
    checkStampTimes(
      leaves.map(({ proven }) => proven),
      complete,
    )
    return { leaves, complete }
  } catch (error) {
    throw await how.refuse({
      ok: false,
      code: errorCode(error),
      reason: errorMessage(error),
      failedAt: 'records',
    })
  }
}

/** @param asked the question that the proof was found to answer, if the verifier gave one */
export function warningsIn(
  files: ProofFiles,
  { leaves, complete }: VerifiedLeaves,
  asked?: Asked,
): ProofWarning[] {
  const proven = leaves.map((leaf) => leaf.proven)
  return warningsOf({ files, proven, complete, isEndAsked: asked?.to !== undefined })
}

/**
 * Returns only if all bundles are verified, and there is at least one.
 * @param bundles made one by one: a small file can stand for many large bundles
 */
export async function verifyEntries(
  bundles: Iterable<Bundle>,
  { suite: plain, keys, signal, renew, longTerm, complete, refuse }: Verifying,
): Promise<ProvenLeaf[]> {
  const suite = rememberingSuite(plain)
  const standing = longTerm?.standing(suite)
  const verified: ProvenLeaf[] = []
  for (const bundle of bundles) {
    signal?.throwIfAborted()
    // The epoch leaf only supports the list, and validators sign it.
    const needsKey = keys && !(complete && decodeEnvelope(bundle.entry).payloadType === PAYLOAD_TYPES.epoch)
    const options = { now: Date.now(), ...(needsKey && { keys, requireKnownKey: true }) }
    const first = await (longTerm?.verify ?? verifyBundle)(suite, bundle, options)
    const renewed = !first.ok && first.unfit === 'policy' ? await renew?.(bundle) : undefined
    const second = renewed && (await verifyBundle(suite, renewed, options))
    // The later certificate is no part of the proof, so its faults say nothing about the proof.
    const isUseless = !second || (!second.ok && ['files', 'certificate'].includes(second.failedAt))
    const plain = isUseless ? first : second
    const verdict =
      plain.ok && standing
        ? await judge(() => standing.judge(plain.proves, bundle, isUseless ? undefined : renewed))
        : plain
    if (!verdict.ok) throw await refuse(verdict)
    verified.push({
      proven: verdict.proves,
      envelope: decodeEnvelope(bundle.entry),
      isRenewed: !isUseless,
    })
  }
  if (verified.length === 0) throw new OperationError('verification-failed', 'The proof contains no entry.')
  return verified
}

/**
 * What a refusal means: an internal error says nothing about the proof, a corrupt file or an unfit input of the verifier
 * leaves it undecided, and everything else shows that it is false.
 */
export function codeOf({
  code,
  part,
  unfit,
}: Refusal): 'internal' | 'file' | 'not-judged' | 'verification-failed' {
  if (code === 'internal') return 'internal'
  return part ? 'file' : unfit || UNCONFIRMED[code] ? 'not-judged' : 'verification-failed'
}

/**
 * Verifies a proof that a node has sent for the entries `ids`. Throws
 * OperationError `verification-failed`, or `not-judged` if it needs a newer release.
 * @param onProven gets each verified entry, and throws if it is not what the caller has asked for
 */
export async function checkReceived(
  bundles: Iterable<Bundle>,
  ids: readonly string[],
  how: Omit<Verifying, 'refuse' | 'keys'>,
  onProven?: (proven: Proven) => void,
): Promise<VerifiedLeaves> {
  const refuse = ({ code: step, reason, unfit }: Refusal) =>
    unfit === 'release' ? new OperationError('not-judged', reason, { step, unfit }) : unverified(reason)
  const verified = await verifyProof(bundles, { ...how, refuse })
  const left = new Set(ids)
  for (const { proven } of verified.leaves) {
    onProven?.(proven)
    left.delete(proven.leafHash)
  }
  if (left.size > 0) throw unverified('It does not prove all requested entries.')
  return verified
}

function unverified(why: string): OperationError {
  return new OperationError('verification-failed', `The node sent an invalid proof: ${why}`)
}
