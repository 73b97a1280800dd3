/** What to do if a node needs new keys, and too few other validators take part to admit them. */
import { type Membership, orderingQuorum } from '../../../src/ledger/membership.ts'

/**
 * Undefined if the others are enough.
 * @param active the other nodes whose announcements are recent. A node that has forgotten signatures announces nothing.
 */
export function lostQuorumNote(
  membership: Membership,
  name: string,
  active: readonly string[],
): string | undefined {
  const others = [...membership.validatorByName.keys()].filter((other) => other !== name)
  const absent = others.filter((other) => !active.includes(other))
  const needed = orderingQuorum(membership)
  if (others.length - absent.length >= needed) return undefined
  return (
    `Admitting new keys requires ${needed} other validators, but this node hears nothing from ${absent.join(', ')}. ` +
    'Check each with "qat status". If it is down, start it. If it has changed its keys or address, name it under "peers" in ' +
    'qat.yaml. If too many are permanently gone or also recovering, make a backup from an intact node with "qat node backup", ' +
    'stop this node, and run "qat node restore FILE --dir DIR --force --without NAME…" with their names. ' +
    'docs/operations/recovery.md explains the risk.'
  )
}
