/** Tells the events that nodes record themselves, through their outboxes, from those that gateways sign for others. */

import { fromBase64 } from '../../src/bytes.ts'
import { isSendersFault } from '../../src/errors.ts'
import type { JsonObject } from '../../src/json.ts'
import { decodeEvents } from '../../src/ledger/entry-events.ts'
import type { EntryView } from './results.ts'

const GATEWAY = 'gateway-'

/** The name of the submitter whose key a node's gateway has. */
export function gatewayName(node: string): string {
  return GATEWAY + node
}

/** The events in an entry. Throws FormatError if it has something else. */
export function eventsIn({ entry }: Pick<EntryView, 'entry'>): JsonObject[] {
  return decodeEvents(fromBase64(String(entry.payload)))
}

export interface OwnEvent {
  /** The node that recorded it. */
  readonly node: string
  readonly event: JsonObject
}

/** The event of an entry, if a node recorded it itself. */
export function ownEvent(view: EntryView): OwnEvent | undefined {
  const [event] = gatewayEvents(view.submitter, () => fromBase64(String(view.entry.payload))) ?? []
  return event && event.authid === undefined
    ? { node: view.submitter!.slice(GATEWAY.length), event }
    : undefined
}

/**
 * Who logged each event of an entry: the submitter, or the holder of the token for whom a gateway signed. Undefined for
 * events of the node itself.
 */
export function actorsOf({ submitter, entry }: EntryView): (position: number) => string | undefined {
  return actorsIn(submitter, () => fromBase64(String(entry.payload)))
}

/** Like `actorsOf`. Only the payload of a gateway is read. */
export function actorsIn(
  submitter: string | undefined,
  payload: () => Uint8Array,
): (position: number) => string | undefined {
  const events = gatewayEvents(submitter, payload)
  return (position) => (events ? (events[position]?.authid as string | undefined) : submitter)
}

/** The events that a gateway has signed. It names the holder of the token in `authid`. */
function gatewayEvents(submitter: string | undefined, payload: () => Uint8Array): JsonObject[] | undefined {
  if (!submitter?.startsWith(GATEWAY)) return undefined
  try {
    return decodeEvents(payload())
  } catch (error) {
    if (isSendersFault(error)) return undefined
    throw error
  }
}
