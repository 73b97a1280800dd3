/**
 * Decides which alerts begin and end: a pure function of rules, readings and open alerts. An alert begins once its
 * value has reached the threshold for a while, and ends once it has not for longer, so it does not flap.
 */
import { isReached, type RuleName, type Rules } from './rules.ts'

/** One thing as it is now. */
export interface Reading {
  readonly rule: RuleName
  /** A node, a link or a source. */
  readonly subject: string
  /** In the unit of the rule. */
  readonly value: number
  /** A sentence with the numbers. */
  readonly text: string
  /** How long it has lasted, if the value measures that. Such an alert need not wait any longer. */
  readonly lastedMs?: number
  /** Likewise if the ledger shows when it began, in ms since 1970. */
  readonly sinceMs?: number
  /** The entry that shows it first. */
  readonly entry?: string
  /** Names something that has happened, and does not pass by itself. Its alert ends when it is acknowledged. */
  readonly fact?: string
}

/** What tells alerts apart: one is open for each at a time. */
export type Topic = Pick<Reading, 'rule' | 'subject' | 'fact'>

export const topicKey = ({ rule, subject, fact }: Topic): string =>
  JSON.stringify(fact === undefined ? [rule, subject] : [rule, subject, fact])

export interface OpenAlert extends Topic {
  readonly id: string
  readonly acknowledged?: object
}

/** By topic: since when a reading contradicts the open alerts, in ms since 1970. */
export type Doubts = ReadonlyMap<string, number>

export interface Verdict<A extends OpenAlert = OpenAlert> {
  readonly begun: readonly { readonly reading: Reading; readonly sinceMs: number }[]
  readonly ended: readonly A[]
  /** For the next call. */
  readonly doubts: Doubts
}

const BEGIN_MS = 10_000
const CALM_MS = 60_000

/**
 * @param open the alerts that the caller may end
 * @param hadAlert whether this fact had an alert that has ended
 */
export function judge<A extends OpenAlert>(
  rules: Rules,
  readings: readonly Reading[],
  open: readonly A[],
  hadAlert: (topic: Topic) => boolean,
  doubts: Doubts,
  nowMs: number,
): Verdict<A> {
  const next = new Map<string, number>()
  const sinceOf = (key: string) => {
    const since = doubts.get(key) ?? nowMs
    next.set(key, since)
    return since
  }
  const high = new Map(
    readings
      .filter(({ rule, value }) => isReached(rules, rule, value))
      .map((reading) => [topicKey(reading), reading]),
  )
  const ended = open.filter((alert) => {
    const key = topicKey(alert)
    const isHigh = high.delete(key)
    if (alert.fact !== undefined && alert.acknowledged) return true
    return !isHigh && nowMs - sinceOf(`calm ${key}`) >= CALM_MS
  })
  const begun = [...high].flatMap(([key, reading]) => {
    if (reading.fact !== undefined) return hadAlert(reading) ? [] : { reading, sinceMs: nowMs }
    if (reading.sinceMs !== undefined) return { reading, sinceMs: reading.sinceMs }
    if (reading.lastedMs !== undefined) return { reading, sinceMs: Math.round(nowMs - reading.lastedMs) }
    const sinceMs = sinceOf(key)
    return nowMs - sinceMs >= BEGIN_MS ? { reading, sinceMs } : []
  })
  return { begun, ended, doubts: next }
}
