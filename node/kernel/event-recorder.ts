/** Hands events that the node has read elsewhere to the ledger until it has them, and finds what it has of them. */

import { createHash } from 'node:crypto'
import { errorCode, errorMessage, FormatError, QatError } from '../../src/errors.ts'
import { isObject, type JsonObject } from '../../src/json.ts'
import { withoutCiphertexts } from '../../src/ledger/sealed-repeats.ts'
import { eventsIn } from '../api/own-event.ts'
import { reporterOf } from '../api/reporter.ts'
import { reached, type Stage } from '../api/stages.ts'
import { type Answer, type Decision, type WritePolicy, writeAll } from '../api/write-loop.ts'
import { boundedLog } from '../platform/bounded-log.ts'
import { systemClock } from '../platform/clock.ts'
import type { Logger } from '../platform/logger.ts'
import { SerialQueue } from '../platform/serial-queue.ts'
import type { Kernel } from './kernel.ts'
import type { Principal } from './service.ts'

/** An event, and the raw record that it is to hold, sealed. */
export interface ToRecord {
  readonly event: JsonObject
  readonly raw?: { readonly text: string; readonly dataSubject: string }
  /** The approximate size of the event, if it can be large. */
  readonly bytes?: number
  /** A node's event with the same id and time is this one, even if other rules or another pseudonym make it differ. */
  readonly isIdUnique?: boolean
  /** Called with the code of the error if the ledger refuses the event, or gets only its beginning. */
  readonly onLoss?: (code: string) => void
}

export interface RecorderPorts extends Pick<Kernel, 'clock' | 'logger' | 'sealRaw' | 'sealEvents'> {
  readonly intake: Pick<Kernel['intake'], 'submitEvents' | 'checkEvents'>
  readonly reader: Pick<Kernel['reader'], 'entry'>
}

interface Recorded {
  readonly data: JsonObject
  readonly time: unknown
  readonly status: Stage
  /** No node has made it from a record of the other system. */
  readonly isForeign: boolean
}

/** Afterwards, events are encrypted and submitted again, which slows a busy ledger further. */
const TIMEOUT_MS = 60_000
/** Bytes of events that are submitted together: those of some sixteen entries, which share a block. */
const PART_BYTES = 1_048_576
/** What an event counts without its raw record. */
const EVENT_BYTES = 1_024
/**
 * Submissions at a time: while the ledger orders some, the next ones are on their way. The node takes 4,096
 * events of one sender, and would refuse more.
 */
const LANES = 2
/** While the ledger does not take them. */
const RETRY_MS = { min: 200, max: 30_000, random: Math.random }

/** Gathers events until there are enough to submit them together. */
export class Gathered {
  #found: ToRecord[] = []
  #bytes = 0

  /** Returns whether there are enough. */
  add(found: ToRecord): boolean {
    this.#found.push(found)
    // Sealed and in JSON, a text takes twice its length.
    this.#bytes += Math.max(EVENT_BYTES, found.bytes ?? 0) + 2 * (found.raw?.text.length ?? 0)
    return this.#bytes >= PART_BYTES
  }

  take(): readonly ToRecord[] {
    const found = this.#found
    this.#found = []
    this.#bytes = 0
    return found
  }
}

export class EventRecorder {
  readonly #kernel: RecorderPorts
  readonly #logger: Logger
  readonly #principal: Principal
  readonly #lanes = Array.from({ length: LANES }, () => new SerialQueue())
  /** What the node's rules have made of an event. Nothing else of it may be logged or hashed. */
  readonly #sealed = new WeakMap<ToRecord, JsonObject>()
  #next = 0

  /** @param principal what this recorder may record. The node signs for itself */
  constructor(kernel: RecorderPorts, principal: Principal) {
    this.#kernel = kernel
    this.#principal = principal
    this.#logger = boundedLog(kernel.logger, kernel.clock.elapsed)
  }

