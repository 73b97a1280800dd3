/** What GitHub's events are evidence of. */
import type { Json } from '../../../../src/json.ts'
import {
  after,
  cdeventKind,
  type Declaration,
  type Evidence,
  endingOf,
  happened,
  type OutcomeWords,
} from '../../../capture/declaration.ts'
import { at, textAt } from '../../../capture/members.ts'
import type { Environment, ReleaseFacts, RequestFacts } from '../../../capture/release-facts.ts'
import { differ, eachAt, msAt, namesOf, pushIn } from '../delivery/facts.ts'

/** The conclusions of workflows and jobs. Gitea Actions has the same. */
export const CONCLUSIONS: OutcomeWords = {
  success: ['success'],
  failure: ['failure', 'timed_out', 'startup_failure'],
  skipped: ['skipped', 'neutral'],
  cancelled: ['cancelled'],
}
const REVIEWS: OutcomeWords = {
  success: ['approved'],
  failure: ['changes_requested'],
  skipped: ['commented'],
  cancelled: ['dismissed'],
}
const DEPLOYMENTS: OutcomeWords = {
  success: ['success'],
  failure: ['failure', 'error'],
  // An inactive deployment was succeeded by another one.
  skipped: ['queued', 'pending', 'waiting', 'in_progress', 'inactive'],
}

/** Workflows with these triggers are given the head of the default branch without testing it. `dynamic` is Dependabot or Pages. */
const HOUSEKEEPING = [
  ...['dynamic', 'issues', 'issue_comment', 'discussion', 'discussion_comment', 'label', 'milestone'],
  ...['fork', 'watch', 'gollum', 'delete', 'branch_protection_rule'],
]

/** GitHub shows a member who keeps the membership private as CONTRIBUTOR or NONE, which it also calls anybody else. */
const WITH_STANDING = ['OWNER', 'MEMBER', 'COLLABORATOR']
/** These act by themselves, and assign their pull requests to reviewers. Any other bot may be an agent. */
const UNATTENDED = ['dependabot[bot]', 'renovate[bot]', 'github-actions[bot]']

/** GitHub's names for the events that are recorded as CDEvents, by the member that only its own have. */
const AS_CDEVENTS: ReadonlyMap<string | undefined, readonly [name: string, member: string]> = new Map([
  ['change.created', ['pull_request.opened', 'pull_request']],
  ['change.updated', ['pull_request.synchronize', 'pull_request']],
  ['change.merged', ['pull_request.merged', 'pull_request']],
  ['change.abandoned', ['pull_request.closed', 'pull_request']],
  ['change.reviewed', ['pull_request_review.submitted', 'review']],
  ['pipelinerun.finished', ['workflow_run.completed', 'workflow_run']],
])

export const githubEvidence: Declaration = ({ type, data }) => {
  const [asCdevent, member] = AS_CDEVENTS.get(cdeventKind(type)) ?? []
  const name = after('com.github.', type) ?? (member && at(data, member) ? asCdevent : undefined)
  if (name === undefined) return undefined
  // The version of a container image is its digest.
  const version = textAt(data, 'package.package_version.version') ?? ''
  return {
    evidence: evidenceOf(name, data),
    actor: textAt(data, 'sender.login'),
    // A review names the version that the reviewer has seen.
    commit: textAt(
      data,
      'review.commit_id',
      'pull_request.head.sha',
      'workflow_run.head_sha',
      'deployment.sha',
      'head_commit.id',
      'after',
    ),
    mergeCommits: [textAt(data, 'pull_request.merge_commit_sha')],
    isOfRequest: name.startsWith('pull_request'),
    facts: factsOf(name, data),
    ...(/^sha256:[0-9a-f]{64}$/.test(version) && { artifacts: [version] }),
  }
}

function factsOf(name: string, data: Json | undefined): ReleaseFacts {
  const push = name === 'push' ? pushIn(data) : undefined
  const accounts = ['sender', 'review.user', 'pull_request.user']
  const bots = accounts.filter((each) => textAt(data, `${each}.type`) === 'Bot')
  return {
    repository: textAt(data, 'repository.full_name'),
    request: name.startsWith('pull_request') ? requestIn(data) : undefined,
    push: push && {
      ...push,
      mergedBranch: textAt(data, 'mergedBranch'),
    },
    environment: environmentIn(data),
    bots: namesOf(...bots.map((each) => textAt(data, `${each}.login`))),
    nonMembers: isByNonMember(data) ? namesOf(textAt(data, 'review.user.login')) : undefined,
    reviewNumber: Number(textAt(data, 'review.id')) || undefined,
    statedMs: msAt(
      data,
      // A dismissal has the time of the review that it dismisses.
      ...(name.endsWith('.submitted') ? ['review.submitted_at'] : []),
      ...(push ? ['repository.pushed_at'] : []),
      ...['pull_request', 'workflow_run', 'deployment_status', 'deployment'].map(
        (each) => `${each}.updated_at`,
      ),
    ),
  }
}

