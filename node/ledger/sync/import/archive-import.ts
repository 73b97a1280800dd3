/**
 * Copies the blocks of an untrusted archive into a store. A block is written only after a certificate has proved all of its
 * leaves, together with its index records. So the store is correct and complete up to its tip, wherever the import ends.
 * Only blocks with a membership change or a decision have their signatures verified here.
 */
import { toHex } from '../../../../src/bytes.ts'
import { ProofError, QatError, RefusedError } from '../../../../src/errors.ts'
import { type Block, decodeBlock } from '../../../../src/ledger/block.ts'
import { type ChainState, checkBlock, extend } from '../../../../src/ledger/chain.ts'
import { decodeEnvelope } from '../../../../src/ledger/dsse.ts'
import { entryAt, verifyAll } from '../../../../src/ledger/entry.ts'
import { decodeLeaves } from '../../../../src/ledger/hole.ts'
import { checkRules, RULES } from '../../../../src/ledger/rules.ts'
import { decodeSeal } from '../../../../src/ledger/seal.ts'
import { BLOCK_ENTRIES_MAX } from '../../../../src/limits.ts'
import { sleep } from '../../../platform/clock.ts'
import type { AppliedBlock, LedgerStore } from '../../../store/ledger-store.ts'
import { type Certified, leafHashesIn, recordsIn } from '../../../store/verify/api.ts'
import { certifiedHeads } from './certified-heads.ts'
import type { OpenArchive } from './open-archive.ts'
import { type PrunedBlockPorts, PrunedBlocks } from './pruned-blocks.ts'
import { governs, type SkimmedBlock } from './skim.ts'
import { skimSegments } from './skimmer.ts'
import { surveyArchive } from './survey.ts'

const DISK_CHECK_MS = 2_000

export interface ImportPorts extends PrunedBlockPorts {
  readonly store: LedgerStore
}

export class ArchiveImport {
  readonly #ports: ImportPorts
  readonly #archive: OpenArchive
  readonly #signal: AbortSignal
  readonly #heads: AsyncGenerator<Certified>
  readonly #pruned: PrunedBlocks
  /** The chain after the last block that was taken. */
  #state: ChainState
  /** The certificate that covers the next blocks. */
  #proof: Certified | undefined
  #blocks: AppliedBlock[] = []
  #certificates: Certified[] = []

  constructor(ports: ImportPorts, archive: OpenArchive, signal: AbortSignal) {
    const { store, suite } = ports
    this.#ports = ports
    this.#archive = archive
    this.#signal = signal
    this.#heads = certifiedHeads(archive.bucket.with({ signal }), archive.names, store, suite)
    this.#pruned = new PrunedBlocks(ports, () => surveyArchive(store, suite, archive, signal))
    this.#state = store.state
  }

  /** Imports up to the last certificate of the archive. Rejects if the archive or the store fails. */
  async run(): Promise<void> {
    const { address, names } = this.#archive
    for await (const [{ first, last }, skimmed] of skimSegments(address, names, this.#signal)) {
      if (skimmed.problem !== undefined) {
        const message = `The segment with blocks ${first} to ${last} is not usable: ${skimmed.problem}`
        throw new QatError('segment-corrupt', message)
      }
      for (const block of skimmed.blocks.slice(this.#state.height + 1 - first)) {
        if (!(await this.#prove())) return await this.#flush()
        await this.#take(block)
      }
      await this.#flush()
    }
  }

  /** Whether a certificate covers the next block. */
  async #prove(): Promise<boolean> {
    if (!this.#proof) this.#proof = (await this.#heads.next()).value
    return this.#proof !== undefined
  }

  async #take(skimmed: SkimmedBlock): Promise<void> {
    const before = this.#state
    checkRules(before.membership.rules, RULES)
    const applied = skimmed.records ? withRecords(skimmed) : await this.#examine(skimmed)
    this.#state = extend(before, applied.block, applied.entries)
    const proof = this.#proof!
    const isChange = this.#state.membership !== before.membership
    if (isChange && proof.size !== this.#state.size) {
      const message = `The membership change in block ${skimmed.height} lacks its certificate.`
      throw new ProofError('quorum-not-met', message)
    }
    this.#blocks.push(applied)
    if (proof.size !== this.#state.size) return
    this.#certificates.push(proof)
    this.#proof = undefined
    // The next certificate is verified under the store's membership.
    if (isChange) await this.#flush()
  }

  async #examine({ height, bytes }: SkimmedBlock): Promise<AppliedBlock> {
    const own = decodeBlock(bytes, true)
    const block = own.holes ? await this.#pruned.confirm(own, this.#signal) : own
    const entries = block.leaves.slice(0, -1).map((_, place) => entryAt(block, place))
    if (!entries.some(governs)) return { block, entries }
    const { sealSignature, entrySignatures } = checkBlock(
      this.#state,
      block,
      Number.POSITIVE_INFINITY,
      () => false,
      (_, place) => entries[place]!,
    )
    if (await verifyAll(this.#ports.suite, [sealSignature, ...entrySignatures.flat()]))
      return { block, entries }
    throw new RefusedError('bad-signature', `A signature of block ${height} does not verify.`, { height })
  }

  async #flush(): Promise<void> {
    const { store, clock } = this.#ports
    if (this.#blocks.length === 0) return
    // With an archive of its own, the node frees space meanwhile.
    while (!this.#signal.aborted && (await store.lowOnSpace())) await sleep(clock, DISK_CHECK_MS)
    this.#signal.throwIfAborted()
    await store.imports.install(this.#blocks, this.#certificates)
    this.#blocks = []
    this.#certificates = []
  }
}

/** The block that a thread has decoded and hashed already. */
function withRecords(skimmed: SkimmedBlock): AppliedBlock {
  const { bytes } = skimmed
  const { leaves } = decodeLeaves(bytes, BLOCK_ENTRIES_MAX + 1)
  const leafHashes = leafHashesIn(skimmed)
  const sealEnvelope = decodeEnvelope(leaves.at(-1)!)
  const seal = decodeSeal(sealEnvelope.payload)
  const block: Block = { bytes, leaves, leafHashes, seal, sealEnvelope, id: toHex(leafHashes.at(-1)!) }
  return { block, entries: [], derived: recordsIn(skimmed) }
}
