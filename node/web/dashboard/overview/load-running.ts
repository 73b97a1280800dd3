/** Finds what runs without a pass, from the newest snapshot of each environment and reporter, in a bounded number of requests. */
import type { EventFilter } from '../../../api/event-filter.ts'
import {
  type ImageWithoutPass,
  imagesWithoutPass,
  SNAPSHOT,
  snapshotsIn,
} from '../../../history/model/running.ts'
import { listEvents } from '../ledger/events.ts'
import { call } from '../ledger/rpc.ts'
import { type ReleaseEvent, releaseEvent } from '../releases/release.ts'
import { patiently } from '../search/finding.ts'

/** Pairs of an environment and a reporter. */
const SERIES_MAX = 30
/** Most snapshots are one event, but the last one recorded may be of a slow, earlier run. */
const PAGE_SIZES = [3, 20, 100, 100]

export interface Running {
  readonly images: readonly ImageWithoutPass<ReleaseEvent>[]
  /** Some snapshots were not read. */
  readonly isPartial: boolean
}

export const NO_SNAPSHOTS: Running = { images: [], isPartial: false }

export async function loadRunning(signal: AbortSignal): Promise<Running> {
  let isPartial = false
  const split = async (filter: EventFilter, by: 'subject' | 'actor'): Promise<EventFilter[]> => {
    const params = { ...filter, facets: [by], facetOrder: 'recent' as const, facetLimit: SERIES_MAX }
    const { facets, partial, withheld } = await patiently(() => call('event.count', params, { signal }))
    const { values = [], distinct = 0 } = facets[by] ?? {}
    isPartial ||= partial || withheld > 0 || distinct > values.length
    return values.map(({ value }) => ({ ...filter, [by]: [value] }))
  }
  const newest = async (filter: EventFilter): Promise<ReleaseEvent[]> => {
    const found: ReleaseEvent[] = []
    let cursor: string | undefined
    for (const limit of PAGE_SIZES) {
      const { events, next } = await patiently(() => listEvents(filter, { limit, cursor, signal }))
      found.unshift(...events.map(releaseEvent).reverse())
      if (next === undefined || snapshotsIn(found).some(({ isComplete }) => isComplete)) return found
      cursor = next
    }
    isPartial = true
    return found
  }
  // The index has the reporter as a snapshot's actor, so the snapshots of one cannot push those of another off the list.
  const reporters = await split({ type: [SNAPSHOT] }, 'actor')
  const series = (await Promise.all(reporters.map((filter) => split(filter, 'subject')))).flat()
  const events = await Promise.all(series.slice(0, SERIES_MAX).map(newest))
  return {
    images: imagesWithoutPass(events.flat()).filter(({ ended }) => !ended),
    isPartial: isPartial || series.length > SERIES_MAX,
  }
}
