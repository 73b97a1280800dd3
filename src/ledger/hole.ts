/**
 * A hole is what stays in a block of an entry whose content was pruned by a decision of the admins: its leaf hash, and
 * the hashes of the names of its events. The leaf hash goes into the seal's root, so a block with holes proves itself as
 * before. A proposer's block has none: callers say where a block may have them.
 *
 * In a block, a length of 0 marks a hole, which no entry has: u16 0 ‖ leaf hash ‖ time u64 ‖ decision u64 ‖ count u16 ‖
 * count × SHA-256.
 */
import { Reader } from '../codec/reader.ts'
import { Writer } from '../codec/writer.ts'
import { FormatError } from '../errors.ts'
import { BATCH_EVENTS_MAX, HASH_BYTES } from '../limits.ts'
import { leafHash } from '../merkle/hash.ts'

export interface Hole {
  readonly hash: Uint8Array
  /** SHA-256 of each of the entry's names (`Entry.names`), by which a repeated event is found. */
  readonly names: readonly Uint8Array[]
  /** When a node pruned the entry, in ms since 1970. */
  readonly prunedAt: number
  /** Index of the leaf with the decision that allowed it. */
  readonly decision: number
}

/** Leaves in their order. A hole has an empty leaf. */
export interface LeavesWithHoles {
  readonly leaves: readonly Uint8Array[]
  /** By the place of the leaf. */
  readonly holes: ReadonlyMap<number, Hole>
}

/** Throws FormatError. */
export function decodeLeaves(bytes: Uint8Array, max: number): LeavesWithHoles {
  const leaves: Uint8Array[] = []
  const holes = new Map<number, Hole>()
  const reader = new Reader(bytes)
  while (!reader.isAtEnd) {
    if (leaves.length === max) throw new FormatError('too-large', `The block has more than ${max} leaves.`)
    const leaf = reader.bytes(reader.u16())
    if (leaf.length === 0) holes.set(leaves.length, readHole(reader))
    leaves.push(leaf)
  }
  return { leaves, holes }
}

/** Where each leaf or hole ends. `leaves` must be what `decodeLeaves` has returned for these very bytes. */
export function leafEnds(bytes: Uint8Array, leaves: readonly Uint8Array[]): number[] {
  return leaves.map((_, place) => {
    const next = leaves[place + 1]
    // The length of the next leaf comes before it.
    return next ? next.byteOffset - bytes.byteOffset - 2 : bytes.length
  })
}

/** The RFC 6962 leaf hash of each leaf. */
export function* leafHashesOf({ leaves, holes }: LeavesWithHoles): Generator<Uint8Array> {
  for (const [place, leaf] of leaves.entries()) yield holes.get(place)?.hash ?? leafHash(leaf)
}

export function encodeLeaves({ leaves, holes }: LeavesWithHoles): Uint8Array {
  const writer = new Writer()
  for (const [place, leaf] of leaves.entries()) {
    const hole = holes.get(place)
    writer.u16(leaf.length).bytes(leaf)
    if (!hole) continue
    writer.bytes(hole.hash).u53(hole.prunedAt).u53(hole.decision).u16(hole.names.length)
    for (const name of hole.names) writer.bytes(name)
  }
  return writer.finish()
}

function readHole(reader: Reader): Hole {
  return {
    hash: reader.bytes(HASH_BYTES),
    prunedAt: reader.u53(),
    decision: reader.u53(),
    names: Array.from({ length: reader.count(BATCH_EVENTS_MAX) }, () => reader.bytes(HASH_BYTES)),
  }
}
