/**
 * Hands the deliveries in the inbox to the ledger, those of one source in the order in which they came. All that wait share
 * groups. Before protocol version 3, events of one source and type share entries, and with mixed batches all events of a webhook.
 */

import { errorCode, errorMessage } from '../../../src/errors.ts'
import type { JsonObject } from '../../../src/json.ts'
import { audienceOf } from '../../../src/ledger/audience.ts'
import { GROUP_RULES } from '../../../src/ledger/rules.ts'
import { GROUP_EVENTS_MAX } from '../../../src/limits.ts'
import { type Answer, type Decision, type WritePolicy, writeAll } from '../../api/write-loop.ts'
import type { Kernel } from '../../kernel/kernel.ts'
import { Backoff } from '../../platform/backoff.ts'
import { boundedLog } from '../../platform/bounded-log.ts'
import type { Logger } from '../../platform/logger.ts'
import { Wakeup } from '../../platform/wakeup.ts'
import type { SetAside } from '../../spool/summary.ts'
import type { Inbox, Kept } from './inbox.ts'
import { substituteFor } from './keep-all.ts'
import { isRepeated } from './repeated.ts'

/** Deliveries that are handed over together. */
const ROUND_BYTES_MAX = 2_097_152
/**
 * Each block costs all nodes work, while senders wait for their answers. So after many signatures, events gather for longer,
 * and the entries of all sources go out together.
 */
const PAUSE_MS = { perSignature: 100, max: 2_000 }
/** While the ledger takes nothing. */
const TROUBLE_MS = { min: 250, max: 10_000, random: Math.random }
/** For a delivery that the ledger refuses. A change of members may permit it. */
const REFUSED_MS = { min: 60_000, max: 3_600_000 }
/** How often an idle recorder looks whether refused deliveries are due. */
const CHECK_MS = 10_000
const TIMEOUT_MS = 10_000

export interface RecorderPorts extends Pick<Kernel, 'clock' | 'logger'> {
  readonly intake: Pick<Kernel['intake'], 'submitEvents'>
  readonly reader: Pick<Kernel['reader'], 'entry' | 'view'>
}

/** One event of a delivery. */
interface Item {
  readonly delivery: Kept
  readonly event: JsonObject
  readonly isSubstitute?: true
}

/** A delivery that the ledger refuses: which events, why, and when it is asked again, on the monotonic clock. */
interface Refused extends SetAside {
  readonly atMs: number
  readonly backoff: Backoff
}

export class Recorder {
  readonly #inbox: Pick<Inbox, 'values' | 'remove'>
  readonly #kernel: RecorderPorts
  readonly #logger: Logger
  /** By number of the delivery. */
  readonly #refused = new Map<number, Refused>()
  #isIdle = false
  readonly #arrivals: Wakeup

  constructor(inbox: Pick<Inbox, 'values' | 'remove'>, kernel: RecorderPorts) {
    this.#inbox = inbox
    this.#kernel = kernel
    this.#arrivals = new Wakeup(kernel.clock)
    this.#logger = boundedLog(kernel.logger, kernel.clock.elapsed)
  }

  /** The inbox has a new delivery. */
  arrived(): void {
    if (this.#isIdle) this.#arrivals.notify()
  }

  /** What the ledger refuses, the oldest first. */
  refused(): SetAside[] {
    return [...this.#inbox.values()].flatMap(({ number }) => {
      const { events, refusal } = this.#refused.get(number) ?? {}
      return events && refusal ? [{ number, events, refusal }] : []
    })
  }

  /** Gives up deliveries that the ledger refuses, by their numbers. Returns how many there were. */
  async discard(numbers: readonly number[]): Promise<number> {
    const given = new Set(numbers)
    const chosen = [...this.#inbox.values()].filter(
      ({ number }) => given.has(number) && this.#refused.has(number),
    )
    for (const { number, sender } of chosen) {
      const facts = { from: sender.name, events: this.#refused.get(number)!.events }
      this.#kernel.logger.warn(facts, 'an operator has discarded a delivery that the ledger refuses')
    }
    await this.#remove(chosen)
    return chosen.length
  }

  async #remove(deliveries: readonly Kept[]): Promise<void> {
    await this.#inbox.remove(deliveries)
    for (const { number } of deliveries) this.#refused.delete(number)
  }

