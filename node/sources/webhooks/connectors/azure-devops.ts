/** Service hooks of Azure DevOps: https://learn.microsoft.com/azure/devops/service-hooks/events. They sign nothing. */

import type { JsonObject } from '../../../../src/json.ts'
import { addressIn, at, known, objectsAt, textAt } from '../../../capture/members.ts'
import { contentOf, eventOf, type Happening, outcomeOf } from '../../common/event.ts'
import { commitAt, pick, readObject, timeOf, withoutScheme, wordAt } from '../../common/fields.ts'
import type { Connector } from '../delivery/connector.ts'
import { furtherUpdates } from '../delivery/facts.ts'
import { ofProject } from '../delivery/project.ts'
import { azureDevopsEvidence, pushOf, RESULTS } from './azure-devops.evidence.ts'
import { type Update, updateIn } from './azure-pull-request.ts'

const FIELDS = {
  '': ['id', 'eventType', 'publisherId', 'createdDate'],
  resource: [
    ...['id', 'buildNumber', 'status', 'result', 'startTime', 'finishTime', 'sourceBranch', 'sourceVersion'],
    ...[
      'pushId',
      'pullRequestId',
      'mergeStatus',
      'sourceRefName',
      'targetRefName',
      'creationDate',
      'closedDate',
    ],
  ],
  'resource.definition': ['id', 'name'],
  'resource.repository': ['id', 'name'],
  'resource.run': ['id', 'name', 'state', 'result', 'createdDate', 'finishedDate'],
  'resource.pipeline': ['id', 'name'],
  'resource.environment': ['id', 'name', 'status'],
  'resource.lastMergeSourceCommit': ['commitId'],
  'resource.lastMergeCommit': ['commitId'],
  'resource.createdBy': ['id'],
  'resource.forkSource.repository': ['id'],
  'resource.pushedBy': ['id'],
  'resourceContainers.project': ['id'],
} satisfies Record<string, readonly string[]>

const REF_UPDATE = { '': ['name', 'oldObjectId', 'newObjectId'] }
const LIST_MAX = 64

const COMMITS = [
  'resource.sourceVersion',
  'resource.lastMergeSourceCommit.commitId',
  'resource.refUpdates.0.newObjectId',
  'resource.run.resources.repositories.self.version',
]

export const azureDevops: Connector = {
  title: 'Azure DevOps',
  verify: [{ kind: 'shared-secret', in: 'authorization' }],
  evidence: azureDevopsEvidence,
  map(delivery) {
    const body = readObject(delivery.body)
    const type = wordAt(body, 'eventType') ?? 'unknown'
    const organization = sourceOf(body)
    const source = organization ?? delivery.source
    const number = textAt(
      body,
      'resource.pullRequestId',
      'resource.pushId',
      'resource.run.id',
      'resource.deployment.id',
      'resource.id',
      'id',
    )
    const refUpdates = objectsAt(body, 'resource.refUpdates').map((each) => pick(each, REF_UPDATE))
    const update = type === 'git.pullrequest.updated' ? updateIn(body) : undefined
    const kind = type.split('.').slice(0, -1).join('.') || type
    const happening: Happening = {
      source,
      type: `com.azure.devops.${type}`,
      subject: `${withoutScheme(source)}/${kind}/${number ?? 'unknown'}`,
      time: timeOf(body.createdDate),
      // Two subscriptions may send the same event.
      id: textAt(body, 'id'),
      cdevent: cdeventOf(type, body, update),
      data: {
        ...pick(body, FIELDS),
        ...known({
          commit: textAt(body, ...COMMITS) ?? deployedCommit(body),
          actor:
            type === 'git.pullrequest.created'
              ? textAt(body, 'resource.createdBy.id')
              : (textAt(body, 'resource.pushedBy.id') ?? update?.pusher),
          refUpdates: refUpdates.length > 0 ? refUpdates.slice(0, LIST_MAX) : undefined,
          votes: update?.votes,
          voter: update?.voter,
          outcome: textAt(body, 'resource.result', 'resource.run.result'),
        }),
      },
    }
    const further = furtherUpdates(refUpdates, pushOf).map((each, i) => {
      const data = { ...happening.data, commit: each.newObjectId!, refUpdates: [each] }
      return eventOf(delivery, { ...happening, id: happening.id && `${happening.id}-${i + 1}`, data }, i + 1)
    })
    return [ofProject(organization, azureDevops, eventOf(delivery, happening)), ...further]
  },
}

/** The address of the organization, such as https://dev.azure.com/acme. */
function sourceOf(body: JsonObject): string | undefined {
  const base = ['project', 'collection', 'account'].map((name) =>
    at(body, `resourceContainers.${name}.baseUrl`),
  )
  const known = base.map(addressIn).find((address) => address !== undefined)
  return (known ?? /^\w+:\/\/[^/]+\/[^/]+/.exec(addressIn(at(body, 'resource.url')) ?? '')?.[0])?.replace(
    /\/$/,
    '',
  )
}

/** The commit of a release's primary artifact: a build, or a repository. */
function deployedCommit(body: JsonObject): string | undefined {
  const artifacts = ['deployment.release', 'release'].flatMap((path) =>
    objectsAt(body, `resource.${path}.artifacts`),
  )
  const primary = artifacts.find(({ isPrimary }) => isPrimary === true) ?? artifacts[0]
  return commitAt(primary, 'definitionReference.sourceVersion.id', 'definitionReference.version.id')
}

function cdeventOf(type: string, body: JsonObject, update: Update | undefined): Happening['cdevent'] {
  const repository = { repository: { id: textAt(body, 'resource.repository.name') ?? 'unknown' } }
  const status = textAt(body, 'resource.status')
  // The first version of the message has the result of a build as its status.
  const outcome = outcomeOf(textAt(body, 'resource.result') ?? status, RESULTS)
  switch (type) {
    case 'build.complete':
      return {
        kind: 'pipelinerun.finished',
        content: contentOf({ pipelineName: textAt(body, 'resource.definition.name'), outcome }),
      }
    case 'git.pullrequest.created':
      return { kind: 'change.created', content: repository }
    case 'git.pullrequest.updated':
      if (status === 'completed') return { kind: 'change.merged', content: repository }
      if (status === 'abandoned') return { kind: 'change.abandoned', content: repository }
      return { kind: update?.isReview ? 'change.reviewed' : 'change.updated', content: repository }
    // It means that a merge was attempted, which happens after every push.
    case 'git.pullrequest.merged':
      return status === 'completed' ? { kind: 'change.merged', content: repository } : undefined
    default:
      return undefined
  }
}
