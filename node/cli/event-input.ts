/** Builds events in CloudEvents 1.0 JSON from options and files. */
import { toHex, utf8 } from '../../src/bytes.ts'
import { sha256 } from '../../src/crypto/hash.ts'
import { errorCode, errorMessage, FormatError } from '../../src/errors.ts'
import { parseExactJson } from '../../src/exact-json.ts'
import { array, type Json, type JsonObject, object } from '../../src/json.ts'
import { FILLED_IN_BYTES } from '../../src/ledger/batches.ts'
import { fillIn } from '../../src/ledger/filled-in.ts'
import { BATCH_PAYLOAD_BYTES_MAX, ENTRY_BYTES_MAX, INDEX_MAX } from '../../src/limits.ts'
import { isCdEventType, withCdEvent } from '../capture/cdevents.ts'
import { type CallContext, contextOfCall } from '../capture/context/call-context.ts'
import { aboutCommit, type PipelineContext } from '../capture/context/pipeline-context.ts'
import { expand, type Phase } from '../capture/shorthand.ts'
import { checkEvent, completeEvent, SUBJECT_BY_RULE } from '../client/complete-event.ts'
import { inFile, readInput, readTextInput } from '../platform/files.ts'
import { editedText, isUnfinished, parseJsonText } from '../platform/json-fault.ts'
import { OperationError } from '../platform/operation-error.ts'
import { readCsvEvents } from './csv-events.ts'
import type { EvidenceFile } from './evidence-file.ts'
import { printWarning } from './output.ts'
import { batchTimeParser } from './time-options.ts'

export interface EventOptions {
  /** A sentence, from which type, subject and data are made. */
  readonly event?: string
  readonly phase?: Phase
  /** Evidence. Each file gets an event with its digest and a summary. */
  readonly file?: readonly string[]
  readonly type?: string
  readonly source?: string
  readonly subject?: string
  readonly sealRules?: string
  /** `@file`, `-` for standard input, or the JSON itself. */
  readonly data?: string
  readonly id?: string
  readonly time?: string
  readonly batch?: string
}

/** Limit for a batch file: some thousand entries. */
const BATCH_BYTES_MAX = 67_108_864

/**
 * Reads one event from the options, one for each `file`, or the events of the file `batch`. There the options replace missing
 * attributes.
 */
export async function readEvents(options: EventOptions): Promise<JsonObject[]> {
  const context = await contextOfCall(options.source === undefined || options.subject === undefined)
  if (options.batch !== undefined) return readBatch(options.batch, options, context)
  if (options.file === undefined) {
    const data = options.data === undefined ? undefined : await readData(options.data)
    return [eventOf(options, context, data)]
  }
  const files = await readEvidenceFiles(options.file, options)
  const events = files.map((file) => {
    const { path = file.name } = file.data.file as JsonObject
    // A repeated command gives each file the same id again.
    const id = options.id !== undefined && files.length > 1 && { id: `${options.id}:${path}` }
    return eventOf({ ...options, ...id }, aboutCommit(context, file.data.commit), file.data, file)
  })
  for (const { warning } of files) if (warning !== undefined) printWarning(warning)
  return events
}

/**
 * The events of a call whose file `failed` could not be opened. They take neither the type nor the id of the call: the type could
 * be evidence of something, and a repeated call needs the id.
 */
export async function unopenedEvents(
  { file = [], source, subject }: EventOptions,
  failed: string,
): Promise<JsonObject[]> {
  const context = await contextOfCall(source === undefined || subject === undefined)
  const about = { ...(source !== undefined && { source }), ...(subject !== undefined && { subject }) }
  const { describeUnopened } = await import('./evidence-file.ts')
  return describeUnopened(file, failed).map((each) => eventOf(about, context, each.data, each))
}

