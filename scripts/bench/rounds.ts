/** Combines the rounds of a bench. The systems take turns in each round, because a machine's speed changes. */
import { highest, median, P99_CALLS_MIN, round, spread, sum } from './figures.ts'
import type { Figure, Findings } from './result.ts'

export type Ranges = Readonly<Record<string, readonly [lowest: number, highest: number]>>

export interface Summary extends Findings {
  /** Of the figures that several rounds have. */
  readonly ranges: Ranges
}

/** Takes the median of each figure, and each p99 from the calls of all rounds together. */
export function summaryOf(rounds: readonly Findings[]): Summary {
  const figures: Record<string, Figure> = Object.assign({}, ...rounds.map((each) => each.figures))
  const ranges: Record<string, Ranges[string]> = {}
  for (const name of Object.keys(figures)) {
    const values = rounds.map((each) => each.figures[name]).filter(isMeasured)
    if (values.length === 0) continue
    // A median would hide a failure or a peak of a single round.
    if (/(Failed|Changes)$/.test(name)) figures[name] = sum(values)
    else if (name.endsWith('MaxMiB')) figures[name] = highest(values)
    else {
      figures[name] = round(median(values), 3)
      if (values.length > 1) ranges[name] = [Math.min(...values), highest(values)]
    }
  }
  for (const name of new Set(rounds.flatMap(({ latenciesMs = {} }) => Object.keys(latenciesMs)))) {
    const { p99, count } = spread(rounds.flatMap(({ latenciesMs }) => latenciesMs?.[name] ?? []))
    figures[`${name}P99Ms`] = round(p99, 2)
    figures[`${name}Calls`] = count
  }
  const table = {
    title: `Medians of ${rounds.length} rounds`,
    columns: ['figure', 'median', 'lowest', 'highest'],
    rows: Object.entries(ranges).map(([name, range]) => [name, figures[name]!, ...range]),
    note: `The tables above show the first round. A p99 of fewer than ${P99_CALLS_MIN} calls is left out.`,
  }
  return { figures, ranges, tables: table.rows.length === 0 ? [] : [table] }
}

export function isMeasured(figure: Figure | undefined): figure is number {
  return Number.isFinite(figure)
}
