/** `record` and `flush` of a connection: checks what a program gives, calls the recorder, and returns receipts or throws. */
import { utf8 } from '../../src/bytes.ts'
import { errorMessage, FormatError, QatError } from '../../src/errors.ts'
import { parseExactJson } from '../../src/exact-json.ts'
import { type JsonObject, object } from '../../src/json.ts'
import { FILLED_IN_BYTES } from '../../src/ledger/batches.ts'
import { checkUnstamped } from '../../src/ledger/filled-in.ts'
import { BATCH_PAYLOAD_BYTES_MAX } from '../../src/limits.ts'
import { choice, having, listOf, oneOrMany, only, optional, STRING } from '../../src/shape.ts'
import { RPC_ERRORS, RpcError } from '../api/errors.ts'
import { reached, STAGES, type Stage } from '../api/stages.ts'
import { OperationError } from '../platform/operation-error.ts'
import { keptIn, sentence } from '../platform/text.ts'
import { Spool, type SpoolQueue } from '../spool/spool.ts'
import { checkArguments, SIGNAL, TIMEOUT } from './arguments.ts'
import { checkEvent, completeEvent, SUBJECT_BY_RULE } from './complete-event.ts'
import { type EventResult, nameOf } from './content.ts'
import { countIn, flushSpool } from './flush-spool.ts'
import { JoinedCalls } from './joined-calls.ts'
import { notify } from './notice.ts'
import {
  type Flushed,
  type FlushOptions,
  type GivenEvent,
  type Receipt,
  type RecordingOptions,
  type RecordOptions,
  UnconfirmedError,
} from './record-types.ts'
import { Recorder } from './recorder.ts'
import type { SealOptions } from './seal-contents.ts'
import { type Session, targetOf } from './session.ts'
import { notReached, type SubmitPolicy } from './submitter.ts'

/** A program gets an answer for each event, and is told at once if its key is unknown. */
const POLICY: SubmitPolicy = { isPatient: true, onConflict: 'reject-event', onUnknownKey: 'reject' }
const TIMEOUT_MS = 30_000
const EVENT_BYTES_MAX = BATCH_PAYLOAD_BYTES_MAX - FILLED_IN_BYTES

const EVENT = having({ source: STRING, type: STRING, subject: STRING, id: optional(STRING) })
const EVENT_UNDER_RULES = having({
  source: STRING,
  type: STRING,
  subject: optional(STRING),
  id: optional(STRING),
})
const FLUSH_OPTIONS = { signal: SIGNAL, timeoutMs: TIMEOUT }
const RECORD_OPTIONS = {
  ...FLUSH_OPTIONS,
  wait: optional(choice(...STAGES)),
  seal: optional(listOf(STRING)),
  dataSubject: optional(STRING),
}

export class Writer {
  readonly #session: Session
  readonly #options: RecordingOptions
  readonly #recorder: Recorder
  readonly #spool: Spool | undefined
  /** For a signer. A node groups the events of a token itself. */
  readonly #joined: JoinedCalls | undefined
  #hasNoticedLeftBehind = false

  constructor(session: Session, options: RecordingOptions) {
    const { signer, secretEnv, spool } = options
    this.#session = session
    this.#options = options
    this.#recorder = new Recorder({ signer, secretEnv, policy: POLICY, trusted: session.policy })
    this.#spool = spool === undefined ? undefined : new Spool(spool)
    this.#joined = signer && new JoinedCalls(this.#recorder, this.#spool)
  }

