/** The public types of the reading half. Their comments are the text of docs/reference/client.md. */

import type { PublicKey } from '../../src/crypto/suite.ts'
import type { Json, JsonObject } from '../../src/json.ts'
import type { Question } from '../../src/light/complete-question.ts'
import type { Proven } from '../../src/light/verify.ts'
import type { AsOf } from '../../src/light/view-age.ts'
import type { ProofWarning } from '../../src/light/warnings.ts'
import type { Methods } from '../api/method-table.ts'
import type { Reporter } from '../api/reporter.ts'
import type { CallOptions } from './session.ts'

/** Reads a ledger. Every method throws a QatError with a stable `code`, or the reason of its signal. */
export interface LedgerReader {
  /**
   * Gets an entry by its id (64 hex digits) or its index. With a policy, it waits up to five seconds for the entry to
   * be ordered, and as long again for it to become final. Then it throws `timed-out`.
   */
  get(entry: string | number, options?: GetOptions): Promise<LedgerEntry>
  /**
   * Lists the entries of which at least one event matches, page by page. A node can leave entries out unnoticed, even with
   * a policy: `verified.events` and `prove({ complete })` are complete.
   */
  query(query?: Query, options?: GetOptions): AsyncGenerator<OrderedEntry, void>
  /**
   * Follows new entries in order, and reconnects without gaps or repeats. With a policy, each entry is held back until it
   * is final and verified. It subscribes at the first step of the iteration.
   */
  watch(filter?: WatchFilter, options?: CallOptions): AsyncGenerator<OrderedEntry, void>
  /** Gets a proof, after waiting for named entries to become final. With a policy, the proof is verified with it. */
  prove(entries: ProofSubject, options?: ProveOptions): Promise<Proof>
  /**
   * Verifies a proof with the policy, offline. It also takes the bytes of a .zip or .html file from `qat prove`. It returns
   * only if every entry is verified, and otherwise throws `verification-failed`, `not-judged`, `file` or
   * `no-trusted-policy`.
   */
  verify(proof: Pick<Proof, 'files'> | Uint8Array, options?: VerifyOptions): Promise<VerifiedProof>
  readonly verified: {
    /**
     * Reads the log up to its newest certificate, verifies every block, and yields all matching events in order. A node
     * cannot leave one out. It needs a policy, and the right to read everything.
     */
    events(filter?: EventFilter, options?: CallOptions): AsyncGenerator<VerifiedEvent, void>
  }
  /**
   * Calls any JSON-RPC method. The result is not verified. Methods that are not known to be idempotent are repeated only
   * if the request was never sent.
   */
  call<Name extends keyof Methods>(
    method: Name,
    ...rest: CallArguments<Name>
  ): Promise<Methods[Name]['result']>
}

/** The parameters may be left out if the method requires none. */
export type CallArguments<Name extends keyof Methods> =
  Record<string, never> extends Methods[Name]['params']
    ? [params?: Methods[Name]['params'], options?: RpcOptions]
    : [params: Methods[Name]['params'], options?: RpcOptions]

export interface RpcOptions extends CallOptions {
  /** The timeout of one request. The default is 10,000 more than the wait that the call asks for. */
  readonly timeoutMs?: number | undefined
}

export interface GetOptions extends CallOptions {
  /** Sees every entry that was ordered before the call. By default, a read may be slightly stale. */
  readonly linearizable?: boolean | undefined
}

/** A CloudEvent. An in-toto statement appears as one event, with the statement as its `data`. */
export type AuditEvent = JsonObject & {
  readonly source: string
  readonly type: string
  readonly subject: string
  /** In-toto statements have none. */
  readonly id?: string
  /** When it happened, as its producer says. */
  readonly time?: string
  readonly data?: Json
}