  /** Works until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const due = this.#due()
      this.#isIdle = due.length === 0
      const pauseMs = this.#isIdle ? CHECK_MS : await this.#record(due, signal)
      await this.#arrivals.wait({ ms: pauseMs, signal })
    }
  }

  #due(): readonly Kept[] {
    const now = this.#kernel.clock.elapsed()
    const due: Kept[] = []
    let bytes = 0
    for (const delivery of this.#inbox.values()) {
      if ((this.#refused.get(delivery.number)?.atMs ?? 0) > now) continue
      bytes += delivery.bytes
      if (due.length > 0 && bytes > ROUND_BYTES_MAX) break
      // A copy reads the events once.
      due.push({ ...delivery })
    }
    return due
  }

  /** Returns the time until the next round. */
  async #record(due: readonly Kept[], signal: AbortSignal): Promise<number> {
    const entries = new Set<string>()
    const record = async (runs: readonly (readonly Kept[])[]) => {
      const done: Kept[] = []
      // One after the other, so that no delivery overtakes an earlier one of its source.
      for (const run of runs) done.push(...(await this.#write(run, entries, signal)))
      if (done.length > 0) await this.#remove(done)
    }
    const hasGroups = this.#kernel.reader.view().cluster.rules >= GROUP_RULES
    await Promise.all(hasGroups ? [record([due])] : [...runsOf(due)].map(record))
    const signatures = hasGroups ? Math.ceil(entries.size / GROUP_EVENTS_MAX) : entries.size
    return Math.min(PAUSE_MS.max, PAUSE_MS.perSignature * signatures)
  }

  /** Returns the deliveries that the ledger has whole, and adds the ids of their entries to `entries`. */
  async #write(run: readonly Kept[], entries: Set<string>, signal: AbortSignal): Promise<Kept[]> {
    const items = run.flatMap((delivery) => delivery.events.map((event) => ({ delivery, event })))
    const submit = (open: readonly Item[], isStalled: boolean) => this.#submit(open, isStalled)
    const outcomes = await writeAll(items, submit, this.#policy(signal))
    const done = new Set(run)
    for (const [i, outcome] of outcomes.entries()) {
      if (outcome.state === 'recorded') entries.add(outcome.submission.id)
      if (outcome.state === 'unsettled') done.delete(items[i]!.delivery)
    }
    return [...done]
  }

  /** The sender was told that its delivery is safe. So a refused event stays in the inbox, and the others pass it. */
  #policy(signal: AbortSignal): WritePolicy<Item> {
    const wait = (item: Item, error: unknown) => {
      this.#logger.warn(
        factsOf(item, error),
        'webhook deliveries are waiting because the ledger does not accept them',
      )
      return 'retry' as const
    }
    const postpone = (item: Item, error: unknown) => this.#postpone(item, error)
    return {
      // A change of members may still forbid an event that is pending.
      stage: 'ordered',
      on: {
        conflict: (item, error) => this.#resolveConflict(item, error),
        refusal: postpone,
        failure: postpone,
        unknownKey: wait,
        unavailable: wait,
      },
      backoff: TROUBLE_MS,
      clock: this.#kernel.clock,
      signal,
    }
  }

  /** While the ledger takes nothing, one delivery is enough to notice the end of that. */
  async #submit(items: readonly Item[], isStalled: boolean): Promise<Answer[]> {
    const deliveries = [...Map.groupBy(items, ({ delivery }) => delivery)]
    const answers = deliveries.slice(0, isStalled ? 1 : undefined).map(([{ sender }, own]) => {
      const events = own.map(({ event }) => event)
      return this.#kernel.intake
        .submitEvents(events, sender, 'ordered', TIMEOUT_MS, { name: sender.name, known: true })
        .catch((error: unknown) => own.map(() => ({ error })))
    })
    return (await Promise.all(answers)).flat()
  }

  /** Deliveries that arrive at the same time, or at different nodes, are accepted before their conflict is known. */
  async #resolveConflict(item: Item, error: unknown): Promise<Decision<Item>> {
    const { delivery, event, isSubstitute } = item
    const isSame = await isRepeated(error, delivery, this.#kernel.reader, event)
    if (isSame === undefined) return this.#postpone(item, error)
    if (isSame) return 'accept'
    if (!isSubstitute) {
      this.#logger.warn(
        factsOf(item, error),
        'the ledger has another event with this id, and gets a substitute',
      )
      return {
        replaceWith: {
          delivery,
          event: substituteFor(event, errorCode(error), delivery),
          isSubstitute: true,
        },
      }
    }
    const message = 'an event of a webhook is not recorded: the ledger has another one with its id'
    this.#logger.error(factsOf(item, error), message)
    return 'reject'
  }

  #postpone(item: Item, error: unknown): 'defer' {
    this.#logger.error(
      factsOf(item, error),
      'the ledger refuses an event of a webhook: see "qat source webhooks status"',
    )
    const { number } = item.delivery
    const name = { source: item.event.source!, id: item.event.id! }
    const now = this.#kernel.clock.elapsed()
    const earlier = this.#refused.get(number)
    if (earlier && earlier.atMs > now) {
      this.#refused.set(number, { ...earlier, events: [...earlier.events, name] })
    } else {
      const backoff = earlier?.backoff ?? new Backoff(REFUSED_MS)
      const refusal = { code: errorCode(error), message: errorMessage(error) }
      this.#refused.set(number, { number, events: [name], refusal, atMs: now + backoff.next(), backoff })
    }
    return 'defer'
  }
}

function factsOf({ delivery, event }: Item, error: unknown) {
  return { from: delivery.sender.name, code: errorCode(error), error: errorMessage(error), event: event.id }
}

/** For each source: runs of deliveries that may share batch entries. */
function runsOf(deliveries: readonly Kept[]): Iterable<readonly (readonly Kept[])[]> {
  const sources = new Map<unknown, Kept[][]>()
  for (const delivery of deliveries) {
    const { source } = delivery.events[0]!
    const runs = sources.get(source) ?? []
    sources.set(source, runs)
    const last = runs.at(-1)
    if (last && runKey(last[0]!) === runKey(delivery)) last.push(delivery)
    else runs.push([delivery])
  }
  return sources.values()
}

/** A delivery with several events is a run by itself, unless they all go into mixed batches. */
function runKey({ events, number, sender }: Kept): unknown {
  if (events.length > 1 && !sender.mixedBatches) return number
  const [only, ...others] = new Set(events.map((event) => audienceOf(event, sender)))
  return others.length > 0 ? number : only
}
