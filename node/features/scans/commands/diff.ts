/** `qat scan diff`. */

import { existsSync } from 'node:fs'
import { isObject } from '../../../../src/json.ts'
import { asOfText } from '../../../../src/light/view-age.ts'
import { changesBetween } from '../../../capture/evidence/compare-scans.ts'
import { SEVERITIES } from '../../../capture/evidence/scan.ts'
import { textAt } from '../../../capture/members.ts'
import type { RpcOptions } from '../../../cli/options.ts'
import { printJson, printText, printWarning } from '../../../cli/output.ts'
import { verifiedAge } from '../../../cli/read-entries.ts'
import { OperationError } from '../../../platform/operation-error.ts'
import { factSheet, table } from '../../../platform/text.ts'
import { type FoundScan, scanBefore, scanInFile, scanInLedger } from './find-scans.ts'

export interface DiffOptions extends RpcOptions {
  readonly source?: string
  readonly subject?: string
}

const RULES_SHOWN = 20

/** Compares two scans, or one with the scan before it. */
export async function diff(name: string, later: string | undefined, options: DiffOptions): Promise<void> {
  const scan = await find(name, options)
  const baseline = later === undefined ? await scanBefore(scan, options) : undefined
  const [before, after] = baseline ? [baseline.before, scan] : [scan, await find(later!, options)]
  if (!before) {
    const which = `an earlier scan of ${after.subject} from ${after.source} by ${after.scan.tools.join(', ')}`
    throw new OperationError(
      'not-found',
      `The ledger does not have ${which}. To compare two others, name both.`,
    )
  }
  if (later === undefined && !after.entry && digestOf(before) === digestOf(after)) {
    const advice = `If it was recorded just now, compare its entry: qat scan diff ${before.entry!.index}`
    printWarning(`The last scan in the ledger is this very report. ${advice}`)
  }
  const changes = changesBetween(before.scan, after.scan)
  if (!changes)
    throw new OperationError(
      'not-found',
      'An older version recorded one of the events, without any fingerprints.',
    )
  const rules = rulesWithMore(before, after)
  const asOf = baseline?.asOf ?? (before.entry || after.entry ? await verifiedAge(options) : undefined)
  if (options.json) {
    printJson({
      before: placeOf(before),
      after: placeOf(after),
      changes,
      ...(rules && { rules }),
      ...(asOf && { asOf }),
      ...(baseline?.incomplete && { incomplete: baseline.incomplete }),
    })
    return
  }
  for (const { scan, subject } of [before, after]) {
    if (scan.isIncomplete)
      printWarning(`A tool failed when it scanned ${subject}, and may have missed findings.`)
  }
  printText(
    factSheet([
      ['Before', inWords(before)],
      ['After', inWords(after)],
      ['As of', asOf && asOfText(asOf)],
    ]),
  )
  const rows = SEVERITIES.map((severity) => {
    const { new: added, fixed, unchanged, isExact } = changes[severity]
    const [least, most] = isExact ? ['', ''] : ['at least ', 'at most ']
    return [severity, `${least}${added}`, `${least}${fixed}`, `${most}${unchanged}`]
  })
  printText(`\n${table(['SEVERITY', 'NEW', 'FIXED', 'UNCHANGED'], rows)}`)
  const more = Object.entries(rules ?? {})
  if (more.length === 0) return
  const shown = more.slice(0, RULES_SHOWN).map(([rule, count]) => [rule, `+${count}`])
  const left = more.length - shown.length
  printText(`\n${table(['RULES WITH MORE FINDINGS', ''], shown)}`)
  if (left > 0) printText(`and ${left} more: --json lists all`)
}

function find(name: string, options: DiffOptions): Promise<FoundScan> {
  return existsSync(name) ? scanInFile(name, options) : scanInLedger(name, options)
}

const digestOf = ({ data }: FoundScan) => textAt(data, 'file.sha256')

/** How many more findings each rule has than before. Undefined if an event does not list all rules. */
function rulesWithMore(before: FoundScan, after: FoundScan): Record<string, number> | undefined {
  const [was, is] = [before, after].map(({ data: { rules, results } }) => {
    const counts = isObject(rules)
      ? Object.entries(rules).map(([rule, count]) => [rule, Number(count)] as const)
      : []
    return counts.reduce((sum, [, count]) => sum + count, 0) === results ? new Map(counts) : undefined
  })
  if (!was || !is) return undefined
  const more = [...is].map(([rule, count]) => [rule, count - (was.get(rule) ?? 0)] as const)
  return Object.fromEntries(more.filter(([, count]) => count > 0))
}

function placeOf({ name, subject, entry }: FoundScan) {
  return entry
    ? { entry: entry.id, index: entry.index, recorded: entry.recorded, subject }
    : { file: name, subject }
}

function inWords({ name, subject, ref, entry }: FoundScan): string {
  if (!entry) return name
  const branch = typeof ref === 'string' ? ` (${ref})` : ''
  return `${subject}${branch}, entry ${entry.index}, recorded ${entry.recorded}`
}
