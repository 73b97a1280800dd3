import { type Json, object } from '../../../src/json.ts'
import type { Membership } from '../../../src/ledger/membership.ts'
import { presentMembers } from '../../client/membership/present.ts'
import { genesisBytes, isEntryId, readReply, shortText } from '../../client/replies.ts'
import { askUntil } from '../../client/rpc.ts'
import { OperationError } from '../../platform/operation-error.ts'
import type { RpcOptions } from '../options.ts'

export interface LedgerToJoin {
  readonly genesis: Uint8Array
  readonly genesisId: string
  readonly membership: Membership
}

/** Throws OperationError usage if `genesisId` is missing, and tells what the node says that it is. */
export async function ledgerToJoin(
  node: Pick<RpcOptions, 'rpc' | 'token'>,
  genesisId: string | undefined,
  timeoutMs: number,
): Promise<LedgerToJoin> {
  const endMs = performance.now() + timeoutMs
  const reply = await askUntil(node, 'genesis.get', () => ({}), timeoutMs)
  const { id, block } = readReply(reply, genesisReply)
  const confirmedId = confirmed(node.rpc, genesisId, id)
  const { membership } = await presentMembers(node, endMs - performance.now())
  return { genesis: block, genesisId: confirmedId, membership }
}

function genesisReply(value: Json): { id: string; block: Uint8Array } {
  return { id: shortText(object(value, 'The genesis').id, '"id"'), block: genesisBytes(value) }
}

/** The user must know the genesis id. The node at --rpc is not trusted to name it. */
function confirmed(rpc: string, genesisId: string | undefined, offered: string): string {
  if (genesisId === undefined) {
    const message =
      `${rpc} has the genesis id ${offered}. Compare it with the id that you got from an admin. ` +
      `If they are equal, add --genesis-id ${offered}`
    throw new OperationError('usage', message, { genesis: offered })
  }
  if (isEntryId(genesisId)) return genesisId
  throw new OperationError(
    'usage',
    '--genesis-id takes 64 lower-case hex digits. "qat ledger init" prints them.',
  )
}
