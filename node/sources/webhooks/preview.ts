/** The events that a webhook or stream would give for a sample body, before their encryption. */
import { hash } from 'node:crypto'
import type { QatError } from '../../../src/errors.ts'
import type { JsonObject } from '../../../src/json.ts'
import type { SealRule } from '../../client/seal-rules.ts'
import type { DigestKey } from '../common/digests.ts'
import type { Request } from './delivery/schemes.ts'
import { readDelivery } from './read-delivery.ts'
import type { Hook, Received } from './receive.ts'
import { isPrivate, undigested } from './seal-delivery.ts'
import { ownSource } from './unreadable.ts'

/** @param name such as `webhook/NAME` or `stream/NAME` */
export function previewDelivery(
  { name, connector, source, fields }: Pick<Hook, 'name' | 'connector' | 'source' | 'fields'>,
  { headers, body }: Omit<Request, 'query'>,
  rules: readonly SealRule[],
  key: DigestKey,
): { readonly event: JsonObject; readonly fault?: QatError | undefined }[] {
  const digest = hash('sha256', body)
  const own = ownSource(source, `/${name.replace('/', 's/')}`)
  const delivery = { headers, body, query: '', covers: [], digest, source: own, fields }
  const { events, faults } = readDelivery({ connector, source, secrets: [] }, delivery, name)
  const claims = JSON.stringify(name.startsWith('webhook/') ? { bodysha256: digest } : {})
  const received: Received = {
    events,
    sender: { name, claims, sources: [source], types: ['*'] },
    ...(connector.isVerbatim && { isVerbatim: true }),
    ...(connector.mapping && { isMapped: true }),
  }
  const shown = isPrivate(received, rules) ? events.map((event) => undigested(event, received, key)) : events
  return shown.map((event, i) => ({ event, fault: faults[i] }))
}
