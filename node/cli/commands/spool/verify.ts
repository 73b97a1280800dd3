/** `qat agent spool verify`: finds events that left a spool, and that the ledger does not have. */

import type { Command } from 'commander'
import { formatInstant, type JsonObject } from '../../../../src/json.ts'
import { envelopeToJson } from '../../../../src/ledger/dsse.ts'
import { PAYLOAD_TYPES } from '../../../../src/ledger/payload-types.ts'
import {
  type ChainReport,
  checkChain,
  ownPlaces,
  type Place,
  placeOf,
} from '../../../../src/ledger/spool-chain.ts'
import { asOfSentence } from '../../../../src/light/view-age.ts'
import { actorsOf } from '../../../api/own-event.ts'
import type { EntryView } from '../../../api/results.ts'
import { queuesFor } from '../../../client/send-all.ts'
import { OperationError } from '../../../platform/operation-error.ts'
import { counted } from '../../../platform/text.ts'
import { eventsIn } from '../../../spool/record.ts'
import { Spool, type SpoolQueue } from '../../../spool/spool.ts'
import { type RpcOptions, rpcOption, spoolOption, tokenOption } from '../../options.ts'
import { printJson, printText } from '../../output.ts'
import { policyOption, type ReadTarget, readEntries, verifiedAge } from '../../read-entries.ts'
import type { CheckedSearch, Omitted } from '../../search-check.ts'

interface Options extends RpcOptions, ReadTarget {
  readonly spool: string
}

/** Clocks of nodes and submitters may differ by this much. */
const CLOCKS_MS = 86_400_000

const EXAMPLES = `
Examples:
  qat agent spool verify
  qat agent spool verify 5db8b1cb5f2c4f0a9e3d1c7a6b4e2f80

Each event carries its spool's id, its sequence number and the hash of the
previous event, so gaps are visible in the ledger. The command compares these
numbers with the spool directory, where some events may still be waiting.

Given a spool id (the "spool" attribute of its events), the command needs no
directory. An event reported as missing may then have been refused, or recorded
earlier from elsewhere.

Events of other submitters that name the spool are counted separately. With a
given or pinned trust policy, only verified entries count.
`

export function addVerifyCommand(spool: Command): void {
  spool
    .command('verify [id]')
    .description('check that the ledger has everything that was sent')
    .addOption(rpcOption())
    .addOption(tokenOption())
    .addOption(policyOption())
    .addOption(spoolOption())
    .addHelpText('after', EXAMPLES)
    .action(async (id: string | undefined, _options, command: Command) =>
      verify(id, command.optsWithGlobals<Options>()),
    )
}

interface Verdict extends ChainReport, CheckedSearch {
  readonly spool: string
  readonly recorded: number
  readonly waiting: number
  /** Numbers of events that the ledger refused and the user discarded. */
  readonly discarded: readonly number[]
  /** Events of other submitters that name this spool. */
  readonly foreign: number
}

async function verify(id: string | undefined, options: Options): Promise<void> {
  const verdicts: Verdict[] = []
  let checked: CheckedSearch = {}
  if (id !== undefined) {
    const { beforeSearch } = await import('../../search-check.ts')
    const check = await beforeSearch(options)
    const places = await placesIn(id, options)
    if (places.length === 0)
      throw new OperationError('not-found', `The ledger has no event of the spool ${id}.`)
    const verdict = verdictOf(id, places, { waiting: 0 })
    checked = await check(omittedFrom(places, verdict))
    verdicts.push(verdict)
  } else {
    const queues = await queuesFor(new Spool(options.spool), options.rpc)
    for (const queue of queues)
      if (!queue.statements && !queue.isDamaged) verdicts.push(await judge(queue, options))
    // The directory knows the last number, so an entry that the node leaves out is reported as missing.
    const asOf = verdicts.length > 0 ? await verifiedAge(options) : undefined
    if (asOf) checked = { asOf }
  }
  for (const verdict of verdicts) print({ ...verdict, ...checked }, options.json === true)
  if (checked.asOf && !options.json) printText(asOfSentence(checked.asOf))
  if (verdicts.length === 0 && !options.json) printText('Nothing was sent from this spool to this ledger.')
  const faults = verdicts.reduce((sum, { missing, broken }) => sum + missing.length + broken.length, 0)
  if (faults > 0) {
    throw new OperationError(
      'verification-failed',
      `${counted(faults, 'event is', 'events are')} missing or changed.`,
    )
  }
}

