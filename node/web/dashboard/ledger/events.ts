/** Events with their entries. What they say is read here from the signed bytes, so verifying an entry covers it. */
import { type EventFilter, FILTER_VALUES_MAX } from '../../../api/event-filter.ts'
import type { EntryView } from '../../../api/results.ts'
import { WrongAnswer } from '../../../api/wrong-answer.ts'
import { activitiesOf, happenedMs, rowsOf } from '../../../features/counts/rows.ts'
import { type Segment, SegmentBuilder } from '../../../features/counts/segment.ts'
import { Selection } from '../../../features/counts/selection.ts'
import type { Activity } from '../../../history/activity/activity.ts'
import { call, checked } from './rpc.ts'

export interface ListedEvent extends Activity {
  /** Unique in the ledger. */
  readonly key: string
  readonly view: EntryView
  /** In its entry, from 0. */
  readonly position: number
  readonly recordedMs: number
  readonly happenedMs: number
}

export function eventsIn(view: EntryView): ListedEvent[] {
  // A pending entry has no such time yet.
  const recordedMs = view.recorded === undefined ? Date.now() : Date.parse(view.recorded)
  return activitiesOf(view).map((activity, position) => ({
    ...activity,
    ...{ key: `${view.id} ${position}`, view, position, recordedMs },
    happenedMs: happenedMs(activity, recordedMs),
  }))
}

/** The rows of these events, as the node's index has them. */
export function segmentOf(events: readonly ListedEvent[]): Segment {
  const builder = new SegmentBuilder()
  for (const event of events) for (const row of rowsOf(event.view, event, event.position)) builder.add(row)
  return builder.build()
}

/** Applies a filter as the node does, except for `openCritical`, which needs the later events. */
export function matchingEvents(events: readonly ListedEvent[], filter: EventFilter): ListedEvent[] {
  const segment = segmentOf(events)
  const { rows } = new Selection({ ...filter, openCritical: false }).select(segment)
  const { index, position } = segment.numbers
  const found = new Set([...rows].map((row) => `${index[row]} ${position[row]}`))
  return events.filter((event) => found.has(`${event.view.index} ${event.position}`))
}

/** Whether the index lacks more than the few newest records, as after an upgrade or under full load. */
export const isBehind = ({ indexed, size }: { readonly indexed: number; readonly size: number }): boolean =>
  size - indexed > Math.min(0.01 * size, 1_000)

interface Paging {
  readonly limit: number
  readonly cursor?: string | undefined
  readonly signal?: AbortSignal | undefined
}

/** One page of `event.list`, the latest first. */
export async function listEvents(filter: EventFilter, { limit, cursor, signal }: Paging) {
  const params = { ...filter, limit, ...(cursor !== undefined && { cursor }) }
  const { events, entries, ...page } = await call('event.list', params, { signal })
  const byIndex = new Map(entries.map((view) => [view.index, eventsIn(view)]))
  const listed = events.flatMap(({ index, position }) => byIndex.get(index)?.[position] ?? [])
  checked(() => {
    if (matchingEvents(listed, filter).length < events.length)
      throw new WrongAnswer('It has an event that does not match the search.')
    if (new Set(listed.map(({ key }) => key)).size < listed.length)
      throw new WrongAnswer('It has an event twice.')
  })
  return { ...page, events: listed }
}

/** The distinct values, in lists that fit a filter. */
export function chunksOf(values: readonly string[]): string[][] {
  const distinct = [...new Set(values)]
  return Array.from({ length: Math.ceil(distinct.length / FILTER_VALUES_MAX) }, (_, i) =>
    distinct.slice(i * FILTER_VALUES_MAX, (i + 1) * FILTER_VALUES_MAX),
  )
}
