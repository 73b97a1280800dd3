/** The reading half of the client. It checks arguments, and loads the code of each method when that is first called. */

import { ML_DSA } from '../../src/crypto/suite.ts'
import { isTimestamp } from '../../src/ledger/timestamp.ts'
import {
  BOOLEAN,
  BYTES,
  COUNT,
  choice,
  having,
  is,
  isBytes,
  listOf,
  OBJECT,
  oneOrMany,
  only,
  optional,
  recordOf,
  type Shape,
  STRING,
} from '../../src/shape.ts'
import { timestampMs } from '../platform/timestamp-ms.ts'
import { checkArguments, SIGNAL, TIMEOUT } from './arguments.ts'
import type {
  CompleteQuestion,
  EventFilter,
  Filter,
  LedgerReader,
  Query,
  RpcOptions,
  Search,
  WatchFilter,
} from './reader-types.ts'
import type { Reads } from './reads.ts'
import type { MethodName } from './rpc.ts'
import type { Session } from './session.ts'

/** The compiler holds these to the members of their types. */
type Shapes<T> = Readonly<Record<keyof T, Shape>>

const ENTRY = is('the id of an entry (64 lower-case hex digits) or its index', (value) =>
  typeof value === 'string' ? /^[0-9a-f]{64}$/.test(value) : !COUNT(value, ''),
)
const TIME = optional(
  is('a valid Date or an RFC 3339 string such as 2026-01-31T12:00:00Z', (value) =>
    value instanceof Date ? !Number.isNaN(value.getTime()) : typeof value === 'string' && isTimestamp(value),
  ),
)
const FILTER: Shapes<Filter> = { source: optional(STRING), type: optional(STRING), subject: optional(STRING) }
const SEARCH: Shapes<Search> = {
  ...FILTER,
  submitter: optional(STRING),
  text: optional(listOf(STRING)),
  from: TIME,
  to: TIME,
  eventFrom: TIME,
  eventTo: TIME,
}
const QUERY: Shapes<Query> = { ...SEARCH, order: optional(choice('asc', 'desc')), limit: optional(COUNT) }
const WATCH: Shapes<WatchFilter> = { ...FILTER, since: optional(COUNT) }
const EVENTS: Shapes<EventFilter> = { types: optional(listOf(STRING)), since: optional(COUNT) }
const BLOCKS = is(
  'two heights in order, such as [100, 110]',
  (value) => !listOf(COUNT)(value, '') && Array.isArray(value) && value.length === 2 && value[0] <= value[1],
)
const COMPLETE = searchOf({
  ...FILTER,
  kind: optional(STRING),
  submitter: optional(STRING),
  from: TIME,
  to: TIME,
} satisfies Shapes<CompleteQuestion>)
const SUBJECT: Shape = (value, name) => {
  if (OBJECT(value, name) !== undefined) return oneOrMany(ENTRY)(value, name)
  if ('complete' in (value as object))
    return only({ complete: COMPLETE, listOnly: optional(BOOLEAN) })(value, name)
  if ('renew' in (value as object)) return only({ renew: PROOF })(value, name)
  return only('blocks' in (value as object) ? { blocks: BLOCKS } : { search: searchOf(SEARCH) })(value, name)
}
const PROOF: Shape = (value, name) =>
  isBytes(value) ? undefined : having({ files: recordOf(BYTES) })(value, name)
const KEYS = optional(listOf(having({ alg: choice(...Object.keys(ML_DSA)), bytes: BYTES })))

const options = (members: Readonly<Record<string, Shape>> = {}) =>
  optional(only({ ...members, signal: SIGNAL }))
const READING = options({ linearizable: optional(BOOLEAN) })
const TIMED = options({ timeoutMs: TIMEOUT })
const PROVING = options({ timeoutMs: TIMEOUT, at: optional(STRING), timeStamp: optional(BOOLEAN) })
const DATE = is('a valid Date', (value) => value instanceof Date && !Number.isNaN(value.getTime()))
const VERIFYING = options({
  keys: KEYS,
  complete: optional(COMPLETE),
  listOnly: optional(BOOLEAN),
  checkpoint: optional(STRING),
  tsaRoots: optional(STRING),
  compromised: optional(listOf(only({ key: STRING, since: DATE }))),
})

/** A reversed range is refused, because its empty result would look as if nothing had happened. */
function searchOf(members: Readonly<Record<string, Shape>>): Shape {
  const msOf = (time: string | Date) => (typeof time === 'string' ? timestampMs(time) : time.getTime())
  return (value, name) => {
    const reversed = (from: 'from' | 'eventFrom', to: 'to' | 'eventTo') => {
      const { [from]: start, [to]: end } = value as Search
      if (start === undefined || end === undefined || msOf(start) <= msOf(end)) return undefined
      return `Expected ${name}.${from} not to be after ${name}.${to}.`
    }
    return only(members)(value, name) ?? reversed('from', 'to') ?? reversed('eventFrom', 'eventTo')
  }
}

export function readerOf(session: Session): LedgerReader {
  let loaded: Promise<Reads> | undefined
  const reads = () => {
    loaded ??= import('./reads.ts').then(({ Reads }) => new Reads(session))
    return loaded
  }
  return {
    async get(entry, how) {
      checkArguments('get', [entry, how], { entry: ENTRY, options: READING })
      return (await reads()).get(entry, how)
    },
    async *query(query, how) {
      checkArguments('query', [query, how], { query: optional(searchOf(QUERY)), options: READING })
      yield* (await reads()).query(query, how)
    },
    async *watch(filter, how) {
      checkArguments('watch', [filter, how], { filter: optional(only(WATCH)), options: options() })
      yield* (await reads()).watch(filter, how)
    },
    async prove(entries, how) {
      checkArguments('prove', [entries, how], { entries: SUBJECT, options: PROVING })
      return (await import('./proofs.ts')).prove(session, entries, how)
    },
    async verify(proof, how) {
      checkArguments('verify', [proof, how], { proof: PROOF, options: VERIFYING })
      return (await import('./proofs.ts')).verify(session, proof, how)
    },
    verified: {
      async *events(filter, how) {
        checkArguments('verified.events', [filter, how], {
          filter: optional(only(EVENTS)),
          options: options(),
        })
        yield* (await import('./verified-events.ts')).verifiedEvents(session, filter, how)
      },
    },
    async call(method: MethodName, params?: object, how?: RpcOptions) {
      checkArguments('call', [method, params, how], {
        method: STRING,
        params: optional(OBJECT),
        options: TIMED,
      })
      return (await import('./call.ts')).call(session.target, method, params, how) as never
    },
  }
}
