/** What every kind of question gets, and what it returns. Pure functions, so that the same entries give the same report. */

import { commitsOf } from '../../../history/commits.ts'
import { type EvidenceItem, evidenceIn, type Group, itemsOf } from '../../../history/groups.ts'
import { isOfChain, Records } from '../../../history/model/records.ts'
import type { Period } from '../../../history/read-period.ts'
import type { RecordedEvent } from '../../../history/recorded-event.ts'
import type { ControlMap } from '../controls/control-map.ts'
import { EMPTY, type Population } from '../populations/population.ts'
import { coveredSteps, newestMs } from './coverage.ts'
import { countIn, minuteOf } from './times.ts'

export interface Answer {
  /**
   * - `evidence`: there are entries, and nothing speaks against them.
   * - `exceptions`: there are entries, and some of them need an explanation.
   * - `gap`: no entry answers the question.
   */
  readonly found: 'evidence' | 'exceptions' | 'gap'
  /** A few words for the summary, such as "2 of 14 deployments lack an approval". */
  readonly short: string
  readonly text: string
  readonly plots: readonly Plot[]
  readonly tables: readonly Table[]
  /** The events on which the answer rests, the most important ones first. */
  readonly cited: readonly RecordedEvent[]
  readonly population: Population
  /** Of a gap: the group or the type of the events that are missing. */
  readonly lacks?: string
}

/** The results in words. */
export const FOUND: Readonly<Record<Answer['found'], string>> = {
  evidence: 'Evidence',
  exceptions: 'Exceptions',
  gap: 'No evidence',
}

/** Bars over time or over named steps. */
export interface Plot {
  readonly title: string
  /** What is counted. */
  readonly unit: string
  readonly bars: readonly string[]
  readonly axis: string
  readonly series: readonly {
    readonly name: string
    readonly values: readonly number[]
    readonly isBad?: true
  }[]
}

export interface Table {
  readonly title: string
  readonly head: readonly string[]
  /** An event is shown as the place of its entry. */
  readonly rows: readonly (readonly (string | RecordedEvent)[])[]
  /** Rows that were left out. */
  readonly more: number
}

/** Rows of a table in the report. Nobody reads more on paper. */
const ROWS_MAX = 20

export function tableOf(title: string, head: readonly string[], rows: Table['rows']): Table {
  return { title, head, rows: rows.slice(0, ROWS_MAX), more: Math.max(0, rows.length - ROWS_MAX) }
}

export function gapOf(short: string, text: string): Answer {
  return { found: 'gap', short, text, plots: [], tables: [], cited: [], population: EMPTY }
}

export const NOTHING_RECORDED = gapOf(
  'no events recorded',
  'Nothing was recorded in this period, so the ledger gives no evidence for it.',
)

export class Asked {
  readonly period: Period
  readonly #map: ControlMap
  readonly #records = new Map<string, Records>()
  readonly #items = new Map<string, readonly EvidenceItem[]>()

  constructor(period: Period, map: ControlMap) {
    this.period = period
    this.#map = map
  }

  /** All events that were read, in the order of the ledger. */
  get history(): readonly RecordedEvent[] {
    return (this.period.history ?? this.period).events
  }

  /** The end of the period, or of the ledger if that comes first. */
  get endMs(): number {
    return Math.min(this.period.toMs, newestMs(this.period) + 1)
  }

  isDuring({ recordedMs }: RecordedEvent): boolean {
    return recordedMs >= this.period.fromMs && recordedMs < this.period.toMs
  }

  /** For what stays in force however old it is. Empty, or a sentence with a space before it. */
  prunedNote(what: string): string {
    const ms = this.period.prunedToMs ?? this.period.history?.prunedToMs
    return ms === undefined
      ? ''
      : ` A ${what} from before ${minuteOf(ms)} UTC would be missing, because entries of that time were pruned.`
  }

  /** What has happened in the period, successfully or not. Of several events about one occurrence, the first has the last outcome. */
  during(name: string): readonly EvidenceItem[] {
    const { fromMs, toMs } = this.period
    const once = new Map<unknown, EvidenceItem>()
    for (const item of this.around(name)) {
      if (!item.hasHappened) continue
      const key =
        item.occurrence === undefined ? item : JSON.stringify([item.reporter, item.source, item.occurrence])
      const first = once.get(key)
      once.set(key, first ? { ...first, result: item.result } : item)
    }
    return [...once.values()].filter(({ recordedMs }) => recordedMs >= fromMs && recordedMs < toMs)
  }

