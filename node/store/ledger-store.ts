/**
 * Opens what a node keeps on disk, and holds its parts: Raft's log, the applied chain, the index of its leaves,
 * promises, certificates, pending entries. All parts share one Kv.
 *
 * A crash is harmless because each of these writes is one atomic batch, on disk before anything follows from it:
 * - `open` writes genesis with every record that may never be absent. A missing record is then corruption, and never taken
 *   for "no vote yet".
 * - `RaftLog.persist` writes term, vote, lock and blocks. Raft sends the messages that depend on them afterwards.
 * - `AppliedChain.apply` writes tiles, facts, indexes and the applied height. A block is applied completely or not at
 *   all. The promise to cosign it may be in the same batch.
 * - `Pruning.prune` replaces a block together with the indexes of its entries.
 * - `Promises.clearRecovering` lifts the mark of a recovering node and spends its vote of the term.
 */
import { refOf } from '../../consensus/log.ts'
import { utf8 } from '../../src/bytes.ts'
import type { ChainState } from '../../src/ledger/chain.ts'
import { type Genesis, readGenesis } from '../../src/ledger/genesis.ts'
import { DISK_RESERVE_BYTES } from './base/disk.ts'
import { corruption } from './base/store-error.ts'
import type { Archive } from './blocks/archive/archive.ts'
import { AppliedChain } from './chain/applied-chain.ts'
import { Imports } from './chain/imports.ts'
import { LeafIndex } from './chain/leaf-index.ts'
import { Pruning } from './chain/pruning.ts'
import { logWrites, RaftLog, toRaftBlock } from './chain/raft-log.ts'
import { ValueList } from './chain/value-list.ts'
import type { AppliedBlock } from './index/derived.ts'
import type { StoreKv } from './index/indexed-kv.ts'
import type { LiveIndex } from './index/live-index.ts'
import type { BlockFacts } from './records/block-facts.ts'
import { Certificates } from './records/certificates.ts'
import { checkedKv } from './records/checked-kv.ts'
import { META } from './records/keys.ts'
import type { Kv } from './records/kv.ts'
import type { MemberHistory } from './records/member-history.ts'
import * as meta from './records/meta.ts'
import { PendingStore } from './records/pending-store.ts'
import { Promises } from './records/promises.ts'
import type { TreeStore } from './records/tree-store.ts'
import { type CorruptRead, watchedKv } from './records/watched-kv.ts'
import { Scrubbing } from './scrub/scrubbing.ts'

export { corruption, foreignStore, StoreError } from './base/store-error.ts'
export type { AppliedChain } from './chain/applied-chain.ts'
export type { Pruned } from './chain/pruning.ts'
export { toRaftBlock } from './chain/raft-log.ts'
export { VALUES_READ_MAX } from './chain/value-list.ts'
export type { AppliedBlock } from './index/derived.ts'
export type { IndexEvent } from './index/index-upkeep.ts'
export type { BlockFacts } from './records/block-facts.ts'
export type { MemberHistory } from './records/member-history.ts'
export type { Checkpointed, Recovering } from './records/meta.ts'
export type { TreeStore } from './records/tree-store.ts'
export { appliedRetention } from './scrub/tombstone-check.ts'

export interface StoreOptions {
  /**
   * Whether the node has never run. Otherwise an empty store means a lost disk, and is marked: the node has forgotten
   * what it signed.
   */
  readonly fresh?: boolean
  /** With less free space than this the disk counts as full; DISK_RESERVE_BYTES by default. */
  readonly reserveBytes?: number
}

export class LedgerStore {
  readonly log: RaftLog
  readonly chain: AppliedChain
  readonly values: ValueList
  readonly leaves: LeafIndex
  readonly promises: Promises
  readonly certificates: Certificates
  readonly pending: PendingStore
  readonly pruning: Pruning
  readonly scrubbing: Scrubbing
  /** Undefined if the large indexes are not in files of their own. */
  readonly indexes: LiveIndex | undefined
  readonly imports: Imports
  /** Undefined if the layout allows none. Its address is empty if none is set. */
  readonly archive: Archive | undefined
  /** `install` waits for this after each batch. */
  onInstalled: () => Promise<void> = async () => {}
  /** Is told of each read that meets corruption. */
  onCorruptRead: (read: CorruptRead) => void = () => {}
  /** Is told of each write that waits for the disk. */
  onSyncedWrite: () => void = () => {}
  readonly #kv: Kv
  readonly #reserveBytes: number

