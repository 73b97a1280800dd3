/** The chain of a release as a tree of reasons, for `qat gate --explain` and the release's page. */

import { shortOf } from '../commits.ts'
import { evidenceIn } from '../groups.ts'
import type { RecordedEvent } from '../recorded-event.ts'
import { firstOfEach, lastWords } from '../series.ts'
import { authorsFor } from './approvals.ts'
import { finalBase } from './authors.ts'
import type { Chain, ChangeRequest } from './chain.ts'
import { pushesBeneath } from './changes.ts'
import { normalName, whyIneligible } from './people.ts'
import type { Records } from './records.ts'

const PUSHES_SHOWN = 10

export interface Reason {
  readonly text: string
  /** The chain ends here, or a requirement is not met. */
  readonly isBroken: boolean
  /** The indexes of the entries that vouch for it. */
  readonly entries: readonly number[]
  readonly reasons: readonly Reason[]
}

export function reason(
  text: string,
  events: readonly (RecordedEvent | undefined)[] = [],
  reasons: readonly Reason[] = [],
  isBroken = false,
): Reason {
  return { text, isBroken, entries: [...new Set(events.flatMap((each) => each?.index ?? []))], reasons }
}

const broken = (text: string, event?: RecordedEvent) => reason(text, [event], [], true)

/** @param build the provenance of its artifact */
export function explainChain(records: Records, chain: Chain, build: RecordedEvent | undefined): Reason[] {
  const { commits, digests, manifests = [] } = chain.release
  const [commit] = commits
  const source = build?.facts?.builtFrom
  const requests = chain.requests.map((request) => explainRequest(records, chain, request))
  const push = commit === undefined ? undefined : records.pushesOf(commit).find(chain.isTrusted)
  const to = push?.facts?.push ? ` to ${push.facts.push.branch}` : ''
  const noRequest = push
    ? broken(`Pushed${to} by ${push.actor ?? 'somebody'}, and no pull request was found`, push)
    : broken('No pull request was found for it')
  const ofCommit =
    commit === undefined
      ? [broken('No commit is named'), ...requests]
      : [reason(`Commit ${shortOf(commit)}`, [], requests.length > 0 ? requests : [noRequest])]
  if (!digests) return ofCommit
  const built = !source
    ? broken('No provenance says what it was built from')
    : records.commits.overlap(source, commits)
      ? reason(`Built from commit ${shortOf(commit!)}, says ${build.reporter}`, [build])
      : broken(`Built from another commit, ${shortOf(source[0]!)}, says ${build.reporter}`, build)
  const platforms = manifests.map((manifest) => reason(`Has the manifest ${manifest.slice(0, 19)}`))
  return [reason(`Artifact ${digests[0]!.slice(0, 19)}`, [], [...platforms, built]), ...ofCommit]
}

/** Only for who has read all requests: otherwise the push of a merge would look like a direct one. */
export function explainPushes(records: Records, { requests, isTrusted }: Chain): Reason[] {
  return requests
    .flatMap(({ merge }) => (merge ? pushesBeneath(records, merge, isTrusted).slice(0, PUSHES_SHOWN) : []))
    .map((push) => {
      const { commit, actor = 'somebody', facts } = push
      const how = `${actor} pushed to ${facts?.push?.branch} without a pull request`
      return broken(`Includes commit ${shortOf(commit!)}, which ${how}`, push)
    })
}

function explainRequest(records: Records, chain: Chain, request: ChangeRequest): Reason {
  const { subject, merge, events } = request
  const base = finalBase(request)
  const into = base === undefined ? '' : ` into ${base}`
  const authors = firstOfEach(authorsFor(records, chain, request), ({ name = '' }) => normalName(name))
  const reviews = lastWords(
    evidenceIn(events.filter(chain.isTrusted), { kinds: ['approval'] }).reverse(),
    (each) => normalName(each.actor ?? each.reporter),
  )
  const written = `Written by ${authors.map(({ name = 'somebody unnamed' }) => name).join(', ')}`
  return reason(
    merge
      ? `Merge of ${subject}${into}, at ${shortOf(merge.commit ?? 'its head')}`
      : `${subject}${into}, not merged`,
    [merge ?? events[0]],
    [
      authors.length > 0
        ? reason(
            written,
            authors.map(({ event }) => event),
          )
        : broken('No author is recorded'),
      ...reviews.reverse().map((review) => {
        const { actor = review.reporter, result, outcome = result, commit } = review
        const at = commit === undefined ? '' : ` at ${shortOf(commit)}`
        const note = whyIneligible(actor, review, undefined)
        const answer = result === 'success' ? 'approved' : `answered "${outcome}"`
        const who = review.actor ?? `Somebody, as reported by ${review.reporter},`
        return reason(`${who} ${answer}${at}${note ? ` (${note})` : ''}`, [review])
      }),
      ...(reviews.length === 0 ? [broken('No review is recorded')] : []),
    ],
  )
}
