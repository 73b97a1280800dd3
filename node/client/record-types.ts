/** The public types of recording. Its code is loaded at the first call. */
import type { Signer } from '../../src/crypto/suite.ts'
import { type FailureKind, QatError } from '../../src/errors.ts'
import type { JsonObject } from '../../src/json.ts'
import type { Stage } from '../api/stages.ts'
import type { RecordAction } from '../capture/record-actions.ts'
import type { CallOptions } from './session.ts'

/** The options of `connect` for recording. */
export interface RecordingOptions {
  /** Signs events in this process: see `readSigner`. Without it, a node signs them for the holder of `token`. */
  readonly signer?: Signer | undefined
  /**
   * A directory in which events are written before they are sent. What no node confirms stays there, and the next `record`,
   * `flush` or `qat agent spool flush` sends it.
   */
  readonly spool?: string | undefined
  /** Environment variables whose values are removed from events, although their names do not look like secrets. */
  readonly secretEnv?: readonly string[] | undefined
  /** The path of a file of rules that say which fields to encrypt, as for `qat log --seal-rules`. It needs `policy`. */
  readonly sealRules?: string | undefined
}

/** A CloudEvent. Further fields are extension attributes. */
export interface NewEvent {
  /** The system that reports the event, as a URI reference such as `//shop/orders`. */
  readonly source: string
  readonly type: string
  /** What the event is about. */
  readonly subject: string
  /** Anything that JSON can express. */
  readonly data?: unknown
  /** The ledger records an event once for each source and id. The default is a random UUID. */
  readonly id?: string | undefined
  /** When it happened; a string is in RFC 3339. The default is now. */
  readonly time?: string | Date | undefined
  // biome-ignore lint/suspicious/noExplicitAny: with unknown, no value of an interface type would fit.
  readonly [attribute: string]: any
}

/**
 * The `data` of an event that says who saw or changed something. Reports count it if the event's type ends with its action:
 * `data.read`, `data.created`, `data.updated`, `data.deleted`, `data.exported`, `data.disclosed`, or your own `chart.updated`.
 */
export interface AuditRecord {
  /** The person or program that did it, such as a login name. */
  readonly actor: string
  readonly action: RecordAction
  /** What was read or changed, such as `medication`. */
  readonly object: string
  /** `denied`: the actor lacked the right. `failure`: it went wrong for another reason. */
  readonly outcome: 'success' | 'failure' | 'denied'
  /** Why, such as `treatment`. */
  readonly purpose?: string | undefined
  /** Who got the data of a disclosure or an export. */
  readonly recipient?: string | undefined
  /** The values before an update or a deletion. Pages compare two objects field by field. */
  readonly before?: unknown
  /** The values after a creation or an update. */
  readonly after?: unknown
  /** Your own fields, such as the id of the person whose data it is. */
  readonly [field: string]: unknown
}

/** An event needs no `subject` if one of the `sealRules` gives it a pseudonym. */
export type GivenEvent =
  | NewEvent
  | (Partial<NewEvent> & Pick<NewEvent, 'source' | 'type'> & { readonly data: object })

export interface FlushOptions extends CallOptions {
  /** The time limit, including retries. The default is 30,000. */
  readonly timeoutMs?: number | undefined
}

export interface RecordOptions<Wait extends Stage = Stage> extends FlushOptions {
  /**
   * `pending`: one node has the event. `ordered`: the cluster has committed it. `final`, the default: a certificate covers it,
   * so it can be proved.
   */
  readonly wait?: Wait | undefined
  /** Fields to encrypt so that they can be erased, such as `data.email`. It needs `dataSubject`, and `policy` in `connect`. */
  readonly seal?: readonly string[] | undefined
  /** Whose data `seal` encrypts, such as a customer number. */
  readonly dataSubject?: string | undefined
}

/** A node's claim that it has an event. `prove` and `verify` check it. */
export interface Receipt {
  /**
   * The id of the event's entry. Before protocol version 3, several events may share one. While it is pending, the event may
   * still move to another entry.
   */
  readonly id: string
  readonly status: Stage
  /** The index of the entry in the ledger, once it is ordered. */
  readonly index?: number
  /** The height of its block, once it is ordered. */
  readonly height?: number
  /** Whether the ledger already had the event. This can also be true after this call retried a lost response. */
  readonly duplicate: boolean
  /** The event with its id, after redaction and field encryption. */
  readonly event: JsonObject
}

/** The receipt of a call that has waited for this stage. Beyond `pending`, the entry has an index. */
export type ReceiptAt<Wait extends Stage> = Wait extends 'pending'
  ? Receipt
  : Receipt & { readonly index: number; readonly height: number }

/** Counts the files of the spool. Each has one event, or several that were recorded together. */
export interface Flushed {
  readonly sent: number
  /** They are for another ledger. */
  readonly waiting: number
  /** The ledger has refused them, now or earlier: see `qat agent spool status`. */
  readonly refused: number
}

export interface LedgerWriter {
  /**
   * Records an event, and resolves when it has reached the stage `wait`. Throws OperationError `usage` or FormatError before
   * anything is sent, RpcError if the ledger refuses it, and UnconfirmedError if no node confirms it in time.
   */
  record<Wait extends Stage = 'final'>(
    event: GivenEvent,
    options?: RecordOptions<Wait>,
  ): Promise<ReceiptAt<Wait>>
  /**
   * Records events, and returns a receipt for each. Those with the same source and type keep their order. If the ledger
   * refuses some, it still records the others, and `facts.events` of the error names the refused ones.
   */
  record<Wait extends Stage = 'final'>(
    events: readonly GivenEvent[],
    options?: RecordOptions<Wait>,
  ): Promise<ReceiptAt<Wait>[]>
  /** Sends what waits in the spool, and resolves when it is ordered. Throws the reason if it cannot. */
  flush(options?: FlushOptions): Promise<Flushed>
}

/**
 * No node has confirmed some events, so the ledger may or may not have them. `code` is that of the cause, such as
 * `unreachable` or `timed-out`, and `facts.events` has the source and id of each. If `facts.spool` is set, they are kept there
 * and will be sent later. Otherwise record them again with the same ids.
 */
export class UnconfirmedError extends QatError {
  declare readonly facts: QatError['facts'] & {
    readonly events: readonly { readonly source: string; readonly id: string }[]
    readonly spool?: string
  }

  override get kind(): FailureKind {
    return 'unreachable'
  }
}
