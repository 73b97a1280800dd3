/**
 * Bounds the time of blocks from below, as CometBFT's proposer-based timestamps do: a validator acknowledges a block only
 * while its seal is recent. So a late block gets no certificate, nothing commits, and the leader is replaced as any other
 * that stalls (consensus/complaints.ts).
 *
 * A block that is certified already is not judged again, because an honest validator has found it timely. Therefore a
 * node can catch up, and the ledger can go on after an outage of any length.
 */
import type { Raft } from '../../../consensus/raft.ts'
import type { BlockRef } from '../../../consensus/types.ts'
import { toHex } from '../../../src/bytes.ts'
import type { Seal } from '../../../src/ledger/seal.ts'
import { lateMsMax } from '../../../src/limits.ts'
import type { Clock } from '../../platform/clock.ts'
import type { Logger } from '../../platform/logger.ts'
import type { AppliedBlock } from '../../store/ledger-store.ts'
import type { ValidatorClocks } from '../finality/validator-clocks.ts'
import type { Unapplied } from './unapplied.ts'

/** For how long a refused block is reported. */
const REPORTED_MS = 60_000

export interface TimelinessPorts {
  readonly raft: Pick<Raft, 'term' | 'commit' | 'certified'>
  readonly unapplied: Pick<Unapplied, 'get'>
  readonly clocks: Pick<ValidatorClocks, 'earliest'>
  readonly clock: Pick<Clock, 'elapsed'>
  readonly skewMs: number
  readonly logger: Logger
}

interface LateBlock {
  readonly height: number
  readonly hash: string
  readonly lateMs: number
}

export class Timeliness {
  readonly #ports: TimelinessPorts
  /** By leader: the last block that was late when it came. The delay may be this node's own, if it is catching up. */
  readonly #undecided = new Map<string, LateBlock>()
  /** By leader: the last late block that the other validators have not certified either. */
  readonly #refused = new Map<string, { readonly lateMs: number; readonly atMs: number }>()

  constructor(ports: TimelinessPorts) {
    this.#ports = ports
  }

  /** An acknowledgement also covers the blocks below, so all of its term must be timely, down to the certified ones. */
  mayAcknowledge({ hash, term }: BlockRef): boolean {
    const { raft, unapplied } = this.#ports
    const certified = Math.max(raft.commit, raft.certified.block.height)
    let seal = unapplied.get(hash)?.block.seal
    while (seal?.term === term && seal.height > certified) {
      if (this.#lateMs(seal) !== undefined) return false
      seal = unapplied.get(toHex(seal.previous))?.block.seal
    }
    return true
  }

  /** Call this with the checked blocks of an append. */
  received(blocks: readonly BlockRef[]): void {
    const { raft, unapplied } = this.#ports
    for (const { height, hash, term } of blocks) {
      const seal = unapplied.get(hash)?.block.seal
      if (!seal || term !== raft.term) continue
      const lateMs = this.#lateMs(seal)
      if (lateMs !== undefined) this.#undecided.set(seal.proposer, { height, hash, lateMs })
    }
  }

  applied(blocks: readonly AppliedBlock[]): void {
    const { clock, logger } = this.#ports
    for (const [leader, { height, hash, lateMs }] of this.#undecided) {
      if (height > blocks.at(-1)!.block.seal.height) continue
      this.#undecided.delete(leader)
      if (!blocks.some(({ block }) => block.seal.height === height && block.id !== hash)) continue
      this.#refused.set(leader, { lateMs, atMs: clock.elapsed() })
      logger.warn({ leader, height, lateMs }, 'the validators have refused a block because it was late')
    }
  }

  /** How late the block was that the validators have refused from this leader within the last minute, if any. */
  refusedLateMs(leader: string): number | undefined {
    const refused = this.#refused.get(leader)
    return refused && this.#ports.clock.elapsed() - refused.atMs < REPORTED_MS ? refused.lateMs : undefined
  }

  /** Undefined if the seal is timely. */
  #lateMs({ time }: Seal): number | undefined {
    const { clocks, skewMs } = this.#ports
    const lateMs = clocks.earliest() - time
    return lateMs > lateMsMax(skewMs) ? lateMs : undefined
  }
}
