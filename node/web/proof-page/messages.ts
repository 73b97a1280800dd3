/** What the proof page and its worker tell each other. The worker holds all state, so the page cannot mix two proofs. */
import type { Inquiry } from '../../../src/light/complete-file.ts'
import type { Phase } from '../../../src/light/verify.ts'
import type { AsOf } from '../../../src/light/view-age.ts'
import type { ProofWarning } from '../../../src/light/warnings.ts'
import type { Encrypted, EntryFacts, EventRow } from './event-rows.ts'

/**
 * Where a trust policy came from. `enclosed` is the one in the proof, which vouches for nothing; `confirmed` is the same
 * after the reader has compared its fingerprint; `browser` was confirmed on the dashboard.
 */
export type PolicySource = 'enclosed' | 'confirmed' | 'reader' | 'browser'

export type Request =
  /** The JSON text of the data in the page. */
  | { readonly kind: 'embedded'; readonly text: string }
  /** A proof, a trust policy, a disclosure, or several of them. */
  | { readonly kind: 'files'; readonly files: readonly File[] }
  | { readonly kind: 'policy'; readonly policy: Uint8Array }
  | { readonly kind: 'disclosure'; readonly file: File }
  /** `proof` is the number of the proof that the reader was looking at. */
  | { readonly kind: 'confirm'; readonly proof: number }
  /** What the dashboard has stored about the ledger of that proof. */
  | { readonly kind: 'stored'; readonly proof: number; readonly trusted: string }
  | ({ readonly kind: 'list' } & Selection)

export interface Selection {
  readonly search: string
  readonly offset: number
  readonly limit: number
}

/** What a proof claims. */
export interface ProofSummary {
  /** Counts the proofs that the page has opened. */
  readonly number: number
  readonly origin: string
  readonly entries: number
  readonly events: number
  /** The indexes of the first and last entry, if there are several and none between them is missing. */
  readonly range?: readonly [number, number]
  /** Of the ledger, or of the enclosed policy's validators if the proof does not connect them to the first ones. */
  readonly fingerprint?: string
  /** Of the enclosed policy, if it is not the fingerprint. */
  readonly fileHash?: string
  /** It claims a time stamp or a tie to a saved checkpoint. The page verifies neither. */
  readonly hasAnchors?: true
  /** It is a bundle without the ledger's records of the time and the submitter. */
  readonly lacksRecords?: true
  /** What a proof of completeness claims to answer. */
  readonly inquiry?: Inquiry
}

/** The verified answer of a proof of completeness. All numbers but those of events count entries. */
export interface Answer {
  /** The indexes of the listed entries. */
  readonly listed: readonly number[]
  readonly byQuestion: readonly number[]
  readonly notShown: number
  readonly events: number
  readonly otherEvents: number
}

export type Step = Phase | 'list'

export type Check = { readonly by: PolicySource } & (
  | { readonly state: 'running'; readonly done: number }
  | {
      readonly state: 'passed'
      readonly cosigners: readonly string[]
      readonly asOf: AsOf
      /** The SHA-256 of the trust policy. */
      readonly policyHash: string
      readonly atMs: number
      readonly warnings: readonly ProofWarning[]
      readonly answer?: Answer
    }
  /** `unfit`: nothing is false, since another policy or a correct clock may accept the proof. */
  | {
      readonly state: 'failed' | 'unfit'
      readonly failedAt: Step
      readonly code: string
      readonly reason: string
    }
)

export interface ListedEvent extends EventRow, EntryFacts {
  /** How exactly the recorded time is known. Only once the whole proof is verified under a trusted policy. */
  readonly recorded?: string
}

export interface Listing extends Selection {
  readonly total: number
  readonly rows: readonly ListedEvent[]
}

export interface View {
  readonly isReading?: true
  /** Why the last file was not usable. */
  readonly problem?: string
  readonly proof?: ProofSummary
  readonly check?: Check
  readonly listing?: Listing
  readonly encrypted?: Encrypted
}

export const PAGE_ROWS = 20

/** Only this may be shown as verified. */
export function isVerified(
  check: Check | undefined,
): check is Extract<Check, { state: 'passed' }> & { readonly by: Exclude<PolicySource, 'enclosed'> } {
  return check?.state === 'passed' && check.by !== 'enclosed'
}
