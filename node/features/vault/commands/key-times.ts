/**
 * Holders of version 0.1.0 do not say when a key was made, and its record cannot be verified without that time. A key is made
 * shortly before its first event is sent, so the time can be found by trying the milliseconds around that event.
 */
import { formatInstant } from '../../../../src/json.ts'
import { envelopeFromJson } from '../../../../src/ledger/dsse.ts'
import { type KeyRecord, keyRecordId } from '../../../../src/ledger/key-record.ts'
import { entryPages } from '../../../client/entry-pages.ts'
import { eventsInEnvelope } from '../../../client/envelope-events.ts'
import type { Target } from '../../../client/rpc.ts'
import { timestampMs } from '../../../platform/timestamp-ms.ts'

const DISTANCE_MS_MAX = 30_000

/**
 * Whether the record has this id with some time. The hash proves it, so the node's search need not be trusted.
 * @param endMs by performance.now; the search for the event is given up then
 */
export async function fitsAnyTime(
  target: Target,
  key: string,
  record: Omit<KeyRecord, 'time'>,
  endMs: number,
): Promise<boolean> {
  const starts = await timesOfFirstUse(target, key, endMs)
  const fits = (ms: number) => keyRecordId({ ...record, time: formatInstant(ms) }) === key
  for (let distance = 0; distance <= DISTANCE_MS_MAX; distance++)
    if (starts.some((ms) => fits(ms + distance) || fits(ms - distance))) return true
  return false
}

/** The time of the entry's block, and that of its last event, which is the closer one if it has waited in a spool. */
async function timesOfFirstUse(target: Target, key: string, endMs: number): Promise<number[]> {
  if (performance.now() >= endMs) return []
  for await (const [view] of entryPages(target, { text: [key], order: 'asc' }, { wanted: 1 })) {
    if (view) {
      const event = eventsInEnvelope(envelopeFromJson(view.entry)).at(-1)
      const times = [event?.time, view.recorded].map((time) => timestampMs(String(time)))
      return times.filter((ms) => ms >= DISTANCE_MS_MAX && ms < 2 * Date.now())
    }
    if (performance.now() >= endMs) break
  }
  return []
}
