/** Everybody whom the ledger shows as an author of a release. It only ever excludes people, so any reporter's word is enough. */
import { commitsOf } from '../commits.ts'
import { evidenceIn, type Group } from '../groups.ts'
import { authorsFor } from './approvals.ts'
import { buildsOf, chainOf, type Release } from './chain.ts'
import type { Records } from './records.ts'
import type { Requirement } from './requirement.ts'

/** What names authors, or leads from a release to its commit. */
export const OF_AUTHORS: Group = {
  kinds: ['push', 'edit', 'approval', 'successful test', 'security scan', 'provenance statement'],
}

export function releaseAuthors(
  records: Records,
  release: Release,
  requirements: readonly Requirement[],
  groups: ReadonlyMap<string, Group>,
): string[] {
  const { subject, digests = [], before } = release
  // Who asks could leave out the commit, or name another one. So those count, too, that the release's own evidence names.
  const own = evidenceIn(
    [records.bySubject.of(subject), ...digests.map((digest) => records.byArtifact.of(digest))]
      .flat()
      .filter(({ index }) => index < before),
    OF_AUTHORS,
  )
  const built = [...own, ...buildsOf(records, release)].flatMap(({ facts }) => facts?.builtFrom?.[0] ?? [])
  const commits = new Set([...release.commits, ...own.flatMap(commitsOf), ...built])
  const named = requirements.flatMap(({ reporters = [] }) => reporters)
  // The rules may have their own events for edits.
  const custom = ['edit', ...requirements.flatMap(({ notBy }) => notBy ?? [])]
    .map((name) => groups.get(name)!)
    .filter(({ types }) => types)
  // Each view is followed by itself, so that a merge that somebody makes up cannot hide the real one.
  const names = [[], ...[...commits].map((commit) => [commit])].flatMap((one) =>
    [undefined, named, ['*']].flatMap((reporters) => {
      const about = one.length === 0 ? { subject, digests } : {}
      const chain = chainOf(records, { ...about, commits: one, before }, reporters)
      const inRequests = new Set(chain.requests.flatMap(({ events }) => events))
      // Who merges a request pushes its commit, but has not written it.
      const kinds: Group['kinds'] = chain.requests.some(({ merge }) => merge) ? ['edit'] : ['edit', 'push']
      const loose = chain.events.filter(
        (each) => !inRequests.has(each) && chain.isTrusted(each) && !(one.length === 0 && each.isByPlatform),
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
