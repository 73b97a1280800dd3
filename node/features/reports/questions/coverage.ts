/** Says which part of a period the ledger does not cover. The report, the command and the dashboard use the same words. */

import type { Question } from '../../../../src/light/complete-question.ts'
import { isStale } from '../../../../src/light/view-age.ts'
import type { Period } from '../../../history/read-period.ts'
import type { Population } from '../populations/population.ts'
import { minuteOf, type Steps, stepsOf } from './times.ts'

/** Which gaps and populations the evidence proves. */
export interface Gaps {
  /** By the name of a group of events: the questions that no entry of the period answers. */
  readonly proved: ReadonlyMap<string, readonly Question[]>
  /** The questions whose complete list has the entries of a population. */
  readonly listed?: ReadonlyMap<Population, readonly Question[]>
  /** Where the proof ends, if that is before the end of the period. */
  readonly untilMs?: number
  /** Why the evidence is no proof of completeness. */
  readonly why?: string
}

/** The time of the newest block. */
export const newestMs = ({ asOf }: Period): number => Date.parse(asOf.lastBlock ?? asOf.time)

/** The time of the newest block, if the period ends after it. The report says nothing about the rest. */
export function coveredUntil(period: Period): number | undefined {
  const ms = newestMs(period)
  return ms < period.toMs ? ms : undefined
}

/** Why exceptions may be missing, if so. Then no result is clean. */
export function whyIncomplete(period: Period): string | undefined {
  const { prunedToMs, asOf } = period
  const untilMs = coveredUntil(period)
  const notes = [
    period.hasUnjustifiedGap &&
      'This copy lacks entries, and has no retention decision that allows it. Export the tiles again to a new place, or use a node.',
    prunedToMs !== undefined &&
      `Entries recorded before ${minuteOf(prunedToMs)} UTC were pruned and could not be read, so exceptions may be missing. Use a node or a backup that still has them, or begin the period at least 30 days after that time.`,
    untilMs !== undefined &&
      isStale(asOf) &&
      !period.mayBeIdle &&
      `The ledger that was read ends on ${minuteOf(untilMs)} UTC, before the period does, so exceptions may be missing. Use a node or a copy that is up to date, or end the period by that time.`,
  ]
  return notes.filter(Boolean).join(' ') || undefined
}

/** The result that a reader is shown. */
export function resultOf<Found extends string>(found: Found, period: Period): Found | 'incomplete' {
  return found === 'evidence' && whyIncomplete(period) !== undefined ? 'incomplete' : found
}

/** Qualifies the result "evidence" if the period ends after the newest block. Otherwise it is empty. */
export function untilText(period: Period): string {
  const ms = coveredUntil(period)
  return ms === undefined ? '' : ` until ${minuteOf(ms)} UTC`
}

const MAY_BE_IDLE =
  'Under protocol version 1, the ledger may be idle, or the node may withhold later entries. To cover the rest, record any event and make the report again.'

/** Undefined if the ledger covers the whole period. */
export function uncoveredPart(period: Period): string | undefined {
  const { fromMs, foundedMs } = period
  const untilMs = coveredUntil(period)
  const missing = [
    ...(foundedMs > fromMs ? [`It begins on ${minuteOf(foundedMs)} UTC.`] : []),
    ...(untilMs === undefined ? [] : [`Its latest block was recorded on ${minuteOf(untilMs)} UTC.`]),
    ...(untilMs !== undefined && period.mayBeIdle ? [MAY_BE_IDLE] : []),
  ]
  return missing.length === 0 ? undefined : `The ledger covers only part of the period. ${missing.join(' ')}`
}

/** The steps of plots. They leave out the time before the ledger began and after its newest block. */
export function coveredSteps({ fromMs, toMs, foundedMs, readToMs }: Period): Steps {
  return stepsOf(Math.max(fromMs, foundedMs), Math.min(toMs, readToMs + 1))
}
