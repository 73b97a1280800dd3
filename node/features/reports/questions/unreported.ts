/** Does a branch have commits that the ledger never heard of? Only a comparison with Git can tell. */
import { shortOf } from '../../../history/commits.ts'
import {
  type Comparison,
  RECONCILIATION,
  readComparison,
  type UnreportedCommit,
  unreportedCommits,
} from '../../../history/model/unreported.ts'
import { counted } from '../../../platform/text.ts'
import { type Item, timeCell } from '../populations/population.ts'
import { type Answer, type Asked, gapOf, reportersOf, someOf, type Table, tableOf } from './answer.ts'
import { minuteOf, spanOf } from './times.ts'

export const UNREPORTED_TYPES = [RECONCILIATION.unreported, RECONCILIATION.finished]
const COLUMNS = ['repository', 'branch', 'commit', 'committed', 'compared_since', 'commits_compared']

export function unreported(asked: Asked): Answer {
  const { events, fromMs, toMs } = asked.period
  const recent = events
    .filter(({ recordedMs }) => recordedMs < toMs)
    .flatMap((event) => readComparison(event) ?? [])
  const comparisons = recent.filter(({ event }) => asked.isDuring(event))
  const known = unreportedCommits(asked.history)
  // A commit's own date can add it to an earlier period, but never removes it from the one in which it was found.
  const commits = known.filter(
    ({ event, resolvedBy, committedMs = toMs }) =>
      asked.isDuring(event) ||
      (!resolvedBy && event.recordedMs >= toMs && committedMs >= fromMs && committedMs < toMs),
  )
  const { open = [], late = [] } = Object.groupBy(commits, ({ resolvedBy }) => (resolvedBy ? 'late' : 'open'))
  const byBranch = Map.groupBy(known, branchOf)
  const compared = comparisons.map((each) => comparisonItem(each, byBranch.get(branchOf(each)) ?? []))
  const population = {
    columns: COLUMNS,
    items: [...commits.map(commitItem), ...compared],
    types: UNREPORTED_TYPES,
  }
  if (open.length === 0 && comparisons.length === 0) {
    const text =
      'No branch was compared with the ledger in this period, so commits may be missing from it. Compare them with "qat gate reconcile".'
    return { ...gapOf('no comparison recorded', text), lacks: RECONCILIATION.finished, population }
  }
  const unnamed = compared.filter(({ result }) => result === 'exception').length
  const older = known.filter(({ event, resolvedBy }) => !resolvedBy && event.recordedMs < fromMs)
  const lastTimes = new Map(comparisons.map((each) => [branchOf(each), each.event.recordedMs]))
  const stopped = recent.map(branchOf).filter((branch) => !lastTimes.has(branch))
  const isClean = open.length === 0 && unnamed === 0
  const short = [
    isClean &&
      `no ${older.length > 0 ? 'new ' : ''}unreported commit in ${counted(comparisons.length, 'comparison')} of ${someOf(comparisons.map(branchOf))}; the last ${spanOf(asked.endMs - Math.min(...lastTimes.values()))} not compared`,
    open.length > 0 && `${counted(open.length, 'unreported commit')}: ${namesOf(open)}`,
    unnamed > 0 && `${counted(unnamed, 'comparison')} with unreported commits that no entry names`,
    stopped.length > 0 && `no comparison of ${someOf(stopped)}`,
    late.length > 0 && `${counted(late.length, 'commit')} reported late: ${namesOf(late)}`,
    older.length > 0 && `${older.length} found before the period: ${namesOf(older)}`,
  ]
    .filter(Boolean)
    .join('; ')
  const series = [
    ...Map.groupBy(comparisons, (each) => JSON.stringify([branchOf(each), each.event.reporter])).values(),
  ]
  return {
    found: !isClean ? 'exceptions' : stopped.length > 0 ? 'gap' : 'evidence',
    short,
    text: `The ledger shows ${short}. Other branches, and commits after the last comparison, were not examined. ${reportersOf([...commits, ...comparisons].map(({ event }) => event))}`,
    plots: [],
    tables: [exceptions(open), branches(series)].filter(({ rows }) => rows.length > 0),
    cited: [
      ...commits.flatMap(({ event, resolvedBy }) => (resolvedBy ? [event, resolvedBy] : [event])),
      ...series.map((each) => each.at(-1)!.event),
    ],
    population,
  }
}

const namesOf = (commits: readonly UnreportedCommit[]): string =>
  someOf(commits.map(({ commit }) => shortOf(commit)))
const branchOf = ({ repository, branch }: Comparison | UnreportedCommit): string => `${repository}:${branch}`

function exceptions(commits: readonly UnreportedCommit[]): Table {
  const rows = commits.map((each) => [
    minuteOf(each.event.recordedMs),
    branchOf(each),
    shortOf(each.commit),
    each.committedMs === undefined ? 'unknown' : minuteOf(each.committedMs),
    each.event,
  ])
  return tableOf('Exceptions', ['Found (UTC)', 'Branch', 'Commit', 'Commit date (UTC)', 'Entry'], rows)
}

function branches(series: readonly (readonly Comparison[])[]): Table {
  const rows = series.map((all) => {
    const last = all.at(-1)!
    const { event, commits, since } = last
    return [
      branchOf(last),
      event.reporter,
      all.length.toLocaleString('en'),
      minuteOf(event.recordedMs),
      `${counted(commits, 'commit')} after ${shortOf(since)}`,
      event,
    ]
  })
  return tableOf(
    'Comparisons',
    ['Branch', 'Reported by', 'Count', 'Last (UTC)', 'It examined', 'Last entry'],
    rows,
  )
}

function commitItem({ event, repository, branch, commit, committedMs, resolvedBy }: UnreportedCommit): Item {
  const item = { of: event, cells: { repository, branch, commit, committed: timeCell(committedMs) } }
  return resolvedBy
    ? {
        ...item,
        result: 'no exception',
        reason: `its push or merge was reported late, according to ${resolvedBy.reporter}`,
        related: [resolvedBy],
      }
    : { ...item, result: 'exception', reason: 'no recorded push or merge has this commit' }
}

/** @param known the unreported commits of its branch that have an entry */
function comparisonItem(
  { event, repository, branch, since, tip, commits, unreported }: Comparison,
  known: readonly UnreportedCommit[],
): Item {
  const item = {
    of: event,
    cells: { repository, branch, commit: tip, compared_since: since, commits_compared: commits },
  }
  if (unreported === 0) return { ...item, result: 'no exception' }
  const named = known.filter(({ resolvedBy }) => !resolvedBy || resolvedBy.index > event.index).length
  const found = `it has found ${counted(unreported, 'unreported commit')}`
  return unreported > named
    ? { ...item, result: 'exception', reason: `${found}, and entries name only ${named}` }
    : {
        ...item,
        result: 'not counted',
        reason: `${found}; each counts in the period in which it was first found`,
      }
}
