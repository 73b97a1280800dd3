/**
 * The verified view of a ledger, through which verdicts and admins read it. The source is not trusted: every leaf is verified
 * against one certificate, no membership change is missing, and only a retention decision excuses a missing entry.
 */
import type { SignatureSuite } from '../crypto/suite.ts'
import { errorCode, ProofError } from '../errors.ts'
import { type Block, decodeBlock } from '../ledger/block.ts'
import { decodeChange } from '../ledger/change.ts'
import { readGenesis } from '../ledger/genesis.ts'
import { PAYLOAD_TYPES } from '../ledger/payload-types.ts'
import { EPOCH_RULES } from '../ledger/rules.ts'
import type { Seal } from '../ledger/seal.ts'
import { TILE_WIDTH } from '../merkle/tiles.ts'
import type { Checkpoint } from '../notes/checkpoint.ts'
import { parsePolicy } from '../notes/policy.ts'
import { decodeLeaf, isSeal, type Leaf, memberIn, Submitters, sealOf } from './block-leaves.ts'
import { checkGrowth } from './check-growth.ts'
import { type Step, stepLightClient } from './client.ts'
import { findLeaves, type LeafRange, type ListedLeaves, ofPayloadType, type Sought } from './find-leaves.ts'
import { LogChanges } from './log-changes.ts'
import type { LogTree, NodeReader, PlacedLeaf } from './log-tree.ts'
import { policySequence } from './next-policy.ts'
import { type Allowed, AllowedPruning } from './pruning-proof.ts'
import { type ReadFile, TileSource } from './tile-source.ts'
import { VerifiedLog } from './verified-log.ts'
import { type AsOf, asOf } from './view-age.ts'

export interface LogToRead {
  readonly read: ReadFile
  /** C2SP tlog-policy. Changes of the members are followed from there. */
  readonly policy: string
  readonly suite: SignatureSuite
  /** In ms since 1970. */
  readonly now: () => number
  /** If a node serves the log. Without it, the view reads every leaf since the last membership change. */
  readonly node?: (tree: LogTree) => NodeReader
  /** A node reads its own store, and need not prove to itself what that lacks. */
  readonly isOwn?: true
  /**
   * For tiles of earlier releases, which lack the file with the decision: a gap that nothing justifies is reported here, and
   * then treated as pruned. The caller's verdict must not be yes.
   */
  readonly onUnjustified?: () => void
}

/** A log, verified up to its newest certificate. FormatError pruned-block always means that a decision allows the pruning. */
export interface OpenLog extends LogTree {
  readonly certificate: string
  /** The verification of that certificate. */
  readonly step: Step
  /** How old the view is now. */
  age(): Promise<AsOf>
  /** Whether an honest node can show this view at any later time: under protocol version 1, an idle ledger seals no blocks. */
  mayBeIdle(): Promise<boolean>
  /** Blocks from the one that begins at leaf `from`, up to `to`. Each is a list of leaves with the seal at the end. */
  blocks(from: number, to?: number): AsyncGenerator<Leaf[]>
  /**
   * The first leaf of the first block whose seal fits, after the blocks from which entries were pruned; `size` if there is
   * none. If a seal fits, so must all later ones.
   */
  firstLeaf(fits: (seal: Seal) => boolean): Promise<number>
  /** Like `firstLeaf`, and tells whether pruning may have hidden blocks that fit. */
  beginning(fits: (seal: Seal) => boolean): Promise<Beginning>
  /** The first leaf of the block that this leaf belongs to. */
  blockStart(index: number): Promise<number>
  /** The leaf from which on the source has pruned nothing. */
  prunedTo(): Promise<number>
  /** Throws ProofError if this is no checkpoint of the log. */
  checkCopied(copied: Checkpoint, name: string): Promise<void>
  /** Block 0 from its own file; undefined if the log has none. Throws ProofError if it is false. */
  genesis(): Promise<Block | undefined>
  /** All membership changes before leaf `index`. */
  changes(index: number): Promise<PlacedLeaf[]>
  /** The submitters of all blocks before leaf `index`. */
  submitters(index: number): Promise<Submitters>
  /** All such leaves in the range. */
  find(sought: Sought, range: LeafRange): Promise<ListedLeaves>
  /**
   * The decisions of the admins from leaf `from` on.
   * @param fromMs a time at which that leaf was not recorded yet
   */
  decisions(from: number, fromMs: number): Promise<ListedLeaves>
}

export interface Beginning {
  /** The first leaf of the first block to read. */
  readonly start: number
  /** Set if earlier blocks that fit may be missing: the time of that block, or the present if there is none. */
  readonly prunedToMs?: number
}

