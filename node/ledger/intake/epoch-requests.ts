/**
 * Only nodes may record the event that ends an epoch, because each epoch makes all later proofs of completeness longer. This
 * is no rule for blocks: ledgers may have such events from before they had epochs.
 */
import { RefusedError } from '../../../src/errors.ts'
import type { Entry } from '../../../src/ledger/entry.ts'
import { decodeEvents } from '../../../src/ledger/entry-events.ts'
import { EPOCH_REQUEST_TYPE } from '../../../src/ledger/epoch.ts'
import type { Membership } from '../../../src/ledger/membership.ts'
import { PAYLOAD_TYPES } from '../../../src/ledger/payload-types.ts'
import { gatewayName } from '../../api/own-event.ts'
import type { Rejection } from './verdict.ts'

export function judgeEpochRequest(members: Membership, { claims, envelope }: Entry): Rejection | undefined {
  if (!claims.some(({ type }) => type === EPOCH_REQUEST_TYPE)) return undefined
  const signer = members.submitterByKeyId.get(envelope.signatures[0]!.keyid)
  // A gateway names the client in `authid`, unless the event is the node's own.
  const isOwn =
    envelope.payloadType === PAYLOAD_TYPES.event &&
    signer?.name.startsWith(gatewayName('')) &&
    decodeEvents(envelope.payload)[0]!.authid === undefined
  return isOwn ? undefined : { outcome: 'refused', error: reservedForNodes() }
}

export function reservedForNodes(): RefusedError {
  const message = `Only nodes record events of the type ${EPOCH_REQUEST_TYPE}. To end an epoch, call "epoch.close".`
  return new RefusedError('not-permitted', message, { type: EPOCH_REQUEST_TYPE })
}
