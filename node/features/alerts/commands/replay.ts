/** `qat alerts test`: which rules would have fired in the past. */

import { formatInstant, object } from '../../../../src/json.ts'
import { INDEX_MAX } from '../../../../src/limits.ts'
import type { EntryView } from '../../../api/results.ts'
import { queryPages } from '../../../cli/commands/query.ts'
import type { RpcOptions } from '../../../cli/options.ts'
import { printJson, printStatus, printText } from '../../../cli/output.ts'
import { checkRange } from '../../../cli/time-options.ts'
import { ledgerOf, readReply } from '../../../client/replies.ts'
import { ask } from '../../../client/rpc.ts'
import { requiredSourcesFromJson } from '../../../history/model/silences.ts'
import { inFile, readJsonInput } from '../../../platform/files.ts'
import { table } from '../../../platform/text.ts'
import { NOT_REPLAYED, type Replayed, replay } from '../replay.ts'
import { type RuleChange, recordedRules, ruleChangeFromJson } from '../rules.ts'
import { RULES_BYTES_MAX, rulesOf } from '../rules-reply.ts'
import { WEEKS } from '../source-habit.ts'

export interface ReplayOptions extends RpcOptions {
  readonly token?: string
  readonly from?: number
  readonly to?: number
  readonly rules?: string
}

const WEEK_MS = 604_800_000

/** Prints them, and what cannot be replayed. */
export async function test(options: ReplayOptions): Promise<void> {
  const toMs = options.to ?? Date.now()
  const fromMs = options.from ?? toMs - WEEK_MS
  checkRange(fromMs, toMs)
  const ledger = readReply(await ask(options, 'node.status'), ledgerOf)
  const entries = entriesOf(options, fromMs - WEEKS * WEEK_MS, toMs)
  const found = await replay(entries, { ledger, ...(await rulesFor(options)), fromMs, toMs })
  if (options.json) {
    for (const { reading, sinceMs, untilMs } of found) {
      const until = untilMs === undefined ? {} : { until: formatInstant(untilMs) }
      printJson({ since: formatInstant(sinceMs), ...until, ...reading })
    }
    return
  }
  const [from, to] = [fromMs, toMs].map(shortTime)
  if (found.length === 0) printText(`No rule would have fired from ${from} to ${to} UTC.`)
  else printText(table(['SINCE (UTC)', 'UNTIL', 'RULE', 'WHAT'], found.map(row)))
  printText(`Not replayed, because the ledger does not record what they measure: ${NOT_REPLAYED.join(', ')}.`)
}

async function rulesFor(options: ReplayOptions): Promise<RuleChange> {
  const { rules } = options
  if (rules === undefined) {
    const active = readReply(await ask(options, 'alerts.list'), rulesOf)
    return { rules: recordedRules(active), sources: readReply(active.sources ?? [], requiredSourcesFromJson) }
  }
  const given = await readJsonInput(rules, RULES_BYTES_MAX)
  return inFile(rules, () => ruleChangeFromJson(object(given, 'The file')))
}

async function* entriesOf(options: ReplayOptions, fromMs: number, toMs: number): AsyncGenerator<EntryView> {
  const { rpc, token } = options
  const range = { from: formatInstant(Math.max(0, fromMs)), to: formatInstant(toMs), order: 'asc' }
  let count = 0
  for await (const page of queryPages({ rpc, ...(token !== undefined && { token }), ...range }, INDEX_MAX)) {
    yield* page
    count += page.length
    if (count % 10_000 < page.length && count >= 10_000) printStatus(`${count} entries read`)
  }
}

const shortTime = (ms: number) => formatInstant(ms).slice(0, 16).replace('T', ' ')

function row({ reading, sinceMs, untilMs }: Replayed): string[] {
  const until = untilMs === undefined ? 'still' : shortTime(untilMs)
  return [shortTime(sinceMs), until, reading.rule, reading.text]
}