/** A signed entry of the ledger. */
export interface LedgerEntry {
  /** The hash of the envelope, 64 hex digits. */
  readonly id: string
  readonly status: 'pending' | 'ordered' | 'final'
  /** Whether the policy has confirmed its content, index, block, time and submitter. True whenever there is a policy. */
  readonly verified: boolean
  /** Absent while the entry is pending. */
  readonly index?: number
  /** The height of its block. */
  readonly height?: number
  /** When its block was sealed, RFC 3339. */
  readonly recorded?: string
  /** The member that has signed it. */
  readonly submitter?: string
  /** One entry may hold several events. The ledger's own records hold none. */
  readonly events: readonly AuditEvent[]
  /** The DSSE envelope, with the exact bytes that were signed. */
  readonly envelope: JsonObject
}

/** An entry that has been ordered. */
export interface OrderedEntry extends LedgerEntry {
  readonly index: number
}

/** Each value is a pattern, in which `*` stands for any text. */
export interface Filter {
  readonly source?: string | undefined
  readonly type?: string | undefined
  readonly subject?: string | undefined
}

export interface Search extends Filter {
  /** The member that has signed the entry. */
  readonly submitter?: string | undefined
  /** Texts that the payload contains, all of them, in any letter case. */
  readonly text?: readonly string[] | undefined
  /** Recorded at this time or later. A string is in RFC 3339. */
  readonly from?: string | Date | undefined
  /** Recorded at this time or earlier. */
  readonly to?: string | Date | undefined
  /** The `time` of a matching event is this time or later. */
  readonly eventFrom?: string | Date | undefined
  /** The `time` of a matching event is this time or earlier. */
  readonly eventTo?: string | Date | undefined
}

export interface Query extends Search {
  /** The default is `desc`: the newest first. */
  readonly order?: 'asc' | 'desc' | undefined
  /** The most entries in all. By default there is no limit. */
  readonly limit?: number | undefined
}

export interface WatchFilter extends Filter {
  /** The first index. To resume, give that of the last entry plus one. The default is the end of the log. */
  readonly since?: number | undefined
}

/** Selects the entries that meet all conditions. It needs at least one of `source`, `type`, `kind`, `subject` and `submitter`. */
export interface CompleteQuestion {
  /** Patterns, in which `*` stands for any text. */
  readonly source?: string | undefined
  readonly type?: string | undefined
  /** In place of `type`: `deployment` stands for the deployments of all connectors, `exception` for gate exceptions and emergency releases. */
  readonly kind?: string | undefined
  /** The exact subject, or `NAME@*` for all its versions. */
  readonly subject?: string | undefined
  /** The name of the member that has signed the entry. */
  readonly submitter?: string | undefined
  /** Recorded at this time or later. The default is the beginning. */
  readonly from?: string | Date | undefined
  /** Recorded at this time or earlier. By default, `prove` ends now, and `verify` accepts the end that the proof has. */
  readonly to?: string | Date | undefined
}

/** What a proof of completeness shows. Times are in RFC 3339, and the period includes both ends. */
export interface CompleteList {
  /** The sender chose these, and the period. An entry is listed if it answers one of them. */
  readonly questions: readonly Question[]
  /** Set if the questions are exactly those for the types of this kind. */
  readonly kind?: string
  readonly from: string
  readonly to: string
  /** All such entries of the period. */
  readonly list: readonly { readonly index: number; readonly recorded: string }[]
  /** The indexes of listed entries that are not in the proof: they were pruned, or the sender left them out. */
  readonly notShown: readonly number[]
  /** How many events of the shown entries answer a question, and how many only share a batch with them. */
  readonly events: number
  readonly otherEvents: number
  /** When the ledger recorded the validators' signatures on the index of this period. */
  readonly indexSigned: string
}

/**
 * Entries by their ids or indexes, the final entries that match a search, everything in a range of blocks, or the complete
 * answer to a question. Only the last two show that nothing is missing.
 */
