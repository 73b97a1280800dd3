/** Audit logs of Google Cloud, by a push subscription of Pub/Sub to which a log sink writes. */
import { hash } from 'node:crypto'
import { FormatError } from '../../../../src/errors.ts'
import { isObject } from '../../../../src/json.ts'
import { textAt } from '../../../capture/members.ts'
import { loggedEvent } from '../../common/event.ts'
import { readObject } from '../../common/fields.ts'
import { googleHappening, googleSource } from '../../common/google-record.ts'
import { googleAuditEvidence } from '../../common/log-records.evidence.ts'
import type { Connector } from '../delivery/connector.ts'
import { readRecord } from '../delivery/records.ts'

export const googleCloudAudit: Connector = {
  title: 'Google Cloud audit logs',
  // "google" in qat.yaml is better.
  verify: [{ kind: 'shared-secret', in: 'query' }],
  evidence: googleAuditEvidence,
  map(delivery) {
    const bytes = entryIn(delivery.body)
    return [
      readRecord(bytes, () => {
        const entry = readObject(bytes)
        if (entry.logName === undefined && entry.protoPayload === undefined)
          throw new FormatError('missing-field', 'The message is not a log entry: it lacks "logName".')
        return loggedEvent(
          googleHappening(entry, googleSource, delivery.source),
          hash('sha256', bytes, 'hex'),
        )
      }),
    ]
  },
}

/** The entry is known by its own bytes, because Pub/Sub counts its attempts in the body. */
function entryIn(body: Uint8Array): Uint8Array {
  const { message } = readObject(body)
  // With payload unwrapping, the body is the entry.
  if (!isObject(message)) return body
  if (typeof message.data === 'string' && /^[\w+/-]+={0,2}$/.test(message.data))
    return Buffer.from(message.data, 'base64')
  // Without data, only the message's id tells it from others.
  const id = textAt(message, 'messageId', 'message_id')
  return id === undefined ? body : Buffer.from(id)
}
