/** Docker Hub: https://docs.docker.com/docker-hub/repos/manage/webhooks/. It proves itself by the address alone. */

import { textAt } from '../../../capture/members.ts'
import { eventOf } from '../../common/event.ts'
import { pick, readObject, requiredAt, timeOf } from '../../common/fields.ts'
import type { Connector } from '../delivery/connector.ts'
import { dockerHubEvidence } from './docker-hub.evidence.ts'

const FIELDS = {
  push_data: ['pushed_at', 'pusher', 'tag'],
  repository: ['repo_name', 'is_private', 'is_official', 'status'],
} satisfies Record<string, readonly string[]>

export const dockerHub: Connector = {
  title: 'Docker Hub',
  verify: [{ kind: 'shared-secret', in: 'query' }],
  evidence: dockerHubEvidence,
  map(delivery) {
    const body = readObject(delivery.body)
    const repository = requiredAt(body, 'repository.repo_name')
    const tag = textAt(body, 'push_data.tag')
    const picked = pick(body, FIELDS)
    return [
      eventOf(delivery, {
        source: `https://hub.docker.com/r/${repository}`,
        type: 'com.docker.package.pushed',
        subject: tag === undefined ? repository : `docker.io/${repository}:${tag}`,
        time: timeOf((picked.push_data as { pushed_at?: number } | undefined)?.pushed_at),
        data: picked,
      }),
    ]
  },
}
