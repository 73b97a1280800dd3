/** `qat log`: records events. Either a local key signs them, or the node's gateway signs for a bearer token. */

import { type Command, Option } from 'commander'
import { errorCode, errorMessage } from '../../../src/errors.ts'
import { readClaims } from '../../../src/ledger/event.ts'
import { PAYLOAD_TYPES } from '../../../src/ledger/payload-types.ts'
import type { Submission } from '../../api/results.ts'
import { PHASES } from '../../capture/shorthand.ts'
import type { Content, EventName } from '../../client/content.ts'
import { inFile } from '../../platform/files.ts'
import { OperationError } from '../../platform/operation-error.ts'
import { counted, factSheet, keptIn } from '../../platform/text.ts'
import { type Delivery, deliver } from '../deliver.ts'
import { type EventOptions, readEvents, readStatement, tooLargeFile, unopenedEvents } from '../event-input.ts'
import { reportKept } from '../not-recorded.ts'
import { addDeliveryOptions, type DeliveryOptions } from '../options.ts'
import { printJson, printStatus, printText, printWarning } from '../output.ts'
import { startedMs } from '../started.ts'
import { eventTime } from '../time-options.ts'

interface Options extends DeliveryOptions, EventOptions {
  readonly inToto?: string
}

const EXAMPLES = `
Examples:
  qat log --event "Build started" --key qkd_key
  qat log --type ci.build.finished --data '{"ok":true}'
  qat log --file results.sarif
  qat log --file build/test-results/*.xml
  qat log --token "$QAT_TOKEN" --source //ci/build --type ci.build.finished \\
    --subject app@1.2 --data @build.json
  qat log --key team.key --source //ci/build --type ci.build.finished \\
    --subject app@1.2 --data '{"ok":true}'
  qat log --key team.key --in-toto provenance.json
  qat log --key team.key --type shop.order.placed --subject order-7 \\
    --data '{"email":"anna@example.org","items":2}' --seal data.email \\
    --data-subject customer-4711
  make-events | qat log --token "$QAT_TOKEN" --batch - --json

Pipelines: in GitHub Actions, GitLab CI, Jenkins, CircleCI, Azure Pipelines and
Buildkite, the source, commit, run, author and link of the event are detected.
Explicit options take precedence.

Secrets: the values of variables such as NPM_TOKEN, and text that looks like a
token, are replaced with *** before the event is signed, stored or sent. The
command then prints a warning.

Signatures: with --key, the command signs the entry with that key. An encrypted
key needs QAT_PASSPHRASE, QAT_PASSPHRASE_FILE or a terminal. Without --key, the
node signs with its gateway key on behalf of the bearer token.

In GitHub Actions, --oidc needs no secret: a job with the permission
"id-token: write" obtains a token for the node. The node's operator decides what
the job may log. In other CI systems, pass the job's token as QAT_TOKEN.

No response: the command writes the event to a local spool before sending it. If
no node responds in time, it prints a warning and exits with code 0. The next
"qat log" or "qat agent spool flush" sends the event. With --require, the
command fails instead, but the event stays in the spool and is sent later.

No credential: if the token is missing or rejected, the command spools the
event, warns that it is NOT recorded, and exits with code 0 unless you give
--require. To send it, run "qat agent spool flush" with a valid token.

Retries are idempotent: an event with the same --source, --id and content is
recorded only once, whichever node, key or token is used.

Personal data: events cannot be removed from the ledger. --seal encrypts a field
before the event is signed. Only readers named by the ledger's admins can
decrypt it, and it can be erased later. --seal-rules or QAT_SEAL_RULES selects
the fields with a rules file:
  [{"source":"//shop*","seal":["data.email"],"dataSubject":"data.customer"}]
With "pseudonym":true, a rule also encrypts the id of the person, and makes
their pseudonym the subject. Such events are not spooled while no node responds.

Batches: the events share signatures, but each gets its own entry and result.
Before protocol version 3, events of one source and type share entries. Events
of one source and type keep their order. --timeout applies to the whole batch,
and unsent events stay in the spool. Numbers are recorded exactly as written.

CSV: the first row names the columns. id, source, type, subject and time set
those attributes, and data may hold JSON. Any other column becomes a text field
of the data. Options supply the values that a row lacks. Rows with an id can be
imported again without creating duplicates.
`

export function addLogCommand(program: Command): void {
  const command = program
    .command('log')
    .description('record an event')
    .option('--event <text>', 'short description of the event; sets type, subject and data')
    .option('--type <name>', 'type of the event; for a CDEvents type, the data is validated')
    .addOption(new Option('--phase <phase>', 'phase of the work, instead of a type').choices(PHASES))
    .option('--source <uri>', 'system that reports the event (default: this pipeline, clone or machine)')
    .option('--subject <name>', 'what the event is about, such as a version (default: repository and commit)')
    .option('--data <json>', 'event data: JSON, @FILE, or - for standard input')
    .option('--id <id>', 'id of the event, unique for its source (default: a random UUID)')
    .option('--time <time>', 'time of the event, such as 2026-01-31T12:00:00Z (default: now)', eventTime)
    .option(
      '--file <file...>',
      'report or artifact to record by its SHA-256 and a summary: SARIF, SBOM, tests, coverage, …; repeatable',
    )
    .option('--batch <file>', 'several events: a JSON array, JSON lines or CSV; - for standard input')
    .option(
      '--seal <field>',
      'encrypt this field of the data, such as data.email, so that it can be erased; repeatable',
      (place: string, earlier: readonly string[] = []) => [...earlier, place],
    )
    .option('--data-subject <id>', 'person whose data --seal encrypts, such as a customer number')
    .option('--policy <file>', 'for --seal: the trust policy (default: the pinned one)')
    .option('--in-toto <file>', 'record an in-toto statement instead of an event; needs --key')
  addDeliveryOptions(command)
    .addHelpText('after', EXAMPLES)
    .action(async (_options, command: Command) => log(command.optsWithGlobals<Options>()))
}