  /** Resolves once the ledger has all of these events. Rejects if `signal` aborts. */
  async record(found: readonly ToRecord[], signal: AbortSignal, stage: Stage = 'ordered'): Promise<void> {
    const part = new Gathered()
    const parts = found.flatMap((each) => (part.add(each) ? [part.take()] : []))
    const rest = part.take()
    // An empty part would use up a turn, so that all full ones would share a lane.
    if (rest.length > 0) parts.push(rest)
    await Promise.all(
      parts.map((each) => this.#lanes[this.#next++ % LANES]!.run(() => this.#write(each, signal, stage))),
    )
  }

  async #write(found: readonly ToRecord[], signal: AbortSignal, stage: Stage): Promise<void> {
    const outcomes = await writeAll(found, (items) => this.#submit(items, stage), this.#policy(signal, stage))
    if (outcomes.some(({ state }) => state === 'unsettled')) throw signal.reason
  }

  /** The other system does not send a record again, so only an invalid event is given up. */
  #policy(signal: AbortSignal, stage: Stage): WritePolicy<ToRecord> {
    const wait = (found: ToRecord, error: unknown) => this.#wait(found, error)
    return {
      stage,
      on: {
        conflict: (found, error) => this.#keepBoth(found, error, stage),
        refusal: (found, error) => this.#repair(found, error),
        unknownKey: wait,
        unavailable: wait,
        failure: wait,
      },
      backoff: RETRY_MS,
      clock: systemClock,
      signal,
    }
  }

