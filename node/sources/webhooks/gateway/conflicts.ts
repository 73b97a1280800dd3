/** What a webhook gateway records if the ledger has another event with the source and id of one in its spool. */
import type { JsonObject } from '../../../../src/json.ts'
import { asGiven } from '../../../../src/ledger/filled-in.ts'
import { sealedFields } from '../../../../src/ledger/sealed.ts'
import { hasKeyedId } from '../../common/digests.ts'
import { substituteFor } from '../keep-all.ts'
import type { Hook, Received } from '../receive.ts'
import { digestIn } from '../repeated.ts'

/** The webhooks and streams of the gateway, by the `authid` of their events. */
export type Senders = ReadonlyMap<string, Pick<Hook, 'connector' | 'source'>>

/** The suffix that `substituteFor` appends to an id. */
const RENAMED = /\/[0-9a-f]{32}$/

/**
 * The delivery with the substitute that a node would record. `repeated` if the ledger has this body already, which a gateway
 * can tell only from the id, since it cannot read the ledger. Undefined if the sender is no longer configured, or the
 * event is encrypted.
 */
export function substituteOf(spooled: JsonObject, senders: Senders): Received | 'repeated' | undefined {
  const name = String(spooled.authid)
  const known = senders.get(name)
  if (!known) return undefined
  const { isVerbatim } = known.connector
  const claims = String(spooled.authclaims)
  const sender = { name, claims, sources: [known.source], types: ['*'] }
  const received = { events: [], sender, ...(isVerbatim && { isVerbatim }) }
  const event = asGiven(spooled)
  const id = String(event.id)
  const digest = digestIn(claims)
  if (!isVerbatim && digest !== undefined && id.startsWith(digest)) return 'repeated'
  if (!isVerbatim && hasKeyedId(event)) return 'repeated'
  // Its ciphertexts are bound to this id, and the dead-letter queue keeps them.
  if (sealedFields(event).length > 0) return undefined
  if (!isVerbatim && RENAMED.test(id)) {
    const original = { ...event, id: id.replace(RENAMED, '') }
    if (substituteFor(original, 'event-conflict', received).id === id) return 'repeated'
  }
  return { ...received, events: [substituteFor(event, 'event-conflict', received)] }
}
