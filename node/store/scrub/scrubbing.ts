/** What the scrubber of a running node needs of its store: checks, the repair of a block, and its cursor. */
import { fromU64, u64 } from '../../../src/bytes.ts'
import type { Block } from '../../../src/ledger/block.ts'
import type { Paced } from '../../platform/paced.ts'
import { decodePaced, unlessCorrupt } from '../base/paced-reads.ts'
import type { AppliedChain } from '../chain/applied-chain.ts'
import { cursorKey } from '../records/keys.ts'
import { ScrubPass } from './scrub-pass.ts'
import { hasOwnTombstones, type ScrubbedParts } from './tombstone-check.ts'

const CURSOR = cursorKey('store', 'scrub')

export class Scrubbing {
  readonly #parts: ScrubbedParts
  readonly #chain: AppliedChain

  constructor(parts: ScrubbedParts, chain: AppliedChain) {
    this.#parts = parts
    this.#chain = chain
  }

  pass(paced: Paced): ScrubPass {
    return new ScrubPass(this.#parts, this.#chain, paced)
  }

  /** Verifies the index files and LevelDB's files. Throws StoreError `store-damaged`. */
  async verifyFiles(paced: Paced): Promise<void> {
    for (const files of [this.#parts.index.files?.verify(), this.#parts.records.verifyFiles?.()]) {
      const steps = files?.[Symbol.asyncIterator]()
      while (steps && !(await paced(() => steps.next())).done) {}
    }
  }

  /** Whether a block was applied at `height`, and its local copy is corrupt or missing now. */
  async isLost(height: number, paced: Paced): Promise<boolean> {
    const facts = await this.#chain.facts(height)
    if (!facts || (await this.#parts.blocks.archive?.isRemote(height))) return false
    const bytes = await unlessCorrupt(this.#parts.blocks.get(height))
    return !bytes || (await decodePaced(bytes, paced))?.id !== facts.hash
  }

  /** The archive's copy of a block that should also be local. Undefined if there is none, or it cannot be read now. */
  async archivedCopy(height: number): Promise<Uint8Array | undefined> {
    const { archive } = this.#parts.blocks
    if (!archive || height >= archive.state.next || (await archive.isRemote(height))) return undefined
    return archive.block(height).catch(() => undefined)
  }

  /**
   * Replaces a corrupt or missing block by a copy from an untrusted source. Returns false, and changes nothing, unless it
   * is the block that was applied at `height`, with the same entries pruned, each by a retention policy that allows it.
   * @param isConfirmed whether an honest node has the same names in these tombstones. It counts if the index is unreadable.
   */
  async restore(height: number, block: Block, nowMs: number, isConfirmed = false): Promise<boolean> {
    if (block.id !== (await this.#chain.facts(height))?.hash) return false
    return this.#chain.rewriting(async () => {
      if (!(await hasOwnTombstones(this.#parts, this.#chain, block, nowMs, isConfirmed))) return false
      await this.#parts.write({ blocks: [{ height, bytes: block.bytes }] }, true)
      this.#chain.rewritten(height)
      return true
    })
  }

  /** The height at which an interrupted pass continues. */
  async cursor(): Promise<number> {
    const stored = await unlessCorrupt(this.#parts.records.get(CURSOR))
    return stored ? fromU64(stored) : 0
  }

  async setCursor(height: number): Promise<void> {
    await this.#parts.records.write([{ key: CURSOR, ...(height > 0 && { value: u64(height) }) }], false)
  }
}
