/** The one evaluator of gates, reports and pages: follows an artifact to its commit, and weighs each requirement on that chain. */

import { shortOf } from '../commits.ts'
import { relianceOf } from '../declarations/exceptions.ts'
import type { RecordedEvent } from '../recorded-event.ts'
import { buildsOf, chainOf, isHeard, type Release } from './chain.ts'
import type { Records } from './records.ts'
import { ReleaseExceptions } from './release-exceptions.ts'
import type { Requirement, Terms, Verdict } from './requirement.ts'
import { weigh } from './weigh.ts'

export interface Evaluation {
  /** With the commit that provenance gives it, and the manifests of its index. */
  readonly release: Release
  /** The provenance that says what its artifact was built from. */
  readonly build: RecordedEvent | undefined
  /** One for each requirement. */
  readonly verdicts: readonly Verdict[]
}

export function evaluate<R extends Requirement>(
  records: Records,
  asked: Release,
  requirements: readonly R[],
  terms: Terms<R>,
): Evaluation {
  const exceptions = new ReleaseExceptions(records, asked, requirements, terms)
  const { verdicts, ...found } = follow(records, asked, requirements, terms, exceptions)
  return { ...found, verdicts: verdicts.map((each) => exceptions.withEmergency(each)) }
}

function follow<R extends Requirement>(
  records: Records,
  asked: Release,
  requirements: readonly R[],
  terms: Terms<R>,
  exceptions: ReleaseExceptions,
): Evaluation {
  const ofProvenance = requirements.filter(({ evidence }) =>
    terms.groups.get(evidence)!.kinds?.includes('provenance statement'),
  )
  // Rules that ask for provenance say whose word on the artifact counts. Otherwise each requirement trusts its own reporters.
  const isVouched = (event: RecordedEvent, requirement: R) =>
    ofProvenance.length > 0
      ? ofProvenance.some(
          (each) => isHeard(event.reporter, each.reporters) && !terms.whyUnverified?.(event, each),
        )
      : isHeard(event.reporter, requirement.reporters) && (requirement.reporters ?? !requirement.people)
  const builds = buildsOf(records, asked).filter((build) =>
    requirements.some((each) => isVouched(build, each)),
  )
  const along = (release: Release, build?: RecordedEvent, isDerived = false): Evaluation => ({
    release,
    build,
    verdicts: requirements.map((each) => {
      const own = isDerived && !isVouched(build!, each) ? { ...release, commits: [] } : release
      return exceptions.withGrants(weighAll(records, own, each, terms, exceptions), each)
    }),
  })
  if (builds.length === 0) return along(asked)
  const sourcesOf = ({ facts }: RecordedEvent) => facts!.builtFrom!
  const agreeing = builds.find((build) => records.commits.overlap(sourcesOf(build), asked.commits))
  if (agreeing) return along({ ...asked, isPinned: true }, agreeing)
  const [newest] = builds as [RecordedEvent]
  if (asked.isPinned) {
    const clause = `the artifact was built from commit ${shortOf(sourcesOf(newest)[0]!)}, not from ${shortOf(asked.commits[0]!)}`
    // No exception covers this: all other evidence would be about other code.
    const broken = { against: `Provenance says that ${clause}.`, clause, events: [newest] }
    const { verdicts } = along(asked)
    const isBroken = (i: number) => ofProvenance.length === 0 || ofProvenance.includes(requirements[i]!)
    return {
      release: asked,
      build: newest,
      verdicts: verdicts.map((each, i) => (isBroken(i) ? broken : each)),
    }
  }
  // A reproducible build gives the same bytes for several commits. One of them must meet all requirements.
  let first: Evaluation | undefined
  for (const build of builds) {
    const found = along({ ...asked, commits: sourcesOf(build).slice(0, 1), isPinned: true }, build, true)
    if (found.verdicts.every(({ against }) => against === undefined)) return found
    first ??= found
  }
  return first!
}

/** An image index meets a requirement if each of its manifests does, by its own evidence or by that of the index. */
function weighAll<R extends Requirement>(
  records: Records,
  release: Release,
  requirement: R,
  terms: Terms<R>,
  exceptions: ReleaseExceptions,
): Verdict {
  const { reporters } = requirement
  const { digests = [], before } = release
  const listed = digests
    .flatMap((digest) => records.byArtifact.of(digest))
    // What an earlier question said about an index is no evidence.
    .filter(
      ({ index, reporter, type }) =>
        index < before && isHeard(reporter, reporters) && !type.startsWith('gate.'),
    )
    .flatMap(({ facts }) => facts?.manifests ?? [])
  const manifests = [...new Set([...(release.manifests ?? []), ...listed])].filter(
    (each) => !digests.includes(each),
  )
  const of = (each: Release) =>
    weigh(records, chainOf(records, each, reporters), requirement, terms, exceptions)
  if (manifests.length === 0) return of(release)
  const verdicts = manifests.map((manifest) => of({ ...release, digests: [...digests, manifest] }))
  const failed = verdicts.findIndex(({ against }) => against !== undefined)
  if (failed < 0) {
    const excepted = verdicts.find(({ despite }) => despite !== undefined)
    return { ...excepted, ...relianceOf(verdicts), events: verdicts.flatMap(({ events }) => events) }
  }
  const { against, events } = verdicts[failed]!
  if (verdicts.every((each) => each.against === against)) return verdicts[failed]!
  return { against: `For the manifest ${manifests[failed]!.slice(0, 19)}: ${against}`, events }
}
