/**
 * Moves final blocks to the archive, one segment in each step. A crash between any two writes loses nothing:
 * 1. The segment is uploaded, and read back. Until step 2, it is a leftover that is adopted or deleted later.
 * 2. One batch adds it to the catalog, and marks the version that it replaces for deletion.
 * 3. The segment is verified again, unless that has just happened. The local copies are freed, and then the state says so.
 */
import { equalBytes } from '../../../src/bytes.ts'
import { invariant } from '../../../src/errors.ts'
import type { Block } from '../../../src/ledger/block.ts'
import { OperationError } from '../../platform/operation-error.ts'
import type { Paced } from '../../platform/paced.ts'
import { decodePaced } from '../base/paced-reads.ts'
import { corruption, StoreError } from '../base/store-error.ts'
import type { Archive, BlockWatch } from '../blocks/archive/archive.ts'
import { obsoleteWrite, type SegmentRecord, segmentWrite, staleWrite } from '../blocks/archive/catalog.ts'
import { claimArchive } from '../blocks/archive/owner.ts'
import {
  SEGMENT_BLOCKS_MAX,
  SEGMENT_BYTES,
  SEGMENT_LEAVES_MAX,
  type Segment,
  type SegmentHead,
  SegmentWriter,
} from '../blocks/archive/segment.ts'
import { listSegments, type SegmentName, segmentPath } from '../blocks/archive/segment-name.ts'
import { unlessLost, upload, verifySegment } from '../blocks/archive/transfer.ts'
import type { LedgerStore } from '../ledger-store.ts'
import { certificateSize } from '../records/meta.ts'
import { pinnedHeights } from './pinned-blocks.ts'

/** Raft's writes wait while files are removed. */
const FREED_AT_ONCE = 64
/** The share of the free space that local copies of archived blocks may take. */
const FREE_SHARE = 0.25

export interface ArchiverOptions {
  /** The name of the node. */
  readonly node: string
  /** The newest blocks keep their local copies, up to this size. */
  readonly keepBytes: number
  readonly segmentBytes?: number
  readonly paced?: Paced
}

export interface ArchiveSetting extends ArchiverOptions {
  readonly address: string
}

/** The blocks from `first` up to `next` that will form the next segment. */
interface Run {
  readonly first: number
  next: number
  bytes: number
  leaves: number
}

export class Archiver {
  readonly #store: LedgerStore
  readonly #archive: Archive
  readonly #options: Required<ArchiverOptions>
  /** By first height: segments that the bucket has beyond the catalog. Undefined until the bucket was listed. */
  #leftovers: Map<number, SegmentName> | undefined
  /** The hash of the segment that was verified in the step before. */
  #justAdded: string | undefined
  #run: Run = { first: -1, next: -1, bytes: 0, leaves: 0 }

  constructor(store: LedgerStore, options: ArchiverOptions) {
    const { archive } = store
    invariant(archive?.state.address, 'The store was opened with an archive.')
    this.#store = store
    this.#archive = archive
    this.#options = { segmentBytes: SEGMENT_BYTES, paced: async (work) => work(), ...options }
  }

