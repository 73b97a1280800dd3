/**
 * The archive of a store: its catalog, its bucket, and the blocks that only the bucket has. A local copy of a block goes
 * before the segment's. Writing one marks the segment as stale, until the archiver has packed it again.
 */
import type { BlobStore } from '../../../blob/blob-store.ts'
import { ArchiveError } from '../../base/archive-error.ts'
import { corruption } from '../../base/store-error.ts'
import { blockKey } from '../../records/keys.ts'
import type { Kv, KvWrite } from '../../records/kv.ts'
import {
  type ArchiveState,
  Catalog,
  FORMER_MAX,
  type SegmentRecord,
  staleWrite,
  stateWrite,
} from './catalog.ts'
import { GuardedReads } from './guarded-reads.ts'
import { openBucket } from './open-bucket.ts'
import { SegmentCache } from './segment-cache.ts'
import { SegmentError } from './segment-reader.ts'

const READ_TIMEOUT_MS = 10_000
/** Pruning waits for the archiver once this many segments have local copies that must be uploaded. */
const STALE_MAX = 4

export interface ArchiveOptions {
  /** The address of the archive. By default, the one that the store has recorded. */
  readonly archive?: string | undefined
  readonly openBucket?: (address: string) => Promise<BlobStore>
}

/** What a block has at one place: the length and the bytes of a leaf, or a tombstone. Its checksum was right. */
export interface BlockPiece {
  readonly bytes: Uint8Array
  readonly blockHash: Uint8Array
}

/** Tells whether a block of some heights was written since the watch began. */
export interface BlockWatch {
  readonly first: number
  last: number
  isTouched: boolean
}

const EMPTY = { former: [], next: 0, freed: 0, verified: 0, segments: 0, bytes: 0, localBytes: 0 }

export class Archive {
  readonly catalog: Catalog
  /** The last heights of the segments that are missing or corrupt in the bucket. */
  readonly lost = new Set<number>()
  /** By the last height of each stale segment: a number that grows with each write of one of its blocks. */
  readonly stale = new Map<number, number>()
  /** Is called when a read has failed. */
  onFailedRead: (error: ArchiveError) => void = () => {}
  watch: BlockWatch | undefined
  readonly #records: Kv
  readonly #options: ArchiveOptions
  readonly #closing = new AbortController()
  readonly #buckets = new Map<string, Promise<BlobStore>>()
  #state: ArchiveState = { ...EMPTY, address: '' }
  #reads!: GuardedReads
  #cache!: SegmentCache
  #found: SegmentRecord | undefined
  #commits = 0
  #progress = Promise.withResolvers<unknown>()

  /** Call `reload` first. Sends no request before one is needed. */
  constructor(records: Kv, options: ArchiveOptions = {}) {
    this.#records = records
    this.catalog = new Catalog(records)
    this.#options = options
    this.#connect()
  }

