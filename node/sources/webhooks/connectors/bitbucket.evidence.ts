/** What Bitbucket's events are evidence of. Those of pull requests begin with `pullrequest` in Cloud, and `pr` in Data Center. */
import type { Json } from '../../../../src/json.ts'
import {
  after,
  cdeventKind,
  type Declaration,
  type Evidence,
  endingOf,
  happened,
  type OutcomeWords,
  SUCCESS,
} from '../../../capture/declaration.ts'
import { at, textAt } from '../../../capture/members.ts'
import type { PushFacts, ReleaseFacts, RequestFacts } from '../../../capture/release-facts.ts'
import { commitAt } from '../../common/fields.ts'
import { branchOf, differ, msAt, namesOf } from '../delivery/facts.ts'

/** Of build statuses, by which Bitbucket Pipelines and other CI systems report. Data Center has no webhook for them. */
const STATES: OutcomeWords = {
  success: ['successful'],
  failure: ['failed'],
  cancelled: ['stopped'],
  skipped: ['inprogress'],
}

const PUSHES = ['repo.push', 'repo.refs_changed']
/** The types of the accounts of apps and access tokens. */
const BOTS = ['app_user', 'SERVICE']

/** The names in Cloud and in Data Center for the events that are recorded as CDEvents. */
const AS_CDEVENTS: ReadonlyMap<string | undefined, readonly [string, string]> = new Map([
  ['change.created', ['pullrequest.created', 'pr.opened']],
  ['change.updated', ['pullrequest.updated', 'pr.from_ref_updated']],
  ['change.reviewed', ['pullrequest.approved', 'pr.reviewer.approved']],
  ['change.merged', ['pullrequest.fulfilled', 'pr.merged']],
  ['change.abandoned', ['pullrequest.rejected', 'pr.declined']],
])

export const bitbucketEvidence: Declaration = ({ type, source, data }) => {
  const [cloud, dataCenter] = AS_CDEVENTS.get(cdeventKind(type)) ?? []
  const name =
    after('org.bitbucket.', type) ?? (at(data, 'pullrequest') ? cloud : at(data, 'pullRequest') && dataCenter)
  if (typeof name !== 'string') return undefined
  const actor = textAt(data, 'actor.account_id', 'actor.name')
  const isOfRequest = /^(?:pullrequest|pr)\./.test(name)
  const push = PUSHES.includes(name) ? pushOf(at(data, 'changes.0')) : undefined
  const facts: ReleaseFacts = {
    // Data Center has no full name.
    repository: textAt(data, 'repository.full_name') ?? source,
    request: isOfRequest ? requestIn(data) : undefined,
    push,
    bots: BOTS.includes(textAt(data, 'actor.type') ?? '') ? namesOf(actor) : undefined,
    isOpenToNonMembers:
      (name === 'pullrequest.approved' && at(data, 'repository.is_private') === false) || undefined,
    statedMs: msAt(
      data,
      'date',
      'approval.date',
      'changes_request.date',
      'pullrequest.updated_on',
      'commit_status.updated_on',
    ),
  }
  return {
    evidence: push ? happened('push') : evidenceOf(name, data),
    actor,
    commit: textAt(data, 'commit'),
    mergeCommits: [textAt(data, 'pullrequest.merge_commit.hash', 'pullRequest.properties.mergeCommit.id')],
    isOfRequest,
    facts,
  }
}

/** One of the changes of a push. Undefined for a tag or a deleted branch. */
export function pushOf(change: Json | undefined): PushFacts | undefined {
  const branch =
    textAt(change, 'new.type') === 'branch' ? textAt(change, 'new.name') : branchOf(textAt(change, 'ref.id'))
  if (branch === undefined || commitAt(change, 'new.target.hash', 'toHash') === undefined) return undefined
  return { branch, before: commitAt(change, 'old.target.hash', 'fromHash') }
}

function requestIn(data: Json | undefined): RequestFacts {
  const base =
    textAt(data, 'pullrequest.destination.branch.name') ?? branchOf(textAt(data, 'pullRequest.toRef.id'))
  const branch =
    textAt(data, 'pullrequest.source.branch.name') ?? branchOf(textAt(data, 'pullRequest.fromRef.id'))
  const isFork =
    differ(data, 'pullrequest.source.repository.uuid', 'repository.uuid') ||
    differ(data, 'pullRequest.fromRef.repository.id', 'pullRequest.toRef.repository.id')
  // Data Center also sends it with a new title.
  const previous = branchOf(textAt(data, 'previousTarget.id'))
  return {
    base,
    branch: isFork ? undefined : branch,
    formerBase: previous === base ? undefined : previous,
    authors: namesOf(textAt(data, 'pullrequest.author.account_id', 'pullRequest.author.user.name')),
  }
}

function evidenceOf(name: string, data: Json | undefined): Evidence[] {
  // A push can remove the approvals of others.
  const review = { kind: 'approval', actor: textAt(data, 'participant.user.name') } as const
  switch (name) {
    case 'pullrequest.created':
    case 'pr.opened':
      return happened('edit')
    // Cloud sends this for new titles and reviewers, too.
    case 'pullrequest.updated':
      return [{ kind: 'edit', ...SUCCESS, mayRepeat: true }]
    // Earlier releases recorded a new title as change.updated.
    case 'pr.from_ref_updated':
      return textAt(data, 'eventKey') === 'pr:modified' ? [] : happened('edit')
    case 'pullrequest.approved':
    case 'pr.reviewer.approved':
      return [{ ...review, outcome: 'success', word: 'approved' }]
    case 'pullrequest.unapproved':
    case 'pr.reviewer.unapproved':
      return [{ ...review, outcome: 'cancelled', word: 'unapproved' }]
    case 'pullrequest.changes_request_created':
    case 'pr.reviewer.needs_work':
    case 'pr.reviewer.changes_requested':
      return [{ ...review, outcome: 'failure', word: 'changes_requested' }]
    case 'pullrequest.fulfilled':
    case 'pr.merged':
      return happened('merged change')
    case 'repo.commit_status_created':
    case 'repo.commit_status_updated': {
      const ending = endingOf(textAt(data, 'commit_status.state'), STATES)
      return [{ kind: 'successful test', ...ending, series: textAt(data, 'commit_status.key') }]
    }
    default:
      return []
  }
}
