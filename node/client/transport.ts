/** JSON-RPC with one node: HTTP for calls, a WebSocket for events. `rpc.ts` adds checks, retries and failover. */
import { errorMessage } from '../../src/errors.ts'
import { count, isObject, type Json, type JsonObject, object, parseJson } from '../../src/json.ts'
import type { EntryFilter } from '../api/entry-filter.ts'
import { RpcError } from '../api/errors.ts'
import { WAIT_MS_MAX } from '../api/limits.ts'
import type { LedgerEvent } from '../api/results.ts'
import type { Topic } from '../api/topics.ts'
import {
  type HttpResponse,
  HttpTimeout,
  httpRequest,
  REDIRECTS_MAX,
  retryAfterMs,
} from '../platform/http-request.ts'
import { ClientError } from './client-error.ts'
import { openWebSocket } from './web-socket.ts'

export { ClientError, RpcError }

export interface ClientOptions {
  /** Sent as `Authorization: Bearer`. */
  readonly token?: string
  /** Deadline for one call. The default is longer than the longest wait that a call may ask of the node. */
  readonly timeoutMs?: number
  /**
   * How many redirects a call follows. None, for a client that works without people: a lying server could send it to
   * addresses within the own network.
   */
  readonly redirectsMax?: number
  /** Ends calls and subscriptions. They then throw its reason. */
  readonly signal?: AbortSignal
  /** By default one HTTP request for each call, by Node's own client. */
  readonly send?: Send
}

export interface Call extends Omit<ClientOptions, 'send'> {
  /** The node's base URL. */
  readonly base: string
  readonly method: string
  readonly params: object
  readonly timeoutMs: number
}

/** Carries a call to a node, and returns its result. Throws RpcError, ClientError or the reason of the signal. */
export type Send = (call: Call) => Promise<Json>

export interface SubscribeOptions {
  readonly topics: readonly Topic[]
  readonly filter?: EntryFilter
  /** Index of the first leaf to receive; by default the end of the log. */
  readonly from?: number
  readonly onEvent: (event: LedgerEvent) => void
  /** Called once when the socket has closed, on either side; `reason` may be empty. */
  readonly onEnd?: (reason: string) => void
  /** Receives the node's status, which is its answer to each ping. */
  readonly onStatus?: (status: JsonObject) => void
  /** Receives the index of each matching entry that is withheld because it is only partly in the token's scope. */
  readonly onMixed?: (index: number) => void
  /** Ping interval. The client closes the socket if the node sends nothing between two pings. */
  readonly pingMs?: number
}

export interface Client {
  /** Throws RpcError if the node refuses the call, ClientError if no valid answer arrives. */
  call<T = Json>(method: string, params?: object): Promise<T>
  /** Resolves once the node has confirmed the subscription; throws like `call`. */
  subscribe(options: SubscribeOptions): Promise<{ close(): void }>
}

const PING_MS = 10_000

/** Enough for one page of entries of the largest size. */
const ANSWER_BYTES_MAX = 67_108_864

/**
 * `url` is the node's base URL, such as http://127.0.0.1:8480. It may have a path, for a node behind a reverse proxy.
 */
export function createClient(
  url: string,
  { send = sendByNode, timeoutMs = WAIT_MS_MAX + 10_000, ...how }: ClientOptions = {},
): Client {
  const base = url.replace(/\/+$/, '')
  return {
    async call<T>(method: string, params: object = {}): Promise<T> {
      how.signal?.throwIfAborted()
      return (await send({ ...how, base, method, params, timeoutMs })) as T
    },
    async subscribe(options) {
      try {
        return await subscribe(base, how, options, timeoutMs)
      } catch (error) {
        // A WebSocket does not say why it could not connect, such as an unknown certificate. A call does.
        if (error instanceof ClientError && error.code === 'unreachable') await this.call('node.status')
        throw error
      }
    },
  }
}

async function sendByNode(call: Call): Promise<Json> {
  const [answer] = await sendCalls(httpRequest, [call])
  if ('error' in answer!) throw answer.error
  return answer!.result
}

