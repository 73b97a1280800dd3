/**
 * What a node keeps on disk. `StoreParts` has the three parts, and the order in which a batch reaches them. `LedgerStore` is
 * what the ledger uses: Raft's log, the applied chain, the index of its leaves, promises, certificates, pending entries.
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
import { SerialQueue } from '../platform/serial-queue.ts'
import { DISK_RESERVE_BYTES } from './base/disk.ts'
import { corruption, ioError, StoreError } from './base/store-error.ts'
import type { Archive } from './blocks/archive/archive.ts'
import { Blocks } from './blocks/blocks.ts'
import { AppliedChain } from './chain/applied-chain.ts'
import { Imports } from './chain/imports.ts'
import { LeafIndex } from './chain/leaf-index.ts'
import { type Batch, type CorruptRead, reporting } from './chain/parts.ts'
import { Pruning } from './chain/pruning.ts'
import { logWrites, RaftLog, toRaftBlock } from './chain/raft-log.ts'
import { ValueList } from './chain/value-list.ts'
import type { AppliedBlock } from './index/derived.ts'
import { Index } from './index/index.ts'
import type { LiveIndex } from './index/live-index.ts'
import type { BlockFacts } from './records/block-facts.ts'
import { Certificates } from './records/certificates.ts'
import { checkedKv, type Records } from './records/checked-kv.ts'
import { META } from './records/keys.ts'
import type { Kv, KvWrite } from './records/kv.ts'
import type { MemberHistory } from './records/member-history.ts'
import * as meta from './records/meta.ts'
import { PendingStore } from './records/pending-store.ts'
import { Promises } from './records/promises.ts'
import type { TreeStore } from './records/tree-store.ts'
import { Scrubbing } from './scrub/scrubbing.ts'

export { decodePaced } from './base/paced-reads.ts'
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

export class StoreParts {
  readonly records: Records
  readonly blocks: Blocks
  readonly index: Index
  /** Writes of blocks, reopening and closing. */
  readonly #turns = new SerialQueue()
  readonly #onClosed: () => void

  constructor(records: Records, blocks: Blocks, index: Index, onClosed = () => {}) {
    this.records = records
    this.blocks = blocks
    this.index = index
    this.#onClosed = onClosed
  }

  /** All three parts in one Kv, as in layout 4. */
  static within(kv: Kv): StoreParts {
    const records = checkedKv(kv)
    return new StoreParts(records, new Blocks(records), new Index(records))
  }

  get archive(): Archive | undefined {
    return this.blocks.archive
  }

  /**
   * One atomic write of records decides whether a batch has happened:
   * 1. The files of new blocks are synced, and then the list of the files that they replace.
   * 2. The records are written, with the pointers to the files, the index's amendments and the archive's stale marks.
   * 3. The replaced files are removed. After a crash between 1 and 3, `Blocks.removeOrphans` clears up.
   * 4. The index takes the new records into memory. After a crash, it derives them from the blocks again.
   */
  readonly write = async (batch: Batch, sync: boolean): Promise<void> => {
    const { blocks = [], freed = [], applied, pruned } = batch
    const { files: indexFiles } = this.index
    for (const { bytes } of blocks) indexFiles?.countBlock(bytes?.length ?? 0)
    if (applied !== undefined && indexFiles?.isFull) await indexFiles.flush()
    const indexed = this.index.stage(batch.index ?? [], applied)
    const records = [...(batch.records ?? []), ...indexed.records]
    if (applied !== undefined) records.push(meta.appliedWrite(applied))
    if (pruned !== undefined) records.push(meta.prunedWrite(pruned))
    // Pruning writes `pruned` together with a block. A later value of it must not overtake that write.
    if (blocks.length + freed.length > 0 || pruned !== undefined || this.records.refusal)
      await this.#turns.run(() => this.#writeWithBlocks(batch, records, sync))
    else await this.records.write(records, sync)
    indexed.adopt()
  }

  async #writeWithBlocks(
    { blocks = [], freed = [] }: Batch,
    others: readonly KvWrite[],
    sync: boolean,
  ): Promise<void> {
    if (this.records.refusal) throw this.records.refusal
    const { files, archive } = this.blocks
    const marks = (await archive?.noteWrites(blocks.map(({ height }) => height))) ?? []
    try {
      const { created, records, leaving } = await this.blocks.plan([
        ...blocks,
        ...freed.map((height) => ({ height })),
      ])
      const creating = created.map(({ name, bytes }) => files!.create(name, bytes))
      // A failure counts only when all have ended: no file may appear after the search for orphans.
      await Promise.allSettled(creating)
      await Promise.all(creating)
      if (leaving.length > 0) await files!.noteLeaving(leaving)
      await this.records.write([...records, ...others, ...marks], sync || created.length + leaving.length > 0)
      if (leaving.length > 0) await files!.remove(leaving)
    } catch (error) {
      this.records.refusal = ioError(error)
      throw this.records.refusal
    }
  }

  /** Makes the store writable again after a failed write, which the disk has completely or not at all. */
  async reopen(): Promise<void> {
    // A rebuild of the index may need a block back from a peer. So it delays the reopening only of a store that takes writes.
    await this.records.write([], false).then(
      () => this.index.files?.checkAvailable(),
      () => {},
    )
    await this.#turns.run(async () => {
      // Work in the background goes on, and must not write by what memory knew before the failure.
      this.records.refusal ??= new StoreError('store-failed', 'The store is being reopened. Try again.')
      await this.records.reopen()
      await this.blocks.removeOrphans()
      await this.archive?.reload()
      await this.index.files?.amendments.load()
      this.records.refusal = undefined
    })
    await this.index.files?.recover()
    this.index.files?.checkAvailable()
  }

  async close(): Promise<void> {
    await this.index.files?.close()
    this.archive?.close()
    await this.#turns.run(() => this.records.close()).finally(this.#onClosed)
  }
}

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
  /** Their reads do not report to `onCorruptRead`. */
  readonly parts: StoreParts
  /** For the outbox and cursors. A write waits for a reopening, which refuses those to `parts.records`. */
  readonly records: Pick<Kv, 'get' | 'range' | 'write'>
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
  readonly #reserveBytes: number

  private constructor(given: StoreParts, genesis: Genesis, reserveBytes: number) {
    this.parts = given
    this.records = { ...given.records, write: (records, sync) => given.write({ records }, sync) }
    this.indexes = given.index.files
    this.archive = given.archive
    this.#reserveBytes = reserveBytes
    const write = (batch: Batch, sync: boolean) => {
      if (sync) this.onSyncedWrite()
      return given.write(batch, sync)
    }
    const parts = reporting({ ...given, write }, (read) => this.onCorruptRead(read))
    this.chain = new AppliedChain(parts, genesis)
    this.log = new RaftLog(parts, this.chain)
    this.values = new ValueList(parts, this.chain)
    this.leaves = new LeafIndex(parts, this.chain, this.values)
    this.promises = new Promises(parts.records, this.chain)
    this.certificates = new Certificates(parts.records, this.chain)
    this.pending = new PendingStore(parts.records)
    this.imports = new Imports(parts.records, this.chain)
    this.pruning = new Pruning(parts, this.chain, this.archive)
    this.scrubbing = new Scrubbing(given, this.chain)
  }

  /**
   * Opens the store, and writes genesis into an empty one. Throws StoreError: `store-version`,
   * `store-mismatch` for another ledger, `store-damaged`.
   * @param source a bare Kv holds all three parts
   * @param founding genesis, or the bytes of its block
   */
  static async open(
    source: StoreParts | Kv,
    founding: Genesis | Uint8Array,
    options: StoreOptions = {},
  ): Promise<LedgerStore> {
    const { fresh = false, reserveBytes = DISK_RESERVE_BYTES } = options
    const genesis = founding instanceof Uint8Array ? readGenesis(founding) : founding
    const parts = source instanceof StoreParts ? source : StoreParts.within(source)
    await meta.checkLayout(parts.records.unchecked)
    const store = new LedgerStore(parts, genesis, reserveBytes)
    const version = await parts.records.get(META.version)
    if (version !== undefined) {
      meta.checkVersion(version, genesis.block.id)
      await store.chain.reload()
      return store
    }
    for await (const _ of parts.records.keys(ANYTHING))
      throw corruption('The store has lost its version record.')
    const { records, blocks } = logWrites([genesis.block])
    records.push(
      meta.versionWrite(genesis.block.id),
      meta.hardStateWrite(meta.NO_HARD_STATE),
      meta.certifiedWrite({ block: refOf(toRaftBlock(genesis.block)), proof: { kind: 'genesis' } }),
      meta.cosignedWrite(meta.NOTHING_COSIGNED),
      ...(fresh ? [] : [meta.recoveringWrite({ keys: [], why: 'lost' })]),
    )
    await store.chain.apply([{ block: genesis.block, entries: [] }], { records, blocks })
    return store
  }

  /** Makes the store writable again after a failed write, and reads its state from the disk. */
  async reopen(): Promise<void> {
    await this.parts.reopen()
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
    return (await this.parts.records.free()) < this.#reserveBytes
  }

  /**
   * Adds blocks that did not come through Raft, such as those of a backup, to the log and applies them, in one batch.
   */
  async install(blocks: readonly AppliedBlock[]): Promise<void> {
    if (blocks.length > 0) await this.chain.apply(blocks, logWrites(blocks.map(({ block }) => block)))
    await this.onInstalled()
  }

  close(): Promise<void> {
    return this.parts.close()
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