function eventOf(
  options: EventOptions,
  context: CallContext,
  data: Json | undefined,
  file?: EvidenceFile,
): JsonObject {
  if (options.event?.trim() === '')
    throw new OperationError('usage', '--event is empty. Describe what happened in a few words.')
  const short = expand(options.event, options.phase, data)
  const named = {
    ...options,
    type: options.type ?? short.type ?? file?.type,
    source: options.source ?? context.source,
    subject: options.subject ?? context.subject ?? short.subject ?? file?.name ?? subjectByRule(options),
  }
  if (named.type === undefined)
    throw new OperationError(
      'usage',
      '--type is needed, unless you give --event, --phase, --file, --batch or --in-toto.',
    )
  if (named.subject === undefined)
    throw new OperationError(
      'usage',
      '--subject is needed, because this is neither a pipeline nor a clone with a remote.',
    )
  const given = completeEvent({}, named, short.data ?? data)
  const event = isCdEventType(given.type) ? withCdEvent(given, new Date().toISOString()) : given
  // The time is part of a CDEvent, so with another time it would be another event.
  if (event !== given && options.id !== undefined && options.time === undefined)
    throw new OperationError(
      'usage',
      'Give --time, too, so that the CDEvent is the same if you rerun the command.',
    )
  checkEvent(event)
  // An attempt or step that repeats the event may have another context: `filledin` lists it.
  const { headcommit, attributes } = context
  const head = headcommit !== undefined && options.id === undefined && { headcommit }
  return fillIn({ ...event, ...head }, attributes)
}

function subjectByRule({ sealRules }: EventOptions): string | undefined {
  return sealRules ? SUBJECT_BY_RULE : undefined
}

/** Loads the readers of reports only here: most events need none. */
async function readEvidenceFiles(paths: readonly string[], options: EventOptions): Promise<EvidenceFile[]> {
  if (options.data !== undefined) throw new OperationError('usage', 'Do not combine --file with --data.')
  const { describeFiles } = await import('./evidence-file.ts')
  return describeFiles(paths, options.type)
}

