/**
 * Reads for callers who may see only some sources and types. An entry outside their scope looks like one that does not
 * exist: to answers, errors, cursors, and the time that a search takes. A mixed entry, which has events both inside and
 * outside of the scope, is withheld too, but the caller is told of it.
 */
import { matches } from '../../src/ledger/pattern.ts'
import { claimsOf } from '../api/entry-filter.ts'
import { QUERY_LIMIT_MAX } from '../api/limits.ts'
import {
  type EntryQuery,
  type QueryPage,
  VALUES_MAX,
  type ValuePage,
  type ValueQuery,
} from '../api/queries.ts'
import { matchesQuery, matchingEvents } from '../api/query-match.ts'
import type { EntryView } from '../api/results.ts'
import { type Reader, ServiceError } from '../kernel/service.ts'
import { claimsInScope, isInScope, type Scope } from './roles.ts'

type EntryReader = Pick<Reader, 'entry' | 'query' | 'values' | 'bundle'>

/** Without a scope, everything is readable. */
export function readerIn(scope: Scope | undefined, reader: EntryReader): EntryReader {
  if (!scope) return reader
  const entry: Reader['entry'] = async (by) => {
    const view = await reader.entry(by).catch((error: unknown) => {
      if (error instanceof ServiceError && error.code === 'not-found') return undefined
      throw error
    })
    if (view && isInScope(view.entry, scope)) return view
    if (view && claimsInScope(view.entry, scope).length > 0) {
      const message =
        'The entry is withheld: it is a mixed batch, and some of its events are outside your scope. Ask for a token ' +
        'with a wider scope.'
      throw new ServiceError('not-found', message, { ...by, reason: 'mixed-batch' })
    }
    throw new ServiceError('not-found', 'There is no such entry among those that you may read.', { ...by })
  }
  return {
    entry,
    async bundle(id, since) {
      await entry({ id })
      return reader.bundle(id, since)
    },
    query: (query, onRead) => queryIn(scope, reader, query, onRead),
    values: (query, onRead) => valuesIn(scope, reader, query, onRead),
  }
}

/**
 * A search takes longer if more entries match, and its cursor shows how far it came. So the store only gets a filter that
 * no hidden event passes. Otherwise it returns every entry, and the filter applies here.
 */
async function queryIn(
  scope: Scope,
  reader: EntryReader,
  query: EntryQuery,
  onRead: Parameters<Reader['query']>[1],
): Promise<QueryPage> {
  const { source, type, order, from, to, after } = query
  const excludes = (patterns: readonly string[], value: string | undefined) =>
    value !== undefined && !value.includes('*') && !isWithin(patterns, value)
  if (excludes(scope.sources, source) || excludes(scope.types, type)) return { entries: [] }
  const indexed = {
    ...(isSafe(scope.sources, source) && scope.types.includes('*') && { source }),
    ...(isSafe(scope.types, type) && scope.sources.includes('*') && { type }),
  }
  const range = {
    order,
    ...(from !== undefined && { from }),
    ...(to !== undefined && { to }),
    ...(after !== undefined && { after }),
  }
  const page = await reader.query({ ...range, ...indexed, limit: QUERY_LIMIT_MAX }, onRead)
  const found = page.entries.filter((view) => isInScope(view.entry, scope) && matchesQuery(view, query))
  const entries = found.slice(0, query.limit)
  const last = found.length > entries.length ? entries.at(-1)! : undefined
  const searched = last ? page.entries.slice(0, page.entries.indexOf(last)) : page.entries
  const mixed = searched.filter((view) => isMixedMatch(view, scope, query))
  return {
    ...page,
    entries,
    ...(last && { next: last.index! }),
    ...(mixed.length > 0 && { mixed: mixed.map(({ index }) => index!), mixedIds: mixed.map(({ id }) => id) }),
  }
}

/** Only events in the scope are compared, or a query could probe the others. `text` is ignored: it spans the whole entry. */
function isMixedMatch({ entry, submitter }: EntryView, scope: Scope, query: EntryQuery): boolean {
  if (isInScope(entry, scope) || (query.submitter !== undefined && query.submitter !== submitter))
    return false
  return matchingEvents(claimsInScope(entry, scope), query).length > 0
}

/**
 * Whether `patterns` allow a value, or all values of a pattern. They have no literal star, so a star of `value` can only
 * meet one of theirs.
 */
function isWithin(patterns: readonly string[], value: string): boolean {
  return patterns.some((pattern) => matches(pattern, value))
}

/** Whether the store reads only values that `patterns` allow: it reads all that begin like the text before a star. */
function isSafe(patterns: readonly string[], value: string | undefined): value is string {
  return value !== undefined && isWithin(patterns, value.replace(/\*.*$/s, '*'))
}

/** The list of values would tell of hidden entries, so this takes the values of the newest entries in the scope. */
async function valuesIn(
  scope: Scope,
  reader: EntryReader,
  { attribute, pattern }: ValueQuery,
  onRead: Parameters<Reader['values']>[1],
): Promise<ValuePage> {
  const only = ([pattern, ...others]: readonly string[]) => (others.length === 0 ? pattern : undefined)
  const [source, type] = [only(scope.sources), only(scope.types)]
  const query: EntryQuery = {
    ...(source !== undefined && { source }),
    ...(type !== undefined && { type }),
    ...(pattern !== '*' && { [attribute]: pattern }),
    order: 'desc',
    limit: QUERY_LIMIT_MAX,
  }
  const { entries, next } = await queryIn(scope, reader, query, onRead)
  const all = entries.flatMap(({ entry }) => claimsOf(entry).map((claim) => claim[attribute]))
  const values = [...new Set(all)].filter((value) => matches(pattern, value))
  return { values: values.slice(0, VALUES_MAX), more: next !== undefined || values.length > VALUES_MAX }
}