  /** Takes the state from the disk. */
  async reload(): Promise<void> {
    const stored = (await this.catalog.state()) ?? { ...EMPTY, address: '' }
    const { archive: address = stored.address } = this.#options
    const former = [stored.address, ...stored.former].filter((each) => each !== address && stored.next > 0)
    // The archiver may run meanwhile. So no stale mark is ever absent, and the state never has a segment before its mark.
    if (stored.next > 0) for (const last of await this.catalog.stale()) this.stale.set(last, 1)
    this.#state = { ...stored, address, former: former.slice(0, FORMER_MAX) }
    this.#found = undefined
    this.#commits++
    if (this.#reads.name !== address) this.#connect()
  }

  /** The address is empty if there is no archive. */
  get state(): ArchiveState {
    return this.#state
  }

  get reads(): Pick<GuardedReads, 'counts'> {
    return this.#reads
  }

  /** Changes whenever the catalog does. */
  get commits(): number {
    return this.#commits
  }

  /** Throws OperationError `usage` if the address is invalid, or its SDK is not installed. */
  async bucket(address = this.#state.address): Promise<BlobStore> {
    const opened = this.#buckets.get(address) ?? (this.#options.openBucket ?? openBucket)(address)
    this.#buckets.set(address, opened)
    return (await opened).with({ signal: this.#closing.signal })
  }

  /** Whether only the archive has the block. */
  async isRemote(height: number): Promise<boolean> {
    return height < this.#state.next && !(await this.#records.hasMany([blockKey(height)]))[0]
  }

  /** The segment with a height below `state.next`. */
  async segmentAt(height: number): Promise<SegmentRecord> {
    const known = this.#found
    if (known && known.name.first <= height && height <= known.name.last) return known
    const commits = this.#commits
    const found = await this.catalog.find(height)
    if (!found) throw corruption('The record of an archived block is missing.', { height })
    if (commits === this.#commits) this.#found = found
    return found
  }

  /** The block as its segment has it. Throws ArchiveError. */
  block(height: number): Promise<Uint8Array> {
    return this.#read(height, (record) => this.#cache.block(record, height))
  }

  /** Throws ArchiveError. */
  piece(height: number, place: number): Promise<BlockPiece> {
    return this.#read(height, (record) => this.#cache.piece(record, height, place))
  }

  /** The marks that must be in the batch which writes these blocks. Call it within `chain.rewriting` for applied ones. */
  async noteWrites(heights: readonly number[]): Promise<KvWrite[]> {
    const { watch } = this
    if (watch && heights.some((height) => height >= watch.first && height <= watch.last))
      watch.isTouched = true
    const writes: KvWrite[] = []
    for (const height of heights.filter((each) => each < this.#state.next)) {
      const { last } = (await this.segmentAt(height)).name
      this.stale.set(last, (this.stale.get(last) ?? 0) + 1)
      writes.push(staleWrite(last, true))
    }
    return writes
  }

  /** Writes records and a new state in one batch, which is on the disk when the promise resolves. One caller at a time. */
  async commit(changes: Partial<ArchiveState>, writes: readonly KvWrite[] = []): Promise<void> {
    const state = { ...this.#state, ...changes }
    await this.#records.write([...writes, stateWrite(state)], true)
    this.#state = state
    this.#found = undefined
    this.#commits++
  }

  /**
   * Waits until the block may get a local copy again. Otherwise pruning could bring more of the archive back than the disk
   * holds. Throws ArchiveError if the archiver fails meanwhile.
   */
  async roomFor(height: number): Promise<void> {
    if (height >= this.#state.next) return
    const { last } = (await this.segmentAt(height)).name
    while (this.stale.size >= STALE_MAX && !this.stale.has(last)) {
      this.#closing.signal.throwIfAborted()
      const failure = await this.#progress.promise
      if (failure) throw new ArchiveError('Pruning waits until the archive accepts uploads.', {}, failure)
    }
  }

  /** The archiver calls this after each step, with its error if it has failed. */
  progressed(failure?: unknown): void {
    this.#progress.resolve(failure)
    this.#progress = Promise.withResolvers()
  }

  /** Ends all requests, and lets later ones fail. */
  close(): void {
    this.#closing.abort(new ArchiveError('The node is stopping.'))
    this.progressed()
  }

  #connect(): void {
    this.#reads = new GuardedReads(this.#state.address, () => {
      const { address, former } = this.#state
      const open = async (each: string) => (await this.bucket(each)).with({ timeoutMs: READ_TIMEOUT_MS })
      return Promise.all([address, ...former].map(open))
    })
    this.#cache = new SegmentCache(this.#reads)
  }

  async #read<T>(height: number, read: (record: SegmentRecord) => Promise<T>): Promise<T> {
    const record = await this.segmentAt(height)
    try {
      return await read(record)
    } catch (cause) {
      // The archiver may have replaced and deleted the segment meanwhile.
      if ((await this.segmentAt(height)).name.hash !== record.name.hash) return this.#read(height, read)
      if (cause instanceof SegmentError) this.lost.add(record.name.last)
      const error = unreadable(height, cause)
      this.onFailedRead(error)
      throw error
    }
  }
}

/** The error for a read of an archived block. Clients see it, so it does not name the bucket. */
function unreadable(height: number, cause: unknown): ArchiveError {
  const lost = cause instanceof SegmentError
  const why = lost ? 'which has lost it' : 'which is unavailable'
  const message = `Block ${height} is in this node's archive, ${why}. Try again later, or ask another node.`
  return new ArchiveError(message, { height, ...(lost && { lost }) }, cause)
}
