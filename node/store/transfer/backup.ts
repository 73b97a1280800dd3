/**
 * Backup and restore. A backup file holds what a new node would fetch from a peer: genesis and the sync answers up
 * to the newest certificate. A restore verifies the file as a node verifies a peer.
 */
import { toHex } from '../../../src/bytes.ts'
import type { SignatureSuite } from '../../../src/crypto/suite.ts'
import { FormatError, RefusedError } from '../../../src/errors.ts'
import { uniqueHashes } from '../../../src/ledger/entry.ts'
import { readGenesis } from '../../../src/ledger/genesis.ts'
import { decodeSyncAnswer } from '../../../src/light/sync.ts'
import { StoreError } from '../base/store-error.ts'
import type { AppliedBlock } from '../index/derived.ts'
import type { LedgerStore } from '../ledger-store.ts'
import { NO_HARD_STATE } from '../records/meta.ts'
import { ChainWalk } from '../verify/chain-walk.ts'
import { SyncWalk } from '../verify/sync-walk.ts'
import { type BackupReader, BackupWriter } from './backup-file.ts'

/** Reports progress: `done` of `total`, in blocks or bytes. */
export type OnProgress = (done: number, total: number) => void

export interface BackupResult {
  readonly ledger: string
  readonly genesis: string
  readonly height: number
  /** Leaves in the tree of the newest certificate. */
  readonly size: number
  readonly bytes: number
}

/**
 * Writes a backup to `path`, and verifies each answer before the next one.
 * @param source gives the encoded sync answer for a height
 * @param target the height that the newest certificate of the source covered at the start, or more
 */
export async function writeBackup(
  path: string,
  genesisBytes: Uint8Array,
  source: (from: number) => Promise<Uint8Array>,
  suite: SignatureSuite,
  target: number,
  onProgress: OnProgress,
): Promise<BackupResult> {
  const walk = await ChainWalk.begin(suite, readGenesis(genesisBytes))
  const sync = new SyncWalk(walk, suite)
  const writer = await BackupWriter.create(path, genesisBytes)
  try {
    let verified: Promise<void> = Promise.resolve()
    // A certificate of the tree so far need not be the newest one: each change of membership has one as well.
    const whole = () => walk.state.size === sync.certified?.size
    while (!whole() || walk.state.height < target || sync.unjustified !== undefined) {
      const blob = await source(walk.state.height + 1)
      const answer = decodeSyncAnswer(blob)
      if (answer.blocks.length === 0) {
        if (whole()) break
        throw nothingFinal(walk.state.height)
      }
      const taken = await sync.take(answer)
      await writer.add(blob)
      // Verifies one answer while the next one is fetched.
      await verified
      verified = taken.verified
      onProgress(walk.state.height, Math.max(target, walk.state.height))
    }
    await verified
    checkPruning(sync, 'Ask another node.')
    await writer.finish()
  } catch (error) {
    await writer.abandon()
    throw error
  }
  return { ...summary(walk), bytes: writer.bytes }
}

/**
 * Verifies a backup and applies it to `store`, which must be new and of the same ledger. Throws FormatError,
 * ProofError or RefusedError. Delete the store then, because it holds a part of the backup.
 */
export async function readBackup(
  reader: BackupReader,
  store: LedgerStore,
  suite: SignatureSuite,
  onProgress: OnProgress,
): Promise<BackupResult> {
  const genesis = readGenesis(await reader.genesis())
  if (genesis.block.id !== store.genesis.block.id) {
    throw new StoreError(
      'store-mismatch',
      `The backup is of the ledger ${genesis.parameters.ledger} with genesis ${genesis.block.id.slice(0, 16)}…; this node belongs to genesis ${store.genesis.block.id.slice(0, 16)}…. Use a backup of this ledger.`,
    )
  }
  const walk = await ChainWalk.begin(suite, genesis)
  const sync = new SyncWalk(walk, suite)
  for await (const blob of reader.answers()) {
    const { applied, verified } = await sync.take(decodeSyncAnswer(blob))
    await verified
    await installNew(store, applied)
    const { size, note } = sync.certified!
    if (size === store.tip.size) await store.certificates.setNewest(note, size)
    onProgress(reader.offset, reader.size)
  }
  if (sync.certified?.size !== store.tip.size) {
    throw new FormatError('truncated', 'The backup ends before the tree that its last certificate is about.')
  }
  checkPruning(sync, 'Use another backup.')
  // Raft's term is never below that of a block in its log.
  await store.log.put({ hardState: { ...NO_HARD_STATE, term: store.tip.term } })
  return { ...summary(walk), bytes: reader.size }
}

/** Throws FormatError if entries are missing that the admins have not let go. */
export function checkPruning({ unjustified: height }: SyncWalk, advice: string): void {
  if (height === undefined) return
  const message = `Block ${height} lacks entries, and no retention decision allows pruning them. ${advice}`
  throw new FormatError('pruned-block', message, { height })
}

/** Installs blocks. Throws RefusedError `duplicate-entry` if the store has one of their entries already. */
export async function installNew(store: LedgerStore, blocks: readonly AppliedBlock[]): Promise<void> {
  const hashes = blocks.flatMap(({ entries }) => entries.flatMap(uniqueHashes))
  const found = await store.leaves.has(hashes)
  const ids = new Set(hashes.map(toHex))
  if (found.some(Boolean) || ids.size < hashes.length) {
    throw new RefusedError('duplicate-entry', 'The chain has an entry twice.')
  }
  await store.install(blocks)
}

function summary({ state, genesis }: ChainWalk): Omit<BackupResult, 'bytes'> {
  const { height, size } = state
  return { ledger: genesis.parameters.ledger, genesis: genesis.block.id, height, size }
}

function nothingFinal(height: number): StoreError {
  const message =
    height === 0
      ? 'Nothing is final yet: there is no certificate to back up to. Try again when there is one.'
      : `The source has nothing final above block ${height}. Try again, or ask another node.`
  return new StoreError('store-unusable', message, { height })
}
