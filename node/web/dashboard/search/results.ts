/** The results of a search, from the node's index or from reading entries, in one form for the Explorer. */
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { errorMessage } from '../../../../src/errors.ts'
import type { EventFilter } from '../../../api/event-filter.ts'
import type { Counts } from '../../../features/counts/tally.ts'
import { useLoaded } from '../components/index.ts'
import { isBehind, type ListedEvent, listEvents } from '../ledger/events.ts'
import { progress } from '../ledger/live.ts'
import { call } from '../ledger/rpc.ts'
import { patiently } from './finding.ts'
import { countScanned, type Scanned, scan } from './scan.ts'
import { ATTRIBUTES, type EventSearch } from './search.ts'

export const PAGE_SIZE = 25
/** A scan pauses after it has found so many more events. */
const SCAN_EVENTS = 500
/** How often the page asks for new events, at most. */
const POLL_MS = 2_000

export const FACETS = ['outcome', 'actor', 'source', 'type'] as const

const tallyOptions = () => ({
  facets: FACETS.map((name) => ATTRIBUTES.get(name)!),
  facetLimit: 30,
  histogram: { by: 'phase', buckets: 60, offsetMinutes: -new Date().getTimezoneOffset() } as const,
})

export const countEvents = (params: Parameters<typeof call<'event.count'>>[1], signal?: AbortSignal) =>
  patiently(() => call('event.count', params, { signal }))

export function useCounted(filter: EventFilter, cursor: string | undefined) {
  const [loads, setLoads] = useState(0)
  const reload = () => setLoads((count) => count + 1)
  const counts = useLoaded(
    async (signal) => {
      const { from, to, ...always } = filter
      const [counted, all] = await Promise.all([
        countEvents({ ...filter, ...tallyOptions() }, signal),
        from === undefined && to === undefined ? undefined : countEvents(always, signal),
      ])
      return { ...counted, outside: all ? Math.max(0, all.total - counted.total) : 0 }
    },
    [filter, loads],
  )
  const page = useLoaded(
    (signal) => patiently(() => listEvents(filter, { limit: PAGE_SIZE, cursor, signal })),
    [filter, cursor, loads],
  )
  const fresh = useFresh(filter, counts.value, reload)
  return { counts: counts.value, page: page.value, problem: counts.problem ?? page.problem, fresh, reload }
}

type Shown = Counts & { readonly indexed: number; readonly size: number }

/** How many more events match now. They are shown when the reader asks, so that nothing moves meanwhile. */
function useFresh(filter: EventFilter, shown: Shown | undefined, reload: () => void): number {
  const [newest, setNewest] = useState<{ shown: Shown; total: number; indexed: number }>()
  const known = newest?.shown === shown ? newest : shown
  const hasGrown = known !== undefined && Math.max(progress.value?.size ?? 0, shown!.size) > known.indexed
  useEffect(() => {
    if (!shown || !hasGrown) return
    const stop = new AbortController()
    const ask = async () => {
      if (isBehind(shown)) return reload()
      const { total, indexed } = await countEvents(filter, stop.signal).catch(() => known)
      if (stop.signal.aborted) return
      if (shown.total === 0 && total > 0) reload()
      else setNewest({ shown, total, indexed })
    }
    const timer = setTimeout(ask, POLL_MS)
    return () => {
      clearTimeout(timer)
      stop.abort()
    }
  }, [shown, known, hasGrown])
  return shown && known ? Math.max(0, known.total - shown.total) : 0
}

export function useScanned(search: EventSearch) {
  const [pages, setPages] = useState<readonly Scanned[]>([])
  const [hasMixed, setHasMixed] = useState(false)
  const [problem, setProblem] = useState<string>()
  /** The search goes on until it has so many events. */
  const [wanted, setWanted] = useState(SCAN_EVENTS)
  const [stop] = useState(() => new AbortController())
  const reading = useRef(scan(search, stop.signal))
  const [isReading, setReading] = useState(false)
  const events = useMemo(() => latestFirst(pages, search), [pages])
  const reached = pages.at(-1)?.reached
  const isSearching = reached !== 0 && problem === undefined && events.length < wanted
  useEffect(() => () => stop.abort(), [])
  useEffect(() => {
    if (!isSearching || isReading) return
    setReading(true)
    reading.current.next().then(
      ({ value }) => {
        setPages((before) => [...before.filter((page) => page.events.length > 0), value])
        if (value.mixed > 0) setHasMixed(true)
        setReading(false)
      },
      (error) => setProblem(errorMessage(error)),
    )
  }, [isSearching, isReading])
  return {
    events,
    counts: useMemo(() => countScanned(pages, search, tallyOptions()), [pages]),
    hasMixed,
    reached,
    isSearching,
    problem,
    pause: () => setWanted(0),
    more: () => setWanted(events.length + SCAN_EVENTS),
  }
}

function latestFirst(pages: readonly Scanned[], { time = 'recorded' }: EventSearch): ListedEvent[] {
  return pages.flatMap(({ events }) => events).sort((a, b) => b[`${time}Ms`] - a[`${time}Ms`])
}
