/**
 * The events of a log, for commands that look for records of other systems in it. The log is verified as it is read. Only
 * events of the nodes' own collectors and connectors count, and those of reporters that the user names.
 */

import { formatInstant, isObject, type JsonObject } from '../../../src/json.ts'
import { type LogToRead, type OpenLog, openLog } from '../../../src/light/open-log.ts'
import type { AsOf } from '../../../src/light/view-age.ts'
import { type Reporter, reporterOf } from '../../api/reporter.ts'
import { eventBlocks } from '../../client/event-blocks.ts'
import type { Progress } from '../../platform/progress.ts'
import { counted, printable } from '../../platform/text.ts'

export interface LoggedEvent {
  /** Of its entry. */
  readonly index: number
  /** When its block was sealed, in ms since 1970. */
  readonly recordedMs: number
  readonly source: string
  readonly type: string
  readonly subject: string
  readonly data: JsonObject
  /** A connector sees single records, so it cannot vouch for files. */
  readonly isByConnector: boolean
  /** It has the wanted attribute. */
  readonly isMarked: boolean
}

/** By reporter: how many events of the wanted types did not count. */
export type Ignored = Map<string, number>

interface EventsWanted {
  /** How their types begin. */
  readonly types: readonly string[]
  /** Events with this attribute are wanted, whatever their type. */
  readonly attribute?: string
  /** The name of the collector whose events count. */
  readonly collector: string
  /** Others whose events count. */
  readonly reporters: readonly string[]
  /** Is filled while the log is read. */
  readonly ignored: Ignored
  /** In ms since 1970: blocks from this time on are read. By default, all that are there. */
  readonly since?: number
  readonly onProgress: Progress['update']
}

/** What a verdict about these events must say of its view. */
export interface LogExtent {
  readonly asOf: AsOf
  /** RFC 3339. Set if pruning has hidden wanted blocks: those before this time. */
  readonly prunedBefore?: string
}

/** Throws what an invalid log throws, as the events do. */
export async function eventsOfLog(
  source: LogToRead,
  wanted: EventsWanted,
): Promise<{ readonly extent: LogExtent; readonly events: AsyncGenerator<LoggedEvent> }> {
  const log = await openLog(source)
  const { start, prunedToMs } = await log.beginning(({ time }) => time >= (wanted.since ?? 0))
  const pruned = prunedToMs !== undefined && { prunedBefore: formatInstant(prunedToMs) }
  return { extent: { asOf: await log.age(), ...pruned }, events: eventsFrom(start, log, source, wanted) }
}

/** One paragraph about pruned blocks, or none. */
export function prunedText({ prunedBefore }: Partial<LogExtent>): string[] {
  if (prunedBefore === undefined) return []
  return [
    `The ledger has pruned entries from before ${prunedBefore}. Nothing that it recorded then was compared.`,
  ]
}

async function* eventsFrom(
  start: number,
  log: OpenLog,
  { suite }: LogToRead,
  { types, attribute, collector, reporters, ignored, onProgress }: EventsWanted,
): AsyncGenerator<LoggedEvent> {
  const isOwn = ({ name, kind }: Reporter) =>
    kind === 'connector' || (kind === 'collector' && name === collector)
  const signs = attribute === undefined ? types : [...types, attribute]
  // Most entries need not be parsed. A type is in the text as it is, unless the sender has escaped characters.
  const mayMatter = ({ buffer, byteOffset, length }: Uint8Array) => {
    const bytes = Buffer.from(buffer, byteOffset, length)
    return signs.some((sign) => bytes.includes(sign)) || bytes.includes('\\u') || bytes.includes('\\/')
  }
  const range = { start, mayMatter, suite, submitters: await log.submitters(start) }
  for await (const { seal, entries } of eventBlocks(log, range)) {
    for (const { kind, index, submitter, events } of entries) {
      for (const event of kind === 'events' ? events : []) {
        if (!isObject(event.data)) continue
        const { source, type, subject } = event
        const isMarked = attribute !== undefined && attribute in event
        if (!isMarked && !types.some((each) => type.startsWith(each))) continue
        const reporter = reporterOf(submitter, event)
        const isNamed = reporters.includes(reporter.name)
        const isByConnector = !isNamed && reporter.kind === 'connector'
        if (isNamed || isOwn(reporter))
          yield {
            index,
            recordedMs: seal.time,
            source,
            type,
            subject,
            data: event.data,
            isByConnector,
            isMarked,
          }
        else ignored.set(reporter.name, (ignored.get(reporter.name) ?? 0) + 1)
      }
    }
    onProgress('Reading the ledger', seal.firstIndex + seal.count + 1 - start, log.size - start, 'leaves')
  }
}

/** For a report: nothing if all events have counted. */
export function ignoredIn(ignored: Ignored): { readonly ignored?: Readonly<Record<string, number>> } {
  return ignored.size === 0 ? {} : { ignored: Object.fromEntries(ignored) }
}

const NAMES_SHOWN = 5

/** One paragraph that names the reporters whose events did not count, or none. */
export function ignoredText(ignored: Readonly<Record<string, number>> = {}): string[] {
  const all = Object.entries(ignored).map(([name, count]) => `${counted(count, 'event')} of ${name}`)
  if (all.length === 0) return []
  const names = all.slice(0, NAMES_SHOWN).join(', ') + (all.length > NAMES_SHOWN ? ', and others' : '')
  return [
    printable(
      `Not counted, because no node has collected them: ${names}. To count a reporter, add --reporter NAME.`,
    ),
  ]
}

/** Half a SHA-256 digest in hex tells records apart, and millions of them fit into the memory. */
export const shortDigest = (sha256: string) => Buffer.from(sha256.slice(0, 32), 'hex').toString('latin1')
