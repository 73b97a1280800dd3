/** Rounds and summarises numbers for the benches. */

export function say(text: string): void {
  process.stderr.write(`${text}\n`)
}

export function round(value: number, digits = 0): number {
  return Number(value.toFixed(digits))
}

/** Rounds large values to whole numbers, and keeps enough digits of small ones to compare runs. */
export function significant(value: number): number {
  const size = Math.abs(value)
  return round(value, size >= 100 ? 0 : size >= 10 ? 1 : 2)
}

/** Returns the percentile `p` (0 to 1) of an ascending list; NaN for an empty one. */
export function percentile(ascending: readonly number[], p: number): number {
  return ascending[Math.min(ascending.length - 1, Math.floor(ascending.length * p))] ?? Number.NaN
}

export function median(values: readonly number[]): number {
  const ascending = values.toSorted((a, b) => a - b)
  const middle = (ascending.length - 1) / 2
  return (ascending[Math.floor(middle)]! + ascending[Math.ceil(middle)]!) / 2
}

/** With fewer calls, a handful of outliers decides the p99. */
export const P99_CALLS_MIN = 1_000

export interface Spread {
  /** In ascending order. */
  readonly values: readonly number[]
  readonly count: number
  readonly p50: number
  readonly p90: number
  readonly p95: number
  /** NaN with fewer than P99_CALLS_MIN values. */
  readonly p99: number
  readonly max: number
}

/** Returns the percentiles of an unsorted list. */
export function spread(values: readonly number[]): Spread {
  const ascending = values.toSorted((a, b) => a - b)
  const at = (p: number) => percentile(ascending, p)
  const count = ascending.length
  const p99 = count < P99_CALLS_MIN ? Number.NaN : at(0.99)
  return { values: ascending, count, p50: at(0.5), p90: at(0.9), p95: at(0.95), p99, max: at(1) }
}

export function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0)
}

/** Returns the maximum; NaN for an empty list. */
export function highest(values: readonly number[]): number {
  return values.length === 0 ? Number.NaN : Math.max(...values)
}
