import { createHash } from 'node:crypto'
import { QatError, RefusedError } from '../../../src/errors.ts'
import type { JsonObject } from '../../../src/json.ts'
import { repeats } from '../../../src/ledger/event.ts'
import { eventsIn } from '../../api/own-event.ts'
import { textAt } from '../../capture/members.ts'
import type { EventVerdict, Reader } from '../../kernel/service.ts'
import { hasKeyedId } from '../common/digests.ts'
import { type Inbox, type Kept, nameOf } from './inbox.ts'
import type { Received } from './receive.ts'

/**
 * Whether an event conflicts with one that an earlier delivery with the same body has become. It differs if this node's
 * connector has changed since then, or if somebody repeats the delivery with other headers. Undefined if this node cannot
 * read that entry now: another node may have taken it just before.
 */
export async function isRepeated(
  error: unknown,
  received: Omit<Received, 'events'>,
  reader: Pick<Reader, 'entry'>,
  event?: JsonObject,
): Promise<boolean | undefined> {
  // Nothing but the sender makes these events differ.
  if (received.isVerbatim) return false
  if (!(error instanceof QatError) || error.code !== 'event-conflict') return false
  if (typeof error.facts.id !== 'string') return false
  const found = await reader.entry({ id: error.facts.id }).catch(() => undefined)
  if (!found) return undefined
  // Senders such as Pub/Sub repeat a record in another body.
  const record = textAt(event, 'data.sha256')
  return eventsIn(found).some(
    (each) =>
      hasSameBody(event, received, each.authclaims) ||
      (record !== undefined && textAt(each, 'data.sha256') === record),
  )
}

/** For two events with one id. Where the claims have no digest, only an id that was derived from one can tell. */
function hasSameBody(
  event: JsonObject | undefined,
  { sender, isMapped }: Pick<Received, 'sender' | 'isMapped'>,
  otherClaims: unknown,
): boolean {
  const digest = digestIn(sender.claims)
  if (digest !== undefined) return digest === digestIn(otherClaims)
  if (event === undefined) return false
  // A mapping derives no ids of these forms, so there they are the sender's own.
  return hasKeyedId(event) || (!isMapped && /^(?:[0-9a-f]{64}|[0-9a-f]{32}-\d+$)/.test(String(event.id)))
}

/**
 * Compares events with earlier ones of the same source and id, which are in the same delivery or wait in the inbox. The
 * ledger would record the earlier one alone. So an equal one need not wait as well, and another one is refused.
 */
export function compareWaiting(
  { events, ...received }: Received,
  inbox: Pick<Inbox, 'with'>,
): EventVerdict[] {
  const here = new Map<string, JsonObject>()
  /** Each delivery of the inbox is parsed once. */
  const parsed = new Map<Kept, ReadonlyMap<string, JsonObject>>()
  const eventIn = (kept: Kept, name: string) => {
    if (!parsed.has(kept)) parsed.set(kept, new Map(kept.events.map((each) => [nameOf(each), each])))
    return parsed.get(kept)!.get(name)
  }
  return events.map((event) => {
    const name = nameOf(event)
    const kept = inbox.with(name)
    if (kept && !received.isVerbatim && hasSameBody(event, received, kept.sender.claims))
      return { duplicate: true }
    const earlier = here.get(name) ?? (kept && eventIn(kept, name))
    here.set(name, earlier ?? event)
    if (earlier === undefined) return undefined
    if (repeats(event, earlier)) return { duplicate: true }
    const { source, id } = event
    const message = `Another event of ${JSON.stringify(source)} has the id ${JSON.stringify(id)}. Give each an id of its own.`
    return { error: new RefusedError('event-conflict', message, { event: { source, id } }) }
  })
}

/** What an event has in common with each replay of its delivery, also if somebody changes the headers. */
export function replayKey(
  event: JsonObject,
  { sender, isVerbatim, isMapped }: Omit<Received, 'events'>,
): string {
  const content = (isVerbatim || isMapped ? undefined : digestIn(sender.claims)) ?? event
  return createHash('sha256')
    .update(JSON.stringify([nameOf(event), content]))
    .digest('base64')
}

/** The digest of the body in a sender's claims. Streams and encrypted deliveries have none. */
export function digestIn(claims: unknown): string | undefined {
  return typeof claims === 'string' ? /"bodysha256":"([0-9a-f]{64})"/.exec(claims)?.[1] : undefined
}
