/** The hash of a block covers neither which entries are pruned nor the fields of their tombstones. This checks those of a peer's copy. */
import { equalBytes, fromU64 } from '../../src/bytes.ts'
import type { Block } from '../../src/ledger/block.ts'
import { decodeEnvelope } from '../../src/ledger/dsse.ts'
import type { Hole } from '../../src/ledger/hole.ts'
import { leastRetentionDays } from '../../src/ledger/retention-decision.ts'
import type { AppliedChain } from './applied-chain.ts'
import type { Archive } from './archive.ts'
import { shapeAt, shapeOf } from './archive-catalog.ts'
import { pieceSizes, pointerTo } from './block-pointer.ts'
import { blockKey, eventHashKey } from './keys.ts'
import type { Kv } from './kv.ts'
import { unlessCorrupt } from './paced-reads.ts'

const DAY_MS = 86_400_000
/** For the clock of the node that pruned. */
const TOLERANCE_MS = 3_600_000

export class TombstoneCheck {
  readonly #kv: Kv
  readonly #chain: AppliedChain
  readonly #archive: Archive | undefined

  constructor(kv: Kv, chain: AppliedChain, archive: Archive | undefined) {
    this.#kv = kv
    this.#chain = chain
    this.#archive = archive
  }

  /** @param block has the hash of an applied block */
  async accepts(block: Block, nowMs: number): Promise<boolean> {
    const { firstIndex } = block.seal
    if (firstIndex + block.leaves.length > this.#chain.prunedTo) return !block.holes
    if (!(await this.#hasOwnShape(block))) return false
    const earliest = new Map<number, number>()
    for (const [place, hole] of block.holes ?? []) {
      const { decision, prunedAt } = hole
      if (!earliest.has(decision)) earliest.set(decision, await this.#earliestMs(block, decision))
      if (prunedAt < earliest.get(decision)! - TOLERANCE_MS || prunedAt > nowMs + TOLERANCE_MS) return false
      if (!(await this.#hasOwnNames(hole, firstIndex + place))) return false
    }
    return true
  }

  /** A peer must neither withhold an entry nor bring a pruned one back, so each leaf must have the size that it had here. */
  async #hasOwnShape(block: Block): Promise<boolean> {
    const { height } = block.seal
    const sizes = pieceSizes(pointerTo('', block.bytes))
    if (await this.#archive?.isRemote(height)) {
      const own = shapeAt(await this.#archive!.segmentAt(height), height)
      return own.length === 0 ? !block.holes : equalBytes(own, shapeOf(sizes))
    }
    const own = await unlessCorrupt(Promise.resolve(this.#kv.pieceSizes?.(blockKey(height))))
    return own?.join() === sizes.join()
  }

  /** Invented names could give a tombstone the size of an entry. */
  async #hasOwnNames({ names }: Hole, index: number): Promise<boolean> {
    const indexes = await this.#kv.getMany(names.map(eventHashKey))
    return (
      indexes.every((found) => found && fromU64(found) === index) &&
      new Set(names.map(String)).size === names.length
    )
  }

  /** When leaf `decision` first allowed an entry of the block to be pruned. Never, unless it is a retention policy. */
  async #earliestMs({ seal, leaves }: Block, decision: number): Promise<number> {
    const facts = await this.#chain.factsOfLeaf(decision)
    // If its block is lost, too, a later round tries again.
    const leaf =
      leaves[decision - seal.firstIndex] ?? (await this.#chain.leaf(decision).catch(() => undefined))
    const days = leaf?.length ? leastRetentionDays(decodeEnvelope(leaf)) : undefined
    return facts && days !== undefined
      ? Math.max(facts.time, seal.time + days * DAY_MS)
      : Number.POSITIVE_INFINITY
  }
}
