/**
 * One inclusion proof for several leaves of a tree. It holds each subtree hash once, and none that can be computed from
 * the leaves themselves. Subtrees are those of RFC 6962 section 2.1: a range of leaves splits at the largest power of
 * two below its length.
 */
import { FormatError, ProofError } from '../errors.ts'
import { checkIndex, splitPoint } from './geometry.ts'
import { nodeHash } from './hash.ts'

/** The subtree of the leaves `start` to `end` - 1, and its hash of 32 bytes. */
export interface Subtree {
  readonly start: number
  readonly end: number
  readonly hash: Uint8Array
}

/** A leaf's hash and its inclusion path, the leaf's sibling first. */
export interface ProvenLeaf {
  readonly index: number
  readonly path: readonly Uint8Array[]
}

/** Joins inclusion paths in one tree of `size` leaves. The result is in the order of `start`. Nothing is verified. */
export function joinPaths(size: number, leaves: readonly ProvenLeaf[]): Subtree[] {
  const known = leaves.map(({ index }) => index).toSorted((a, b) => a - b)
  const subtrees = new Map<string, Subtree>()
  for (const { index, path } of leaves) {
    for (const [i, { start, end }] of siblings(index, size).entries()) {
      const hash = path[i]
      if (!hash) throw new FormatError('bad-proof', 'An inclusion path is too short for its tree.', { index })
      if (!holdsOne(known, start, end)) subtrees.set(`${start}-${end}`, { start, end, hash })
    }
  }
  return [...subtrees.values()].sort((a, b) => a.start - b.start)
}

/**
 * The path of `leaf` for `joinPaths` together with a `later` leaf, without another request. Where the two paths meet, the hash
 * may be outdated, but `joinPaths` drops that one. Throws FormatError.
 * @param leaf with its path in any tree that contains `later`
 * @param later with its path in the tree of `size` leaves
 */
export function pathBefore(size: number, leaf: ProvenLeaf, later: ProvenLeaf): Uint8Array[] {
  if (leaf.index >= later.index || later.index >= size)
    throw new FormatError('bad-proof', 'The leaves of a proof are out of order.', { index: leaf.index })
  const ranges = siblings(leaf.index, size)
  const own = 1 + ranges.findIndex(({ start, end }) => start <= later.index && later.index < end)
  return [...leaf.path.slice(0, own), ...later.path.slice(later.path.length - (ranges.length - own))]
}

/**
 * The inclusion path of each leaf of `leafHashes` (by index) in the tree of `size` leaves. Throws FormatError bad-proof
 * unless `subtrees` are exactly those that the paths need. The paths prove nothing until they are verified against a
 * trusted root.
 */
export function splitPaths(
  size: number,
  leafHashes: ReadonlyMap<number, Uint8Array>,
  subtrees: readonly Subtree[],
): (index: number) => Uint8Array[] {
  const unused = new Map(subtrees.map(({ start, end, hash }) => [`${start}-${end}`, hash]))
  const hashes = new Map<string, Uint8Array>()
  const known = [...leafHashes.keys()].sort((a, b) => a - b)

  function hashOf(start: number, end: number): Uint8Array {
    const name = `${start}-${end}`
    let hash: Uint8Array | undefined
    if (!holdsOne(known, start, end)) {
      hash = unused.get(name)
      unused.delete(name)
    } else if (end - start === 1) hash = leafHashes.get(start)
    else {
      const middle = start + splitPoint(end - start)
      hash = nodeHash(hashOf(start, middle), hashOf(middle, end))
    }
    if (!hash)
      throw new FormatError('bad-proof', `The proof lacks the hash of the leaves ${start} to ${end - 1}.`)
    hashes.set(name, hash)
    return hash
  }

  // Every leaf takes part in the root, so a path that verifies authenticates all of them.
  if (known.length > 0) hashOf(0, size)
  if (unused.size > 0)
    throw new FormatError('bad-proof', 'The proof has the hash of a subtree that no path needs.')
  return (index) =>
    siblings(index, size).map(({ start, end }) => hashes.get(`${start}-${end}`) ?? hashOf(start, end))
}

/** The ranges of leaves whose hashes make the inclusion path of `index`, the leaf's sibling first. */
function siblings(index: number, size: number): { start: number; end: number }[] {
  checkIndex(index)
  checkIndex(size)
  if (index >= size) {
    throw new ProofError('out-of-range', 'The leaf lies beyond the end of the tree.', { index, size })
  }
  const ranges: { start: number; end: number }[] = []
  let [start, end] = [0, size]
  while (end - start > 1) {
    const middle = start + splitPoint(end - start)
    if (index < middle) {
      ranges.push({ start: middle, end })
      end = middle
    } else {
      ranges.push({ start, end: middle })
      start = middle
    }
  }
  return ranges.reverse()
}

/** Whether one of the `sorted` indexes lies in [start, end). Binary search. */
function holdsOne(sorted: readonly number[], start: number, end: number): boolean {
  let [low, high] = [0, sorted.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if (sorted[middle]! < start) low = middle + 1
    else high = middle
  }
  return low < sorted.length && sorted[low]! < end
}
