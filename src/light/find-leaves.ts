/**
 * Finds all leaves of a kind in a range, such as the membership changes. No seal or checkpoint counts them, so only the index
 * of an epoch, or all leaves of a block, show that none is missing.
 */

import { errorCode } from '../errors.ts'
import { TILE_WIDTH } from '../merkle/tiles.ts'
import { decodeLeaf } from './block-leaves.ts'
import type { Question } from './complete-question.ts'
import type { LogTree, NodeReader, PlacedLeaf } from './log-tree.ts'
import { type Allowed, endOf } from './pruning-proof.ts'

export interface ListedLeaves {
  /** In the order of the ledger. */
  readonly leaves: readonly PlacedLeaf[]
  /** False if pruning has left a part of the range without proof. It is as old as a retention decision demands. */
  readonly isComplete: boolean
}

export interface Sought {
  /** Has one condition, which each of these leaves meets. */
  readonly question: Question
  readonly accepts: (leaf: PlacedLeaf) => boolean
}

export function ofPayloadType(payloadType: string): Sought {
  return { question: { payloadType }, accepts: ({ envelope }) => envelope.payloadType === payloadType }
}

export interface LeafRange {
  readonly from: number
  readonly to: number
  /** A time at which leaf `from` was not recorded yet. It only saves work. */
  readonly fromMs: () => Promise<number>
}

export interface ListingPorts {
  /** Its missing bundles are justified. */
  readonly tree: LogTree
  readonly node: NodeReader | undefined
  /** Undefined if the source claims no pruning. */
  readonly pruned: () => Promise<Allowed | undefined>
}

/** Throws ProofError or FormatError if the source withholds or changes something. */
export async function findLeaves(
  { tree, node, pruned }: ListingPorts,
  { question, accepts }: Sought,
  { from, to, fromMs }: LeafRange,
): Promise<ListedLeaves> {
  const leaves: PlacedLeaf[] = []
  let isComplete = true
  /** The first leaf that is not accounted for. */
  let at = from
  const take = (leaf: PlacedLeaf) => accepts(leaf) && leaves.push(leaf)
  const skipTo = (end: number) => {
    if (at < end) [at, isComplete] = [end, false]
  }

  async function readBundles(end: number): Promise<void> {
    const allowed = at < end ? await pruned() : undefined
    if (allowed) skipTo(Math.min(end, endOf(allowed.seal)))
    while (at < end) {
      const number = Math.floor(at / TILE_WIDTH)
      const last = Math.min(end, TILE_WIDTH * (number + 1))
      try {
        const bundle = await tree.bundle(number)
        for (; at < last; at++) take({ ...decodeLeaf(bundle[at % TILE_WIDTH]!), index: at })
      } catch (error) {
        if (errorCode(error) !== 'pruned-block') throw error
        if (node && allowed) await readSingly(node, allowed, last)
        else skipTo(last)
      }
    }
  }

  /** The bundle with the newest tombstone also has later blocks, which may be of any age. */
  async function readSingly(node: NodeReader, allowed: Allowed, end: number): Promise<void> {
    for (let height = allowed.seal.height + 1; at < end; height++) {
      const seal = await node.sealAt(height)
      const next = endOf(seal)
      const indexes = Array.from({ length: Math.max(0, Math.min(end, next - 1) - at) }, (_, i) => at + i)
      try {
        const read = await Promise.all(indexes.map(async (index) => ({ ...(await node.leaf(index)), index })))
        for (const leaf of read) take(leaf)
      } catch (error) {
        // The node may have pruned more since it was asked.
        if (errorCode(error) !== 'pruned' || !allowed.allows(seal.time)) throw error
        isComplete = false
      }
      at = Math.max(at, Math.min(end, next))
    }
  }

  const epochs = node && from < to ? await node.epochs(question, await fromMs()) : []
  for (const epoch of epochs) {
    const end = Math.min(to, epoch.end)
    if (end <= at) continue
    const { first, indexes } = epoch
    // A node deletes the rows of an epoch with its first pruned entry.
    if (!indexes && !(await pruned())?.allows(epoch.opened)) continue
    await readBundles(Math.min(to, first))
    if (!indexes) skipTo(end)
    const wanted = indexes?.filter((index) => index >= at && index < end) ?? []
    for await (const [index, leaf] of node!.each(wanted)) take({ ...leaf, index })
    at = end
  }
  await readBundles(to)
  return { leaves, isComplete }
}
