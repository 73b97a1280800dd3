/** Quality gates of SonarQube: https://docs.sonarsource.com/sonarqube-server/project-administration/webhooks/. */
import { isObject } from '../../../../src/json.ts'
import { addressIn, at, textAt } from '../../../capture/members.ts'
import { contentOf, eventOf } from '../../common/event.ts'
import { pick, readObject, requiredAt, timeOf } from '../../common/fields.ts'
import type { Connector } from '../delivery/connector.ts'
import { sonarqubeEvidence } from './sonarqube.evidence.ts'

const FIELDS = {
  '': ['taskId', 'status', 'analysedAt', 'changedAt', 'revision'],
  project: ['key', 'name'],
  branch: ['name', 'type', 'isMain'],
  qualityGate: ['name', 'status'],
} satisfies Record<string, readonly string[]>

const CONDITION = { '': ['metric', 'operator', 'value', 'status', 'errorThreshold'] }
const CONDITIONS_MAX = 64

export const sonarqube: Connector = {
  title: 'SonarQube',
  verify: [{ kind: 'hmac-sha256', header: 'x-sonar-webhook-hmac-sha256', label: '' }],
  evidence: sonarqubeEvidence,
  map(delivery) {
    const body = readObject(delivery.body)
    const source = addressIn(at(body, 'serverUrl')) ?? delivery.source
    const conditions = at(body, 'qualityGate.conditions')
    const properties = isObject(body.properties) ? body.properties : {}
    return [
      eventOf(delivery, {
        source,
        type: 'com.sonarsource.quality-gate',
        subject: [URL.parse(source)?.host, requiredAt(body, 'project.key'), textAt(body, 'branch.name')]
          .filter(Boolean)
          .join('/'),
        time: timeOf(body.changedAt, body.analysedAt),
        // An analysis passes these properties on: sonar-scanner -Dsonar.analysis.traceparent=$TRACEPARENT
        traceparent: textAt({ it: properties['sonar.analysis.traceparent'] ?? null }, 'it'),
        data: {
          ...pick(body, FIELDS),
          ...contentOf({ outcome: textAt(body, 'qualityGate.status') }),
          conditions: (Array.isArray(conditions) ? conditions : [])
            .filter(isObject)
            .slice(0, CONDITIONS_MAX)
            .map((condition) => pick(condition, CONDITION)),
        },
      }),
    ]
  },
}