/**
 * Sends calls in one request, to the node and with the limits of the first one, and returns the outcome of each. Throws
 * ClientError if there is no valid response.
 */
export async function sendCalls(
  request: typeof httpRequest,
  calls: readonly Call[],
): Promise<({ readonly result: Json } | { readonly error: unknown })[]> {
  const { base, token, timeoutMs, redirectsMax = REDIRECTS_MAX, signal } = calls[0]!
  const requests = calls.map(({ method, params }, i) => ({ jsonrpc: '2.0', id: i + 1, method, params }))
  const body = JSON.stringify(calls.length === 1 ? requests[0] : requests)
  const headers = { 'content-type': 'application/json', ...authorizationBy(token) }
  const limits = { timeoutMs, bytesMax: ANSWER_BYTES_MAX, redirectsMax, signal }
  let response: HttpResponse
  try {
    response = await request(`${base}/rpc`, { method: 'POST', headers, body, ...limits })
  } catch (cause) {
    signal?.throwIfAborted()
    throw cause instanceof HttpTimeout ? timedOut(base, timeoutMs) : unreachable(base, cause)
  }
  let answers: Json | undefined
  return requests.map(({ id }) => {
    try {
      answers ??= readJson(response.body)
      // A refusal of the whole batch is a single answer.
      const answer = Array.isArray(answers)
        ? answers.find((each) => isObject(each) && each.id === id)
        : answers
      return { result: resultOf(answerIn(answer), id) }
    } catch (error) {
      if (error instanceof ClientError && response.status >= 300) throw foreignAnswer(base, response)
      return { error: token === undefined ? error : withRedirect(error, base, response.url) }
    }
  })
}

/** A redirect to another origin drops the token. The node's refusal then says nothing about the token. */
function withRedirect(error: unknown, base: string, url: string): unknown {
  if (!(error instanceof RpcError) || error.code !== 'unauthorized') return error
  const { origin, pathname } = new URL(url)
  if (origin === new URL(base).origin) return error
  const address = origin + pathname.replace(/\/rpc$/, '')
  const message = `${base} redirects to ${address}, and the token is not sent to another origin. If you trust that address, use it instead.`
  return new RpcError(error.rpcCode, message, error.data)
}

export function authorizationBy(token: string | undefined): Record<string, string> {
  return token === undefined ? {} : { authorization: `Bearer ${token}` }
}

function subscribe(
  base: string,
  { token, signal }: ClientOptions,
  options: SubscribeOptions,
  ms: number,
): Promise<{ close(): void }> {
  const { topics, filter, from, onEvent, onEnd, onStatus, onMixed, pingMs = PING_MS } = options
  signal?.throwIfAborted()
  const { socket, close } = openWebSocket(`${base.replace(/^http/, 'ws')}/ws`, authorizationBy(token))
  return new Promise((resolve, reject) => {
    let state: 'opening' | 'open' | 'over' = 'opening'
    /** Whether a message has arrived since the last ping. */
    let heard = true
    let calls = 0
    const send = (method: string, params: object) => {
      socket.send(JSON.stringify({ jsonrpc: '2.0', id: ++calls, method, params }))
    }
    const endWith = (reason: string, error: () => unknown = () => unreachable(base, reason)) => {
      if (state === 'over') return
      const before = state
      state = 'over'
      clearTimeout(timer)
      clearInterval(pings)
      signal?.removeEventListener('abort', abort)
      close()
      if (before === 'open') onEnd?.(reason)
      else reject(error())
    }
    const abort = () => endWith('', () => signal!.reason)
    signal?.addEventListener('abort', abort)
    const timer = setTimeout(() => endWith('', () => timedOut(base, ms)), ms)
    // The web platform's WebSocket cannot send ping frames, so a small call takes their place. Any message counts as an
    // answer.
    const pings = setInterval(() => {
      if (state !== 'open') return
      if (!heard) return endWith(`it sent nothing for ${pingMs / 1_000} s`)
      heard = false
      send('node.status', {})
    }, pingMs)

    socket.addEventListener('open', () => {
      send('subscribe', { topics, ...(filter && { filter }), ...(from !== undefined && { from }) })
    })
    socket.addEventListener('message', ({ data }) => {
      if (state === 'over') return
      heard = true
      let event: Json | undefined
      try {
        const message = answerIn(readJson(String(data)))
        if (message.method === 'subscription') event = object(message.params, 'The notification').event
        else if (message.method === 'subscription.mixed')
          onMixed?.(count(object(message.params, 'The notification').index, '"index"'))
        else if (state === 'opening') resultOf(message, 1)
        else if (isObject(message.result)) onStatus?.(message.result)
      } catch (error) {
        endWith(errorMessage(error), () => error)
        return
      }
      if (event !== undefined) {
        onEvent(event as unknown as LedgerEvent)
      } else if (state === 'opening') {
        clearTimeout(timer)
        state = 'open'
        resolve({ close: () => endWith('') })
      }
    })
    socket.addEventListener('close', ({ reason }) => {
      if (state === 'opening' && reason === '') endWith('the connection closed')
      else endWith(reason)
    })
  })
}