  private constructor(checked: Kv, genesis: Genesis, reserveBytes: number, { index, archive }: StoreKv) {
    this.indexes = index
    this.archive = archive
    const kv: Kv = {
      ...watchedKv(checked, (read) => this.onCorruptRead(read)),
      write: (batch, sync) => {
        if (sync) this.onSyncedWrite()
        return checked.write(batch, sync)
      },
    }
    this.#kv = kv
    this.#reserveBytes = reserveBytes
    this.chain = new AppliedChain(kv, genesis)
    this.log = new RaftLog(kv, this.chain)
    this.values = new ValueList(kv, this.chain)
    this.leaves = new LeafIndex(kv, this.chain, this.values)
    this.promises = new Promises(kv, this.chain)
    this.certificates = new Certificates(kv, this.chain)
    this.pending = new PendingStore(kv)
    this.imports = new Imports(kv, this.chain)
    this.pruning = new Pruning(kv, this.chain, archive)
    this.scrubbing = new Scrubbing(checked, this.chain, archive)
  }

  /**
   * Opens the store over `raw`, and writes genesis into an empty one. Throws StoreError: `store-version`,
   * `store-mismatch` for another ledger, `store-damaged`.
   * @param founding genesis, or the bytes of its block
   */
  static async open(
    raw: StoreKv,
    founding: Genesis | Uint8Array,
    options: StoreOptions = {},
  ): Promise<LedgerStore> {
    const { fresh = false, reserveBytes = DISK_RESERVE_BYTES } = options
    const genesis = founding instanceof Uint8Array ? readGenesis(founding) : founding
    await meta.checkLayout(raw)
    const kv = checkedKv(raw)
    const store = new LedgerStore(kv, genesis, reserveBytes, raw)
    const version = await kv.get(META.version)
    if (version !== undefined) {
      meta.checkVersion(version, genesis.block.id)
      await store.chain.reload()
      return store
    }
    for await (const _ of kv.range(ANYTHING)) throw corruption('The store has lost its version record.')
    await store.chain.apply(
      [{ block: genesis.block, entries: [] }],
      [
        meta.versionWrite(genesis.block.id),
        meta.hardStateWrite(meta.NO_HARD_STATE),
        meta.certifiedWrite({ block: refOf(toRaftBlock(genesis.block)), proof: { kind: 'genesis' } }),
        meta.cosignedWrite(meta.NOTHING_COSIGNED),
        ...logWrites([genesis.block]),
        ...(fresh ? [] : [meta.recoveringWrite({ keys: [], why: 'lost' })]),
      ],
    )
    return store
  }

  /** Makes the store writable again after a failed write, and reads its state from the disk. */
  async reopen(): Promise<void> {
    await this.#kv.reopen()
    await this.chain.reload()
  }

  /** Adds the index records that earlier releases did not write. Returns their numbers. */
  async completeIndexes(): Promise<{ statements: number; values: number }> {
    // Index files are derived by this release, and reading them may have to wait for a rebuild.
    const statements = this.indexes ? 0 : await this.leaves.addStatements()
    // No earlier release has written to a store with archived blocks, and a start must not wait for the archive.
    return { statements, values: this.archive?.state.next ? 0 : await this.values.addMissing() }
  }

  /** Whether the node should stop writing before the disk is full. */
  async lowOnSpace(): Promise<boolean> {
    return (await this.#kv.free()) < this.#reserveBytes
  }

  /**
   * Adds blocks that did not come through Raft, such as those of a backup, to the log and applies them, in one batch.
   */
  async install(blocks: readonly AppliedBlock[]): Promise<void> {
    if (blocks.length > 0) await this.chain.apply(blocks, logWrites(blocks.map(({ block }) => block)))
    await this.onInstalled()
  }

  close(): Promise<void> {
    return this.#kv.close()
  }

  // What most callers ask of the chain.

  get genesis(): Genesis {
    return this.chain.genesis
  }

  get tip(): BlockFacts {
    return this.chain.tip
  }

  get state(): ChainState {
    return this.chain.state
  }

  get members(): MemberHistory {
    return this.chain.members
  }

  get tree(): TreeStore {
    return this.chain.tree
  }
}

/** Every key of the store begins with a letter. */
const ANYTHING = { from: utf8('A'), to: utf8('['), limit: 1 }