/** Throws ProofError, RefusedError or FormatError if the source is invalid. */
export async function openLog(given: LogToRead): Promise<OpenLog> {
  const { read, policy, suite, now, isOwn = false } = given
  const source = new TileSource(read)
  const openedMs = now()
  const step = await stepLightClient(suite, { policy }, source, openedMs)
  const signedMs = openedMs - step.ageMs
  const { checkpoint } = step.certificate
  const { origin: ledger, size } = checkpoint
  const log = await VerifiedLog.open(source, checkpoint)
  const lastBundle = Math.floor((size - 1) / TILE_WIDTH)
  /** Almost every reader needs it twice. */
  let newest: Uint8Array[] | undefined
  async function bundle(number: number): Promise<Uint8Array[]> {
    try {
      if (number !== lastBundle) return await log.entries(number)
      newest ??= await log.entries(number)
      return newest
    } catch (error) {
      if (errorCode(error) === 'pruned-block') await justify(number * TILE_WIDTH)
      throw error
    }
  }
  const tree: LogTree = { ledger, size, bundle, hasLeaf: (leaf, index) => log.hasLeaf(leaf, index) }
  const node = given.node?.(tree)
  const pruning = new AllowedPruning(tree, source, node, signedMs)
  let isExcused = isOwn
  async function justify(index: number): Promise<Allowed | undefined> {
    try {
      return isExcused ? undefined : await pruning.justify(index)
    } catch (error) {
      const { onUnjustified } = given
      if (!onUnjustified || node || errorCode(error) !== 'incomplete' || (await source.pruningProof()))
        throw error
      isExcused = true
      onUnjustified()
      return undefined
    }
  }
  let claim: Promise<number> | undefined
  async function pruned() {
    claim ??= source.minimumIndex()
    const index = await claim
    return index === 0 ? undefined : justify(index - 1)
  }
  async function prunedTo(): Promise<number> {
    await pruned()
    return Math.min(size, await claim!)
  }
  const sequence = policySequence(parsePolicy(step.trusted.policy)) ?? 0
  const changes = new LogChanges({ tree, node, pruned, source, sequence, isOwn })
  async function* blocks(from: number, to = size): AsyncGenerator<Leaf[]> {
    let block: Leaf[] = []
    for (let at = from; at < to; ) {
      for (const bytes of (await bundle(Math.floor(at / TILE_WIDTH))).slice(at % TILE_WIDTH)) {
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
    let [low, high] = [await prunedTo(), size]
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
  async function sealAt(index: number): Promise<Seal | undefined> {
    const block = await rest(index)
    return block && sealOf(block)
  }
  async function beginning(fits: (seal: Seal) => boolean): Promise<Beginning> {
    const start = await firstLeaf(fits)
    if (start === 0) return { start }
    // The search skips missing entry bundles, wherever they are. Only a seal just before it shows that none mattered.
    const before = await sealAt(start - 1)
    if (before && !fits(before)) return { start }
    return { start, prunedToMs: (await sealAt(start))?.time ?? now() }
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
    for (const { envelope } of await changes.before(index)) {
      const member = memberIn(envelope)
      if (member) found.add(member)
    }
    return found
  }
  async function mayBeIdle(): Promise<boolean> {
    const founded = node && (await genesis())
    if (!founded || readGenesis(founded.bytes).membership.rules >= EPOCH_RULES) return false
    const all = await changes.before(size)
    return all.length >= sequence && all.every(({ envelope }) => !decodeChange(envelope.payload).rules)
  }
  const find = (sought: Sought, range: LeafRange) => findLeaves({ tree, node, pruned }, sought, range)
  async function decisions(from: number, fromMs: number): Promise<ListedLeaves> {
    const range = { from, to: size, fromMs: async () => fromMs }
    const listed = await find(ofPayloadType(PAYLOAD_TYPES.decision), range)
    if (listed.isComplete || !node) return listed
    // Decisions are never pruned, so a search finds those among pruned entries.
    const all = [...listed.leaves, ...(await node.decisions()).filter(({ index }) => index >= from)]
    const leaves = [...new Map(all.map((leaf) => [leaf.index, leaf])).values()]
    return { leaves: leaves.sort((a, b) => a.index - b.index), isComplete: false }
  }
  return {
    ...{ ...tree, certificate: step.note, step },
    ...{
      blocks,
      firstLeaf,
      beginning,
      blockStart,
      prunedTo,
      genesis,
      submitters,
      find,
      decisions,
      mayBeIdle,
    },
    age: async () => asOf({ size, signedMs, lastBlockMs: (await sealAt(size - 1))?.time }, now()),
    changes: (index) => changes.before(index),
    checkCopied: (copied, name) => checkGrowth(source, copied, checkpoint, name),
  }
}
