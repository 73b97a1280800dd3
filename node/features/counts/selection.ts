/** Selects the rows that a reader may see and that a filter matches. Pure. */
import { matches } from '../../../src/ledger/pattern.ts'
import {
  EVENT_ATTRIBUTES,
  type EventAttribute,
  type EventFilter,
  type EventTime,
  type Wanted,
} from '../../api/event-filter.ts'
import { timestampMs } from '../../platform/timestamp-ms.ts'
import { IN_EVERY_SCOPE, OTHER_SUBJECT } from './rows.ts'
import type { Segment } from './segment.ts'

/** What may be told of a sensitive entry without a record of the read, as `entry.values` does. */
export const NO_CONTENT: readonly EventAttribute[] = ['source', 'type']

/** Scan series that one search tells apart. */
const SERIES_MAX = 20_000

export interface Access {
  /** Patterns. Without them, everything is readable. */
  readonly scope?: { readonly sources: readonly string[]; readonly types: readonly string[] } | undefined
  /** Indexes of the entries whose content must not show in the result. */
  readonly withheld?: ReadonlySet<number>
  /** The reader gets the selected entries, and that is recorded. So `withheld` applies only to mixed ones. */
  readonly getsEntries?: true
}

export interface Selected {
  /** Places in the segment, in ascending order. */
  readonly rows: Uint16Array
  /** Those of them whose content may show. */
  readonly open: Uint16Array
}

/** One search. It must get the segments from the newest to the oldest. */
export class Selection {
  readonly time: EventTime
  readonly fromMs: number
  readonly toMs: number
  /** Withheld events in the scope and the range that have the wanted source and type. */
  withheld = 0
  /** Matching events in the scope that are left out, because their entries also have events outside of it. */
  mixed = 0
  /** There were too many scan series to follow. */
  isPartial = false
  readonly #filter: EventFilter
  readonly #access: Access
  readonly #series = new Set<string>()

  constructor(filter: EventFilter, access: Access = {}) {
    this.#filter = filter
    this.#access = access
    this.time = filter.time ?? 'recorded'
    this.fromMs = filter.from === undefined ? Number.NEGATIVE_INFINITY : timestampMs(filter.from)
    this.toMs = filter.to === undefined ? Number.POSITIVE_INFINITY : timestampMs(filter.to)
  }

  /** How often it goes over the rows, at most. */
  get passes(): number {
    const filters = EVENT_ATTRIBUTES.filter((name) => this.#filter[name] !== undefined)
    return 1 + filters.length + (this.followsSeries ? 1 : 0) + (this.#access.scope ? 3 : 0)
  }

  /** It must then get every segment, because a scan of any time may replace one in the range. */
  get followsSeries(): boolean {
    return this.#filter.openCritical === true
  }

  /** Whether rows with times in this span can matter. */
  needs([firstMs, lastMs]: readonly [number, number]): boolean {
    return this.followsSeries || (lastMs >= this.fromMs && firstMs <= this.toMs)
  }

  select(segment: Segment): Selected {
    const filter = this.#filter
    const { index, flags } = segment.numbers
    const { visible, hidden } = this.#inScope(segment)
    const withheld = this.#withheldAmong(hidden)
    const isOpen = (row: number) => !withheld!.has(index[row]!)
    const isMixed = (row: number) => hidden.has(index[row]!)
    const openScans = filter.openCritical ? this.#openScans(segment, visible, hidden, withheld) : undefined
    const content = EVENT_ATTRIBUTES.filter(
      (name) => !NO_CONTENT.includes(name) && filter[name] !== undefined,
    )
    let rows = this.#inRange(segment, visible)
    for (const name of NO_CONTENT) rows = matching(segment, rows, name, filter[name])
    if (withheld?.size) {
      const closed = keep(rows, (row) => !isOpen(row) && !(flags[row]! & OTHER_SUBJECT))
      const mixed = keep(closed, isMixed).length
      this.withheld += closed.length - mixed
      if (content.length > 0 || openScans) {
        // They may match.
        this.mixed += mixed
        rows = keep(rows, isOpen)
      }
    }
    for (const name of content) rows = matching(segment, rows, name, filter[name])
    if (openScans) rows = keep(rows, (row) => openScans.has(row))
    rows = oncePerStatement(segment, rows)
    if (hidden.size > 0) {
      const whole = keep(rows, (row) => !isMixed(row))
      this.mixed += rows.length - whole.length
      rows = whole
    }
    return { rows, open: withheld?.size ? keep(rows, isOpen) : rows }
  }

  #withheldAmong(hidden: ReadonlySet<number>): ReadonlySet<number> | undefined {
    const { withheld, getsEntries } = this.#access
    return getsEntries && withheld?.size
      ? new Set([...hidden].filter((index) => withheld.has(index)))
      : withheld
  }

  /** The rows in the scope, and the indexes of the entries with a row outside of it, which `isInScope` hides. */
  #inScope(segment: Segment): { visible: Uint16Array; hidden: ReadonlySet<number> } {
    const all = new Uint16Array(segment.rows)
    for (let row = 0; row < all.length; row++) all[row] = row
    const { scope } = this.#access
    const hidden = new Set<number>()
    if (!scope) return { visible: all, hidden }
    const allowed = (name: EventAttribute, patterns: readonly string[]) => {
      const { ids, values } = segment.text(name)
      const isAllowed = values.map((value) => patterns.some((pattern) => matches(pattern, value)))
      return (row: number) => isAllowed[ids[row]!]!
    }
    const [hasSource, hasType] = [allowed('source', scope.sources), allowed('type', scope.types)]
    const { index, flags } = segment.numbers
    const isVisible = (row: number) =>
      (flags[row]! & IN_EVERY_SCOPE) !== 0 || (hasSource(row) && hasType(row))
    for (const row of all) if (!isVisible(row)) hidden.add(index[row]!)
    return { visible: keep(all, isVisible), hidden }
  }

