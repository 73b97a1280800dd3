/** The applied blocks, the tree over their leaves, and the memberships that they define. */
import { fromU64, toHex } from '../../../src/bytes.ts'
import { invariant } from '../../../src/errors.ts'
import type { ChainState } from '../../../src/ledger/chain.ts'
import { decodeEntry, type Entry, prunedEntry } from '../../../src/ledger/entry.ts'
import type { Genesis } from '../../../src/ledger/genesis.ts'
import { decodeLeaves, type Hole, type LeavesWithHoles } from '../../../src/ledger/hole.ts'
import { BLOCK_BYTES_MAX, BLOCK_ENTRIES_MAX, HASH_BYTES } from '../../../src/limits.ts'
import { leafHash } from '../../../src/merkle/hash.ts'
import { BoundedMap } from '../../platform/bounded-map.ts'
import { SerialQueue } from '../../platform/serial-queue.ts'
import { corruption, type StoreError } from '../base/store-error.ts'
import { type AppliedBlock, derivedWrites, factsOf } from '../index/derived.ts'
import { type BlockFacts, decodeFacts } from '../records/block-facts.ts'
import { CHANGES, factsKey, firstIndexKey, META } from '../records/keys.ts'
import type { KvWrite } from '../records/kv.ts'
import { MemberHistory } from '../records/member-history.ts'
import * as meta from '../records/meta.ts'
import { TreeStore } from '../records/tree-store.ts'
import type { Batch, Parts } from './parts.ts'

const RECENT_BLOCKS_MAX = 8
/** Room for the two largest blocks that one call of `leaves` may begin and end in. */
const RECENT_BYTES_MAX = 2 * BLOCK_BYTES_MAX
/** Certificates and cosignatures are about these blocks, and each node asks for them many times. */
const NEWEST_FACTS_MAX = 64
const FOUND_FACTS_MAX = 8
/** Leaves that are remembered to have been read alone. */
const PIECES_MAX = 64

interface RecentBlock extends LeavesWithHoles {
  readonly facts: BlockFacts
  readonly bytes: number
}

/** What a block has at one place. The leaf of a tombstone is empty. */
interface LeafOrTombstone {
  readonly leaf: Uint8Array
  readonly hole: Hole | undefined
}

/** The bytes of a leaf, and its block. Those of a pruned entry are empty. */
interface PlacedLeaf {
  readonly leaf: Uint8Array
  readonly facts: BlockFacts
}

export class AppliedChain {
  readonly genesis: Genesis
  readonly tree: TreeStore
  readonly #parts: Parts
  #members: MemberHistory
  #tip: BlockFacts = NO_BLOCK
  #prunedTo = 0
  /** Facts of the blocks that were applied last, in their order. */
  #newest: readonly BlockFacts[] = []
  /** Facts that were searched for lately. A proof needs those of its block three times. */
  #found: readonly BlockFacts[] = []
  /** Recently read blocks by height: callers often ask for neighbours. */
  readonly #recent = new Map<number, RecentBlock>()
  /** The height for each index whose leaf was read alone lately. A caller that asks for the next one will want all. */
  readonly #pieces = new BoundedMap<number, number>(PIECES_MAX)
  /** Counts blocks that were written again. What was read before such a write may have pruned content. */
  #rewrites = 0
  readonly #rewriters = new SerialQueue()

  /** An empty chain. `reload` makes it the one on disk. */
  constructor(parts: Parts, genesis: Genesis) {
    this.#parts = parts
    this.genesis = genesis
    this.tree = new TreeStore(parts.records)
    this.#members = new MemberHistory(genesis.membership)
  }

