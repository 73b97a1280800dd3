/**
 * Amazon EventBridge, by an API destination: https://docs.aws.amazon.com/eventbridge/latest/userguide/eb-api-destinations.html
 * Records of CloudTrail become the same events as those in its log files.
 */

import { recordEvent, recordIn } from '../../common/cloudtrail-record.ts'
import { eventOf } from '../../common/event.ts'
import { pick, readObject, requiredAt, timeOf, wordAt } from '../../common/fields.ts'
import { awsEvidence } from '../../common/log-records.evidence.ts'
import type { Connector } from '../delivery/connector.ts'

const FIELDS = { '': ['id', 'account', 'region', 'detail-type'] }

export const awsEventbridge: Connector = {
  title: 'Amazon EventBridge',
  verify: [{ kind: 'shared-secret', in: 'authorization' }],
  evidence: awsEvidence,
  map(delivery) {
    const event = readObject(delivery.body)
    const record = recordIn(event)
    if (record) return [recordEvent(record)]
    const service = (wordAt(event, 'source') ?? 'unknown').replace(/^aws\./, '')
    const [account, region] = [requiredAt(event, 'account'), wordAt(event, 'region') ?? 'unknown']
    return [
      eventOf(delivery, {
        id: wordAt(event, 'id'),
        source: `arn:aws:events:${region}:${account}`,
        type: `com.amazonaws.${service}`,
        subject: `${account}/${service}`,
        time: timeOf(event.time),
        data: pick(event, FIELDS),
      }),
    ]
  },
}
