/** What is in a spool, for people and programs. */
import type { Json } from '../../src/json.ts'
import { DAMAGED, eventsIn, type Refusal, type SpoolRecord } from './record.ts'
import type { Route, SpoolQueue } from './spool.ts'

export interface SetAside {
  readonly number: number
  /** Source and id of each refused event. A statement and a damaged file have none. */
  readonly events: readonly { readonly source: Json; readonly id: Json }[]
  readonly refusal: Refusal
}

export interface QueueSummary extends Route {
  /** The `spool` of its events. */
  readonly id: string
  /** Entries that wait. */
  readonly waiting: number
  /** When the oldest of them was written, in ms since 1970. */
  readonly oldest?: number
  /** Number of the last event. */
  readonly last: number
  readonly refused: readonly SetAside[]
  /** Files that cannot be read any more. */
  readonly damaged: readonly string[]
}

export async function summaryOf({
  files,
  created: _,
  isDamaged: __,
  ...queue
}: SpoolQueue): Promise<QueueSummary> {
  const damaged: string[] = []
  const records: SpoolRecord[] = []
  for (const number of (await files.list()).files) {
    const record = await files.read(number)
    if (record === 'damaged') damaged.push(files.pathOf(number))
    else if (record) records.push(record)
  }
  const refused: SetAside[] = []
  for (const [number, record] of await files.refused()) {
    if (record === 'damaged') {
      damaged.push(files.pathOf(number, true))
      refused.push({ number, events: [], refusal: DAMAGED })
    } else if (record.waiting && record.refusal) {
      const events = eventsIn(record.waiting)
        .filter((_, i) => !record.recorded?.includes(i))
        .map(({ source, id }) => ({ source: source!, id: id! }))
      refused.push({ number, events, refusal: record.refusal })
    }
  }
  const waiting = records.filter((record) => record.waiting)
  return {
    ...queue,
    waiting: waiting.length,
    ...(waiting[0] && { oldest: waiting[0].time }),
    last: records.at(-1)?.last.number ?? 0,
    refused,
    damaged,
  }
}
