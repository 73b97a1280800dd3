/** Says what a verified proof of completeness proves. The question comes before the answer, because the sender chose it. */

import { formatInstant } from '../../../src/json.ts'
import { decodeExactEvents } from '../../../src/ledger/entry-events.ts'
import { type Disclosure, sealedFields } from '../../../src/ledger/sealed.ts'
import type { ProvenComplete } from '../../../src/light/complete.ts'
import type { Inquiry } from '../../../src/light/complete-file.ts'
import { kindAsked } from '../../../src/light/complete-kinds.ts'
import { answersIn } from '../../../src/light/complete-question.ts'
import { describePeriod, describeQuestions, limitsOf } from '../../../src/light/complete-text.ts'
import { disclosuresByEvent } from '../../../src/light/disclosures.ts'
import type { Asked } from '../../client/complete-asked.ts'
import type { ProofRequest } from '../../client/fetch-proof.ts'
import { counted, factSheet, shellWord, table } from '../../platform/text.ts'
import { claimLines } from './entry.ts'
import { longTermText } from './long-term.ts'
import { isAbout, type ListedEvent, type Person, personText } from './person.ts'
import { bullets, encryptedText, type PolicyUsed, type ProvenEntry, setFacts } from './verdict.ts'

export function questionFacts(complete: ProvenComplete): (readonly [string, string])[] {
  const { questions, list, notShown, events } = complete
  const answers = (i: number): string =>
    counted(list.filter((each) => each.questions.includes(i)).length, 'entry', 'entries')
  const entries = counted(list.length, 'entry', 'entries')
  const answer =
    list.length === 0
      ? 'none'
      : notShown.length > 0
        ? `${entries}, of which the proof does not show ${notShown.length}`
        : `${counted(events, 'event')} in ${entries}`
  const texts = describeQuestions(questions)
  return [
    ...texts.map((text, i) => ['Question', text + (texts.length > 1 ? `: ${answers(i)}` : '')] as const),
    ...(kindAsked(questions) ? [['Types', questions.map(({ type }) => type).join(', ')] as const] : []),
    ['Recorded', describePeriod(complete)],
    ['Answer', answer],
  ]
}

interface PersonList {
  readonly id: string
  readonly text: string
  /** The number of values in the person's events that stay encrypted. */
  readonly notDisclosed: number
}

/** @param values verified against the entries */
export function personList(
  person: Person,
  { list }: ProvenComplete,
  entries: readonly ProvenEntry[],
  values: readonly Disclosure[],
): PersonList {
  const payloads = new Map(entries.map(({ proven, payload }) => [proven.index, payload]))
  const events = list.flatMap(({ index }): ListedEvent[] => {
    const own = decodeExactEvents(payloads.get(index) ?? '[]').filter((event) => isAbout(person, event))
    return own.length === 0 ? [{ index }] : own.map((event) => ({ index, event }))
  })
  const valuesIn = disclosuresByEvent(values)
  const hidden = events.flatMap(({ event = {} }) =>
    sealedFields(event).filter(({ pointer }) => !valuesIn(event).some((each) => each.pointer === pointer)),
  )
  return { id: person.id, text: personText(person, events, values), notDisclosed: hidden.length }
}

