/**
 * The outbox records the node's own events, such as evidence and changes of links. It writes an event to the disk, with
 * its id and time, before it submits it, and keeps it there until it is in the log. So a crash loses no event, and a
 * retry submits the same event, which the ledger records once. The node's gateway key signs.
 */
import { toHex, utf8 } from '../../src/bytes.ts'
import type { Signer } from '../../src/crypto/suite.ts'
import { errorCode, errorMessage, QatError } from '../../src/errors.ts'
import { parseExactJson } from '../../src/exact-json.ts'
import { type JsonObject, object } from '../../src/json.ts'
import { type Entry, signEntry } from '../../src/ledger/entry.ts'
import { EVIDENCE_EVENT_TYPE } from '../../src/ledger/evidence-event.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { ENTRY_BYTES_MAX } from '../../src/limits.ts'
import { ownEvent } from '../api/own-event.ts'
import type { EntryView, Submission } from '../api/results.ts'
import { type Answer, type Decision, type WritePolicy, writeAll } from '../api/write-loop.ts'
import { pause } from '../platform/backoff.ts'
import type { Clock } from '../platform/clock.ts'
import type { Logger } from '../platform/logger.ts'
import { type Kv, OUTBOX, outboxKey } from '../store/records/api.ts'
import { type LedgerService, ServiceError } from './service.ts'

export interface OutboxPorts {
  readonly kv: Pick<Kv, 'range' | 'write'>
  readonly gateway: Signer
  readonly clock: Pick<Clock, 'after'>
  /** For the jitter of retries. */
  readonly random?: () => number
  readonly logger: Logger
  readonly ledger: Pick<LedgerService, 'submit' | 'submission' | 'entry' | 'query'>
}

/**
 * Limit on pending events of the node itself if the ledger accepts nothing for long. Past it the outbox drops the oldest one
 * that is no evidence, and logs that. Evidence needs no limit here: a node collects only a few pieces for each key. Events of
 * clients do not count: they were acknowledged, and the pool has bounded them.
 */
const PENDING_MAX = 1_024
const RETRY_MS = 5_000
/** Events of clients that are submitted at a time. */
const TOGETHER_MAX = 64
/** Events that are searched for an earlier record of one whose id was taken. */
const LATER_MAX = 100
const ORDERED_TIMEOUT_MS = 30_000

const PENDING = 'an event of this node is pending'
const REFUSED = 'the ledger refused an event of this node'
const NOT_REMOVED = 'an event of this node stays in the outbox'

interface Waiting {
  /** Both change if somebody else takes the id of the event. */
  key: Uint8Array
  event: JsonObject
  /** Settles when the event is on the disk, or cannot be written. */
  readonly written: Promise<void>
  /** Whether the event is on the disk. Only then may it be submitted. */
  isOnDisk: boolean
  /** Signed once per run, so that a retry submits the same entry. */
  entry?: Entry | undefined
}

export class Outbox {
  readonly #ports: OutboxPorts
  /** By key in hex, oldest first. */
  readonly #waiting = new Map<string, Waiting>()
  #started = false
  #sending = false
  readonly #stop = new AbortController()

  private constructor(ports: OutboxPorts) {
    this.#ports = ports
  }

  /** Loads the pending events of earlier runs. Submits nothing before `start`. */
  static async open(ports: OutboxPorts): Promise<Outbox> {
    const outbox = new Outbox(ports)
    const left: Waiting[] = []
    for await (const [key, value] of ports.kv.range(OUTBOX)) {
      left.push({
        key,
        event: object(parseExactJson(value, ENTRY_BYTES_MAX), 'The event'),
        written: Promise.resolve(),
        isOnDisk: true,
      })
    }
    left.sort((a, b) => timeOf(a).localeCompare(timeOf(b)))
    for (const waiting of left) outbox.#waiting.set(toHex(waiting.key), waiting)
    return outbox
  }

  /** The number of pending events of the node itself. */
  get size(): number {
    return this.#own.length
  }

  get #own(): Waiting[] {
    return [...this.#waiting.values()].filter(({ event }) => isOwn(event))
  }

