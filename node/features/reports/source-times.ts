/** Reads when the required sources have reported. The signed index tells that without their entries. */
import { fromUtf8 } from '../../../src/bytes.ts'
import { decodePostings } from '../../../src/ledger/epoch-rows.ts'
import { type LogToRead, openLog } from '../../../src/light/open-log.ts'
import { type Pair, pairNamed } from '../../client/epoch-index.ts'
import { isFrom, type Obligation, obligationsOf, sourceListsIn } from '../../history/model/silences.ts'
import { readBetween } from '../../history/read-between.ts'
import { MARGIN_MS, type Period } from '../../history/read-period.ts'
import type { SourceTimes } from './questions/silences.ts'

/** Throws ProofError, RefusedError or FormatError if the log is not valid. */
export async function readSourceTimes(source: LogToRead, period: Period): Promise<SourceTimes[]> {
  const { fromMs, toMs, events, history, index, unread, prunedToMs } = period
  const obligations = obligationsOf(sourceListsIn(history?.events ?? events)).filter(
    (each) => each.fromMs < toMs && each.toMs > fromMs,
  )
  const all: SourceTimes[] = []
  for (const obligation of obligations) {
    const earlier =
      prunedToMs === undefined
        ? await beforeMargin(source, period, obligation)
        : { times: [], knownFromMs: prunedToMs }
    const times: number[] = earlier.times
    for (const event of events) if (isFrom(obligation, event)) times.push(event.recordedMs)
    for await (const { record, accepted } of index && unread
      ? index.epochs([{ source: obligation.source }])
      : []) {
      for (const { key, postings } of accepted) {
        if (!isFrom(obligation, pairNamed(fromUtf8(key.subarray(1))))) continue
        for (const { delayMs } of decodePostings(postings)) times.push(record.opened + delayMs)
      }
    }
    all.push({ obligation, knownFromMs: earlier.knownFromMs, times: Float64Array.from(times).sort() })
  }
  return all
}

/** A limit may be longer than what was read before the period. */
async function beforeMargin(
  source: LogToRead,
  { fromMs, index }: Period,
  obligation: Obligation,
): Promise<{ readonly times: number[]; readonly knownFromMs: number }> {
  const longestMs = Math.max(...obligation.limits.map(({ maxMs }) => maxMs))
  const [startMs, endMs] = [Math.max(fromMs - longestMs, obligation.fromMs), fromMs - MARGIN_MS]
  if (startMs >= endMs) return { times: [], knownFromMs: endMs }
  const wants = (pair: Pair) => isFrom(obligation, pair)
  const options = { call: index?.call, selection: { wants }, suite: source.suite, onProgress: () => {} }
  const { events, prunedToMs } = await readBetween(
    index?.log ?? (await openLog(source)),
    startMs,
    endMs,
    options,
  )
  return {
    times: events.filter(wants).map(({ recordedMs }) => recordedMs),
    knownFromMs: prunedToMs ?? startMs,
  }
}