export type ProofSubject =
  | string
  | number
  | readonly (string | number)[]
  | { readonly search: Search }
  | { readonly blocks: readonly [first: number, last: number] }
  /** It needs the right to read everything. With `listOnly`, the proof has the list, but not its entries. */
  | { readonly complete: CompleteQuestion; readonly listOnly?: boolean | undefined }
  /** The entries of an older proof, also pruned ones: its files, or the bytes of an archive or a page. */
  | { readonly renew: Pick<Proof, 'files'> | Uint8Array }

export interface ProveOptions extends CallOptions {
  /** How long to wait for the entries to become final. The default is 60,000. */
  readonly timeoutMs?: number | undefined
  /** The text of a checkpoint that the verifier has saved. The proof then also verifies against it. */
  readonly at?: string | undefined
  /** Adds RFC 3161 time stamps that cover the entries. Throws `not-found` if the ledger has none. */
  readonly timeStamp?: boolean | undefined
}

export interface Proof {
  /** The entries that it proves. It includes the decisions that have erased fields of named entries. */
  readonly ids: readonly string[]
  /** By name. In a directory, they are a proof for `qat verify`. */
  readonly files: Readonly<Record<string, Uint8Array>>
  /** For a proof of completeness. */
  readonly complete?: CompleteList
  /** The size and the age of its checkpoint. */
  readonly asOf: AsOf
  /** What the proof leaves in doubt. */
  readonly warnings: readonly ProofWarning[]
}

export interface VerifyOptions extends CallOptions {
  /** Accepts only entries that one of these public keys has signed. */
  readonly keys?: readonly PublicKey[] | undefined
  /** Requires a proof of completeness that answers exactly this question, and shows all listed entries. */
  readonly complete?: CompleteQuestion | undefined
  /** With `complete`: accepts listed entries that the proof does not show. Otherwise they throw `not-judged`. */
  readonly listOnly?: boolean | undefined
  /** The text of a checkpoint that you have saved. It replaces the policy, and no validator's key is trusted. */
  readonly checkpoint?: string | undefined
  /** Requires a timely time stamp by an authority under these root certificates, in PEM. Not available in browsers. */
  readonly tsaRoots?: string | undefined
  /**
   * Keys whose signatures count only if they are provably older than `since`. `key` is a key id, or the name of a validator
   * or witness of the policy, for all its keys.
   */
  readonly compromised?: readonly { readonly key: string; readonly since: Date }[] | undefined
}

export interface VerifiedProof {
  /** At least one. Check that these are the entries that you expect. */
  readonly entries: readonly [ProvenEntry, ...ProvenEntry[]]
  /** For a proof of completeness. One of `entries` is then the validators' epoch leaf, which has no events. */
  readonly complete?: CompleteList
  /** The size and the age of the proof's checkpoint. Null with a saved one. */
  readonly asOf: AsOf | null
  /** What the proof leaves in doubt, such as a time stamp that is late or was not checked. */
  readonly warnings: readonly ProofWarning[]
}

export interface ProvenEntry {
  readonly id: string
  readonly index: number
  readonly events: readonly AuditEvent[]
  /** All that the proof shows: the ledger, the time of recording, the submitter and the cosigners. */
  readonly proven: Proven
}

export interface EventFilter {
  /** Patterns, of which the type of an event must match one. By default, all events. */
  readonly types?: readonly string[] | undefined
  /** The first index. The default is the oldest entry that the node has. If that index was pruned, it throws `not-found`. */
  readonly since?: number | undefined
}

/** An event of the verified log. */
export interface VerifiedEvent {
  /**
   * A type that only administrators or nodes may use gets a prefix if somebody else has written it, such as
   * `not by administrators: `, so that no filter mistakes it for theirs.
   */
  readonly event: AuditEvent
  /** The index of its entry. */
  readonly index: number
  /** When its block was sealed, RFC 3339. */
  readonly recorded: string
  /** The member that has signed the entry, by the ledger's own records. */
  readonly submitter: string
  /** Who has reported it: the submitter, or the token, webhook or collector for which a node has signed. */
  readonly reporter: Reporter
}
