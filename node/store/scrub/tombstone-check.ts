/** The hash of a block covers neither which entries are pruned nor the fields of their tombstones. This checks those of a peer's copy. */

import { equalBytes } from '../../../src/bytes.ts'
import type { Block } from '../../../src/ledger/block.ts'
import type { Hole } from '../../../src/ledger/hole.ts'
import {
  justifies,
  type RecordedRetention,
  recordedRetention,
} from '../../../src/ledger/retention-decision.ts'
import { unlessCorrupt } from '../base/paced-reads.ts'
import { shapeAt, shapeOf } from '../blocks/archive/catalog.ts'
import { pieceSizes, pointerTo } from '../blocks/block-pointer.ts'
import type { Blocks } from '../blocks/blocks.ts'
import type { AppliedChain } from '../chain/applied-chain.ts'
import type { Parts } from '../chain/parts.ts'

/** Their reads must not report corruption to the scrubber, which would then hear of its own. */
export type ScrubbedParts = Parts & { readonly blocks: Blocks }

export class TombstoneCheck {
  readonly #parts: ScrubbedParts
  readonly #chain: AppliedChain

  constructor(parts: ScrubbedParts, chain: AppliedChain) {
    this.#parts = parts
    this.#chain = chain
  }

  /** @param block has the hash of an applied block */
  async accepts(block: Block, nowMs: number): Promise<boolean> {
    const { firstIndex } = block.seal
    if (firstIndex + block.leaves.length > this.#chain.prunedTo) return !block.holes
    if (!(await this.#hasOwnShape(block))) return false
    const decisions = new Map<number, RecordedRetention | undefined>()
    for (const [place, hole] of block.holes ?? []) {
      const { decision } = hole
      if (!decisions.has(decision)) decisions.set(decision, await this.#decision(block, decision))
      if (!justifies(decisions.get(decision), hole, block.seal.time, nowMs)) return false
      if (!(await this.#hasOwnNames(hole, firstIndex + place))) return false
    }
    return true
  }

  /** A peer must neither withhold an entry nor bring a pruned one back, so each leaf must have the size that it had here. */
  async #hasOwnShape(block: Block): Promise<boolean> {
    const { height } = block.seal
    const sizes = pieceSizes(pointerTo('', block.bytes))
    const { blocks } = this.#parts
    if (await blocks.archive?.isRemote(height)) {
      const own = shapeAt(await blocks.archive!.segmentAt(height), height)
      return own.length === 0 ? !block.holes : equalBytes(own, shapeOf(sizes))
    }
    const own = await unlessCorrupt(blocks.pieceSizes(height))
    return own?.join() === sizes.join()
  }

  /** Invented names could give a tombstone the size of an entry. */
  async #hasOwnNames({ names }: Hole, index: number): Promise<boolean> {
    const indexes = await this.#parts.index.events(names)
    return indexes.every((found) => found === index) && new Set(names.map(String)).size === names.length
  }

  /** If the decision is in another block that is lost, too, a later round tries again. */
  async #decision({ seal, leaves }: Block, index: number): Promise<RecordedRetention | undefined> {
    const own = leaves[index - seal.firstIndex]
    return own ? recordedRetention(own, seal.time) : appliedRetention(this.#chain, index)
  }
}

/** The retention decision at an applied leaf. Undefined if it is none, or if its block cannot be read at present. */
export async function appliedRetention(
  chain: Pick<AppliedChain, 'factsOfLeaf' | 'leaf'>,
  index: number,
): Promise<RecordedRetention | undefined> {
  const facts = await chain.factsOfLeaf(index)
  const leaf = await chain.leaf(index).catch(() => undefined)
  return facts && leaf && recordedRetention(leaf, facts.time)
}