/** Parses strictly, because people read the answers and scripts store them. */
function readJson(input: Uint8Array | string | undefined): Json {
  if (input === undefined) throw badAnswer(`It has more than ${ANSWER_BYTES_MAX} bytes.`)
  return rejectBadFormat(() => parseJson(input, ANSWER_BYTES_MAX))
}

function answerIn(value: Json | undefined): JsonObject {
  return rejectBadFormat(() => object(value, 'The response'))
}

function resultOf(answer: JsonObject, id: number): Json {
  if (answer.error !== undefined) throw rejectBadFormat(() => errorOf(object(answer.error, 'The error')))
  if (answer.id !== id || answer.result === undefined) throw badAnswer('Its id is not that of the call.')
  return answer.result
}

/** Reads a JSON-RPC error object. Throws ClientError `bad-answer`. */
export function errorOf({ code, message, data }: JsonObject): RpcError {
  const facts = object(data, 'The data of the error')
  if (typeof code !== 'number' || typeof message !== 'string' || typeof facts.code !== 'string') {
    throw badAnswer('Its error lacks "code", "message" or "data.code".')
  }
  return new RpcError(code, message, { ...facts, code: facts.code })
}

/** Turns a format error into `bad-answer`: the address belongs to something other than a node. */
function rejectBadFormat<T>(read: () => T): T {
  try {
    return read()
  } catch (cause) {
    throw cause instanceof ClientError ? cause : badAnswer(errorMessage(cause))
  }
}

function badAnswer(reason: string): ClientError {
  return new ClientError('bad-answer', `The response is not from a Quantum Audit Trail node. ${reason}`)
}

/**
 * An HTTP error that a proxy, a load balancer or another service sent. 5xx and 429 are temporary; the others are not.
 */
function foreignAnswer(base: string, response: Pick<HttpResponse, 'status' | 'headers'>): ClientError {
  const { status } = response
  const message = `${base} responds with HTTP status ${status}, which no Quantum Audit Trail node sends`
  const target = status < 400 ? URL.parse(response.headers.location ?? '', base) : null
  if (target && response.headers.location) {
    const redirect = `${base} redirects to ${target.origin}${target.pathname} with HTTP status ${status}`
    return new ClientError('bad-answer', `${redirect}, which is not followed. Is the address right?`, {
      status,
    })
  }
  if (status < 500 && status !== 429) {
    return new ClientError('bad-answer', `${message}. Is the address right?`, { status })
  }
  const delayMs = retryAfterMs(response, Date.now())
  const later = delayMs === undefined ? {} : { retryAfterMs: delayMs }
  return new ClientError('unreachable', `${message}: a proxy in front of the node may have sent it.`, {
    status,
    ...later,
  })
}

