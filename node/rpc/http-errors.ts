/** Requests that fail at the HTTP level, before a call runs: a status, and a JSON-RPC error as the body. */
import { errorCode, errorMessage } from '../../src/errors.ts'
import { internalError, publicError, type RpcError, rpcError } from '../api/errors.ts'

export const JSON_TYPE = 'application/json; charset=utf-8'

const REFUSALS = {
  'bad-origin': { status: 403, message: 'Web pages of other sites may not connect.' },
  'old-tls': { status: 403, message: 'Only webhooks may use TLS 1.2. Connect with TLS 1.3.' },
  'bad-host': { status: 421, message: 'The name in the Host header is not one of this node.' },
  'method-not-allowed': { status: 405, message: 'Send calls by POST.' },
  'too-large': { status: 413, message: 'The body exceeds the limit of this node.' },
  'wrong-content-type': { status: 415, message: 'Send "Content-Type: application/json".' },
  'wrong-content-encoding': {
    status: 415,
    message: 'Send the body without compression: this node accepts no Content-Encoding.',
  },
  'upgrade-required': { status: 426, message: 'This address accepts only WebSocket connections.' },
} as const

/** Statuses for errors that are not in REFUSALS. */
const STATUS: Readonly<Record<string, number>> = {
  unauthorized: 401,
  stale: 401,
  forbidden: 403,
  'rate-limited': 429,
  'not-found': 404,
  'event-conflict': 409,
  overloaded: 503,
  unavailable: 503,
}

type Refusal = keyof typeof REFUSALS

/**
 * RFC 9110: an answer with status 401 names a way to authenticate (section 15.5.2), and one with 429 or 503 may say
 * after how many seconds to retry (section 10.2.3).
 */
export function headersOf({ code, data: { retryAfterMs } }: RpcError): Record<string, string> {
  if (code === 'unauthorized') return { 'www-authenticate': 'Bearer' }
  return typeof retryAfterMs === 'number' ? { 'retry-after': String(Math.ceil(retryAfterMs / 1_000)) } : {}
}

export function httpRefusal(
  code: Refusal,
  facts: Record<string, unknown> = {},
  message: string = REFUSALS[code].message,
): RpcError {
  return rpcError('invalid-request', message, { ...facts, code })
}

/** `thrown` by a route's hook, by the framework or by its body parser. */
export function httpError(
  thrown: unknown,
  bodyBytesMax: number,
  onInternalError: (method: string, error: unknown) => string,
): { readonly status: number; readonly error: RpcError } {
  if (errorCode(thrown) === 'store-damaged') onInternalError('none', thrown)
  const error = publicError(thrown)
  if (error !== undefined) return { status: statusOf(error.code), error }
  const status = frameworkStatus(thrown)
  if (status === 413) return { status, error: httpRefusal('too-large', { bytesMax: bodyBytesMax }) }
  if (status === 415) return { status, error: httpRefusal('wrong-content-type') }
  if (status !== undefined && status >= 400 && status < 500) {
    return { status, error: rpcError('invalid-request', errorMessage(thrown), { code: 'bad-request' }) }
  }
  return { status: 500, error: internalError(onInternalError('none', thrown)) }
}

function statusOf(code: string): number {
  return Object.hasOwn(REFUSALS, code) ? REFUSALS[code as Refusal].status : (STATUS[code] ?? 400)
}

function frameworkStatus(thrown: unknown): number | undefined {
  const { statusCode } = thrown instanceof Error ? (thrown as Error & { statusCode?: unknown }) : {}
  return typeof statusCode === 'number' ? statusCode : undefined
}
