/** GitHub's webhooks: https://docs.github.com/webhooks. */

import { isObject, type Json, type JsonObject } from '../../../../src/json.ts'
import { addressIn, at, objectsAt, textAt } from '../../../capture/members.ts'
import { contentOf, eventOf, type Happening, outcomeOf } from '../../common/event.ts'
import { commitAt, pick, pushedCommits, readObject, timeOf, wordAt } from '../../common/fields.ts'
import type { Connector, Delivery } from '../delivery/connector.ts'
import { ofProject } from '../delivery/project.ts'
import { CONCLUSIONS, githubEvidence } from './github.evidence.ts'

/** Objects that a delivery may be about, the one that matters most first. */
const THINGS = [
  'pull_request',
  'issue',
  'workflow_run',
  'workflow_job',
  'check_run',
  'check_suite',
  'deployment_status',
  'deployment',
  'release',
  'discussion',
  'alert',
  'package',
  'registry_package',
  'security_advisory',
  'merge_group',
  'comment',
  'review',
  'thread',
  'rule',
  'label',
  'milestone',
  'project',
  'project_card',
  'project_column',
  'projects_v2_item',
  'key',
  'team',
  'member',
  'membership',
  'blocked_user',
  'installation',
  'hook',
  'build',
  'forkee',
  'marketplace_purchase',
  'sponsorship',
]

const THING_FIELDS = [
  ...[
    'id',
    'number',
    'node_id',
    'ghsa_id',
    'html_url',
    'login',
    'slug',
    'role',
    'permission',
    'state',
    'status',
  ],
  ...['conclusion', 'event', 'run_id', 'run_number', 'run_attempt', 'workflow_id', 'head_sha', 'head_branch'],
  ...['sha', 'ref', 'task', 'environment', 'tag_name', 'target_commitish', 'draft', 'prerelease', 'merged'],
  ...['merge_commit_sha', 'commit_id', 'severity', 'read_only', 'created_at', 'started_at', 'completed_at'],
  ...['submitted_at', 'published_at', 'updated_at'],
]

const FIELDS = {
  '': [
    ...[
      'action',
      'ref',
      'ref_type',
      'before',
      'after',
      'created',
      'deleted',
      'forced',
      'commit_oid',
      'sha',
      'state',
    ],
    ...['context', 'hook_id', 'number', 'scope', 'workflow'],
  ],
  ...Object.fromEntries(THINGS.map((thing) => [thing, THING_FIELDS])),
  workflow_run: [...THING_FIELDS, 'name'],
  workflow_job: [...THING_FIELDS, 'name', 'runner_id', 'runner_name'],
  check_run: [...THING_FIELDS, 'name'],
  rule: [...THING_FIELDS, 'name', 'admin_enforced', 'allow_force_pushes_enforcement_level'],
  ...Object.fromEntries(
    ['package', 'registry_package'].flatMap((thing) => [
      [thing, [...THING_FIELDS, 'name', 'package_type', 'ecosystem']],
      [`${thing}.package_version`, ['id', 'version', 'target_oid']],
      [`${thing}.package_version.container_metadata.tag`, ['name', 'digest']],
    ]),
  ),
  'changes.permission': ['from', 'to'],
  'changes.old_permission': ['from'],
  'changes.role_name': ['from', 'to'],
  'changes.base.ref': ['from'],
  deployment: [...THING_FIELDS, 'production_environment', 'transient_environment'],
  review: [...THING_FIELDS, 'author_association'],
  'review.user': ['login', 'type'],
  'pull_request.user': ['login', 'type'],
  'pull_request.head.repo': ['id'],
  'pull_request.head': ['sha', 'ref'],
  'pull_request.base': ['sha', 'ref'],
  'alert.rule': ['id', 'severity', 'security_severity_level'],
  'alert.tool': ['name', 'version'],
  'membership.user': ['login'],
  head_commit: ['id', 'timestamp'],
  repository: ['id', 'full_name', 'visibility', 'private', 'default_branch', 'pushed_at'],
  organization: ['login'],
  sender: ['login', 'type'],
} satisfies Record<string, readonly string[]>

/** For things without `updated_at`, the last one first. */
const TIMES = ['completed_at', 'published_at', 'submitted_at', 'started_at', 'created_at']

/**
 * Deliveries with these members come once for each change, also without `updated_at`. GitHub's code does not cover the
 * header that names the kind.
 */
const ONCE = ['pusher', 'workflow_job']

export const github: Connector = {
  title: 'GitHub',
  verify: [{ kind: 'hmac-sha256', header: 'x-hub-signature-256', label: 'sha256' }],
  evidence: githubEvidence,
  map(delivery) {
    const kind = textAt(delivery.headers, 'x-github-event') ?? 'unknown'
    const body = readObject(payloadOf(delivery))
    // Everybody who may call GitHub's API can invent actions.
    const action = wordAt(body, 'action')
    const things = THINGS.filter((thing) => isObject(body[thing]))
    const times = (name: string) => things.map((thing) => at(body, `${thing}.${name}`))
    const updated = timeOf(...times('updated_at'))
    const event = eventOf(delivery, {
      source: sourceOf(body, delivery.source),
      type: ['com.github', kind, ...(action ? [action] : [])].join('.'),
      subject: subjectOf(body, things) ?? kind,
      time:
        kind === 'push'
          ? timeOf(at(body, 'repository.pushed_at'))
          : (updated ?? timeOf(...TIMES.flatMap(times))),
      // GitHub's code does not cover its key. But some bodies, such as that of a member who joins a team again, are
      // the same each time, and only the key tells these deliveries apart.
      key:
        updated || ONCE.some((name) => isObject(body[name]))
          ? undefined
          : textAt(delivery.headers, 'x-github-delivery'),
      cdevent: cdeventOf(kind, action, body),
      data: { ...pick(body, FIELDS), ...(kind === 'push' ? ofPush(body) : ofBotRequest(body)) },
    })
    return [ofProject(addressIn(at(body, 'repository.html_url')), github, event)]
  },
}

