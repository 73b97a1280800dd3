/** What the pages ask of the verifier's thread, and what it answers. */

import type { Trusted } from '../../../../src/light/client.ts'
import type { Verdict } from '../../../../src/light/verify.ts'
import type { AsOf } from '../../../../src/light/view-age.ts'
import type { EntryView } from '../../../api/results.ts'

export type Question =
  /** The fingerprint that a reader compares before trusting a policy. */
  | { readonly kind: 'fingerprint'; readonly policy: string }
  /** Follows the ledger to its newest certificate. */
  | { readonly kind: 'follow'; readonly trusted: Trusted }
  /** Checks that entries are at their places in the verified tree. */
  | { readonly kind: 'place'; readonly entries: readonly EntryView[] }
  /** Verifies the whole proof of an entry. */
  | { readonly kind: 'prove'; readonly entry: EntryView; readonly trusted: Trusted }

/** `later`: the verified tree does not have the entry yet. */
export type Placed = 'verified' | 'later' | 'false'

export interface Followed {
  readonly outcome: 'advanced' | 'same' | 'behind' | 'split-view'
  readonly trusted: Trusted
  /** Leaves of the verified tree. */
  readonly size: number
  readonly asOf: AsOf | undefined
  /** Evidence of a split view, as JSON texts. */
  readonly evidence: readonly string[]
}

/** A step from the entry up to the root, as this browser has computed it. Hashes in hex. */
export interface PathStep {
  readonly sibling: string
  readonly isSiblingLeft: boolean
  readonly parent: string
}

export interface Proved {
  readonly verdict: Verdict
  /** Empty if the proof does not hold. */
  readonly path: readonly PathStep[]
}

export interface Answers {
  readonly fingerprint: string
  readonly follow: Followed
  readonly place: readonly Placed[]
  readonly prove: Proved
}

export interface Asked {
  readonly number: number
  readonly question: Question
}

export type Answered = { readonly number: number } & (
  | { readonly answer: Answers[keyof Answers] }
  /** `isFalse`: the node sent something invalid. Otherwise the question can be repeated. */
  | { readonly problem: string; readonly isFalse: boolean }
)
