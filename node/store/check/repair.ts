/**
 * Builds a new store from the intact records of a corrupt one. It never patches the old store: it verifies every block
 * again, from the store or from a peer, and derives the other records from the blocks. What is lost is left out. The
 * new store is then marked, and its node signs nothing more with its keys.
 */
import { equalBytes } from '../../../src/bytes.ts'
import type { SignatureSuite } from '../../../src/crypto/suite.ts'
import { errorCode } from '../../../src/errors.ts'
import { decodeBlock } from '../../../src/ledger/block.ts'
import type { Entry } from '../../../src/ledger/entry.ts'
import type { Genesis } from '../../../src/ledger/genesis.ts'
import { type Membership, policyOf } from '../../../src/ledger/membership.ts'
import type { SyncAnswer } from '../../../src/light/sync.ts'
import { verifyCertificate } from '../../../src/notes/certificate.ts'
import { StoreError } from '../base/store-error.ts'
import type { Parts } from '../chain/parts.ts'
import { toRaftBlock } from '../chain/raft-log.ts'
import type { AppliedBlock } from '../index/derived.ts'
import type { LedgerStore } from '../ledger-store.ts'
import {
  blockKey,
  CERTIFICATES,
  CURSOR_BYTES,
  CURSORS,
  certificateKey,
  META,
  OUTBOX,
  PENDING,
} from '../records/keys.ts'
import type { KvWrite } from '../records/kv.ts'
import * as meta from '../records/meta.ts'
import { appliedHeight, highest, ifReadable, keysIn, sift, siftValue } from '../records/sift.ts'
import { checkPruning, installNew, type OnProgress } from '../transfer/backup.ts'
import { ChainWalk, LEAVES_IN_FLIGHT } from '../verify/chain-walk.ts'
import { SyncWalk } from '../verify/sync-walk.ts'
import { Findings } from './finding.ts'
import { type Anchors, isOwnEvent, pendingEntry, readAnchors } from './fsck-records.ts'

export interface RepairTask {
  /** The corrupt store. */
  readonly parts: Parts
  /** A new store of the same ledger. */
  readonly store: LedgerStore
  readonly genesis: Genesis
  readonly suite: SignatureSuite
  readonly badBlocks: ReadonlySet<number>
  /** Whether the store may have forgotten signatures of the node. */
  readonly forgetful: boolean
  /** Ids of the keys that must not sign any more in that case. */
  readonly keys: readonly string[]
  /** Asks peers for final blocks from a height on; undefined if none has them. The repair verifies the answers. */
  readonly fetch: (from: number) => Promise<SyncAnswer | undefined>
  readonly onProgress: OnProgress
}

export interface RepairReport {
  readonly height: number
  /** Number of blocks from peers. */
  readonly fetched: number
  /** Number of kept blocks of the log that are not applied yet. */
  readonly unapplied: number
  readonly pending: number
  readonly recovering: boolean
  /** The mark of the store if `recovering`. */
  readonly mark: meta.Recovering
  /** The membership at the end of the new store. */
  readonly membership: Membership
  /** What is lost, in words. */
  readonly missing: readonly string[]
}

export async function repairStore(task: RepairTask): Promise<RepairReport> {
  const { parts, store, genesis, suite, forgetful, keys } = task
  const anchors = await readAnchors(parts, new Findings())
  const applied = await appliedHeight(parts, anchors.applied)
  const walk = await ChainWalk.begin(suite, genesis)
  const sync = new SyncWalk(walk, suite)
  const fetched = await rebuildChain(task, walk, sync, applied)
  const missing = await restoreCertificates(task, walk, anchors, sync)
  const unapplied = await restoreLog(task, walk)
  const kept = await restorePromises(task, anchors, walk.state.term)
  const pending = await restorePending(task)
  const marked = await markOf(parts)
  const recovering = forgetful || !kept || marked !== undefined
  const mark: meta.Recovering = marked?.keys.length ? marked : { ...marked, keys, why: 'repaired' }
  if (recovering) await store.promises.setRecovering(mark)
  const { tip, members } = store
  const done = { height: tip.height, fetched, unapplied, pending, recovering, mark }
  return { ...done, membership: members.newest, missing }
}