  async record(
    given: GivenEvent | readonly GivenEvent[],
    options: RecordOptions = {},
  ): Promise<Receipt | Receipt[]> {
    const subject = this.#options.sealRules === undefined ? undefined : SUBJECT_BY_RULE
    checkArguments('record', [given, options], {
      event: oneOrMany(subject ? EVENT_UNDER_RULES : EVENT),
      options: only(RECORD_OPTIONS),
    })
    this.#checkCredential('record')
    const isList = Array.isArray(given)
    const events = [given]
      .flat()
      .map((event, i) => wholeEvent(event, isList ? `event[${i}]` : 'event', subject))
    if (events.length === 0) return []

    const { wait = 'final', timeoutMs = TIMEOUT_MS } = options
    const target = targetOf(this.#session, options)
    const call = { target, wait, limitMs: timeoutMs, ...this.#sealing(options) }
    const recording = this.#joined?.record(events, call) ?? this.#recorder.record(events, this.#spool, call)
    const { results, leftBehind } = await recording
    target.signal?.throwIfAborted()

    await this.#noticeLeftBehind(leftBehind)
    const receipts = receiptsOf(results, wait, this.#spool?.dir)
    return isList ? receipts : receipts[0]!
  }

  async flush(options: FlushOptions = {}): Promise<Flushed> {
    checkArguments('flush', [options], { options: only(FLUSH_OPTIONS) })
    if (!this.#spool) throw new OperationError('usage', 'flush: Give "spool" to connect.')
    this.#checkCredential('flush')
    const target = targetOf(this.#session, options)
    const endMs = performance.now() + (options.timeoutMs ?? TIMEOUT_MS)
    const sending = { target, signer: this.#options.signer, policy: POLICY, endMs }
    const before = await countIn(this.#spool)
    if (before.waiting === 0) return { sent: 0, ...before }
    const { sent, waiting, refused, reason } = await flushSpool(this.#spool, sending)
    if (reason && waiting > 0) throw reason
    return { sent, waiting, refused }
  }

  #checkCredential(method: string): void {
    if (this.#options.signer || this.#session.target.token !== undefined) return
    const how = 'Give "signer" to connect to sign with your own key, or "token" to let a node sign.'
    throw new OperationError('usage', `${method}: ${how}`)
  }

  #sealing({ seal = [], dataSubject }: RecordOptions): SealOptions {
    const { sealRules } = this.#options
    if (seal.length > 0 !== (dataSubject !== undefined))
      throw new OperationError(
        'usage',
        'record: Give "seal" and "dataSubject" together: what to encrypt, and whose data it is.',
      )
    if ((dataSubject ?? sealRules) !== undefined && !this.#session.policy) {
      const message =
        'record: Give "policy" to connect. Encryption needs it to verify who may read the fields.'
      throw new OperationError('no-trusted-policy', message)
    }
    return {
      ...(dataSubject !== undefined && { seal, dataSubject }),
      ...(sealRules !== undefined && { sealRules }),
    }
  }

  /** As after a change of the token. One notice is enough for a program that records all day. */
  async #noticeLeftBehind(queues: readonly SpoolQueue[]): Promise<void> {
    if (this.#hasNoticedLeftBehind) return
    const counts = await Promise.all(queues.map(({ files }) => files.countWaiting().catch(() => 0)))
    if (this.#hasNoticedLeftBehind || !counts.some((count) => count > 0)) return
    this.#hasNoticedLeftBehind = true
    const message = `Events that were recorded with another credential wait in ${this.#spool!.dir}. Call flush to send them.`
    notify(this.#session.target, { code: 'left-behind', level: 'warning', message })
  }
}

/** A valid CloudEvent that shares nothing with the caller's object. Throws FormatError. */
function wholeEvent(given: GivenEvent, name: string, subject: string | undefined): JsonObject {
  try {
    const text = JSON.stringify(given, refuseLossy)
    const bytes = utf8(text).length
    if (bytes > EVENT_BYTES_MAX) {
      const message = `It has ${bytes} bytes, and may have ${EVENT_BYTES_MAX}. Record large files by its SHA-256.`
      throw new FormatError('too-large', message, { bytes })
    }
    const event = completeEvent(object(parseExactJson(text, EVENT_BYTES_MAX), 'It'), { subject })
    checkUnstamped(event)
    checkEvent(event)
    return event
  } catch (cause) {
    const { code, facts } = cause instanceof FormatError ? cause : { code: 'bad-event' as const, facts: {} }
    throw new FormatError(code, `record: The ${name} is invalid. ${errorMessage(cause)}`, facts, { cause })
  }
}

/** `JSON.stringify` would turn these values into null or {}, and an audit record must not lose them silently. */
function refuseLossy(this: Record<string, unknown>, key: string, value: unknown): unknown {
  const tag = Object.prototype.toString.call(this[key]).slice('[object '.length, -1)
  const isLossy =
    (typeof value === 'number' && !Number.isFinite(value)) ||
    (tag === 'Date' && value === null) ||
    (value === this[key] && !JSON_TAGS.has(tag))
  if (!isLossy) return value
  const kind =
    tag === 'Number' ? String(value) : tag === 'Date' ? 'an invalid Date' : `a value of type ${tag}`
  throw new FormatError('bad-event', `Expected ${JSON.stringify(key)} to be a JSON value, but got ${kind}.`)
}

const JSON_TAGS = new Set(['Object', 'Array', 'String', 'Number', 'Boolean', 'Null', 'Undefined'])

/** Throws unless all events have reached the stage. */
function receiptsOf(results: readonly EventResult[], wait: Stage, spool: string | undefined): Receipt[] {
  const receipts: Receipt[] = []
  const failed: { readonly event: JsonObject; readonly error: QatError; readonly isRefused: boolean }[] = []
  let kept = 0
  for (const { event, verdict, isRefused } of results) {
    if (verdict instanceof QatError) {
      failed.push({ event, error: verdict, isRefused })
      if (!isRefused) kept++
    } else if (!reached(verdict, wait)) failed.push({ event, error: notReached(verdict, wait), isRefused })
    else receipts.push({ ...verdict, duplicate: verdict.duplicate === true, event })
  }
  if (failed.length === 0) return receipts

  const namesOf = (isRefused: boolean) =>
    failed.filter((each) => each.isRefused === isRefused).map(({ event }) => nameOf(event))
  const refused = namesOf(true)
  const { error, isRefused } = failed.find(({ isRefused }) => !isRefused) ?? failed[0]!
  const events = namesOf(isRefused)
  if (error instanceof RpcError && (isRefused || (spool === undefined && DENIED.includes(error.rpcCode))))
    throw new RpcError(error.rpcCode, error.message, { ...error.data, events })
  const isKept = spool !== undefined && kept > 0
  const next = isKept
    ? keptIn(spool)
    : 'To try again, use the same source and id, so that nothing is recorded twice.'
  const facts = { ...error.facts, events, ...(refused.length > 0 && { refused }), ...(isKept && { spool }) }
  throw new UnconfirmedError(error.code, `${sentence(error)} ${next}`, facts, { cause: error })
}

/** The node has not looked at the events. */
const DENIED: readonly number[] = [RPC_ERRORS.unauthorized.code, RPC_ERRORS.forbidden.code]
