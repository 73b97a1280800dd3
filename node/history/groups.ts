/**
 * Groups of events, which gate rules and control maps name. Each kind of evidence is a group, and users add their own: events of
 * some types, declared kinds, or both.
 */
import { FormatError } from '../../src/errors.ts'
import { matches } from '../../src/ledger/pattern.ts'
import { type Evidence, type EvidenceKind, endingOf, KINDS, type Outcome } from '../capture/declaration.ts'
import { GATE_TYPES } from '../capture/gate-types.ts'
import { PLAIN_WORDS } from './declarations/words.ts'
import type { Group } from './group-schema.ts'
import type { RecordedEvent } from './recorded-event.ts'

export type { Group }

/** The built-in groups, and further ones or other ones under the same names. Throws FormatError. */
export function groupsWith(own: Readonly<Record<string, Group>>): ReadonlyMap<string, Group> {
  for (const [name, { kinds, types }] of Object.entries(own)) {
    if (!kinds && !types) throw new FormatError('missing-field', `"events.${name}" needs "types" or "kinds".`)
  }
  const builtIn = (Object.keys(KINDS) as EvidenceKind[]).map((kind): [string, Group] => [
    kind,
    { plural: KINDS[kind], kinds: [kind] },
  ])
  return new Map([...builtIn, ...Object.entries(own)])
}

/** An event as one piece of evidence. `actor`, `outcome` and `series` are those of this piece. */
export interface EvidenceItem
  extends RecordedEvent,
    Pick<Evidence, 'seriesId' | 'occurrence' | 'mayRepeat' | 'isOpenFinding' | 'isOnlyAgainst'> {
  /** The event that it is a piece of. */
  readonly origin: RecordedEvent
  /** Undefined if a group lists its type. */
  readonly kind?: EvidenceKind
  readonly result: Outcome
  /** Whether a report counts it as something that has happened, successfully or not. */
  readonly hasHappened: boolean
}

/** @param events in the order of the ledger, which the result keeps */
export function evidenceIn(events: readonly RecordedEvent[], group: Group): EvidenceItem[] {
  return withoutRepeats(events.flatMap((event) => itemsOf(event, group)))
}

export function itemsOf(event: RecordedEvent, group: Group): EvidenceItem[] {
  const { type, predicateType, source, subject, evidence = [] } = event
  if (group.sources && !fits(group.sources, source)) return []
  if (group.subjects && !fits(group.subjects, subject)) return []
  // Otherwise a gate's token could supply the evidence for a pattern such as `*.passed`.
  const isListed = GATE_TYPES.includes(type)
    ? fits(
        group.types?.filter((pattern) => pattern === '*' || !pattern.startsWith('*')),
        type,
      )
    : fits(group.types, type) || fits(group.types, predicateType)
  if (isListed) return [listedItem(event, group)]
  return evidence.filter(({ kind }) => group.kinds?.includes(kind)).map((each) => declaredItem(event, each))
}

function fits(patterns: readonly string[] | undefined, text: string | undefined): boolean {
  return text !== undefined && patterns?.some((pattern) => matches(pattern, text)) === true
}

function declaredItem(event: RecordedEvent, evidence: Evidence): EvidenceItem {
  const { outcome: _, series: __, ...rest } = event
  const { outcome: result, word, actor, series, ...declared } = evidence
  return {
    ...rest,
    ...declared,
    origin: event,
    result,
    hasHappened: result !== 'skipped' && !evidence.isOnlyAgainst,
    ...(word !== undefined && { outcome: word }),
    ...(actor !== undefined && { actor, namedActor: actor }),
    ...(series !== undefined && { series }),
  }
}

function listedItem(event: RecordedEvent, { types, outcomes, exceptOutcomes }: Group): EvidenceItem {
  // Those of events are in lower case, however a system writes them.
  const has = (words: readonly string[] | undefined) =>
    fits(
      words?.map((word) => word.toLowerCase()),
      event.outcome,
    )
  const hasHappened = (outcomes === undefined || has(outcomes)) && !has(exceptOutcomes)
  const said = endingOf(event.outcome, PLAIN_WORDS).outcome
  const item = (result: Outcome) => ({ ...event, origin: event, result, hasHappened })
  if (event.report?.isUnreadable || event.scan?.isIncomplete) return item('unknown')
  if (!hasHappened) return item(said === 'success' ? 'failure' : said)
  // Rules that are older than warning mode may take `gate.*` for a pass.
  if (event.type === 'gate.warned' && !types!.includes(event.type)) return item('failure')
  // A group of types such as `login.denied` is about just those.
  const isWanted =
    outcomes !== undefined || types!.every((type) => isOtherThanSuccess(type.split('.').at(-1)))
  return item(isWanted || said === 'unknown' ? 'success' : said)
}

function isOtherThanSuccess(word: string | undefined): boolean {
  return !['success', 'unknown'].includes(endingOf(word, PLAIN_WORDS).outcome)
}

function withoutRepeats(items: readonly EvidenceItem[]): EvidenceItem[] {
  const states = new Map<string, string | undefined>()
  return items.filter(({ kind, reporter, subject, actor, commit, outcome, result, mayRepeat }) => {
    if (kind !== 'edit' && kind !== 'approval') return true
    const key = JSON.stringify([kind, reporter, subject, kind === 'edit' ? undefined : actor])
    const [before, state] = [states.get(key), kind === 'edit' ? commit : outcome]
    states.set(key, state)
    // A reviewer who has not voted yet has withdrawn nothing.
    return !mayRepeat || (before === undefined ? result !== 'cancelled' : before !== state)
  })
}
