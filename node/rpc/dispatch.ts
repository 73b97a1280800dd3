/** JSON-RPC 2.0 (https://www.jsonrpc.org/specification), text in and text out, independent of the transport. */
import { errorCode, errorMessage } from '../../src/errors.ts'
import { type ParsedTwice, parseTwice, SpelledNumber } from '../../src/exact-json.ts'
import { fields, isObject, type Json, type JsonObject } from '../../src/json.ts'
import {
  type CallId,
  errorAnswer,
  internalError,
  publicError,
  type RpcError,
  rpcError,
} from '../api/errors.ts'
import { WAIT_MS_DEFAULT } from '../api/limits.ts'
import type { LedgerService, OnRead } from '../kernel/service.ts'
import { systemClock } from '../platform/clock.ts'
import { Pacer } from '../platform/pacer.ts'
import type { Content, OnShow } from './content.ts'
import type { CallContext, Caller } from './context.ts'
import { CALL_ID_CHARS_MAX, type RpcLimits } from './limits.ts'
import { overloaded } from './load.ts'
import type { Method } from './method.ts'
import { type OnReader, readsLedger } from './readers.ts'
import { demand, readingScope, unauthorized, type Visitor } from './roles.ts'
import { type SharedResult, SharedResults } from './shared-results.ts'
import { compileParams, type ParamsCheck } from './validate.ts'

/** Answers one message. Resolves to undefined if it held only notifications. Never throws. */
export type Dispatch = (message: Uint8Array | string, caller: Caller) => Promise<string | undefined>

export interface DispatchOptions {
  readonly service: Pick<LedgerService, 'barrier' | 'view'>
  readonly contentFor: (visitor: Visitor, onShow: OnShow) => Content
  readonly onShow: OnShow
  readonly onReader: OnReader
  readonly methods: readonly Method[]
  readonly limits: RpcLimits
  /** Called for every call. `method` is `none` if no method has that name; `outcome` is `ok` or an error code. */
  readonly onCall: (method: string, outcome: string) => void
  /** Logs an internal error for the operator and returns the reference to it. */
  readonly onInternalError: (method: string, error: unknown) => string
}

/** Each takes some tenths of a millisecond. */
const SUBMISSIONS_PER_TURN = 8
/** A longer one, such as a group, counts as several. */
const SUBMISSION_CHARS = 8_192

interface Call {
  /** Absent in a notification. */
  readonly id?: CallId
  readonly method: string
  readonly params: Json | undefined
}

