/** Gitea and Forgejo: https://docs.gitea.com/usage/repository/webhooks. */

import { addressIn, at, textAt } from '../../../capture/members.ts'
import { eventOf } from '../../common/event.ts'
import { commitAt, pick, pushedCommits, readObject, timeOf, withoutScheme } from '../../common/fields.ts'
import type { Connector } from '../delivery/connector.ts'
import { ofProject } from '../delivery/project.ts'
import { giteaEvidence } from './gitea.evidence.ts'

const THING = ['id', 'number', 'state', 'merged', 'tag_name', 'draft', 'prerelease', 'html_url', 'updated_at']

const FIELDS = {
  '': [
    'action',
    'ref',
    'ref_type',
    'sha',
    'before',
    'after',
    'total_commits',
    'commit_id',
    'state',
    'context',
    'created_at',
  ],
  pull_request: [...THING, 'merge_commit_sha'],
  'pull_request.user': ['login'],
  'pull_request.head': ['ref', 'sha', 'repo_id'],
  'pull_request.base': ['ref', 'sha'],
  'changes.ref': ['from'],
  issue: THING,
  release: [...THING, 'target_commitish', 'published_at'],
  review: ['type'],
  workflow_run: [
    'id',
    'path',
    'head_sha',
    'head_branch',
    'event',
    'status',
    'conclusion',
    'run_attempt',
    'completed_at',
  ],
  package: ['id', 'type', 'name', 'version'],
  repository: ['id', 'full_name', 'private', 'default_branch'],
  sender: ['login'],
} satisfies Record<string, readonly string[]>

export const gitea: Connector = {
  title: 'Gitea, Forgejo',
  verify: [{ kind: 'hmac-sha256', header: 'x-gitea-signature', label: '' }],
  evidence: giteaEvidence,
  map(delivery) {
    const { headers } = delivery
    const body = readObject(delivery.body)
    const words = [headers['x-gitea-event'] ?? 'unknown', textAt(body, 'action') ?? '']
    const repository = addressIn(at(body, 'repository.html_url'))
    const source = repository ?? delivery.source
    const number = textAt(body, 'pull_request.number', 'issue.number')
    const commit = commitAt(body, 'after', 'sha', 'workflow_run.head_sha')
    const packaged = ['type', 'name', 'version'].flatMap((name) => textAt(body, `package.${name}`) ?? [])
    const page =
      number === undefined
        ? (commit && `commit/${commit}`) || textAt(body, 'release.tag_name', 'ref') || packaged.join('/')
        : `${body.pull_request ? 'pulls' : 'issues'}/${number}`
    const updated = timeOf(at(body, 'pull_request.updated_at'), at(body, 'issue.updated_at'))
    const event = eventOf(delivery, {
      source,
      type: ['io.gitea', ...words.filter((word) => /^\w{1,64}$/.test(word))].join('.'),
      subject: [withoutScheme(source).replace(/\/$/, ''), page].filter(Boolean).join('/'),
      time: updated ?? timeOf(at(body, 'release.published_at')),
      // The body of a push has no time, so two pushes may look the same. The code does not cover this key.
      key: updated === undefined ? textAt(headers, 'x-gitea-delivery') : undefined,
      data: { ...pick(body, FIELDS), ...pushedCommits(body) },
    })
    return [ofProject(repository, gitea, event)]
  },
}
