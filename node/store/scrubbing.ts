/** What the scrubber of a running node needs of its store: checks, the repair of a block, and its cursor. */
import { fromU64, u64 } from '../../src/bytes.ts'
import type { Block } from '../../src/ledger/block.ts'
import type { Paced } from '../platform/paced.ts'
import type { AppliedChain } from './applied-chain.ts'
import { pieceSizes, pointerTo } from './block-pointer.ts'
import { blockKey, cursorKey, eventHashKey } from './keys.ts'
import type { Kv } from './kv.ts'
import { decodePaced, unlessCorrupt } from './paced-reads.ts'
import { ScrubPass } from './scrub-pass.ts'

const CURSOR = cursorKey('store', 'scrub')

export class Scrubbing {
  readonly #kv: Kv
  readonly #chain: AppliedChain

  /** @param kv must not report corruption to the scrubber, which would then hear of its own reads */
  constructor(kv: Kv, chain: AppliedChain) {
    this.#kv = kv
    this.#chain = chain
  }

  pass(paced: Paced): ScrubPass {
    return new ScrubPass(this.#kv, this.#chain, paced)
  }

  /** Verifies LevelDB's files. Throws StoreError `store-damaged`. */
  async verifyFiles(paced: Paced): Promise<void> {
    const steps = this.#kv.verifyFiles?.()[Symbol.asyncIterator]()
    while (steps && !(await paced(() => steps.next())).done) {}
  }

  /** Whether a block was applied at `height`, and is corrupt or missing now. */
  async isLost(height: number, paced: Paced): Promise<boolean> {
    const facts = await this.#chain.facts(height)
    if (!facts) return false
    const bytes = await unlessCorrupt(this.#kv.get(blockKey(height)))
    return !bytes || (await decodePaced(bytes, paced))?.id !== facts.hash
  }

  /**
   * Replaces a corrupt or missing block by `bytes` from an untrusted source. Returns false, and changes nothing, unless they
   * are the block that was applied at `height`, with the same entries pruned.
   */
  async restore(height: number, bytes: Uint8Array, paced: Paced): Promise<boolean> {
    const [block, facts] = [await decodePaced(bytes, paced), await this.#chain.facts(height)]
    if (!block || block.id !== facts?.hash) return false
    return this.#chain.rewriting(async () => {
      if (!(await this.#hasOwnHoles(block, facts.size))) return false
      await this.#kv.write([{ key: blockKey(height), value: bytes }], true)
      this.#chain.rewritten(height)
      return true
    })
  }

  /** The height at which an interrupted pass continues. */
  async cursor(): Promise<number> {
    const stored = await unlessCorrupt(this.#kv.get(CURSOR))
    return stored ? fromU64(stored) : 0
  }

  async setCursor(height: number): Promise<void> {
    await this.#kv.write([height === 0 ? { key: CURSOR } : { key: CURSOR, value: u64(height) }], false)
  }

  /**
   * The hash of a block does not show which of its entries are pruned. A peer must neither withhold an entry nor bring a
   * pruned one back, so each leaf must have the size that it had here.
   */
  async #hasOwnHoles(block: Block, size: number): Promise<boolean> {
    if (size > this.#chain.prunedTo) return !block.holes
    const own = await unlessCorrupt(Promise.resolve(this.#kv.pieceSizes?.(blockKey(block.seal.height))))
    if (own?.join() !== pieceSizes(pointerTo('', block.bytes)).join()) return false
    // Invented names could give a hole the size of an entry.
    for (const [place, { names }] of block.holes ?? []) {
      const indexes = await this.#kv.getMany(names.map(eventHashKey))
      if (indexes.some((index) => !index || fromU64(index) !== block.seal.firstIndex + place)) return false
      if (new Set(names.map(String)).size < names.length) return false
    }
    return true
  }
}
