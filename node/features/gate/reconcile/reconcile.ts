/** Compares a branch of the clone with the verified ledger, and records what the ledger has never heard of. */
import { setTimeout as sleep } from 'node:timers/promises'
import { formatInstant, type JsonObject } from '../../../../src/json.ts'
import { YEAR_10000 } from '../../../../src/notes/time.ts'
import { shortOf } from '../../../history/commits.ts'
import {
  LATE_MAX,
  RECONCILIATION,
  RECONCILIATION_TYPES,
  unreportedCommits,
} from '../../../history/model/unreported.ts'
import type { Selection } from '../../../history/selection.ts'
import { OperationError } from '../../../platform/operation-error.ts'
import { mayBeIn } from '../../../sources/declared-types.ts'
import type { GateLog, Wanted } from '../gate-log.ts'
import { eventOf } from '../record.ts'
import { readGraph } from './clone.ts'
import type { CommitGraph } from './commit-graph.ts'
import { baselineOf, compare, type Difference, missingUpdate } from './compare.ts'
import { eventsOfRepository, type Update, updatesOf, type WantedRepository } from './updates.ts'

const POLL_MS = 1_000
const BATCH = 100

const selection: Selection = {
  isByType: true,
  wants: (pair) =>
    RECONCILIATION_TYPES.includes(pair.type) || mayBeIn({ kinds: ['push', 'merged change'] }, pair),
}
export const WANTED: Wanted = {
  days: 30,
  selection,
  earlier: selection,
  withData: [RECONCILIATION.unreported, RECONCILIATION.finished],
}

export interface Request {
  readonly repository: WantedRepository
  readonly branch: string
  readonly tip: string
  readonly since: string | undefined
  /** Of the events that it records. By default that of the pipeline or the clone. */
  readonly source: string | undefined
  /** How long to wait for deliveries before a commit is recorded as unreported. */
  readonly waitMs: number
  readonly onWait: () => void
}

export interface Reconciled {
  readonly repository: string
  readonly branch: string
  readonly since: string
  readonly tip: string
  readonly commits: number
  readonly unreported: readonly {
    readonly commit: string
    readonly committed?: string
    /** The entry that has recorded it, in this run if it is new. */
    readonly index: number
    readonly new: boolean
  }[]
  readonly late: readonly string[]
  readonly warnings: readonly string[]
  readonly entry: string
  readonly index: number
}

interface Compared extends Difference {
  readonly repository: string
  readonly since: string
  readonly graph: CommitGraph
  readonly updates: readonly Update[]
}

