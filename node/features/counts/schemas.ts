/** The parameters and results of `event.count` and `event.list`. */
import { type TSchema, Type } from 'typebox'
import { TIMESTAMP_PATTERN } from '../../../src/ledger/timestamp.ts'
import { ATTRIBUTE_BYTES_MAX } from '../../../src/limits.ts'
import {
  BUCKETS_DEFAULT,
  BUCKETS_MAX,
  EVENT_ATTRIBUTES,
  EVENT_TIMES,
  type EventAttribute,
  FACET_LIMIT_DEFAULT,
  FACET_LIMIT_MAX,
  FILTER_VALUES_MAX,
} from '../../api/event-filter.ts'
import { QUERY_LIMIT_DEFAULT, QUERY_LIMIT_MAX } from '../../api/limits.ts'
import { EntryView, Index } from '../../api/results.ts'
import { params } from '../../rpc/schemas.ts'

const { Optional } = Type

const MEANINGS: Readonly<Record<EventAttribute, string>> = {
  source: 'The source',
  type: 'The type',
  subject: 'The subject',
  submitter: 'The member that signed the entry',
  actor: 'Who did it as the event says, or else who reported it',
  namedActor: 'Who did it as the event says; empty if it names nobody',
  outcome: 'success, failure, cancelled, skipped or unknown',
  phase: 'plan, code, build, test, release, deploy, operate or monitor',
  kind: 'What the event is evidence of, such as deployment',
  commit: 'The Git commit',
  trace: 'The W3C trace id, or the chain id of a CDEvent',
}

const byAttribute = <S extends TSchema>(schema: (name: EventAttribute) => S) =>
  Object.fromEntries(EVENT_ATTRIBUTES.map((name) => [name, schema(name)])) as Record<EventAttribute, S>

const Value = Type.String({ maxLength: ATTRIBUTE_BYTES_MAX })
const time = (description: string) => Optional(Type.String({ pattern: TIMESTAMP_PATTERN, description }))

const filter = {
  ...byAttribute((name) =>
    Optional(
      Type.Union([Value, Type.Array(Value, { minItems: 1, maxItems: FILTER_VALUES_MAX })], {
        description: `${MEANINGS[name]}. A pattern with \`*\`, or a list of exact values`,
      }),
    ),
  ),
  time: Optional(
    Type.Enum([...EVENT_TIMES], {
      default: 'recorded',
      description: "The time to go by: the seal of the block, or the event's own `time` if that is earlier",
    }),
  ),
  from: time('At this RFC 3339 time or later'),
  to: time('At this RFC 3339 time or earlier'),
  openCritical: Optional(
    Type.Boolean({ description: 'Only scans with critical findings that no later scan has replaced' }),
  ),
}

export const CountParams = params({
  ...filter,
  facets: Optional(
    Type.Array(Type.Enum([...EVENT_ATTRIBUTES]), {
      maxItems: EVENT_ATTRIBUTES.length,
      uniqueItems: true,
      description: 'Count by the values of these attributes',
    }),
  ),
  facetLimit: Optional(Type.Integer({ minimum: 1, maximum: FACET_LIMIT_MAX, default: FACET_LIMIT_DEFAULT })),
  facetOrder: Optional(Type.Enum(['count', 'recent'], { default: 'count' })),
  histogram: Optional(
    params(
      {
        by: Optional(Type.Enum(['phase', 'outcome'], { description: 'One series for each value of this' })),
        buckets: Optional(
          Type.Integer({
            minimum: 8,
            maximum: BUCKETS_MAX,
            default: BUCKETS_DEFAULT,
            description: 'At most',
          }),
        ),
        offsetMinutes: Optional(
          Type.Integer({
            minimum: -1_440,
            maximum: 1_440,
            default: 0,
            description: 'Of the time zone from UTC',
          }),
        ),
      },
      { description: 'Count over time. Without `from` or `to`, the range fits the events' },
    ),
  ),
})

export const ListParams = params({
  ...filter,
  limit: Optional(Type.Integer({ minimum: 1, maximum: QUERY_LIMIT_MAX, default: QUERY_LIMIT_DEFAULT })),
  cursor: Optional(
    Type.String({
      pattern: '^-?\\d{1,16}\\.\\d{1,16}\\.\\d{1,4}$',
      description: 'The `next` of the previous page',
    }),
  ),
})

const count = (description: string) => Type.Integer({ minimum: 0, description })

const coverage = {
  size: count('The leaves of the log at the time of the call'),
  indexed: count('The leaves that the result covers. Fewer than `size` while the index catches up'),
  partial: Type.Boolean({
    description: 'Older events are left out: the range has too many, or the index is rebuilt after pruning',
  }),
  mixed: Optional(
    count(
      'Matching events that the search left out, because their entries are only partly in the scope of the caller',
    ),
  ),
}

const FacetView = Type.Object({
  values: Type.Array(
    Type.Object({
      value: Type.String({ description: 'Empty for events without the attribute' }),
      count: Index,
      lastMs: Type.Integer({ description: 'The time of its latest event, in ms since 1970' }),
    }),
  ),
  distinct: count('The number of values that were counted'),
  partial: Type.Boolean({
    description: 'There are too many values, and only those of the newest events were counted, each exactly',
  }),
})

export const CountResult = Type.Object({
  total: count('Matching events'),
  critical: count('The critical findings of the matching scans'),
  withheld: count('Events of sensitive entries, which are counted by source, type and time only'),
  facets: Type.Object(byAttribute(() => Optional(FacetView))),
  histogram: Optional(
    Type.Object({
      fromMs: Type.Integer({ description: 'Where the first bucket begins, in ms since 1970' }),
      stepMs: Index,
      series: Type.Array(Type.Object({ value: Type.String(), counts: Type.Array(Index) })),
    }),
  ),
  ...coverage,
})

export const ListResult = Type.Object({
  events: Type.Array(Type.Object({ index: Index, position: count('Of the event in its entry, from 0') }), {
    description: 'The latest first',
  }),
  entries: Type.Array(EntryView, { description: 'The entries of these events, each once' }),
  next: Optional(
    Type.String({ description: 'Cursor of the next page, which may be empty; absent at the end' }),
  ),
  ...coverage,
})