  #inRange(segment: Segment, rows: Uint16Array): Uint16Array {
    const { fromMs, toMs } = this
    if (!Number.isFinite(fromMs) && !Number.isFinite(toMs)) return rows
    const times = segment.numbers[this.time]
    return keep(rows, (row) => times[row]! >= fromMs && times[row]! <= toMs)
  }

  /** The scans that are the last of their series in the ledger, and have critical findings. */
  #openScans(
    segment: Segment,
    visible: Uint16Array,
    hidden: ReadonlySet<number>,
    withheld?: ReadonlySet<number>,
  ): ReadonlySet<number> {
    const { ids, values } = segment.text('series')
    const { index, critical, flags } = segment.numbers
    const none = values.indexOf('')
    const open = new Set<number>()
    for (const row of keep(visible, (each) => ids[each] !== none).reverse()) {
      const series = values[ids[row]!]!
      const isUnused = flags[row]! & OTHER_SUBJECT || withheld?.has(index[row]!)
      if (isUnused || this.#series.has(series)) continue
      this.isPartial = this.#series.size === SERIES_MAX
      if (this.isPartial) break
      // A scan that the reader cannot get replaces none.
      if (!hidden.has(index[row]!)) this.#series.add(series)
      if (critical[row]! > 0) open.add(row)
    }
    return open
  }
}

/** It tests thousands of values in one turn, so the time for each depends on its own length, and not on that of the pattern. */
function testFor(wanted: Wanted): (value: string) => boolean {
  if (typeof wanted !== 'string' || !wanted.includes('*')) {
    const exact = new Set([wanted].flat())
    return (value) => exact.has(value)
  }
  const pattern = wanted.replaceAll(/\*+/g, '*')
  const shortest = wanted.replaceAll('*', '').length
  return (value) => value.length >= shortest && matches(pattern, value)
}

function matching(segment: Segment, rows: Uint16Array, name: EventAttribute, wanted?: Wanted): Uint16Array {
  if (wanted === undefined || rows.length === 0) return rows
  const { ids, values } = segment.text(name)
  const isMatch = values.map(testFor(wanted))
  return isMatch.includes(true) ? keep(rows, (row) => isMatch[ids[row]!]!) : rows.subarray(0, 0)
}

/** A statement counts once, also if several of its artifacts match. */
function oncePerStatement({ numbers: { index, flags } }: Segment, rows: Uint16Array): Uint16Array {
  if (!flags.includes(OTHER_SUBJECT)) return rows
  return rows.filter(
    (row, i) => flags[row] !== OTHER_SUBJECT || i === 0 || index[rows[i - 1]!] !== index[row],
  )
}

/** Several times faster than `filter` of a typed array. */
function keep(rows: Uint16Array, test: (row: number) => boolean): Uint16Array {
  const kept = new Uint16Array(rows.length)
  let count = 0
  for (let i = 0; i < rows.length; i++) if (test(rows[i]!)) kept[count++] = rows[i]!
  return kept.subarray(0, count)
}
