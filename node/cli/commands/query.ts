/** `qat query`: lists entries by source, type, subject, submitter, text and time. */

import { type Command, Option } from 'commander'
import { errorMessage } from '../../../src/errors.ts'
import type { JsonObject } from '../../../src/json.ts'
import { envelopeFromJson } from '../../../src/ledger/dsse.ts'
import { decodeExactEvents } from '../../../src/ledger/entry-events.ts'
import { disclosuresByEvent } from '../../../src/light/disclosures.ts'
import { INDEX_MAX } from '../../../src/limits.ts'
import { claimsOf, type EntryFilter } from '../../api/entry-filter.ts'
import { eventRangeOf, matchingEvents } from '../../api/query-match.ts'
import type { EntryView } from '../../api/results.ts'
import { OperationError } from '../../platform/operation-error.ts'
import { table } from '../../platform/text.ts'
import {
  addFilterOptions,
  filterOf,
  linearizableOption,
  type RpcOptions,
  rpcOption,
  tokenOption,
  wholeNumber,
} from '../options.ts'
import { endWithReader, printJson, printText } from '../output.ts'
import {
  addPersonOptions,
  batchedForPerson,
  type FoundPerson,
  findPerson,
  type PersonOptions,
  valuesOf,
} from '../person-options.ts'
import { policyOption, type ReadTarget, readEntries, sayVerified } from '../read-entries.ts'
import { ENTRY_COLUMNS, entryCells, entryJson } from '../text/entry.ts'
import { isAbout, personText } from '../text/person.ts'
import { checkRange, fromTime, toTime } from '../time-options.ts'

export interface QueryOptions extends RpcOptions, ReadTarget, EntryFilter {
  readonly from?: string
  readonly to?: string
  readonly eventFrom?: string
  readonly eventTo?: string
  readonly order?: string
  readonly linearizable?: true
  readonly submitter?: string
  readonly text?: readonly string[]
}

interface Options extends QueryOptions, PersonOptions {
  readonly limit: number
  readonly all?: true
}

const EXAMPLES = `
Examples:
  qat query --source //ci/build --limit 20
  qat query --text CVE-2026 --from 90d
  qat query --type 'deploy.*' --event-from 2026-Q1 --event-to 2026-Q1
  qat query --data-subject 4711 --reader-key privacy.key --from 2026-01
  qat query --subject app@1.2 --from 2026-01-01 --order asc --all --json \\
    > evidence.jsonl

--from and --to use the time at which the ledger recorded an entry. --event-from
and --event-to use the time that the event's producer claims. "qat help times"
lists the forms of times.

--json prints one line for each entry, with the signed envelope and the decoded
payload.

--data-subject finds the person's pseudonyms, and lists who did what, when and
why, with the decrypted changes. It lists all events unless you give --limit.
--json has the decrypted values as "disclosed".

With a given or pinned trust policy, each entry is verified before it is
printed. The node can still omit entries; "qat prove --complete" proves that
none is missing.
`

export function addQueryCommand(program: Command): void {
  const command = program
    .command('query')
    .description('list entries')
    .addOption(rpcOption())
    .addOption(tokenOption())
  addPersonOptions(addFilterOptions(command), 'only events about the person with this id, decrypted')
    .option('--submitter <name>', 'only entries signed by this member')
    .option('--text <text...>', 'only entries that contain all of these texts, ignoring case')
    .option('--from <time>', 'only entries recorded at this time or later', fromTime)
    .option('--to <time>', 'only entries recorded at this time or earlier', toTime)
    .option('--event-from <time>', 'only entries whose event happened at this time or later', fromTime)
    .option('--event-to <time>', 'only entries whose event happened at this time or earlier', toTime)
    .addOption(
      new Option('--order <order>', 'oldest first (asc) or newest first (desc)')
        .choices(['asc', 'desc'])
        .default('desc'),
    )
    .option('--limit <count>', 'maximum number of entries', wholeNumber(1, INDEX_MAX), 50)
    .option('--all', 'list all matching entries')
    .addOption(policyOption())
    .addOption(linearizableOption())
    .addHelpText('after', EXAMPLES)
    .action(async (_options, command: Command) =>
      query(
        batchedForPerson(command.optsWithGlobals<Options>()),
        command.getOptionValueSource('limit') !== 'default',
      ).catch(explainOlderNode),
    )
}

