/**
 * What the node must remember about its own signatures, so that it never contradicts them: the newest checkpoint that
 * it has cosigned, the keys that it signs with, and whether the store may have forgotten signatures. Raft's vote and
 * lock are in raft-log.ts, because Raft writes them in one batch with its blocks.
 */
import type { BlockFacts } from './block-facts.ts'
import { META } from './keys.ts'
import type { Kv } from './kv.ts'
import * as meta from './meta.ts'

export class Promises {
  readonly #kv: Kv
  readonly #chain: { readonly tip: BlockFacts }

  constructor(kv: Kv, chain: { readonly tip: BlockFacts }) {
    this.#kv = kv
    this.#chain = chain
  }

  /** The newest checkpoint that this node has cosigned. */
  async cosigned(): Promise<meta.Checkpointed | undefined> {
    return meta.readCosigned(await this.#kv.get(META.cosigned))
  }

  /** Must resolve before the cosignature is sent: a restarted node then never signs an inconsistent checkpoint. */
  async setCosigned(checkpoint: meta.Checkpointed): Promise<void> {
    await this.#kv.write([meta.cosignedWrite(checkpoint)], true)
  }

  /** The node that uses this store, and its keys; undefined until a node has started with it. */
  async owner(): Promise<meta.Owner | undefined> {
    return meta.readOwner(await this.#kv.get(META.owner))
  }

  async setOwner(value: meta.Owner): Promise<void> {
    await this.#kv.write([meta.ownerWrite(value)], true)
  }

  /** Set if the store may have forgotten signatures. The node must not sign with the keys that it names. */
  async recovering(): Promise<meta.Recovering | undefined> {
    return meta.readRecovering(await this.#kv.get(META.recovering))
  }

  async setRecovering(value: meta.Recovering): Promise<void> {
    await this.#kv.write([meta.recoveringWrite(value)], true)
  }

  /**
   * Lifts the mark for a node that has new keys, which have signed nothing yet. The old keys may have voted in the
   * current term, and a validator has one vote a term: so the same atomic batch spends this vote on the node itself.
   * @param name of the node
   */
  async clearRecovering(name: string): Promise<void> {
    const { term } = meta.readHardState(await this.#kv.get(META.hardState))
    const { height, term: tipTerm, hash } = this.#chain.tip
    const vote = { candidate: name, base: { height, term: tipTerm, hash } }
    await this.#kv.write(
      [
        meta.hardStateWrite({ term: Math.max(term, tipTerm), vote, abstains: false }),
        meta.cosignedWrite(meta.NOTHING_COSIGNED),
        { key: META.recovering },
      ],
      true,
    )
  }

  /**
   * Lifts the mark for a node that goes on with its keys.
   * @param term one in which the node has signed nothing
   * @param cosigned at least the largest checkpoint that it has cosigned
   */
  async resume(term: number, cosigned: meta.Checkpointed): Promise<void> {
    const hardState = meta.hardStateWrite({ ...meta.NO_HARD_STATE, term })
    await this.#kv.write([hardState, meta.cosignedWrite(cosigned), { key: META.recovering }], true)
  }
}
