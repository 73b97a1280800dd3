/** Records grants and withdrawals. Neither gives a verdict: each gate judges them by its own rules. */
import { QatError } from '../../../../src/errors.ts'
import { durationText } from '../../../../src/notes/time.ts'
import { KINDS } from '../../../capture/declaration.ts'
import { type ExceptionScope, GRANTED, WITHDRAWN } from '../../../capture/exception-facts.ts'
import { known } from '../../../capture/members.ts'
import { printJson, printText, printWarning } from '../../../cli/output.ts'
import { OperationError } from '../../../platform/operation-error.ts'
import { printable } from '../../../platform/text.ts'
import { eventOf } from '../record.ts'
import { withdrawnBy } from '../withdrawn.ts'
import { openRecorder } from './open-log.ts'
import type { AskOptions } from './options.ts'

interface ExceptionOptions extends AskOptions {
  readonly evidence?: string
  readonly phase?: string
  readonly finding?: string
  readonly reason?: string
  readonly by?: string
  readonly source?: string
  /** In ms. */
  readonly for?: number
}

const SHOWN = 5

export async function grant(options: ExceptionOptions): Promise<void> {
  const { evidence, finding, json } = options
  if ((evidence ?? finding) === undefined)
    throw usage('Name one requirement with --evidence, or one finding with --finding.')
  const { result } = await record(GRANTED, options)
  if (evidence !== undefined && !Object.hasOwn(KINDS, evidence))
    printWarning(
      `${JSON.stringify(evidence)} is no kind of evidence, so it must be a group in the gate rules.`,
    )
  if (json) printJson(result)
  else
    printText(
      `Entry ${result.index} records an exception for ${scopeText(result)}. It ends in ${durationText(options.for! / 1_000)}.\n` +
        'It counts only if the gate rules allow it, which "qat gate" shows.',
    )
}

export async function withdraw(options: ExceptionOptions): Promise<void> {
  const { result, target } = await record(WITHDRAWN, options)
  // A key can sign without any right to read. The withdrawal holds all the same.
  const found = await withdrawnBy(target, result, result.index).catch((error: unknown) => {
    if (!(error instanceof QatError)) throw error
    printWarning(`The node did not say which exceptions this ends: ${error.message}`)
  })
  const ended = found?.ended.map(({ entry }) => entry)
  if (options.json) printJson({ ...result, ended })
  else {
    printText(`Entry ${result.index} records a withdrawal for ${scopeText(result)}.`)
    for (const each of found?.ended ?? [])
      printText(`It ends the exception in entry ${each.entry}, for ${scopeText(each)}.`)
  }
  if (ended?.length === 0)
    printWarning(
      'It matches no active grant that this credential can read. Unless you meant a VEX statement or an emergency release, nothing has ended.',
    )
  for (const each of found?.remaining.slice(0, SHOWN) ?? [])
    printWarning(`The grant in entry ${each.entry}, for ${scopeText(each)}, has not ended.`)
}

async function record(type: string, options: ExceptionOptions) {
  const { evidence, phase, finding, reason, by, source } = options
  const subject = subjectOf(options)
  if (evidence !== undefined && finding !== undefined)
    throw usage('Give either --evidence for a whole requirement, or --finding for one finding.')
  const data = known({ evidence, phase, finding, reason, seconds: options.for && options.for / 1_000, by })
  const { record: send, target } = await openRecorder(options)
  const [recorded] = await send([await eventOf(type, subject, data, source)]).catch(adviseToken)
  return { result: { subject, ...data, entry: recorded!.id, index: recorded!.index }, target }
}

/** `qat gate` parses its own options also after a subcommand, so these checks cannot be declared. */
function subjectOf({ subject, commit, artifact, emergency }: ExceptionOptions): string {
  const forms = 'a release such as app@1.2, sha256:DIGEST, or a service such as app@*'
  if ((commit ?? artifact ?? emergency) !== undefined)
    throw usage(`An exception takes no --commit, --artifact or --emergency. Its --subject is ${forms}.`)
  if (
    subject === undefined ||
    !/^[^*]+(?:@\*)?$/.test(subject) ||
    /(?:^|@)sha256:(?![0-9a-f]{64}$)/.test(subject)
  )
    throw usage(`--subject must be ${forms}.`)
  return subject
}

function adviseToken(error: unknown): never {
  if (!(error instanceof QatError) || !['forbidden', 'not-permitted'].includes(error.code)) throw error
  const refusal = error.code === 'forbidden' ? 'The credential may not submit events.' : error.message
  const advice =
    "An admin creates a token for exceptions with: qat auth token add NAME --role submitter --types 'exception.*'"
  throw Object.assign(error, { message: `${refusal} ${advice}` })
}

const usage = (message: string) => new OperationError('usage', message)

function scopeText({ subject, evidence, finding }: ExceptionScope): string {
  return printable(`${subject} (${finding ?? evidence ?? 'all exceptions'})`)
}
