/**
 * Verifies a whole store and trusts no byte of it: blocks and all signatures, the records that follow from them,
 * certificates, and the node's promises. Only reads.
 */

import type { SignatureSuite } from '../../../src/crypto/suite.ts'
import { errorCode, errorMessage, QatError } from '../../../src/errors.ts'
import { type Genesis, verifyGenesis } from '../../../src/ledger/genesis.ts'
import { foreignStore } from '../base/store-error.ts'
import type { Parts } from '../chain/parts.ts'
import { blockKey, META } from '../records/keys.ts'
import type { MemberHistory } from '../records/member-history.ts'
import * as meta from '../records/meta.ts'
import { appliedHeight, highest, sift } from '../records/sift.ts'
import type { OnProgress } from '../transfer/backup.ts'
import type { Inspector } from '../verify/block-inspector.ts'
import type { Findings } from './finding.ts'
import { checkChain, sameGenesis } from './fsck-chain.ts'
import { checkRecords, readAnchors, sizesOfInterest } from './fsck-records.ts'

export interface StoreReport {
  /** Applied height and tree size up to which the chain could be followed. */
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
  readonly recovering: boolean
  /** Undefined unless the chain was verified to its end. */
  readonly members?: MemberHistory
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
  readonly onProgress: OnProgress
}

/** Throws StoreError if the store is of another ledger, layout or node, because that is not corruption. */
export async function checkStore(task: StoreTask): Promise<StoreReport> {
  const { parts, genesis, suite, inspector, findings, onProgress } = task
  const nothing = {
    height: -1,
    size: 0,
    entries: 0,
    pruned: 0,
    signatures: 0,
    badBlocks: new Set<number>(),
    recovering: false,
  }
  try {
    await verifyGenesis(suite, genesis)
  } catch (error) {
    findings.add('genesis', 'genesis.block', errorMessage(error))
    return nothing
  }
  await checkIdentity(task)
  await checkOwner(task)
  const anchors = await readAnchors(parts, findings)
  const applied = await appliedHeight(parts, anchors.applied)
  if (anchors.applied !== undefined && anchors.applied !== applied) {
    const what = `is recorded as ${anchors.applied}; there are facts up to block ${applied}`
    findings.add('derived', 'the height of the applied chain', what, true)
  }
  const logEnd = Math.max(applied, anchors.logEnd ?? (await highest(parts.records, blockKey)))
  const sizes = await sizesOfInterest(parts, anchors)
  const range = { applied, logEnd, sizes }
  const chain = await checkChain({ parts, genesis, suite, inspector, findings, ...range, onProgress })
  const recovering = await isRecovering(task)
  await checkRecords({ parts, findings, suite, name: task.name, anchors, chain, recovering })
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
  } else if (!sameGenesis(block.value, genesis)) {
    findings.add('derived', 'block 0 (genesis)', 'is not the genesis.block of the data directory', true)
  }
}

/** The owner may be missing: in a store of an early release, and in one that no node has used yet. */
async function checkOwner({ parts, name, findings }: StoreTask): Promise<void> {
  const found = await sift(parts.records, META.owner)
  if (found.is === 'missing') return
  let owner: meta.Owner | undefined
  try {
    if (found.is === 'there') owner = meta.readOwner(found.value)
    else throw new QatError('damaged', 'its checksum is wrong')
  } catch (error) {
    findings.add('promise', 'the owner of the store', `cannot be read: ${errorMessage(error)}`)
  }
  if (owner && owner.name !== name) throw foreignStore(owner.name, name)
}

async function isRecovering({ parts, findings }: StoreTask): Promise<boolean> {
  const found = await sift(parts.records, META.recovering)
  if (found.is === 'missing') return false
  try {
    if (found.is === 'there') meta.readRecovering(found.value)
    else throw new QatError('damaged', 'its checksum is wrong')
  } catch (error) {
    findings.add('promise', 'the mark of a recovering node', `cannot be read: ${errorMessage(error)}`)
  }
  return true
}
