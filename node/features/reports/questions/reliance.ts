/** Notes which gate exception or emergency release has let an item through. The note never changes the item's result. */
import { EXCEPTION_TYPES, GRANTED, type Reliance } from '../../../capture/exception-facts.ts'
import { commitsOf } from '../../../history/commits.ts'
import { relianceClauses, whyLapsed } from '../../../history/model/exceptions.ts'
import type { RecordedEvent } from '../../../history/recorded-event.ts'
import type { Asked } from './answer.ts'
import type { Match } from './matches.ts'

export const WARNED = 'gate.warned'
/** The decisions after which a release goes on. */
export const ADMITTING: readonly string[] = ['gate.passed', WARNED]

/** @param needs the name of the evidence that the matches need */
export function withReliance(matches: readonly Match[], needs: string, asked: Asked): Match[] {
  const decisions = asked.period.events.filter(
    ({ type, facts }) => facts?.reliance && ADMITTING.includes(type),
  )
  const changes = asked.history.filter(({ type }) => EXCEPTION_TYPES.includes(type) && type !== GRANTED)
  const names: readonly string[] = [needs, ...(asked.group(needs).kinds ?? [])]
  const relianceFor = ({ facts }: RecordedEvent): Reliance => ({
    ...facts?.reliance,
    exceptions: (facts?.reliance?.exceptions ?? []).filter(
      ({ evidence = 'security scan' }) => names.includes(evidence) || names.includes('passed gate'),
    ),
  })
  const relevant = decisions.filter((each) => relianceClauses(relianceFor(each)).length > 0)
  const byIndex = new Map(relevant.map((each) => [each.index, each]))
  const byName = Map.groupBy(
    relevant.flatMap((decision) => namesOf(decision).map((name) => ({ name, decision }))),
    ({ name }) => name,
  )
  const newestFor = (event: RecordedEvent): RecordedEvent | undefined =>
    namesOf(event)
      .flatMap(
        (name) =>
          byName
            .get(name)
            ?.findLast(({ decision }) => decision.index <= event.index && isOfSameRelease(decision, event))
            ?.decision ?? [],
      )
      .sort((a, b) => b.index - a.index)[0]
  return matches.map((match) => {
    const { event, other, why } = match
    const decision = why === undefined ? other && byIndex.get(other.index) : newestFor(event)
    if (!decision) return match
    const reliance = relianceFor(decision)
    const lapsed = whyLapsed(reliance, changes, event.recordedMs)
    const clauses = relianceClauses(reliance).join('; ')
    return {
      ...match,
      reliance: `The gate (${decision.reporter}, entry ${decision.index}) relied on ${clauses}${lapsed ? `; but ${lapsed}` : ''}`,
    }
  })
}

function namesOf(event: RecordedEvent): string[] {
  return [event.subject, ...(event.artifacts ?? []), ...commitsOf(event)]
}

/** By the most exact thing that both name. One commit can hold several services. */
function isOfSameRelease(decision: RecordedEvent, event: RecordedEvent): boolean {
  const { artifacts, service, subject } = event
  if (decision.artifacts && artifacts) return decision.artifacts.some((each) => artifacts.includes(each))
  if (decision.service !== undefined && service !== undefined) return decision.subject === subject
  const [decided, own] = [commitsOf(decision), commitsOf(event)]
  return decided.length > 0 && own.length > 0
    ? decided.some((each) => own.includes(each))
    : decision.subject === subject
}
