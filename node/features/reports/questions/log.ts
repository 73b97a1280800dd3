/** Is the ledger itself unbroken, and has it convicted one of its own nodes? */
import { EVIDENCE_EVENT_TYPE } from '../../../../src/ledger/evidence-event.ts'
import { counted } from '../../../platform/text.ts'
import type { Item } from '../populations/population.ts'
import { type Answer, type Asked, NOTHING_RECORDED, tableOf } from './answer.ts'
import { coveredSteps } from './coverage.ts'
import { dayOf, minuteOf, spanOf } from './times.ts'

export function log(asked: Asked): Answer {
  const { fromMs, toMs, foundedMs, readToMs, events, log } = asked.period
  const { blocks, entries, sealed, firstBlock, lastBlock } = log
  if (entries === 0) return NOTHING_RECORDED
  const steps = coveredSteps(asked.period)
  const values = steps.labels.map(() => 0)
  for (const { ms, events } of sealed) values[steps.of(ms)!]! += events
  const quiet = Math.max(
    sealed[0]!.ms - Math.max(fromMs, foundedMs),
    log.pauseMs,
    Math.min(toMs, readToMs) - log.lastMs,
  )
  const convicted = events.filter(
    ({ type, recordedMs }) => type === EVIDENCE_EVENT_TYPE && recordedMs >= fromMs && recordedMs < toMs,
  )
  const verified = `${log.events.toLocaleString('en')} ${log.events === 1 ? 'event' : 'events'} verified`
  const liars = new Set(convicted.map(({ subject }) => subject)).size
  const equivocation = liars > 0 ? `, but ${counted(liars, 'node')} equivocated` : ''
  const days = [...Map.groupBy(sealed, ({ ms }) => dayOf(ms))].map(
    ([day, minutes]): Item => ({
      of: `day-${day}`,
      result: 'no exception',
      cells: { events: minutes.reduce((sum, { events }) => sum + events, 0) },
    }),
  )
  const proofs = convicted.map((of): Item => ({ of, result: 'exception', reason: 'the node equivocated' }))
  return {
    found: convicted.length > 0 ? 'exceptions' : 'evidence',
    short: `${asked.period.hasUnjustifiedGap ? 'entries are missing' : 'intact'}: ${verified}${equivocation}`,
    text:
      `The ${blocks.toLocaleString('en')} blocks from ${firstBlock} to ${lastBlock} form an unbroken chain. ` +
      `They contain ${log.events.toLocaleString('en')} events in ${entries.toLocaleString('en')} signed entries. ` +
      `The longest interval without an entry was ${spanOf(quiet)}.`,
    plots: [
      {
        title: `Events recorded per ${steps.name}`,
        unit: 'events',
        axis: 'UTC',
        bars: steps.labels,
        series: [{ name: '', values }],
      },
    ],
    tables:
      convicted.length === 0
        ? []
        : [
            tableOf(
              'Equivocation: nodes that signed two contradicting statements',
              ['Recorded (UTC)', 'Node', 'Reported by', 'Entry'],
              convicted.map((event) => [minuteOf(event.recordedMs), event.subject, event.reporter, event]),
            ),
          ],
    cited: convicted,
    population: { columns: ['events'], items: [...days, ...proofs] },
  }
}