export function createDispatch({
  service,
  contentFor,
  onShow,
  onReader,
  methods,
  limits,
  onCall,
  onInternalError,
}: DispatchOptions): Dispatch {
  const table = new Map<string, Method & { check: ParamsCheck }>()
  for (const method of methods) table.set(method.name, { ...method, check: compileParams(method.params) })

  const pacer = new Pacer(systemClock, SUBMISSIONS_PER_TURN)
  const inTurn = (answered: string | undefined) => pacer.turn().then(() => answered)
  const shared = new SharedResults(service, systemClock)

  // The functions that have the parameters return promises instead of awaiting them. So they end, and a submission does not
  // keep its parsed message in memory until it is final.
  return async (text, context) => {
    let message: ParsedTwice
    try {
      message = parseTwice(text, limits.bodyBytesMax)
    } catch (error) {
      return failure(rpcError('parse-error', errorMessage(error), { code: errorCode(error) }))
    }
    const { value, exact } = message
    keepLongIds(value, exact)
    // Submissions come in bursts, and so do their answers: a certificate ends the wait of hundreds of clients.
    const isPaced = Array.isArray(value) ? value.some(isWaitingCall) : isWaitingCall(value)
    if (isPaced) await pacer.turn(Math.ceil(text.length / SUBMISSION_CHARS))
    const answered = Array.isArray(value)
      ? answerBatch(value, () => exact() as Json[], context)
      : answer(value, exact, context, () => context.admit(1))
    return isPaced ? answered.then(inTurn) : answered
  }

  async function answerBatch(
    calls: readonly Json[],
    exact: () => Json[],
    context: Caller,
  ): Promise<string | undefined> {
    if (calls.length === 0 || calls.length > limits.batchCallsMax) {
      return failure(rpcError('invalid-request', `A batch holds 1 to ${limits.batchCallsMax} calls.`))
    }
    try {
      await context.admit(calls.length)
    } catch (error) {
      return failure(publicError(error) ?? internalError(onInternalError('none', error)))
    }
    const answers = new Array<string | undefined>(calls.length)
    const places = Map.groupBy(calls.keys(), (place) => isWaitingCall(calls[place]!))
    const waiting = (places.get(true) ?? []).map(async (place) => {
      answers[place] = await answer(calls[place]!, () => exact()[place]!, context)
    })
    let chars = 0
    // In sequence, so that the memory and the cost of one message stay bounded.
    for (const place of places.get(false) ?? []) {
      const call = calls[place]!
      const isFull = chars > limits.batchAnswerCharsMax
      const text = isFull ? refuseCall(call) : await answer(call, () => exact()[place]!, context)
      chars += text?.length ?? 0
      answers[place] = text
    }
    await Promise.all(waiting)
    const sent = answers.filter((text) => text !== undefined)
    return sent.length === 0 ? undefined : `[${sent.join(',')}]`
  }

  function isWaitingCall(call: Json): boolean {
    return isObject(call) && typeof call.method === 'string' && table.get(call.method)?.waits === true
  }

  /** The error for calls that remain when a batch has reached `batchAnswerCharsMax`. */
  function refuseCall(call: Json): string | undefined {
    const message =
      'The earlier responses have reached the limit of one batch: send the remaining calls again.'
    const error = rpcError('unavailable', message, { code: 'overloaded', ...overloaded().facts })
    return isNotification(call) ? undefined : failure(error, callId(call))
  }

  async function answer(
    value: Json,
    exact: () => Json,
    context: Caller,
    admit?: () => Promise<void>,
  ): Promise<string | undefined> {
    let call: Call
    try {
      call = readCall(value)
    } catch (error) {
      return failure(rpcError('invalid-request', errorMessage(error)), callId(value))
    }
    const method = table.get(call.method)
    return respond(method, call.id, context, run(method, call, exact, context, admit))
  }

  async function respond(
    method: Method | undefined,
    id: CallId | undefined,
    { burden }: Caller,
    running: Promise<string>,
  ): Promise<string | undefined> {
    const name = method?.name ?? 'none'
    try {
      const result = await running
      burden.hold(result.length, method?.reads ? undefined : 'few')
      onCall(name, 'ok')
      return id === undefined ? undefined : `{"jsonrpc":"2.0","result":${result},"id":${JSON.stringify(id)}}`
    } catch (thrown) {
      // The caller is not told what is corrupt, so the log must say it.
      if (errorCode(thrown) === 'store-damaged') onInternalError(name, thrown)
      const error = publicError(thrown) ?? internalError(onInternalError(name, thrown))
      onCall(name, error.code)
      return id === undefined ? undefined : errorAnswer(error, id)
    }
  }

  /** Resolves to the result as JSON. */
  async function run(
    method: (Method & { check: ParamsCheck }) | undefined,
    call: Call,
    exact: () => Json,
    caller: Caller,
    admit?: () => Promise<void>,
  ): Promise<string> {
    await admit?.()
    if (method === undefined) {
      const name = JSON.stringify(call.method.slice(0, 64))
      throw rpcError('method-not-found', `There is no method ${name}; rpc.discover lists all.`)
    }
    if (method.socketOnly && caller.subscriptions === undefined) {
      throw rpcError('method-not-found', `${method.name} works on a WebSocket: connect to /ws.`)
    }
    const visitor = caller.visitor()
    if (!visitor.account?.alsoCalls?.includes(method.name)) demand(visitor, method.needs)
    const given = method.check(call.params)
    const params = method.asSpelled === undefined ? given : asSpelled(given, method.asSpelled, exact)
    if (params.linearizable === true) await service.barrier(WAIT_MS_DEFAULT)
    const recording = readsLedger(method) && onReader(visitor)
    if (recording) await recording
    const principal = () => {
      if (visitor.account) return visitor.account
      throw unauthorized()
    }
    const scope = readingScope(visitor)
    const context = { ...caller, principal, scope, content: contentFor(visitor, onShow), onRead: ignore }
    const handle = (own?: Partial<CallContext>) =>
      resultOf(method.handle(params, { ...context, ...own }), own?.onRead)
    if (!method.reads) return handle()
    if (!method.isShared || !visitor.isPage) {
      return caller.burden.read((onRead) => handle({ onRead }), method.isLookup)
    }
    return runShared(shared.keyOf(method.name, params, scope), visitor, caller, handle)
  }

  async function runShared(
    key: string,
    visitor: Visitor,
    { burden }: Caller,
    handle: (own: Partial<CallContext>) => Promise<string>,
  ): Promise<string> {
    const compute = async (onRead: OnRead): Promise<SharedResult> => {
      const shown: string[] = []
      const content = contentFor(visitor, async (_, ids) => void shown.push(...ids()))
      return { text: await handle({ onRead, content }), shown }
    }
    let isOwn = false
    // A result is offered only once its turn has come, so that nobody waits in the queue of another caller.
    const { text, shown } = await (shared.find(key) ??
      burden.read((onRead) => {
        const found = shared.find(key)
        isOwn = found === undefined
        return found ?? shared.share(key, compute(onRead))
      }))
    if (!isOwn) await burden.pay(text.length)
    if (shown.length > 0) await onShow(visitor, () => shown)
    return text
  }

  function failure(error: RpcError, id: CallId = null): string {
    onCall('none', error.code)
    return errorAnswer(error, id)
  }
}