async function log(options: Options): Promise<void> {
  const contents = contentsOf(options)
  await deliverAndReport(contents, options).catch(async (cause: unknown) => {
    const [content] = await contents
    if (content && 'statement' in content && errorCode(cause) === 'too-large')
      throw tooLargeFile(options.inToto!, content.statement)
    throw cause
  })
}

/** Delivers what the user has given, and prints what became of it, also if the user interrupts. */
export async function deliverAndReport(given: Promise<Content[]>, options: DeliveryOptions): Promise<void> {
  let state = 'Nothing was recorded.'
  const removeHandlers = sayOnSignal(() => `Interrupted. ${state}`)
  const onKept = (spool: string) => {
    state = keptIn(spool)
  }
  const deliveries = given.then((contents) => deliver(contents, options, { startMs: startedMs(), onKept }))
  report(await deliveries.finally(removeHandlers), options.json === true)
}

/** Prints what became of the events. Throws if the ledger refused one. */
function report(deliveries: readonly Delivery[], json: boolean): void {
  for (const delivery of deliveries) {
    const { outcome, events } = delivery
    if (outcome === 'recorded') {
      const { submission } = delivery
      if (json) printJson({ ...submission, ...(events.length > 0 && { events }) })
      else printText(submissionSheet(submission, events))
    } else if (outcome === 'kept' && json) {
      const { reason, spool } = delivery
      const { code, message } = reason
      printJson({ status: 'kept', events, spool, reason: { code, message } })
    }
  }
  const kept = deliveries.filter(({ outcome }) => outcome === 'kept')
  const [first] = kept
  if (first?.outcome === 'kept') reportKept(first, kept.length)
  for (const delivery of deliveries) if (delivery.outcome === 'refused') throw delivery.reason
}

/** On Ctrl-C and SIGTERM, says what became of the event, and ends by that signal. Returns how to stop that. */
function sayOnSignal(message: () => string): () => void {
  const signals = ['SIGINT', 'SIGTERM'] as const
  const removeHandlers = () => {
    for (const signal of signals) process.removeListener(signal, onSignal)
  }
  const onSignal = (signal: NodeJS.Signals) => {
    removeHandlers()
    printStatus(message())
    process.kill(process.pid, signal)
  }
  for (const signal of signals) process.on(signal, onSignal)
  return removeHandlers
}

async function contentsOf(options: Options): Promise<Content[]> {
  if (options.inToto !== undefined) return [{ statement: await statementOf(options.inToto, options) }]
  try {
    return [{ events: await readEvents(options) }]
  } catch (error) {
    if (options.file && error instanceof OperationError && error.code === 'file')
      await recordUnopened(String(error.facts.path), options)
    throw error
  }
}

/** A build that breaks before its tests leaves no report. The report of an earlier run must not stand in for it. */
async function recordUnopened(path: string, { seal, dataSubject, ...options }: Options): Promise<void> {
  if ((options.key ?? options.token ?? options.oidc) === undefined) return
  try {
    const contents = [{ events: await unopenedEvents(options, path) }]
    const deliveries = await deliver(contents, options, { startMs: startedMs() })
    const other = deliveries.find(({ outcome }) => outcome !== 'recorded')
    if (other?.outcome === 'refused') throw other.reason
    printStatus(
      'No report is recorded, only this failure. Gates stop counting earlier reports from the same paths.',
    )
    if (other?.outcome === 'kept') reportKept(other)
  } catch (cause) {
    printWarning(`Earlier reports from the same paths may still count: ${errorMessage(cause)}`)
  }
}

async function statementOf(path: string, options: Options): Promise<Uint8Array> {
  if (options.key === undefined)
    throw new OperationError('usage', '--in-toto needs --key, because the author of a statement signs it.')
  for (const name of [
    'event',
    'type',
    'phase',
    'source',
    'subject',
    'data',
    'id',
    'time',
    'file',
    'batch',
  ] as const) {
    if (options[name] !== undefined) {
      throw new OperationError(
        'usage',
        `Do not combine --${name} with --in-toto: the statement contains everything.`,
      )
    }
  }
  const statement = await readStatement(path)
  return inFile(path, () => {
    readClaims(PAYLOAD_TYPES.inToto, statement)
    return statement
  })
}

const EVENTS_SHOWN = 5

function submissionSheet(
  { id, status, index, height, duplicate, event: place }: Submission,
  events: readonly EventName[],
): string {
  const more = events.length - EVENTS_SHOWN
  return factSheet([
    ['Entry', id],
    ...events.slice(0, EVENTS_SHOWN).map((event) => ['Event', String(event.id)] as const),
    ['', more > 0 ? `and ${counted(more, 'further event')}; --json lists all` : undefined],
    ['Place', place && `event ${place.position} of ${place.of} in this entry`],
    ['Status', duplicate ? `${status} (this event was already recorded)` : status],
    ['Index', index],
    ['Block', height],
  ])
}
