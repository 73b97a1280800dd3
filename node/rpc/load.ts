/**
 * Limits the reads and the memory that callers can cost the node.
 *
 * Reads take turns between callers, a few at a time. Each read costs the bytes that it reads and answers. A token
 * bucket of `costPerSecond` pays for them, so that most of the node's time is left for ordering. Lookups, such as
 * proofs, have a queue of their own, so that they never wait for a search.
 *
 * The bytes of a message count as held from its body until the client has taken the answer. Beyond a limit, calls end
 * with `overloaded`.
 */

import { type OnRead, type Sender, ServiceError } from '../kernel/service.ts'
import { type Clock, nextTurn, sleep } from '../platform/clock.ts'
import { FairQueue, type FairQueueLimits } from '../platform/fair-queue.ts'
import { Pacer } from '../platform/pacer.ts'
import { quickReads } from '../store/records/api.ts'

export interface LoadLimits {
  /** Concurrent reads, and reads that wait for their turn: of lookups, and again of the others. */
  readonly turns: FairQueueLimits
  /** Cost of all reads, in bytes: the steady rate, and the burst after a pause. Notifications have their own limit. */
  readonly costPerSecond: number
  readonly costBurst: number
  /** Held for all callers together, for all callers without a known token, and for one caller. */
  readonly heldBytesMax: number
  readonly heldForStrangersBytesMax: number
  readonly heldForOneBytesMax: number
  /** When room runs out, the node drops messages whose client has kept it waiting for longer than this. */
  readonly staleMs: number
}

/** Minimum cost of one read, and of one message, in bytes. */
export const READ_COST_MIN = 4_096
export const MESSAGE_BYTES_MIN = 2_048

/** Extra room for new messages when answers have used up the limits, so that an overloaded node can still say so. */
const RESERVE_BYTES = 4_194_304

const RETRY_AFTER_MS = 1_000

/** A saturated node has only a few turns a second. With fewer lookups in each, their queue would grow at modest rates. */
const LOOKUPS_PER_TURN = 16

/** Accounts for the reads and the memory of one message. */
export interface Burden {
  /** Runs `work` when its turn comes. `work` reports its cost in bytes. Throws ServiceError overloaded. */
  read<T>(work: (onRead: OnRead) => Promise<T>, isLookup?: boolean): Promise<T>
  /** Pays for a result that needed no read. If the budget does not cover it, it takes a turn as `read` does. */
  pay(bytes: number): Promise<void>
  /**
   * Counts further bytes as held. Throws ServiceError overloaded if there is no room, unless they are `few`: an
   * overloaded node still answers an operator's short status calls.
   */
  hold(bytes: number, few?: 'few'): void
  /** The node now waits for the client, to send or to take data. If the client is slow, the message may be dropped. */
  awaitsCaller(): void
  /** The client now waits for the node. */
  awaitsNode(): void
  /** Ends the message: frees its bytes and cancels its waiting reads. */
  release(): void
}

interface Held {
  readonly caller: Sender
  readonly cut: () => void
  /** Since when the node has waited for the client; undefined while the client waits for the node. */
  sinceMs: number | undefined
  bytes: number
  gone: boolean
}

interface Holder {
  readonly known: boolean
  bytes: number
  readonly held: Set<Held>
}

/** Limit on the messages examined in one search for room, so that a flood does not make the search expensive. */
const LOOKED_AT_MAX = 64

export class Load {
  readonly #limits: LoadLimits
  readonly #clock: Pick<Clock, 'elapsed' | 'after' | 'soon'>
  readonly #turns: FairQueue
  readonly #lookups: FairQueue
  readonly #lookupPacer: Pacer
  /** By caller name. Each holder keeps its messages in order of arrival. */
  readonly #callers = new Map<string, Holder>()
  #bytes = 0
  #strangersBytes = 0
  /** The token bucket, in bytes. Negative after a read that cost more than there was. */
  #budget: number
  #filledMs: number

  constructor(limits: LoadLimits, clock: Pick<Clock, 'elapsed' | 'after' | 'soon'>) {
    this.#limits = limits
    this.#clock = clock
    this.#turns = new FairQueue(overloaded, limits.turns)
    this.#lookups = new FairQueue(overloaded, limits.turns)
    this.#lookupPacer = new Pacer(clock, LOOKUPS_PER_TURN)
    this.#budget = limits.costBurst
    this.#filledMs = clock.elapsed()
  }

  /** Bytes held for all callers now. */
  get heldBytes(): number {
    return this.#bytes
  }

