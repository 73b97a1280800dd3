/** A period of ten days with given events, and the answer to one question about it. */
import { readControlMap } from '../../../node/features/reports/controls/control-map.ts'
import {
  type AnsweredQuestion,
  answerAll,
  type Given,
} from '../../../node/features/reports/questions/answer-all.ts'
import { LogCounter } from '../../../node/history/log-facts.ts'
import type { Period } from '../../../node/history/read-period.ts'
import { type RecordedEvent, recordedEvent } from '../../../node/history/recorded-event.ts'
import { csvRows } from '../../../node/platform/csv.ts'
import { DECLARATIONS } from '../../../node/sources/declarations.ts'
import { formatInstant, type JsonObject } from '../../../src/json.ts'

export const HOUR = 3_600_000
export const DAY = 24 * HOUR
export const FROM = Date.parse('2026-03-01T00:00:00Z')

/** The hours since the beginning of the period, the type of the event, and its other attributes. */
export type Happened = readonly [hours: number, type: string, more?: JsonObject, submitter?: string]

/** The events of a period of ten days. */
export function periodOf(...happened: readonly Happened[]): Period {
  const events = happened.map(([hours, type, more = {}, submitter = 'ci'], index): RecordedEvent => {
    const event = { type, source: 'https://ci.example', subject: 'web', ...more }
    const recorded = recordedEvent(
      event,
      { index, seal: index, recordedMs: FROM + hours * HOUR, submitter },
      DECLARATIONS,
    )
    return { ...recorded, data: more.data }
  })
  const [toMs, counter] = [FROM + 10 * DAY, new LogCounter()]
  counter.addBlocks(1, events.length)
  for (const { recordedMs } of events) counter.addEntry(recordedMs, 1)
  return {
    ledger: 'ledger.example',
    fromMs: FROM,
    toMs,
    foundedMs: FROM,
    readToMs: toMs,
    asOf: { time: formatInstant(Math.max(toMs, events.at(-1)?.recordedMs ?? 0)) },
    events,
    log: counter.facts,
  }
}

export function ask(question: JsonObject, period: Period, given?: Given): AnsweredQuestion {
  const control = {
    number: '1',
    title: 'A control',
    signOff: 'Ada',
    questions: [{ text: 'Is it so?', ...question }],
  }
  const about = { framework: 'F', title: 'T', edition: '1', reference: 'https://f.example', scope: 'All.' }
  return answerAll(readControlMap({ ...about, controls: [control] }), period, given)[0]!.answers[0]!
}

/** The rows of a CSV file, by the names in its header. */
export function rowsIn(bytes: Uint8Array): Record<string, string>[] {
  const [head, ...rows] = csvRows(new TextDecoder().decode(bytes).replaceAll('\r\n', '\n'), ',')
  return rows.map(({ cells }) => Object.fromEntries(cells.map((cell, i) => [head!.cells[i], cell])))
}
