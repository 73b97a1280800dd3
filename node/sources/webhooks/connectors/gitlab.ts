/** GitLab's webhooks: https://docs.gitlab.com/user/project/integrations/webhook_events/. */

import type { JsonObject } from '../../../../src/json.ts'
import { addressIn, at, textAt } from '../../../capture/members.ts'
import { contentOf, eventOf, type Happening, outcomeOf } from '../../common/event.ts'
import { commitAt, pick, pushedCommits, readObject, timeOf, wordAt } from '../../common/fields.ts'
import type { Connector } from '../delivery/connector.ts'
import { ofProject } from '../delivery/project.ts'
import { gitlabEvidence, STATUSES } from './gitlab.evidence.ts'

const FIELDS = {
  '': [
    ...[
      'object_kind',
      'event_name',
      'event_type',
      'action',
      'ref',
      'tag',
      'before',
      'after',
      'checkout_sha',
      'sha',
    ],
    ...['build_id', 'build_name', 'build_stage', 'build_status', 'build_started_at', 'build_finished_at'],
    ...['build_duration', 'build_allow_failure', 'build_failure_reason', 'pipeline_id', 'deployment_id'],
    ...['deployable_id', 'environment', 'environment_tier', 'status', 'status_changed_at', 'user_username'],
    ...['project_id', 'project_path_with_namespace', 'total_commits_count'],
    // Of system hooks, which tell who got access to what.
    ...[
      'path_with_namespace',
      'old_path_with_namespace',
      'project_visibility',
      'access_level',
      'project_access',
    ],
    ...['group_id', 'group_path', 'full_path', 'old_full_path', 'group_access', 'group_plan', 'expires_at'],
    ...['id', 'user_id', 'username', 'old_username', 'state', 'path'],
  ],
  object_attributes: [
    ...[
      'id',
      'iid',
      'action',
      'state',
      'status',
      'detailed_status',
      'ref',
      'tag',
      'sha',
      'before_sha',
      'source',
    ],
    ...[
      'created_at',
      'updated_at',
      'finished_at',
      'duration',
      'queued_duration',
      'noteable_type',
      'noteable_id',
    ],
    ...['source_branch', 'target_branch', 'merge_commit_sha', 'squash_commit_sha', 'merge_status', 'oldrev'],
    ...['url', 'severity', 'author_id', 'source_project_id', 'target_project_id', 'actioned_at'],
  ],
  'object_attributes.last_commit': ['id'],
  'changes.target_branch': ['previous'],
  commit: ['id', 'sha', 'status', 'duration'],
  merge_request: ['id', 'iid', 'source_branch', 'target_branch', 'state'],
  project: ['id', 'path_with_namespace', 'visibility_level', 'default_branch'],
  group: ['group_id', 'group_path', 'full_path'],
  user: ['id', 'username'],
  runner: ['id', 'runner_type', 'is_shared'],
  source_pipeline: ['pipeline_id', 'job_id'],
} satisfies Record<string, readonly string[]>

export const gitlab: Connector = {
  title: 'GitLab',
  verify: [{ kind: 'standard-webhooks' }, { kind: 'shared-secret', in: 'x-gitlab-token' }],
  evidence: gitlabEvidence,
  map(delivery) {
    const { headers } = delivery
    const body = readObject(delivery.body)
    const kind = wordAt(body, 'object_kind', 'event_name') ?? 'unknown'
    const commit = commitIn(body)
    const project = projectIn(body)
    const group = pathIn(body)
    const place = project === undefined ? (group ?? userIn(body)) : URL.parse(project)?.pathname.slice(1)
    const event = eventOf(delivery, {
      source: project ?? sourceOf(body, delivery.source),
      type: `com.gitlab.${kind}`,
      subject: [place, pageOf(body, commit)].filter(Boolean).join('/-/') || kind,
      time: timeIn(body),
      // The proof covers the first one. With the second one, a sender who knows the secret can set the headers as well.
      key: textAt(headers, 'webhook-id', 'idempotency-key'),
      cdevent: cdeventOf(kind, body),
      data: { ...pick(body, FIELDS), ...contentOf({ commit }), ...pushedCommits(body) },
    })
    return [ofProject(project, gitlab, event)]
  },
}

/** A deployment names its whole commit only in an address. The `commit.id` of a job is the number of its pipeline. */
function commitIn(body: JsonObject): string | undefined {
  const paths = [
    'checkout_sha',
    'after',
    'object_attributes.last_commit.id',
    'commit.sha',
    'sha',
    'commit.id',
  ]
  return (
    commitAt(body, ...paths) ?? /\/commit\/([0-9a-f]{40,64})$/.exec(addressIn(body.commit_url) ?? '')?.[1]
  )
}

