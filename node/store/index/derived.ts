/**
 * The records by which an applied block and its entries are found. They all follow from the block, so fsck can check
 * them, and a repair can write them again.
 */
import { u64 } from '../../../src/bytes.ts'
import type { Block } from '../../../src/ledger/block.ts'
import { type Entry, uniqueHashes } from '../../../src/ledger/entry.ts'
import { type BlockFacts, encodeFacts } from '../records/block-facts.ts'
import {
  changeKey,
  eventHashKey,
  eventKey,
  factsKey,
  firstIndexKey,
  INDEXED,
  type IndexedAttribute,
  indexKey,
  LISTED,
  leafKey,
  valueKey,
} from '../records/keys.ts'
import type { KvWrite } from '../records/kv.ts'
import { encodeOffsets } from './index-record.ts'

/** A block with its decoded entries. Genesis has none: its leaves are not in the indexes. */
export interface AppliedBlock {
  readonly block: Block
  readonly entries: readonly Entry[]
  /** In place of the entries: their `leafWrites`, as another thread has derived them. */
  readonly derived?: Derived
}

/** What follows from blocks, by the part that keeps it. */
export interface Derived {
  readonly records: KvWrite[]
  readonly index: KvWrite[]
}

const ATTRIBUTES = Object.keys(INDEXED) as IndexedAttribute[]

/** The facts of `block` when the tree has `root` after it. */
export function factsOf(block: Block, root: Uint8Array): BlockFacts {
  const { height, term, firstIndex, time } = block.seal
  return { height, term, hash: block.id, firstIndex, size: firstIndex + block.leaves.length, root, time }
}

/** All records of a block except the tiles: facts, first index, leaf hashes, events, changes, attributes, values. */
export function derivedWrites(applied: AppliedBlock, facts: BlockFacts): Derived {
  const { height, firstIndex } = facts
  const { records, index } = leafWrites(applied)
  const own = [
    { key: factsKey(height), value: encodeFacts(facts) },
    { key: firstIndexKey(firstIndex), value: u64(height) },
  ]
  return { records: [...own, ...records], index }
}

export function leafWrites({ block, entries, derived }: AppliedBlock): Derived {
  if (derived) return derived
  const { firstIndex } = block.seal
  const { records, index } = attributeWrites(entries, firstIndex)
  for (const [i, hash] of block.leafHashes.entries())
    index.push({ key: leafKey(hash), value: u64(firstIndex + i) })
  for (const [i, entry] of entries.entries()) {
    const value = u64(firstIndex + i)
    for (const hash of uniqueHashes(entry).slice(1)) index.push({ key: leafKey(hash), value })
    for (const name of entry.names) index.push({ key: eventKey(name), value })
    for (const hash of entry.hole?.names ?? []) index.push({ key: eventHashKey(hash), value })
    if (entry.change) records.push({ key: changeKey(entry.change.sequence), value })
  }
  return { records, index }
}

/** The records by which entries are found by their attributes. Those of a pruned entry have gone with its content. */
export function attributeWrites(entries: readonly Entry[], firstIndex: number): Derived {
  const into = { records: [], index: [] }
  for (const attribute of ATTRIBUTES) addValues(into, attribute, entries, firstIndex)
  return into
}

/** One index record for each value that entries of the block have, and one record in the list of values. */
function addValues(
  into: Derived,
  attribute: IndexedAttribute,
  entries: readonly Entry[],
  firstIndex: number,
): void {
  const offsetsByValue = new Map<string, number[]>()
  for (const [offset, { claims }] of entries.entries()) {
    for (const claim of claims) {
      const value = claim[attribute]
      const offsets = offsetsByValue.get(value)
      if (!offsets) offsetsByValue.set(value, [offset])
      // Several events of a batch may have the value: the entry is listed once.
      else if (offsets.at(-1) !== offset) offsets.push(offset)
    }
  }
  const listed = LISTED.find((each) => each === attribute)
  for (const [value, offsets] of offsetsByValue) {
    into.index.push({ key: indexKey(attribute, value, firstIndex), value: encodeOffsets(offsets) })
    if (listed) into.records.push({ key: valueKey(listed, value), value: u64(firstIndex) })
  }
}