async function query(options: Options, isLimitGiven: boolean): Promise<void> {
  checkRange(options.from, options.to)
  checkRange(options.eventFrom, options.eventTo, 'event-')
  const wanted = options.all ? INDEX_MAX : options.limit
  endWithReader()
  const person = await findPerson(options)
  if (person) return queryPerson(person, options, isLimitGiven ? wanted : INDEX_MAX)
  let shown = 0
  const { columns, cells } = layoutOf(options)
  let hasMixed = false
  const onMixed = () => {
    hasMixed = true
  }
  const how = { wanted, linearizable: options.linearizable === true, showsStatus: true, onMixed }
  for await (const entries of readEntries(options, queryOf(options), how)) {
    if (options.json) for (const entry of entries) printJson(entryJson(entry))
    // Each page is printed when it arrives, so a long list starts at once and needs little memory.
    else if (entries.length > 0) printText(table(shown === 0 ? columns : [], entries.map(cells)))
    shown += entries.length
  }
  if (shown === 0 && !options.json)
    printText(hasMixed ? 'No entry that this token may read matches.' : 'No entry matches.')
  await sayVerified(options, 'Whether the node has left entries out cannot be verified.')
}

async function queryPerson(person: FoundPerson, options: Options, wanted: number): Promise<void> {
  const found = new Map<string, EntryView>()
  const how = { wanted, linearizable: options.linearizable === true, showsStatus: true }
  for (const subject of person.pseudonyms) {
    for await (const page of readEntries(options, queryOf({ ...options, subject }), how))
      for (const view of page) found.set(view.id, view)
  }
  const direction = options.order === 'asc' ? 1 : -1
  const views = [...found.values()].sort((a, b) => direction * (a.index! - b.index!)).slice(0, wanted)
  const events = views.map(({ entry }) =>
    decodeExactEvents(envelopeFromJson(entry).payload).filter((event) => isAbout(person, event)),
  )
  const values = await valuesOf(person, events.flat(), options)
  if (options.json) {
    const valuesIn = disclosuresByEvent(values)
    for (const [i, view] of views.entries())
      printJson({ ...entryJson(view), disclosed: events[i]!.flatMap(valuesIn) })
  } else {
    const listed = views.flatMap(({ index }, i) => events[i]!.map((event) => ({ index: index!, event })))
    printText(listed.length > 0 ? personText(person, listed, values) : 'No entry that you may read matches.')
  }
  await sayVerified(options, 'Whether the node has left entries or pseudonyms out cannot be verified.')
}

/** A search by event time also shows that time, of the first event that matches. */
function layoutOf(options: Options): {
  columns: readonly string[]
  cells(view: EntryView): readonly string[]
} {
  const wanted = { ...filterOf(options), ...eventRangeOf(options) }
  if (options.eventFrom === undefined && options.eventTo === undefined)
    return { columns: ENTRY_COLUMNS, cells: (view) => entryCells(view, wanted) }
  return {
    columns: ENTRY_COLUMNS.map(String).toSpliced(1, 0, 'HAPPENED'),
    cells: (view) =>
      entryCells(view, wanted).toSpliced(1, 0, matchingEvents(claimsOf(view.entry), wanted)[0]?.time ?? '-'),
  }
}

function explainOlderNode(cause: unknown): never {
  if (!/There is no parameter "event(?:From|To)"/.test(errorMessage(cause))) throw cause
  const message =
    'This node runs an earlier release, which cannot search by event time. Upgrade it, or use --from and --to.'
  throw new OperationError('refused', message, {}, { cause })
}

/** Pages of matching entries, up to `wanted` entries in all. */
export function queryPages(options: QueryOptions, wanted: number): AsyncGenerator<readonly EntryView[]> {
  return readEntries(options, queryOf(options), { wanted, linearizable: options.linearizable === true })
}

/** The parameters of `entry.query`. */
export function queryOf(options: QueryOptions): JsonObject {
  const { from, to, eventFrom, eventTo, order, submitter, text } = options
  return {
    ...filterOf(options),
    ...(submitter !== undefined && { submitter }),
    ...(text !== undefined && { text: [...text] }),
    ...(from !== undefined && { from }),
    ...(to !== undefined && { to }),
    ...(eventFrom !== undefined && { eventFrom }),
    ...(eventTo !== undefined && { eventTo }),
    ...(order !== undefined && { order }),
  }
}
