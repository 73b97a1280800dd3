/** The question that a user asks of a proof of completeness, and whether a proof answers exactly that. Runs in browsers, too. */

import { errorMessage } from '../../src/errors.ts'
import { formatInstant } from '../../src/json.ts'
import type { ProvenComplete } from '../../src/light/complete.ts'
import type { Inquiry } from '../../src/light/complete-file.ts'
import { isProvableKind, kindAsked, PROVABLE_KINDS, questionsOfKind } from '../../src/light/complete-kinds.ts'
import { type Question, questionFromJson, sameQuestions } from '../../src/light/complete-question.ts'
import { describePeriod, describeQuestions } from '../../src/light/complete-text.ts'
import { whyNeverListed } from '../../src/light/unanswerable.ts'
import type { ProofWarning } from '../../src/light/warnings.ts'
import { OperationError } from '../platform/operation-error.ts'
import { timestampMs } from '../platform/timestamp-ms.ts'
import type { CompleteList, CompleteQuestion } from './reader-types.ts'

/** Times are in ms since 1970, and `to` is the first one after the period. */
export interface Asked {
  /** One, or one for each type of a kind or pseudonym of a person. */
  readonly questions: readonly Question[]
  readonly from: number
  readonly to: number | undefined
}

/** A user's `to` is included, as in all searches. Throws OperationError `usage`. */
export function askedOf({ from, to, ...conditions }: CompleteQuestion): Asked {
  const questions = questionsOf(conditions)
  const why = whyNeverListed(questions[0]!)
  if (why !== undefined) throw unanswerable(why)
  const period = {
    from: from === undefined ? 0 : Math.max(0, msOf('from', from)),
    to: to === undefined ? undefined : msOf('to', to) + 1,
  }
  if (period.to !== undefined && period.to <= period.from) throw unanswerable('Its period is empty.')
  return { questions, ...period }
}

/** The same question for each of a person's pseudonyms, of which there is at least one. */
export function askedAbout(pseudonyms: readonly string[], question: CompleteQuestion): Asked {
  const each = pseudonyms.toSorted().map((subject) => askedOf({ ...question, subject }))
  return { ...each[0]!, questions: each.flatMap(({ questions }) => questions) }
}

function questionsOf({ source, type, kind, subject, submitter }: CompleteQuestion): Question[] {
  const subjectName = /^([^*]+)@\*$/.exec(subject ?? '')?.[1]
  // Searches read the star as a pattern, so an empty list for it would mislead.
  if (subjectName === undefined && subject?.includes('*')) {
    const message =
      'A proof of completeness needs the exact subject, or "NAME@*" for all versions of one. Only the source and the type can be other patterns.'
    throw new OperationError('usage', message)
  }
  if (kind !== undefined && !isProvableKind(kind)) {
    const message = `A proof of completeness cannot ask for the kind ${JSON.stringify(kind)}, only for: ${PROVABLE_KINDS.join(', ')}. Ask for a type instead.`
    throw new OperationError('usage', message)
  }
  if (kind !== undefined && type !== undefined)
    throw new OperationError('usage', 'A kind stands for its types. Give either a kind or a type.')
  const given = Object.entries({
    source,
    type,
    ...(subjectName ? { subjectName } : { subject }),
    submitter,
  }).filter(([, value]) => value !== undefined)
  if (given.length === 0 && kind === undefined) {
    const message =
      'A proof of completeness needs a source, a type, a subject or a submitter, or else a kind. The source "*" selects all events.'
    throw new OperationError('usage', message)
  }
  const conditions: Question = Object.fromEntries(given)
  try {
    return (kind === undefined ? [conditions] : questionsOfKind(kind, conditions)).map(questionFromJson)
  } catch (cause) {
    throw new OperationError('usage', errorMessage(cause), {}, { cause })
  }
}

function msOf(name: string, time: string | Date): number {
  const ms = typeof time === 'string' ? timestampMs(time) : time.getTime()
  if (Number.isNaN(ms)) throw new OperationError('usage', `"${name}" is not a valid time.`)
  return ms
}

export function unanswerable(why: string): OperationError {
  return new OperationError('usage', `This question cannot have an answer. ${why}`, { step: 'unanswerable' })
}

/** Throws OperationError `not-judged` if the proof shows that the question which was asked cannot have an answer. */
export function checkAnswerable(warnings: readonly ProofWarning[]): void {
  const found = warnings.find(({ code }) => code === 'unanswerable')
  if (!found) return
  const message = `Nothing is verified. This question cannot have an answer. ${found.message}`
  throw new OperationError('not-judged', message, { step: found.code })
}

/**
 * Throws OperationError `verification-failed` unless the proof answers this question, and no other. If `asked` has no end,
 * the proof's own is accepted.
 * @param answered undefined for a proof that makes no claim of completeness
 */
export function checkAnswered(asked: Asked, answered: Inquiry | undefined): void {
  if (!answered) {
    const message =
      'This is not a proof of completeness, so other entries may match. Ask its sender for one: qat prove --complete'
    throw new OperationError('verification-failed', message, { step: 'incomplete' })
  }
  const { questions, from, to = answered.to } = asked
  if (sameQuestions(questions, answered.questions) && answered.from === from && answered.to === to) return
  const [first, ...others] = describeQuestions(answered.questions)
  const more = others.length > 0 ? `, and ${others.length} more` : ''
  const message = [
    'The proof answers another question.',
    `You asked for ${describeQuestions(questions)[0]}, ${describePeriod({ from, to })}.`,
    `It lists ${first}${more}, ${describePeriod(answered)}.`,
    sameQuestions(questions, answered.questions)
      ? 'If that period will do, ask for it with --from and --to.'
      : 'Ask its sender for a proof that answers yours.',
  ].join(' ')
  throw new OperationError('verification-failed', message, { step: 'other-question' })
}

/** The verdict as the library and `--json` give it. */
export function completeListOf(proven: ProvenComplete): CompleteList {
  const { questions, from, to, list, notShown, events, otherEvents, fixed } = proven
  const kind = kindAsked(questions)?.kind
  return {
    questions,
    ...(kind && { kind }),
    from: formatInstant(from),
    to: formatInstant(to - 1),
    list: list.map(({ index, time }) => ({ index, recorded: formatInstant(time) })),
    ...{ notShown, events, otherEvents },
    indexSigned: formatInstant(fixed),
  }
}