/** @param entries those of the proof set, with the epoch leaf */
export function completeText(
  complete: ProvenComplete,
  entries: readonly ProvenEntry[],
  policy: PolicyUsed,
  asked: Asked | undefined,
  person: PersonList | undefined,
): string {
  const { list, notShown, otherEvents } = complete
  const proven = entries.map((entry) => entry.proven)
  const byIndex = new Map(entries.map((entry) => [entry.proven.index, entry]))
  const rows = list.map(({ index, time }) => {
    const entry = byIndex.get(index)
    return [
      String(index),
      formatInstant(time),
      entry?.proven.submitter?.name ?? '-',
      entry ? answerIn(entry, complete) : '(not shown)',
    ]
  })
  const submitters = new Set(proven.flatMap(({ submitter }) => submitter?.name ?? []))
  const longTerm = longTermText(proven)
  const proves = [
    `in this period, the ledger recorded no ${list.length > 0 ? 'other ' : ''}entry that answers the question.`,
    ...(list.length > 0 ? ['the entries above are at these indexes of the ledger, and cannot change.'] : []),
    ...(person
      ? ["each pseudonym above is derived from this person's id, and the values shown are the recorded ones."]
      : []),
    ...longTerm.proves,
  ]
  const open = [
    ...(asked === undefined
      ? [
          'that this is the question that you asked. To check that, give it with --source, --type, --kind, --subject, --submitter, --from and --to.',
        ]
      : asked.to === undefined
        ? ['anything after the end of the period, which the sender chose. To check the end, give --to.']
        : []),
    ...(notShown.length > 0
      ? ['what the entries that are not shown contain. They were pruned, or the sender left them out.']
      : []),
    ...(list.length === 0
      ? ['that the question is spelled as the events are. A misspelled one has no entries either.']
      : []),
    ...limitsOf(complete.questions),
    'that the events are true, or that every event was reported. One that was recorded late belongs to the later period.',
    ...longTerm.open,
  ]
  return [
    notShown.length > 0
      ? 'VERIFIED: THE LIST IS COMPLETE, BUT NOT ALL ITS ENTRIES ARE SHOWN'
      : person?.notDisclosed
        ? 'VERIFIED: THE LIST IS COMPLETE, BUT NOT ALL ITS VALUES ARE DISCLOSED'
        : 'VERIFIED: NONE IS MISSING',
    factSheet([
      ['Person', person?.id],
      ...questionFacts(complete),
      ['Submitters', person && [...submitters].join(', ')],
      ...setFacts(proven, policy),
    ]),
    person?.text ?? (rows.length > 0 && table(['INDEX', 'RECORDED', 'SUBMITTER', 'EVENT'], rows)),
    otherEvents > 0 && `These entries are batches that also hold ${counted(otherEvents, 'other event')}.`,
    ...(person ? [] : encryptedText(entries)),
    `It proves:\n${bullets(proves)}`,
    `It does not prove:\n${bullets(open)}`,
  ]
    .filter(Boolean)
    .join('\n\n')
}

/** The first event of the entry that answers a question, and how many more do. */
function answerIn({ proven, record }: ProvenEntry, { questions }: ProvenComplete): string {
  if (proven.claims.length === 0) return record ?? proven.kind
  const claims = answersIn({ ...proven, submitter: proven.submitter?.name }, questions)
  if (claims.length === 0) return '(a batch in which no single event meets all conditions)'
  return claimLines({ claims }, 1).join(', ')
}

/** A paragraph for the maker of a proof, if its question is narrower than it may seem. */
export function limitsText({ questions }: ProvenComplete): string[] {
  const limits = limitsOf(questions)
  return limits.length > 0 ? [`It does not prove:\n${bullets(limits)}`] : []
}

/** Where a new proof differs from what its maker may expect. */
export function completeWarnings(
  { to, notShown, otherEvents }: ProvenComplete,
  request: ProofRequest,
): string[] {
  const selection = 'complete' in request ? request : undefined
  const warnings: string[] = []
  if (to < (selection?.complete.to ?? to)) {
    warnings.push(`The period is not over, so the proof ends now, at ${formatInstant(to - 1)}.`)
  }
  if (notShown.length > 0 && selection?.isListOnly === false) {
    warnings.push(
      `The node has pruned ${counted(notShown.length, 'listed entry', 'listed entries')}, which the proof cannot show.`,
    )
  }
  if (otherEvents > 0) {
    warnings.push(
      `The proof also discloses ${counted(otherEvents, 'other event')}, because a batch is signed as a whole. --list-only discloses none.`,
    )
  }
  return warnings
}

/** The options of `qat verify` that ask the proof's question, each after a space. Empty if they cannot express it. */
export function questionArguments({ questions, from, to }: Inquiry): string {
  const asked = kindAsked(questions)
  const { subjectName, ...question } = asked?.conditions ?? questions[0]!
  if ((!asked && questions.length > 1) || question.payloadType !== undefined) return ''
  if (question.subject !== undefined && (subjectName !== undefined || question.subject.includes('*')))
    return ''
  const values = {
    ...(asked && { kind: asked.kind }),
    ...question,
    ...(subjectName && { subject: `${subjectName}@*` }),
    ...(from > 0 && { from: formatInstant(from) }),
    to: formatInstant(to - 1),
  }
  return Object.entries(values)
    .map(([name, value]) => ` --${name} ${shellWord(String(value))}`)
    .join('')
}
