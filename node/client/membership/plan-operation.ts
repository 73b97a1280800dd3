/** Plans the changes of one operation, each for the members that the one before it leaves. */
import { RefusedError } from '../../../src/errors.ts'
import { applyChange, type Change } from '../../../src/ledger/change.ts'
import type { Member } from '../../../src/ledger/member.ts'
import type { Membership, Quorums } from '../../../src/ledger/membership.ts'
import { OperationError } from '../../platform/operation-error.ts'
import type { MembersToSign } from './members-to-sign.ts'
import { STEPS_MAX } from './operation.ts'
import { isInForce, memberNamed, type Plan, type Planned, planChange, withKind } from './plan.ts'

/** One change that an admin asks for. */
export interface Request {
  readonly plan: (present: MembersToSign, wanted: Partial<Quorums>) => Planned
  /** Whether it adds or removes a validator. */
  readonly changesValidators?: boolean
}

/**
 * A new admin quorum belongs to the last change, so that the present quorum signs all of them. A new number of cosigners
 * belongs to the last change of the validators.
 */
export function planRequests(
  first: MembersToSign,
  requests: readonly Request[],
  { cosigners, adminQuorum }: Partial<Quorums>,
): Planned[] {
  if (requests.length > STEPS_MAX) {
    const message = `One operation has at most ${STEPS_MAX} changes, not ${requests.length}. Split it.`
    throw new OperationError('usage', message)
  }
  const last = requests.at(-1)
  const lastOfValidators = requests.findLast(({ changesValidators }) => changesValidators) ?? last
  let present = first
  return requests.map((request) => {
    const planned = request.plan(present, {
      ...(request === last && adminQuorum && { adminQuorum }),
      ...(request === lastOfValidators && cosigners && { cosigners }),
    })
    if (!('done' in planned)) present = presentAfter(planned)
    return planned
  })
}

/**
 * Requests to remove members. In an operation of several changes, a former member is skipped, so that the command can
 * be repeated after an interruption.
 */
export function removals(
  first: MembersToSign,
  names: readonly string[],
  { adminQuorum }: Partial<Quorums>,
  isOnlyChange: boolean,
): Request[] {
  const has = ({ members }: Membership, name: string): boolean => members.some((each) => each.name === name)
  return names.map((name) => ({
    changesValidators: first.membership.validatorByName.has(name),
    plan: (present, wanted) => {
      const { ledger, membership, history } = present
      const isGone = !has(membership, name) && [first.membership, ...history].some((past) => has(past, name))
      if (isGone && !isOnlyChange) {
        const { sequence, cosigners, adminQuorum } = membership
        const done = { ledger, sequence, cosigners, adminQuorum, ...wanted, what: { remove: name } }
        if (isInForce(done, membership)) return { done }
      }
      const isLastNeeded =
        memberNamed(membership, name).kind === 'admin' && membership.admins.length === membership.adminQuorum
      // A lower quorum cannot wait for the last change if too few admins would be left before it.
      const early = isLastNeeded && adminQuorum ? { adminQuorum } : {}
      return planChange(present, { remove: name }, { ...early, ...wanted })
    },
  }))
}

function presentAfter({ present, after }: Plan): MembersToSign {
  const { history } = present
  return { ...present, membership: after, history: history.length > 0 ? [...history, after] : [] }
}

/**
 * The plans for those changes of a file that the ledger has not had yet. Throws RefusedError `stale-change` if the ledger
 * has had another change in the place of one of them, or lacks a change before them.
 */
export function remainingPlans(changes: readonly Change[], first: MembersToSign): Plan[] {
  const { sequence } = first.membership
  const overtaken = changes.find((change) => change.sequence <= sequence && !wasMade(change, first))
  if (overtaken) throw stale(changes, overtaken, sequence)
  const remaining = changes.filter((change) => change.sequence > sequence)
  const next = remaining[0]?.sequence
  if (next !== undefined && next > sequence + 1) {
    throw new RefusedError(
      'stale-change',
      `This file begins with change ${next}, but the node has applied only ${sequence} so far. It may ` +
        'lag: ask another node with --rpc.',
      { sequence: next, next: sequence + 1 },
    )
  }
  let present = first
  return remaining.map((change) => {
    const plan = { change, present, after: applyChange(present.membership, change) }
    present = presentAfter(plan)
    return plan
  })
}

/** With --trust-node there is no history. An earlier change then counts as made if the members still show it. */
function wasMade(change: Change, { history, membership }: MembersToSign): boolean {
  const after = change.sequence === membership.sequence ? membership : history[change.sequence]
  if (after) return isInForce(change, after)
  const { cosigners, adminQuorum } = membership
  const promoted = (put: Member): Change['what'] => ({ put: withKind(put, 'validator') })
  const forms = [change.what, ...('put' in change.what ? [promoted(change.what.put)] : [])]
  return forms.some((what) => isInForce({ ...change, cosigners, adminQuorum, what }, membership))
}

function stale(changes: readonly Change[], overtaken: Change, present: number): RefusedError {
  const [first, last] = [changes[0]!.sequence, changes.at(-1)!.sequence]
  const sentences = [
    `This file is out of date: the ledger has applied another change ${overtaken.sequence} since it was prepared.`,
    overtaken.sequence > first && 'The earlier changes in the file were applied.',
    'Prepare the operation again, and have the admins sign the new file.',
    last > present &&
      `Delete all copies of this one: its signatures can be used until the ledger has applied a change ${last}.`,
  ]
  return new RefusedError('stale-change', sentences.filter(Boolean).join(' '), {
    sequence: overtaken.sequence,
    next: present + 1,
  })
}
