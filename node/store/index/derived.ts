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
  isLookupKey,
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
  readonly derived?: readonly KvWrite[]
}

const ATTRIBUTES = Object.keys(INDEXED) as IndexedAttribute[]

/** The facts of `block` when the tree has `root` after it. */
export function factsOf(block: Block, root: Uint8Array): BlockFacts {
  const { height, term, firstIndex, time } = block.seal
  return { height, term, hash: block.id, firstIndex, size: firstIndex + block.leaves.length, root, time }
}

/** All records of a block except the tiles: facts, first index, leaf hashes, events, changes, attributes, values. */
export function derivedWrites(applied: AppliedBlock, facts: BlockFacts): KvWrite[] {
  const { height, firstIndex } = facts
  return [
    { key: factsKey(height), value: encodeFacts(facts) },
    { key: firstIndexKey(firstIndex), value: u64(height) },
    ...leafWrites(applied),
  ]
}

/** The records of a block in the large indexes. */
export function lookupWrites(applied: AppliedBlock): KvWrite[] {
  return leafWrites(applied).filter(({ key }) => isLookupKey(key))
}

export function leafWrites({ block, entries, derived }: AppliedBlock): readonly KvWrite[] {
  if (derived) return derived
  const { firstIndex } = block.seal
  const writes: KvWrite[] = []
  for (const [i, hash] of block.leafHashes.entries()) {
    writes.push({ key: leafKey(hash), value: u64(firstIndex + i) })
  }
  for (const [i, entry] of entries.entries()) {
    const index = u64(firstIndex + i)
    for (const hash of uniqueHashes(entry).slice(1)) writes.push({ key: leafKey(hash), value: index })
    for (const name of entry.names) writes.push({ key: eventKey(name), value: index })
    for (const hash of entry.hole?.names ?? []) writes.push({ key: eventHashKey(hash), value: index })
    if (entry.change) writes.push({ key: changeKey(entry.change.sequence), value: index })
  }
  return [...writes, ...attributeWrites(entries, firstIndex)]
}

/** The records by which entries are found by their attributes. Those of a pruned entry have gone with its content. */
export function attributeWrites(entries: readonly Entry[], firstIndex: number): KvWrite[] {
  return ATTRIBUTES.flatMap((attribute) => indexWrites(attribute, entries, firstIndex))
}

/** One record for each value that entries of the block have, and one in the list of values. */
function indexWrites(attribute: IndexedAttribute, entries: readonly Entry[], firstIndex: number): KvWrite[] {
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
  const writes: KvWrite[] = []
  for (const [value, offsets] of offsetsByValue) {
    writes.push({ key: indexKey(attribute, value, firstIndex), value: encodeOffsets(offsets) })
    if (listed) writes.push({ key: valueKey(listed, value), value: u64(firstIndex) })
  }
  return writes
}
