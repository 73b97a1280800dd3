/** Plans the change of membership that an admin requests, and checks it with the ledger's rules before it is signed. */

import { equalBytes } from '../../../src/bytes.ts'
import { RefusedError } from '../../../src/errors.ts'
import { applyChange, type Change } from '../../../src/ledger/change.ts'
import { encodeMember, type Member } from '../../../src/ledger/member.ts'
import {
  checkMajority,
  defaultCosigners,
  isNode,
  type Membership,
  type Quorums,
} from '../../../src/ledger/membership.ts'
import { GROUP_RULES } from '../../../src/ledger/rules.ts'
import { counted } from '../../platform/text.ts'
import type { MembersToSign } from './members-to-sign.ts'
import { retiredKeyWarnings } from './retired-keys.ts'

export interface Plan {
  readonly change: Change
  readonly present: MembersToSign
  readonly after: Membership
}

/** `done` if the membership is already as requested. */
export type Planned = Plan | { readonly done: Change }

/** Whether the membership is already as it would be after the change. */
export function isInForce({ what, cosigners, adminQuorum, rules }: Change, membership: Membership): boolean {
  if (rules !== undefined && rules > membership.rules) return false
  if (cosigners !== membership.cosigners || adminQuorum !== membership.adminQuorum) return false
  const name = 'put' in what ? what.put.name : what.remove
  const found = membership.members.find((member) => member.name === name)
  if (!('put' in what)) return found === undefined
  return found !== undefined && equalBytes(encodeMember(found), encodeMember(what.put))
}

/** Plans a change that adds or replaces a record. Returns `done` if the membership already has it. */
export function planPut(present: MembersToSign, put: Member, wanted: Partial<Quorums> = {}): Planned {
  const { ledger, membership } = present
  const { sequence, cosigners, adminQuorum } = membership
  const same: Change = {
    ...{ ledger, sequence, what: { put } },
    cosigners: wanted.cosigners ?? cosigners,
    adminQuorum: wanted.adminQuorum ?? adminQuorum,
  }
  return isInForce(same, membership) ? { done: same } : planChange(present, { put }, wanted)
}

/** Quorums that are not in `wanted` follow from the present ones. Throws RefusedError `bad-change`. */
export function planChange(
  present: MembersToSign,
  what: Change['what'],
  wanted: Partial<Quorums & Pick<Change, 'rules'>> = {},
): Plan {
  const { ledger, membership } = present
  const change: Change = {
    ledger,
    sequence: membership.sequence + 1,
    cosigners: wanted.cosigners ?? cosignersAfter(membership, what),
    adminQuorum: wanted.adminQuorum ?? membership.adminQuorum,
    what,
    ...(wanted.rules !== undefined && { rules: wanted.rules }),
  }
  if ('remove' in what) checkAdminsLeft(membership, what.remove, change.adminQuorum)
  const after = applyChange(membership, change)
  checkMajority(after, membership)
  return { change, present, after }
}

/**
 * A default quorum stays the default for the new number of validators. Any other number stays if it is still possible.
 */
function cosignersAfter({ validators, cosigners }: Membership, what: Change['what']): number {
  const names = new Set(validators.map(({ name }) => name))
  if ('remove' in what) names.delete(what.remove)
  else if (what.put.kind === 'validator') names.add(what.put.name)
  if (names.size === validators.length) return cosigners
  const wasDefault = cosigners === defaultCosigners(validators.length)
  return wasDefault ? defaultCosigners(names.size) : Math.min(cosigners, names.size)
}

/** Throws if too few admins would be left. The admin quorum never shrinks without an explicit --admin-quorum. */
function checkAdminsLeft({ admins }: Membership, name: string, adminQuorum: number): void {
  const left = admins.filter((admin) => admin.name !== name).length
  if (left === admins.length || (left > 0 && adminQuorum <= left)) return
  if (left === 0) {
    throw new RefusedError(
      'bad-change',
      `${name} is the last admin. Add another one first: qat ledger member add`,
    )
  }
  throw new RefusedError(
    'bad-change',
    `Without ${name}, only ${counted(left, 'admin')} ${left === 1 ? 'is' : 'are'} left, but ${adminQuorum} must sign a ` +
      'change. Set a new number with --admin-quorum.',
  )
}

/** Finds the record of a member. Throws RefusedError `bad-change` if there is none. */
export function memberNamed({ members }: Membership, name: string): Member {
  const found = members.find((member) => member.name === name)
  if (found) return found
  throw new RefusedError(
    'bad-change',
    `No member has the name ${name}. To see the members: qat ledger member list`,
  )
}

/** Warnings for an unusual number of cosigners of n validators. */
export function quorumWarnings(n: number, cosigners: number): string[] {
  const usual = defaultCosigners(n)
  if (cosigners === n && n > 1) return ['No validator may fail: while one is down, no entry becomes final.']
  if (cosigners >= usual) return []
  const fewer = 'fewer Byzantine validators are needed to fork the ledger.'
  return [`${cosigners} of ${n} cosigners is less than the default of ${usual}: ${fewer}`]
}

/** Warnings for the admin. */
export function warningsOf({ change, present, after }: Plan): string[] {
  const { membership: before, history } = present
  const warnings = retiredKeyWarnings(change, history)
  const n = after.validators.length
  const { cosigners, adminQuorum, admins } = after
  const votes = n !== before.validators.length || cosigners !== before.cosigners
  if (votes) warnings.push(...quorumWarnings(n, cosigners))
  const signatures = adminQuorum !== before.adminQuorum || admins.length !== before.admins.length
  if (signatures && adminQuorum === admins.length && admins.length > 1) {
    warnings.push('Every admin must sign: if one of their keys is lost, no further change is possible.')
  }
  if (change.rules === GROUP_RULES) {
    warnings.push(
      'Nodes will record events in signed groups, which releases before 0.2.0 cannot get, query, prove, verify, audit or ' +
        'mirror. Upgrade readers, gates, mirrors, observers and auditors first. Older clients can still submit, and existing ' +
        'proofs stay valid. This change cannot be undone.',
    )
  }
  return warnings
}

/**
 * Explains why the nodes that are online now could not go on after the change. Returns undefined if they could, and for
 * changes that affect neither validators nor cosigners.
 */
export function standstill({ present, after }: Plan, online: ReadonlySet<string>): string | undefined {
  const { membership: before } = present
  const names = after.validators.map(({ name }) => name)
  const same = names.length === before.validators.length && after.cosigners === before.cosigners
  if (same && names.every((name) => before.validatorByName.has(name))) return undefined
  const up = names.filter((name) => online.has(name)).length
  const down = names.filter((name) => !online.has(name))
  const left = `Only ${up} of ${counted(names.length, 'validator')} would be online (not ${down.join(', ')})`
  return up < after.cosigners
    ? `${left}, but the ledger needs ${after.cosigners} to make progress.`
    : undefined
}

/** The name of the member that a change is about. */
export function nameIn({ what }: Change): string {
  return 'put' in what ? what.put.name : what.remove
}

/** The learner that the change makes a validator, if it does. */
export function promotedBy({ change, present, after }: Plan): string | undefined {
  return after.validators.length > present.membership.validators.length ? nameIn(change) : undefined
}

/** Sets the kind of a node's record. Other records stay as they are. */
export function withKind(member: Member, kind: 'learner' | 'validator'): Member {
  return isNode(member) ? { ...member, kind } : member
}
