/**
 * Verifies the sync answers of a backup or a peer, from height 1 on. Each answer proves its blocks by a certificate.
 * The blocks before a certificate define the policy that it must satisfy.
 */
import type { SignatureSuite } from '../../../src/crypto/suite.ts'
import { FormatError, ProofError } from '../../../src/errors.ts'
import { policyOf } from '../../../src/ledger/membership.ts'
import { allowsPruning } from '../../../src/ledger/retention-decision.ts'
import type { Seal } from '../../../src/ledger/seal.ts'
import { proveCommitted, type SyncAnswer } from '../../../src/light/sync.ts'
import { verifyCertificate } from '../../../src/notes/certificate.ts'
import { type Checkpoint, parseCheckpoint } from '../../../src/notes/checkpoint.ts'
import { parseNote } from '../../../src/notes/note.ts'
import type { AppliedBlock } from '../index/derived.ts'
import type { Certified } from '../records/certificates.ts'
import type { ChainWalk } from './chain-walk.ts'

export class SyncWalk {
  readonly #walk: ChainWalk
  readonly #suite: SignatureSuite
  #newest: (Certified & { readonly checkpoint: Checkpoint }) | undefined
  /** Of the newest block with tombstones. */
  #pruned: Seal | undefined

  constructor(walk: ChainWalk, suite: SignatureSuite) {
    this.#walk = walk
    this.#suite = suite
  }

  /** The newest certificate that was verified. */
  get certified(): Certified | undefined {
    return this.#newest
  }

  /**
   * The height of a block with tombstones that no retention decision so far allows. The decision usually follows the block,
   * so this counts only at the end.
   */
  get unjustified(): number | undefined {
    const { retentionDays, state } = this.#walk
    const pruned = this.#pruned
    return pruned && !allowsPruning(retentionDays, pruned.time, state.time) ? pruned.height : undefined
  }

  /**
   * Verifies the next answer: its certificate, that the certified tree contains its blocks, and each block. Throws
   * ProofError, FormatError or RefusedError. `verified` resolves when the signatures of the blocks are verified.
   */
  async take(answer: SyncAnswer): Promise<{ applied: AppliedBlock[]; verified: Promise<void> }> {
    const checkpoint = await this.#judge(answer.certificate)
    const blocks = proveCommitted(answer, checkpoint, true)
    if (blocks.length === 0) throw new FormatError('too-small', 'An answer without blocks.')
    const before = this.#walk.state.size
    const taken = blocks.map((block) => this.#walk.take(block))
    this.#pruned = blocks.findLast(({ holes }) => holes)?.seal ?? this.#pruned
    const boundary = this.#walk.members.boundaryAbove(before)
    if (boundary !== undefined && boundary < checkpoint.size) {
      const facts = { boundary, size: checkpoint.size }
      const message = 'A certificate reaches past a change of membership, which its policy does not know.'
      throw new ProofError('quorum-not-met', message, facts)
    }
    const verified = Promise.all(taken.map((one) => one.verified)).then(() => {})
    verified.catch(() => {}) // the caller awaits it before it uses the blocks
    return { applied: taken.map(({ applied }) => applied), verified }
  }

  async #judge(note: string): Promise<Checkpoint> {
    if (this.#newest?.note === note) return this.#newest.checkpoint
    const { size } = parseCheckpoint(parseNote(note).text)
    const { parameters } = this.#walk.genesis
    const policy = policyOf(parameters.ledger, this.#walk.members.at(size))
    const { checkpoint } = await verifyCertificate(this.#suite, policy, note)
    this.#newest = { size, note, checkpoint }
    return checkpoint
  }
}