/**
 * Installs blocks 1 to `applied`. If the store is forgetful, also all later ones that peers have. Returns the number of
 * blocks from peers. Throws StoreError if a block is lost and no peer has it.
 */
async function rebuildChain(
  { parts, store, badBlocks, forgetful, fetch, onProgress }: RepairTask,
  walk: ChainWalk,
  sync: SyncWalk,
  applied: number,
): Promise<number> {
  let fetched = 0
  let batch: AppliedBlock[] = []
  let checks: Promise<void>[] = []
  let leaves = 0
  const flush = async () => {
    await Promise.all(checks)
    await installNew(store, batch)
    batch = []
    checks = []
    leaves = 0
    onProgress(walk.state.height, applied)
  }
  const takeFromPeer = async (height: number): Promise<boolean> => {
    const answer = await fetch(height)
    if (!answer || answer.blocks.length === 0) return false
    // A peer's answer also has the blocks after the lost one. They must neither remove entries nor bring pruned ones back.
    const blocks: Uint8Array[] = []
    for (const bytes of answer.blocks) blocks.push(await ownCopyOr(parts, bytes))
    const proven = await sync.take({ ...answer, blocks })
    await proven.verified
    await installNew(store, proven.applied)
    fetched += proven.applied.length
    onProgress(walk.state.height, Math.max(applied, walk.state.height))
    return true
  }
  while (walk.state.height < applied) {
    const height = walk.state.height + 1
    const taken = badBlocks.has(height) ? undefined : takeLocal(walk, await siftValue(parts.blocks, height))
    if (taken) {
      batch.push(taken.applied)
      checks.push(taken.verified)
      leaves += taken.applied.entries.length + 1
      if (leaves >= LEAVES_IN_FLIGHT) await flush()
      continue
    }
    await flush()
    if (!(await takeFromPeer(height))) {
      throw new StoreError(
        'store-damaged',
        `Block ${height} is corrupt or missing, and no peer could provide it. Name nodes that have it with --rpc. Nothing was changed.`,
        { height },
      )
    }
  }
  await flush()
  // The end of the chain may be lost as well, and then the store does not know its height.
  // And a peer may have pruned by a decision that this node has not seen yet.
  while ((forgetful || sync.unjustified !== undefined) && (await takeFromPeer(walk.state.height + 1))) {}
  checkPruning(sync, 'Name other nodes with --rpc. Nothing was changed.')
  return fetched
}

/** The store's copy of a peer's block, if it is intact. */
async function ownCopyOr(parts: Parts, bytes: Uint8Array): Promise<Uint8Array> {
  const { seal, id } = decodeBlock(bytes, true)
  const own = await siftValue(parts.blocks, seal.height)
  return own && ifReadable(own, () => decodeBlock(own, true).id) === id ? own : bytes
}

function takeLocal(walk: ChainWalk, bytes: Uint8Array | undefined) {
  if (!bytes) return undefined
  try {
    return walk.take(bytes)
  } catch (error) {
    // What this release cannot judge is not corrupt.
    if (errorCode(error) === 'unknown-rules') throw error
    return undefined // not the next block of this ledger: a peer must bring it
  }
}

/** Returns the needed certificates that are lost. */
async function restoreCertificates(
  { parts, store, suite, fetch }: RepairTask,
  walk: ChainWalk,
  anchors: Anchors,
  sync: SyncWalk,
): Promise<string[]> {
  const missing: string[] = []
  const holds = async (note: string | undefined): Promise<number | undefined> => {
    if (note === undefined) return undefined
    try {
      const size = meta.certificateSize(note)
      const policy = policyOf(walk.genesis.parameters.ledger, walk.members.at(size))
      const { checkpoint } = await verifyCertificate(suite, policy, note)
      const facts = await store.chain.factsAtSize(size)
      return facts && equalBytes(facts.root, checkpoint.root) ? size : undefined
    } catch {
      return undefined
    }
  }
  const keep = async (candidates: readonly (string | undefined)[], only?: number): Promise<boolean> => {
    for (const note of candidates) {
      const size = await holds(note)
      if (size === undefined || (only !== undefined && size !== only)) continue
      await store.certificates.setNewest(note!, size)
      return true
    }
    return false
  }
  const { members } = walk
  for (let size = members.boundaryAbove(0); size !== undefined; size = members.boundaryAbove(size)) {
    if (size > store.tip.size) break
    const local = meta.textOf(await siftValue(parts.records, certificateKey(size)))
    if (await keep([local], size)) continue
    const { height } = (await store.chain.factsAtSize(size))!
    const answer = await fetch(height)
    if (!(await keep([answer?.certificate], size)))
      missing.push(`the certificate of the change at size ${size}`)
  }
  for (const key of await keysIn(parts.records, CERTIFICATES)) {
    const note = meta.textOf(await siftValue(parts.records, key))
    const size = await holds(note)
    if (size !== undefined) await store.certificates.keep(note!, size)
  }
  const newest = [anchors.certificate, sync.certified?.note]
  if (!(await keep(newest)) && anchors.certificate !== undefined) {
    missing.push('the newest certificate (the node fetches one when it runs)')
  }
  return missing
}

