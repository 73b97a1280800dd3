/** The options with which `qat verify` states the question of a proof of completeness. */
import type { Command } from 'commander'
import { type Asked, askedOf } from '../client/complete-asked.ts'
import { checkRange, fromTime, toTime } from './time-options.ts'

export interface QuestionOptions {
  readonly source?: string
  readonly type?: string
  readonly kind?: string
  readonly subject?: string
  readonly submitter?: string
  readonly from?: string
  readonly to?: string
}

export const QUESTION_HELP = `--source, --type, --kind, --subject, --submitter, --from, --to: the question
that you asked. The proof must be from "qat prove --complete", and must answer
exactly that. Without them, the command shows the sender's question.`

export function addQuestionOptions(command: Command): Command {
  return command
    .option('--source <uri>', 'require the complete list of entries from this source')
    .option('--type <name>', 'require the complete list of entries of this type')
    .option('--kind <kind>', 'require the complete list of entries of this kind: deployment')
    .option('--subject <name>', 'require the complete list of entries about this subject, or NAME@*')
    .option('--submitter <name>', 'require the complete list of entries signed by this member')
    .option('--from <time>', 'the start of the period of that list; default: the beginning', fromTime)
    .option('--to <time>', "the end of that period, included; default: the proof's own", toTime)
}

/** Undefined if none of the options is given. Throws OperationError `usage`. */
export function questionIn(options: QuestionOptions): Asked | undefined {
  const { source, type, kind, subject, submitter, from, to } = options
  if ([source, type, kind, subject, submitter, from, to].every((value) => value === undefined))
    return undefined
  checkRange(from, to)
  return askedOf(options)
}
