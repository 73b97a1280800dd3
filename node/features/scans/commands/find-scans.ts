/** Finds scans in the ledger, and in files. */

import { isObject, type Json, type JsonObject } from '../../../../src/json.ts'
import { envelopeToJson } from '../../../../src/ledger/dsse.ts'
import { SUBMITTED } from '../../../../src/ledger/payload-types.ts'
import type { EntryView } from '../../../api/results.ts'
import { contextOfCall } from '../../../capture/context/call-context.ts'
import { readScan, type Scan } from '../../../capture/evidence/read-scan.ts'
import { withoutVersion } from '../../../capture/evidence/scan.ts'
import { entryName } from '../../../cli/commands/get.ts'
import { queryPages } from '../../../cli/commands/query.ts'
import { readReport } from '../../../cli/evidence-file.ts'
import type { RpcOptions } from '../../../cli/options.ts'
import { printWarning } from '../../../cli/output.ts'
import { readEntry } from '../../../cli/read-entries.ts'
import { beforeSearch, type CheckedSearch } from '../../../cli/search-check.ts'
import { summarizeJson } from '../../../cli/text/entry.ts'
import { OperationError } from '../../../platform/operation-error.ts'
import { sentence } from '../../../platform/text.ts'

export interface FoundScan {
  /** Of the file, or of the entry. */
  readonly name: string
  readonly scan: Scan
  readonly data: JsonObject
  readonly type: string
  readonly source: string
  readonly subject: string
  /** The branch, if the event names it. */
  readonly ref: Json | undefined
  /** Where it stands. A file is in no entry. */
  readonly entry?: { readonly id: string; readonly index: number; readonly recorded: string }
}

/** So many entries are searched for the scan before. */
const ENTRIES_MAX = 2_000

/** With all its fingerprints. Throws OperationError `file` if the file is no report that can be read. */
export async function scanInFile(
  path: string,
  given: { readonly source?: string; readonly subject?: string },
): Promise<FoundScan> {
  const { name, file, summary, problem } = await readReport(path)
  const scan = readScan(summary?.facts)
  if (!summary || !scan) {
    const why = problem === undefined ? 'It is not a report in a known scanner format.' : sentence(problem)
    throw new OperationError('file', `${name} cannot be compared. ${why}`, { path })
  }
  const context = await contextOfCall(given.source === undefined || given.subject === undefined)
  return {
    ...{ name, scan, data: { file, ...summary.facts }, type: summary.type, ref: context.attributes.ref },
    source: given.source ?? context.source,
    subject: given.subject ?? context.subject ?? name,
  }
}

/** @param name the id of the entry, or its index */
export async function scanInLedger(name: string, options: RpcOptions): Promise<FoundScan> {
  const view = await readEntry(options, entryName(name))
  const [found, ...others] = scansIn(view)
  if (!found)
    throw new OperationError('not-found', `The entry ${name} is not a scan that the ledger has ordered.`)
  // Events that come at the same time share an entry.
  if (others.length > 0) {
    const which = `the first one, of ${found.subject} by ${found.scan.tools.join(', ')}`
    printWarning(`Entry ${view.index} has ${others.length + 1} scans. This compares ${which}.`)
  }
  return found
}

/**
 * The last scan of the same thing by the same tools, in the order of the ledger: of the same branch, if there is one.
 * The event cannot say it, because two scans may run at once. With a trust policy, the node cannot pass over a scan.
 */
export async function scanBefore(
  after: FoundScan,
  options: RpcOptions,
): Promise<CheckedSearch & { readonly before: FoundScan | undefined }> {
  const { source, type, entry } = after
  const thing = withoutVersion(after.subject)
  const isSame = (found: FoundScan) =>
    found.source === source &&
    found.type === type &&
    withoutVersion(found.subject) === thing &&
    found.scan.category === after.scan.category &&
    String(found.scan.tools) === String(after.scan.tools)
  const check = await beforeSearch(options)
  const query = { ...options, source, type, subject: `${thing}*`, ...(entry && { to: entry.recorded }) }
  const seen = new Map<number, string>()
  let before: FoundScan | undefined
  search: for await (const page of queryPages({ ...query, order: 'desc' }, ENTRIES_MAX)) {
    for (const view of page) {
      seen.set(view.index!, view.recorded!)
      if (entry !== undefined && view.index! >= entry.index) continue
      for (const found of scansIn(view).filter(isSame).toReversed()) {
        before = found.ref === after.ref ? found : (before ?? found)
        if (found.ref === after.ref) break search
      }
    }
  }
  if (!before) return { before }
  const isStopped = before.ref === after.ref || seen.size >= ENTRIES_MAX
  const [from, recorded] = isStopped ? [...seen].at(-1)! : [0, undefined]
  const checked = await check({
    ...{ from, to: entry?.index, fromMs: recorded ? Date.parse(recorded) : 0, question: { source, type } },
    accepts: ({ index, envelope }) =>
      !seen.has(index) &&
      SUBMITTED.includes(envelope.payloadType) &&
      scansIn({ id: '', index, recorded: '', entry: envelopeToJson(envelope) } as EntryView).some(isSame),
  })
  return { before, ...checked }
}

function scansIn(view: EntryView): FoundScan[] {
  const { id, index, recorded } = view
  if (index === undefined || recorded === undefined) return []
  return [summarizeJson(view.entry).payload]
    .flat()
    .filter(isObject)
    .flatMap(({ data, type, source, subject, ref }) => {
      const scan = readScan(data)
      if (!scan || !isObject(data)) return []
      const names = { type: String(type), source: String(source), subject: String(subject) }
      return { name: id, scan, data, ...names, ref, entry: { id, index, recorded } }
    })
}