/** Throws OperationError `not-judged` if the clone and the ledger cannot be compared. */
export async function reconcile(log: GateLog, request: Request): Promise<Reconciled> {
  const { branch, tip, waitMs } = request
  const subject = `${request.repository.names[0]}:${branch}`
  const sizeBefore = log.recent.size
  const [started] = await log.ask([
    await eventOf(RECONCILIATION.started, subject, { branch, tip }, request.source),
  ])
  if (!log.recent.isWhole) {
    const message = `The node has pruned entries of the last ${WANTED.days} days, which could hide a commit. Ask a node that has them.`
    throw new OperationError('not-judged', message)
  }
  const { reporter, source } = started!.own
  let compared = await compareWith(log, request)
  const { repository } = compared
  // Whoever has recorded a commit can also resolve it, so the records of others are not relied on.
  const recordedCommits = (): Map<string, number> =>
    new Map(
      unreportedCommits(log.recent.events.filter((each) => each.reporter === reporter))
        .filter((each) => each.repository === repository && each.branch === branch && !each.resolvedBy)
        .map(({ commit, event }) => [commit, event.index]),
    )
  const newCommits = (): string[] => {
    const recorded = recordedCommits()
    return compared.unreported.filter((commit) => !recorded.has(commit))
  }
  if (waitMs > 0 && newCommits().length > 0) request.onWait()
  for (const endMs = performance.now() + waitMs; newCommits().length > 0 && performance.now() < endMs; ) {
    const { length } = log.recent.events
    await sleep(POLL_MS)
    await log.read()
    if (log.recent.events.length !== length) compared = await compareWith(log, request)
  }

  const { graph, updates, since, commits, unreported, reported } = compared
  const missing = missingUpdate(
    graph,
    updates.filter(({ index }) => index < sizeBefore),
    graph.get(tip)!,
  )
  if (missing && unreported.length === 0) throw new OperationError('not-judged', behindText(branch, missing))

  const eventWith = (type: string, data: JsonObject): Promise<JsonObject> =>
    eventOf(type, subject, { repository, branch, ...data }, source)
  const fresh = newCommits()
  for (let i = 0; i < fresh.length; i += BATCH) {
    const events = fresh
      .slice(i, i + BATCH)
      .map((id) => eventWith(RECONCILIATION.unreported, factsOf(graph, id)))
    await log.ask(await Promise.all(events))
  }
  const recorded = recordedCommits()
  const late = [...recorded.keys()].filter((commit) => reported.has(commit)).slice(0, LATE_MAX)
  const { reporters } = request.repository
  const [finished] = await log.ask([
    await eventWith(RECONCILIATION.finished, {
      ...{ since, tip, commits, unreported: unreported.length, late },
      ...(reporters && { reporters: [...reporters] }),
    }),
  ])
  const { prunedToMs } = log.recent
  const added = new Set(fresh)
  return {
    ...{ repository, branch, since, tip, commits, late },
    unreported: unreported.map((id) => ({
      ...factsOf(graph, id),
      index: recorded.get(id)!,
      new: added.has(id),
    })),
    warnings: [
      ...(missing ? [behindText(branch, missing)] : []),
      ...(unreported.length > 0 ? removedTips(compared) : []),
      ...(prunedToMs === undefined
        ? []
        : [`Entries before ${formatInstant(prunedToMs)} were pruned, so earlier commits are not compared.`]),
    ],
    entry: finished!.id,
    index: finished!.own.index,
  }
}

async function compareWith({ recent }: GateLog, request: Request): Promise<Compared> {
  const { branch, tip } = request
  const events = eventsOfRepository(recent.events, request.repository)
  const repository = events[0]!.facts!.repository!
  const updates = updatesOf(events, (each) => each === branch)
  const graph = await readGraph([tip, ...updates.flatMap(({ before, after }) => [before ?? after, after])])
  const [head, given] = [graph.get(tip)!, graph.get(request.since)]
  if (request.since !== undefined && !graph.historyOf(head)(given))
    throw new OperationError('usage', `--since must name a commit in the history of ${branch}.`)
  const elsewhere = updatesOf(events, (each) => each !== branch)
  const baseline = baselineOf(graph, updates, events[0]!.recordedMs, elsewhere)
  // The pushes of older commits may have been recorded, and pruned.
  const isPruned = recent.prunedToMs !== undefined && baseline && graph.historyOf(baseline)(given)
  const since = isPruned ? baseline : (given ?? baseline)
  if (since) return { repository, since: since.id, graph, updates, ...compare(graph, updates, head, since) }
  const problem =
    updates.length === 0
      ? `The ledger has no push or merge to ${branch} of ${repository}.`
      : `This clone has none of the commits that the ledger has for ${branch} of ${repository}.`
  throw new OperationError('not-judged', `${problem} To compare anyway, say with --since where to begin.`)
}

/** The author and the message stay in Git, because they may be personal data. A commit can state any time. */
function factsOf(graph: CommitGraph, commit: string): { commit: string; committed?: string } {
  const ms = graph.get(commit)?.committedMs ?? -1
  return { commit, ...(ms >= 0 && ms < 1_000 * YEAR_10000 && { committed: formatInstant(ms) }) }
}

function behindText(branch: string, { after, kind, index }: Update): string {
  return (
    `In this clone, ${branch} lacks ${shortOf(after)}, the newest recorded ${kind} (entry ${index}). Run "git fetch". ` +
    'If that does not help, an unreported force push has removed it.'
  )
}

function removedTips({ graph, updates }: Compared): string[] {
  const removed = updates.findLast(({ before, after }) => before && !graph.get(before) && graph.get(after))
  if (!removed) return []
  return [
    `After the force push in entry ${removed.index}, only the commits that the forge has listed count as reported. ` +
      `For an exact comparison, run: git fetch origin ${removed.before}`,
  ]
}