  /**
   * Records a CloudEvent. Resolves once it is on the disk. Ignores an event whose `source` and `id` are already
   * pending. Throws ServiceError unavailable if the node is stopping: the event is not recorded then.
   */
  async record(event: JsonObject): Promise<void> {
    const key = keyOf(event)
    if (this.#stop.signal.aborted) {
      throw new ServiceError(
        'unavailable',
        'The node is stopping and records no more events. Record it after the start.',
      )
    }
    const before = this.#waiting.get(toHex(key))
    // A client must not hide an event of the node by one with the same name.
    if (before && isOwn(event) && !isOwn(before.event))
      return this.record({ ...event, id: `${firstIdOf(event)}.${toHex(key).slice(-16)}` })
    if (before) return before.written
    const written = this.#ports.kv.write([{ key, value: utf8(JSON.stringify(event)) }], true)
    const waiting: Waiting = { key, event, written, isOnDisk: false }
    this.#waiting.set(toHex(key), waiting)
    try {
      await written
    } catch (error) {
      this.#waiting.delete(toHex(key))
      throw error
    }
    waiting.isOnDisk = true
    if (isOwn(event) && this.size > PENDING_MAX) await this.#dropOldest()
    this.#send()
  }

  start(): void {
    this.#started = true
    this.#send()
  }

  stop(): void {
    this.#stop.abort()
  }

