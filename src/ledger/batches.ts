/**
 * Distributes events to signed groups, or before protocol version 3 to batch entries. Each costs a signature, and checks on every
 * node, so as many events as possible share one.
 */
import { utf8 } from '../bytes.ts'
import type { JsonObject } from '../json.ts'
import {
  BATCH_EVENTS_MAX,
  BATCH_PAYLOAD_BYTES_MAX,
  GROUP_EVENTS_MAX,
  GROUP_PAYLOAD_BYTES_MAX,
} from '../limits.ts'
import { audienceOf, type BatchingSender } from './audience.ts'

/** Space for attributes that are added to an event: ledger, time, sender and place in the spool. */
export const FILLED_IN_BYTES = 700

/** How many events share a signature, and the bytes of their JSON. */
export interface Capacity {
  readonly events: number
  readonly bytes: number
}

export const BATCH_CAPACITY: Capacity = { events: BATCH_EVENTS_MAX, bytes: BATCH_PAYLOAD_BYTES_MAX }
export const GROUP_CAPACITY: Capacity = { events: GROUP_EVENTS_MAX, bytes: GROUP_PAYLOAD_BYTES_MAX }

/** The events of one batch entry, or of one signed group. */
export class Batch<T> {
  readonly events: T[] = []
  readonly #capacity: Capacity
  readonly #ids = new Set<unknown>()
  #bytes = 0

  constructor(capacity: Capacity = BATCH_CAPACITY) {
    this.#capacity = capacity
  }

  /**
   * Adds an event, unless there is no room or another has the same id. An event that may be too large for an entry is alone,
   * so that its verdict does not depend on its company.
   * @param bytes length of its JSON text
   */
  add(event: T, id: unknown, bytes: number): boolean {
    // With a comma between two events, and the brackets.
    const sum = bytes > BATCH_PAYLOAD_BYTES_MAX ? Number.POSITIVE_INFINITY : this.#bytes + bytes + 2
    const isFull = this.events.length === this.#capacity.events || sum > this.#capacity.bytes
    if (this.events.length > 0 && (isFull || this.#ids.has(id))) return false
    this.events.push(event)
    this.#ids.add(id)
    this.#bytes = sum
    return true
  }
}

/**
 * Splits events into runs that can share a signature: as a group, or else as a batch entry. All keep their order.
 * @param room bytes for the attributes that each event still lacks
 */
export function inRuns<T extends JsonObject>(events: readonly T[], hasGroups: boolean, room = 0): T[][] {
  const runs: Batch<T>[] = []
  for (const event of events) {
    const name = JSON.stringify([event.source, event.id])
    const bytes = utf8(JSON.stringify(event)).length + room
    const last = runs.at(-1)
    const mayJoin = last && (hasGroups || audienceOf(last.events[0]!) === audienceOf(event))
    if (mayJoin && last.add(event, name, bytes)) continue
    runs.push(new Batch<T>(hasGroups ? GROUP_CAPACITY : BATCH_CAPACITY))
    runs.at(-1)!.add(event, name, bytes)
  }
  return runs.map((run) => run.events)
}

/** The events of each group, in their order, with room for the attributes that are filled in later. */
export function inGroups<T extends JsonObject>(events: readonly T[]): T[][] {
  return inRuns(events, true, FILLED_IN_BYTES)
}

/**
 * The events of each entry, with room for the attributes that are filled in later. Events with the same source and type
 * keep their order, and share entries even if others are between them. The same list gives the same entries.
 * @param senderOf if some senders may allow mixed batches
 */
export function inBatches<T extends JsonObject>(
  events: readonly T[],
  senderOf?: (event: T) => BatchingSender,
): T[][] {
  const batches: Batch<T>[] = []
  /** The last batch of each audience. */
  const open = new Map<string, Batch<T>>()
  for (const event of events) {
    const audience = audienceOf(event, senderOf?.(event))
    const bytes = utf8(JSON.stringify(event)).length + FILLED_IN_BYTES
    if (open.get(audience)?.add(event, event.id, bytes)) continue
    const batch = new Batch<T>()
    batch.add(event, event.id, bytes)
    open.set(audience, batch)
    batches.push(batch)
  }
  return batches.map((batch) => batch.events)
}
