/**
 * Any sender that puts the HMAC-SHA-256 of its JSON into a header. qat.yaml says which fields the entry contains. Two
 * messages with the same bytes count as one, so each should have an id or a time.
 */
import type { JsonObject } from '../../../../src/json.ts'
import { textAt } from '../../../capture/members.ts'
import { eventOf } from '../../common/event.ts'
import { pickPaths, readObject, timeOf, wordAt } from '../../common/fields.ts'
import type { Connector, Delivery } from '../delivery/connector.ts'

export const hmac: Connector = {
  title: 'Any sender with an HMAC',
  verify: [
    { kind: 'hmac-sha256', header: 'x-signature', label: 'sha256' },
    { kind: 'hmac-sha256', header: 'x-hub-signature-256', label: 'sha256' },
  ],
  map: (delivery) => [messageOf(delivery)],
}

/** A message without a known form. */
export function messageOf(delivery: Delivery, key?: string): JsonObject {
  const body = readObject(delivery.body)
  const type = wordAt(body, 'type', 'event')
  return eventOf(delivery, {
    source: delivery.source,
    type: type === undefined ? 'webhook' : `webhook.${type}`,
    subject: textAt(body, 'subject', 'id') ?? type ?? 'message',
    time: timeOf(body.timestamp, body.time),
    key,
    data: pickPaths(body, delivery.fields),
  })
}
