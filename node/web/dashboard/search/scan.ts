/** Finds events by reading entries. The node's index has no free text, so a search for text is filtered and counted here. */
import { QUERY_LIMIT_MAX } from '../../../api/limits.ts'
import { Selection } from '../../../features/counts/selection.ts'
import { type Counts, Tally, type TallyOptions } from '../../../features/counts/tally.ts'
import { decodeCursor } from '../../../rpc/params.ts'
import { eventsIn, type ListedEvent, matchingEvents, segmentOf } from '../ledger/events.ts'
import { pagesOf } from './finding.ts'
import type { EventSearch, Search } from './search.ts'

export interface Scanned {
  /** In the reverse order of the log. */
  readonly events: readonly ListedEvent[]
  /** The records from this index on have been searched; 0 at the end. */
  readonly reached: number
  /** Entries that may match, and are withheld because they are only partly in the reader's scope. */
  readonly mixed: number
}

export async function* scan(search: EventSearch, signal?: AbortSignal): AsyncGenerator<Scanned> {
  const texts = search.text?.map((text) => text.toLowerCase()) ?? []
  const hasTexts = ({ event }: ListedEvent) => {
    const json = JSON.stringify(event).toLowerCase()
    return texts.every((text) => json.includes(text))
  }
  for await (const page of pagesOf(queryOf(search), { limit: QUERY_LIMIT_MAX, ...(signal && { signal }) })) {
    const events = page.entries.flatMap((view) => {
      const all = eventsIn(view)
      // The node finds a whole batch by one of its events.
      return matchingEvents(all, search)
        .filter((each) => all.length === 1 || hasTexts(each))
        .reverse()
    })
    const reached = page.next === undefined ? 0 : decodeCursor(page.next, 'desc')
    yield { events, reached, mixed: page.mixed?.length ?? 0 }
  }
}

/** As much of the search as `entry.query` can do. */
function queryOf(search: EventSearch): Search {
  const { text, from, to, time = 'recorded' } = search
  const patterns = (['source', 'type', 'subject'] as const).flatMap((name) => {
    const wanted = search[name]
    return typeof wanted === 'string' && wanted !== '' ? [[name, wanted]] : []
  })
  return {
    ...Object.fromEntries(patterns),
    ...(text && { text }),
    // An event is recorded after it has happened, at any later time.
    ...(from !== undefined && { from }),
    ...(to !== undefined && time === 'recorded' && { to }),
  }
}

/** @param pages events that match the search */
export function countScanned(pages: readonly Scanned[], search: EventSearch, options: TallyOptions): Counts {
  const { time = 'recorded', from, to } = search
  const tally = new Tally(new Selection({ time, ...(from && { from }), ...(to && { to }) }), options)
  for (const { events } of pages)
    for (const some of Map.groupBy(events, (_, i) => Math.floor(i / 1_000)).values())
      tally.add(segmentOf(some))
  return tally.view()
}
