/**
 * The index of an open store. The records of the newest blocks are in memory, and all others in files. Nothing here needs
 * a write-ahead log: whatever is missing or corrupt is derived from the blocks again.
 */
import { join } from 'node:path'
import { Notices } from '../../platform/notices.ts'
import { SerialQueue } from '../../platform/serial-queue.ts'
import type { RecordReader } from '../base/coding.ts'
import { CorruptFile } from '../base/corrupt-file.ts'
import { ioError, StoreError } from '../base/store-error.ts'
import { type CheckedReads, checkedReads } from '../records/checked-kv.ts'
import { META } from '../records/keys.ts'
import { readsOf } from '../records/level-reads.ts'
import { readApplied } from '../records/meta.ts'
import { Amendments } from './amendments.ts'
import { blockSource } from './block-source.ts'
import { FileBuilder } from './file-builder.ts'
import { closeAll, filesAmong, readIndexDirectory } from './index-directory.ts'
import { IndexFile } from './index-file.ts'
import { type IndexEvent, IndexUpkeep } from './index-upkeep.ts'
import { IndexView } from './index-view.ts'
import { MemoryPart, type Part } from './part.ts'
import type { BlockSource, Change, IndexPlace } from './ports.ts'

/** About 32,000 records. */
export const BUFFER_BYTES = 2.5 * 1024 * 1024
/** The records of this many bytes of blocks go to a file, which bounds the work after a crash. */
const BLOCK_BYTES_MAX = 16 * 1024 * 1024
/** With this many buffers in memory, further blocks wait for a file to be written. */
const BUFFERS_MAX = 4

export class LiveIndex {
  /** How long a read waits for a rebuild before it fails with StoreError `store-failed`. By default there is no limit. */
  waitMs: number | undefined
  onProgress: (height: number) => void = () => {}
  readonly amendments: Amendments
  readonly stored: CheckedReads
  readonly #place: IndexPlace
  readonly #blocks: BlockSource
  readonly #bufferBytes: number
  readonly #view: IndexView
  readonly #builder: FileBuilder
  readonly #flushes = new SerialQueue()
  readonly #waiting = new Set<(error?: unknown) => void>()
  /** Parts for which a read has failed. */
  readonly #needed = new Set<CorruptFile>()
  readonly #upkeep: IndexUpkeep
  #newest: MemoryPart
  #blockBytes = 0
  #isClosed = false
  readonly #events = new Notices<IndexEvent>()

  private constructor(place: IndexPlace, amendments: Amendments, parts: Part[], bufferBytes: number) {
    this.#place = place
    this.#blocks = blockSource(place)
    this.#bufferBytes = bufferBytes
    this.amendments = amendments
    this.stored = checkedReads(readsOf((read) => this.#read(read), false, place.disk.quickReads))
    this.#newest = new MemoryPart((parts.at(-1)?.to ?? -1) + 1)
    this.#view = new IndexView([...parts, this.#newest], amendments)
    this.#builder = new FileBuilder(place, this.#blocks)
    this.#upkeep = new IndexUpkeep({
      ...{ clock: place.clock, amendments, bufferBytes },
      view: this.#view,
      builder: this.#builder,
      onEvent: (event) => this.#report(event),
      onRebuilt: (error) => this.#wake(error),
      onProgress: (height) => this.onProgress(height),
    })
  }

  /** Reads only the directory and the filter of each file. What is missing is rebuilt in the background. */
  static async open(place: IndexPlace, bufferBytes = BUFFER_BYTES): Promise<LiveIndex> {
    const amendments = new Amendments(place.records)
    try {
      await amendments.load()
      const { parts, unused } = await readIndexDirectory(place, await appliedIn(place), blockSource(place))
      for (const name of unused) await place.disk.remove(join(place.directory, name))
      const index = new LiveIndex(place, amendments, parts, bufferBytes)
      void index.#upkeep.run()
      return index
    } catch (error) {
      throw ioError(error)
    }
  }

  /** The blocks above this height are read again after a crash. */
  get durableHeight(): number {
    return this.#view.parts.find((part) => !(part instanceof IndexFile))!.from - 1
  }

  watch(listener: (event: IndexEvent) => void): void {
    this.#events.watch(listener)
  }

