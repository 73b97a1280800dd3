/** The names of segments in an archive. They sort by height, and each has the hash that verifies its content. */
import type { BlobStore } from '../../../blob/blob-store.ts'

export interface SegmentName {
  /** The heights of the first and the last block. */
  readonly first: number
  readonly last: number
  /** The number of pruned entries. */
  readonly tombstones: number
  /** SHA-256 of the head, in hex. */
  readonly hash: string
}

const SEGMENTS = 'segments/'
const HEIGHT_DIGITS = 16
/** A directory has the segments that begin within a million heights. */
const DIRECTORY_DIGITS = 10
const PATH = /^segments\/\d{10}\/(\d{16})-(\d{16})-(\d{5})-([0-9a-f]{64})\.seg$/

export function segmentPath({ first, last, tombstones, hash }: SegmentName): string {
  const [from, to] = [first, last].map((height) => String(height).padStart(HEIGHT_DIGITS, '0'))
  const file = `${from}-${to}-${String(tombstones).padStart(5, '0')}-${hash}.seg`
  return `${SEGMENTS}${from!.slice(0, DIRECTORY_DIGITS)}/${file}`
}

/** Undefined if `path` is not that of a segment. */
export function parseSegmentPath(path: string): SegmentName | undefined {
  const [, first, last, tombstones, hash] = PATH.exec(path) ?? []
  if (hash === undefined) return undefined
  const name = { first: Number(first), last: Number(last), tombstones: Number(tombstones), hash }
  return name.first <= name.last && segmentPath(name) === path ? name : undefined
}

/** All segments of an archive, by their first height. Some may overlap, for example while one is being replaced. */
export async function listSegments(archive: BlobStore): Promise<SegmentName[]> {
  return (await archive.listDeep(SEGMENTS)).flatMap(({ path }) => parseSegmentPath(path) ?? [])
}

/**
 * Segments that have the blocks from height `from` on, in order, up to the first gap. Each reaches further than the one
 * before it, and may begin within that one. Of two versions of a segment, this takes the one with more tombstones.
 */
export function chainOf(names: readonly SegmentName[], from = 0): SegmentName[] {
  const sorted = names.toSorted((a, b) => a.first - b.first)
  const chain: SegmentName[] = []
  for (let [next, at] = [from, 0]; ; ) {
    let best: SegmentName | undefined
    for (; at < sorted.length && sorted[at]!.first <= next; at++) {
      const name = sorted[at]!
      if (name.last >= next && (!best || (name.last - best.last || name.tombstones - best.tombstones) > 0))
        best = name
    }
    if (!best) return chain
    chain.push(best)
    next = best.last + 1
  }
}
