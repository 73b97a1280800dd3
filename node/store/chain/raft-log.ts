/**
 * Raft's log on disk: the blocks, with the term, vote and lock that Raft writes together with them. A block is stored
 * once; applying it (applied-chain.ts) adds the records that make it findable and provable.
 */
import type { Write } from '../../../consensus/driver.ts'
import type { Certified, HardState, Block as RaftBlock } from '../../../consensus/types.ts'
import { toHex } from '../../../src/bytes.ts'
import { errorCode, invariant } from '../../../src/errors.ts'
import { type Block, decodeBlock } from '../../../src/ledger/block.ts'
import { corruption } from '../base/store-error.ts'
import type { BlockWrite } from '../blocks/blocks.ts'
import { META } from '../records/keys.ts'
import type { KvWrite } from '../records/kv.ts'
import * as meta from '../records/meta.ts'
import type { AppliedChain } from './applied-chain.ts'
import type { Parts } from './parts.ts'

export class RaftLog {
  readonly #parts: Parts
  readonly #chain: Pick<AppliedChain, 'tip'>

  constructor(parts: Parts, chain: Pick<AppliedChain, 'tip'>) {
    this.#parts = parts
    this.#chain = chain
  }

  async hardState(): Promise<HardState> {
    return meta.readHardState(await this.#parts.records.get(META.hardState))
  }

  /** The highest certified block of the log, on which this node is locked, and its proof. */
  async certified(): Promise<Certified> {
    return meta.readCertified(await this.#parts.records.get(META.certified))
  }

  /**
   * Raft's `persist`: one atomic batch, on disk when the promise resolves.
   * @param logEndBefore height of the last block in the log before this write
   */
  async persist({ hardState, truncateFrom, blocks, certified }: Write, logEndBefore: number): Promise<void> {
    const batch: KvWrite[] = []
    if (hardState) batch.push(meta.hardStateWrite(hardState))
    if (certified) batch.push(meta.certifiedWrite(certified))
    const written: BlockWrite[] = []
    if (truncateFrom !== undefined) {
      invariant(truncateFrom > this.#chain.tip.height, 'A committed block would be truncated.', {
        truncateFrom,
      })
      for (let height = truncateFrom; height <= logEndBefore; height++) written.push({ height })
    }
    for (const { height, body } of blocks) written.push({ height, bytes: body })
    const logEnd = blocks.at(-1)?.height ?? (truncateFrom === undefined ? undefined : truncateFrom - 1)
    if (logEnd !== undefined) batch.push(meta.logEndWrite(logEnd))
    if (batch.length > 0) await this.#parts.write({ records: batch, blocks: written }, true)
  }

  /** Writes Raft's state from another source than Raft, such as a repair. The log must end with the applied chain. */
  async put(write: Partial<Write>): Promise<void> {
    await this.persist({ ...NOTHING, ...write }, this.#chain.tip.height)
  }

  /**
   * Makes the lock inherited, unless a quorum has acknowledged its block. A store from a backup is locked by a certificate
   * of the ledger, and its node would refuse every candidate with a longer log of plain Raft.
   */
  async inherit(): Promise<void> {
    const { block, proof } = await this.certified()
    if (proof.kind !== 'acknowledgements')
      await this.put({ certified: { block, proof: { kind: 'inherited' } } })
  }

  /**
   * The blocks from `height` to the end of the log. They begin later if an applied block before the last one is archived or
   * lost. Throws StoreError `store-damaged` if another one is missing.
   * @param bytesMax leaves out older applied blocks once the newer ones have more bytes; never the last applied one
   */
  async blocksFrom(height: number, bytesMax = Number.POSITIVE_INFINITY): Promise<Block[]> {
    const blocks: Block[] = []
    let next = meta.readLogEnd(await this.#parts.records.get(META.logEnd))
    let bytes = 0
    const isOptional = () => next < this.#chain.tip.height
    try {
      while (next >= height) {
        const body = await this.#parts.blocks.local(next)
        const block = body && decodeBlock(body, true)
        if (block?.seal.height !== next) break
        blocks.unshift(block)
        bytes += block.bytes.length
        if (bytes > bytesMax && next <= this.#chain.tip.height) return blocks
        next--
      }
    } catch (error) {
      if (errorCode(error) !== 'store-damaged' || !isOptional()) throw error
    }
    if (next >= height && !isOptional()) throw corruption('A block of the log is missing.', { height: next })
    return blocks
  }
}

const NOTHING: Write = { hardState: undefined, truncateFrom: undefined, blocks: [], certified: undefined }

/** The writes that put `blocks`, one at least, at the end of the log. */
export function logWrites(blocks: readonly Block[]): { records: KvWrite[]; blocks: BlockWrite[] } {
  const records = [meta.logEndWrite(blocks.at(-1)!.seal.height)]
  return { records, blocks: blocks.map(({ seal, bytes }) => ({ height: seal.height, bytes })) }
}

/** The block in Raft's terms. */
export function toRaftBlock(block: Block): RaftBlock {
  const { height, term, previous, proposer } = block.seal
  const proposal = { by: proposer, seal: block.leaves.at(-1)! }
  return { height, term, hash: block.id, prev: toHex(previous), body: block.bytes, proposal }
}
