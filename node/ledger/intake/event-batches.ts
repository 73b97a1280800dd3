/**
 * The gateway signs events that arrive at the same time as one group, or before protocol version 3 as batch entries.
 * While the ledger is idle, it signs an event at once.
 * Events that come while a signature is under way, or soon after it began, share the next one. Under load, an event also waits
 * for the batch window.
 *
 * If the ledger cannot take an entry because of some of its events, each of these gets its own verdict, and the others go
 * into another entry.
 */
import { utf8 } from '../../../src/bytes.ts'
import { keyId } from '../../../src/crypto/keys.ts'
import type { Signer } from '../../../src/crypto/suite.ts'
import { QatError } from '../../../src/errors.ts'
import type { Entry } from '../../../src/ledger/entry.ts'
import { signGroup } from '../../../src/ledger/group.ts'
import type { EventPlace } from '../../api/results.ts'
import type { Sender } from '../../kernel/service.ts'
import type { Clock } from '../../platform/clock.ts'
import { FairQueue, type FairQueueLimits } from '../../platform/fair-queue.ts'
import { isArchiveError } from '../../store/blocks/archive/api.ts'
import { overloaded } from './admission.ts'
import { BatchQueue, GROUPED } from './batch-queue.ts'
import { BatchWindow } from './batch-window.ts'
import { draftEntry, type StampedEvent, signBatch } from './gateway.ts'
import { type EntryVerdict, isRejection, type Rejection } from './verdict.ts'

/** Entries that are signed and checked at a time. More would only wait for each other. */
const ENTRIES_AT_ONCE = 16

/** The next entry for the same audience begins this long after the last one: one with ten events costs little more. */
const GATHER_MS = 10

/** Limits for events that are in no admitted entry yet. Senders take turns. */
const LIMITS: FairQueueLimits = {
  // The events of several full entries.
  atOnce: 1_024,
  perSource: { entries: 4_096, bytes: 8 * 1_024 * 1_024 },
  total: { entries: 8_192, bytes: 24 * 1_024 * 1_024 },
}

export interface EventBatchesPorts {
  readonly gateway: Signer
  /** Whether the ledger's protocol version has signed groups. */
  readonly hasGroups: () => boolean
  /** For the salts of event leaves. */
  readonly randomBytes: (length: number) => Uint8Array
  readonly clock: Pick<Clock, 'elapsed' | 'after' | 'soon'>
  /** @param keep whether to put the entry on disk, so that it may be acknowledged as pending */
  readonly admit: (entry: Entry, keep: boolean, sender: Sender) => Promise<EntryVerdict>
  /** What speaks against recording an event, which has no signature yet. */
  readonly judge: (event: Entry) => Promise<Rejection | undefined>
  /** The number of entries that a sender has in the pool. */
  readonly sentBy: (sender: string) => number
  /** Whether entries wait to be ordered. */
  readonly hasPending: () => boolean
}

/** An entry that the gateway has signed. `admission` settles once the entry has been checked. */
export interface Seat extends EventPlace {
  readonly id: string
  /** In a group: the id of the event's own leaf. */
  readonly leafId: string | undefined
  readonly admission: Promise<EntryVerdict>
}

/** An event on its way into an entry. */
export interface SeatedEvent {
  /** The entry with this event, or the verdict on the event alone. It is replaced if that entry cannot be recorded. */
  readonly seat: Promise<Seat | Rejection>
}

class Waiting implements SeatedEvent {
  readonly stamped: StampedEvent
  readonly sender: Sender
  readonly keep: boolean
  readonly bytes: number
  readonly dueMs: number
  seat!: Promise<Seat | Rejection>
  sit!: (seat: Seat | Rejection) => void
  fail!: (error: unknown) => void

  constructor(stamped: StampedEvent, sender: Sender, keep: boolean, dueMs: number) {
    this.stamped = stamped
    this.dueMs = dueMs
    this.sender = sender
    this.keep = keep
    this.bytes = Buffer.byteLength(stamped.text)
    this.stand()
  }

  get claim() {
    return this.stamped.claim
  }

  get audience() {
    return this.stamped.audience
  }

  /** Waits for another seat. */
  stand(): void {
    const { promise, resolve, reject } = Promise.withResolvers<Seat | Rejection>()
    // The sender may have stopped waiting.
    promise.catch(() => {})
    Object.assign(this, { seat: promise, sit: resolve, fail: reject })
  }
}