function requestIn(data: Json | undefined): RequestFacts {
  const opener = textAt(data, 'pull_request.user.login')
  const isFork = differ(data, 'pull_request.head.repo.id', 'repository.id')
  return {
    base: textAt(data, 'pull_request.base.ref'),
    branch: isFork ? undefined : textAt(data, 'pull_request.head.ref'),
    formerBase: textAt(data, 'changes.base.ref.from'),
    authors: namesOf(
      opener,
      ...(UNATTENDED.includes(opener ?? '') ? [] : eachAt(data, 'assignees', 'login')),
    ),
  }
}

/** Nobody can review in a private repository without having been given access. */
function isByNonMember(data: Json | undefined): boolean {
  const association = textAt(data, 'review.author_association')?.toUpperCase()
  return (
    association !== undefined &&
    !WITH_STANDING.includes(association) &&
    at(data, 'repository.private') !== true
  )
}

/** `production_environment: false` says nothing: many tools leave it so for production. */
function environmentIn(data: Json | undefined): Environment | undefined {
  const name = textAt(data, 'deployment.environment')
  if (name === undefined) return undefined
  if (at(data, 'deployment.production_environment') === true) return { name, class: 'production' }
  return at(data, 'deployment.transient_environment') === true ? { name, class: 'preview' } : { name }
}

function evidenceOf(name: string, data: Json | undefined): Evidence[] {
  const deployment = {
    kind: 'deployment',
    series: textAt(data, 'deployment.environment'),
    occurrence: textAt(data, 'deployment.id'),
  } as const
  switch (name) {
    case 'push':
      return pushIn(data) ? happened('push') : []
    case 'pull_request.opened':
    case 'pull_request.synchronize':
      return happened('edit')
    case 'pull_request.merged':
      return happened('merged change')
    case 'pull_request_review.submitted':
    case 'pull_request_review.dismissed': {
      const state = name.endsWith('dismissed') ? 'dismissed' : textAt(data, 'review.state')
      const about = { actor: textAt(data, 'review.user.login'), series: textAt(data, 'review.id') }
      return [{ kind: 'approval', ...endingOf(state, REVIEWS), ...about }]
    }
    case 'workflow_run.completed':
      return runEvidence(data)
    // Only a status says whether it has succeeded.
    case 'deployment.created':
      return [{ ...deployment, outcome: 'unknown' }]
    case 'deployment_status.created':
      return [{ ...deployment, ...endingOf(textAt(data, 'deployment_status.state'), DEPLOYMENTS) }]
    // An alert is one finding, and no finished scan.
    case 'code_scanning_alert.created':
    case 'code_scanning_alert.reopened':
    case 'code_scanning_alert.reopened_by_user':
    case 'code_scanning_alert.appeared_in_branch':
      return [{ kind: 'security scan', outcome: 'skipped', isOpenFinding: true }]
    case 'code_scanning_alert.fixed':
    case 'code_scanning_alert.closed_by_user':
      return [{ kind: 'security scan', outcome: 'skipped' }]
    case 'package.published':
      return happened('published artifact')
    case 'member.added':
    case 'member.edited':
    case 'member.removed':
    case 'membership.added':
    case 'membership.removed':
    case 'organization.member_added':
    case 'organization.member_invited':
    case 'organization.member_removed':
    case 'team.added_to_repository':
    case 'team.created':
    case 'team.deleted':
    case 'team.edited':
    case 'team.removed_from_repository':
      return happened('change of access rights')
    case 'deploy_key.created':
    case 'deploy_key.deleted':
      return happened('change of a key or password')
    default:
      return []
  }
}

function runEvidence(data: Json | undefined): Evidence[] {
  const [trigger = '', id, series] = ['event', 'workflow_id', 'name'].map((member) =>
    textAt(data, `workflow_run.${member}`),
  )
  if (HOUSEKEEPING.includes(trigger)) return []
  const ending = endingOf(textAt(data, 'workflow_run.conclusion'), CONCLUSIONS)
  const run = { kind: 'successful test', ...ending, series } as const
  // It is given the head of the pull request, but checks out the base unless it says otherwise. Most only set labels.
  if (trigger === 'pull_request_target')
    return [{ ...run, seriesId: `${trigger} ${id ?? series}`, isOnlyAgainst: true }]
  return [{ ...run, seriesId: id && `workflow ${id}` }]
}
