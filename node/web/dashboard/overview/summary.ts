/** The counts of the Overview. They are the node's claim: no proof covers a count. */
import type { EventFilter } from '../../../api/event-filter.ts'
import type { LedgerReader } from '../../../client/reader-types.ts'
import { SNAPSHOT } from '../../../history/model/running.ts'

type Call = LedgerReader['call']

const MINUTE_MS = 60_000
const DAY_MS = 86_400_000

/** By their name in the address, which is also the value of `since:` in a search. */
export const PERIODS = {
  '24h': { label: '24 hours', ms: DAY_MS },
  '7d': { label: '7 days', ms: 7 * DAY_MS },
  '30d': { label: '30 days', ms: 30 * DAY_MS },
  all: { label: 'All time', ms: undefined },
} as const
export type Period = keyof typeof PERIODS

/** What the tiles count, as a filter for the node and as a search for the Explorer. */
export const COUNTED = {
  deployments: {
    filter: { kind: 'deployment', outcome: 'success' },
    search: 'kind:deployment outcome:success',
  },
  failures: { filter: { outcome: 'failure' }, search: 'outcome:failure' },
  refusals: { filter: { type: 'gate.refused' }, search: 'type:gate.refused' },
} as const

/** If the ledger does not grow, the counts are loaded again after so many refreshes. */
const IDLE_TICKS = 6
/** Events in the list of recent activity. */
export const ACTIVITY_SHOWN = 10
const SOURCES_SHOWN = 7
const BARS = 48
/** Each step narrows the range by up to `BARS` times, so three lead from a month to seconds. */
const ZOOMS_MAX = 3

export type Summary = Awaited<ReturnType<typeof loadSummary>>

/** Changes when the counts must be loaded again. */
export const summaryVersion = (size: number | undefined, tick: number): string =>
  `${size} ${Math.floor(tick / IDLE_TICKS)}`

/** Without a period, it is the last week if that has events, and all time otherwise. */
export async function loadSummary(call: Call, chosen: Period | undefined, signal: AbortSignal) {
  const first = await loadPeriod(call, chosen ?? '7d', signal)
  return chosen === undefined && first.events.total === 0 ? loadPeriod(call, 'all', signal) : first
}

async function loadPeriod(call: Call, period: Period, signal: AbortSignal) {
  const { ms } = PERIODS[period]
  // In whole minutes, so that all pages make the same calls, and the node computes each result once.
  const nowMs = Math.floor(Date.now() / MINUTE_MS) * MINUTE_MS
  const filter: EventFilter = {
    time: 'happened',
    ...(ms && { from: new Date(nowMs - ms).toISOString() }),
  }
  const total = async (own: EventFilter) =>
    (await call('event.count', { ...filter, ...own }, { signal })).total
  const [events, deployments, failures, refusals, findings, snapshots] = await Promise.all([
    countFitted(call, filter, signal),
    call('event.count', { ...filter, ...COUNTED.deployments.filter, facets: ['kind'] }, { signal }),
    total(COUNTED.failures.filter),
    total(COUNTED.refusals.filter),
    call('event.count', { openCritical: true }, { signal }),
    call('event.count', { type: [SNAPSHOT] }, { signal }),
  ])
  return {
    period,
    filter,
    events,
    deployments: deployments.total,
    lastDeployedMs: deployments.facets.kind?.values[0]?.lastMs,
    failures,
    refusals,
    critical: findings.critical,
    snapshots: snapshots.total,
  }
}

/** The number of bars before the first one that has events. */
export function leadingEmpty(series: readonly { readonly counts: readonly number[] }[]): number {
  return Math.max(0, series[0]?.counts.findIndex((_, i) => series.some(({ counts }) => counts[i])) ?? 0)
}

/** Counts the events over time. If they fill only the end of the period, the histogram covers only that. */
async function countFitted(call: Call, filter: EventFilter, signal: AbortSignal) {
  const over = { by: 'phase', buckets: BARS, offsetMinutes: -new Date().getTimezoneOffset() } as const
  const facets = { facets: ['source' as const], facetLimit: SOURCES_SHOWN }
  const counted = await call('event.count', { ...filter, ...facets, histogram: over }, { signal })
  let { histogram } = counted
  for (let zooms = 0; histogram && counted.total > 0 && zooms < ZOOMS_MAX; zooms++) {
    const { fromMs, stepMs, series } = histogram
    const empty = leadingEmpty(series)
    if (empty <= (series[0]?.counts.length ?? 0) / 4) break
    const from = new Date(fromMs + empty * stepMs).toISOString()
    histogram = (await call('event.count', { ...filter, from, histogram: over }, { signal })).histogram
  }
  return { ...counted, histogram }
}