async function readBatch(
  path: string,
  options: EventOptions,
  { source, subject, attributes }: PipelineContext,
): Promise<JsonObject[]> {
  for (const name of ['id', 'data', 'event', 'phase', 'file'] as const) {
    if (options[name] !== undefined)
      throw new OperationError('usage', `--${name} is for one event. Do not combine it with --batch.`)
  }
  const { traceparent } = attributes
  const text = await readTextInput(path, BATCH_BYTES_MAX)
  const csv = /^\s*(?:[[{]|$)/.test(text) ? undefined : inFile(path, () => readCsvEvents(text))
  if (csv?.warning) printWarning(csv.warning)
  const timeOf = batchTimeParser()
  const checkId = idCheck()
  return inFile(path, () => {
    const items = csv?.rows.map(({ event }) => event) ?? array(parseBatch(text), 'The batch', 0, INDEX_MAX)
    if (items.length === 0) throw new FormatError('missing-field', 'It contains no event.')
    return items.map(readItem)
  })

  function readItem(item: Json, i: number): JsonObject {
    try {
      const given = object(item, 'It')
      const time = typeof given.time === 'string' && { time: timeOf(given.time) }
      const event = completeEvent(
        { ...given, ...time },
        { source, subject: subject ?? subjectByRule(options), ...options },
      )
      checkEvent(event)
      // The trace leads to the other events of the pipeline run, which have the rest of the context.
      const traced = traceparent === undefined ? event : fillIn(event, { traceparent })
      checkSize(traced)
      if (csv) checkId(event, csv.rows[i]!.line)
      return traced
    } catch (cause) {
      const which = csv ? `The event in line ${csv.rows[i]!.line}` : `Event ${i + 1}`
      throw new FormatError('bad-event', `${which} is invalid: ${errorMessage(cause)}`, {}, { cause })
    }
  }
}

/**
 * Rejects a row that reuses the id of another one, as the items of one order do. The ledger would refuse it only after it has
 * recorded the rows before it, which nobody can take back.
 */
function idCheck(): (event: JsonObject, line: number) => void {
  const seen = new Map<string, { readonly event: JsonObject; readonly line: number }>()
  return (event, line) => {
    const name = JSON.stringify([event.source, event.id])
    const first = seen.get(name)
    if (!first) seen.set(name, { event, line })
    else if (JSON.stringify(first.event) !== JSON.stringify(event)) {
      const advice = 'Give each row its own id, or rename the column to keep it as data.'
      throw new FormatError(
        'bad-event',
        `Line ${first.line} has the same source and id, but other content. ${advice}`,
      )
    }
  }
}

/** Parses a JSON array, one JSON object over several lines, or one JSON object on each line. */
function parseBatch(text: string): Json {
  if (text.trimStart().startsWith('[')) return parseJsonText(text, BATCH_BYTES_MAX, parseExactJson)
  const lines = text.split('\n').map((line, i) => [line, i + 1] as const)
  const events = lines.filter(([line]) => line.trim() !== '')
  // One object over several lines.
  if (events.length > 1 && isUnfinished(events[0]![0])) return [whole(text)]
  return events.map(([line, number]) => {
    return whole(line, (fault) => `Line ${number}: ${fault.replace('line 1, ', '')}`)
  })
}

function whole(text: string, spell = (fault: string) => fault): Json {
  try {
    return parseJsonText(text, ENTRY_BYTES_MAX, parseExactJson)
  } catch (cause) {
    const message = `${spell(errorMessage(cause))} A batch is a JSON array, or one JSON object on each line.`
    throw new FormatError('json-syntax', message, {}, { cause })
  }
}

/** Reads an in-toto statement. Only its encoding may change, to plain UTF-8. Throws OperationError `file`. */
export async function readStatement(path: string): Promise<Uint8Array> {
  const bytes = await readEvidence(path)
  return inFile(path, () => {
    const text = editedText(bytes)
    parseJsonText(text, ENTRY_BYTES_MAX, parseExactJson)
    return utf8(text)
  })
}

/** Reads a file that must fit into one entry. Throws OperationError `file`. */
async function readEvidence(path: string): Promise<Uint8Array> {
  const bytes = await readInput(path, BATCH_BYTES_MAX)
  if (bytes.length > ENTRY_BYTES_MAX) throw tooLargeFile(path, bytes)
  return bytes
}

/** The error for a file that does not fit into an entry. It says how to log its digest. */
export function tooLargeFile(path: string, bytes: Uint8Array): OperationError {
  const name = path === '-' ? 'Standard input' : path
  return new OperationError('file', insteadOf(name, bytes), { path, bytes: bytes.length })
}

/** Says how to log the digest of data that is too large. */
function insteadOf(what: string, bytes: Uint8Array): string {
  const digest = `--data '{"sha256":"${toHex(sha256(bytes))}"}'`
  return `${what} has ${bytes.length} bytes, but an entry holds only about 45,000. Keep it, and log its digest as an event: ${digest}`
}

export async function readData(spec: string): Promise<Json> {
  if (spec === '-' || spec.startsWith('@')) {
    const path = spec === '-' ? spec : spec.slice(1)
    const bytes = await readEvidence(path)
    return inFile(path, () => parseJsonText(editedText(bytes), ENTRY_BYTES_MAX, parseExactJson))
  }
  const bytes = utf8(spec)
  if (bytes.length > ENTRY_BYTES_MAX) throw new OperationError('usage', insteadOf('--data', bytes))
  try {
    return parseJsonText(spec, ENTRY_BYTES_MAX, parseExactJson)
  } catch (cause) {
    if (errorCode(cause) !== 'json-syntax') {
      throw new OperationError('usage', `--data is invalid: ${errorMessage(cause)}`, {}, { cause })
    }
    const what =
      '--data takes JSON, @FILE, or - for standard input. Put text in two pairs of quotes: \'"text"\'.'
    const message = `${what} ${errorMessage(cause)}`
    throw new OperationError('usage', message, {}, { cause })
  }
}

/** Rejects an event that fits into no entry, before any event of the batch is recorded. */
function checkSize(event: JsonObject): void {
  const bytes = utf8(JSON.stringify(event)).length
  if (bytes <= BATCH_PAYLOAD_BYTES_MAX - FILLED_IN_BYTES) return
  const what = `Event ${JSON.stringify(event.id)} has ${bytes} bytes, but events of a batch may have at most`
  const most = BATCH_PAYLOAD_BYTES_MAX - FILLED_IN_BYTES
  throw new OperationError('file', `${what} ${most}. Log large files by its SHA-256.`, { bytes })
}