/**
 * Keeps the part of the log that is not applied, up to the first invalid block. Returns its length. The blocks
 * themselves show where the log ends: the record of its end may be corrupt, and Raft deletes the blocks that it
 * truncates.
 */
async function restoreLog({ parts, store }: RepairTask, walk: ChainWalk): Promise<number> {
  const end = await highest(parts.records, blockKey)
  const kept: AppliedBlock[] = []
  while (walk.state.height < end) {
    const taken = takeLocal(walk, await siftValue(parts.blocks, walk.state.height + 1))
    const valid = taken && (await taken.verified.then(() => true).catch(() => false))
    if (!valid) break
    kept.push(taken.applied)
  }
  const blocks = kept.map(({ block }) => toRaftBlock(block))
  if (blocks.length > 0) await store.log.put({ blocks })
  return blocks.length
}

/** Keeps vote, lock and the newest cosigned checkpoint where they fit the chain. Returns whether all do. */
async function restorePromises({ store }: RepairTask, anchors: Anchors, term: number): Promise<boolean> {
  const { cosigned, hardState: known, certified } = anchors
  const locked = certified && (await store.log.blocksFrom(certified.block.height).catch(() => []))[0]?.id
  const lock = locked !== undefined && locked === certified?.block.hash ? certified : undefined
  // Raft's term is never below that of a block in its log.
  const raised = known && known.term >= term ? known : { ...meta.NO_HARD_STATE, term }
  await store.log.put({ hardState: raised, certified: lock })
  if (!cosigned) return known !== undefined && lock !== undefined
  const facts = await store.chain.factsAtSize(cosigned.size)
  const fits = facts !== undefined && equalBytes(facts.root, cosigned.root)
  if (fits) await store.promises.setCosigned(cosigned)
  return fits && known !== undefined && lock !== undefined
}

/** The mark of the corrupt store, if it has one. An unreadable mark counts. */
async function markOf(parts: Parts): Promise<meta.Recovering | undefined> {
  const found = await sift(parts.records, META.recovering)
  if (found.is === 'missing') return undefined
  return (
    (found.is === 'there' && ifReadable(found.value, meta.readRecovering)) || { keys: [], why: 'unknown' }
  )
}

/** Returns the number of pending entries. What cannot be read is left out. */
async function restorePending({ parts, store }: RepairTask): Promise<number> {
  const records: KvWrite[] = []
  for (const key of await keysIn(parts.records, OUTBOX)) {
    const value = await siftValue(parts.records, key)
    if (value && isOwnEvent(value, key)) records.push({ key, value })
  }
  // A follower without a cursor starts at the first leaf again, so a lost cursor loses nothing.
  for (const key of await keysIn(parts.records, CURSORS)) {
    const value = await siftValue(parts.records, key)
    if (value?.length === CURSOR_BYTES) records.push({ key, value })
  }
  if (records.length > 0) await store.parts.write({ records }, true)
  const entries: Entry[] = []
  for (const key of await keysIn(parts.records, PENDING)) {
    const entry = pendingEntry(await siftValue(parts.records, key), key)
    if (entry) entries.push(entry)
  }
  if (entries.length > 0) await store.pending.add(entries)
  return entries.length
}
