/**
 * Verifies a whole store and trusts no byte of it: blocks and all signatures, the records that follow from them,
 * certificates, and the node's promises. Only reads.
 */
import { errorCode, errorMessage } from '../../../src/errors.ts'
import { decodeBlock } from '../../../src/ledger/block.ts'
import { verifyGenesis } from '../../../src/ledger/genesis.ts'
import { foreignStore } from '../base/store-error.ts'
import { blockKey, META } from '../records/keys.ts'
import type { MemberHistory } from '../records/member-history.ts'
import * as meta from '../records/meta.ts'
import { appliedHeight, highest, ifReadable, sift } from '../records/sift.ts'
import { type ChainCounts, checkChain, type StoreTask } from './fsck-chain.ts'
import { checkRecords, readAnchors, sizesOfInterest } from './fsck-records.ts'

export interface StoreReport extends ChainCounts {
  readonly recovering: boolean
  /** Undefined unless the chain was verified to its end. */
  readonly members?: MemberHistory
}

/** Throws StoreError if the store is of another ledger, layout or node, because that is not corruption. */
export async function checkStore(task: StoreTask): Promise<StoreReport> {
  const { parts, genesis, suite, findings } = task
  try {
    await verifyGenesis(suite, genesis)
  } catch (error) {
    findings.add('genesis', 'genesis.block', errorMessage(error))
    return {
      height: -1,
      size: 0,
      entries: 0,
      pruned: 0,
      signatures: 0,
      badBlocks: new Set(),
      recovering: false,
    }
  }
  await checkIdentity(task)
  // The owner may be missing: in a store of an early release, and in one that no node has used yet.
  const { value: owner } = await readOptional(task, META.owner, 'the owner of the store', meta.readOwner)
  if (owner && owner.name !== task.name) throw foreignStore(owner.name, task.name)
  const anchors = await readAnchors(parts, findings)
  const applied = await appliedHeight(parts, anchors.applied)
  if (anchors.applied !== undefined && anchors.applied !== applied) {
    const what = `is recorded as ${anchors.applied}; there are facts up to block ${applied}`
    findings.add('derived', 'the height of the applied chain', what, true)
  }
  const logEnd = Math.max(applied, anchors.logEnd ?? (await highest(parts.records, blockKey)))
  const sizes = await sizesOfInterest(parts, anchors)
  const chain = await checkChain({ ...task, applied, logEnd, sizes })
  const mark = await readOptional(task, META.recovering, 'the mark of a recovering node', meta.readRecovering)
  const recovering = mark.exists
  await checkRecords({ ...task, anchors, chain, recovering })
  const beyond = await highest(parts.records, blockKey)
  if (beyond > logEnd) {
    findings.add('promise', `block ${beyond}`, `is above the end of the log, ${logEnd}`, true)
  }
  const { height, size, entries, pruned, signatures, badBlocks } = chain
  const members = chain.complete && { members: chain.walk.members }
  return { height, size, entries, pruned, signatures, badBlocks, recovering, ...members }
}

/** Checks version and genesis block against the genesis file of the directory. */
async function checkIdentity({ parts, genesis, findings }: StoreTask): Promise<void> {
  await meta.checkLayout(parts.records.unchecked).catch((error: unknown) => {
    if (errorCode(error) === 'store-version') throw error // other problems are reported below
  })
  const version = await sift(parts.records, META.version)
  if (version.is !== 'there') {
    findings.add('derived', 'the version record', `is ${version.is}`, version.is === 'missing')
  } else {
    try {
      meta.checkVersion(version.value, genesis.block.id)
    } catch (error) {
      if (errorCode(error) !== 'store-damaged') throw error
      findings.add('derived', 'the version record', 'cannot be read')
    }
  }
  const block = await sift(parts.blocks, 0)
  if (block.is !== 'there') {
    findings.add('derived', 'block 0 (genesis)', `is ${block.is}`, block.is === 'missing')
  } else if (ifReadable(block.value, decodeBlock)?.id !== genesis.block.id) {
    findings.add('derived', 'block 0 (genesis)', 'is not the genesis.block of the data directory', true)
  }
}

/** Reads a promise that a store need not have, and reports it if it is unreadable. */
async function readOptional<T>(
  { parts, findings }: StoreTask,
  key: Uint8Array,
  where: string,
  decode: (bytes: Uint8Array) => T,
): Promise<{ exists: boolean; value?: T }> {
  const found = await sift(parts.records, key)
  try {
    if (found.is === 'there') return { exists: true, value: decode(found.value) }
    if (found.is === 'corrupt') throw new Error('its checksum is wrong')
  } catch (error) {
    findings.add('promise', where, `cannot be read: ${errorMessage(error)}`)
  }
  return { exists: found.is !== 'missing' }
}