  /** The events of a group, also those that were read before and after the period. */
  around(name: string): readonly EvidenceItem[] {
    const items =
      this.#items.get(name) ??
      evidenceIn(this.period.events, this.group(name)).filter(({ isOnlyAgainst }) => !isOnlyAgainst)
    this.#items.set(name, items)
    return items
  }

  /** The events of a group in all that was read of the ledger. */
  ever(name: string): readonly EvidenceItem[] {
    return evidenceIn(this.history, this.group(name))
  }

  /** The release model, with the evidence of these groups. Other events would only slow it down: one commit may have thousands. */
  records(...names: readonly (string | undefined)[]): Records {
    const key = JSON.stringify(names)
    const known = this.#records.get(key)
    if (known) return known
    const { events, prunedToMs } = this.period.history ?? this.period
    const groups = names.flatMap((name) => (name === undefined ? [] : this.group(name)))
    const isNeeded = (event: RecordedEvent) =>
      isOfChain(event) || groups.some((group) => itemsOf(event, group).length > 0)
    const records = new Records(events.filter(isNeeded), this.group('merged change'))
    for (const event of events) for (const commit of commitsOf(event)) records.commits.add(commit)
    records.prunedToMs = prunedToMs
    this.#records.set(key, records)
    return records
  }

  get groups(): ReadonlyMap<string, Group> {
    return this.#map.groups
  }

  group(name: string): Group {
    return this.#map.groups.get(name)!
  }

  many(name: string): string {
    return this.#map.groups.get(name)!.plural ?? `${name}s`
  }

  counted(count: number, name: string): string {
    return count === 1 ? `1 ${name}` : `${count.toLocaleString('en')} ${this.many(name)}`
  }

  /** How many of them there are in each step of the period. */
  plot(
    name: string,
    series: readonly {
      readonly name: string
      readonly events: readonly RecordedEvent[]
      readonly isBad?: true
    }[],
  ): Plot {
    const steps = coveredSteps(this.period)
    return {
      title: `${this.many(name)} per ${steps.name}`,
      unit: this.many(name),
      axis: 'UTC',
      bars: steps.labels,
      series: series
        .filter(({ events }) => events.length > 0)
        .map(({ events, ...about }) => ({
          ...about,
          values: countIn(
            steps,
            events.map(({ recordedMs }) => recordedMs),
          ),
        })),
    }
  }

  /** The answer if nothing was recorded. It is never a good one: the ledger cannot know what nobody reported. */
  gap(name: string): Answer {
    const text = `The ledger has no ${name} in this period. Either none occurred, or none was reported.`
    return { ...gapOf(`no ${name} recorded`, text), lacks: name }
  }
}

const NAMES_MAX = 2

/** Such as "dana, eli and 3 more". */
export function someOf(names: readonly string[], charsMax = 48): string {
  const distinct = [...new Set(names)]
  const shown = distinct
    .slice(0, NAMES_MAX)
    .map((name) => (name.length > charsMax ? `${name.slice(0, charsMax - 1).toWellFormed()}…` : name))
  const more = distinct.length - shown.length
  return more > 0 ? `${shown.join(', ')} and ${more.toLocaleString('en')} more` : shown.join(' and ')
}

/** Who vouches for the events: how many each has reported. */
export function reportersOf(events: readonly RecordedEvent[]): string {
  const named = tally(events, ({ reporter }) => reporter)
  const shown = named.slice(0, 4).map(([name, count]) => `${name} (${count.toLocaleString('en')})`)
  const more = named.length - shown.length
  return `Reported by ${shown.join(', ')}${more > 0 ? ` and ${more} more` : ''}.`
}

/** Says why the Explorer counts more than the report, if it does. Empty, or a sentence with a space behind it. */
export function repeatsOf(name: string, asked: Asked): string {
  const { fromMs, toMs } = asked.period
  const events = asked
    .around(name)
    .filter(({ recordedMs }) => recordedMs >= fromMs && recordedMs < toMs).length
  const happened = asked.during(name).length
  if (events <= happened) return ''
  return `There are ${events.toLocaleString('en')} events for ${asked.counted(happened, name)}, because an announcement or a further report of the same one is not counted. `
}

/** How many events have each name, the most frequent one first. */
export function tally(
  events: readonly RecordedEvent[],
  nameOf: (event: RecordedEvent) => string,
): (readonly [string, number])[] {
  const counts = new Map<string, number>()
  for (const event of events) counts.set(nameOf(event), (counts.get(nameOf(event)) ?? 0) + 1)
  return [...counts].sort(([a, m], [b, n]) => n - m || (a < b ? -1 : 1))
}
