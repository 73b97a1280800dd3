/** Compares the history of a branch with its recorded pushes and merges. */
import { shortOf } from '../../../history/commits.ts'
import type { CommitGraph, GitCommit } from './commit-graph.ts'
import type { Update } from './updates.ts'

export interface Difference {
  /** How many commits were examined. */
  readonly commits: number
  /** The oldest first, and then those that the clone lacks. */
  readonly unreported: readonly string[]
  readonly reported: ReadonlySet<string>
}

/**
 * The last commit from before the ledger heard of the branch. Undefined if the clone has no commit of any update.
 * @param updates in the order of the ledger
 * @param heardMs when the ledger first heard of the repository
 * @param elsewhere the updates of its other branches
 */
export function baselineOf(
  graph: CommitGraph,
  updates: readonly Update[],
  heardMs: number,
  elsewhere: readonly Update[],
): GitCommit | undefined {
  const starts = updates.flatMap((update) => {
    const [before, after] = [beforeOf(graph, update), graph.get(update.after)]
    const start = before ?? after
    return start ? [{ start, before, after }] : []
  })
  let first = starts[0]
  if (!first) return undefined
  // Deliveries overtake each other.
  const isEarlier = graph.historyOf(first.after ?? first.start)
  for (const each of starts) {
    if (isEarlier(each.after) && graph.positionOf(each.start) >= graph.positionOf(first.start)) first = each
  }
  let { start } = first
  const otherTips = new Set(
    elsewhere.filter((each) => beforeOf(graph, each)).map(({ after }) => graph.get(after)),
  )
  // The first deliveries for this branch may be the missing ones, unless it was renamed or made from another branch.
  while (first.before && !otherTips.has(start) && start.committedMs > heardMs && start.parents.length > 0)
    start = graph.get(start.parents[0])!
  return start
}

/**
 * Examines the first parents of the tip, so a merge stands for the commits that it brings. It does the same for each earlier tip
 * that a push names, because a force push or a merge in the other direction takes commits off that line.
 */
export function compare(
  graph: CommitGraph,
  updates: readonly Update[],
  tip: GitCommit,
  since: GitCommit,
): Difference {
  const isOld = graph.historyOf(since)
  const reported = new Set(updates.flatMap((update) => broughtBy(graph, update)))
  for (const id of unexplainedTips(graph, updates)) reported.delete(id)
  const lastOld = updates.findLastIndex(({ after }) => isOld(graph.get(after)))
  const lastKnown = updates.findLastIndex(({ after }) => graph.get(after))
  const earlierTips = updates.flatMap(({ before, after }, i) => {
    // Later pushes are beyond a clone that is out of date.
    const isExamined = graph.get(after) ? !isOld(graph.get(after)) : i > lastOld && i < lastKnown
    // A force push back to `since` may be what has removed a commit.
    const isReturn =
      after === since.id && updates.slice(0, i).some((each) => [each.before, each.after].includes(after))
    return before !== undefined && (isExamined || isReturn) ? [before] : []
  })
  const examined = new Set<GitCommit>()
  for (const id of [tip.id, ...earlierTips]) {
    for (let at = graph.get(id); at && !isOld(at) && !examined.has(at); at = graph.get(at.parents[0]))
      examined.add(at)
  }
  const ids = [
    ...[...examined].sort((a, b) => graph.positionOf(b) - graph.positionOf(a)).map(({ id }) => id),
    ...new Set(earlierTips.filter((id) => !graph.get(id))),
  ]
  return { commits: ids.length, unreported: ids.filter((id) => !reported.has(id)), reported }
}

/** Commits that the branch has left more often than it has reached them, as after an unreported reset. */
function unexplainedTips(graph: CommitGraph, updates: readonly Update[]): string[] {
  const arrivals = Map.groupBy(updates, ({ after }) => graph.get(after)?.id ?? after)
  return [...Map.groupBy(updates, ({ before }) => before)].flatMap(([id, departures]) => {
    if (id === undefined) return []
    const all = arrivals.get(id) ?? []
    // A merge and its push are one move, and so is a push that two webhooks deliver.
    const reached = all.filter(({ kind }) => kind === 'push').length || Math.min(all.length, 1)
    return new Set(departures.map(({ after }) => after)).size > reached ? id : []
  })
}

/** The newest update, if the branch in the clone does not contain it. */
export function missingUpdate(
  graph: CommitGraph,
  updates: readonly Update[],
  tip: GitCommit,
): Update | undefined {
  const last = updates.at(-1)
  if (!last || graph.historyOf(tip)(graph.get(last.after))) return undefined
  // The force push that has removed it may have been delivered first.
  const count = (end: 'before' | 'after'): number =>
    updates.filter((each) => each.kind === 'push' && shortOf(each[end] ?? '') === shortOf(last.after)).length
  return count('before') >= Math.max(1, count('after')) ? undefined : last
}

function beforeOf(graph: CommitGraph, { kind, before, after }: Update): GitCommit | undefined {
  return graph.get(kind === 'merge' ? graph.get(after)?.parents[0] : before)
}

/** Forges cut their lists of commits short, and for a new branch they list commits that it has not brought. */
function broughtBy(graph: CommitGraph, update: Update): readonly string[] {
  const [before, after] = [beforeOf(graph, update), graph.get(update.after)]
  if (before && after) return graph.between(before, after).map(({ id }) => id)
  return [after?.id ?? update.after, ...(update.before === undefined ? [] : (update.commits ?? []))]
}
