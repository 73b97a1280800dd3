/**
 * Defines JSON-RPC parameters, and those results that are not the kernel's own (kernel/results.ts), as JSON Schemas.
 */
import { type Static, type TProperties, Type } from 'typebox'
import type { JsonObject } from '../../src/json.ts'
import { TIMESTAMP_PATTERN } from '../../src/ledger/timestamp.ts'
import { ATTRIBUTE_BYTES_MAX, BATCH_EVENTS_MAX, GROUP_EVENTS_MAX, INDEX_MAX } from '../../src/limits.ts'
import type { RpcErrorData } from '../api/errors.ts'
import {
  EVENTS_PER_CALL_MAX,
  QUERY_LIMIT_DEFAULT,
  QUERY_LIMIT_MAX,
  TEXT_CHARS_MAX,
  TEXTS_MAX,
  WAIT_MS_DEFAULT,
  WAIT_MS_MAX,
} from '../api/limits.ts'
import { EntryView, Hash, Index, Submission } from '../api/results.ts'
import { STAGES } from '../api/stages.ts'
import { TOPICS } from '../api/topics.ts'
import { ALL_RIGHTS, ROLES } from './roles.ts'

/** A schema for parameters, which refuses unknown names. */
export const params = <P extends TProperties>(properties: P, options: object = {}) =>
  Type.Object(properties, { additionalProperties: false, ...options })

const { Optional } = Type

const Attribute = Type.String({ minLength: 1, maxLength: ATTRIBUTE_BYTES_MAX })
export const Events = Type.Unsafe<JsonObject | JsonObject[]>({
  type: ['object', 'array'],
  items: { type: 'object' },
  minItems: 1,
  maxItems: BATCH_EVENTS_MAX,
  description:
    'A CloudEvents 1.0 event, or a list of events with one result: the first error, or the latest of their entries',
})
export const EventList = Type.Array(
  Type.Unsafe<JsonObject>({ type: 'object', description: 'A CloudEvents 1.0 event' }),
  {
    minItems: 1,
    maxItems: EVENTS_PER_CALL_MAX,
    description:
      'Events of any sources and types. The node distributes them to entries, and returns a result for each',
  },
)

export const EventLeaves = Type.Array(Type.Unsafe<JsonObject>({ type: 'object' }), {
  minItems: 2,
  maxItems: GROUP_EVENTS_MAX,
  description: 'The event leaves of a signed group, in order. `entry` is then its signature leaf',
})

/** The answer for an EventList. */
export const EventAnswers = Type.Object({
  events: Type.Array(
    Type.Union([
      Submission,
      Type.Object({
        error: Type.Object({
          code: Type.Integer(),
          message: Type.String(),
          data: Type.Unsafe<RpcErrorData>({}),
        }),
      }),
    ]),
    {
      description:
        'For each event, in the order of the list: its entry, or the JSON-RPC error that says why it has none',
    },
  ),
})

export type AccessView = Static<typeof AccessView>
export const AccessView = Type.Object({
  ledger: Type.String(),
  rules: Optional(
    Type.Integer({ description: 'The protocol version in effect. From 3 on, clients may sign groups' }),
  ),
  openReads: Type.Boolean({ description: 'Everybody who can connect may read everything' }),
  name: Optional(Type.String({ description: 'The name of the token' })),
  role: Optional(Type.Enum([...ROLES])),
  rights: Type.Array(Type.Enum([...ALL_RIGHTS])),
  scope: Optional(
    Type.Object(
      { sources: Type.Array(Type.String()), types: Type.Array(Type.String()) },
      { description: 'What the caller may read, as patterns; absent if that is everything' },
    ),
  ),
})

/** The parameters of a call that waits for a stage. */
export const waiting = (stage: (typeof STAGES)[number]) => ({
  wait: Optional(
    Type.Enum([...STAGES], { default: stage, description: 'Respond once the submission reaches this stage' }),
  ),
  timeoutMs: Optional(
    Type.Integer({
      minimum: 0,
      maximum: WAIT_MS_MAX,
      default: WAIT_MS_DEFAULT,
      description: 'Respond after this time even if the stage is not reached',
    }),
  ),
})

