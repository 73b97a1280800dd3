/** PagerDuty's webhooks, version 3: https://developer.pagerduty.com/docs/webhooks-overview. */

import { addressIn, at, textAt } from '../../../capture/members.ts'
import { eventOf } from '../../common/event.ts'
import { pick, readObject, timeOf, withoutScheme, wordAt } from '../../common/fields.ts'
import type { Connector } from '../delivery/connector.ts'
import { pagerdutyEvidence } from './pagerduty.evidence.ts'

const FIELDS = {
  event: ['id', 'event_type', 'resource_type', 'occurred_at'],
  'event.agent': ['id', 'type'],
  'event.data': ['id', 'type', 'number', 'status', 'urgency'],
  'event.data.incident': ['id'],
  'event.data.service': ['id'],
  'event.data.priority': ['id'],
} satisfies Record<string, readonly string[]>

const THINGS = ['event.data.incident', 'event.data', 'event.data.service']

export const pagerduty: Connector = {
  title: 'PagerDuty',
  verify: [{ kind: 'hmac-sha256', header: 'x-pagerduty-signature', label: 'v1' }],
  evidence: pagerdutyEvidence,
  map(delivery) {
    const body = readObject(delivery.body)
    const type = wordAt(body, 'event.event_type') ?? 'unknown'
    // Notes, responders and tasks name their incident, and a ping names nothing.
    const thing = THINGS.map((path) => at(body, path)).find((each) => addressIn(at(each, 'html_url')))
    const source = URL.parse(addressIn(at(thing, 'html_url')) ?? '')?.origin ?? delivery.source
    const id = textAt(body, 'event.data.incident.id') ?? textAt(thing, 'id') ?? textAt(body, 'event.data.id')
    return [
      eventOf(delivery, {
        source,
        type: `com.pagerduty.${type}`,
        subject: `${withoutScheme(source)}/${textAt(body, 'event.resource_type') ?? 'event'}/${id ?? '-'}`,
        time: timeOf(at(body, 'event.occurred_at')),
        id: textAt(body, 'event.id'),
        data: pick(body, FIELDS),
      }),
    ]
  },
}
