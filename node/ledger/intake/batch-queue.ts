/** Events that wait for the gateway's signature, and which of them share an entry. Pure. */
import { BATCH_CAPACITY, Batch, GROUP_CAPACITY } from '../../../src/ledger/batches.ts'
import type { Claim } from '../../../src/ledger/event.ts'

/** The audience of all events that go into signed groups. */
export const GROUPED = 'grouped'

export interface WaitingEvent {
  readonly claim: Pick<Claim, 'id' | 'source'>
  /** Equal for events that may share an entry: see `audienceOf`. */
  readonly audience: string
  /** Length of its JSON text. */
  readonly bytes: number
  /** Until then it waits for other events, unless its entry is full. */
  readonly dueMs: number
}

interface Line<Event> {
  /** The oldest first. Only the last one takes more events. */
  readonly batches: Batch<Event>[]
  /** Of the most urgent event in the last batch. */
  dueMs: number
}

export class BatchQueue<Event extends WaitingEvent> {
  /** By audience. An audience that had its turn goes to the end. */
  readonly #waiting = new Map<string, Line<Event>>()

  add(event: Event): void {
    const { audience, claim, bytes, dueMs } = event
    const line = this.#waiting.get(audience) ?? { batches: [], dueMs }
    this.#waiting.set(audience, line)
    const name = `${claim.source}\n${claim.id}`
    if (line.batches.at(-1)?.add(event, name, bytes)) {
      line.dueMs = Math.min(line.dueMs, dueMs)
      return
    }
    const batch = new Batch<Event>(audience === GROUPED ? GROUP_CAPACITY : BATCH_CAPACITY)
    batch.add(event, name, bytes)
    line.batches.push(batch)
    line.dueMs = dueMs
  }

  /**
   * Takes the events of the next entry, in the order in which they came. Returns undefined if none is due.
   * @param mustWait whether an earlier entry for this audience is under way, and must come first
   */
  next(
    nowMs: number,
    mustWait: (audience: string, events: readonly Event[]) => boolean,
  ): { audience: string; events: Event[] } | undefined {
    for (const [audience, line] of this.#waiting) {
      const { batches, dueMs } = line
      if ((batches.length === 1 && dueMs > nowMs) || mustWait(audience, batches[0]!.events)) continue
      const { events } = batches.shift()!
      this.#waiting.delete(audience)
      if (batches.length > 0) this.#waiting.set(audience, line)
      return { audience, events }
    }
    return undefined
  }

  /** The next time after `nowMs` at which an entry becomes due; infinite if there is none. */
  dueAfter(nowMs: number): number {
    let soonest = Number.POSITIVE_INFINITY
    for (const { dueMs } of this.#waiting.values()) if (dueMs > nowMs && dueMs < soonest) soonest = dueMs
    return soonest
  }
}