export class EventBatches {
  readonly #ports: EventBatchesPorts
  readonly #keyid: string
  readonly #turns = new FairQueue(overloaded, LIMITS)
  readonly #queue = new BatchQueue<Waiting>()
  readonly #window = new BatchWindow()
  /** The timer for the next entry that becomes due. */
  #alarm: { readonly atMs: number; readonly cancel: () => void } | undefined
  /** Entries that are being signed or checked. */
  #running = 0
  #isSigningSoon = false
  /**
   * The audiences of these entries, and those for which events are gathered. So the entries of each keep their order. Those of
   * senders who need no order are not among them.
   */
  readonly #busy = new Set<string>()
  /** Events of admitted entries with several events, by entry id, until the entry is recorded or rejected. */
  readonly #shared = new Map<string, readonly Waiting[]>()

  constructor(ports: EventBatchesPorts) {
    this.#ports = ports
    this.#keyid = keyId(ports.gateway.publicKey)
  }

  /**
   * @param keep whether the sender will be told that the event is pending, and so does not wait for its ordering
   * @param timeoutMs how long the sender waits
   */
  add(event: StampedEvent, sender: Sender, keep: boolean, timeoutMs: number): SeatedEvent {
    const { clock, hasPending, hasGroups } = this.#ports
    const nowMs = clock.elapsed()
    if (this.#running > 0 || this.#alarm || hasPending()) this.#window.busy(nowMs)
    const windowMs = keep ? 0 : this.#window.msFor(nowMs, timeoutMs)
    const waiting = new Waiting(
      hasGroups() ? { ...event, audience: GROUPED } : event,
      sender,
      keep,
      nowMs + windowMs,
    )
    const { name, connection: part, known } = sender
    const source = { name, known, ...(part !== undefined && { part }) }
    this.#turns.run(source, waiting.bytes, () => this.#join(waiting)).catch(waiting.fail)
    return waiting
  }

  /** An entry is in a block now. */
  recorded(id: string): void {
    this.#window.ordered(id, this.#ports.clock.elapsed())
    this.#shared.delete(id)
  }

  /**
   * An entry will not be recorded. Call this before its senders learn of it. Returns whether its events go on to other
   * entries.
   */
  rejected(id: string): boolean {
    const events = this.#shared.get(id)
    this.#shared.delete(id)
    if (events) void this.#sortOut(events)
    return events !== undefined
  }

  /** Resolves once the event has a seat in an entry that has been checked. */
  async #join(event: Waiting): Promise<void> {
    const { seat } = event
    this.#queue.add(event)
    this.#signSoon()
    const found = await seat.catch(() => undefined)
    if (found && 'admission' in found) await found.admission.catch(() => {})
  }

