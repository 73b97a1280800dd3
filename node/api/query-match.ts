/** Tests entries that are at hand against a query: for readers with limits, and for pages that check what a node answers. */

import { fromBase64 } from '../../src/bytes.ts'
import type { Claim } from '../../src/ledger/event.ts'
import { timestampMs } from '../platform/timestamp-ms.ts'
import { claimsOf, type EntryFilter, matchesFilter } from './entry-filter.ts'
import type { EntryQuery } from './queries.ts'
import type { EntryView } from './results.ts'

export type EventQuery = EntryFilter & Pick<EntryQuery, 'eventFrom' | 'eventTo'>

/** The events that match both the filter and the range of event times. */
export function matchingEvents(claims: readonly Claim[], query: EventQuery): Claim[] {
  const { eventFrom, eventTo } = query
  return claims.filter((claim) => {
    if (!matchesFilter([claim], query)) return false
    if (eventFrom === undefined && eventTo === undefined) return true
    if (claim.time === undefined) return false
    const ms = timestampMs(claim.time)
    return ms >= (eventFrom ?? ms) && ms <= (eventTo ?? ms)
  })
}

/** The range of event times among the parameters of `entry.query`. */
export function eventRangeOf({
  eventFrom,
  eventTo,
}: {
  readonly eventFrom?: string
  readonly eventTo?: string
}): EventQuery {
  return {
    ...(eventFrom !== undefined && { eventFrom: timestampMs(eventFrom) }),
    ...(eventTo !== undefined && { eventTo: timestampMs(eventTo) }),
  }
}

/** Whether an entry belongs to the result of a query, apart from when and where it was recorded. */
export function matchesQuery(
  { entry, submitter }: Pick<EntryView, 'entry' | 'submitter'>,
  query: Pick<EntryQuery, 'submitter' | 'text'> & EventQuery,
): boolean {
  if (query.submitter !== undefined && query.submitter !== submitter) return false
  if (matchingEvents(claimsOf(entry), query).length === 0) return false
  if (!query.text) return true
  const payload = new TextDecoder().decode(fromBase64(String(entry.payload))).toLowerCase()
  return query.text.every((text) => payload.includes(text.toLowerCase()))
}
