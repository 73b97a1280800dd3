/**
 * The memberships of a ledger from genesis on, each with the tree size above which it is in force. The block that
 * carries a change is a boundary: its checkpoint is certified under the old policy, and the next one under the new
 * policy.
 */
import { invariant } from '../../../src/errors.ts'
import { applyChange, type Change } from '../../../src/ledger/change.ts'
import type { Submitter } from '../../../src/ledger/member.ts'
import type { Membership } from '../../../src/ledger/membership.ts'

interface Era {
  /** Tree size at the end of the block that carries the change; 0 for genesis. */
  readonly above: number
  readonly membership: Membership
}

export class MemberHistory {
  readonly #eras: Era[]

  constructor(genesis: Membership) {
    this.#eras = [{ above: 0, membership: genesis }]
  }

  /** The membership for the next block. */
  get newest(): Membership {
    return this.#eras.at(-1)!.membership
  }

  /** The membership that certifies a checkpoint of `size`, and under which leaf `size - 1` was checked. */
  at(size: number): Membership {
    return this.#eras.findLast(({ above }) => above < size)?.membership ?? this.#eras[0]!.membership
  }

  /** The first boundary above `size`. */
  boundaryAbove(size: number): number | undefined {
    return this.#eras.find(({ above }) => above > size)?.above
  }

  /** Whether any membership, past or present, fits `test`. */
  some(test: (membership: Membership) => boolean): boolean {
    return this.#eras.some(({ membership }) => test(membership))
  }

  /**
   * The tree size at the end of the block whose change took this peer id away from its node. Undefined if a node has it, or none
   * ever had.
   */
  leftAt(peerId: string): number | undefined {
    const last = this.#eras.findLastIndex(({ membership }) => membership.nodeByPeerId.has(peerId))
    return last < 0 ? undefined : this.#eras[last + 1]?.above
  }

  /** The tree size at the end of the block that carries change `sequence`. */
  boundaryOf(sequence: number): number | undefined {
    return sequence === 0 ? undefined : this.#eras[sequence]?.above
  }

  /**
   * The sequence of the change that wrote the record of `submitter` in force for leaf `size - 1`; 0 if the record is
   * from genesis.
   */
  putBy(submitter: Submitter, size: number): number {
    let { sequence } = this.at(size)
    const has = (era: Era) => era.membership.members.includes(submitter)
    while (sequence > 0 && has(this.#eras[sequence - 1]!)) sequence--
    return sequence
  }

  /** Adds the next change. `size` is the tree size at the end of its block. */
  add(change: Change, size: number): void {
    invariant(size > this.#eras.at(-1)!.above, 'Changes of membership are out of order.', { size })
    this.#eras.push({ above: size, membership: applyChange(this.newest, change) })
  }
}
