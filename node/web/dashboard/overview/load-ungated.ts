/** Compares the latest deployments of a period with the decisions of gates, in a bounded number of requests. */
import type { EventFilter } from '../../../api/event-filter.ts'
import { DECISION_TYPES } from '../../../features/gate/recorded-decision.ts'
import { relianceOf } from '../../../history/declarations/exceptions.ts'
import { access } from '../ledger/access.ts'
import { chunksOf, listEvents } from '../ledger/events.ts'
import { updateFilters } from '../releases/load-exceptions.ts'
import { isVersioned, type ReleaseEvent, releaseEvent } from '../releases/release.ts'
import { patiently } from '../search/finding.ts'
import { COUNTED } from './summary.ts'
import { isLive, type Ungated, ungatedAmong } from './ungated.ts'

const LIST_MAX = 100
const PAGES_MAX = 5
const FILTERS_MAX = 10

export interface GateCheck {
  /** The latest first. */
  readonly ungated: readonly Ungated[]
  /** Whether any gate has recorded a decision in this ledger. */
  readonly hasGate: boolean
}

export async function loadUngated(period: EventFilter, signal: AbortSignal): Promise<GateCheck> {
  const none = { ungated: [], hasGate: false }
  // Such a reader may see a deployment, but not its decision.
  if (access.value?.scope) return none
  const list = (filter: EventFilter, limit: number, cursor?: string) =>
    patiently(() => listEvents(filter, { limit, cursor, signal }))
  const { events } = await list({ ...period, ...COUNTED.deployments.filter }, LIST_MAX)
  const deployments = events.map(releaseEvent).filter(isLive)
  if (deployments.length === 0) return none

  const found = new Map<string, ReleaseEvent>()
  const find = async (filter: EventFilter, limit = LIST_MAX, pages = PAGES_MAX) => {
    let cursor: string | undefined
    do {
      const page = await list({ type: DECISION_TYPES, ...filter }, limit, cursor)
      for (const listed of page.events) found.set(listed.key, releaseEvent(listed))
      cursor = page.next
    } while (cursor !== undefined && --pages > 0)
  }
  const unnamed = deployments.filter(({ subject }) => !isVersioned(subject))
  await Promise.all([
    ...chunksOf(deployments.map(({ subject }) => subject)).map((subject) => find({ subject })),
    ...chunksOf(unnamed.flatMap(({ commit }) => commit ?? [])).map((commit) => find({ commit })),
    // The index knows no artifacts, so those are looked for among the latest decisions.
    find({}, unnamed.length > 0 ? LIST_MAX : 1, 1),
  ])
  const reliance = relianceOf([...found.values()].map(({ facts }) => facts?.reliance))
  await Promise.all(
    updateFilters(reliance)
      .slice(0, FILTERS_MAX)
      .map((filter) => find(filter)),
  )
  return { ungated: ungatedAmong(deployments, [...found.values()]), hasGate: found.size > 0 }
}
