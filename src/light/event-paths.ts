/** What a proof set needs for its event leaves: the signature leaves of their groups, and their paths within them. */
import { FormatError } from '../errors.ts'
import { decodeEnvelope, groupPlaceOf, isEventLeaf } from '../ledger/dsse.ts'
import { groupRange } from '../ledger/group.ts'
import { splitPaths } from '../merkle/multi-proof.ts'

/** A group with events that a proof shows. All numbers are indexes in the ledger. */
export interface ShownGroup {
  readonly first: number
  readonly signature: number
  readonly events: readonly number[]
}

/** The groups of the event leaves among `leaves`, each once. Throws FormatError. */
export function groupsAmong(leaves: Iterable<readonly [number, Uint8Array]>): ShownGroup[] {
  const groups = new Map<number, ShownGroup & { readonly events: number[] }>()
  for (const [index, leaf] of leaves) {
    if (!isEventLeaf(leaf)) continue
    const range = groupRange(index, groupPlaceOf(decodeEnvelope(leaf))!)
    const group = groups.get(range.signature) ?? { ...range, events: [] }
    if (range.first < 0 || range.first !== group.first)
      throw new FormatError('bad-group', `Leaf ${index} has an impossible place in its group.`, { index })
    groups.set(range.signature, group)
    group.events.push(index)
  }
  return [...groups.values()]
}

/**
 * The path of each shown event, by its index. The group's tree is hashed once. Throws FormatError if a hash is missing.
 * @param hashes of all event leaves of the group
 */
export function eventPathsIn(
  { first, signature, events }: ShownGroup,
  hashes: readonly Uint8Array[],
): [number, Uint8Array[]][] {
  const pathOf = splitPaths(signature - first, new Map(hashes.entries()), [])
  return events.map((index) => [index, pathOf(index - first)])
}