  /** Holds back the events that cannot be sealed now. */
  async #submit(found: readonly ToRecord[], stage: Stage): Promise<Answer[]> {
    const sender = { name: this.#principal.name, known: true, isUnordered: true }
    if (!(await this.#applyRules(found))) return []
    const sealed = await Promise.all(found.map((each) => this.#seal(each)))
    const events = sealed.filter((event) => event !== undefined)
    if (events.length === 0) return []
    const { intake } = this.#kernel
    const answers = await intake.submitEvents(events, this.#principal, stage, TIMEOUT_MS, sender)
    let next = 0
    return sealed.map((event) => event && answers[next++])
  }

  /** False if the keys cannot be kept now. */
  async #applyRules(found: readonly ToRecord[]): Promise<boolean> {
    try {
      const results = await this.#kernel.sealEvents(
        found.map(({ event }) => event),
        this.#principal.sources,
      )
      for (const [i, { event, isSealed, isCut }] of results.entries()) {
        if (isSealed) this.#sealed.set(found[i]!, event)
        if (isCut) found[i]!.onLoss?.('too-large')
      }
      return true
    } catch (error) {
      const facts = { from: this.#principal.name, code: errorCode(error), error: errorMessage(error) }
      this.#logger.warn(facts, 'events are waiting because their fields cannot be encrypted')
      return false
    }
  }

  /** The event with its raw record, under its final id, which the seal covers. Undefined if it cannot be sealed now. */
  async #seal(found: ToRecord): Promise<JsonObject | undefined> {
    const { event, raw } = found
    // A raw record needs its digest, with which anybody could test a guess of the encrypted fields.
    if (!raw || this.#sealed.has(found)) return this.#sealed.get(found) ?? event
    try {
      return await this.#kernel.sealRaw(event, raw.text, raw.dataSubject)
    } catch (error) {
      const facts = { from: this.#principal.name, code: errorCode(error), error: errorMessage(error) }
      this.#logger.warn(facts, 'events are waiting because their raw records cannot be encrypted')
      return undefined
    }
  }

  /** Those that the ledger does not have. */
  async missing(events: readonly JsonObject[]): Promise<JsonObject[]> {
    const verdicts = await this.#kernel.intake.checkEvents(events, this.#principal)
    const areMissing = await Promise.all(
      events.map(async (event, i) => {
        const verdict = verdicts[i]
        return !verdict || ('error' in verdict && (await this.#recorded(verdict.error, event))?.isForeign)
      }),
    )
    return events.filter((_, i) => areMissing[i])
  }

  /** The data of the event that the ledger has under the name of this one, unless somebody else has written it. */
  async found(event: JsonObject): Promise<JsonObject | undefined> {
    // No event has this content, so the ledger names the entry with the real one.
    const [verdict] = await this.#kernel.intake.checkEvents([{ ...event, data: null }], this.#principal)
    const recorded = verdict && 'error' in verdict ? await this.#recorded(verdict.error, event) : undefined
    return recorded?.isForeign ? undefined : recorded?.data
  }

  /** An event with other content gets an id that is derived from that content. */
  async #keepBoth(found: ToRecord, error: unknown, stage: Stage): Promise<Decision<ToRecord>> {
    const { event } = found
    const sealed = this.#sealed.get(found)
    const recorded = await this.#recorded(error, sealed ?? event)
    // Another node may have recorded it just now.
    if (!recorded || !reached(recorded, stage)) return 'retry'
    const hasSameTime = event.time === undefined || event.time === recorded.time
    if (found.isIdUnique && hasSameTime && !recorded.isForeign) return 'accept'
    const sha256 = recorded.isForeign ? undefined : recorded.data.sha256
    const suffix = `/${shortHash(JSON.stringify(sealed ? withoutCiphertexts(sealed) : event.data))}`
    // Another release may have kept other fields of the same record.
    const isSame = sha256 !== undefined && isObject(event.data) && event.data.sha256 === sha256
    if (isSame || String(event.id).endsWith(suffix)) return 'accept'
    this.#logger.warn(
      this.#facts(found, error),
      'the ledger already has this event with different content, and records both',
    )
    // The suffix of a sealed event covers its id instead of its values, so each further conflict leads to another one.
    const id = sealed ? String(event.id).replace(/\/[0-9a-f]{16}$/, '') : event.id
    return { replaceWith: { ...found, event: { ...event, id: id + suffix } } }
  }

  /** Leaves out the part of an event that the ledger refuses. */
  #repair(found: ToRecord, error: unknown): Decision<ToRecord> {
    const { event, raw } = found
    const facts = this.#facts(found, error)
    if (facts.code === 'bad-time' && event.time !== undefined) {
      this.#logger.warn(facts, 'an event is recorded without its time, which is in the future')
      const { time: _, ...timeless } = event
      return { replaceWith: { ...found, event: timeless } }
    }
    if (facts.code === 'too-large' && raw) {
      this.#logger.warn(facts, 'an event is recorded without its raw record, which is too long')
      return { replaceWith: { event } }
    }
    if (!(error instanceof FormatError)) return this.#wait(found, error)
    this.#logger.error(facts, 'an event is not recorded: it is not valid')
    found.onLoss?.(facts.code)
    return 'reject'
  }

  #wait(found: ToRecord, error: unknown): 'retry' {
    this.#logger.warn(this.#facts(found, error), 'events are waiting because the ledger does not accept them')
    return 'retry'
  }

  #facts(found: ToRecord, error: unknown) {
    const event = this.#sealed.get(found) ?? found.event
    return { from: this.#principal.name, code: errorCode(error), error: errorMessage(error), event: event.id }
  }

  /** The event with which this one conflicts. A client that has taken its name must not keep it out of the ledger. */
  async #recorded(error: unknown, { source, id }: JsonObject): Promise<Recorded | undefined> {
    if (!(error instanceof QatError) || typeof error.facts.id !== 'string') return undefined
    const view = await this.#kernel.reader.entry({ id: error.facts.id }).catch(() => undefined)
    if (!view) return undefined
    const event = eventsIn(view).find((each) => each.source === source && each.id === id)
    if (!event) return undefined
    const isForeign = view.submitter !== undefined && reporterOf(view.submitter, event).kind === 'other'
    return { data: isObject(event.data) ? event.data : {}, time: event.time, status: view.status, isForeign }
  }
}

const shortHash = (text: string) => createHash('sha256').update(text).digest('hex').slice(0, 16)
