/** The ledger as gates and permits use it: they record a question, and read all that is there before it. */
import { setTimeout as sleep } from 'node:timers/promises'
import { sameJson } from '../../../src/exact-json.ts'
import type { JsonObject } from '../../../src/json.ts'
import { nodeCall } from '../../client/node-call.ts'
import { readingFailure } from '../../client/server-files.ts'
import { trustedLog } from '../../client/trusted-log.ts'
import { RecentEvents } from '../../history/recent-events.ts'
import { type RecordedEvent, recordedEvent } from '../../history/recorded-event.ts'
import type { Selection } from '../../history/selection.ts'
import { OperationError } from '../../platform/operation-error.ts'
import type { Progress } from '../../platform/progress.ts'
import { DECLARATIONS } from '../../sources/declarations.ts'
import type { RecordEvents } from './record.ts'

const READS_MAX = 10
const READ_AGAIN_MS = 100

export interface Reading {
  readonly rpc: string
  readonly token?: string
  /** The file of the ledger's policy. By default the pinned one. */
  readonly policy?: string
  readonly progress: () => Progress
  readonly onSlow?: (notice: string) => void
}

/** What is read of the ledger. */
export interface Wanted {
  readonly days: number
  /** By default all events. */
  readonly selection?: Selection
  /** What is read of the time before these days. By default nothing. */
  readonly earlier?: Selection
  /** The types of events that get their `data`. */
  readonly withData?: readonly string[]
}

/** The verified events of the last days. */
export async function openRecent(
  { progress: beginProgress, onSlow, ...place }: Reading,
  { days, selection, earlier, withData }: Wanted,
): Promise<RecentEvents> {
  const progress = beginProgress()
  try {
    const log = await trustedLog(place)
    const narrowed = (wanted?: Selection) => wanted && { call: nodeCall(place), selection: wanted, onSlow }
    const recent = new RecentEvents(log, days, withData, DECLARATIONS, narrowed(selection), narrowed(earlier))
    await recent.read((done, total) => progress.update('Reading', done, total, 'records'))
    return recent
  } catch (error) {
    throw readingFailure(error, place.rpc)
  } finally {
    progress.end()
  }
}

export class GateLog {
  readonly #reading: Reading
  readonly record: RecordEvents
  readonly recent: RecentEvents

  private constructor(reading: Reading, record: RecordEvents, recent: RecentEvents) {
    this.#reading = reading
    this.record = record
    this.recent = recent
  }

  static async open(reading: Reading, record: RecordEvents, wanted: Wanted): Promise<GateLog> {
    return new GateLog(reading, record, await openRecent(reading, wanted))
  }

  /** Another one that records in the same way, and reads the ledger anew. This one stays in use meanwhile. */
  reopen(wanted: Wanted): Promise<GateLog> {
    return GateLog.open(this.#reading, this.record, wanted)
  }

  read(): Promise<void> {
    return this.#explained(this.recent.read())
  }

  /** Waits briefly for an entry: behind one address may be several nodes, and the next one has it a moment later. */
  async readPast(index: number): Promise<void> {
    for (let i = 0; this.recent.size <= index && i < READS_MAX; i++) {
      await sleep(READ_AGAIN_MS)
      await this.read()
    }
  }

  #explained(reading: Promise<void>): Promise<void> {
    return reading.catch((error: unknown) => {
      throw readingFailure(error, this.#reading.rpc)
    })
  }

  /**
   * Records questions, and reads the ledger with them. So the node cannot answer with an old state of the ledger, which lacks
   * the newest entries. Throws OperationError `verification-failed` if it does, or if it has recorded something else.
   */
  async ask(
    questions: readonly JsonObject[],
  ): Promise<{ readonly id: string; readonly own: RecordedEvent }[]> {
    const recorded = await this.record(questions)
    const last = Math.max(...recorded.map(({ index }) => index))
    const subject = this.recent.selection?.subject
    if (subject !== undefined && recorded.some(({ event }) => event.subject !== subject))
      await this.#explained(this.recent.readAll('a secret was removed from the subject'))
    await this.read()
    await this.readPast(last)
    return recorded.map(({ event, id, index }) => {
      const own = this.recent.events.findLast((each) => each.index === index && each.id === event.id)
      if (own && isRecordOf(own, event)) return { id, own }
      const what = own ? 'has changed what it should record' : 'left out what it has just recorded'
      const message = `The node ${what}, entry ${index}. So it may hide other entries, too: ask another node.`
      throw new OperationError('verification-failed', message, { entry: id })
    })
  }
}

/** A node that signs for a token could ask about another release, or present another permit. */
export function isRecordOf(own: RecordedEvent, event: JsonObject): boolean {
  const { index, seal, recordedMs, reporter: _, data, ...facts } = own
  const expected = recordedEvent(event, { index, seal, recordedMs, submitter: '' })
  const { index: __, seal: ___, recordedMs: ____, reporter: _____, ...expectedFacts } = expected
  return sameJson(facts, expectedFacts) && (data === undefined || sameJson(data, event.data))
}
