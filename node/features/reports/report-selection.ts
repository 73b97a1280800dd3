/** Which events a report must read. It only counts the others. */
import { IN_TOTO_SOURCE } from '../../../src/ledger/event.ts'
import { EMERGENCY, EMERGENCY_APPROVED, EXCEPTION_TYPES } from '../../capture/exception-facts.ts'
import { typesAsRead } from '../../client/event-blocks.ts'
import type { Group } from '../../history/groups.ts'
import { SNAPSHOT } from '../../history/model/running.ts'
import { ALERT_RULES_TYPE } from '../../history/model/silences.ts'
import { COMMANDS, OF_ARTIFACTS, type Selection } from '../../history/selection.ts'
import { mayBeIn, potentialOf } from '../../sources/declared-types.ts'
import type { ControlMap, Question } from './controls/control-map.ts'
import { ADMITTING } from './questions/reliance.ts'
import { UNREPORTED_TYPES } from './questions/unreported.ts'

/** What the release model reads, whichever evidence is needed. */
const OF_CHAINS: readonly Group[] = [COMMANDS, OF_ARTIFACTS, { kinds: ['push'] }]

/** The types that a kind of question reads, beside the groups that it names. */
interface Types {
  /** In the period and its margins. */
  readonly around?: readonly string[]
  /** In the whole ledger. */
  readonly ever?: readonly string[]
  readonly withData?: readonly string[]
}

const TYPES: Readonly<Partial<Record<Question['ask'], Types>>> = {
  each: { around: ADMITTING, ever: EXCEPTION_TYPES },
  exceptions: { around: ADMITTING, ever: EXCEPTION_TYPES },
  emergencies: { ever: [EMERGENCY, EMERGENCY_APPROVED] },
  running: { around: [SNAPSHOT], withData: [SNAPSHOT] },
  unreported: { ever: UNREPORTED_TYPES, withData: UNREPORTED_TYPES },
  silences: { ever: [ALERT_RULES_TYPE], withData: [ALERT_RULES_TYPE] },
}

export function selectionOf(map: ControlMap): Selection {
  const { controls, groups } = map
  const questions = controls.flatMap((control) => control.questions)
  const names = new Set(questions.flatMap(groupsIn))
  // An event that a group lists by its type is classified, also if no question names the group.
  const needed: Group[] = [...groups].flatMap(([name, group]) =>
    names.has(name) ? [group] : group.types ? [{ types: group.types }] : [],
  )
  needed.push({ types: [...typesOf(map, 'around'), ...typesOf(map, 'ever')] })
  if (questions.some(({ ask }) => ask === 'each')) needed.push(...OF_CHAINS)
  const joinsCommits = questions.some((question) => question.ask === 'each' && question.link === 'change')
  return {
    wants: (pair) =>
      // The index cannot tell how these are counted: a statement as one event, and others under another type.
      pair.source === IN_TOTO_SOURCE ||
      typesAsRead(pair.type).length > 1 ||
      (joinsCommits && potentialOf(pair).isOfRequest) ||
      needed.some((group) => mayBeIn(group, pair)),
    files: true,
    joinsCommits,
  }
}

/** What is read of the time outside the period: all that can answer one of its events, or is still in force. Undefined if no question needs that. */
export function historyOf(map: ControlMap): Selection | undefined {
  const questions = map.controls.flatMap((control) => control.questions).filter(({ ask }) => ask === 'each')
  const types = typesOf(map, 'ever')
  if (questions.length === 0)
    return types.length === 0 ? undefined : { wants: ({ type }) => types.includes(type) }
  const needed = [
    ...[...new Set(questions.flatMap(groupsIn))].map((name) => map.groups.get(name)!),
    ...OF_CHAINS,
    { types },
  ]
  return {
    wants: (pair) => potentialOf(pair).isOfRequest || needed.some((group) => mayBeIn(group, pair)),
    files: true,
  }
}

export const typesWithData = (map: ControlMap): string[] => typesOf(map, 'withData')

function typesOf({ controls }: ControlMap, use: keyof Types): string[] {
  return [
    ...new Set(controls.flatMap(({ questions }) => questions.flatMap(({ ask }) => TYPES[ask]?.[use] ?? []))),
  ]
}

function groupsIn(question: Question): string[] {
  if (!('events' in question)) return []
  if (question.ask !== 'each') return [question.events]
  const { events, needs, notBy } = question
  return [events, needs, 'merged change', ...(notBy === undefined ? [] : [notBy])]
}