  /** The events of one call come one after the other, and are to share entries. */
  #signSoon(): void {
    if (this.#isSigningSoon) return
    this.#isSigningSoon = true
    this.#ports.clock.soon(() => {
      this.#isSigningSoon = false
      this.#signNext()
    })
  }

  #signNext(): void {
    const { clock } = this.#ports
    while (this.#running < ENTRIES_AT_ONCE) {
      const nowMs = clock.elapsed()
      const next = this.#queue.next(
        nowMs,
        (audience, events) => this.#busy.has(audience) && areOrdered(events),
      )
      if (!next) {
        this.#setAlarm(nowMs)
        return
      }
      const { audience, events } = next
      this.#running++
      if (!areOrdered(events)) {
        void this.#record(events).finally(() => {
          this.#running--
          this.#signNext()
        })
        continue
      }
      this.#busy.add(audience)
      const endMs = nowMs + GATHER_MS
      const end = () => {
        this.#busy.delete(audience)
        this.#signNext()
      }
      void this.#record(events).finally(() => {
        this.#running--
        const leftMs = endMs - clock.elapsed()
        if (leftMs <= 0) return end()
        clock.after(leftMs, end)
        this.#signNext()
      })
    }
  }

  #setAlarm(nowMs: number): void {
    const atMs = this.#queue.dueAfter(nowMs)
    if (atMs >= (this.#alarm?.atMs ?? Number.POSITIVE_INFINITY)) return
    this.#alarm?.cancel()
    const cancel = this.#ports.clock.after(Math.ceil(atMs - nowMs), () => {
      this.#alarm = undefined
      this.#signNext()
    })
    this.#alarm = { atMs, cancel }
  }

  /** Signs the events as one entry and has it checked. Never rejects: each event learns what has happened. */
  async #record(events: readonly Waiting[]): Promise<void> {
    if (events.length === 0) return
    try {
      const entry = await this.#sign(events.map(({ stamped }) => stamped))
      this.#window.signed(entry.id, this.#ports.clock.elapsed())
      const { promise: admission, resolve } = Promise.withResolvers<EntryVerdict>()
      for (const [i, event] of events.entries()) {
        event.sit({
          id: entry.id,
          leafId: entry.leaves?.[i]?.id,
          position: i + 1,
          of: events.length,
          admission,
        })
      }
      // The senders begin to wait for the entry before it leaves this node, so that they miss nothing.
      await null
      const admitting = this.#admit(entry, events)
      // A repeated event is compared with the recorded one. If that cannot be read now, the others need not wait.
      const hasFault = await admitting.then(isRejection, isUnreadable)
      const isSplit = events.length > 1 && hasFault
      // The events leave their seats before the senders learn the verdict on all of them.
      const sorting = isSplit ? this.#sortOut(events) : undefined
      resolve(admitting)
      await sorting
    } catch (error) {
      for (const event of events) event.fail(error)
    }
  }

  #sign(events: readonly StampedEvent[]): Promise<Entry> {
    const { gateway, randomBytes } = this.#ports
    const { audience, claim } = events[0]!
    if (audience !== GROUPED || events.length === 1) return signBatch(events, gateway)
    return signGroup(
      events.map(({ text }) => utf8(text)),
      claim.ledger!,
      gateway,
      randomBytes,
    )
  }

  async #admit(entry: Entry, events: readonly Waiting[]): Promise<EntryVerdict> {
    const keep = events.some((event) => event.keep)
    const admit = () => this.#ports.admit(entry, keep, this.#leastBusy(events))
    if (events.length === 1) return admit()
    // All of them may have been sent before, and have met again.
    const before = this.#shared.get(entry.id)
    // The entry may be in a block before `admit` returns.
    this.#shared.set(entry.id, before ? [...before, ...events] : events)
    let verdict: EntryVerdict | undefined
    try {
      verdict = await admit()
      return verdict
    } finally {
      if (verdict?.outcome !== 'admitted' && !before) this.#shared.delete(entry.id)
    }
  }

  /** The sender with the fewest entries in the pool: one that sends much takes no room from the others. */
  #leastBusy(events: readonly Waiting[]): Sender {
    const senders = new Map(events.map(({ sender }) => [sender.name, sender]))
    const [first, ...others] = senders.values()
    const { sentBy } = this.#ports
    return others.reduce((least, each) => (sentBy(each.name) < sentBy(least.name) ? each : least), first!)
  }

  /** The ledger cannot take an entry with all of these events: finds out which ones are at fault. */
  async #sortOut(events: readonly Waiting[]): Promise<void> {
    for (const event of events) event.stand()
    try {
      const judge = (event: Waiting) =>
        this.#ports
          .judge(draftEntry(event.stamped, this.#keyid))
          .catch((error: unknown) => (isUnreadable(error) ? error : Promise.reject(error)))
      const verdicts = await Promise.all(events.map(judge))
      const others = events.filter((_, i) => !verdicts[i])
      for (const [i, verdict] of verdicts.entries()) {
        if (verdict instanceof Error) events[i]!.fail(verdict)
        else if (verdict) events[i]!.sit(verdict)
      }
      // Without those that came meanwhile: one sender with faulty events could hold back all the others.
      if (others.length < events.length) await this.#record(others)
      // The verdict on an entry of one event is the last word.
      else await Promise.all(events.map((event) => this.#record([event])))
    } catch (error) {
      for (const event of events) event.fail(error)
    }
  }
}

function isUnreadable(error: unknown): error is QatError {
  return isArchiveError(error) || (error instanceof QatError && error.code === 'store-damaged')
}

function areOrdered(events: readonly Waiting[]): boolean {
  return events.some(({ sender }) => !sender.isUnordered)
}
