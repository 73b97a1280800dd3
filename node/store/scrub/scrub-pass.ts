/**
 * One pass of the scrubber over the applied chain of a running node. It checks each block against the tree, and the derived
 * records against the block, and writes again those that are missing or wrong. Signatures were verified when the block was
 * applied, and its hash covers them.
 */
import { equalBytes, fromU64 } from '../../../src/bytes.ts'
import type { Block } from '../../../src/ledger/block.ts'
import { HASH_BYTES } from '../../../src/limits.ts'
import { TILE_WIDTH } from '../../../src/merkle/tiles.ts'
import type { Paced } from '../../platform/paced.ts'
import { decodePaced, entriesPaced, unlessCorrupt } from '../base/paced-reads.ts'
import { corruption } from '../base/store-error.ts'
import type { AppliedChain } from '../chain/applied-chain.ts'
import { type Derived, derivedWrites, factsOf } from '../index/derived.ts'
import { type BlockFacts, decodeFacts } from '../records/block-facts.ts'
import { factsKey } from '../records/keys.ts'
import type { KvWrite, Reads } from '../records/kv.ts'
import { TreeStore } from '../records/tree-store.ts'
import type { ScrubbedParts } from './tombstone-check.ts'

export interface Scrubbed {
  /** False if the block is corrupt or missing. Its derived records were not checked then. */
  readonly isIntact: boolean
  /** The number of derived records that were written again. */
  readonly rebuilt: number
}

/** Reading this many takes about 2 ms. */
const RECORDS_AT_ONCE = 128
/** The first bytes of the records that name the newest block with an event, a source or a type. */
const NEWEST_WINS = [...'EV'].map((letter) => letter.charCodeAt(0))

export class ScrubPass {
  readonly #parts: ScrubbedParts
  readonly #chain: Pick<AppliedChain, 'rewriting' | 'tree'>
  readonly #paced: Paced
  /** The tree of the blocks so far. It is never written. */
  readonly #tree: TreeStore

  constructor(parts: ScrubbedParts, chain: Pick<AppliedChain, 'rewriting' | 'tree'>, paced: Paced) {
    this.#parts = parts
    this.#chain = chain
    this.#paced = paced
    this.#tree = new TreeStore(parts.records)
  }

  /**
   * Checks an applied block. Call it with ascending heights. Throws StoreError `store-damaged` for corruption that neither the
   * block nor a peer can repair.
   */
  async check(height: number): Promise<Scrubbed> {
    // Each pass would download the whole archive, which is checked at its own pace (archive-upkeep.ts).
    if (await this.#paced(() => this.#parts.blocks.archive?.isRemote(height)))
      return { isIntact: true, rebuilt: 0 }
    const stored = await unlessCorrupt(this.#parts.records.get(factsKey(height)))
    const known = stored && decodeFacts(height, stored)
    const block = await this.#read(height)
    if (!block && !known) throw corruption('A block and its facts are both corrupt or missing.', { height })
    if (!block || (known && known.hash !== block.id)) return { isIntact: false, rebuilt: 0 }
    const { firstIndex } = block.seal
    const size = firstIndex + block.leaves.length
    // After a skipped block or a restart, the stored tiles provide the tree so far.
    if (this.#tree.size !== firstIndex) await this.#tree.reload(firstIndex)
    const { writes, roots, adopt } = await this.#paced(() => this.#tree.append(block.leafHashes, [size]))
    const facts = factsOf(block, roots[0]!)
    if (!equalBytes(facts.root, known?.root ?? (await this.#chain.tree.root(size)))) {
      throw corruption('A block does not match the tree.', { height })
    }
    adopt()
    // The next block replaces a partial tile.
    const tiles = writes.filter(({ value }) => value!.length === TILE_WIDTH * HASH_BYTES)
    if (countOf(await this.#wrongRecords(block, facts, tiles)) === 0) return { isIntact: true, rebuilt: 0 }
    // The block may have been pruned meanwhile, which removes records. So look again, while no block can be rewritten.
    return this.#chain.rewriting(async () => {
      const present = await this.#read(height)
      if (!present) return { isIntact: false, rebuilt: 0 }
      const wrong = await this.#wrongRecords(present, facts, tiles)
      if (countOf(wrong) > 0) await this.#parts.write(wrong, true)
      return { isIntact: true, rebuilt: countOf(wrong) }
    })
  }

  /** Undefined unless the bytes are a block of this height whose entries match its seal. */
  async #read(height: number): Promise<Block | undefined> {
    const bytes = await unlessCorrupt(this.#parts.blocks.get(height))
    const block = bytes && (await decodePaced(bytes, this.#paced))
    return block?.seal.height === height ? block : undefined
  }

  async #wrongRecords(block: Block, facts: BlockFacts, tiles: readonly KvWrite[]): Promise<Derived> {
    const entries = await entriesPaced(block, this.#paced)
    const { records, index } = await this.#paced(() => derivedWrites({ block, entries }, facts))
    return {
      records: await this.#wrongIn(this.#parts.records, [...records, ...tiles]),
      index: await this.#wrongIn(this.#parts.index.stored, index),
    }
  }

  async #wrongIn(part: Reads, expected: readonly KvWrite[]): Promise<KvWrite[]> {
    const wrong: KvWrite[] = []
    for (let at = 0; at < expected.length; at += RECORDS_AT_ONCE) {
      const some = expected.slice(at, at + RECORDS_AT_ONCE)
      const keys = some.map(({ key }) => key)
      const found =
        (await unlessCorrupt(this.#paced(() => part.getMany(keys)))) ??
        (await Promise.all(keys.map((key) => unlessCorrupt(part.get(key)))))
      wrong.push(...some.filter((write, i) => !agrees(write, found[i])))
    }
    return wrong
  }
}

const countOf = ({ records, index }: Derived) => records.length + index.length

function agrees({ key, value }: KvWrite, stored: Uint8Array | undefined): boolean {
  if (!stored || stored.length !== value!.length) return false
  return NEWEST_WINS.includes(key[0]!) ? fromU64(stored) >= fromU64(value!) : equalBytes(stored, value!)
}
