/** Pending entries on their way to other nodes. A group is never split between frames. */
import type { Entry } from '../../../src/ledger/entry.ts'
import { leavesOf } from '../../../src/ledger/group.ts'
import { encodeEntryBundle } from '../../../src/merkle/tiles.ts'

const FRAME_BYTES_MAX = 1_048_576
/** So many event leaves cost a node about as much as one entry with its signature. */
const LEAVES_PER_ENTRY = 4

/** For how many entries a group of so many leaves counts in the limits of work. */
export function weightOf(leaves: number): number {
  return Math.ceil(leaves / LEAVES_PER_ENTRY)
}

/** Entry bundles with the leaves of all `entries`, in order. */
export function entryFrames(entries: readonly Entry[]): Uint8Array[] {
  const frames: Uint8Array[][] = []
  let room = 0
  for (const entry of entries) {
    if (entry.bytes.length > room) {
      frames.push([])
      room = FRAME_BYTES_MAX
    }
    for (const { bytes } of leavesOf(entry)) frames.at(-1)!.push(bytes)
    room -= entry.bytes.length
  }
  return frames.map((leaves) => encodeEntryBundle(leaves))
}
