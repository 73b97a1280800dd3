/** Combines two copies of a block from which different entries were pruned. */

import { type Block, decodeBlock } from './block.ts'
import { decodeEnvelope, groupPlaceOf, isEventLeaf } from './dsse.ts'
import { groupRange } from './group.ts'
import { encodeLeaves } from './hole.ts'

/** The block with the content of both. `other` must have the same hash. */
export function mergeBlocks(block: Block, other: Block): Block {
  if (!block.holes) return block
  const holes = new Map([...block.holes].filter(([place]) => other.holes?.has(place)))
  if (holes.size === block.holes.size) return block
  const leaves = block.leaves.map((leaf, place) => (leaf.length > 0 ? leaf : other.leaves[place]!))
  return decodeBlock(encodeLeaves({ leaves, holes }), true)
}

/**
 * Whether a copy has an event of a group whose signature leaf it lacks. No honest node prunes like that, and merging the copy
 * would make the others invalid, too. Throws FormatError.
 */
export function lacksGroupSignature({ leaves, holes }: Block): boolean {
  if (!holes) return false
  return leaves.some((leaf, at) => {
    const place = isEventLeaf(leaf) ? groupPlaceOf(decodeEnvelope(leaf)) : undefined
    return place !== undefined && holes.has(groupRange(at, place).signature)
  })
}
