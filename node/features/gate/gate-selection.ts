/** Which events can change the decision of a gate. It must cover all that judge.ts and release-history.ts look at. */
import type { JsonObject } from '../../../src/json.ts'
import type { EvidenceKind } from '../../capture/declaration.ts'
import type { Group } from '../../history/groups.ts'
import { recordedEvent } from '../../history/recorded-event.ts'
import type { Selection } from '../../history/selection.ts'
import { mayBeIn, potentialOf } from '../../sources/declared-types.ts'
import type { GateRules, Workload } from './gate-rules.ts'

/** A server reads these whatever its rules need, so that most new rules apply without reading the ledger again. */
const OF_RELEASES: Group = {
  kinds: [
    ...[
      'push',
      'edit',
      'approval',
      'merged change',
      'successful test',
      'security scan',
      'list of components',
    ],
    ...['provenance statement', 'published artifact', 'passed gate', 'deployment'],
  ] as EvidenceKind[],
}

/** @param asked the event that asks the gate */
export function selectionFor(asked: JsonObject, workload: Workload, rules: GateRules): Selection {
  const { subject, links } = recordedEvent(asked, { index: 0, recordedMs: 0, submitter: '' })
  if (links.length > 1) return selectionOf(groupsOf(workload, rules))
  // Without a commit or an artifact, only the subject relates events to the release. Pushes name the authors of its edits.
  const hasEdits = workload.needs.some(({ notBy }) => notBy !== undefined)
  return { subject, wants: (pair) => hasEdits && mayBeIn(rules.groups.get('push')!, pair) }
}

/** For any release. Commits and artifacts are not in the index, so all events that can be in these groups are read. */
export function selectionOf(groups: readonly Group[]): Selection {
  return {
    wants: (pair) => potentialOf(pair).isOfRequest || groups.some((group) => mayBeIn(group, pair)),
    files: true,
    joinsCommits: true,
  }
}

/** The groups that a server must read for these rules, and that are not among those that it reads. */
export function unreadGroups(rules: GateRules, read: readonly Group[]): Group[] {
  const needed = [OF_RELEASES, ...rules.workloads.flatMap((workload) => groupsOf(workload, rules))]
  const all = [OF_RELEASES, ...read]
  const isRead = ({ kinds = [], types = [] }: Group) =>
    kinds.every((kind) => all.some((group) => group.kinds?.includes(kind))) &&
    types.every((type) => all.some((group) => group.types?.includes(type)))
  return [...new Set(needed)].filter((group) =>
    group === OF_RELEASES ? !read.includes(group) : !isRead(group),
  )
}

function groupsOf({ needs }: Workload, { groups }: GateRules): Group[] {
  const names = needs.flatMap(({ evidence, notBy }) =>
    notBy === undefined ? [evidence] : [evidence, notBy, 'push'],
  )
  return [...new Set([...names, 'merged change'])].map((name) => groups.get(name)!)
}
