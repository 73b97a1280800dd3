/** Puts the question of a proof of completeness into words, the same way in the terminal and in the page. */
import { formatInstant } from '../json.ts'
import { PAYLOAD_TYPES } from '../ledger/payload-types.ts'
import { isPseudonym } from '../ledger/pseudonym.ts'
import type { Inquiry } from './complete-file.ts'
import { kindAsked, kindOfType, type ProvableKind } from './complete-kinds.ts'
import type { Question } from './complete-question.ts'

const ADMIN_LEAVES: Readonly<Record<string, string>> = {
  [PAYLOAD_TYPES.member]: 'founding member records',
  [PAYLOAD_TYPES.change]: 'membership changes',
  [PAYLOAD_TYPES.decision]: 'decisions of the admins',
}

/** Values are quoted, so that the sender of a proof cannot make one condition look like another, or hide a space. */
export function describeQuestion(
  { source, type, subject, subjectName, submitter, payloadType }: Question,
  kind?: ProvableKind,
): string {
  const pattern = (name: string, value: string | undefined): string[] =>
    value === undefined ? [] : [`${name} ${value.includes('*') ? 'matches' : 'is'} ${JSON.stringify(value)}`]
  const exact = (name: string, value: string | undefined): string[] =>
    value === undefined
      ? []
      : [`${name} is ${value.includes('*') ? 'literally ' : ''}${JSON.stringify(value)}`]
  const conditions = [
    ...exact('kind', kind),
    ...pattern('source', source),
    ...pattern('type', type),
    ...exact('subject', subject),
    ...pattern('subject', subjectName && `${subjectName}@*`),
    ...exact('submitter', submitter),
  ]
  const what = `all ${payloadType === undefined ? 'events' : ADMIN_LEAVES[payloadType]}`
  return conditions.length === 0 ? what : `${what} whose ${conditions.join(' and whose ')}`
}

/** One text for each question, or one for all questions of a kind. */
export function describeQuestions(questions: readonly Question[]): string[] {
  const asked = kindAsked(questions)
  return asked
    ? [describeQuestion(asked.conditions, asked.kind)]
    : questions.map((each) => describeQuestion(each))
}

const PSEUDONYM_LIMITS = [
  'that the person has no other pseudonym. That rests on the key holders, and on whoever made the proof.',
  "anything about events that were recorded without the person's pseudonym, or before an erasure of the person.",
]

/**
 * What a reader may wrongly take the list to prove. Each text continues "It does not prove". They depend only on the
 * questions, because a sender can leave out the rows that show a near miss.
 */
export function limitsOf(questions: readonly Question[]): string[] {
  if (questions.every(({ subject }) => isPseudonym(subject))) return [...PSEUDONYM_LIMITS]
  const asked = kindAsked(questions)
  if (!asked && questions.length > 1) return []
  const { type, subject, subjectName } = asked?.conditions ?? questions[0]!
  const kind = kindOfType(type)
  return [
    subject !== undefined &&
      !/.@|\*/.test(subject) &&
      `anything about versions such as ${JSON.stringify(`${subject}@1.2`)}. The subject ${JSON.stringify(`${subject}@*`)} asks for those.`,
    subjectName !== undefined &&
      `anything about the subject ${JSON.stringify(subjectName)} without a version.`,
    kind &&
      `anything about ${kind} events of other types. The kind "${kind}" asks for those of all connectors.`,
    asked?.kind === 'exception' &&
      'that a gate has counted each listed exception, or that no earlier one was still active in this period.',
    asked?.kind === 'deployment' &&
      `that each listed event is a successful ${asked.kind}, or that none was recorded under another type. The list goes by type alone, so it includes failures and progress reports.`,
  ].filter((text) => typeof text === 'string')
}

/** Names the last millisecond of the period, as the option --to does. */
export function describePeriod({ from, to }: Pick<Inquiry, 'from' | 'to'>): string {
  return `from ${from === 0 ? 'the beginning' : formatInstant(from)} through ${formatInstant(to - 1)}`
}