  /**
   * Starts counting a message. Throws ServiceError overloaded.
   * @param cut closes the message's connection if its room is needed and its client is slow
   */
  take(caller: Sender, cut: () => void, bytes = MESSAGE_BYTES_MIN): Burden {
    const held: Held = { caller, cut, sinceMs: this.#clock.elapsed(), bytes: 0, gone: false }
    this.#makeRoom(caller, RESERVE_BYTES)
    this.#add(held, bytes)
    return {
      read: (work, isLookup = false) => this.#read(held, work, isLookup),
      pay: (cost) => this.#pay(held, cost),
      hold: (more, few) => {
        if (!few) this.#makeRoom(caller, 0, held)
        this.#add(held, more)
      },
      awaitsCaller: () => {
        held.sinceMs = this.#clock.elapsed()
      },
      awaitsNode: () => {
        held.sinceMs = undefined
      },
      release: () => this.#release(held),
    }
  }

  #read<T>(held: Held, work: (onRead: OnRead) => Promise<T>, isLookup: boolean): Promise<T> {
    const queue = isLookup ? this.#lookups : this.#turns
    const { name, known, connection } = held.caller
    let cost = 0
    return new Promise((resolve, reject) => {
      const turn = async () => {
        // Lets pending input events run first, except before the first few lookups of a turn.
        await (isLookup ? this.#lookupPacer.turn() : nextTurn(this.#clock))
        if (held.gone) return reject(overloaded())
        const read = () =>
          work((bytes) => {
            cost += bytes
          })
        await (isLookup ? quickReads.reserved(read) : read()).then(resolve, reject)
        await this.#payForRead(cost)
      }
      queue.run({ name, known, part: connection }, 0, turn).catch(reject)
    })
  }

  /** Only turns may overdraw the budget. They are few, which bounds the debt that all other callers wait for. */
  #pay(held: Held, cost: number): Promise<void> {
    this.#spend(0)
    if (this.#budget >= Math.max(cost, READ_COST_MIN)) return this.#payForRead(cost)
    return this.#read(held, async (onRead) => onRead(cost), false)
  }

  /** Resolves when the next read may start. */
  async #payForRead(cost: number): Promise<void> {
    this.#spend(Math.max(cost, READ_COST_MIN))
    const waitMs = (-this.#budget / this.#limits.costPerSecond) * 1_000
    if (waitMs >= 1) await sleep(this.#clock, Math.ceil(waitMs))
  }

  #spend(cost: number): void {
    const { costPerSecond, costBurst } = this.#limits
    const now = this.#clock.elapsed()
    const earned = ((now - this.#filledMs) / 1_000) * costPerSecond
    this.#budget = Math.min(costBurst, this.#budget + earned) - cost
    this.#filledMs = now
  }

  /**
   * Drops stale messages until this caller has room: first its own, then those of the caller that holds the most.
   * Throws ServiceError overloaded.
   */
  #makeRoom(caller: Sender, reserve: number, own?: Held): void {
    if (this.#hasRoom(caller, reserve)) return
    this.#dropStale(this.#callers.get(caller.name), caller, reserve, own)
    if (this.#hasRoom(caller, reserve)) return
    const largest = this.#findLargestHolder(caller.known)
    if (largest !== this.#callers.get(caller.name)) this.#dropStale(largest, caller, reserve)
    if (!this.#hasRoom(caller, reserve)) throw overloaded()
  }

  #dropStale(of: Holder | undefined, caller: Sender, reserve: number, own?: Held): void {
    const stale = this.#clock.elapsed() - this.#limits.staleMs
    let looked = 0
    for (const held of of?.held ?? []) {
      if (this.#hasRoom(caller, reserve) || ++looked > LOOKED_AT_MAX) return
      if (held === own || held.bytes === 0 || held.sinceMs === undefined || held.sinceMs > stale) continue
      this.#release(held)
      held.cut()
    }
  }

  /** The caller that holds the most: among all callers, or only among unknown ones if an unknown caller needs room. */
  #findLargestHolder(known: boolean): Holder | undefined {
    let largest: Holder | undefined
    for (const holder of this.#callers.values()) {
      if ((known || !holder.known) && holder.bytes > (largest?.bytes ?? 0)) largest = holder
    }
    return largest
  }

  /** @param reserve bytes that may exceed the limits */
  #hasRoom({ name, known }: Sender, reserve: number): boolean {
    const { heldBytesMax, heldForStrangersBytesMax, heldForOneBytesMax } = this.#limits
    return (
      this.#bytes < heldBytesMax + reserve &&
      (known || this.#strangersBytes < heldForStrangersBytesMax + reserve) &&
      (this.#callers.get(name)?.bytes ?? 0) < heldForOneBytesMax + reserve
    )
  }

  #add(held: Held, bytes: number): void {
    if (held.gone) return
    const { name, known } = held.caller
    const of = this.#callers.get(name) ?? { known, bytes: 0, held: new Set<Held>() }
    this.#callers.set(name, of)
    of.held.add(held)
    of.bytes += bytes
    held.bytes += bytes
    this.#bytes += bytes
    if (!known) this.#strangersBytes += bytes
  }

  #release(held: Held): void {
    const { name, known } = held.caller
    const of = this.#callers.get(name)
    held.gone = true
    if (!of?.held.delete(held)) return
    of.bytes -= held.bytes
    this.#bytes -= held.bytes
    if (!known) this.#strangersBytes -= held.bytes
    if (of.held.size === 0) this.#callers.delete(name)
  }
}

export function overloaded(): ServiceError {
  return new ServiceError(
    'overloaded',
    'The node is overloaded: read its pending responses, send fewer or smaller calls at a time, and retry shortly.',
    { retryAfterMs: RETRY_AFTER_MS },
  )
}