/** Reads are local by default: they see a prefix of the ledger that may lag behind. */
export const linearizable = {
  linearizable: Optional(
    Type.Boolean({
      default: false,
      description: 'Wait until this node has applied all that was ordered before the call',
    }),
  ),
}

const Pattern = Type.String({
  ...Attribute,
  description: 'A value, or a pattern in which `*` stands for any text',
})
const filter = {
  source: Optional(Pattern),
  type: Optional(Pattern),
  subject: Optional(Pattern),
}

const timeSchema = (description: string) => Optional(Type.String({ pattern: TIMESTAMP_PATTERN, description }))

export const QueryParams = params({
  ...filter,
  ...linearizable,
  submitter: Optional(
    Type.String({
      minLength: 1,
      maxLength: ATTRIBUTE_BYTES_MAX,
      description: 'Name of the member that signed',
    }),
  ),
  text: Optional(
    Type.Array(Type.String({ minLength: 1, maxLength: TEXT_CHARS_MAX }), {
      minItems: 1,
      maxItems: TEXTS_MAX,
      description:
        'Texts that the signed payload must all contain, ignoring case. This search scans the entries, ' +
        'so pages can end early: continue with `next`',
    }),
  ),
  from: timeSchema('Recorded at this RFC 3339 time or later'),
  to: timeSchema('Recorded at this RFC 3339 time or earlier'),
  eventFrom: timeSchema(
    'The `time` of a matching event is this RFC 3339 time or later. It has no index, so pages can end early',
  ),
  eventTo: timeSchema('The `time` of a matching event is this RFC 3339 time or earlier'),
  order: Optional(
    Type.Enum(['asc', 'desc'], { default: 'desc', description: 'Order by position in the ledger' }),
  ),
  limit: Optional(Type.Integer({ minimum: 1, maximum: QUERY_LIMIT_MAX, default: QUERY_LIMIT_DEFAULT })),
  cursor: Optional(Type.String({ maxLength: 32, description: 'The `next` of the previous page' })),
})

export const SubscribeParams = params({
  topics: Type.Array(Type.Enum([...TOPICS]), {
    minItems: 1,
    maxItems: TOPICS.length,
    uniqueItems: true,
  }),
  filter: Optional(params(filter, { description: 'Only entries with these values' })),
  from: Optional(
    Type.Integer({
      minimum: 0,
      maximum: INDEX_MAX,
      description:
        'Index of the first leaf to deliver, such as the `next` of the last event; by default the end of the log',
    }),
  ),
})

export const QueryPage = Type.Object({
  entries: Type.Array(EntryView),
  next: Optional(
    Type.String({
      description:
        'Cursor of the next page; absent on the last page. A page may have no entries and still have a next one',
    }),
  ),
  mixed: Optional(
    Type.Array(Index, {
      description:
        'Indexes of entries that may match, and are withheld because they are only partly in the scope of the caller',
    }),
  ),
})

export const ValueParams = params({
  attribute: Type.Enum(['source', 'type']),
  pattern: Optional(Type.String({ ...Pattern, default: '*' })),
})

export const ValuePage = Type.Object({
  values: Type.Array(Type.String(), { description: 'Most recently used first' }),
  more: Type.Boolean({ description: 'There may be more. A narrower pattern finds them' }),
})

/** RFC 6962 audit path or consistency proof. */
export const Hashes = Type.Object({ hashes: Type.Array(Hash) })

export const ObserverName = Type.String({
  minLength: 1,
  maxLength: 64,
  description: 'A unique name that the observer chose at startup',
})

export const Progress = Type.Object({
  size: Index,
  aliveMs: Type.Optional(
    Type.Integer({
      minimum: 0,
      description:
        'Time since a validator last confirmed that entries become final; absent if none has recently',
    }),
  ),
})

export const SyncAnswer = Type.Object({
  answer: Type.String({ description: 'base64 of a SyncAnswer: FORMATS.md section 12' }),
})

export const Policy = Type.Object({ policy: Type.String({ description: 'C2SP tlog-policy' }) })

export const PolicyUpdates = Type.Object({
  updates: Type.String({ description: 'base64 of a policy-updates file (src/FORMATS.md section 9)' }),
})

export const Subscription = Type.Object({ subscription: Type.String({ minLength: 1, maxLength: 32 }) })
