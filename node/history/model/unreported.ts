/** What `qat gate reconcile` records: each comparison of a branch with the ledger, and the commits that no forge has reported. */
import { FormatError } from '../../../src/errors.ts'
import { array, count, instant, type Json, type JsonObject, text } from '../../../src/json.ts'
import type { RecordedEvent } from '../recorded-event.ts'
import { readData } from './read-data.ts'

export const RECONCILIATION = {
  /** The command must find it in the ledger, so that a node cannot serve a stale state. */
  started: 'reconciliation.started',
  unreported: 'reconciliation.unreported',
  finished: 'reconciliation.finished',
} as const
export const RECONCILIATION_TYPES: readonly string[] = Object.values(RECONCILIATION)

/** Of one comparison. The next one lists the rest. */
export const LATE_MAX = 200
const NAME_BYTES_MAX = 1_024

interface OfBranch {
  readonly event: RecordedEvent
  /** As the forge's events name it, such as `acme/app`. */
  readonly repository: string
  readonly branch: string
}

export interface Comparison extends OfBranch {
  /** It has examined the commits after `since`, up to `tip`. */
  readonly since: string
  readonly tip: string
  readonly commits: number
  /** Including those that earlier comparisons have recorded. */
  readonly unreported: number
  /** Commits that were recorded as unreported, and whose delivery has arrived since. */
  readonly late: readonly string[]
}

export interface UnreportedCommit extends OfBranch {
  readonly commit: string
  /** What the commit says of itself, in ms since 1970. Unknown if a force push has removed it. */
  readonly committedMs?: number
  /** The comparison that has found its late delivery. */
  readonly resolvedBy?: RecordedEvent
}

/** Undefined for any other event, and for a malformed one. It needs its `data`. */
export function readComparison(event: RecordedEvent): Comparison | undefined {
  if (event.type !== RECONCILIATION.finished) return undefined
  return readData(event, (data) => ({
    ...branchIn(event, data),
    since: commitId(data.since),
    tip: commitId(data.tip),
    commits: count(data.commits, '"commits"'),
    unreported: count(data.unreported, '"unreported"'),
    late: array(data.late, '"late"', 0, LATE_MAX).map(commitId),
  }))
}

/** Undefined for any other event, and for a malformed one. It needs its `data`. */
export function readUnreported(event: RecordedEvent): UnreportedCommit | undefined {
  if (event.type !== RECONCILIATION.unreported) return undefined
  return readData(event, (data) => ({
    ...branchIn(event, data),
    commit: commitId(data.commit),
    ...(data.committed !== undefined && { committedMs: instant(data.committed, '"committed"') }),
  }))
}

/**
 * Each commit of a branch once. It is resolved only if every reporter that has recorded it has found its delivery.
 * @param events in the order of the ledger
 */
export function unreportedCommits(events: readonly RecordedEvent[]): UnreportedCommit[] {
  const keyOf = ({ repository, branch }: OfBranch, commit: string): string =>
    JSON.stringify([repository, branch, commit])
  const found = new Map<string, Map<string, UnreportedCommit>>()
  for (const event of events) {
    const { reporter } = event
    const [unreported, comparison] = [readUnreported(event), readComparison(event)]
    if (unreported) {
      const key = keyOf(unreported, unreported.commit)
      const byReporter = found.get(key) ?? new Map<string, UnreportedCommit>()
      const known = byReporter.get(reporter)
      if (!known || known.resolvedBy) found.set(key, byReporter.set(reporter, unreported))
    }
    for (const commit of comparison?.late ?? []) {
      const byReporter = found.get(keyOf(comparison!, commit))
      const known = byReporter?.get(reporter)
      if (known) byReporter!.set(reporter, { resolvedBy: event, ...known })
    }
  }
  return [...found.values()].map((byReporter) => {
    const all = [...byReporter.values()]
    return all.find(({ resolvedBy }) => !resolvedBy) ?? all[0]!
  })
}

function branchIn(event: RecordedEvent, { repository, branch }: JsonObject): OfBranch {
  return {
    event,
    repository: text(repository, '"repository"', NAME_BYTES_MAX),
    branch: text(branch, '"branch"', NAME_BYTES_MAX),
  }
}

function commitId(value: Json | undefined): string {
  if (typeof value === 'string' && /^(?:[0-9a-f]{40}|[0-9a-f]{64})$/.test(value)) return value
  throw new FormatError('bad-field', 'A commit must have 40 or 64 hexadecimal digits.')
}
