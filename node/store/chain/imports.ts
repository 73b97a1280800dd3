/** Writes blocks that a node has taken from an archive, and remembers which of them have unverified signatures. */
import { fromU64, u64, utf8 } from '../../../src/bytes.ts'
import type { AppliedBlock } from '../index/derived.ts'
import type { Certified } from '../records/certificates.ts'
import { certificateKey, cursorKey, META } from '../records/keys.ts'
import type { Kv, KvWrite } from '../records/kv.ts'
import * as meta from '../records/meta.ts'
import type { AppliedChain } from './applied-chain.ts'
import { logWrites } from './raft-log.ts'

/** Heights. They are cursors, so every release keeps them, also in a repair. */
const IMPORTED = cursorKey('store', 'imported')
const VERIFIED = cursorKey('store', 'verified')
const INVALID = cursorKey('store', 'invalid')

export interface ImportState {
  /** The last block that came from an archive; 0 if none did. */
  readonly imported: number
  /** The signatures of the blocks up to this one are verified. */
  readonly verified: number
  /** A block that has failed that verification. */
  readonly invalid: number | undefined
}

export class Imports {
  readonly #kv: Kv
  readonly #chain: Pick<AppliedChain, 'apply'>

  constructor(kv: Kv, chain: Pick<AppliedChain, 'apply'>) {
    this.#kv = kv
    this.#chain = chain
  }

  async state(): Promise<ImportState> {
    const stored = await this.#kv.getMany([IMPORTED, VERIFIED, INVALID])
    const [imported = 0, verified = 0, invalid] = stored.map((bytes) => bytes && fromU64(bytes))
    return { imported, verified, invalid }
  }

  /** Whether the log has no block but genesis and those of an archive, so that an import replaces none. */
  async isOpen(): Promise<boolean> {
    return meta.readLogEnd(await this.#kv.get(META.logEnd)) === (await this.state()).imported
  }

  /**
   * Applies the next blocks, which a certificate must cover, in one atomic batch.
   * @param certificates of trees that end with one of these blocks, ascending
   */
  async install(blocks: readonly AppliedBlock[], certificates: readonly Certified[]): Promise<void> {
    const { height, term } = blocks.at(-1)!.block.seal
    const log = logWrites(blocks.map(({ block }) => block))
    const writes: KvWrite[] = [
      ...log.records,
      { key: IMPORTED, value: u64(height) },
      ...certificates.map(({ size, note }) => ({ key: certificateKey(size), value: utf8(note) })),
      ...certificates.slice(-1).map(({ note }) => ({ key: META.certificate, value: utf8(note) })),
    ]
    // Raft's term is never below that of a block in its log. A vote in this term or a later one must stay.
    const hardState = meta.readHardState(await this.#kv.get(META.hardState))
    if (hardState.term < term) writes.push(meta.hardStateWrite({ term, vote: undefined, abstains: true }))
    await this.#chain.apply(blocks, { ...log, records: writes })
  }

  /** Not synced: after a crash, some blocks are verified again. */
  setVerified(height: number): Promise<void> {
    return this.#kv.write([{ key: VERIFIED, value: u64(height) }], false)
  }

  setInvalid(height: number): Promise<void> {
    return this.#kv.write([{ key: INVALID, value: u64(height) }], true)
  }
}
