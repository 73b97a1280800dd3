/**
 * The habits of the sources in the ledger, and what departs from them: a pure function of its entries, with bounded
 * memory.
 */
import { actorsIn } from '../../api/own-event.ts'
import type { DecodedEntry } from '../../kernel/decoded-entries.ts'
import type { Reading } from './judge.ts'
import type { RuleName } from './rules.ts'
import { type Rate, type SavedHabit, SourceHabit } from './source-habit.ts'
import { type SavedSpools, SpoolGaps } from './spool-gaps.ts'

const SOURCES_MAX = 200
/**
 * The sources that are active most are not forgotten for new ones. Otherwise, one entry with many new sources would end the
 * alerts of all others.
 */
const KEPT = SOURCES_MAX / 2
const SURPRISES_MAX = 100
/** What has happened once is reported for so long. */
const SURPRISE_MS = 86_400_000
const HOUR_MS = 3_600_000

/** The rules that only a node can judge that knows the habits. */
export const HABIT_RULES: readonly RuleName[] = [
  'source-silent',
  'unusual-rate',
  'unusual-hour',
  'unusual-actor',
  'spool-gap',
]

interface Surprise {
  readonly atMs: number
  readonly reading: Reading
}

export interface SavedHabits {
  readonly sources: readonly (readonly [string, SavedHabit])[]
  readonly surprises: readonly Surprise[]
  readonly spools?: SavedSpools
}

export class Habits {
  /** By source, the one that was silent for longest first. */
  readonly #sources: Map<string, SourceHabit>
  #surprises: readonly Surprise[]
  readonly #spools: SpoolGaps

  constructor({ sources, surprises, spools }: SavedHabits = { sources: [], surprises: [] }) {
    this.#sources = new Map(sources.map(([source, saved]) => [source, new SourceHabit(saved)]))
    this.#surprises = surprises
    this.#spools = new SpoolGaps(spools)
  }

  save(): SavedHabits {
    const sources = [...this.#sources].map(([source, habit]) => [source, habit.save()] as const)
    return { sources, surprises: this.#surprises, spools: this.#spools.save() }
  }

  /** Adds the next entry of the log. Events of the nodes themselves do not count. */
  add(entry: DecodedEntry): void {
    this.#spools.add(entry)
    const { id, recordedMs: atMs } = entry
    for (const { source, actor, events } of countsIn(entry)) {
      const habit = this.#sources.get(source) ?? SourceHabit.startingAt(atMs)
      const { unusualHourWeeks, unusualActorDays } = habit.add(actor, events, atMs, id)
      this.#sources.delete(source)
      this.#sources.set(source, habit)
      if (unusualHourWeeks > 0) this.#surprise(unusualHour(source, unusualHourWeeks, atMs, id), atMs)
      if (unusualActorDays > 0) this.#surprise(unusualActor(source, unusualActorDays, actor, id), atMs)
    }
    if (this.#sources.size > SOURCES_MAX) this.#forget(atMs)
  }

  #forget(atMs: number): void {
    const ranked = [...this.#sources].map(([source, habit]) => ({ source, active: habit.activeHours(atMs) }))
    ranked.sort((a, b) => b.active - a.active)
    const kept = new Set(ranked.slice(0, KEPT).map(({ source }) => source))
    for (const source of this.#sources.keys()) {
      if (this.#sources.size <= SOURCES_MAX) return
      if (!kept.has(source)) this.#sources.delete(source)
    }
  }

  readings(nowMs: number): Reading[] {
    const readings = [...this.#sources].flatMap(([source, habit]): Reading[] => {
      const [silence, rate] = [habit.silence(nowMs), habit.rate(nowMs)]
      return [
        ...(silence ? [silentSource(source, silence.hours, silence.usual, habit.last)] : []),
        ...(rate ? [unusualRate(source, rate, habit.last)] : []),
      ]
    })
    const surprises = this.#surprises.filter(({ atMs }) => nowMs >= atMs && nowMs - atMs < SURPRISE_MS)
    return [...readings, ...surprises.map(({ reading }) => reading), ...this.#spools.readings(nowMs)]
  }

  #surprise(reading: Reading, atMs: number): void {
    this.#surprises = [...this.#surprises, { atMs, reading }].slice(-SURPRISES_MAX)
  }
}

interface Count {
  readonly source: string
  readonly actor: string
  events: number
}

/** The events of an entry by source and actor. A gateway signs events of several token holders together. */
function countsIn({ submitter, payload, claims }: DecodedEntry): Iterable<Count> {
  const counts = new Map<string, Count>()
  const actorOf = actorsIn(submitter, payload)
  let count: Count | undefined
  for (const [position, { source }] of claims.entries()) {
    const actor = actorOf(position)
    if (actor === undefined) continue
    if (count?.source !== source || count.actor !== actor) {
      const key = JSON.stringify([source, actor])
      count = counts.get(key) ?? { source, actor, events: 0 }
      counts.set(key, count)
    }
    count.events++
  }
  return counts.values()
}

const hours = (value: number) => `${value.toFixed(value < 10 ? 1 : 0)} h`
const number = (value: number) => String(Number(value.toPrecision(3)))

/** Such as "Mon 13:00 UTC". */
function hourOfWeek(atMs: number): string {
  const [day, , , , time] = new Date(atMs).toUTCString().split(' ')
  return `${day!.slice(0, 3)} ${time!.slice(0, 2)}:00 UTC`
}

function silentSource(source: string, silent: number, usual: number, entry: string): Reading {
  const text = `${source} has been silent for ${hours(silent)}. Its usual longest pause is ${hours(usual)}.`
  const lastedMs = silent * HOUR_MS
  return { rule: 'source-silent', subject: source, value: silent / usual, lastedMs, text, entry }
}

function unusualRate(source: string, rate: Rate, entry: string): Reading {
  const { hour, count, median, deviation, weeks, distance } = rate
  const text =
    `${source} logged ${count} events in the hour from ${hourOfWeek(hour * HOUR_MS)}. The baseline is ` +
    `${number(median)} ± ${number(deviation)} (median and deviation of ${weeks} weeks).`
  return { rule: 'unusual-rate', subject: source, value: distance, text, entry }
}

function unusualHour(source: string, weeks: number, atMs: number, entry: string): Reading {
  const hour = hourOfWeek(atMs)
  const text = `${source} logged an event in the hour from ${hour}, for the first time in ${weeks} weeks.`
  return { rule: 'unusual-hour', subject: source, value: weeks, text, entry, fact: entry }
}

function unusualActor(source: string, days: number, actor: string, entry: string): Reading {
  const text = `${actor} logged an event of ${source}, which only others did for ${number(days)} days.`
  return { rule: 'unusual-actor', subject: source, value: days, text, entry, fact: entry }
}