/** A vulnerability names its project only in its own address. */
function projectIn(body: JsonObject): string | undefined {
  const named = addressIn(at(body, 'project.web_url')) ?? addressIn(at(body, 'repository.homepage'))
  const page = body.object_kind === 'vulnerability' ? addressIn(at(body, 'object_attributes.url')) : undefined
  return named ?? page?.split('/-/')[0]
}

const FULL_PATHS = ['project_path_with_namespace', 'path_with_namespace', 'full_path', 'group.full_path']

/** The project or group that a system hook is about. */
const pathIn = (body: JsonObject) => textAt(body, ...FULL_PATHS, 'group_path', 'path')

function userIn(body: JsonObject): string | undefined {
  const user = textAt(body, 'username', 'user_username')
  return user === undefined ? undefined : `users/${user}`
}

/**
 * System hooks do not name the server in the part that the proof covers. So it is the one in qat.yaml. The slash at the end
 * lets a pattern for all projects of a group permit events of the group itself.
 */
function sourceOf(body: JsonObject, own: string): string {
  const server = URL.parse(own)?.origin
  if (server === undefined) return own
  const path = pathIn(body)
  const source = path === undefined ? `${server}/` : `${server}/${path}/`
  // Events about members have only the last part of a subgroup's path, and the hooks of its parents get them, too.
  return textAt(body, ...FULL_PATHS) !== undefined || source.startsWith(own) ? source : own
}

/** GitLab does not say when a pipeline started to run. It then counts when the pipeline was made. */
const timeIn = (body: JsonObject) =>
  timeOf(
    ...['finished_at', 'updated_at', 'created_at'].map((name) => at(body, `object_attributes.${name}`)),
    ...['build_finished_at', 'build_started_at', 'build_created_at', 'status_changed_at', 'updated_at'].map(
      (name) => body[name],
    ),
  )

/** The page of the thing in its project. A job has the page of its pipeline, and a comment that of its merge request. */
function pageOf(body: JsonObject, commit: string | undefined): string | undefined {
  const kind = textAt(body, 'object_kind')
  const id = textAt(body, 'object_attributes.id')
  const pipeline = textAt(body, 'pipeline_id') ?? (kind === 'pipeline' ? id : undefined)
  if (pipeline !== undefined) return `pipelines/${pipeline}`
  const request = textAt(body, 'merge_request.iid')
  if (request !== undefined) return `merge_requests/${request}`
  const number = textAt(body, 'object_attributes.iid')
  if (number !== undefined) return `${kind}s/${number}`
  const deployment = textAt(body, 'deployment_id')
  if (deployment !== undefined) return `deployments/${deployment}`
  return commit === undefined ? undefined : `commit/${commit}`
}

function cdeventOf(kind: string, body: JsonObject): Happening['cdevent'] {
  const status = textAt(body, 'object_attributes.status', 'build_status') ?? ''
  const outcome = outcomeOf(status, STATUSES)
  const isQueued = status === 'pending'
  const isOver = /^(success|failed|canceled)$/.test(status)
  if (kind === 'pipeline') {
    const run = {
      pipelineName: textAt(body, 'object_attributes.name'),
      uri: textAt(body, 'object_attributes.url'),
    }
    if (isQueued) return { kind: 'pipelinerun.queued', content: contentOf(run) }
    if (isOver) return { kind: 'pipelinerun.finished', content: contentOf({ ...run, outcome }) }
    if (status !== 'running') return undefined
    const { pipelineName = '', uri = '' } = run
    return { kind: 'pipelinerun.started', content: { pipelineName, uri } }
  }
  if (kind === 'build') {
    const id = textAt(body, 'pipeline_id')
    const task = { taskName: textAt(body, 'build_name'), pipelineRun: id === undefined ? undefined : { id } }
    if (isOver) return { kind: 'taskrun.finished', content: contentOf({ ...task, outcome }) }
    return status === 'running' ? { kind: 'taskrun.started', content: contentOf(task) } : undefined
  }
  if (kind !== 'merge_request') return undefined
  const content = { repository: { id: textAt(body, 'project.path_with_namespace') ?? 'unknown' } }
  switch (textAt(body, 'object_attributes.action')) {
    case 'open':
      return { kind: 'change.created', content }
    // Only a push has the old head. Other updates change labels, titles or reviewers.
    case 'update':
      return textAt(body, 'object_attributes.oldrev') === undefined
        ? undefined
        : { kind: 'change.updated', content }
    // One person has approved, or the last one who was needed. Both can be taken back.
    case 'approval':
    case 'approved':
    case 'unapproval':
    case 'unapproved':
      return { kind: 'change.reviewed', content }
    case 'merge':
      return { kind: 'change.merged', content }
    case 'close':
      return { kind: 'change.abandoned', content }
    default:
      return undefined
  }
}
