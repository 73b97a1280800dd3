/** Reads the events of a period from a log that is not trusted, and counts what the log has of it. */

import type { Step } from '../../src/light/client.ts'
import { type LogToRead, type OpenLog, openLog } from '../../src/light/open-log.ts'
import { CHECKPOINT_PATH, type ReadFile } from '../../src/light/tile-source.ts'
import { type AsOf, isStale } from '../../src/light/view-age.ts'
import type { Declaration } from '../capture/declaration.ts'
import { EpochIndex, NoIndex } from '../client/epoch-index.ts'
import { withNode } from '../client/node-reader.ts'
import type { BlockRange } from '../client/signed-blocks.ts'
import { countEpochs } from './count-epochs.ts'
import { LogCounter, type LogFacts } from './log-facts.ts'
import { type Between, readBetween } from './read-between.ts'
import { oldestSeal, readBlocks } from './read-blocks.ts'
import { readSelected, type Selected } from './read-selected.ts'
import type { RecordedEvent } from './recorded-event.ts'
import { ABBREVIATED, type Narrowing, NO_NODE, needsAllEvents, slowNotice } from './selection.ts'

/** What was read of the ledger. Times are in ms since 1970. */
export interface Period {
  /** The name of the ledger. */
  readonly ledger: string
  readonly fromMs: number
  /** The first moment after the period. */
  readonly toMs: number
  /** From some time before the period until some time after it, in the order of the ledger. With `unread`, only the selected ones are sure to be here. */
  readonly events: readonly RecordedEvent[]
  /** Those events, and all before and after them that may answer one of them. */
  readonly history?: Between
  /** When the ledger began. */
  readonly foundedMs: number
  /** Entries before this time were pruned. Undefined if none of them would have been read. */
  readonly prunedToMs?: number
  /** The copy lacks entries without a decision that allows it. They may be of any time, and include membership changes. */
  readonly hasUnjustifiedGap?: boolean
  /** When the last block was sealed that was read. */
  readonly readToMs: number
  /** The age of the view, and the verification of its certificate. */
  readonly asOf: AsOf
  readonly step: Step
  /** The view is old and ends before the period, but a node that is up to date may show it: see `OpenLog.mayBeIdle`. */
  readonly mayBeIdle?: true
  readonly log: LogFacts
  /** How many events of the period are not in `events`, by type. */
  readonly unread?: ReadonlyMap<string, number>
  /** The index of the period's epochs, or why there is none. */
  readonly index?: EpochIndex | undefined
  readonly whyNoIndex?: string
}

/** An answer to an event may be recorded after the period, and an approval before it. */
export const MARGIN_MS = 30 * 86_400_000

export interface Range {
  readonly fromMs: number
  readonly toMs: number
  /** How much is read before and after it. */
  readonly marginMs?: number
  /** What the events of connectors and collectors are evidence of. */
  readonly declarations?: readonly Declaration[]
  /** The events of these types get their `data`. */
  readonly withData?: readonly string[]
}

/** Returns the same checkpoint each time, so that all parts of a report are about one state of the ledger. */
export function atOneCheckpoint(read: ReadFile): ReadFile {
  let checkpoint: Promise<Uint8Array | undefined> | undefined
  return (path) => {
    if (path !== CHECKPOINT_PATH) return read(path)
    checkpoint ??= read(path)
    return checkpoint
  }
}

type OnProgress = (done: number, total: number) => void

/** What is known when the reading of whole blocks begins. */
interface Begun extends Pick<Period, 'unread' | 'readToMs' | 'foundedMs'> {
  readonly events: RecordedEvent[]
  readonly counter: LogCounter
  /** Absent if no block is left to read. */
  readonly rest?: BlockRange
  readonly prunedToMs?: number
}

/** Throws ProofError, RefusedError or FormatError if the log is not valid. */
export async function readPeriod(
  source: LogToRead,
  given: Range,
  onProgress: OnProgress = () => {},
  narrowing?: Narrowing,
): Promise<Period> {
  const range = { marginMs: MARGIN_MS, ...given }
  const { fromMs, toMs, marginMs, declarations, withData } = range
  let hasUnjustifiedGap = false
  const onUnjustified = () => {
    hasUnjustifiedGap = true
  }
  const log = await openLog({ ...withNode(source, narrowing?.call), onUnjustified })
  let [index, why]: [EpochIndex | undefined, string] = [undefined, NO_NODE]
  try {
    if (narrowing?.call) {
      const { call, selection } = narrowing
      index = await EpochIndex.open(call, log, fromMs - marginMs, toMs + marginMs)
      const options = { suite: source.suite, declarations, withData, selection, onProgress }
      const selected = await readSelected(index, { ...options, toMs: toMs + marginMs })
      const period = await readRest(source, log, range, await beginAfter(index, selected, range), onProgress)
      if (!needsAllEvents(selection, period.events)) return { ...period, index }
      why = ABBREVIATED
    }
  } catch (error) {
    if (!(error instanceof NoIndex)) throw error
    index = undefined
    why = error.message
  }
  const begun = await beginAtBlock(log, range)
  const period = await readRest(source, log, range, begun, onProgress, slowNotice(why, narrowing?.onSlow))
  return {
    ...period,
    ...(index ? { index } : { whyNoIndex: why }),
    ...(hasUnjustifiedGap ? { hasUnjustifiedGap } : {}),
  }
}

