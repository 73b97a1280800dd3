/** Asks the node for what changes the state of gate exceptions and emergency releases: later events, and the ledger's time. */
import type { EventFilter } from '../../../api/event-filter.ts'
import { EMERGENCY_APPROVED, type Reliance, VEX, WITHDRAWN } from '../../../capture/exception-facts.ts'
import { chunksOf } from '../ledger/events.ts'
import { call } from '../ledger/rpc.ts'
import { patiently } from '../search/finding.ts'

export interface LedgerState {
  /** The time of the newest final block, in ms since 1970. */
  readonly timeMs: number
  /** How many events of the ledger can withdraw or approve something. */
  readonly updates: number
}

export async function loadLedgerState(signal: AbortSignal): Promise<LedgerState> {
  const { time } = await patiently(() => call('checkpoint.get', {}, { signal }))
  const type = [WITHDRAWN, EMERGENCY_APPROVED, VEX]
  const { total } = await patiently(() => call('event.count', { type }, { signal }))
  return { timeMs: Date.parse(time), updates: total }
}

/** The filters that find its withdrawals and approvals. */
export function updateFilters({ exceptions = [], emergencies = [] }: Reliance): EventFilter[] {
  if (exceptions.length + emergencies.length === 0) return []
  const subjects = chunksOf(emergencies.map(({ subject }) => subject))
  return [
    ...subjects.map((subject) => ({ type: [EMERGENCY_APPROVED], subject })),
    // A withdrawal may spell the subject in another way than its grant.
    { type: [WITHDRAWN] },
    // A VEX document names its products itself, whatever the subject of its event.
    ...(exceptions.some(({ isVex }) => isVex) ? [{ type: [VEX] }] : []),
  ]
}
