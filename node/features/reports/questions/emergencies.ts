/** Was each emergency release approved within the time that its gate has recorded? */
import { EMERGENCY, EMERGENCY_APPROVED, type EmergencyRelease } from '../../../capture/exception-facts.ts'
import { type EmergencyState, emergencyIn, emergencyState } from '../../../history/model/exceptions.ts'
import type { RecordedEvent } from '../../../history/recorded-event.ts'
import { counted } from '../../../platform/text.ts'
import { eventsOf, type Item, timeCell } from '../populations/population.ts'
import { type Answer, type Asked, NOTHING_RECORDED, tableOf } from './answer.ts'
import { newestMs } from './coverage.ts'
import { minuteOf, spanOf } from './times.ts'

interface Released extends Omit<EmergencyRelease, 'approval'>, EmergencyState {
  readonly event: RecordedEvent
}

const COLUMNS = ['released_because', 'due', 'state', 'approved', 'approved_by', 'approval_entry']
const HEAD = ['Recorded (UTC)', 'Subject', 'Released by', 'Reason', 'Approval', 'Entry']
const RESULTS = { overdue: 'exception', pending: 'not yet due', approved: 'no exception' } as const

export function emergencies(asked: Asked): Answer {
  const { period, history } = asked
  const approvals = history.filter(({ type }) => type === EMERGENCY_APPROVED)
  const all = history.flatMap((event): Released[] => {
    const emergency = emergencyIn(event)
    if (!emergency || event.recordedMs >= period.toMs) return []
    const found = emergencyState(emergency, approvals, newestMs(period))
    // One that nobody may approve would otherwise stay in every report.
    const settledMs = emergency.approvedBy.length === 0 ? 0 : (found.approval?.recordedMs ?? Infinity)
    if (Math.max(emergency.dueMs, settledMs) < period.fromMs) return []
    const { approval: _, ...terms } = emergency
    return [{ event, ...terms, ...found }]
  })
  if (all.length === 0 && period.log.entries === 0) return NOTHING_RECORDED
  const { overdue = [], pending = [], approved = [] } = Object.groupBy(all, ({ state }) => state)
  const total = counted(all.length, 'emergency release')
  const share =
    overdue.length > 0
      ? `${overdue.length} of ${total} not approved in time`
      : `${approved.length} of ${total} approved in time`
  const short =
    all.length === 0
      ? 'no emergency release'
      : `${share}${pending.length > 0 ? `; ${pending.length} not yet due` : ''}`
  const rows = [...overdue, ...pending, ...approved].map((each) => [
    minuteOf(each.event.recordedMs),
    each.subject,
    each.releasedBy,
    each.reason,
    approvalText(each),
    each.event,
  ])
  const items = all.map(itemOf)
  const terms =
    ' The gate records the deadline and who may approve. An approval by whoever has released or written the change does not count.'
  return {
    found:
      overdue.length > 0 ? 'exceptions' : pending.length > 0 && approved.length === 0 ? 'gap' : 'evidence',
    short,
    text: `In this period, the ledger has ${short}.${all.length > 0 ? terms : ''}${asked.prunedNote('release')}`,
    plots: [],
    tables: rows.length > 0 ? [tableOf('Emergency releases', HEAD, rows)] : [],
    cited: items.flatMap(eventsOf),
    population: { columns: COLUMNS, items, types: [EMERGENCY, EMERGENCY_APPROVED] },
  }
}

function approvalText({ event, state, approval, dueMs }: Released): string {
  if (!approval)
    return `${state === 'pending' ? 'due' : 'no approval that counts, due'} by ${minuteOf(dueMs)} UTC`
  const { reporter, recordedMs } = approval
  return state === 'approved'
    ? `approved by ${reporter} after ${spanOf(recordedMs - event.recordedMs)}`
    : `approved by ${reporter}, but ${spanOf(recordedMs - dueMs)} late`
}

function itemOf(released: Released): Item {
  const { event, state, approval, reason, dueMs } = released
  return {
    of: event,
    result: RESULTS[state],
    reason: approvalText(released),
    related: approval ? [approval] : [],
    cells: {
      released_because: reason,
      due: timeCell(dueMs),
      state,
      approved: timeCell(approval?.recordedMs),
      approved_by: approval?.reporter,
      approval_entry: approval?.index,
    },
  }
}
