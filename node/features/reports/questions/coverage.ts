/** Says which part of a period the ledger does not cover. The report, the command and the dashboard use the same words. */
import type { Question } from '../../../../src/light/complete-question.ts'
import type { Period } from '../../../history/read-period.ts'
import { minuteOf, type Steps, stepsOf } from './times.ts'

/** Which gaps the evidence proves. */
export interface Gaps {
  /** By the name of a group of events: the questions that no entry of the period answers. */
  readonly proved: ReadonlyMap<string, readonly Question[]>
  /** Where the proof ends, if that is before the end of the period. */
  readonly untilMs?: number
  /** Why the evidence is no proof of completeness. */
  readonly why?: string
}

export function prunedNote(prunedToMs: number): string {
  return `Entries recorded before ${minuteOf(prunedToMs)} UTC were pruned and could not be read, so exceptions may be missing. Use a node or a backup that still has them, or begin the period at least 30 days after that time.`
}

/** Undefined if the ledger covers the whole period. */
export function uncoveredPart({ fromMs, toMs, foundedMs, readToMs }: Period): string | undefined {
  const missing = [
    ...(foundedMs > fromMs ? [`It begins on ${minuteOf(foundedMs)} UTC.`] : []),
    ...(readToMs < toMs
      ? [`Its latest block was recorded on ${minuteOf(Math.max(readToMs, foundedMs))} UTC.`]
      : []),
  ]
  return missing.length === 0 ? undefined : `The ledger covers only part of the period. ${missing.join(' ')}`
}

/** The steps of plots. They leave out the time before the ledger began and after its newest block. */
export function coveredSteps({ fromMs, toMs, foundedMs, readToMs }: Period): Steps {
  return stepsOf(Math.max(fromMs, foundedMs), Math.min(toMs, readToMs + 1))
}
