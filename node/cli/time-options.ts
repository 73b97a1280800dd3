/** Parsers of options that take a time. All accept the forms of platform/times.ts, and read calendar periods in UTC. */
import { InvalidArgumentError } from 'commander'
import { errorMessage, FormatError } from '../../src/errors.ts'
import { OperationError } from '../platform/operation-error.ts'
import { lastInstant, parseDuration, parseTime, type TypedTime } from '../platform/times.ts'
import { timestampMs } from '../platform/timestamp-ms.ts'
import { printWarning } from './output.ts'

export const TIMES_HELP = `Times:
  2026-01-31T12:00:00Z     RFC 3339
  "2026-01-31 12:00 +0100" the same with a space, without seconds, or with
                           another form of the offset
  2026-01-31               a day
  2026-01                  a month
  2026-Q1                  a quarter
  90d                      that long ago: s, m (minutes), h, d, w, y (365 days)

Letter case does not matter. A time without an offset is UTC. --from takes the
start of a day, month or quarter, and --to includes all of it. For --expires,
90d is that long from now.
`

/** One instant for all options of a command line, so that `--from 1h --to 1h` is not reversed. */
const NOW_MS = Date.now()

function timeOf(value: string): TypedTime {
  try {
    warnOfMinutes(value)
    return parseTime(value, NOW_MS)
  } catch (cause) {
    throw new InvalidArgumentError(errorMessage(cause))
  }
}

function warnOfMinutes(value: string): void {
  if (/^\d+ ?M$/.test(value)) printWarning(`${value} is read as minutes. For months, give days, such as 90d.`)
}

/** The start of a range, in RFC 3339. */
export const fromTime = (value: string): string => timeOf(value).start
/** The end of a range that includes it, in RFC 3339. */
export const toTime = (value: string): string => lastInstant(timeOf(value))
/** The start of a range, in milliseconds since 1970. */
export const fromMs = (value: string): number => timeOf(value).startMs
/** The end of a range that excludes it, in milliseconds since 1970. */
export const toMs = (value: string): number => timeOf(value).endMs
/** The day, in UTC, on which a range starts. */
export const fromDay = (value: string): string => new Date(fromMs(value)).toISOString().slice(0, 10)

/** The time of an event, in RFC 3339. It is recorded for good, so an assumed time zone gets a warning. */
export function eventTime(value: string): string {
  const { start, lacksZone } = timeOf(value)
  if (lacksZone) printWarning(`${value} has no time zone, and is recorded as ${start}.`)
  return start
}

/** Like `eventTime` for the events of one file, with one warning. The parser throws FormatError. */
export function batchTimeParser(): (value: string) => string {
  let isWarned = false
  return (value) => {
    try {
      const { kind, start, lacksZone } = parseTime(value, NOW_MS)
      if (kind === 'relative') throw new Error('A relative time would change if you reran the command.')
      if (lacksZone && !isWarned) printWarning('Times without a time zone are recorded as UTC.')
      isWarned ||= lacksZone
      return start
    } catch (cause) {
      const message = `"time" is ${JSON.stringify(value.slice(0, 64))}. ${errorMessage(cause)}`
      throw new FormatError('bad-event', message, {}, { cause })
    }
  }
}

/** A deadline that must be the same at each start of a command, in milliseconds since 1970. */
export function fixedDeadlineMs(value: string): number {
  const { kind, endMs } = timeOf(value)
  if (kind !== 'relative') return endMs
  throw new InvalidArgumentError('It would move with each start. Give a time such as 2026-01-31T12:00:00Z.')
}

/** A time in the next ten years, in milliseconds since 1970. A duration counts from now. */
export function expiryMs(value: string): number {
  warnOfMinutes(value)
  try {
    const leftMs = parseDuration(value) ?? parseTime(value, NOW_MS).endMs - NOW_MS
    if (leftMs > 0 && leftMs <= parseDuration('10y')!) return NOW_MS + leftMs
  } catch {
    // The parser's message would offer "a time ago".
  }
  throw new InvalidArgumentError(
    'Expected a time in the future, such as 12h or 90d, or a day, at most 3650d ahead.',
  )
}

/** For how long something holds, in milliseconds. */
export function lifetimeMs(value: string): number {
  warnOfMinutes(value)
  const ms = parseDuration(value)
  if (ms && ms <= parseDuration('10y')!) return ms
  throw new InvalidArgumentError('Expected a number with m, h, d or w, such as 12h or 14d, at most 3650d.')
}

/** A pause in milliseconds. Timers cannot wait for 25 days. */
export function durationMs(value: string): number {
  warnOfMinutes(value)
  const ms = parseDuration(value)
  if (ms && ms <= parseDuration('24d')!) return ms
  throw new InvalidArgumentError('Expected a number with s, m, h or d, such as 30s or 5m, at most 24d.')
}

/** Throws OperationError `usage` if a range is reversed, which would otherwise look like an empty result. */
export function checkRange(
  from: string | number | undefined,
  to: string | number | undefined,
  prefix = '',
): void {
  if (from === undefined || to === undefined) return
  const [start, end] = [from, to].map((time) => new Date(typeof time === 'string' ? timestampMs(time) : time))
  if (start! <= end!) return
  const message = `--${prefix}from (${start!.toISOString()}) is after --${prefix}to (${end!.toISOString()}).`
  throw new OperationError('usage', message)
}
