/**
 * Holders of version 0.1.0 do not say when a key was made, and its record cannot be verified without that time. A key is made
 * shortly before its first event is sent, so the time can be found by trying the milliseconds around that event.
 */
import { hash } from 'node:crypto'
import { canonicalJson, formatInstant } from '../../../../src/json.ts'
import { envelopeFromJson } from '../../../../src/ledger/dsse.ts'
import { type KeyRecord, keyRecordJson } from '../../../../src/ledger/key-record.ts'
import { entryPages } from '../../../client/entry-pages.ts'
import { eventsInEnvelope } from '../../../client/envelope-events.ts'
import type { Target } from '../../../client/rpc.ts'
import { timestampMs } from '../../../platform/timestamp-ms.ts'

const DISTANCE_MS_MAX = 30_000

/** Whether the record has this id with a time near one of `starts`. The hash proves it, so these need not be trusted. */
export function fitsAnyTime(
  key: string,
  record: Omit<KeyRecord, 'time'>,
  starts: readonly number[],
): boolean {
  // As `keyRecordId`, but the record is encoded only once.
  const bytes = Buffer.from(canonicalJson(keyRecordJson({ ...record, time: formatInstant(0) })))
  const at = bytes.lastIndexOf(formatInstant(0))
  const fits = (ms: number) => {
    bytes.write(formatInstant(ms), at)
    return hash('sha256', bytes) === key
  }
  for (let distance = 0; distance <= DISTANCE_MS_MAX; distance++)
    if (starts.some((ms) => fits(ms + distance) || fits(ms - distance))) return true
  return false
}

/**
 * The time of the entry's block, and that of its last event, which is the closer one if it has waited in a spool.
 * @param endMs by performance.now; the search is given up then
 */
export async function timesOfFirstUse(target: Target, key: string, endMs: number): Promise<number[]> {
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