function timedOut(base: string, ms: number): ClientError {
  // A short rest of a time limit says nothing about the node.
  const time = ms < 1_000 ? `the ${Math.round(ms)} ms that were left` : `${Math.round(ms)} ms`
  return new ClientError('timeout', `${base} did not respond within ${time}.`, { timeoutMs: ms })
}

/** Wrong certificates, protocols and ports stay wrong, so the caller should not retry. */
const PERMANENT_CODES = /^(?:ERR_SSL_|ERR_TLS_|CERT_|UNABLE_TO_|DEPTH_ZERO_|SELF_SIGNED_)|^bad port$/
/** No connection was made, so the call was not sent. */
const UNSENT_CODES =
  /^(?:ECONNREFUSED|ENOTFOUND|EAI_\w+|EHOSTUNREACH|ENETUNREACH|EADDRNOTAVAIL|UND_ERR_CONNECT_TIMEOUT)$/
/** Replaces the messages of the system, of OpenSSL and of the HTTP parser. */
const EXPLANATIONS: readonly (readonly [RegExp, string])[] = [
  [
    /^ERR_SSL_(?:WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG|HTTP_REQUEST)$/,
    'the server there does not speak TLS. Did you mean http://?',
  ],
  [/^ERR_SSL_/, 'the TLS handshake failed'],
  [
    /^(?:UNABLE_TO_(?:GET_ISSUER_CERT(?:_LOCALLY)?|VERIFY_LEAF_SIGNATURE)|DEPTH_ZERO_SELF_SIGNED_CERT|SELF_SIGNED_CERT_IN_CHAIN)$/,
    'this machine does not trust the CA of its certificate. If it is your own CA, set ' +
      'NODE_EXTRA_CA_CERTS to the PEM file of its certificate',
  ],
  [/^HPE_/, 'the server there does not speak HTTP. Did you mean https://?'],
  [/^ECONNREFUSED$/, 'no program listens there (ECONNREFUSED)'],
  [/^ENOTFOUND$/, 'there is no host of that name (ENOTFOUND)'],
]

interface ConnectionFailure {
  /** In words, without a full stop. */
  readonly why: string
  /** A retry will fail, too. */
  readonly isLasting: boolean
  readonly isUnsent: boolean
}

/** Explains why a request to `base` got no answer. */
export function connectionFailure(base: string, cause: unknown): ConnectionFailure {
  // Some errors only say that the call failed; the reason is one or two causes down. An AggregateError has one error for each
  // address.
  let inner: unknown = cause
  while (inner instanceof Error && inner.cause instanceof Error) inner = inner.cause
  if (inner instanceof AggregateError && inner.errors.length > 0) inner = inner.errors[0]
  const { code = errorMessage(inner) } = inner instanceof Error ? (inner as NodeJS.ErrnoException) : {}
  // Such an error has the reason of OpenSSL in its message.
  const isNoTls =
    code === 'EPROTO' && /wrong version number|packet length too long|http request/.test(errorMessage(inner))
  const word = isNoTls ? 'ERR_SSL_WRONG_VERSION_NUMBER' : String(code).replace(/^EPROTO$/, 'ERR_SSL_')
  // A port with TLS closes a connection that speaks plain HTTP.
  const hint =
    /^(?:UND_ERR_SOCKET|ECONNRESET)$/.test(word) && base.startsWith('http:') ? '. Does it need https://?' : ''
  const why = EXPLANATIONS.find(([codes]) => codes.test(word))?.[1] ?? (errorMessage(inner) || word) + hint
  const isLasting = PERMANENT_CODES.test(word)
  return { why, isLasting, isUnsent: isLasting || UNSENT_CODES.test(word) }
}

function unreachable(base: string, cause: unknown): ClientError {
  const { why, isLasting, isUnsent } = connectionFailure(base, cause)
  const facts = { ...(isLasting && { lasting: true }), ...(isUnsent && { sent: false }) }
  return new ClientError('unreachable', `${base} cannot be reached: ${why}`, facts, { cause })
}
