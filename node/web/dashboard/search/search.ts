/**
 * The language of searches: `actor:dana type:build.* since:2h`, and further words that the event contains. A value with
 * spaces stands in quotes, and has \\ before a quote, a backslash or a star of its own.
 */
import {
  EVENT_ATTRIBUTES,
  EVENT_TIMES,
  type EventAttribute,
  type EventFilter,
  type EventTime,
  type Wanted,
} from '../../../api/event-filter.ts'
import { lastInstant, parseTime } from '../../../platform/times.ts'
import { timestampMs } from '../../../platform/timestamp-ms.ts'

/** The parameters of `entry.query`. */
export interface Search {
  readonly source?: string
  readonly type?: string
  readonly subject?: string
  readonly submitter?: string
  readonly text?: readonly string[]
  /** RFC 3339. */
  readonly from?: string
  readonly to?: string
}

export type EventSearch = EventFilter & Pick<Search, 'text'>

/** The filters that the time picker shows. */
export const RANGE_FILTERS: readonly string[] = ['since', 'until', 'time']
/** The attribute behind each filter. The node's own `actor` falls back to the reporter, which no page shows as an actor. */
export const ATTRIBUTES: ReadonlyMap<string, EventAttribute> = new Map(
  EVENT_ATTRIBUTES.filter((name) => name !== 'actor').map((name) => [
    name === 'namedActor' ? 'actor' : name,
    name,
  ]),
)
/** The names that can stand before a colon. */
export const FILTERS: readonly string[] = [...ATTRIBUTES.keys(), 'findings', ...RANGE_FILTERS]
const PART = /(?:([a-z]+):)?"((?:[^"\\]|\\.)*)"|(\S+)/g

export interface Part {
  /** As it was typed. */
  readonly typed: string
  /** Undefined for a text, such as a word or https://ci.example/run/1. */
  readonly filter: string | undefined
  readonly value: string
  readonly isPattern: boolean
}

/** A value as it was before `searchFor` put it in quotes. */
export const unescaped = (quoted: string) => quoted.replace(/\\(.)/g, '$1')

export function partsOf(text: string): Part[] {
  return [...text.matchAll(PART)].map(([typed, quotedName, escaped, bare = '']) => {
    const [, bareName, bareValue] = /^([a-z]+):(.+)$/.exec(bare) ?? []
    const name = quotedName ?? bareName ?? ''
    const filter = FILTERS.includes(name) ? name : undefined
    const spelled = escaped ?? (filter === undefined ? bare : bareValue!)
    if (escaped === undefined) return { typed, filter, value: spelled, isPattern: spelled.includes('*') }
    return { typed, filter, value: unescaped(spelled), isPattern: spelled.replace(/\\./g, '').includes('*') }
  })
}

/** Returns the filter, or a sentence that says what is wrong. `nowMs` is for `since:2h`. */
export function parseSearch(text: string, nowMs: number): EventSearch | string {
  const parts = partsOf(text)
  const last = (name: string) => parts.findLast(({ filter }) => filter === name)?.value
  const found: { -readonly [Name in keyof EventSearch]: EventSearch[Name] } = {}
  for (const [name, attribute] of ATTRIBUTES) {
    const wanted = wantedOf(parts, name)
    if (wanted === null) return `"${name}:" takes one pattern, or several values without a star.`
    if (wanted !== undefined) found[attribute] = wanted
  }
  for (const [name, limit] of [
    ['since', 'from'],
    ['until', 'to'],
  ] as const) {
    const value = last(name)
    if (value === undefined) continue
    const instant = instantOf(value, nowMs, limit === 'to')
    if (instant === undefined)
      return `"${value}" is not a time. Examples: 2h, 7d, today, 2026-01-31, 2026-Q1.`
    found[limit] = instant
  }
  const time = (last('time') ?? 'happened') as EventTime
  if (!EVENT_TIMES.includes(time)) return '"time:" takes happened or recorded.'
  const words = parts.flatMap(({ filter, value }) => (filter === undefined && value !== '' ? [value] : []))
  if (words.length > 0) found.text = words
  if (last('findings') !== undefined) {
    if (last('findings') !== 'critical') return '"findings:" takes critical.'
    if (found.text) return '"findings:critical" can be combined with filters, but not with free text.'
    found.openCritical = true
  }
  return { ...found, time }
}

/** Several values of one attribute mean any of them. Null if they cannot be combined. */
function wantedOf(parts: readonly Part[], name: string): Wanted | undefined | null {
  const own = parts.filter(({ filter }) => filter === name)
  const [first] = own
  if (!first) return undefined
  if (own.length === 1 && (first.isPattern || !first.value.includes('*'))) return first.value
  return own.some(({ isPattern }) => isPattern) ? null : own.map(({ value }) => value)
}

/** A date without a time is a whole day in the reader's zone. */
function instantOf(text: string, nowMs: number, isEnd: boolean): string | undefined {
  const now = new Date(nowMs)
  const today = `${now.getFullYear()}-${now.getMonth() + 1}-${now.getDate()}`
  try {
    const time = parseTime(text === 'today' ? today : text, nowMs, 'local')
    return new Date(timestampMs(isEnd ? lastInstant(time) : time.start)).toISOString()
  } catch {
    return undefined
  }
}

/** The text of a search for exactly one value. */
export function searchFor(name: string, value: string): string {
  return /^[^\s"\\*]+$/.test(value) ? `${name}:${value}` : `${name}:"${value.replace(/["\\*]/g, '\\$&')}"`
}

/** The search without these filters, and with `added`. */
export function replaced(text: string, filters: readonly string[], added = ''): string {
  const kept = partsOf(text).filter(({ filter = '' }) => !filters.includes(filter))
  return [...kept.map(({ typed }) => typed), added].filter(Boolean).join(' ')
}

/** The part of a search that the time picker shows. */
export function rangeIn(text: string): string {
  const range = partsOf(text).filter(({ filter = '' }) => RANGE_FILTERS.includes(filter))
  return range.map(({ typed }) => typed).join(' ')
}
