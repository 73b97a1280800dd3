/**
 * Reads a log block by block, as far as its newest certificate covers it. The source is not trusted: every leaf is verified
 * before it is returned.
 */
import type { SignatureSuite } from '../crypto/suite.ts'
import { errorCode, ProofError } from '../errors.ts'
import { type Block, decodeBlock } from '../ledger/block.ts'
import { decodeEnvelope } from '../ledger/dsse.ts'
import type { Seal } from '../ledger/seal.ts'
import { TILE_WIDTH } from '../merkle/tiles.ts'
import type { Checkpoint } from '../notes/checkpoint.ts'
import { decodeLeaf, isSeal, type Leaf, memberIn, Submitters, sealOf } from './block-leaves.ts'
import { checkGrowth } from './check-growth.ts'
import { stepLightClient } from './client.ts'
import { type ReadFile, TileSource } from './tile-source.ts'
import { VerifiedLog } from './verified-log.ts'

export interface LogToRead {
  readonly read: ReadFile
  /** C2SP tlog-policy. Changes of the members are followed from there. */
  readonly policy: string
  readonly suite: SignatureSuite
  /** In ms since 1970. */
  readonly now: () => number
}

/** A log, verified up to its newest certificate. */
export interface OpenLog {
  readonly ledger: string
  readonly size: number
  readonly certificate: string
  /** Blocks from the one that begins at leaf `from`, up to `to`. Each is a list of leaves with the seal at the end. */
  blocks(from: number, to?: number): AsyncGenerator<Leaf[]>
  /**
   * The first leaf of the first block whose seal fits, after the blocks from which entries were pruned; `size` if there is
   * none. If a seal fits, so must all later ones.
   */
  firstLeaf(fits: (seal: Seal) => boolean): Promise<number>
  /** The first leaf of the block that this leaf belongs to. */
  blockStart(index: number): Promise<number>
  /** The leaves of an entry bundle. */
  bundle(number: number): Promise<Uint8Array[]>
  /** Whether the leaf is at this index. */
  hasLeaf(leaf: Uint8Array, index: number): Promise<boolean>
  /** The leaf from which on the source claims to have pruned nothing. */
  minimumIndex(): Promise<number>
  /** Throws ProofError if this is no checkpoint of the log. */
  checkCopied(copied: Checkpoint, name: string): Promise<void>
  /** Block 0 from its own file; undefined if the log has none. Throws ProofError if it is false. */
  genesis(): Promise<Block | undefined>
  /** The submitters of all blocks before leaf `index`. */
  submitters(index: number): Promise<Submitters>
}

/** Throws ProofError, RefusedError or FormatError if the source is invalid. */
export async function openLog({ read, policy, suite, now }: LogToRead): Promise<OpenLog> {
  const source = new TileSource(read)
  const step = await stepLightClient(suite, { policy }, source, now())
  const { checkpoint } = step.certificate
  const { origin: ledger, size } = checkpoint
  const log = await VerifiedLog.open(source, checkpoint)
  async function* blocks(from: number, to = size): AsyncGenerator<Leaf[]> {
    let block: Leaf[] = []
    for (let at = from; at < to; ) {
      const bundle = await log.entries(Math.floor(at / TILE_WIDTH))
      for (const bytes of bundle.slice(at % TILE_WIDTH)) {
        const leaf = decodeLeaf(bytes)
        block.push(leaf)
        at++
        if (!isSeal(leaf)) continue
        yield block
        block = []
        if (at >= to) return
      }
    }
  }
  /** The rest of a block from this leaf on; undefined if entries there were pruned. */
  async function rest(index: number): Promise<Leaf[] | undefined> {
    try {
      return (await blocks(index).next()).value
    } catch (error) {
      if (errorCode(error) !== 'pruned-block') throw error
      return undefined
    }
  }
  async function firstLeaf(fits: (seal: Seal) => boolean): Promise<number> {
    let [low, high] = [Math.min(size, await source.minimumIndex()), size]
    // Most callers want all that is there, so the beginning is tried first.
    for (let at = low; low < high; at = Math.floor((low + high) / 2)) {
      const block = await rest(at)
      if (!block) {
        low = TILE_WIDTH * (Math.floor(at / TILE_WIDTH) + 1)
        continue
      }
      const seal = sealOf(block)
      if (fits(seal)) high = Math.min(at, seal.firstIndex)
      else low = seal.firstIndex + seal.count + 1
    }
    // The beginning of this block may be among what was pruned.
    const block = low < size ? await rest(low) : undefined
    if (!block) return low
    const { firstIndex, count } = sealOf(block)
    return firstIndex < low ? firstIndex + count + 1 : low
  }
  async function genesis(): Promise<Block | undefined> {
    const bytes = await source.genesis()
    const block = bytes && decodeBlock(bytes)
    for (const [index, leaf] of block?.leaves.entries() ?? []) {
      if (!(await log.hasLeaf(leaf, index)))
        throw new ProofError('bad-inclusion', 'The genesis block does not belong to the log.')
    }
    return block
  }
  async function blockStart(index: number): Promise<number> {
    const { value: rest } = await blocks(index).next()
    return sealOf(rest!).firstIndex
  }
  async function submitters(index: number): Promise<Submitters> {
    const found = new Submitters()
    if (index === 0) return found
    for (const { envelope } of (await genesis())?.leaves.map(decodeLeaf) ?? (await blocks(0).next()).value!) {
      const member = memberIn(envelope)
      if (member) found.add(member)
    }
    // Each answer holds the changes from one on. They are leaves of the verified tree.
    for (let sequence = 0; ; ) {
      const updates = await source.policyUpdates(sequence)
      for (const { leaf, proof, size: end } of updates) {
        if (end > index) return found
        if (!(await log.hasLeaf(leaf, proof.index))) {
          throw new ProofError('bad-inclusion', 'A membership change does not belong to the log.', {
            sequence,
          })
        }
        const member = memberIn(decodeEnvelope(leaf))
        if (member) found.add(member)
        sequence++
      }
      if (updates.length === 0) return found
    }
  }
  const checkCopied = (copied: Checkpoint, name: string) => checkGrowth(source, copied, checkpoint, name)
  return {
    ledger,
    size,
    certificate: step.note,
    blocks,
    firstLeaf,
    blockStart,
    bundle: (number) => log.entries(number),
    hasLeaf: (leaf, index) => log.hasLeaf(leaf, index),
    minimumIndex: () => source.minimumIndex(),
    checkCopied,
    genesis,
    submitters,
  }
}
