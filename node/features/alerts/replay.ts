/** Says which alerts there would have been in the past: the rules judge the entries as they came. */
import type { EntryView } from '../../api/results.ts'
import { isFrom, type Obligation, obligationsOf, type RequiredSource } from '../../history/model/silences.ts'
import { decodeView } from '../../kernel/decoded-entries.ts'
import { Alerts } from './alerts.ts'
import { GateReadings } from './gate-readings.ts'
import { Habits } from './habits.ts'
import { type Doubts, judge, type OpenAlert, type Reading, type Topic, topicKey } from './judge.ts'
import { overdueReading } from './required-sources.ts'
import { BUILT_IN, type RuleName, type Rules } from './rules.ts'

export interface Replayed extends OpenAlert {
  readonly reading: Reading
  readonly sinceMs: number
  /** Absent if it lasts longer than the replay. */
  readonly untilMs?: number
}

/** Times are in ms since 1970. */
export interface ReplayOptions {
  readonly ledger: string
  readonly rules: Rules
  /** They are required throughout the period. */
  readonly sources?: readonly RequiredSource[]
  readonly fromMs: number
  readonly toMs: number
}

const ROUND_MS = 300_000

/** Those that the ledger holds no measurements for. */
export const NOT_REPLAYED = (Object.keys(BUILT_IN) as RuleName[]).filter(
  (name) => BUILT_IN[name].judge !== 'ledger',
)

/** @param entries in the order of the log. Those before `fromMs` only make the habits */
export async function replay(
  entries: AsyncIterable<EntryView>,
  { ledger, rules, sources = [], fromMs, toMs }: ReplayOptions,
): Promise<readonly Replayed[]> {
  const [alerts, habits, gates] = [new Alerts(ledger), new Habits(), new GateReadings()]
  const required = obligationsOf([{ index: 0, recordedMs: fromMs, sources }])
  const lastMs = new Map<Obligation, number>()
  const open = new Map<string, Replayed>()
  const past = new Set<string>()
  const ended: Replayed[] = []
  let doubts: Doubts = new Map()
  let nowMs = fromMs
  const judgeUntil = (endMs: number) => {
    for (; nowMs <= endMs; nowMs += ROUND_MS) {
      const readings = [
        ...alerts.facts,
        ...habits.readings(nowMs),
        ...gates.readings(nowMs),
        ...required.map((each) => overdueReading(each, lastMs.get(each), nowMs)),
      ]
      const hadAlert = (topic: Topic) => past.has(topicKey(topic))
      const verdict = judge(rules, readings, [...open.values()], hadAlert, doubts, nowMs)
      doubts = verdict.doubts
      for (const { reading, sinceMs } of verdict.begun) {
        const { rule, subject, fact } = reading
        const topic = { id: '', rule, subject, ...(fact !== undefined && { fact }) }
        open.set(topicKey(topic), { ...topic, reading, sinceMs })
      }
      for (const alert of verdict.ended) {
        open.delete(topicKey(alert))
        past.add(topicKey(alert))
        ended.push({ ...alert, untilMs: nowMs })
      }
    }
  }
  for await (const entry of entries) {
    judgeUntil(Math.min(toMs, Date.parse(entry.recorded ?? '') - 1))
    alerts.add(entry)
    if (entry.recorded === undefined) continue
    const decoded = decodeView(entry)
    habits.add(decoded)
    gates.add(entry)
    for (const each of required)
      if (decoded.claims.some((claim) => isFrom(each, claim))) lastMs.set(each, decoded.recordedMs)
  }
  judgeUntil(toMs)
  return [...ended, ...open.values()].sort((a, b) => a.sinceMs - b.sinceMs)
}
