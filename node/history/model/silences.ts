/** The sources that admins require to report, and the times in which one was silent for too long. */
import { exceedsUtf8 } from '../../../src/bytes.ts'
import { FormatError } from '../../../src/errors.ts'
import { array, fields, type Json, text } from '../../../src/json.ts'
import { matches } from '../../../src/ledger/pattern.ts'
import { parseDuration } from '../../platform/times.ts'
import type { RecordedEvent } from '../recorded-event.ts'
import { readData } from './read-data.ts'
import { ENVIRONMENT_SOURCES, SNAPSHOT, SNAPSHOT_ASKED } from './running.ts'
import { RECONCILIATION, RECONCILIATION_TYPES } from './unreported.ts'

/** Declares the sources in `data.sources`. Without that member, as from earlier releases, it leaves them as they are. */
export const ALERT_RULES_TYPE = 'dev.quantum-audit-trail.alert-rules.changed.v1'

const SOURCES_MAX = 100
/** The list must fit into one entry with the rules. */
const LIST_BYTES_MAX = 32_000
const PATTERN_BYTES_MAX = 200
const SILENCE_MS_MAX = 366 * 86_400_000

export type RequiredSource = {
  /** A pattern, as is `type`. Any matching event ends a silence. */
  readonly source: string
  readonly type?: string
  /** Such as `12h`. */
  readonly maxSilence: string
}

/** The whole list of required sources from this time on. All times are those of blocks, in ms since 1970. */
export interface SourceList {
  readonly index: number
  readonly recordedMs: number
  readonly sources: readonly RequiredSource[]
}

/** An unbroken time in which a source must report. */
export interface Obligation extends Pick<RequiredSource, 'source' | 'type'> {
  readonly name: string
  readonly fromMs: number
  /** Infinite while the source is required. */
  readonly toMs: number
  /** Each holds until the next one. `index` is the entry that has declared it. */
  readonly limits: readonly { readonly index: number; readonly fromMs: number; readonly maxMs: number }[]
}

export interface Silence {
  readonly fromMs: number
  readonly toMs: number
  /** `unknown`: it began at `fromMs` or earlier. */
  readonly begins: 'event' | 'declaration' | 'unknown'
  /** `open`: it lasts at the end of the period. `declaration`: the source is no longer required. */
  readonly ends: 'event' | 'declaration' | 'open'
  /** The first limit that it has exceeded in the period, and the entry that has declared it. */
  readonly maxMs: number
  readonly index: number
}

/** Throws FormatError. */
export function requiredSourcesFromJson(value: Json | undefined): RequiredSource[] {
  const names = new Set<string>()
  const sources = array(value, '"sources"', 0, SOURCES_MAX).map((item, i) => {
    const what = `Item ${i + 1} of "sources"`
    const { source, type, maxSilence } = fields(item, what, ['source', 'maxSilence'], ['type'])
    const ms = typeof maxSilence === 'string' && maxSilence.length <= 16 && parseDuration(maxSilence)
    if (!ms || ms > SILENCE_MS_MAX) {
      const message = `${what} needs a "maxSilence" such as "30m", "12h" or "3d", of at most 366 days.`
      throw new FormatError('bad-field', message)
    }
    const required = {
      source: text(source, `${what}: "source"`, PATTERN_BYTES_MAX),
      ...(type !== undefined && { type: text(type, `${what}: "type"`, PATTERN_BYTES_MAX) }),
      maxSilence: String(maxSilence),
    }
    const name = sourceName(required)
    if (names.has(name)) throw new FormatError('bad-field', `"sources" lists ${name} twice. Remove one.`)
    names.add(name)
    return required
  })
  if (!exceedsUtf8(JSON.stringify(sources), LIST_BYTES_MAX)) return sources
  throw new FormatError('too-large', `"sources" has more than ${LIST_BYTES_MAX} bytes. Shorten its patterns.`)
}

export function sourceName({ source, type }: Pick<RequiredSource, 'source' | 'type'>): string {
  return type === undefined ? source : `${source} (${type})`
}

/** Whether such an event ends a silence. */
export function isFrom(
  required: Pick<RequiredSource, 'source' | 'type'>,
  { source, type }: { readonly source: string; readonly type: string },
): boolean {
  if (!matches(required.source, source)) return false
  // A check records these even if it then fails.
  if (type === SNAPSHOT_ASKED || type === RECONCILIATION.started) return required.type === type
  if (required.type !== undefined) return matches(required.type, type)
  // A check that has the source of its cluster or repository must not hide that the webhook is off.
  return type === SNAPSHOT ? source.startsWith(ENVIRONMENT_SOURCES) : !RECONCILIATION_TYPES.includes(type)
}

/** The lists that nodes have recorded for admins. The events of ALERT_RULES_TYPE need their `data`. */
export function sourceListsIn(events: readonly RecordedEvent[]): SourceList[] {
  return events.flatMap((event) => {
    const { type, reporter, index, recordedMs } = event
    if (type !== ALERT_RULES_TYPE || !reporter.startsWith('node ')) return []
    const sources = readData(event, (data) => requiredSourcesFromJson(data.sources))
    return sources ? [{ index, recordedMs, sources }] : []
  })
}

/** @param lists in the order of the ledger */
export function obligationsOf(lists: readonly SourceList[]): Obligation[] {
  const ended: Obligation[] = []
  let current = new Map<string, Obligation>()
  for (const { index, recordedMs: fromMs, sources } of lists) {
    const next = new Map<string, Obligation>()
    for (const { maxSilence, ...patterns } of sources) {
      const [name, maxMs] = [sourceName(patterns), parseDuration(maxSilence)!]
      const known = current.get(name) ?? { ...patterns, name, fromMs, toMs: Infinity, limits: [] }
      const isSame = known.limits.at(-1)?.maxMs === maxMs
      next.set(name, isSame ? known : { ...known, limits: [...known.limits, { index, fromMs, maxMs }] })
    }
    for (const [name, obligation] of current) if (!next.has(name)) ended.push({ ...obligation, toMs: fromMs })
    current = next
  }
  return [...ended, ...current.values()]
}

/**
 * The silences that were over their limit at some time in the period. Raising a limit does not excuse the time before.
 * @param times when the source's events were recorded, in ascending order
 * @param period must not end after what was read of the ledger
 * @param knownFromMs `times` is complete from here on. To find all silences, it must precede the period by the longest limit.
 */
export function silencesOf(
  obligation: Obligation,
  times: Iterable<number>,
  period: { readonly fromMs: number; readonly toMs: number },
  knownFromMs = 0,
): Silence[] {
  const { limits } = obligation
  const endMs = Math.min(obligation.toMs, period.toMs)
  const silences: Silence[] = []
  let fromMs = Math.max(obligation.fromMs, knownFromMs)
  let begins: Silence['begins'] = fromMs === obligation.fromMs ? 'declaration' : 'unknown'
  const end = (toMs: number, ends: Silence['ends']): void => {
    const limit = limits.find(
      (each, i) =>
        Math.max(fromMs + each.maxMs, each.fromMs, period.fromMs) <
        Math.min(toMs, limits[i + 1]?.fromMs ?? toMs),
    )
    if (limit) silences.push({ fromMs, toMs, begins, ends, maxMs: limit.maxMs, index: limit.index })
  }
  for (const ms of times) {
    if (ms >= endMs) break
    if (ms < fromMs) continue
    end(ms, 'event')
    fromMs = ms
    begins = 'event'
  }
  end(endMs, endMs < period.toMs ? 'declaration' : 'open')
  return silences
}
