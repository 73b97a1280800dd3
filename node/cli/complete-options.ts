/** The options with which `qat verify` states the question of a proof of completeness. */
import { type Command, Option } from 'commander'
import { pseudonymOf } from '../../src/ledger/pseudonym.ts'
import type { ProvenComplete } from '../../src/light/complete.ts'
import { type Asked, askedAbout, askedOf } from '../client/complete-asked.ts'
import { OperationError } from '../platform/operation-error.ts'
import type { Person } from './text/person.ts'
import { checkRange, fromTime, toTime } from './time-options.ts'

export interface QuestionOptions {
  readonly source?: string
  readonly type?: string
  readonly kind?: string
  readonly subject?: string
  readonly dataSubject?: string
  readonly submitter?: string
  readonly from?: string
  readonly to?: string
}

export const QUESTION_HELP = `--source, --type, --kind, --subject, --submitter, --from, --to: the question
that you asked. The proof must be from "qat prove --complete", and must answer
exactly that. Without them, the command shows the sender's question.

--data-subject: the proof must list the events of this person. --disclosed gives
the file from "qat prove --disclosure", which ties the pseudonyms to the id.`

export function addQuestionOptions(command: Command): Command {
  return command
    .option('--source <uri>', 'require the complete list of entries from this source')
    .option('--type <name>', 'require the complete list of entries of this type')
    .option('--kind <kind>', 'require the complete list of entries of this kind: deployment or exception')
    .option('--subject <name>', 'require the complete list of entries about this subject, or NAME@*')
    .addOption(
      new Option('--data-subject <id>', 'require the complete list of events about this person').conflicts([
        'subject',
        'kind',
      ]),
    )
    .option('--submitter <name>', 'require the complete list of entries signed by this member')
    .option('--from <time>', 'the start of the period of that list; default: the beginning', fromTime)
    .option('--to <time>', "the end of that period, included; default: the proof's own", toTime)
}

/** Undefined if none of the options is given. Throws OperationError `usage`. */
export function questionIn(options: QuestionOptions, person?: Person): Asked | undefined {
  const { source, type, kind, subject, submitter, from, to } = options
  if ([source, type, kind, subject, submitter, from, to, person].every((value) => value === undefined))
    return undefined
  checkRange(from, to)
  return person ? askedAbout(person.pseudonyms, options) : askedOf(options)
}

/** The verifier derives the pseudonyms itself, so the sender cannot pass off those of somebody else. */
export function personIn({ dataSubject: id }: QuestionOptions, salts: readonly string[]): Person | undefined {
  if (id === undefined && salts.length === 0) return undefined
  if (id && salts.length > 0) return { id, pseudonyms: salts.map((salt) => pseudonymOf(salt, id)) }
  const message = id
    ? 'A proof does not say whose it is. With --data-subject, also give --disclosed and the file from "qat prove --disclosure".'
    : "To verify the list of one person's events, give that person's id with --data-subject."
  throw new OperationError('usage', message)
}

/** Throws OperationError unless the list has entries under the person's pseudonyms. */
export function checkPerson({ pseudonyms }: Person, { questions, list }: ProvenComplete): void {
  if (!questions.every(({ subject = '' }) => pseudonyms.includes(subject))) {
    const message =
      'The proof is not about this person. Check the spelling of the id, and that the disclosure belongs to this proof.'
    throw new OperationError('verification-failed', message, { step: 'other-question' })
  }
  if (list.length > 0) return
  const message =
    'Nothing is verified. The list is empty, as it would be for an invented pseudonym, so it says nothing about this person.'
  throw new OperationError('not-judged', message, { step: 'unanswerable' })
}