/** Adds the selected events outside the margins of a period. Throws as `readPeriod` does. */
export async function withHistory(
  source: LogToRead,
  period: Period,
  { marginMs = MARGIN_MS, declarations, withData }: Range,
  narrowing: Narrowing,
  onProgress: OnProgress = () => {},
): Promise<Period> {
  let { hasUnjustifiedGap } = period
  const onUnjustified = () => {
    hasUnjustifiedGap = true
  }
  const log = period.index?.log ?? (await openLog({ ...withNode(source, narrowing.call), onUnjustified }))
  // Without the index of the period, the proof of an event needs its seal, which only its block tells.
  const options = {
    ...narrowing,
    call: period.index && narrowing.call,
    suite: source.suite,
    declarations,
    withData,
    onProgress,
  }
  const [fromMs, toMs, endMs] = [period.fromMs - marginMs, period.toMs + marginMs, source.now() + marginMs]
  const earlier = await readBetween(log, 0, fromMs, options)
  const later = toMs < source.now() ? (await readBetween(log, toMs, endMs, options)).events : []
  const history = { events: [...earlier.events, ...period.events, ...later], prunedToMs: earlier.prunedToMs }
  return { ...period, history, ...(hasUnjustifiedGap && { hasUnjustifiedGap }) }
}

type FullRange = Range & { readonly marginMs: number }

async function beginAtBlock(log: OpenLog, { fromMs, toMs, marginMs }: FullRange): Promise<Begun> {
  const { start, ...pruned } = await log.beginning(({ time }) => time >= fromMs - marginMs)
  const rest = { start, submitters: await log.submitters(start) }
  const foundedMs = (await oldestSeal(log))?.time ?? toMs
  return { ...pruned, rest, foundedMs, events: [], counter: new LogCounter(), readToMs: fromMs }
}

async function beginAfter(
  index: EpochIndex,
  { events, submitters }: Selected,
  { fromMs, toMs, marginMs }: FullRange,
): Promise<Begun> {
  const { log, leaves, last } = index
  const readToMs = toMs + marginMs
  const { counter, unread, lastMs = fromMs } = await countEpochs(index, events, { fromMs, toMs, readToMs })
  const oldest = (await log.prunedTo()) === 0 ? await leaves.sealAt(0) : await oldestSeal(log)
  return {
    ...{ events, counter, unread, readToMs: lastMs, foundedMs: oldest?.time ?? toMs },
    ...(last.after < readToMs && { rest: { start: last.end, submitters } }),
  }
}

async function readRest(
  { suite }: LogToRead,
  log: OpenLog,
  { fromMs, toMs, marginMs, declarations, withData }: FullRange,
  { rest, counter, prunedToMs, ...begun }: Begun,
  onProgress: OnProgress,
  onEvents?: (count: number) => void,
): Promise<Period> {
  let { readToMs } = begun
  for await (const { seal, entries } of rest
    ? readBlocks(log, { ...rest, suite, declarations, withData })
    : []) {
    if (seal.time >= toMs + marginMs) break
    readToMs = seal.time
    const isInPeriod = seal.time >= fromMs && seal.time < toMs
    if (isInPeriod) counter.addBlocks(seal.height, seal.height)
    for (const { events, isSubmitted } of entries) {
      begun.events.push(...events)
      onEvents?.(events.length)
      if (isInPeriod && isSubmitted) counter.addEntry(seal.time, events.length)
    }
    onProgress(seal.firstIndex + seal.count + 1 - rest!.start, log.size - rest!.start)
  }
  const asOf = await log.age()
  const mayBeIdle = readToMs < toMs && isStale(asOf) && (await log.mayBeIdle())
  return {
    ...{ ...begun, ledger: log.ledger, fromMs, toMs, readToMs, log: counter.facts },
    ...(prunedToMs !== undefined && { prunedToMs }),
    ...(mayBeIdle && { mayBeIdle }),
    asOf,
    step: log.step,
  }
}
