/** What kind of failure an error is, for scripts that run `qat`: node/cli/exit.ts has the exit code of each. */
export type FailureKind = 'refused' | 'unreachable' | 'damaged' | 'file' | 'internal'

/**
 * An error that a caller may have to handle, with a stable `code`.
 *
 * Codes are lower-case words joined by hyphens. They are part of the interface: JSON-RPC error data, `qat --json`
 * output and logs contain them. Messages are for people, say what to do, and may change.
 */
export class QatError<Code extends string = string> extends Error {
  readonly code: Code
  /** Small details that JSON can express: sizes, names, indexes. Never secrets. */
  readonly facts: Readonly<Record<string, unknown>>

  constructor(code: Code, message: string, facts: Record<string, unknown> = {}, options?: ErrorOptions) {
    super(message, options)
    this.name = new.target.name
    this.code = code
    this.facts = facts
  }

  get kind(): FailureKind {
    return 'refused'
  }
}

/** The input is not in the expected format. It had no effect. */
export class FormatError extends QatError<
  | 'too-large'
  | 'too-small'
  | 'truncated'
  | 'trailing-bytes'
  | 'bad-utf8'
  | 'bad-line-end'
  | 'bad-hex'
  | 'bad-base64'
  | 'bad-integer'
  | 'json-syntax'
  | 'yaml-syntax'
  | 'json-duplicate-key'
  | 'json-too-deep'
  | 'json-not-canonical'
  | 'unknown-field'
  | 'missing-field'
  | 'bad-field'
  | 'bad-key'
  | 'bad-note'
  | 'bad-checkpoint'
  | 'bad-cosignature'
  | 'bad-policy'
  | 'bad-proof'
  | 'bad-entry'
  | 'bad-event'
  | 'bad-group'
  | 'bad-block'
  | 'pruned-block'
  | 'bad-genesis'
  | 'bad-evidence'
  | 'bad-circuit'
  | 'beyond-subset'
  | 'unknown-payload-type'
> {}

/** The input is well-formed, but violates a rule of this ledger. Sending the same bytes again will not help. */
export class RefusedError extends QatError<
  | 'unknown-key'
  | 'bad-signature'
  | 'not-permitted'
  | 'wrong-ledger'
  | 'duplicate-entry'
  | 'event-conflict'
  | 'reserved-payload-type'
  | 'bad-chain'
  | 'bad-time'
  | 'bad-root'
  | 'not-a-member'
  | 'bad-change'
  | 'stale-change'
  | 'not-caught-up'
  | 'unknown-rules'
  | 'groups-not-active'
> {}

/** A proof or a piece of evidence is not valid. `code` says which step of the verification failed. */
export class ProofError extends QatError<
  | 'wrong-origin'
  | 'no-log-signature'
  | 'quorum-not-met'
  | 'bad-signature'
  | 'bad-inclusion'
  | 'bad-consistency'
  | 'bad-commitment'
  | 'incomplete'
  | 'no-contradiction'
  | 'wrong-accused'
  | 'wrong-submitter'
  | 'wrong-group'
  | 'out-of-range'
  | 'bad-time'
  | 'after-now'
  | 'other-ledger'
  | 'no-anchor'
  | 'not-covered'
  | 'no-time-stamp'
  | 'bad-time-stamp'
  | 'late-time-stamp'
  | 'compromised-key'
> {}

/**
 * A condition that the ledger's safety rests on does not hold: a committed block would change, a root does not
 * match, or the disk returned other bytes than were written. The process must stop and keep the evidence.
 */
export class InvariantError extends QatError<'invariant'> {
  constructor(message: string, facts: Record<string, unknown> = {}) {
    super('invariant', message, facts)
  }

  override get kind(): FailureKind {
    return 'internal'
  }
}

/**
 * Throws an InvariantError unless `condition` holds. Only for conditions that fail because of a bug or a fault of
 * our own.
 */
export function invariant(
  condition: unknown,
  message: string,
  facts?: Record<string, unknown>,
): asserts condition {
  if (!condition) throw new InvariantError(message, facts)
}

/**
 * Is the sender of the input to blame? True for malformed, forbidden and unproven input. All other errors are our
 * own, and so is a release that is too old to judge the input.
 */
export function isSendersFault(error: unknown): error is FormatError | RefusedError | ProofError {
  if (errorCode(error) === 'unknown-rules') return false
  return error instanceof FormatError || error instanceof RefusedError || error instanceof ProofError
}

/** The stable code of any thrown value, for logs, metrics and JSON output; `internal` if it has none. */
export function errorCode(error: unknown): string {
  return error instanceof QatError ? error.code : 'internal'
}

/** The message of an error in reading what a ledger has written. A later protocol version may have more fields. */
export function withUpgradeAdvice({ code, message }: QatError): string {
  return code === 'unknown-field' ? `${message} If a newer release wrote it, upgrade.` : message
}

/** The message of any thrown value. */
export function errorMessage(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}
