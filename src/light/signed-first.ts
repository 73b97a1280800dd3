/** When a quorum had signed a certificate, although some of its cosigners may lie about the time. */
import type { Certificate, Cosigner } from '../notes/certificate.ts'
import { quorumTime } from '../notes/certified-time.ts'
import { type Policy, quorumWitnesses } from '../notes/policy.ts'

export interface SignedFirst {
  /** The first cosigners to sign, more than half of those that count for the quorum. */
  readonly early: readonly Cosigner[]
  /** When the last of them had signed, in s since 1970. */
  readonly recordedBy: number
}

/**
 * `early` are all cosigners whose time is at most the `quorumTime`. With the default quorums, min(ℓ, n − k) liars
 * are fewer than half of k; ℓ may be more. The log's own signature line does not count: one validator makes it, and
 * that validator's cosignature has the same information. Only under the quorum `none`, which has no cosigners, its time
 * is used.
 */
export function signedFirst(policy: Policy, { cosigners, logTimes }: Certificate): SignedFirst {
  const counting = quorumWitnesses(policy)
  const asked = cosigners.filter(({ name }) => counting.has(name))
  const recordedBy = quorumTime(policy, asked) ?? logTimes[0]!
  return { early: asked.filter(({ timestamp }) => timestamp <= recordedBy), recordedBy }
}
