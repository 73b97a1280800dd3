/** Keys that the ledger had and has no more. A change that brings one back may undo the remedy for a theft. */
import { keyId } from '../../../src/crypto/keys.ts'
import type { Change } from '../../../src/ledger/change.ts'
import type { Member } from '../../../src/ledger/member.ts'
import { isNode, type Membership } from '../../../src/ledger/membership.ts'

/**
 * One warning for each key of the change that was replaced or removed before.
 * @param history the memberships from genesis to the present one
 */
export function retiredKeyWarnings({ what }: Change, history: readonly Membership[]): string[] {
  if (!('put' in what)) return []
  return keyIdsOf(what.put).flatMap((id) => {
    const last = history.findLastIndex(({ members }) =>
      members.some((member) => keyIdsOf(member).includes(id)),
    )
    const since = last < 0 ? undefined : history[last + 1]?.sequence
    if (since === undefined) return []
    return [
      `The key ${id} was replaced or removed by change ${since}. If it may have been stolen, generate a new one instead.`,
    ]
  })
}

function keyIdsOf(member: Member): string[] {
  return (isNode(member) ? [member.nodeKey, member.cosignerKey] : [member.key]).map(keyId)
}
