/** Finds releases and their events at the node. Each has a fixed maximum of requests and of entries. */
import { RpcError } from '../../../api/errors.ts'
import { type EventFilter, FACET_LIMIT_MAX, FILTER_VALUES_MAX } from '../../../api/event-filter.ts'
import type { EntryView } from '../../../api/results.ts'
import { EMERGENCY } from '../../../capture/exception-facts.ts'
import { DECISION_TYPES } from '../../../features/gate/recorded-decision.ts'
import { SHORT_DIGITS } from '../../../history/commits.ts'
import { firstOfEach } from '../../../history/series.ts'
import { access } from '../ledger/access.ts'
import { eventsIn, type ListedEvent, listEvents } from '../ledger/events.ts'
import { call } from '../ledger/rpc.ts'
import { pagesOf, patiently } from '../search/finding.ts'
import { type LedgerState, loadLedgerState, updateFilters } from './load-exceptions.ts'
import { isVersioned, type Release, type ReleaseEvent, releaseEvent, releaseOf } from './release.ts'

const LIST_MAX = 100
const CITED_MAX = 50
const FILTERS_MAX = 4
/** A text search reads entries. It goes this far back, unless its pages end earlier. */
const SEARCH_MS = 30 * 86_400_000
/** An artifact is often published just after the gate has passed it. */
const SEARCH_AFTER_MS = 3_600_000
const SEARCH_PAGES = 2

const DECIDED: EventFilter = { type: DECISION_TYPES }
const DEPLOYED: EventFilter = { kind: ['deployment'], subject: '*@*' }
export const VIEWS = {
  all: [DECIDED, DEPLOYED],
  refused: [{ type: ['gate.refused'] }],
  warned: [{ type: ['gate.warned'] }],
  emergency: [{ type: [EMERGENCY] }],
  deployed: [DEPLOYED],
} as const

export interface Subjects {
  /** The one with the newest decision or deployment first. */
  readonly subjects: readonly { readonly subject: string; readonly lastMs: number }[]
  /** The node has more, or has left some out. */
  readonly hasMore: boolean
  /** The node's index lacks the newest events. */
  readonly isBehind: boolean
}

/** @param text what the subjects contain */
export async function findSubjects(
  view: keyof typeof VIEWS,
  text: string,
  signal: AbortSignal,
): Promise<Subjects> {
  const facet = { facets: ['subject' as const], facetOrder: 'recent' as const, facetLimit: FACET_LIMIT_MAX }
  let hasMore = false
  let isBehind = false
  const lists = VIEWS[view].map(async (filter: EventFilter) => {
    const params = { ...filter, ...(text !== '' && { subject: `*${text}*` }), ...facet }
    const { facets, withheld, partial, indexed, size } = await patiently(() =>
      call('event.count', params, { signal }),
    )
    const { values = [], distinct = 0 } = facets.subject ?? {}
    isBehind ||= indexed < size
    hasMore ||= partial || withheld > 0 || distinct > values.length
    return values.filter(({ value }) => (filter === DEPLOYED ? isVersioned(value) : value !== ''))
  })
  const found = (await Promise.all(lists)).flat().sort((a, b) => b.lastMs - a.lastMs)
  const subjects = firstOfEach(found, ({ value }) => value).map(({ value, lastMs }) => ({
    subject: value,
    lastMs,
  }))
  return {
    subjects: subjects.slice(0, FACET_LIMIT_MAX),
    hasMore: hasMore || subjects.length > FACET_LIMIT_MAX,
    isBehind,
  }
}

export interface LoadedRelease extends Release {
  /** The events of the entries that standing decisions cite, by index. Undefined if the entry was not read. */
  readonly cited: (index: number) => readonly ReleaseEvent[] | undefined
  /** Only if it has exceptions or emergency releases, whose state depends on it. */
  readonly ledger: LedgerState | undefined
  /** Events with its subject or its commit may be missing. */
  readonly isPartial: boolean
  /** It is partial because the node's index lacked the newest events. */
  readonly isBehind: boolean
  /** The search for other events that name its commit or artifact ended early. */
  readonly isSearchCut: boolean
}

