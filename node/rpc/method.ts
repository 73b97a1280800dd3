/** The declaration of a JSON-RPC method. Each part of the node declares its methods beside its code. */
import type { Static, TObject, TSchema } from 'typebox'
import type { RpcErrorName } from '../api/errors.ts'
import type { Result } from '../api/results.ts'
import type { CallContext } from './context.ts'
import type { Need } from './roles.ts'

export interface Method<P extends TObject = TObject, R extends TSchema = TSchema> {
  readonly name: string
  readonly summary: string
  readonly params: P
  readonly result: R
  /** The right that callers need (roles.ts). The dispatcher checks it. */
  readonly needs: Need
  /** Our own errors that a correct call may get, in addition to the standard ones and `rate-limited`. */
  readonly errors: readonly RpcErrorName[]
  /** Repeating a call does no harm, and every node answers it alike. So clients retry it, also at another node. */
  readonly isIdempotent?: true
  /** Works on a WebSocket only. */
  readonly socketOnly?: true
  /** Waits for an event and answers briefly. In a batch such calls wait concurrently. */
  readonly waits?: true
  /** Reads from the store or has a long answer. Such calls take turns (load.ts); all others run at once. */
  readonly reads?: true
  /** With `reads`: it needs only a few records, so it does not queue behind searches. */
  readonly isLookup?: true
  /**
   * With `reads`: pages may share its results (shared-results.ts). A result must depend on the caller only through `scope`
   * and `content`.
   */
  readonly isShared?: true
  /**
   * Names parameters whose numbers arrive as SpelledNumber where a double would change them. It costs more than parsing, so
   * it is not for strangers.
   */
  readonly asSpelled?: readonly string[]
  handle(params: Static<P>, context: CallContext): Result<R> | Promise<Result<R>>
}

/** Infers the types of one method, then erases them so that all methods fit one table. */
export const method = <P extends TObject, R extends TSchema>(row: Method<P, R>): Method =>
  row as unknown as Method
