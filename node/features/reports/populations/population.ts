/** The population of a question: every item that it has examined, where the report's tables show only a few. */
import { formatInstant } from '../../../../src/json.ts'
import type { RecordedEvent } from '../../../history/recorded-event.ts'
import type { CsvCell } from '../../../platform/csv-writer.ts'

export interface Item {
  /** The event that it is, or its name if it is none, as for an interval. */
  readonly of: RecordedEvent | string
  /** An item that is `not counted` shows what the answer has left out, and is never sampled. */
  readonly result: 'no exception' | 'exception' | 'not yet due' | 'not counted'
  readonly reason?: string | undefined
  /** Further events on which the result rests. */
  readonly related?: readonly RecordedEvent[]
  /** By the names of the population's columns. */
  readonly cells?: Readonly<Record<string, CsvCell>>
}

export interface Population {
  /** Those that not every population has. */
  readonly columns: readonly string[]
  readonly items: readonly Item[]
  /** The types that the proof must list, even if no item has them. */
  readonly types?: readonly string[]
}

export interface NamedItem extends Item {
  /** Unique in its population, and the same in every report of the period. Samples are drawn by it. */
  readonly name: string
}

export const EMPTY: Population = { columns: [], items: [] }

/** One entry can hold several items: `entry-7`, `entry-7-2` and so on. */
export function namedItems({ items }: Population): NamedItem[] {
  const unique = numbering()
  return items.map((item) => ({
    ...item,
    name: unique(typeof item.of === 'string' ? item.of : `entry-${item.of.index}`),
  }))
}

/** Returns a function that appends a number to each name that it has seen before. */
export function numbering(): (name: string) => string {
  const counts = new Map<string, number>()
  return (name) => {
    const count = (counts.get(name) ?? 0) + 1
    counts.set(name, count)
    return count === 1 ? name : `${name}-${count}`
  }
}

export const isCounted = ({ result }: Item): boolean => result !== 'not counted'

export const eventOf = ({ of }: Item): RecordedEvent | undefined => (typeof of === 'string' ? undefined : of)

export function eventsOf({ of, related = [] }: Item): readonly RecordedEvent[] {
  return typeof of === 'string' ? related : [of, ...related]
}

export const timeCell = (ms: number | undefined): CsvCell => (ms === undefined ? ms : formatInstant(ms))
