/**
 * Verifies the blocks of a store that may be corrupt, from genesis to the end of the log. Where facts and tiles agree
 * on a lost block, the check skips it, so that one bad block does not hide the next.
 */
import { equalBytes, fromU64, toHex } from '../../../src/bytes.ts'
import type { SignatureSuite } from '../../../src/crypto/suite.ts'
import { decodeChange } from '../../../src/ledger/change.ts'
import type { Genesis } from '../../../src/ledger/genesis.ts'
import { HASH_BYTES } from '../../../src/limits.ts'
import { TILE_WIDTH } from '../../../src/merkle/tiles.ts'
import type { Parts } from '../chain/parts.ts'
import { type BlockFacts, decodeFacts } from '../records/block-facts.ts'
import { CHANGES, factsKey, tileKey } from '../records/keys.ts'
import { sift, siftValue } from '../records/sift.ts'
import { BlockInspector, type Inspector, inspectedGenesis } from '../verify/block-inspector.ts'
import { ChainWalk } from '../verify/chain-walk.ts'
import { ReadAhead } from '../verify/read-ahead.ts'
import type { Findings } from './finding.ts'
import { DerivedCheck } from './fsck-derived.ts'

export interface ChainCounts {
  /** The last applied height that the check has reached, and the size of the tree there. */
  readonly height: number
  readonly size: number
  /** Entries whose signatures were verified. */
  readonly entries: number
  /** Entries whose content was pruned. Only their hashes were verified. */
  readonly pruned: number
  /** Number of verified signatures, of entries and seals. */
  readonly signatures: number
  /** Heights of applied blocks that are lost or wrong. */
  readonly badBlocks: ReadonlySet<number>
}

export interface ChainReport extends ChainCounts {
  readonly walk: ChainWalk
  /** Whether the check has reached the end of the applied chain. */
  readonly complete: boolean
  /** Roots of the tree at the sizes of the task. */
  readonly roots: ReadonlyMap<number, Uint8Array>
}

export interface StoreTask {
  readonly parts: Parts
  readonly genesis: Genesis
  /** Name of the node that owns the store. */
  readonly name: string
  readonly suite: SignatureSuite
  /** Checks the blocks; by default this thread does. */
  readonly inspector?: Inspector | undefined
  readonly findings: Findings
  readonly onProgress: (height: number, logEnd: number) => void
}

interface ChainTask extends StoreTask {
  readonly applied: number
  readonly logEnd: number
  /** Tree sizes whose roots the report must have. */
  readonly sizes: ReadonlySet<number>
}

export async function checkChain(task: ChainTask): Promise<ChainReport> {
  const { parts, genesis, suite, findings, applied, logEnd, sizes, onProgress } = task
  const walk = await ChainWalk.begin(suite, genesis)
  const inspector = task.inspector ?? new BlockInspector(suite, genesis)
  const derived = new DerivedCheck(parts, findings)
  const roots = new Map<number, Uint8Array>()
  const badBlocks = new Set<number>()
  let entries = 0
  let pruned = 0
  let signatures = 0
  let size = 0
  const keep = (facts: BlockFacts) => {
    size = facts.size
    if (sizes.has(size)) roots.set(size, facts.root)
  }
  const report = (height: number, what: string, lost: boolean) => {
    findings.add(height <= applied ? 'block' : 'promise', `block ${height}`, what, lost)
    if (height <= applied) badBlocks.add(height)
  }

  keep(await derived.block(inspectedGenesis(genesis)))
  const ahead = new ReadAhead((height) => sift(parts.blocks, height), inspector, logEnd, walk.state)
  while (walk.state.height < logEnd) {
    const height = walk.state.height + 1
    const found = await ahead.next()
    if (found.problem === undefined) {
      const change = found.change && decodeChange(found.change)
      walk.resumeAfter(found.place, change)
      if (found.change) inspector.change(found.change)
      if (change) ahead.restart(walk.state)
      if (found.unsigned !== undefined) report(height, found.unsigned, false)
      entries += found.entries - found.pruned
      pruned += found.pruned
      signatures += found.signatures
      if (height <= applied) keep(await derived.block(found))
    } else {
      report(height, found.problem, found.lost)
      const facts = height <= applied && (await stepOver(parts, walk, derived, height))
      if (!facts) break
      keep(facts)
      ahead.restart(walk.state)
    }
    onProgress(height, logEnd)
  }
  const { height } = walk.state
  if (height < applied) {
    const what = `cannot be checked without block ${height + 1}`
    findings.add('block', `blocks ${height + 2} to ${applied}`, what)
  } else await derived.finish()
  const counts = { height: Math.min(height, applied), size, entries, pruned, signatures, badBlocks }
  return { ...counts, walk, complete: height >= applied, roots }
}

/** Skips a lost block if its facts and tiles agree. Cannot skip one that may carry a change of membership. */
async function stepOver(
  parts: Parts,
  walk: ChainWalk,
  derived: DerivedCheck,
  height: number,
): Promise<BlockFacts | undefined> {
  const bytes = await siftValue(parts.records, factsKey(height))
  if (!bytes) return undefined
  const facts = decodeFacts(height, bytes)
  if (facts.firstIndex !== walk.state.size || facts.size <= facts.firstIndex) return undefined
  if (await mayCarryChange(parts, facts)) return undefined
  const leafHashes = await leafHashesOf(parts, facts)
  if (!leafHashes || toHex(leafHashes.at(-1)!) !== facts.hash) return undefined
  const root = await derived.unread(leafHashes)
  if (!equalBytes(root, facts.root)) return undefined
  walk.resumeAfter(facts)
  return facts
}

async function mayCarryChange(parts: Parts, { firstIndex, size }: BlockFacts): Promise<boolean> {
  try {
    for await (const [, value] of parts.records.range(CHANGES)) {
      const index = fromU64(value)
      if (index >= firstIndex && index < size) return true
    }
    return false
  } catch {
    return true
  }
}

async function leafHashesOf(
  parts: Parts,
  { firstIndex, size }: BlockFacts,
): Promise<Uint8Array[] | undefined> {
  const hashes: Uint8Array[] = []
  for (let index = firstIndex; index < size; ) {
    const tile = await siftValue(parts.records, tileKey(0, Math.floor(index / TILE_WIDTH)))
    const end = Math.min(size, (Math.floor(index / TILE_WIDTH) + 1) * TILE_WIDTH)
    for (; index < end; index++) {
      const at = (index % TILE_WIDTH) * HASH_BYTES
      if (!tile || tile.length < at + HASH_BYTES) return undefined
      hashes.push(tile.slice(at, at + HASH_BYTES))
    }
  }
  return hashes
}
