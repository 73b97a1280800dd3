/** The hash of a block covers neither which entries are pruned nor the fields of their tombstones. This checks those of a peer's copy. */
import { equalBytes } from '../../../src/bytes.ts'
import type { Block } from '../../../src/ledger/block.ts'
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

/** @param block has the hash of an applied block */
export async function hasOwnTombstones(
  { blocks, index }: ScrubbedParts,
  chain: AppliedChain,
  block: Block,
  nowMs: number,
  areNamesConfirmed: boolean,
): Promise<boolean> {
  const { firstIndex, time } = block.seal
  if (firstIndex + block.leaves.length > chain.prunedTo) return !block.holes
  if (!(await hasOwnShape(blocks, block))) return false
  const decisions = new Map<number, RecordedRetention | undefined>()
  for (const tombstone of block.holes?.values() ?? []) {
    const { decision } = tombstone
    const own = block.leaves[decision - firstIndex]
    // If the decision is in another block that is lost, too, a later round tries again.
    if (!decisions.has(decision))
      decisions.set(decision, own ? recordedRetention(own, time) : await appliedRetention(chain, decision))
    if (!justifies(decisions.get(decision), tombstone, time, nowMs)) return false
  }
  // Invented names could give a tombstone the size of an entry. A lost part of the index may be waiting for this very block.
  for (const [place, { names }] of block.holes ?? []) {
    if (new Set(names.map(String)).size !== names.length) return false
    const found = await index.events(names).catch(() => undefined)
    if (!found) return areNamesConfirmed
    if (found.some((each) => each !== firstIndex + place)) return false
  }
  return true
}

/** A peer must neither withhold an entry nor bring a pruned one back, so each leaf must have the size that it had here. */
async function hasOwnShape(blocks: Blocks, block: Block): Promise<boolean> {
  const { height } = block.seal
  const sizes = pieceSizes(pointerTo('', block.bytes))
  if (await blocks.archive?.isRemote(height)) {
    const own = shapeAt(await blocks.archive!.segmentAt(height), height)
    return own.length === 0 ? !block.holes : equalBytes(own, shapeOf(sizes))
  }
  return (await unlessCorrupt(blocks.pieceSizes(height)))?.join() === sizes.join()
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
