/**
 * The gateway signs events for senders without a key of their own. It fills in missing fields and records how the
 * sender was authenticated. Senders cannot set those fields themselves.
 */

import { randomUUID } from 'node:crypto'
import { utf8 } from '../../../src/bytes.ts'
import type { Signer } from '../../../src/crypto/suite.ts'
import { FormatError, type QatError, RefusedError } from '../../../src/errors.ts'
import { formatInstant, isDeeper, type JsonObject } from '../../../src/json.ts'
import { audienceOf } from '../../../src/ledger/audience.ts'
import { checkPermission } from '../../../src/ledger/chain.ts'
import { type Entry, eventName, signEntry } from '../../../src/ledger/entry.ts'
import { decodeExactEvents } from '../../../src/ledger/entry-events.ts'
import { EPOCH_REQUEST_TYPE } from '../../../src/ledger/epoch.ts'
import { type Claim, defaultContentType, readEvent, withoutUnset } from '../../../src/ledger/event.ts'
import { checkFilledByClient, checkUnstamped, fillIn } from '../../../src/ledger/filled-in.ts'
import { eventLeavesOf } from '../../../src/ledger/group.ts'
import { PAYLOAD_TYPES } from '../../../src/ledger/payload-types.ts'
import { JSON_DEPTH_MAX } from '../../../src/limits.ts'
import { gatewayName } from '../../api/own-event.ts'
import type { Principal } from '../../kernel/service.ts'
import type { MemberHistory } from '../../store/ledger-store.ts'
import { reservedForNodes } from './epoch-requests.ts'

/** An event may share an entry with others: then its data is within the event, and that within a list. */
const DATA_DEPTH_MAX = JSON_DEPTH_MAX - 2

/** An event as the gateway will sign it. */
export interface StampedEvent {
  /** Its JSON text, with the numbers as they were spelled. */
  readonly text: string
  readonly claim: Claim
  /** Equal for events that may share a batch entry, which ledgers before protocol version 3 need. */
  readonly audience: string
}

/** Signs one event, or several as one batch entry. */
export async function signBatch(events: readonly StampedEvent[], signer: Signer): Promise<Entry> {
  const [only] = events
  if (only === undefined) throw new FormatError('missing-field', 'There is no event to log.')
  return events.length === 1
    ? signEntry(PAYLOAD_TYPES.event, utf8(only.text), signer)
    : signEntry(PAYLOAD_TYPES.batch, utf8(`[${events.map(({ text }) => text).join(',')}]`), signer)
}

/**
 * Completes an event for the principal of a bearer token. Throws FormatError, or RefusedError if the principal may not log
 * it.
 */
export function stampEvent(
  sent: JsonObject,
  principal: Principal,
  ledger: string,
  now: number,
): StampedEvent {
  // Values of the CloudEvents extension "authcontext".
  const { name, claims, isPerson, isJob } = principal
  const authtype = isPerson ? 'user' : isJob ? 'service_account' : 'api_key'
  const authclaims = claims === undefined ? {} : { authclaims: claims }
  const complete = fillIn(
    { id: randomUUID(), ...draftEvent(sent) },
    { time: formatInstant(now), authtype, authid: name, ...authclaims, ledger },
  )
  const claim = readEvent(complete)
  if (isDeeper(complete.data, DATA_DEPTH_MAX)) {
    const message = `"data" is nested too deep. It may have ${DATA_DEPTH_MAX} levels. Send it as a text.`
    throw new FormatError('json-too-deep', message)
  }
  checkPermission(principal, [claim], ledger)
  // Admission would refuse the whole entry, with the events of other clients.
  if (claim.type === EPOCH_REQUEST_TYPE) throw reservedForNodes()
  return { text: JSON.stringify(complete), claim, audience: audienceOf(claim, principal) }
}

/** The event as an entry by itself, without a signature. Enough to judge it. */
export function draftEntry({ text, claim }: StampedEvent, keyid: string): Entry {
  const payload = utf8(text)
  return {
    bytes: payload,
    hash: new Uint8Array(32),
    id: '',
    envelope: { payloadType: PAYLOAD_TYPES.event, payload, signatures: [{ keyid, sig: new Uint8Array() }] },
    claims: [claim],
    names: [eventName(claim.source, claim.id!)],
  }
}

/** The answer for one event of several. What is wrong with it must not harm the others. */
export async function answerFor<T>(ask: () => Promise<T>): Promise<T | { readonly error: QatError }> {
  try {
    return await ask()
  } catch (error) {
    if (error instanceof FormatError || error instanceof RefusedError) return { error }
    throw error
  }
}

/** An event of a sender, before a gateway completes it. Throws FormatError if it has what only a gateway may set. */
export function draftEvent(sent: JsonObject): JsonObject {
  const event = withoutUnset(sent)
  checkUnstamped(event)
  checkFilledByClient(event)
  return { specversion: '1.0', datacontenttype: defaultContentType(event), ...event }
}

/**
 * The events of an entry that the gateway of `node` has signed, with its present key or an earlier one. Of other entries it
 * returns none.
 */
export function eventsOfGateway(
  node: string,
  members: Pick<MemberHistory, 'some'>,
  entry: Entry,
): JsonObject[] {
  const { keyid } = entry.envelope.signatures[0]!
  if (!members.some(({ submitterByKeyId }) => submitterByKeyId.get(keyid)?.name === gatewayName(node)))
    return []
  return (entry.leaves ? eventLeavesOf(entry) : [entry]).flatMap(({ envelope }) =>
    decodeExactEvents(envelope.payload),
  )
}
