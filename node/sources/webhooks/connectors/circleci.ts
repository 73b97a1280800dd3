/** CircleCI's webhooks: https://circleci.com/docs/reference/webhooks/. There are none for the start of a run. */

import { at, textAt } from '../../../capture/members.ts'
import { contentOf, eventOf, outcomeOf } from '../../common/event.ts'
import { pick, readObject, requiredAt, timeOf, wordAt } from '../../common/fields.ts'
import type { Connector } from '../delivery/connector.ts'
import { ofProject } from '../delivery/project.ts'
import { circleciEvidence, STATUSES } from './circleci.evidence.ts'

const FIELDS = {
  '': ['id', 'type', 'happened_at'],
  project: ['id', 'name', 'slug'],
  organization: ['id', 'name'],
  workflow: ['id', 'name', 'status', 'created_at', 'stopped_at', 'url'],
  job: ['id', 'name', 'number', 'status', 'started_at', 'stopped_at'],
  pipeline: ['id', 'number', 'created_at'],
  'pipeline.trigger': ['type'],
  'pipeline.vcs': [
    'provider_name',
    'origin_repository_url',
    'target_repository_url',
    'revision',
    'branch',
    'tag',
  ],
} satisfies Record<string, readonly string[]>

/** Where the commit is depends on how the project is connected to its repository. */
const COMMIT = [
  'pipeline.vcs.revision',
  'pipeline.trigger_parameters.git.checkout_sha',
  'pipeline.trigger_parameters.github_app.commit_sha',
  'pipeline.trigger_parameters.gitlab.commit_sha',
  'pipeline.trigger_parameters.gitlab.checkout_sha',
]

export const circleci: Connector = {
  title: 'CircleCI',
  verify: [{ kind: 'hmac-sha256', header: 'circleci-signature', label: 'v1' }],
  evidence: circleciEvidence,
  map(delivery) {
    const body = readObject(delivery.body)
    const type = wordAt(body, 'type') ?? 'unknown'
    // A result must name the project for which it is evidence.
    const slug = (type === 'workflow-completed' ? requiredAt : textAt)(body, 'project.slug')
    const project = slug ?? 'unknown'
    const workflow = textAt(body, 'workflow.id')
    const uri = textAt(body, 'workflow.url')
    const isJob = type === 'job-completed'
    const outcome = outcomeOf(textAt(body, isJob ? 'job.status' : 'workflow.status'), STATUSES)
    const event = eventOf(delivery, {
      // A ping names no project.
      source: slug === undefined ? delivery.source : `https://app.circleci.com/pipelines/${slug}`,
      type: `com.circleci.${type}`,
      subject: workflow === undefined ? project : `${project}/workflows/${workflow}`,
      time: timeOf(at(body, 'happened_at')),
      id: textAt(body, 'id'),
      cdevent: isJob
        ? {
            kind: 'taskrun.finished',
            content: contentOf({
              taskName: textAt(body, 'job.name'),
              pipelineRun: workflow === undefined ? undefined : { id: workflow },
              outcome,
            }),
          }
        : type === 'workflow-completed'
          ? {
              kind: 'pipelinerun.finished',
              content: contentOf({ pipelineName: textAt(body, 'workflow.name'), uri, outcome }),
            }
          : undefined,
      data: { ...pick(body, FIELDS), ...contentOf({ commit: textAt(body, ...COMMIT) }) },
    })
    return [ofProject(slug, circleci, event)]
  },
}
