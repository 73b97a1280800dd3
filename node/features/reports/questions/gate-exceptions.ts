/** Which gate exceptions were in force, and which releases have passed by one? */
import { type GateException, GRANTED, WITHDRAWN } from '../../../capture/exception-facts.ts'
import { type ExceptionState, exceptionState, exceptionsIn } from '../../../history/model/exceptions.ts'
import type { RecordedEvent } from '../../../history/recorded-event.ts'
import { counted } from '../../../platform/text.ts'
import { type Item, timeCell } from '../populations/population.ts'
import { type Answer, type Asked, NOTHING_RECORDED, someOf, type Table, tableOf } from './answer.ts'
import { ADMITTING, WARNED } from './reliance.ts'
import { minuteOf } from './times.ts'

interface Granted {
  readonly exception: GateException
  /** The grant or the VEX statement. If that is not in the ledger any more, the first decision that cites it. */
  readonly event: RecordedEvent
  /** The decisions of the period that have relied on it. */
  readonly uses: RecordedEvent[]
}

const COLUMNS = [
  'covers',
  'granted_by',
  'granted_because',
  'granted_until',
  'state',
  'withdrawn',
  'withdrawn_by',
  'uses',
  'used_for',
  'first_use_entry',
]
const HEAD = ['Subject', 'Covers', 'Granted by', 'Reason', 'State (UTC)', 'Used for', 'Entry']

export function gateExceptions(asked: Asked): Answer {
  const { events, fromMs, log } = asked.period
  const decisions = events.filter((event) => asked.isDuring(event) && ADMITTING.includes(event.type))
  const withdrawals = asked.history.filter(({ facts }) => facts?.withdrawals)
  const all = grantedIn(asked, decisions)
    .map((each) => ({ ...each, ...exceptionState(each.exception, withdrawals, asked.endMs - 1) }))
    .filter(({ event, endMs, uses }) => endMs > fromMs || uses.length > 0 || asked.isDuring(event))
  if (all.length === 0 && log.entries === 0) return NOTHING_RECORDED
  const used = all.filter(({ uses }) => uses.length > 0)
  const warned = decisions.filter(({ type }) => type === WARNED)
  const short = [
    all.length === 0
      ? 'no gate exception'
      : `${counted(all.length, 'gate exception')}, ${used.length || 'none'} used`,
    decisions.length === 0 && 'no release passed a gate',
    warned.length > 0 &&
      `${counted(warned.length, 'refusal')} not enforced in warning mode: ${someOf(warned.map(({ subject }) => subject))}`,
  ]
    .filter(Boolean)
    .join('; ')
  const notes = [
    all.length > 0 && ' The state is that at the end of the period.',
    all.length > used.length &&
      ' A report has no gate rules, so it cannot tell whether a gate would accept an unused one.',
    asked.prunedNote('grant'),
  ]
  const rows = [...new Set([...used, ...all])].map(({ exception, event, state, endMs, uses }) => [
    exception.subject,
    coverOf(exception),
    granterOf(exception, event),
    exception.reason,
    `${state === 'active' ? 'active until' : state} ${minuteOf(endMs)}`,
    someOf(uses.map(({ subject }) => subject)) || 'not used',
    event,
  ])
  const items = [
    ...all.map(itemOf),
    ...warned.map(
      (of): Item => ({
        of,
        result: 'exception',
        reason: 'the gate would have refused it, but its rules only warn',
      }),
    ),
  ]
  return {
    found: used.length > 0 || warned.length > 0 ? 'exceptions' : 'evidence',
    short,
    text: `In this period, the ledger has ${short}.${notes.filter(Boolean).join('')}`,
    plots: [],
    tables: [tableOf('Gate exceptions', HEAD, rows), warnings(warned)].filter(
      (table) => table.rows.length > 0,
    ),
    cited: [...all.map(({ event }) => event), ...items.flatMap(({ related = [] }) => related), ...warned],
    population: { columns: COLUMNS, items, types: [GRANTED, WITHDRAWN, WARNED] },
  }
}

function warnings(warned: readonly RecordedEvent[]): Table {
  const rows = [...Map.groupBy(warned, ({ subject }) => subject)].map(([subject, all]) => {
    const last = all.at(-1)!
    return [subject, all.length.toLocaleString('en'), minuteOf(last.recordedMs), last]
  })
  return tableOf('Not enforced in warning mode', ['Subject', 'Count', 'Last (UTC)', 'Last entry'], rows)
}

/** All grants until the end of the period. A VEX statement has no end of its own, so only a decision makes it an exception. */
function grantedIn({ history, period }: Asked, decisions: readonly RecordedEvent[]): Granted[] {
  const keyOf = ({ entry, subject, evidence, phase, finding }: GateException) =>
    JSON.stringify([entry, subject, evidence, phase, finding])
  const grants = history.filter(({ facts, recordedMs }) => facts?.grants && recordedMs < period.toMs)
  const all = grants.flatMap((event) =>
    exceptionsIn(event).map((exception): Granted => ({ exception, event, uses: [] })),
  )
  const byKey = Map.groupBy(all, ({ exception }) => keyOf(exception))
  for (const decision of decisions) {
    for (const exception of decision.facts?.reliance?.exceptions ?? []) {
      const key = keyOf(exception)
      if (!byKey.has(key)) {
        const statement = exception.isVex && grants.find(({ index }) => index === exception.entry)
        const cited: Granted = { exception, event: statement ?? decision, uses: [] }
        all.push(cited)
        byKey.set(key, [cited])
      }
      for (const { uses } of byKey.get(key)!) uses.push(decision)
    }
  }
  return all.sort((a, b) => a.event.index - b.event.index)
}

function coverOf({ finding, evidence, phase, isVex }: GateException): string {
  const note = isVex ? 'VEX' : phase
  return `${finding ?? evidence ?? 'not named'}${note === undefined ? '' : ` (${note})`}`
}

function granterOf(
  { entry, grantedBy }: GateException,
  { index, reporter, namedActor = reporter }: RecordedEvent,
): string {
  if (index !== entry) return `${grantedBy}, according to ${reporter}`
  return namedActor === reporter ? reporter : `${reporter} (${namedActor})`
}

function itemOf({ exception, event, uses, state, withdrawal }: Granted & ExceptionState): Item {
  const releases = [...new Set(uses.map(({ subject }) => subject))]
  return {
    of: event,
    result: uses.length > 0 ? 'exception' : 'no exception',
    reason: uses.length > 0 ? 'a release has passed by it' : 'no release of the period has passed by it',
    related: [uses[0], withdrawal].filter((each) => each !== undefined),
    cells: {
      subject: exception.subject,
      covers: coverOf(exception),
      granted_by: granterOf(exception, event),
      granted_because: exception.reason,
      granted_until: timeCell(exception.endMs),
      state,
      withdrawn: timeCell(withdrawal?.recordedMs),
      withdrawn_by: withdrawal?.reporter,
      uses: releases.length,
      used_for: releases.join(' '),
      first_use_entry: uses[0]?.index,
    },
  }
}