async function judge(queue: SpoolQueue, options: Options): Promise<Verdict> {
  const { files, id, created } = queue
  /** Events that the ledger need not have under their number. */
  const excused = await files.repeated()
  const discarded = await files.discarded()
  const hashes: string[] = []
  let last = 0
  let waiting = 0
  const add = (events: readonly JsonObject[]) => {
    for (const { spoolnumber, spoolprevious } of events) {
      excused.add(Number(spoolnumber))
      if (spoolprevious !== undefined) hashes.push(String(spoolprevious))
    }
  }
  for (const number of (await files.list()).files) {
    const record = await files.read(number)
    if (record === undefined) continue
    // Of a damaged file, the number of its first event is still known.
    last = record === 'damaged' ? number : record.last.number
    if (record === 'damaged') continue
    if (record.last.hash !== undefined) hashes.push(record.last.hash)
    if (!record.waiting) continue
    const events = eventsIn(record.waiting)
    waiting += events.length
    add(events)
  }
  for (const record of (await files.refused()).values())
    if (record !== 'damaged' && record.waiting) add(eventsIn(record.waiting))
  const places = await placesIn(id, options, created - CLOCKS_MS)
  const verdict = verdictOf(id, places, { waiting, last, hashes })
  const missing = verdict.missing.filter((number) => !excused.has(number))
  return {
    ...verdict,
    missing: missing.filter((number) => !discarded.has(number)),
    discarded: missing.filter((number) => discarded.has(number)),
  }
}

/** @param known what the folder of the spool still knows: its last number, and hashes of its events */
function verdictOf(
  spool: string,
  places: readonly SubmittedPlace[],
  { waiting, last, hashes }: { waiting: number; last?: number; hashes?: readonly string[] },
): Verdict {
  const own = ownPlaces(places, hashes)
  const foreign = places.length - own.length
  return { spool, recorded: own.length, waiting, discarded: [], foreign, ...checkChain(own, last) }
}

type SubmittedPlace = Place & {
  readonly submitter: string
  readonly view: Pick<EntryView, 'index' | 'recorded' | 'submitter'>
}

/** Without the end of a spool, the node could hide a gap before it. Any other omission looks like a gap. */
function omittedFrom(places: readonly SubmittedPlace[], { spool, missing }: Verdict): Omitted {
  const { index, recorded, submitter } = ownPlaces(places)[0]!.view
  const found = new Set(places.map(({ view }) => view.index))
  return {
    ...(missing.length > 0 ? { from: 0, fromMs: 0 } : { from: index!, fromMs: Date.parse(recorded!) }),
    question: { submitter: submitter! },
    accepts: (leaf) =>
      !found.has(leaf.index) &&
      eventsOf({ entry: envelopeToJson(leaf.envelope) } as EntryView).some(
        (event) => placeOf(event)?.spool === spool,
      ),
  }
}

/** The recorded events that name a spool, in the order of the ledger. */
async function placesIn(spool: string, target: Options, fromMs = 0): Promise<SubmittedPlace[]> {
  const query = {
    text: [spool],
    order: 'asc',
    from: formatInstant(Math.max(0, fromMs)),
  }
  const places: SubmittedPlace[] = []
  for await (const entries of readEntries(target, query)) {
    for (const entry of entries) {
      const submitterAt = actorsOf(entry)
      const view = { index: entry.index!, recorded: entry.recorded!, submitter: entry.submitter! }
      for (const [i, event] of eventsOf(entry).entries()) {
        const place = placeOf(event)
        const submitter = submitterAt(i)
        if (place?.spool === spool && submitter !== undefined) places.push({ ...place, submitter, view })
      }
    }
  }
  return places
}

function eventsOf({ entry }: EntryView): JsonObject[] {
  const { payloadType } = entry
  return payloadType === PAYLOAD_TYPES.event || payloadType === PAYLOAD_TYPES.batch
    ? eventsIn({ signed: [{ entry }] })
    : []
}

function print(verdict: Verdict, json: boolean): void {
  if (json) {
    printJson(verdict)
    return
  }
  const { spool, recorded, waiting, discarded, foreign, missing, broken } = verdict
  const facts = [`${recorded} recorded`, `${waiting} waiting`]
  if (discarded.length > 0) facts.push(`refused and discarded: ${ranges(discarded)}`)
  if (foreign > 0) facts.push(`${foreign} by other submitters, who do not own it`)
  if (missing.length > 0) facts.push(`missing: ${ranges(missing)}`)
  if (broken.length > 0) facts.push(`not chained to the previous event: ${ranges(broken)}`)
  printText(`${spool}  ${facts.join(', ')}`)
}

/** Numbers in ascending order, such as "3, 7-12". */
function ranges(numbers: readonly number[]): string {
  const found: [number, number][] = []
  for (const number of numbers) {
    const range = found.at(-1)
    if (range && range[1] === number - 1) range[1] = number
    else found.push([number, number])
  }
  return found.map(([first, last]) => (first === last ? first : `${first}-${last}`)).join(', ')
}
