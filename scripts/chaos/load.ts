/**
 * The clients. Each submits events at a fixed rate. It signs most of them itself and sends some through a node's
 * gateway, alone or as a group. It retries a submission at the next node until one acknowledges it.
 */

import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { EntrySubmission, Submission } from '../../node/api/results.ts'
import type { Stage } from '../../node/api/stages.ts'
import { type Client, createClient, RpcError } from '../../node/client/transport.ts'
import { isAtLeast } from '../../node/ledger/intake/waiters.ts'
import { fromUtf8, utf8 } from '../../src/bytes.ts'
import type { Signer } from '../../src/crypto/suite.ts'
import { errorMessage } from '../../src/errors.ts'
import { type JsonObject, parseJson } from '../../src/json.ts'
import { signEntry } from '../../src/ledger/entry.ts'
import { leavesOf, signGroup } from '../../src/ledger/group.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { ENTRY_BYTES_MAX } from '../../src/limits.ts'
import type { Random } from '../../test/consensus/sim/random.ts'
import type { Book } from './book.ts'
import { LEDGER } from './cluster.ts'

export interface LoadOptions {
  readonly urls: readonly string[]
  /** Bearer token for events that the node signs. */
  readonly token: string
  readonly signer: Signer
  /** Submissions per second, of all clients together. */
  readonly rate: number
  readonly random: Random
  readonly book: Book
  /**
   * Called for each submission that became final, with the number of its first event and the time since the first attempt.
   */
  readonly onFinal: (event: number, waitedMs: number) => void
}

type EventAnswer =
  | Submission
  | { readonly error: Pick<RpcError, 'message' | 'data'> & { readonly code: number } }

const CLIENTS = 3
/** Submissions in flight for one client, enough for an outage of some seconds. */
const IN_FLIGHT_MAX = 200
/** How long a call asks the node to wait, and the client's own timeout. An election fits into both. */
const WAIT_MS = 5_000
const ANSWER_MS = 6_000
const RETRY_MS = 100
/** Part of the submissions that ask for these stages; the others ask for `final`. */
const PENDING_SHARE = 0.1
const ORDERED_SHARE = 0.1
/**
 * Part of the events that the node's gateway signs. A retry at another node then has another signature for the same
 * event.
 */
const GATEWAY_SHARE = 0.15
/** Part of the submissions that have several events. */
const GROUP_SHARE = 0.15
const GROUP_EVENTS_MAX = 4

export const SOURCE = 'https://chaos.example/load'

/** Temporary errors: a retry may succeed. */
const TEMPORARY_ERRORS = new Set(['unavailable', 'overloaded', 'rate-limited', 'internal', 'not-found'])

export class Load {
  /** Permanent refusals, by message. There should be none, since every event is valid. */
  readonly refusals = new Map<string, number>()
  readonly #options: LoadOptions
  readonly #clients: readonly Client[]
  readonly #inFlight = new Set<Promise<void>>()
  #abandoned = false

  constructor(options: LoadOptions) {
    this.#options = options
    const { urls, token } = options
    this.#clients = urls.map((url) => createClient(url, { token, timeoutMs: ANSWER_MS }))
  }