  /** Takes the state from the disk: at the start, and after a failed write, which may have reached the disk or not. */
  async reload(): Promise<void> {
    this.#tip = await this.#readFacts(meta.readApplied(await this.#parts.records.get(META.applied)))
    this.notePruned(meta.readPruned(await this.#parts.records.get(META.pruned)))
    await this.tree.reload(this.#tip.size)
    this.#rewrites++
    this.#recent.clear()
    this.#newest = []
    this.#found = []
    const members = new MemberHistory(this.genesis.membership)
    for await (const [, value] of this.#parts.records.range(CHANGES)) {
      const index = fromU64(value)
      const leaf = await this.leaf(index)
      const facts = await this.factsOfLeaf(index)
      const change = leaf && decodeEntry(leaf).change
      if (!change || !facts)
        throw corruption('A change of membership is not where the store says.', { index })
      members.add(change, facts.size)
    }
    this.#members = members
  }

  /** The newest applied block. */
  get tip(): BlockFacts {
    return this.#tip
  }

  /** The chain after the newest applied block. */
  get state(): ChainState {
    const { height, term, hash, size, time } = this.#tip
    const { parameters } = this.genesis
    return { parameters, membership: this.members.newest, height, term, hash, size, time }
  }

  /** The memberships up to the applied tip. */
  get members(): MemberHistory {
    return this.#members
  }

  /**
   * Applies the next blocks: their facts, indexes and tiles, and the new height, in one atomic batch that is on disk
   * when the promise resolves.
   * @param more writes that must be in the same batch
   * @param promises whether the batch also has the promise to cosign the new tree (`Promises.setCosigned`)
   */
  async apply(
    blocks: readonly AppliedBlock[],
    more: Pick<Batch, 'records' | 'blocks'> = {},
    promises = false,
  ): Promise<void> {
    const [batch, index]: [KvWrite[], KvWrite[]] = [[...(more.records ?? [])], []]
    let pruned: number | undefined
    const tree = this.tree.append(
      blocks.flatMap(({ block }) => block.leafHashes),
      blocks.map(({ block }) => block.seal.firstIndex + block.leaves.length),
    )
    let tip = this.#tip
    const facts: BlockFacts[] = []
    for (const [i, applied] of blocks.entries()) {
      const { height, firstIndex } = applied.block.seal
      invariant(height === tip.height + 1 && firstIndex === tip.size, 'Blocks are applied in order.', {
        height,
      })
      tip = factsOf(applied.block, tree.roots[i]!)
      facts.push(tip)
      const derived = derivedWrites(applied, tip)
      batch.push(...derived.records)
      index.push(...derived.index)
      if (applied.block.holes) pruned = this.notePruned(tip.size)
    }
    if (promises) batch.push(meta.cosignedWrite(tip))
    batch.push(...tree.writes)
    await this.#parts.write({ ...more, records: batch, index, pruned, applied: tip.height }, true)
    tree.adopt()
    this.#tip = tip
    this.#newest = [...this.#newest, ...facts].slice(-NEWEST_FACTS_MAX)
    for (const { block, entries } of blocks) {
      const change = entries.find((entry) => entry.change)?.change
      if (change) this.members.add(change, block.seal.firstIndex + block.leaves.length)
    }
  }

  /** The applied block at `height`. */
  async facts(height: number): Promise<BlockFacts | undefined> {
    if (height < 0 || height > this.#tip.height) return undefined
    return this.#newest.find((facts) => facts.height === height) ?? this.#readFacts(height)
  }

  /** The applied block that ends with tree size `size`, if a block ends there. */
  async factsAtSize(size: number): Promise<BlockFacts | undefined> {
    if (size === this.#tip.size) return this.#tip
    const facts = size > 0 ? await this.factsOfLeaf(size - 1) : undefined
    return facts?.size === size ? facts : undefined
  }

  /** The applied block that holds leaf `index`. */
  async factsOfLeaf(index: number): Promise<BlockFacts | undefined> {
    if (index >= this.#tip.size) return undefined
    const holds = ({ firstIndex, size }: BlockFacts) => index >= firstIndex && index < size
    const known =
      this.#newest.findLast(holds) ??
      [...this.#recent.values()].find(({ facts }) => holds(facts))?.facts ??
      this.#found.find(holds)
    if (known) return known
    const range = { from: firstIndexKey(0), to: firstIndexKey(index + 1), reverse: true, limit: 1 }
    for await (const [, height] of this.#parts.records.range(range)) {
      const facts = await this.#readFacts(fromU64(height))
      if (index >= facts.size) break
      this.#found = [facts, ...this.#found].slice(0, FOUND_FACTS_MAX)
      return facts
    }
    throw corruption('The index record for the block of a leaf is missing.', { index })
  }

  /** Bytes of the applied block at `height`. */
  async blockBytes(height: number): Promise<Uint8Array | undefined> {
    const facts = await this.facts(height)
    if (!facts) return undefined
    const bytes = await this.#parts.blocks.get(height)
    if (!bytes) throw corruption('An applied block is missing.', { height })
    leavesOf(bytes, facts) // throws if it is another block
    return bytes
  }

  /** Bytes of an applied leaf. They are empty if the entry was pruned. */
  async leaf(index: number): Promise<Uint8Array | undefined> {
    return (await this.#at(index))?.leaf
  }

  /** What is left of an applied entry if it was pruned. */
  async tombstone(index: number): Promise<Hole | undefined> {
    return (await this.#at(index))?.hole
  }

  /** The entry at an index that another record of the store names. Throws StoreError if it is not there. */
  async entry(index: number): Promise<Entry> {
    const found = await this.#at(index)
    if (!found) throw corruption('An entry is not where the store says.', { index })
    return found.hole ? prunedEntry(found.hole) : decodeEntry(found.leaf)
  }

  /** The number of leaves up to the end of the newest block from which entries were pruned; 0 if there is none. */
  get prunedTo(): number {
    return this.#prunedTo
  }

  /** Notes that the block which ends at `size` has tombstones. Returns the `pruned` of its batch. */
  notePruned(size: number): number {
    // Before the write, since a block may be pruned while others are applied.
    this.#prunedTo = Math.max(this.#prunedTo, size)
    return this.#prunedTo
  }

  /** Runs work that reads an applied block and writes it or its records again. Such work takes turns. */
  rewriting<T>(work: () => Promise<T>): Promise<T> {
    return this.#rewriters.run(work)
  }

  /** Call this after the block at `height` was written again. */
  rewritten(height: number): void {
    this.#rewrites++
    this.#recent.delete(height)
  }

  /** Of a block that is in a file, this reads only the one leaf, unless the leaf before it was just read. */
  async #at(index: number): Promise<LeafOrTombstone | undefined> {
    const facts = await this.factsOfLeaf(index)
    if (!facts) return undefined
    const { height, firstIndex } = facts
    const place = index - firstIndex
    const recent = this.#recent.get(height)
    if (recent) return pick(recent, place)
    const { blocks } = this.#parts
    const rewrites = this.#rewrites
    const isAlone = this.#pieces.get(index - 1) !== height
    const found = await (isAlone ? blocks.piece(height, place) : blocks.get(height))
    if (!found) throw corruption('An applied block is missing.', { height })
    if (found instanceof Uint8Array) {
      const block = recentBlock(found, facts)
      if (rewrites === this.#rewrites) this.#remember(block)
      return pick(block, place)
    }
    this.#pieces.set(index, height)
    if (toHex(found.blockHash) !== facts.hash) throw otherBlock(height)
    return pick(decodeLeaves(found.bytes, 1), 0)
  }

  /**
   * The applied leaves from `first` to `last`, each with the facts of its block. Reads all of the blocks at once.
   * @param onRead is told the size of each block that had to be read from the disk
   */
  async leaves(first: number, last: number, onRead: (bytes: number) => void): Promise<PlacedLeaf[]> {
    const [from, to] = await Promise.all([this.factsOfLeaf(first), this.factsOfLeaf(last)])
    invariant(from && to, 'Only applied leaves can be read.', { first, last })
    const heights = Array.from({ length: to.height - from.height + 1 }, (_, i) => from.height + i)
    const rewrites = this.#rewrites
    const known = new Map(heights.map((height) => [height, this.#recent.get(height)]))
    const missing = heights.filter((height) => !known.get(height))
    const [facts, blocks] = await Promise.all([
      this.#parts.records.getMany(missing.map(factsKey)),
      this.#parts.blocks.getMany(missing),
    ])
    for (const [i, height] of missing.entries()) {
      const [fact, block] = [facts[i], blocks[i]]
      if (!fact || !block) throw corruption('An applied block is missing.', { height })
      onRead(block.length)
      known.set(height, recentBlock(block, decodeFacts(height, fact)))
    }
    // The next call often begins in the block where this one ended.
    if (rewrites === this.#rewrites)
      for (const height of [from.height, to.height]) this.#remember(known.get(height)!)
    return heights.flatMap((height) => {
      const { leaves, facts } = known.get(height)!
      const wanted = leaves.slice(Math.max(0, first - facts.firstIndex), last + 1 - facts.firstIndex)
      return wanted.map((leaf) => ({ leaf, facts }))
    })
  }

  #remember(block: RecentBlock): void {
    this.#recent.delete(block.facts.height)
    this.#recent.set(block.facts.height, block)
    let bytes = [...this.#recent.values()].reduce((sum, each) => sum + each.bytes, 0)
    for (const [height, oldest] of this.#recent) {
      if (this.#recent.size <= RECENT_BLOCKS_MAX && bytes <= RECENT_BYTES_MAX) break
      this.#recent.delete(height)
      bytes -= oldest.bytes
    }
  }

  async #readFacts(height: number): Promise<BlockFacts> {
    const bytes = await this.#parts.records.get(factsKey(height))
    if (bytes === undefined) throw corruption('The facts of an applied block are missing.', { height })
    return decodeFacts(height, bytes)
  }
}

const NO_BLOCK: BlockFacts = {
  height: -1,
  term: 0,
  hash: '',
  firstIndex: 0,
  size: 0,
  root: new Uint8Array(HASH_BYTES),
  time: 0,
}

/**
 * The leaves of a block. Throws StoreError `store-damaged` if it is not the block that `facts` name. Only the seal is
 * hashed: the checksum covers the other leaves.
 */
function leavesOf(bytes: Uint8Array, { height, hash }: BlockFacts): LeavesWithHoles {
  const found = decodeLeaves(bytes, BLOCK_ENTRIES_MAX + 1)
  const seal = found.leaves.at(-1)
  if (!seal || toHex(leafHash(seal)) !== hash) throw otherBlock(height)
  return found
}

function recentBlock(bytes: Uint8Array, facts: BlockFacts): RecentBlock {
  return { facts, bytes: bytes.length, ...leavesOf(bytes, facts) }
}

function pick({ leaves, holes }: LeavesWithHoles, place: number): LeafOrTombstone {
  return { leaf: leaves[place]!, hole: holes.get(place) }
}

function otherBlock(height: number): StoreError {
  return corruption('A block is not the one that was applied at its height.', { height })
}
