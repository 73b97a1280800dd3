/** What the scrubber of a running node needs of its store: checks, the repair of a block, and its cursor. */
import { fromU64, u64 } from '../../../src/bytes.ts'
import type { Paced } from '../../platform/paced.ts'
import { decodePaced, unlessCorrupt } from '../base/paced-reads.ts'
import type { Archive } from '../blocks/archive/archive.ts'
import type { AppliedChain } from '../chain/applied-chain.ts'
import { blockKey, cursorKey } from '../records/keys.ts'
import type { Kv } from '../records/kv.ts'
import { ScrubPass } from './scrub-pass.ts'
import { TombstoneCheck } from './tombstone-check.ts'

const CURSOR = cursorKey('store', 'scrub')

export class Scrubbing {
  readonly #kv: Kv
  readonly #chain: AppliedChain
  readonly #archive: Archive | undefined

  /** @param kv must not report corruption to the scrubber, which would then hear of its own reads */
  constructor(kv: Kv, chain: AppliedChain, archive?: Archive) {
    this.#archive = archive
    this.#kv = kv
    this.#chain = chain
  }

  pass(paced: Paced): ScrubPass {
    return new ScrubPass(this.#kv, this.#chain, paced, this.#archive)
  }

  /** Verifies LevelDB's files. Throws StoreError `store-damaged`. */
  async verifyFiles(paced: Paced): Promise<void> {
    const steps = this.#kv.verifyFiles?.()[Symbol.asyncIterator]()
    while (steps && !(await paced(() => steps.next())).done) {}
  }

  /** Whether a block was applied at `height`, and its local copy is corrupt or missing now. */
  async isLost(height: number, paced: Paced): Promise<boolean> {
    const facts = await this.#chain.facts(height)
    if (!facts || (await this.#archive?.isRemote(height))) return false
    const bytes = await unlessCorrupt(this.#kv.get(blockKey(height)))
    return !bytes || (await decodePaced(bytes, paced))?.id !== facts.hash
  }

  /** The archive's copy of a block that should also be local. Undefined if there is none, or it cannot be read now. */
  async archivedCopy(height: number): Promise<Uint8Array | undefined> {
    const archive = this.#archive
    if (!archive || height >= archive.state.next || (await archive.isRemote(height))) return undefined
    return archive.block(height).catch(() => undefined)
  }

  /**
   * Replaces a corrupt or missing block by `bytes` from an untrusted source. Returns false, and changes nothing, unless they
   * are the block that was applied at `height`, with the same entries pruned, each by a retention policy that allows it.
   */
  async restore(height: number, bytes: Uint8Array, paced: Paced, nowMs: number): Promise<boolean> {
    const [block, facts] = [await decodePaced(bytes, paced), await this.#chain.facts(height)]
    if (!block || block.id !== facts?.hash) return false
    return this.#chain.rewriting(async () => {
      if (!(await new TombstoneCheck(this.#kv, this.#chain, this.#archive).accepts(block, nowMs)))
        return false
      await this.#kv.write([{ key: blockKey(height), value: bytes }], true)
      this.#chain.rewritten(height)
      return true
    })
  }

  /** The height at which an interrupted pass continues. */
  async cursor(): Promise<number> {
    const stored = await unlessCorrupt(this.#kv.get(CURSOR))
    return stored ? fromU64(stored) : 0
  }

  async setCursor(height: number): Promise<void> {
    await this.#kv.write([height === 0 ? { key: CURSOR } : { key: CURSOR, value: u64(height) }], false)
  }
}
