/** Did every required source keep reporting? The answer rests on the times of events, not on alerts. */
import { type Obligation, type Silence, silencesOf } from '../../../history/model/silences.ts'
import { counted } from '../../../platform/text.ts'
import { type Item, timeCell } from '../populations/population.ts'
import { type Answer, type Asked, gapOf, tableOf } from './answer.ts'
import { minuteOf, spanOf } from './times.ts'

export interface SourceTimes {
  readonly obligation: Obligation
  /** When its events were recorded, in ascending order. None is missing from `knownFromMs` on. */
  readonly times: Float64Array
  readonly knownFromMs: number
}

interface Required {
  readonly obligation: Obligation
  /** The part of the period in which it had to report. */
  readonly fromMs: number
  readonly toMs: number
  /** Its last event before `toMs`, if one has come since it was declared. */
  readonly lastMs: number | undefined
  readonly silences: readonly Silence[]
}

const COLUMNS = ['from', 'until', 'duration_seconds', 'allowed_seconds', 'declaration_entry']
const ENDS = {
  event: '',
  declaration: ', when it was no longer required',
  open: ', and still silent',
} as const

export function silences(asked: Asked, reported: readonly SourceTimes[]): Answer {
  const sources = requiredIn(asked, reported)
  if (sources.length === 0) {
    const text = `No source was required to report in this period, so one that has stopped would go unnoticed. Admins declare sources in the alert rules.${asked.prunedNote('declaration')}`
    return gapOf('no required source declared', text)
  }
  const all = sources
    .flatMap(({ obligation, silences }) => silences.map((silence) => ({ ...silence, obligation })))
    .sort((a, b) => lengthOf(b) - lengthOf(a))
  const total = counted(namesIn(sources), 'required source')
  const waiting = sources.filter(isWaiting).length
  const [longest] = all
  const finding = longest
    ? `${counted(all.length, 'silence')} over the limit; the longest: ${longest.obligation.name}, ${durationOf(longest)}`
    : `no silence over the limit for ${total}`
  const partial = namesIn(
    sources.filter(({ fromMs, toMs }) => fromMs > asked.period.fromMs || toMs < asked.endMs),
  )
  const short = [
    finding,
    partial > 0 && `${partial} required for only part of the period`,
    waiting > 0 && `${waiting} without an event, but not yet due`,
  ]
    .filter(Boolean)
    .join('; ')
  const rows = all.map((each) => [
    each.obligation.name,
    minuteOf(each.fromMs),
    minuteOf(each.toMs) + ENDS[each.ends],
    durationOf(each),
    spanOf(each.maxMs),
  ])
  const declared = sources.map(({ obligation, fromMs, toMs, lastMs }) => [
    obligation.name,
    minuteOf(fromMs),
    minuteOf(toMs),
    obligation.limits
      .filter((limit, i, limits) => limit.fromMs < toMs && (limits[i + 1]?.fromMs ?? toMs) > fromMs)
      .map(({ maxMs }) => spanOf(maxMs))
      .join(', then '),
    lastMs === undefined ? 'none' : minuteOf(lastMs),
  ])
  return {
    found: longest ? 'exceptions' : waiting === sources.length ? 'gap' : 'evidence',
    short,
    text: `The ledger shows ${short}. Any event under a source's name ends its silence, whoever has sent it.${asked.prunedNote('declaration')}`,
    plots: [],
    tables: [
      ...(longest
        ? [tableOf('Exceptions', ['Source', 'Silent from (UTC)', 'Until (UTC)', 'Duration', 'Allowed'], rows)]
        : []),
      tableOf(
        'Required sources',
        ['Source', 'From (UTC)', 'Until (UTC)', 'Allowed silence', 'Last event (UTC)'],
        declared,
      ),
    ],
    cited: [],
    population: { columns: COLUMNS, items: sources.flatMap(itemsOf) },
  }
}

function requiredIn({ period, endMs }: Asked, reported: readonly SourceTimes[]): Required[] {
  return reported
    .map(({ obligation, times, knownFromMs }): Required => {
      const toMs = Math.min(obligation.toMs, endMs)
      return {
        ...{ obligation, fromMs: Math.max(obligation.fromMs, period.fromMs), toMs },
        lastMs: times.findLast((ms) => ms < toMs && ms >= Math.max(obligation.fromMs, knownFromMs)),
        silences: silencesOf(obligation, times, { fromMs: period.fromMs, toMs: endMs }, knownFromMs),
      }
    })
    .filter(({ fromMs, toMs }) => fromMs < toMs)
}

const namesIn = (sources: readonly Required[]): number =>
  new Set(sources.map(({ obligation }) => obligation.name)).size
const isWaiting = ({ lastMs, silences }: Required): boolean => lastMs === undefined && silences.length === 0
const lengthOf = ({ fromMs, toMs }: Silence): number => toMs - fromMs

function durationOf(silence: Silence): string {
  return `${silence.begins === 'unknown' || silence.ends === 'open' ? 'at least ' : ''}${spanOf(lengthOf(silence))}`
}

/** Its silences, or the source itself if it has none. */
function itemsOf(required: Required): Item[] {
  const { source, type, limits } = required.obligation
  const cellsOf = (
    { fromMs, toMs }: Required | Silence,
    { maxMs, index }: Pick<Silence, 'maxMs' | 'index'>,
  ) => ({
    ...{ source, type, from: timeCell(fromMs), until: timeCell(toMs) },
    ...{ allowed_seconds: Math.round(maxMs / 1_000), declaration_entry: index },
  })
  if (required.silences.length === 0) {
    const limit = limits.findLast(({ fromMs }) => fromMs < required.toMs)!
    const result = isWaiting(required) ? 'not yet due' : 'no exception'
    return [{ of: `source-${limits[0]!.index}`, result, cells: cellsOf(required, limit) }]
  }
  return required.silences.map((silence) => ({
    of: `silence-${timeCell(silence.fromMs)}`,
    result: 'exception',
    reason: `no event for ${durationOf(silence)}`,
    cells: { ...cellsOf(silence, silence), duration_seconds: Math.round(lengthOf(silence) / 1_000) },
  }))
}
