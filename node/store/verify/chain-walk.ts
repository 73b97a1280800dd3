/**
 * Verifies every block of a ledger from genesis on: the rules of the chain and all signatures. The thread pool verifies
 * the signatures while the caller reads the next blocks.
 */
import type { SignatureSuite } from '../../../src/crypto/suite.ts'
import { RefusedError } from '../../../src/errors.ts'
import { type Block, decodeBlock } from '../../../src/ledger/block.ts'
import { type ChainState, checkBlock, extend, genesisState } from '../../../src/ledger/chain.ts'
import type { Change } from '../../../src/ledger/change.ts'
import { verifyAll } from '../../../src/ledger/entry.ts'
import { type Genesis, verifyGenesis } from '../../../src/ledger/genesis.ts'
import { leastRetentionDays } from '../../../src/ledger/retention-decision.ts'
import { checkRules, RULES } from '../../../src/ledger/rules.ts'
import type { AppliedBlock } from '../index/derived.ts'
import { MemberHistory } from '../records/member-history.ts'
import type { Place } from './block-inspector.ts'

/** Leaves in flight at a time: enough to keep the thread pool busy while the next block is read. */
export const LEAVES_IN_FLIGHT = 2_048

export class ChainWalk {
  readonly genesis: Genesis
  readonly members: MemberHistory
  readonly #suite: SignatureSuite
  #state: ChainState
  #retentionDays: number | undefined

  private constructor(suite: SignatureSuite, genesis: Genesis) {
    this.#suite = suite
    this.genesis = genesis
    this.members = new MemberHistory(genesis.membership)
    this.#state = genesisState(genesis)
  }

  /** Starts after genesis. Throws RefusedError if no admin signed it. */
  static async begin(suite: SignatureSuite, genesis: Genesis): Promise<ChainWalk> {
    await verifyGenesis(suite, genesis)
    return new ChainWalk(suite, genesis)
  }

  /** The chain after the last block taken. */
  get state(): ChainState {
    return this.#state
  }

  /** The shortest period of the retention decisions in the blocks that were taken. */
  get retentionDays(): number | undefined {
    return this.#retentionDays
  }

  /**
   * Takes the next block, or its bytes. Throws FormatError or RefusedError if it is not the next one, or if this release
   * does not know the rules for it, and then keeps its state. `verified` rejects with RefusedError if a signature does not verify. Looks for duplicate leaves within
   * the block only, not in the chain.
   */
  take(input: Block | Uint8Array): { applied: AppliedBlock; verified: Promise<void> } {
    const block = input instanceof Uint8Array ? decodeBlock(input, true) : input
    checkRules(this.#state.membership.rules, RULES)
    const checked = checkBlock(this.#state, block, Number.POSITIVE_INFINITY, () => false)
    const { entries, sealSignature, entrySignatures } = checked
    this.#state = extend(this.#state, block, entries)
    const change = entries.find((entry) => entry.change)?.change
    if (change) this.members.add(change, this.#state.size)
    for (const days of entries.flatMap(({ envelope }) => leastRetentionDays(envelope) ?? []))
      this.#retentionDays = Math.min(days, this.#retentionDays ?? days)
    const signatures = [sealSignature, ...entrySignatures.flat()]
    const { height } = block.seal
    const verified = verifyAll(this.#suite, signatures).then((valid) => {
      if (valid) return
      throw new RefusedError('bad-signature', `A signature of block ${height} does not verify.`, { height })
    })
    verified.catch(() => {}) // the caller awaits it, unless another block fails first
    return { applied: { block, entries }, verified }
  }

  /** Continues after a block that was checked elsewhere, or that cannot be read but whose facts are known. */
  resumeAfter({ height, term, hash, size, time }: Place, change?: Change): void {
    if (change) this.members.add(change, size)
    const membership = this.members.newest
    this.#state = { ...this.#state, membership, height, term, hash, size, time }
  }
}