  /** Submits until `signal` aborts. Submissions in flight continue; see `drain`. */
  async run(signal: AbortSignal): Promise<void> {
    await Promise.all(Array.from({ length: CLIENTS }, () => this.#client(signal)))
  }

  /** Waits until every submission is acknowledged. After `timeoutMs` gives the rest up, with unknown outcome. */
  async drain(timeoutMs: number): Promise<void> {
    const late = sleep(timeoutMs, undefined, { ref: false }).then(() => {
      this.#abandoned = true
    })
    await Promise.race([Promise.all(this.#inFlight), late])
    await Promise.all(this.#inFlight)
  }

  async #client(signal: AbortSignal): Promise<void> {
    const pauseMs = (1_000 * CLIENTS) / this.#options.rate
    const mine = new Set<Promise<void>>()
    for (let due = performance.now(); !signal.aborted; due += pauseMs) {
      await sleep(Math.max(0, due - performance.now()))
      // Skips submissions that are overdue instead of making up for them.
      due = Math.max(due, performance.now() - pauseMs)
      if (mine.size >= IN_FLIGHT_MAX) continue
      const submission = this.#submit().finally(() => {
        mine.delete(submission)
        this.#inFlight.delete(submission)
      })
      mine.add(submission)
      this.#inFlight.add(submission)
    }
  }

  async #submit(): Promise<void> {
    const { random, book, signer, onFinal } = this.#options
    const length = random.chance(GROUP_SHARE) ? random.int(2, GROUP_EVENTS_MAX) : 1
    const numbers = Array.from({ length }, () => book.submit())
    const events = numbers.map(eventOf)
    const began = performance.now()
    const draw = random.next()
    const stage: Stage =
      draw < PENDING_SHARE ? 'pending' : draw < PENDING_SHARE + ORDERED_SHARE ? 'ordered' : 'final'
    const first = random.int(0, this.#clients.length - 1)
    const what = random.chance(GATEWAY_SHARE)
      ? { method: 'event.submit', params: length === 1 ? { event: events[0]! } : { events } }
      : { method: 'entry.submit', params: await signEvents(events, signer) }
    const params = { ...what.params, wait: stage, timeoutMs: WAIT_MS }

    for (let attempt = 0; !this.#abandoned; attempt++) {
      const node = (first + attempt) % this.#clients.length
      try {
        const answer = await this.#clients[node]!.call<EntrySubmission>(what.method, params)
        const answers: readonly EventAnswer[] = answer.events ?? [answer]
        const stages = numbers.map((number, i) => this.#note(number, answers[i]!, stage, node))
        if (stages.every((reached) => isAtLeast(reached, stage))) {
          if (stages.every((reached) => reached === 'final')) onFinal(numbers[0]!, performance.now() - began)
          return
        }
      } catch (error) {
        if (error instanceof RpcError && !TEMPORARY_ERRORS.has(error.code)) return this.#refused(error)
        await sleep(RETRY_MS)
      }
    }
  }

  /** Enters the answer for one event in the book, and returns its stage. Throws RpcError if the event was refused. */
  #note(number: number, answer: EventAnswer, asked: Stage, node: number): Stage {
    if ('error' in answer) throw new RpcError(answer.error.code, answer.error.message, answer.error.data)
    const { book } = this.#options
    const { id, status } = answer
    book.admit(number)
    // After a timeout, the node returns the stage reached. `pending` is a promise only if the client asked for it,
    // because only then has the node written the entry to its disk.
    if (status !== 'pending' || asked === 'pending') book.acknowledge(number, status, node, id)
    return status
  }

  #refused(error: unknown): void {
    const sentence = errorMessage(error)
    this.refusals.set(sentence, (this.refusals.get(sentence) ?? 0) + 1)
  }
}

function eventOf(number: number): JsonObject {
  return {
    specversion: '1.0',
    id: String(number),
    source: SOURCE,
    type: 'example.chaos.event',
    subject: `subject-${number % 1_000}`,
    time: '2026-01-31T12:00:00Z',
    datacontenttype: 'application/json',
    data: { number },
  }
}

/** The parameters of `entry.submit`, for an entry or a group. */
async function signEvents(events: readonly JsonObject[], signer: Signer): Promise<JsonObject> {
  const payloads = events.map((event) => utf8(JSON.stringify(event)))
  const signed =
    payloads.length === 1
      ? await signEntry(PAYLOAD_TYPES.event, payloads[0]!, signer)
      : await signGroup(payloads, LEDGER, signer, randomBytes)
  const leaves = leavesOf(signed).map(({ bytes }) => parseJson(fromUtf8(bytes), ENTRY_BYTES_MAX))
  return { entry: leaves.at(-1)!, ...(leaves.length > 1 && { events: leaves.slice(0, -1) }) }
}