  /** Throws unless the bucket responds, and is this node's. */
  async claim(): Promise<void> {
    const owner = { genesis: this.#store.genesis.block.id, node: this.#options.node }
    await claimArchive(await this.#archive.bucket(), owner)
  }

  /** The height of the newest final block. */
  async finalHeight(): Promise<number> {
    const note = await this.#store.certificates.newest()
    return (note && (await this.#store.chain.factsAtSize(certificateSize(note)))?.height) || 0
  }

  /**
   * Archives the next segment. Returns false if there are too few blocks for one.
   * @param end the first height that must stay out. A node reads its newest final block when it starts.
   * @param mayBeShort whether fewer blocks are enough
   */
  async packNext(end: number, mayBeShort = false): Promise<boolean> {
    const [archive, { paced }] = [this.#archive, this.#options]
    const first = archive.state.next
    const leftover = (await this.#listLeftovers()).get(first)
    const last = (await this.#lastOfFullRun(end, leftover)) ?? (mayBeShort && !leftover ? end - 1 : undefined)
    if (last === undefined) return false
    await this.claim()
    const bucket = await archive.bucket()
    await this.#watching(first, last, async (watch) => {
      let head =
        leftover?.last === last ? await unlessLost(verifySegment(bucket, leftover, paced)) : undefined
      if (!head || !(await this.#hasOwnBlocks(head))) {
        const segment = await this.#pack(first, last)
        head = segment.head
        await upload(bucket, head.name, segment.bytes, paced)
      } else await bucket.flush(segmentPath(head.name))
      await this.#add(head, watch, leftover?.last === last ? leftover : undefined)
      this.#justAdded = head.name.hash
    })
    return true
  }

  /** Packs a stale or lost segment again. Throws ArchiveError if one of its blocks is neither local nor in the bucket. */
  async repack(last: number): Promise<void> {
    const archive = this.#archive
    const old = await archive.segmentAt(last)
    await this.claim()
    await this.#watching(old.name.first, last, async (watch) => {
      const { head, bytes } = await this.#pack(old.name.first, last)
      await upload(await archive.bucket(), head.name, bytes, this.#options.paced)
      const wasFreed = last < archive.state.freed
      await this.#store.chain.rewriting(async () => {
        const { state } = archive
        const growth = head.bytes - old.bytes
        await archive.commit(
          { bytes: state.bytes + growth, localBytes: state.localBytes + (wasFreed ? 0 : growth) },
          [segmentWrite(head), obsoleteWrite(old.name, true), obsoleteWrite(head.name, false)],
        )
        archive.lost.delete(last)
        if (watch.isTouched) return
        if (wasFreed) await this.#freeBlocks(old)
        await archive.commit({}, [staleWrite(last, false)])
        archive.stale.delete(last)
      })
      if (wasFreed) await this.#store.parts.blocks.compact(old.name.first, last)
    })
  }

  /**
   * Frees the local copies of the oldest segment that has them. Returns false if they must stay.
   * @param end the first height that must stay local
   */
  async freeNext(end = Number.POSITIVE_INFINITY): Promise<boolean> {
    const [archive, { chain, indexes }] = [this.#archive, this.#store]
    const { freed, next, localBytes } = archive.state
    const justAdded = this.#justAdded
    this.#justAdded = undefined
    if (freed === next) return false
    const isTight = localBytes > FREE_SHARE * (await this.#store.parts.records.free())
    if (!isTight && localBytes <= this.#options.keepBytes) return false
    const record = await archive.segmentAt(freed)
    const { last, hash } = record.name
    const mustStay = () => archive.stale.has(last) || archive.lost.has(last)
    if (last >= end || mustStay()) return false
    if (hash !== justAdded) await this.#verifyAgain(record.name, isTight)
    // After a crash, the index records that are only in memory are derived from their blocks again.
    if (indexes && indexes.durableHeight < last) await indexes.flush()
    const hadSmallBlocks = await chain.rewriting(async () => {
      if (mustStay()) return undefined
      const found = await this.#freeBlocks(record)
      await archive.commit({ freed: last + 1, localBytes: localBytes - record.bytes })
      return found
    })
    if (hadSmallBlocks) await this.#store.parts.blocks.compact(record.name.first, last)
    return hadSmallBlocks !== undefined
  }

  /**
   * The upload may be months ago, and the local copies may be the last ones.
   * @param isTight whether the disk is filling. A bucket that fails as a whole must then not stop ordering.
   */
  async #verifyAgain(name: SegmentName, isTight: boolean): Promise<void> {
    const archive = this.#archive
    try {
      await this.claim()
    } catch (error) {
      if (isTight && error instanceof OperationError) return
      throw error
    }
    try {
      const head = await unlessLost(verifySegment(await archive.bucket(), name, this.#options.paced))
      if (!head) archive.lost.add(name.last)
    } catch {
      // Only this object is unreadable, as in a cold storage class. A new upload replaces it.
      await this.repack(name.last)
    }
  }

  async #listLeftovers(): Promise<ReadonlyMap<number, SegmentName>> {
    if (this.#leftovers) return this.#leftovers
    await this.claim()
    const names = await listSegments(await this.#archive.bucket())
    // Of two versions, the one with more tombstones is listed later.
    const beyond = names.filter(({ first }) => first >= this.#archive.state.next)
    this.#leftovers = new Map(beyond.map((name) => [name.first, name]))
    return this.#leftovers
  }

  /** The last height of the next segment, if the blocks below `end` fill one. */
  async #lastOfFullRun(end: number, leftover: SegmentName | undefined): Promise<number | undefined> {
    const [{ state }, { blocks }] = [this.#archive, this.#store.parts]
    if (this.#run.first !== state.next)
      this.#run = { first: state.next, next: state.next, bytes: 0, leaves: 0 }
    const run = this.#run
    // A segment of an earlier store of this node keeps its heights, so that the following ones fit, too.
    const bytesMax = leftover ? 2 * SEGMENT_BYTES : this.#options.segmentBytes
    const last = Math.min(run.first + SEGMENT_BLOCKS_MAX - 1, leftover?.last ?? Number.POSITIVE_INFINITY)
    for (; run.bytes < bytesMax && run.next <= last; run.next++) {
      if (run.next >= end) return undefined
      const { size, firstIndex } = (await this.#store.chain.facts(run.next))!
      if (run.leaves + size - firstIndex > SEGMENT_LEAVES_MAX) break
      const sizes = (await blocks.pieceSizes(run.next)) ?? [(await blocks.local(run.next))?.length ?? 0]
      run.bytes += await this.#options.paced(() => sizes.reduce((sum, each) => sum + each))
      run.leaves += size - firstIndex
    }
    return run.next - 1
  }

  async #pack(first: number, last: number): Promise<Segment> {
    const { chain, certificates, genesis, members } = this.#store
    const writer = new SegmentWriter(genesis.block.id)
    for (let height = first; height <= last; height++) {
      const block = await this.#verifiedBlock(height)
      await this.#options.paced(() => writer.addBlock(block))
    }
    const [from, to] = [(await chain.facts(first))!.size, (await chain.facts(last))!.size]
    const room = writer.bytes + SEGMENT_BYTES
    for (let kept = await certificates.firstFrom(from); kept && kept.size <= to; ) {
      const isOfChange = members.boundaryAbove(kept.size - 1) === kept.size
      if (isOfChange || writer.bytes < room) writer.addCertificate(kept.size, kept.note)
      kept = await certificates.firstFrom(kept.size + 1)
    }
    return writer.finish()
  }

  /** The block, if all of its leaves are those of the tree. */
  async #verifiedBlock(height: number): Promise<Block> {
    const block = await decodePaced((await this.#store.chain.blockBytes(height))!, this.#options.paced)
    if (!block) throw corruption('A block does not match its seal.', { height })
    return block
  }

  /** Whether a segment from the bucket is what this store would write, except for its certificates. */
  async #hasOwnBlocks(head: SegmentHead): Promise<boolean> {
    if (head.genesis !== this.#store.genesis.block.id) return false
    const own = (await this.#pack(head.name.first, head.name.last)).head
    return own.blocks.every((block, i) => {
      const { firstIndex, rows, sha256: hash } = head.blocks[i]!
      return firstIndex === block.firstIndex && equalBytes(hash, block.sha256) && equalBytes(rows, block.rows)
    })
  }

  #add(head: SegmentHead, watch: BlockWatch, replaced: SegmentName | undefined): Promise<void> {
    const archive = this.#archive
    const { last } = head.name
    return this.#store.chain.rewriting(async () => {
      const { next, segments, bytes, localBytes } = archive.state
      // An earlier attempt has seemed to fail, and the store was reopened since.
      if (next !== watch.first) return
      await archive.commit(
        {
          next: last + 1,
          segments: segments + 1,
          bytes: bytes + head.bytes,
          localBytes: localBytes + head.bytes,
        },
        [
          segmentWrite(head),
          ...(replaced && replaced.hash !== head.name.hash ? [obsoleteWrite(replaced, true)] : []),
          ...(watch.isTouched ? [staleWrite(last, true)] : []),
        ],
      )
      if (watch.isTouched) archive.stale.set(last, 1)
    })
  }

  /** A block that is pruned while its segment is on the way makes that segment stale. */
  async #watching(first: number, last: number, work: (watch: BlockWatch) => Promise<void>): Promise<void> {
    const watch = { first, last, isTouched: false }
    // A write that has begun already ends first.
    await this.#store.chain.rewriting(async () => {
      this.#archive.watch = watch
    })
    await work(watch).finally(() => {
      this.#archive.watch = undefined
    })
  }

  /** Returns whether LevelDB had some of the blocks itself. */
  async #freeBlocks({ name: { first, last } }: SegmentRecord): Promise<boolean> {
    const { parts } = this.#store
    const pinned = await pinnedHeights(this.#store, first, last)
    const heights = Array.from({ length: last - first + 1 }, (_, i) => first + i)
    const unpinned = heights.filter((height) => !pinned.has(height))
    let hadSmallBlocks = false
    for (let at = 0; at < unpinned.length; at += FREED_AT_ONCE) {
      const some = unpinned.slice(at, at + FREED_AT_ONCE)
      const isLocal = await parts.blocks.areLocal(some)
      const present = some.filter((_, i) => isLocal[i])
      for (const height of present) hadSmallBlocks ||= !(await parts.blocks.pieceSizes(height))
      if (present.length > 0) await parts.write({ freed: present }, false)
    }
    return hadSmallBlocks
  }
}

/**
 * Archives and frees as many blocks as fill segments, for a store that no node runs on. It deletes nothing from the bucket.
 * @param end the first height that must stay local; by default that of the newest final block
 */
export async function archiveAll(archiver: Archiver, end?: number): Promise<void> {
  const limit = end ?? (await archiver.finalHeight())
  while ((await archiver.freeNext()) || (await archiver.packNext(limit))) {}
}

/**
 * Archives the blocks of a new store while they are installed, so that a ledger that is larger than the disk can be rebuilt.
 * If the archive fails, the rest stays local until the node runs.
 * @param end the first height that is not known to be final
 */
export function archiveWhileInstalling(store: LedgerStore, options: ArchiverOptions, end: number): void {
  const archiver = new Archiver(store, options)
  store.onInstalled = () =>
    archiveAll(archiver, Math.min(end, store.tip.height)).catch((error: unknown) => {
      if (error instanceof StoreError) throw error
      store.onInstalled = async () => {}
    })
}