const ignore = () => {}

/** Serialised for each call, so that a result that is not JSON fails only that call. */
async function resultOf(handled: unknown, onRead: OnRead = ignore): Promise<string> {
  const text = JSON.stringify(await handled)
  onRead(text.length)
  return text
}

/** The parameters with the numbers of those called `names` as the client wrote them. */
function asSpelled(params: JsonObject, names: readonly string[], exact: () => Json): JsonObject {
  const { params: spelled } = exact() as { params: JsonObject }
  const given = names.filter((name) => Object.hasOwn(params, name))
  return { ...params, ...Object.fromEntries(given.map((name) => [name, spelled[name]!])) }
}

/**
 * Reads a request object with exactly the members of section 4 of the specification. Throws FormatError or RpcError.
 */
function readCall(value: Json): Call {
  const call = fields(value, 'A call', ['jsonrpc', 'method'], ['params', 'id'])
  if (call.jsonrpc !== '2.0') throw rpcError('invalid-request', '"jsonrpc" must be "2.0".')
  if (typeof call.method !== 'string') throw rpcError('invalid-request', '"method" must be a string.')
  if (call.params !== undefined && typeof call.params !== 'object') {
    throw rpcError('invalid-request', '"params" must be an object.')
  }
  const { method, id } = call
  // Many clients send null or [] when a method has no parameters.
  const isEmpty = call.params === null || (Array.isArray(call.params) && call.params.length === 0)
  const params = isEmpty ? undefined : call.params
  if (id === undefined) return { method, params }
  if (!isCallId(id)) {
    throw rpcError(
      'invalid-request',
      `"id" must be a string or a number of at most ${CALL_ID_CHARS_MAX} characters, or null.`,
    )
  }
  return { method, params, id }
}

/**
 * Replaces ids that a double can change, such as a time in nanoseconds, by their text in the message. The answer must
 * have the same id (section 5).
 */
function keepLongIds(message: Json, exact: () => Json): void {
  const isBatch = Array.isArray(message)
  for (const [place, call] of (isBatch ? message : [message]).entries()) {
    if (!isObject(call) || typeof call.id !== 'number' || Number.isSafeInteger(call.id)) continue
    const spelled = isBatch ? (exact() as Json[])[place] : exact()
    call.id = (spelled as JsonObject).id!
  }
}

function isCallId(id: unknown): id is CallId {
  if (id instanceof SpelledNumber) return id.spelled.length <= CALL_ID_CHARS_MAX
  if (typeof id === 'string') return id.length <= CALL_ID_CHARS_MAX
  return id === null || typeof id === 'number'
}

/** The id of a value that may be no valid call: null if it has no valid id (section 5). */
function callId(value: Json): CallId {
  if (!isObject(value) || !Object.hasOwn(value, 'id')) return null
  const { id } = value
  return id !== undefined && isCallId(id) ? id : null
}

function isNotification(value: Json): boolean {
  return isObject(value) && !Object.hasOwn(value, 'id')
}