export async function loadRelease(subject: string, signal: AbortSignal): Promise<LoadedRelease> {
  const found = new Map<string, ReleaseEvent>()
  const release = () => releaseOf(subject, [...found.values()])
  const add = (events: readonly ListedEvent[]) => {
    for (const listed of events) found.set(listed.key, releaseEvent(listed))
  }
  let isPartial = access.value?.scope !== undefined
  let isBehind = false
  let isSearchCut = false
  const list = async (filter: EventFilter) => {
    const { events, next, partial, indexed, size } = await patiently(() =>
      listEvents(filter, { limit: LIST_MAX, signal }),
    )
    isBehind ||= indexed < size
    isPartial ||= next !== undefined || partial || isBehind
    add(events)
  }
  const search = async (text: string, toMs: number) => {
    const [from, to] = [toMs - SEARCH_MS, toMs].map((ms) => new Date(ms).toISOString()) as [string, string]
    let pages = 0
    for await (const { entries, next } of pagesOf(
      { text: [text], from, to },
      { limit: LIST_MAX / 2, signal },
    )) {
      add(entries.flatMap(eventsIn))
      if (++pages < SEARCH_PAGES) continue
      isSearchCut ||= next !== undefined
      break
    }
  }

  await list({ subject: [subject] })
  // A flood of other events must not push the refusals or deployments out of the list.
  const important = [
    ...[...DECISION_TYPES, EMERGENCY].map((type) => ({ type: [type] })),
    { kind: ['deployment'] },
  ]
  if (isPartial) await Promise.all(important.map((filter) => list({ ...filter, subject: [subject] })))

  const { anchor, standing, events, reliance } = release()
  const relied = [...new Set([...reliance.exceptions, ...reliance.emergencies].map(({ entry }) => entry))]
  const ledger = relied.length > 0 ? await loadLedgerState(signal) : undefined
  // A release that is rolled back to has its evidence long before its newest event.
  const [newestMs = 0, oldestMs = 0] = [events[0] ?? anchor, events.at(-1) ?? anchor].map(
    (each) => each?.recordedMs,
  )
  const ends = newestMs - oldestMs < SEARCH_MS / 2 ? [newestMs] : [newestMs, oldestMs]
  // The index knows neither artifacts nor the commits that merges create.
  const searchFor = (text?: string) =>
    Promise.all(text ? ends.map((ms) => search(text, ms + SEARCH_AFTER_MS)) : [])
  const loadCommit = (short?: string) =>
    Promise.all([short && list({ commit: `${short}*` }), searchFor(short)])
  const indexes = [
    ...new Set([...standing.flatMap(({ needs }) => needs.flatMap(({ entries }) => entries)), ...relied]),
  ]
  const cited = new Map<number, ReleaseEvent[]>()
  await Promise.all([
    loadCommit(anchor?.commit?.slice(0, SHORT_DIGITS)),
    searchFor(anchor?.artifacts?.[0]?.split(':')[1]),
    ...indexes.slice(0, CITED_MAX).map(async (index) => {
      const view = await entryAt(index, signal)
      if (!view) return
      add(eventsIn(view))
      cited.set(index, eventsIn(view).map(releaseEvent))
    }),
  ])

  if (ledger) {
    const from = new Date(
      Math.min(...relied.map((index) => cited.get(index)?.[0]?.recordedMs ?? 0)),
    ).toISOString()
    const filters = updateFilters(reliance)
    isPartial ||= filters.length > FILTERS_MAX
    await Promise.all(filters.slice(0, FILTERS_MAX).map((filter) => list({ ...filter, from })))
  }

  const { commit } = release()
  if (commit !== anchor?.commit) await loadCommit(commit?.slice(0, SHORT_DIGITS))

  // Reviews, and the tests of a pull request, name its head instead of the released commit.
  const requests = [...release().events, ...[...cited.values()].flat()].filter(
    ({ isOfRequest }) => isOfRequest,
  )
  const heads = requests.flatMap((each) => (each.commit === commit ? [] : (each.commit ?? [])))
  const some = (values: readonly string[]) => [...new Set(values)].slice(0, FILTER_VALUES_MAX)
  await Promise.all([
    requests.length > 0 && list({ subject: some(requests.map((each) => each.subject)) }),
    heads.length > 0 && list({ commit: some(heads) }),
  ])
  return { ...release(), cited: (index) => cited.get(index), ledger, isPartial, isBehind, isSearchCut }
}

/** Undefined if it was pruned, or the reader may not see it. */
async function entryAt(index: number, signal: AbortSignal): Promise<EntryView | undefined> {
  try {
    return await patiently(() => call('entry.get', { index }, { signal }))
  } catch (error) {
    if (error instanceof RpcError && ['not-found', 'pruned'].includes(error.code)) return undefined
    throw error
  }
}
