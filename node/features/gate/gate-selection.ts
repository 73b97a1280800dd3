/** Which events can change the decision of a gate. It must cover all that the release model looks at. */
import type { JsonObject } from '../../../src/json.ts'
import type { EvidenceKind } from '../../capture/declaration.ts'
import type { Group } from '../../history/groups.ts'
import { releaseIn } from '../../history/model/chain.ts'
import { OF_AUTHORS } from '../../history/model/release-authors.ts'
import { recordedEvent } from '../../history/recorded-event.ts'
import { COMMANDS, OF_ARTIFACTS, OF_EXCEPTIONS, type Selection } from '../../history/selection.ts'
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
  types: [...COMMANDS.types!, ...OF_EXCEPTIONS.types!],
}

/**
 * @param asked the event that asks the gate
 * @param isExplained the whole chain is shown, also what no need asks for
 */
export function selectionFor(
  asked: JsonObject,
  workload: Workload,
  rules: GateRules,
  isExplained = false,
): Selection {
  const { subject, commits, digests, mentions } = releaseIn(
    recordedEvent(asked, { index: 0, recordedMs: 0, submitter: '' }),
  )
  const groups = [...groupsOf(workload, rules), ...(digests ? [OF_ARTIFACTS] : [])]
  if (isExplained) return selectionOf([...groups, { kinds: ['push'] }])
  if (groups.includes(OF_AUTHORS)) return selectionOf(groups)
  if (commits.length > 0 || digests || mentions || workload.needs.some(({ notBy }) => notBy !== undefined))
    return selectionOf(groups)
  // Only the subject, the jobs of its reports and what its decisions cite relate events to the release.
  const isScanned = groups.some(({ kinds }) => kinds?.includes('security scan'))
  const related = [COMMANDS, OF_ARTIFACTS, OF_EXCEPTIONS].filter((group) => groups.includes(group))
  if (isScanned) related.push({ kinds: ['security scan'] })
  return {
    subject: subject!,
    isByType: true,
    wants: (pair) => related.some((group) => mayBeIn(group, pair)),
  }
}

/** For any release. Commits and artifacts are not in the index, so all events that can be in these groups are read. */
export function selectionOf(groups: readonly Group[]): Selection {
  return {
    wants: (pair) => potentialOf(pair).isOfRequest || groups.some((group) => mayBeIn(group, pair)),
    // Only events of the ledger itself, such as alerts, are declared by their source.
    isByType: groups.every(({ kinds = [] }) => kinds.every((kind) => OF_RELEASES.kinds!.includes(kind))),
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

function groupsOf({ needs }: Workload, { groups, exceptions, emergencies }: GateRules): Group[] {
  const names = needs.flatMap(({ evidence, notBy }) =>
    notBy === undefined ? [evidence] : [evidence, notBy, 'push'],
  )
  const named = [...new Set([...names, 'merged change'])].map((name) => groups.get(name)!)
  const kinds = named.flatMap((group) => group.kinds ?? [])
  return [
    ...named,
    // Under any rules: a refusal says why a grant does not count, and another gate may have relied on one.
    OF_EXCEPTIONS,
    ...(exceptions.grantedBy.length > 0 || emergencies ? [OF_AUTHORS, groups.get('edit')!] : []),
    ...(kinds.includes('successful test') || kinds.includes('security scan') ? [COMMANDS] : []),
    ...(kinds.includes('verified provenance statement') ? [OF_ARTIFACTS] : []),
  ]
}