/**
 * "Update branch" makes one new commit, as GitHub and with this message, above commits that the repository had already. An edit
 * in the browser can have the same committer and message, but brings no such commits. The message itself is not recorded.
 */
function ofPush(body: JsonObject): JsonObject {
  const message = at(body, 'head_commit.message')
  const [, from, into] =
    (typeof message === 'string' && /^Merge branch '(\S{1,255})' into (\S+)$/.exec(message)) || []
  const others = objectsAt(body, 'commits').filter(({ id }) => id !== body.after)
  const isUpdate =
    textAt(body, 'head_commit.committer.username') === 'web-flow' &&
    body.ref === `refs/heads/${into}` &&
    body.forced !== true &&
    (body.commits === undefined || (others.length > 0 && others.every(({ distinct }) => distinct === false)))
  return { ...pushedCommits(body), ...(isUpdate && from !== undefined && { mergedBranch: from }) }
}

/** GitHub assigns the pull request of a coding agent to the person who asked for it. */
function ofBotRequest(body: JsonObject): JsonObject {
  if (textAt(body, 'pull_request.user.type') !== 'Bot') return {}
  return { assignees: objectsAt(body, 'pull_request.assignees').map((each) => pick(each, { '': ['login'] })) }
}

/** With the other content type that GitHub offers, the JSON is a field of a form. */
function payloadOf({ headers, body }: Delivery): Uint8Array {
  if (!headers['content-type']?.startsWith('application/x-www-form-urlencoded')) return body
  const form = new URLSearchParams(new TextDecoder().decode(body))
  return new TextEncoder().encode(form.get('payload') ?? '')
}

function sourceOf(body: JsonObject, own: string): string {
  const repository = addressIn(at(body, 'repository.html_url'))
  if (repository !== undefined) return repository
  // An enterprise has its own server. The addresses of organizations are those of its API.
  const server =
    URL.parse(addressIn(at(body, 'sender.html_url')) ?? addressIn(own) ?? '')?.origin ?? 'https://github.com'
  const organization = textAt(body, 'organization.login', 'installation.account.login')
  // With a slash, so that a pattern for all repositories of the organization permits it, too.
  return organization === undefined ? server : `${server}/${organization}/`
}

/** Like the path of the page on GitHub. A job has the subject of its run, and a review that of its pull request. */
function subjectOf(body: JsonObject, things: readonly string[]): string | undefined {
  const place = textAt(body, 'repository.full_name', 'organization.login')
  const path = (rest: string) => (place === undefined ? rest : `${place}/${rest}`)
  const run = textAt(body, 'workflow_run.id', 'workflow_job.run_id')
  if (run !== undefined) return path(`actions/runs/${run}`)
  const commit = commitAt(body, 'after', 'sha')
  // Every delivery to a GitHub App names its installation.
  const thing = things.find((each) => each !== 'installation' || (commit ?? body.ref) === undefined)
  const number =
    thing && textAt(body[thing], 'number', 'id', 'ghsa_id', 'login', 'slug', 'user.login', 'node_id')
  if (number !== undefined) return path(`${thing}/${number}`)
  if (commit !== undefined) return path(`commit/${commit}`)
  const ref = textAt(body, 'ref')
  return ref === undefined ? place : path(ref)
}

function cdeventOf(kind: string, action: string | undefined, body: JsonObject): Happening['cdevent'] {
  const thing: Json | undefined = body[kind]
  const repository = { repository: { id: textAt(body, 'repository.full_name') ?? 'unknown' } }
  const uri = textAt(thing, 'html_url')
  const outcome = outcomeOf(textAt(thing, 'conclusion'), CONCLUSIONS)
  switch (`${kind} ${action}`) {
    case 'workflow_run requested':
      return { kind: 'pipelinerun.queued', content: contentOf({ pipelineName: textAt(thing, 'name'), uri }) }
    case 'workflow_run in_progress':
      return {
        kind: 'pipelinerun.started',
        content: { pipelineName: textAt(thing, 'name') ?? '', uri: uri ?? '' },
      }
    case 'workflow_run completed':
      return {
        kind: 'pipelinerun.finished',
        content: contentOf({ pipelineName: textAt(thing, 'name'), uri, outcome }),
      }
    case 'workflow_job in_progress':
    case 'workflow_job completed': {
      const run = textAt(thing, 'run_id')
      const pipelineRun = run === undefined ? undefined : { id: run }
      const content = { taskName: textAt(thing, 'name'), uri, pipelineRun }
      return action === 'completed'
        ? { kind: 'taskrun.finished', content: contentOf({ ...content, outcome }) }
        : { kind: 'taskrun.started', content: contentOf(content) }
    }
    case 'pull_request opened':
      return { kind: 'change.created', content: repository }
    case 'pull_request synchronize':
      return { kind: 'change.updated', content: repository }
    case 'pull_request closed':
      return {
        kind: at(thing, 'merged') === true ? 'change.merged' : 'change.abandoned',
        content: repository,
      }
    case 'pull_request_review submitted':
      return { kind: 'change.reviewed', content: repository }
    default:
      return undefined
  }
}
