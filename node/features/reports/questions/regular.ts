/** Does it happen often enough? Such as: a scan every week. */
import type { EvidenceItem } from '../../../history/groups.ts'
import type { Ask } from '../controls/control-map.ts'
import { type Item, type Population, timeCell } from '../populations/population.ts'
import { type Answer, type Asked, reportersOf, tableOf } from './answer.ts'
import { minuteOf, spanOf } from './times.ts'

const DAY = 86_400_000

export function regular({ events: name, everyDays }: Ask<'regular'>, asked: Asked): Answer {
  const { fromMs, toMs, foundedMs, readToMs } = asked.period
  const around = asked.around(name).filter(({ result }) => result === 'success')
  const events = around.filter(({ recordedMs }) => recordedMs >= fromMs && recordedMs < toMs)
  const tried = asked.around(name).filter((event) => asked.isDuring(event))
  if (events.length === 0) {
    const attempts = asked.during(name).length
    if (attempts === 0) return asked.gap(name)
    const text = `The ledger has ${asked.counted(attempts, name)} in this period, and none of them is known to have succeeded.`
    return { ...asked.gap(name), short: 'none succeeded', text, population: populationOf(tried) }
  }
  const before =
    around.findLast(({ recordedMs }) => recordedMs < fromMs)?.recordedMs ?? Math.max(fromMs, foundedMs)
  const after = around.find(({ recordedMs }) => recordedMs >= toMs)?.recordedMs ?? Math.min(toMs, readToMs)
  const times = [before, ...events.map(({ recordedMs }) => recordedMs), after]
  const pauses = times.slice(1).map((to, i) => ({ from: times[i]!, to, ms: to - times[i]! }))
  // A daily task is not done at the same hour each day.
  const long = pauses.filter(({ from, to, ms }) => ms > everyDays * DAY && daysBetween(from, to) > everyDays)
  const longest = spanOf(Math.max(...pauses.map(({ ms }) => ms)))
  const wanted = spanOf(everyDays * DAY)
  const expected = everyDays === 1 ? 'each day' : `every ${everyDays} days`
  const covered = spanOf(after - before)
  if (after - before < everyDays * DAY) {
    const text = `The ledger has ${asked.counted(events.length, name)}, but it covers only ${covered} of the period. That is too short to tell whether there is one ${expected}.`
    return {
      ...asked.gap(name),
      short: `too early to tell: only ${covered} of history, ${wanted} needed`,
      text,
      population: populationOf(tried),
    }
  }
  const rows = long.map(({ from, to, ms }) => [minuteOf(from), minuteOf(to), spanOf(ms)])
  const intervals = long.map(
    ({ from, to, ms }): Item => ({
      of: `interval-${timeCell(from)}`,
      result: 'exception',
      reason: `no ${name} for ${spanOf(ms)}, from ${minuteOf(from)} to ${minuteOf(to)} UTC`,
    }),
  )
  return {
    found: long.length > 0 ? 'exceptions' : 'evidence',
    short: long.length > 0 ? `no: ${longest} without one` : `yes: at most ${longest} without one`,
    text:
      `The ledger has ${asked.counted(events.length, name)} in this period. The longest interval without one was ` +
      `${longest}. One is expected ${expected} (UTC). ${reportersOf(events)}`,
    plots: [asked.plot(name, [{ name: '', events }])],
    tables:
      long.length > 0
        ? [tableOf(`Intervals longer than ${wanted}`, ['From (UTC)', 'To (UTC)', 'Duration'], rows)]
        : [],
    cited: events,
    population: populationOf(tried, intervals),
  }
}

function populationOf(events: readonly EvidenceItem[], intervals: readonly Item[] = []): Population {
  const items = events.map(
    (event): Item => ({
      of: event,
      ...(event.result === 'success'
        ? { result: 'no exception' }
        : { result: 'not counted', reason: 'it is not known to have succeeded' }),
      cells: { outcome: event.result },
    }),
  )
  return { columns: ['outcome'], items: [...items, ...intervals] }
}

/** From the day before the moment `from`, which may be midnight, to that of `to`. */
function daysBetween(from: number, to: number): number {
  return Math.floor(to / DAY) - Math.floor((from - 1) / DAY)
}
