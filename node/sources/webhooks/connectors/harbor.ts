/** Harbor, with its payload format "Default": https://goharbor.io/docs/. Its other format is CloudEvents. */

import { isObject, type JsonObject } from '../../../../src/json.ts'
import { countsByWords } from '../../../capture/evidence/read-scan.ts'
import { at, known, objectsAt, textAt } from '../../../capture/members.ts'
import { eventOf } from '../../common/event.ts'
import { pick, readObject, timeOf, wordAt } from '../../common/fields.ts'
import type { Connector } from '../delivery/connector.ts'
import { mapItems } from '../delivery/records.ts'
import { harborEvidence } from './harbor.evidence.ts'

const FIELDS = {
  '': ['type', 'occur_at', 'operator'],
  'event_data.repository': ['name', 'namespace', 'repo_full_name', 'repo_type'],
  'event_data.scan': ['scan_type'],
  'event_data.replication': ['harbor_hostname', 'job_status', 'artifact_type', 'trigger_type'],
  'event_data.replication.src_resource': ['registry_type', 'endpoint', 'namespace'],
  'event_data.replication.dest_resource': ['registry_type', 'endpoint', 'namespace'],
} satisfies Record<string, readonly string[]>
const RESOURCE = { '': ['digest', 'tag'] }
const COPIED_MAX = 50

export const harbor: Connector = {
  title: 'Harbor',
  verify: [{ kind: 'shared-secret', in: 'authorization' }],
  evidence: harborEvidence,
  map(delivery) {
    const body = readObject(delivery.body)
    const kind = (wordAt(body, 'type') ?? 'unknown').toLowerCase()
    const place = textAt(body, 'event_data.repository.repo_full_name') ?? replicated(body) ?? 'unknown'
    return mapItems(body, 'event_data.resources', (resource, i) => {
      // Such as harbor.example/acme/web:1.2 or harbor.example/acme/web@sha256:….
      const host = /^[\w.:-]+(?=\/)/.exec(textAt(resource, 'resource_url') ?? '')?.[0]
      const digest = textAt(resource, 'digest')
      const name = host === undefined ? place : `${host}/${place}`
      const subject = digest === undefined ? name : `${name}@${digest}`
      return eventOf(
        delivery,
        {
          source: host === undefined ? delivery.source : `https://${name}`,
          type: `io.goharbor.${kind.replace(/^(\w+)_artifact$/, 'artifact.$1')}`,
          subject,
          time: timeOf(body.occur_at),
          data: {
            ...pick(body, FIELDS),
            ...pick(resource, RESOURCE),
            ...scanOf(resource, subject),
            ...copiedIn(body),
          },
        },
        i,
      )
    })
  },
}

/** The project that a replication has copied from. */
function replicated(body: JsonObject): string | undefined {
  const paths = ['harbor_hostname', 'src_resource.namespace']
  return paths.flatMap((path) => textAt(body, `event_data.replication.${path}`) ?? []).join('/') || undefined
}

function copiedIn(body: JsonObject): JsonObject {
  const namesIn = (list: string) => {
    const artifacts = objectsAt(body, `event_data.replication.${list}`).slice(0, COPIED_MAX)
    return artifacts.length === 0 ? undefined : artifacts.flatMap((each) => textAt(each, 'name_tag') ?? [])
  }
  return known({ copied: namesIn('successful_artifact'), notCopied: namesIn('failed_artifact') })
}

/** What a scanner has found, in the members by which gates read every scan. */
function scanOf(resource: JsonObject, artifact: string): JsonObject {
  const reports = at(resource, 'scan_overview')
  const [report] = isObject(reports) ? Object.values(reports) : []
  // Without any finding, Harbor may leave the counts out.
  const counts = at(report, 'summary.summary') ?? (at(report, 'summary.total') === 0 ? {} : undefined)
  if (textAt(report, 'scan_status') !== 'Success' || !isObject(counts)) return {}
  const tool = known({ name: textAt(report, 'scanner.name'), version: textAt(report, 'scanner.version') })
  return { artifact, tools: [tool], severities: countsByWords(counts) }
}
