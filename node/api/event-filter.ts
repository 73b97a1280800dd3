/** The filter of `event.count` and `event.list`. Unlike the filter for entries, it selects single events of a batch. */

/** What events can be filtered and counted by. history/activity/activity.ts derives those that are not in the event itself. */
export const EVENT_ATTRIBUTES = [
  'source',
  'type',
  'subject',
  'submitter',
  'actor',
  'namedActor',
  'outcome',
  'phase',
  'kind',
  'commit',
  'trace',
] as const
export type EventAttribute = (typeof EVENT_ATTRIBUTES)[number]

export const EVENT_TIMES = ['recorded', 'happened'] as const
export type EventTime = (typeof EVENT_TIMES)[number]

/** A text is a pattern. A list has exact values, of which one must match. An event without the attribute has the value ''. */
export type Wanted = string | readonly string[]

export interface EventFilter extends Readonly<Partial<Record<EventAttribute, Wanted>>> {
  /** The time that `from`, `to`, histograms and the order refer to. The default is `recorded`. */
  readonly time?: EventTime
  /** RFC 3339, both included. */
  readonly from?: string
  readonly to?: string
  /** Only scans with critical findings that no later scan has replaced. */
  readonly openCritical?: boolean
}

export const FILTER_VALUES_MAX = 32
export const FACET_LIMIT_DEFAULT = 10
export const FACET_LIMIT_MAX = 100
export const BUCKETS_DEFAULT = 90
export const BUCKETS_MAX = 400
