/** Reads the decisions that gate.ts records. Everybody who may log `gate.*` can record one, with any data. Pure. */
import { isObject, type Json } from '../../../src/json.ts'
import type { Reliance } from '../../capture/exception-facts.ts'
import { at, textAt } from '../../capture/members.ts'
import { readReliance } from '../../history/declarations/exceptions.ts'
import type { RecordedEvent } from '../../history/recorded-event.ts'
import { firstOfEach } from '../../history/series.ts'

export const DECISION_TYPES = ['gate.refused', 'gate.warned', 'gate.passed'] as const

export interface RecordedNeed extends Reliance {
  readonly phase: string
  readonly evidence: string
  readonly isMet: boolean
  /** Why it is not met. */
  readonly against: string | undefined
  /** Why it would not be met without its exceptions or emergency release. */
  readonly despite?: string
  /** The indexes of the entries that it cites. */
  readonly entries: readonly number[]
  /** The rules let any reporter meet it. */
  readonly isOpenToAnybody: boolean
}

export interface RecordedDecision<Event extends RecordedEvent = RecordedEvent> {
  readonly event: Event
  /** `unsupported`: it says that the release has passed, but lacks the reasons that a gate records. */
  readonly verdict: 'passed' | 'refused' | 'warned' | 'unsupported'
  readonly needs: readonly RecordedNeed[]
}

/** As many as gate rules may have. */
const NEEDS_MAX = 100

/** Undefined if the event is no decision. It must have its `data`. */
export function readDecision<Event extends RecordedEvent>(event: Event): RecordedDecision<Event> | undefined {
  if (!DECISION_TYPES.some((type) => type === event.type)) return undefined
  const listed = listAt(event.data, 'needs')
  const needs = listed.slice(0, NEEDS_MAX).map((need) => readNeed(need, event.index))
  const isSupported =
    listed.length > 0 &&
    listed.length <= NEEDS_MAX &&
    event.rules !== undefined &&
    needs.every(({ isMet, entries }) => isMet && entries.length > 0)
  if (event.type === 'gate.passed') return { event, needs, verdict: isSupported ? 'passed' : 'unsupported' }
  return { event, needs, verdict: event.type === 'gate.warned' ? 'warned' : 'refused' }
}

/** @param index of the decision, which can cite only earlier entries */
function readNeed(need: Json, index: number): RecordedNeed {
  const { met, against, despite, anyReporter } = isObject(need) ? need : ({} as Record<string, Json>)
  const isEarlier = (each: Json): each is number =>
    Number.isInteger(each) && Number(each) >= 0 && Number(each) < index
  return {
    phase: textAt(need, 'phase') ?? '',
    evidence: textAt(need, 'evidence') ?? 'unnamed evidence',
    isMet: met === true,
    against: typeof against === 'string' ? against : undefined,
    ...(typeof despite === 'string' && { despite }),
    ...readReliance([need]),
    entries: [...new Set(listAt(need, 'entries').filter(isEarlier))],
    isOpenToAnybody: anyReporter === true,
  }
}

function listAt(value: Json | undefined, name: string): readonly Json[] {
  const found = at(value, name)
  return Array.isArray(found) ? found : []
}

/**
 * The decisions that still stand: refusals, warnings, passes, then unsupported claims. Only the same reporter replaces a decision,
 * under rules of the same name, and never by an unsupported claim. So nobody can hide the refusal of somebody else.
 * @param decisions of one subject, the newest first
 */
export function standing<Decision extends RecordedDecision>(decisions: readonly Decision[]): Decision[] {
  const current = firstOfEach(decisions, ({ event: { reporter, series }, verdict }) =>
    JSON.stringify([reporter, series, verdict === 'unsupported']),
  )
  return ['refused', 'warned', 'passed', 'unsupported'].flatMap((each) =>
    current.filter(({ verdict }) => verdict === each),
  )
}