  /** If `read` needs a part that is corrupt or missing, it is repeated after the rebuild. Throws StoreError. */
  #read<T>(read: (view: RecordReader) => T, deadlineMs?: number): T | Promise<T> {
    if (this.#isClosed)
      throw new StoreError('store-failed', `The index in ${this.#place.directory} is closed.`)
    try {
      return read(this.#view)
    } catch (error) {
      if (!(error instanceof CorruptFile)) throw ioError(error)
      const until = deadlineMs ?? (this.waitMs && this.#place.clock.elapsed() + this.waitMs)
      return this.#rebuilt(error, until).then(() => this.#read(read, until))
    }
  }

  /** Throws StoreError `store-failed` while a part is being rebuilt that a read has waited for in vain. */
  checkAvailable(): void {
    for (const problem of this.#needed) {
      if (this.#view.parts.some((part) => part.problem?.file === problem.file)) throw unavailable(problem)
      this.#needed.delete(problem)
    }
  }

  /** Whether further blocks must wait for `flush`. */
  get isFull(): boolean {
    return this.#inMemory().length > BUFFERS_MAX
  }

  /** Call this for each block that is written, applied or not. */
  countBlock(bytes: number): void {
    this.#blockBytes += bytes
  }

  /** Call this when the blocks up to `height` have been applied. */
  add(height: number, records: readonly Change[]): void {
    const part = this.#newest
    for (const { key, value } of records) part.set(key, value)
    part.to = Math.max(part.to, height)
    if (part.bytes < this.#bufferBytes && this.#blockBytes < BLOCK_BYTES_MAX) return
    this.flush().catch((error: unknown) => this.#report({ kind: 'failed', error }))
  }

  /** Call this after a failed write, which may have applied blocks all the same. */
  async recover(): Promise<void> {
    const applied = await appliedIn(this.#place)
    while (this.#newest.to < applied) await this.#blocks.extend(this.#newest, async (work) => work())
  }

  /** Writes the records in memory to files. Throws StoreError. */
  flush(): Promise<void> {
    const view = this.#view
    if (this.#newest.to >= this.#newest.from) {
      this.#newest = new MemoryPart(this.#newest.to + 1)
      this.#blockBytes = 0
      view.parts = [...view.parts, this.#newest]
    }
    return this.#flushes.run(async () => {
      for (const part of this.#inMemory().slice(0, -1)) {
        const file = await this.#builder.fromMemory(part).catch((error) => Promise.reject(ioError(error)))
        view.parts = view.parts.map((each) => (each === part ? file : each))
      }
      void this.#upkeep.run()
    })
  }

  /** Resolves when all records are in files, and no rebuild or merge is left. Throws StoreError. */
  async settle(): Promise<void> {
    await this.flush()
    const broken = () => this.#view.parts.find(({ problem }) => problem)
    for (let part = broken(); part; part = broken()) await this.#rebuilt(part.problem!)
    await this.#upkeep.run()
  }

  /** Yields the bytes of each step. A corrupt file is rebuilt in the background. */
  async *verify(): AsyncGenerator<number> {
    await this.flush()
    for (const file of filesAmong(this.#view.parts)) {
      try {
        yield* file.verify()
      } catch (error) {
        if (!(error instanceof CorruptFile)) throw ioError(error)
        void this.#upkeep.run()
      }
    }
    void this.#upkeep.absorb()
  }

  async close(): Promise<void> {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#wake()
    await this.#upkeep.stop()
    // Without this file, which a full disk may not take, the next start is like one after a crash.
    await this.flush().catch(() => {})
    closeAll(this.#view.parts)
  }

  #inMemory(): MemoryPart[] {
    return this.#view.parts.filter((part) => part instanceof MemoryPart)
  }

  /** Settles when the next rebuild ends. */
  #rebuilt(problem: CorruptFile, deadlineMs?: number): Promise<void> {
    const { clock } = this.#place
    return new Promise((resolve, reject) => {
      const end = (error?: unknown) => {
        this.#waiting.delete(end)
        cancel?.()
        if (error === undefined) return resolve()
        this.#needed.add(problem)
        reject(unavailable(problem, error))
      }
      const leftMs = deadlineMs === undefined ? undefined : Math.max(0, deadlineMs - clock.elapsed())
      const cancel = leftMs === undefined ? undefined : clock.after(leftMs, () => end(problem))
      this.#waiting.add(end)
      void this.#upkeep.run()
    })
  }

  #wake(error?: unknown): void {
    for (const end of [...this.#waiting]) end(error)
  }

  #report(event: IndexEvent): void {
    // A failure repeats, so it need not be kept.
    if (this.#events.isWatched || event.kind !== 'failed') this.#events.add(event)
  }
}

/** -1 for a new store. */
async function appliedIn({ records }: IndexPlace): Promise<number> {
  const record = await records.get(META.applied)
  return record ? readApplied(record) : -1
}

/** Not `store-damaged`, which would stop the node. With this code it steps down until the store can be reopened. */
function unavailable(problem: CorruptFile, cause: unknown = problem): StoreError {
  const state =
    cause === problem
      ? 'It is being rebuilt; try again later.'
      : `Its rebuild has failed: ${ioError(cause).message}`
  return new StoreError('store-failed', `${problem.message} ${state}`, { file: problem.file }, { cause })
}