  async #dropOldest(): Promise<void> {
    const oldest = this.#own.find(({ event, isOnDisk }) => isOnDisk && event.type !== EVIDENCE_EVENT_TYPE)
    if (!oldest) return
    this.#ports.logger.warn(factsOf(oldest), 'dropped an event of this node: too many are pending')
    await this.#forget(oldest)
  }

  #send(): void {
    if (this.#started && !this.#sending) void this.#sendAll()
  }

  async #sendAll(): Promise<void> {
    const { signal } = this.#stop
    this.#sending = true
    try {
      while ((await this.#sendInTurn()) && !signal.aborted) await pause(this.#ports.clock, RETRY_MS, signal)
    } finally {
      this.#sending = false
    }
  }

  /**
   * Writes the events, oldest first, and returns whether any were deferred. Those of the node go in sequence. Those of clients
   * may be thousands, so they go together.
   */
  async #sendInTurn(): Promise<boolean> {
    const deferred = new Set<Waiting>()
    while (!this.#stop.signal.aborted) {
      const due = [...this.#waiting.values()].filter((each) => each.isOnDisk && !deferred.has(each))
      if (due.length === 0) break
      const isClients = ({ event }: Waiting) => !isOwn(event)
      const next = isClients(due[0]!) ? due.filter(isClients).slice(0, TOGETHER_MAX) : [due[0]!]
      const outcomes = await writeAll(next, (items) => this.#submitAll(items), this.#policy(next))
      for (const [i, outcome] of outcomes.entries()) {
        const waiting = next[i]!
        if (outcome.state === 'recorded') {
          const facts = { ...factsOf(waiting), entry: outcome.submission.id }
          this.#ports.logger.info(facts, 'recorded an event of this node')
        }
        if (outcome.state === 'unsettled') deferred.add(waiting)
        // An event that stays on the disk is submitted again after the next start, which does no harm.
        else await this.#forget(waiting).catch((error) => this.#log('debug', waiting, error, NOT_REMOVED))
      }
    }
    return deferred.size > 0
  }

  #policy(events: readonly Waiting[]): WritePolicy<Waiting> {
    const { clock, random } = this.#ports
    const retry = (level: 'warn' | 'debug') => (waiting: Waiting, error: unknown) => {
      this.#log(level, waiting, error, PENDING)
      return 'retry' as const
    }
    return {
      stage: 'ordered',
      on: {
        conflict: (waiting, error) =>
          this.#onConflict(waiting, error).catch((cause) => retry('debug')(waiting, cause)),
        // A change of membership may admit the gateway's key.
        unknownKey: retry('warn'),
        refusal: (waiting, error) => {
          // It may also permit this event. Until then, the others pass it.
          const isForbidden = errorCode(error) === 'not-permitted'
          this.#log('warn', waiting, error, isForbidden ? PENDING : REFUSED)
          return isForbidden ? 'defer' : 'reject'
        },
        unavailable: retry('debug'),
        failure: retry('debug'),
      },
      backoff: { min: RETRY_MS, max: RETRY_MS, ...(random && { random }) },
      clock,
      // The event that is being retried may be dropped for lack of room.
      mayRetry: () => events.some(({ key }) => this.#waiting.has(toHex(key))),
      signal: this.#stop.signal,
    }
  }

  #submitAll(items: readonly Waiting[]): Promise<Answer[]> {
    return Promise.all(items.map((each) => this.#submit(each).catch((error: unknown) => ({ error }))))
  }

  async #submit(waiting: Waiting): Promise<Submission> {
    const { ledger, gateway } = this.#ports
    waiting.entry ??= await signEntry(PAYLOAD_TYPES.event, utf8(JSON.stringify(waiting.event)), gateway)
    const { id } = await ledger.submit(waiting.entry, 'pending', 0)
    return ledger.submission(id, 'ordered', ORDERED_TIMEOUT_MS)
  }

  /** An event of the node gets another id, unless the ledger has it already. Events of clients keep their ids. */
  async #onConflict(waiting: Waiting, error: unknown): Promise<Decision<Waiting>> {
    if (!isOwn(waiting.event)) return 'reject'
    const found = error instanceof QatError ? error.facts.id : undefined
    if (await this.#isRecorded(waiting.event, String(found))) return 'accept'
    await this.#rename(waiting)
    return 'retry'
  }

  #log(level: 'warn' | 'debug', waiting: Waiting, error: unknown, message: string): void {
    const facts = { ...factsOf(waiting), code: errorCode(error), error: errorMessage(error) }
    this.#ports.logger[level](facts, message)
  }

  /** @param found the entry that has the name of the event */
  async #isRecorded(event: JsonObject, found: string): Promise<boolean> {
    const { ledger } = this.#ports
    try {
      if (isSame(event, await ledger.entry({ id: found }))) return true
    } catch (error) {
      // Entries with events of nodes are not pruned.
      if (errorCode(error) !== 'pruned') throw error
    }
    // An earlier run may have recorded it under another id.
    const [source, type, subject] = [event.source, event.type, event.subject].map(String)
    const filter = { source: source!, type: type!, subject: subject! }
    const { entries } = await ledger.query({ ...filter, order: 'desc', limit: LATER_MAX }, () => {})
    return entries.some(
      (view) => isSame(event, view) && String(ownEvent(view)!.event.id).startsWith(`${firstIdOf(event)}.`),
    )
  }

  /** Somebody has taken the name of an event, perhaps to keep it out of the log. The next one cannot be foreseen. */
  async #rename(waiting: Waiting): Promise<void> {
    const { kv, logger } = this.#ports
    const id = `${firstIdOf(waiting.event)}.${waiting.entry!.id.slice(0, 16)}`
    const event: JsonObject = { ...waiting.event, id }
    const key = keyOf(event)
    await kv.write([{ key, value: utf8(JSON.stringify(event)) }, { key: waiting.key }], true)
    logger.warn(factsOf(waiting), 'somebody else has used the id of an event of this node: it gets a new id')
    this.#waiting.delete(toHex(waiting.key))
    this.#waiting.set(toHex(key), Object.assign(waiting, { key, event, entry: undefined }))
  }

  async #forget({ key }: Waiting): Promise<void> {
    this.#waiting.delete(toHex(key))
    await this.#ports.kv.write([{ key }], false)
  }
}

/**
 * Whether a node has recorded this event before: this one in an earlier run, with another time, or another one in the name of the
 * ledger. A node is the source of its own events: `/alpha`.
 */
function isSame({ source, type, subject }: JsonObject, recorded: EntryView): boolean {
  const own = ownEvent(recorded)
  if (!own || own.event.type !== type || own.event.subject !== subject) return false
  return String(source).startsWith('//') || source === `/${own.node}`
}

/** The gateway names the holder of the token in the events of clients. */
function isOwn(event: JsonObject): boolean {
  return event.authid === undefined
}

function keyOf({ source, id }: JsonObject): Uint8Array {
  return outboxKey(String(source), String(id))
}

/** The id of an event before it was renamed. An id that grew with each conflict would soon be too long. */
function firstIdOf({ id }: JsonObject): string {
  return String(id).replace(/\.[0-9a-f]{16}$/, '')
}

function timeOf({ event }: Waiting): string {
  return String(event.time)
}

function factsOf({ event: { type, id, subject } }: Waiting) {
  return { type, id, subject }
}
