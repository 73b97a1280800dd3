/**
 * Verifies all files of a trail, one region of one account after the other, and compares their records with a ledger. Or
 * verifies what a ledger has of trails, without their files.
 */
import type { JsonObject } from '../../../src/json.ts'
import type { LogToRead } from '../../../src/light/open-log.ts'
import type { BlobStore } from '../../blob/blob-store.ts'
import { OperationError } from '../../platform/operation-error.ts'
import type { Progress } from '../../platform/progress.ts'
import { ignoredIn, ignoredText, type LogExtent, prunedText, shortDigest } from '../common/log-events.ts'
import { type Area, areasOf, filesOf, type PlacedFile } from './files/areas.ts'
import { KeyRing } from './files/key-ring.ts'
import { noFilesAt } from './files/open.ts'
import { readFiles } from './files/read-files.ts'
import { type LedgerCopy, readCopy } from './ledger-copy.ts'
import { type Audit, auditTrail, type DigestFile, kindOfProblem, type LogFile } from './trail/audit.ts'
import type { PublicKeys } from './trail/digest.ts'
import type { Finding } from './trail/finding.ts'
import type { TrailFile } from './trail/names.ts'

const DAY_MS = 86_400_000

/** It has the extent of the ledger if one was given. */
export interface TrailReport extends Partial<LogExtent> {
  readonly ok: boolean
  readonly areas: number
  readonly digests: number
  readonly files: number
  readonly findings: readonly Finding[]
  readonly open: readonly string[]
  readonly unsigned: readonly string[]
  /** Regions of accounts that have log files, but no signed digest. */
  readonly uncovered: readonly string[]
  /** If a ledger was given: all records, and those that it does not have. */
  readonly records?: number
  readonly absent?: readonly { readonly id: string; readonly file: string }[]
  /** By reporter: how many events in the ledger did not count. */
  readonly ignored?: Readonly<Record<string, number>>
}

export interface VerifyHow {
  /** By default, AWS is asked for them. */
  readonly keys?: PublicKeys
  /** A day, such as `2026/01/31`. */
  readonly since?: string
  readonly ledger?: LogToRead
  /** Whose events count, beside those that nodes have collected. */
  readonly reporters?: readonly string[] | undefined
  readonly onProgress: Progress['update']
}

/** Throws OperationError, and what an invalid ledger throws. */
export async function verifyTrail(
  store: BlobStore,
  { keys, since, ledger, reporters, onProgress }: VerifyHow,
): Promise<TrailReport> {
  const ring = new KeyRing(keys)
  const areas: Area[] = []
  for await (const area of areasOf(store)) areas.push(area)
  let [digests, files, records] = [0, 0, 0]
  const findings: Finding[] = []
  const open: string[] = []
  const unsigned: string[] = []
  const uncovered: string[] = []
  const absent: { id: string; file: string }[] = []
  const copy = ledger && (await copyIn(ledger, since, onProgress, reporters))
  for (const area of areas) {
    const found: PlacedFile[] = []
    for await (const file of filesOf(store, area, since)) found.push(file)
    const onEvent = ({ id, data }: JsonObject, { path }: PlacedFile) => {
      records++
      const { sha256 } = data as JsonObject
      if (!copy!.records.has(shortDigest(String(sha256)))) absent.push({ id: String(id), file: path })
    }
    let done = 0
    const read = await readFiles(store, found, {
      onFile: () => onProgress(area.name, ++done, found.length, 'files'),
      ...(ledger && { onEvent }),
    })
    const audit = auditTrail(read.digests, read.logs, await ring.for(read.digests))
    findings.push(...audit.findings, ...brokenAmong(read.logs, audit.findings))
    uncovered.push(...uncoveredAreas(audit, read.digests, read.logs))
    open.push(...audit.open)
    unsigned.push(...audit.unsigned)
    digests += read.digests.length
    files += read.logs.size
  }
  if (digests + files === 0) throw noFilesAt(store)
  const ok =
    findings.length === 0 && absent.length === 0 && uncovered.length === 0 && digests > unsigned.length
  const compared = copy ? { records, absent, ...ignoredIn(copy.ignored), ...copy.extent } : {}
  return { ok, areas: areas.length, digests, files, findings, open, unsigned, uncovered, ...compared }
}

/** Verifies the digests that a ledger has, and whether it has the records of all log files that they list. */
export async function verifyCopy(
  ledger: LogToRead,
  { keys, since, reporters, onProgress }: Omit<VerifyHow, 'ledger'>,
): Promise<TrailReport> {
  const copy = await copyIn(ledger, since, onProgress, reporters)
  const from = startOf(since)
  const isChosen = ({ file }: { readonly file: TrailFile }) => file.time >= (from ?? 0)
  const chosen = copy.digests.filter(isChosen)
  const logs = new Map([...copy.logs].filter(([, log]) => isChosen(log)))
  const audit = auditTrail(chosen, logs, keys ?? copy.keys, from)
  const uncovered = uncoveredAreas(audit, chosen, logs)
  const areas = new Set([...chosen, ...logs.values()].map(({ file }) => file.area)).size
  const [digests, files] = [chosen.length, logs.size]
  const others = ignoredIn(copy.ignored)
  if (digests + files === 0) {
    const message = [
      'The ledger has no complete CloudTrail log file.',
      ...ignoredText(others.ignored),
      ...prunedText(copy.extent),
    ]
    throw new OperationError('not-found', message.join(' '), others)
  }
  const isSound = audit.findings.length === 0 && uncovered.length === 0 && digests > audit.unsigned.length
  // Without the files, nothing shows what the pruned blocks lacked.
  const ok = isSound && copy.extent.prunedBefore === undefined
  return {
    ok,
    areas,
    digests,
    files,
    ...audit,
    uncovered,
    records: copy.records.size,
    ...others,
    ...copy.extent,
  }
}

/** CloudTrail writes no broken file, so that needs no digest. Leaves out files that already have a finding. */
function brokenAmong(logs: ReadonlyMap<string, LogFile>, findings: readonly Finding[]): Finding[] {
  const named = new Set(findings.map(({ subject }) => subject))
  return [...logs].flatMap(([path, log]) => {
    if (log.problem === undefined || named.has(path)) return []
    return [{ kind: kindOfProblem(log), subject: path, facts: { because: log.problem } }]
  })
}

/** The digests of one area say nothing about the files of another. */
function uncoveredAreas(
  { open, unsigned }: Audit,
  digests: readonly DigestFile[],
  logs: ReadonlyMap<string, LogFile>,
): string[] {
  const without = new Set(unsigned)
  const signed = new Set(digests.filter(({ file }) => !without.has(file.path)).map(({ file }) => file.area))
  const areas = new Set(open.map((path) => logs.get(path)!.file.area))
  return [...areas].filter((area) => !signed.has(area))
}

/** In ms since 1970. */
function startOf(day: string | undefined): number | undefined {
  return day === undefined ? undefined : Date.parse(`${day.replaceAll('/', '-')}T00:00:00Z`)
}

/** EventBridge sends records before CloudTrail delivers the file with them, so the day before counts, too. */
function copyIn(
  ledger: LogToRead,
  since: string | undefined,
  onProgress: Progress['update'],
  reporters: readonly string[] | undefined,
): Promise<LedgerCopy> {
  return readCopy(ledger, (startOf(since) ?? 0) - DAY_MS, onProgress, reporters)
}
