/** Bitbucket Cloud and Data Center: https://support.atlassian.com/bitbucket-cloud/docs/event-payloads/. */

import { isObject, type JsonObject } from '../../../../src/json.ts'
import { addressIn, at, textAt } from '../../../capture/members.ts'
import { contentOf, eventOf, type Happening } from '../../common/event.ts'
import { commitAt, pick, readObject, timeOf, withoutScheme, wordAt } from '../../common/fields.ts'
import type { Connector } from '../delivery/connector.ts'
import { furtherUpdates } from '../delivery/facts.ts'
import { ofProject } from '../delivery/project.ts'
import { bitbucketEvidence, pushOf } from './bitbucket.evidence.ts'

const FIELDS = {
  '': ['eventKey', 'date'],
  repository: ['uuid', 'full_name', 'is_private', 'slug'],
  'repository.project': ['key'],
  actor: ['nickname', 'account_id', 'name', 'type'],
  pullrequest: ['id', 'state', 'updated_on'],
  'pullrequest.author': ['account_id'],
  'pullrequest.source.repository': ['uuid'],
  'pullrequest.source.branch': ['name'],
  'pullrequest.source.commit': ['hash'],
  'pullrequest.destination.branch': ['name'],
  'pullrequest.merge_commit': ['hash'],
  pullRequest: ['id', 'state', 'updatedDate'],
  'pullRequest.fromRef': ['id', 'latestCommit'],
  'pullRequest.fromRef.repository': ['id'],
  'pullRequest.toRef': ['id', 'latestCommit'],
  'pullRequest.toRef.repository': ['id'],
  'pullRequest.author.user': ['name'],
  previousTarget: ['id'],
  approval: ['date'],
  changes_request: ['date'],
  'pullRequest.properties.mergeCommit': ['id'],
  'participant.user': ['name'],
  commit_status: ['key', 'state', 'refname', 'type', 'updated_on'],
} satisfies Record<string, readonly string[]>

const CHANGE = {
  '': ['created', 'closed', 'forced', 'fromHash', 'toHash', 'type'],
  ref: ['id'],
  old: ['name', 'type'],
  'old.target': ['hash'],
  new: ['name', 'type'],
  'new.target': ['hash'],
} satisfies Record<string, readonly string[]>
const CHANGES_MAX = 64

export const bitbucket: Connector = {
  title: 'Bitbucket',
  verify: [{ kind: 'hmac-sha256', header: 'x-hub-signature', label: 'sha256' }],
  evidence: bitbucketEvidence,
  map(delivery) {
    const { headers } = delivery
    const body = readObject(delivery.body)
    const kind = wordAt(headers, 'x-event-key') ?? 'unknown'
    const repository = at(body, 'repository') ?? at(body, 'pullRequest.toRef.repository') ?? body.new
    const page =
      addressIn(at(repository, 'links.html.href')) ?? addressIn(at(repository, 'links.self.0.href'))
    const source = page?.replace(/\/browse$/, '') ?? delivery.source
    const place = withoutScheme(source)
    const request = textAt(body, 'pullrequest.id', 'pullRequest.id')
    const given = at(body, 'push.changes') ?? body.changes
    const changes = (Array.isArray(given) ? given : []).filter(isObject).map((each) => pick(each, CHANGE))
    const commit =
      commitAt(body, 'pullrequest.source.commit.hash', 'pullRequest.fromRef.latestCommit') ??
      commitAt(changes[0], 'new.target.hash', 'toHash') ??
      commitAt(body, 'commit_status.commit.hash') ??
      /\/commit\/([0-9a-f]{12,64})$/.exec(addressIn(at(body, 'commit_status.links.commit.href')) ?? '')?.[1]
    const updated = timeOf(
      ...['pullrequest.updated_on', 'commit_status.updated_on', 'date'].map((path) => at(body, path)),
    )
    // The body of a push has no time, so two pushes may look the same. Bitbucket's code does not cover its key.
    const key = updated === undefined ? textAt(headers, 'x-request-uuid', 'x-request-id') : undefined
    const common = { source, type: `org.bitbucket.${kind.replaceAll(':', '.')}`, time: updated }
    const fields = pick(body, FIELDS)
    const event = eventOf(delivery, {
      ...common,
      subject: request ? `${place}/pull-requests/${request}` : commit ? `${place}/commits/${commit}` : place,
      key,
      cdevent: cdeventOf(kind, body),
      data: { ...fields, ...contentOf({ commit }), changes: changes.slice(0, CHANGES_MAX) },
    })
    const further = furtherUpdates(changes, pushOf).map((change, i) => {
      const tip = commitAt(change, 'new.target.hash', 'toHash')!
      const data = { ...fields, commit: tip, changes: [change] }
      return eventOf(
        delivery,
        { ...common, subject: `${place}/commits/${tip}`, key: key && `${key}-${i + 1}`, data },
        i + 1,
      )
    })
    return [ofProject(page, bitbucket, event), ...further]
  },
}

function cdeventOf(kind: string, body: JsonObject): Happening['cdevent'] {
  const content = { repository: { id: textAt(body, 'repository.full_name', 'repository.slug') ?? 'unknown' } }
  switch (kind) {
    case 'pullrequest:created':
    case 'pr:opened':
      return { kind: 'change.created', content }
    case 'pullrequest:updated':
    case 'pr:from_ref_updated':
      return { kind: 'change.updated', content }
    case 'pullrequest:approved':
    case 'pr:reviewer:approved':
      return { kind: 'change.reviewed', content }
    case 'pullrequest:fulfilled':
    case 'pr:merged':
      return { kind: 'change.merged', content }
    case 'pullrequest:rejected':
    case 'pr:declined':
      return { kind: 'change.abandoned', content }
    default:
      return undefined
  }
}
