/**
 * Checks producers' timestamps against the grammar of RFC 3339. `Date.parse` is not used, because engines accept
 * different texts.
 */

const RFC3339 = /^(\d{4})-(\d\d)-(\d\d)[Tt](\d\d):(\d\d):(\d\d)(?:\.\d{1,9})?(?:[Zz]|[+-](\d\d):(\d\d))$/
const ZERO = '0'.charCodeAt(0)

/** The form of an RFC 3339 date-time, for JSON Schemas. `isTimestamp` also checks that the date exists. */
export const TIMESTAMP_PATTERN = RFC3339.source

/**
 * Is `text` an RFC 3339 date-time? The day must exist in its month, and fractions have at most nine digits. Leap
 * seconds (`:60`) are rejected, because it is not known in advance which ones are real.
 */
export function isTimestamp(text: string): boolean {
  if (!RFC3339.test(text)) return false
  const month = twoDigits(text, 5)
  const day = twoDigits(text, 8)
  const hasOffset = text[text.length - 3] === ':'
  return (
    month >= 1 &&
    month <= 12 &&
    day >= 1 &&
    day <= daysIn(100 * twoDigits(text, 0) + twoDigits(text, 2), month) &&
    twoDigits(text, 11) <= 23 &&
    twoDigits(text, 14) <= 59 &&
    twoDigits(text, 17) <= 59 &&
    (!hasOffset || (twoDigits(text, text.length - 5) <= 23 && twoDigits(text, text.length - 2) <= 59))
  )
}

function twoDigits(text: string, at: number): number {
  return 10 * (text.charCodeAt(at) - ZERO) + text.charCodeAt(at + 1) - ZERO
}

function daysIn(year: number, month: number): number {
  if (month === 2) return year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0) ? 29 : 28
  return [4, 6, 9, 11].includes(month) ? 30 : 31
}
