/** Everybody whom the ledger shows as an author of a release. It only ever excludes people, so any reporter's word is enough. */
import { commitsOf } from '../commits.ts'
import { evidenceIn, type Group } from '../groups.ts'
import type { RecordedEvent } from '../recorded-event.ts'
import { authorsFor } from './approvals.ts'
import { buildsOf, chainOf, type Release } from './chain.ts'
import type { Records } from './records.ts'
import type { Requirement } from './requirement.ts'

/** What names authors, or leads from a release to its commit. */
export const OF_AUTHORS: Group = {
  kinds: [
    'push',
    'edit',
    'approval',
    'successful test',
    'security scan',
    'provenance statement',
    'published artifact',
    'passed gate',
  ],
}

export function releaseAuthors(
  records: Records,
  release: Release,
  requirements: readonly Requirement[],
  groups: ReadonlyMap<string, Group>,
): string[] {
  const { subject, digests = [], before } = release
  const known = (events: readonly RecordedEvent[]) =>
    evidenceIn(
      events.filter(({ index }) => index < before),
      OF_AUTHORS,
    )
  const ofArtifact = known(digests.flatMap((digest) => records.byArtifact.of(digest)))
  // The admission webhook knows only the image. A decision about it names the release.
  const decided = ofArtifact.filter(({ kind }) => kind === 'passed gate').map((each) => each.subject)
  const subjects = [...new Set([subject, ...decided])]
  // Who asks could leave out the commit, or name another one. So those count, too, that the release's own evidence names.
  const own = [...ofArtifact, ...known(subjects.flatMap((each) => records.bySubject.of(each)))]
  const built = [...own, ...buildsOf(records, release)].flatMap(({ facts }) => facts?.builtFrom?.[0] ?? [])
  const commits = new Set([...release.commits, ...own.flatMap(commitsOf), ...built])
  const named = requirements.flatMap(({ reporters = [] }) => reporters)
  // The rules may have their own events for edits.
  const custom = ['edit', ...requirements.flatMap(({ notBy }) => notBy ?? [])]
    .map((name) => groups.get(name)!)
    .filter(({ types }) => types)
  // Each view is followed by itself, so that a merge that somebody makes up cannot hide the real one.
  const views: Release[] = [
    ...subjects.map((each) => ({ subject: each, digests, commits: [], before })),
    ...[...commits].map((commit) => ({ commits: [commit], before })),
  ]
  const names = views.flatMap((view) =>
    [undefined, named, ['*']].flatMap((reporters) => {
      const chain = chainOf(records, view, reporters)
      const inRequests = new Set(chain.requests.flatMap(({ events }) => events))
      // Who merges a request pushes its commit, but has not written it.
      const kinds: Group['kinds'] = chain.requests.some(({ merge }) => merge) ? ['edit'] : ['edit', 'push']
      const loose = chain.events.filter(
        (each) =>
          !inRequests.has(each) && chain.isTrusted(each) && !(view.commits.length === 0 && each.isByPlatform),
      )
      return [
        ...chain.requests
          .flatMap((request) => authorsFor(records, chain, request))
          .map(({ name, event }) => name ?? event.reporter),
        ...[{ kinds }, ...custom]
          .flatMap((group) => evidenceIn(loose, group))
          .map(({ actor, reporter }) => actor ?? reporter),
      ]
    }),
  )
  return [...new Set(names)]
}
