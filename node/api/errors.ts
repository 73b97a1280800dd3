/**
 * Maps our typed errors to JSON-RPC 2.0 error objects (specification section 5.1) and back. An error that is not in the
 * table is internal: its text never leaves the node.
 */
import { FormatError, QatError, RefusedError } from '../../src/errors.ts'
import type { SpelledNumber } from '../../src/exact-json.ts'

/** The standard codes, then ours from the range that the specification reserves for servers. */
export const RPC_ERRORS = {
  'parse-error': { code: -32700, meaning: 'The text is not valid JSON, or an object repeats a name.' },
  'invalid-request': {
    code: -32600,
    meaning: 'The body is valid JSON, but is not a JSON-RPC 2.0 request or exceeds a limit.',
  },
  'method-not-found': { code: -32601, meaning: 'This node has no method of that name.' },
  'invalid-params': { code: -32602, meaning: 'The parameters do not match the schema of the method.' },
  internal: { code: -32603, meaning: 'The node failed; its log has the cause under data.reference.' },
  refused: {
    code: -32001,
    meaning:
      'The entry is well-formed, but violates the rules of this ledger: unknown key, bad signature, not ' +
      'permitted, or a membership change that is invalid (bad-change) or out of order (stale-change).',
  },
  malformed: { code: -32002, meaning: 'The entry or event is malformed.' },
  'not-found': {
    code: -32003,
    meaning: 'This node has nothing with that id, index, height or size, or only its hash (pruned).',
  },
  unauthorized: { code: -32004, meaning: 'The bearer token is missing, unknown or expired.' },
  unavailable: {
    code: -32005,
    meaning: 'The node is temporarily unable to do this: retry after data.retryAfterMs.',
  },
  'event-conflict': {
    code: -32006,
    meaning: 'Another event with the same source and id has been recorded.',
  },
  'not-final': { code: -32007, meaning: 'No checkpoint certificate covers the entry yet.' },
  'rate-limited': { code: -32008, meaning: 'Too many calls: retry after data.retryAfterMs.' },
  forbidden: {
    code: -32009,
    meaning: 'The token is valid, but its role lacks the permission in data.needs.',
  },
} as const

export type RpcErrorName = keyof typeof RPC_ERRORS

/** `code` is the stable error code of src/errors.ts, for programs. The other members are the facts of the error. */
export type RpcErrorData = { readonly code: string } & Readonly<Record<string, unknown>>

export interface RpcErrorObject {
  readonly code: number
  readonly message: string
  readonly data: RpcErrorData
}

/**
 * A JSON-RPC error. The server throws it for misuse of the protocol, the client for each error that a server sends.
 * `code` is `data.code`, as in every QatError; `rpcCode` is the JSON-RPC number.
 */
export class RpcError extends QatError {
  readonly rpcCode: number
  readonly data: RpcErrorData

  constructor(rpcCode: number, message: string, data: RpcErrorData) {
    const { code, ...facts } = data
    super(code, message, facts)
    this.rpcCode = rpcCode
    this.data = data
  }
}

/** Makes an RpcError from its name in the table. `data.code` is that name unless `facts` hold a narrower code. */
export function rpcError(name: RpcErrorName, message: string, facts: Record<string, unknown> = {}): RpcError {
  return new RpcError(RPC_ERRORS[name].code, message, { code: name, ...facts })
}

/** How long a client should wait before it retries, if the error does not say. */
const RETRY_AFTER_MS = 1_000

// A refusal that the leader sent through another node arrives as a bare code, so the codes of changes are listed, too.
const BY_CODE: Readonly<Record<string, RpcErrorName>> = {
  'event-conflict': 'event-conflict',
  'not-found': 'not-found',
  'out-of-range': 'not-found',
  pruned: 'not-found',
  'token-exists': 'refused',
  'token-unknown': 'not-found',
  'last-admin': 'refused',
  'bad-change': 'refused',
  'stale-change': 'refused',
  'not-caught-up': 'unavailable',
  'archive-unavailable': 'unavailable',
  overloaded: 'unavailable',
  unavailable: 'unavailable',
  'not-final': 'not-final',
}

/**
 * The error as the client may see it, or undefined if it is internal. It keeps its facts: they are small, JSON-safe and
 * never secret (src/errors.ts).
 */
export function publicError(error: unknown): RpcError | undefined {
  if (error instanceof RpcError) return error
  if (!(error instanceof QatError)) return undefined
  if (error.code === 'store-damaged') return corruptRead()
  const name = Object.hasOwn(BY_CODE, error.code) ? BY_CODE[error.code] : nameOfClass(error)
  if (name === undefined) return undefined
  const retry = name === 'unavailable' ? { retryAfterMs: RETRY_AFTER_MS } : {}
  return rpcError(name, error.message, { ...retry, ...error.facts, code: error.code })
}

/** Only the log says what is corrupt. The node's files stay private, and clients of every release retry this code. */
function corruptRead(): RpcError {
  const message =
    "This node's copy is corrupt. Ask another node, or try again when it is repaired. The node's log says what is corrupt."
  return rpcError('unavailable', message, { retryAfterMs: RETRY_AFTER_MS, reason: 'store-damaged' })
}

function nameOfClass(error: QatError): RpcErrorName | undefined {
  if (error instanceof FormatError) return 'malformed'
  if (error instanceof RefusedError) return 'refused'
  return undefined
}

/** Replaces an internal error. The log has the details under the same reference. */
export function internalError(reference: string): RpcError {
  return rpcError('internal', `The node failed. Its log has the cause under ${reference}.`, {
    reference,
  })
}

export function errorObject(error: RpcError): RpcErrorObject {
  return { code: error.rpcCode, message: error.message, data: error.data }
}

/** A SpelledNumber is one that JavaScript cannot hold exactly. */
export type CallId = string | number | null | SpelledNumber

/** A complete JSON-RPC error response. `id` is null if the request's id could not be read (section 5). */
export function errorAnswer(error: RpcError, id: CallId = null): string {
  return JSON.stringify({ jsonrpc: '2.0', error: errorObject(error), id })
}

/** The codes of errors after which the same call may succeed. */
export const TEMPORARY_CODES: ReadonlySet<string> = new Set([
  'unreachable',
  'overloaded',
  'rate-limited',
  'unavailable',
  'not-caught-up',
  'archive-unavailable',
])
