import { join } from 'node:path'
import type { Paced } from '../../platform/paced.ts'
import { heightsIn, IndexFile } from './index-file.ts'
import { merge, pack } from './pages.ts'
import { ALL_KEYS, MemoryPart, type Part } from './part.ts'
import type { BlockSource, Change, IndexPlace } from './ports.ts'

/** A merge must give a file this many times as large as its largest input, so a record is rewritten three times or so. */
const GROWTH = 6
/** Limits the time to rebuild one file, and the space that a merge needs: about 800 MB. */
const FILE_RECORDS_MAX = 2 ** 24
/** Smaller files count as this large. Each stop of a node writes one. */
const SMALL_RECORDS = 4_096

/** The first adjacent files that are worth merging. */
export function filesToMerge(parts: readonly Part[]): IndexFile[] | undefined {
  for (let first = 0; first < parts.length; first++) {
    const files: IndexFile[] = []
    let [total, largest] = [0, 0]
    for (const part of parts.slice(first)) {
      if (!(part instanceof IndexFile) || part.problem) break
      const size = Math.max(SMALL_RECORDS, part.records)
      total += size
      largest = Math.max(largest, size)
      if (total > FILE_RECORDS_MAX) break
      files.push(part)
      if (total >= GROWTH * largest) return files
    }
  }
  return undefined
}

export class FileBuilder {
  readonly #place: IndexPlace
  readonly #blocks: BlockSource

  constructor(place: IndexPlace, blocks: BlockSource) {
    this.#place = place
    this.#blocks = blocks
  }

  async fromMemory(part: MemoryPart): Promise<IndexFile> {
    const { from, to } = part
    const blockHash = await this.#blocks.hash(to)
    const rows = [...part.rows(ALL_KEYS)]
    const pages = merge([[pack(rows)]])
    return IndexFile.write(this.#place, { from, to, blockHash, records: rows.length, pages })
  }

  /** One file with the records of the blocks from `from` on, until `to` or until it has `bytes` in memory. */
  async fromBlocks(from: number, to: number, bytes: number, paced: Paced): Promise<IndexFile> {
    const part = new MemoryPart(from)
    while (part.to < to && part.bytes < bytes) await this.#blocks.extend(part, paced)
    return this.fromMemory(part)
  }

  /** Undefined if that would nearly fill the disk. `changes` must be sorted, and must add no key. */
  async merged(
    files: readonly IndexFile[],
    signal: AbortSignal,
    changes: readonly Change[] = [],
  ): Promise<IndexFile | undefined> {
    const sum = (field: 'bytes' | 'records') => files.reduce((total, file) => total + file[field], 0)
    if ((await this.#place.records.free()) < 2 * sum('bytes')) return undefined
    const { to, blockHash } = files.at(-1)!
    const pages = merge([...files.map((file) => file.pages()), [pack(changes)]])
    const file = { from: files[0]!.from, to, blockHash, records: sum('records'), pages }
    return IndexFile.write(this.#place, file, signal)
  }

  /**
   * Removes the files that failed writes and removals have left among those of `view`. A start could prefer them, and they
   * lack the amendments since.
   */
  async sweep(view: { readonly parts: readonly Part[] }): Promise<void> {
    const { disk, directory } = this.#place
    const names = await disk.list(directory)
    const used = view.parts.filter((part) => part instanceof IndexFile)
    // Records from memory may be on their way to a file behind these.
    const isAmong = (name: string) => (heightsIn(name)?.from ?? Infinity) <= (used.at(-1)?.to ?? -1)
    for (const name of names?.filter(isAmong) ?? [])
      if (!used.some((file) => file.name === name)) await disk.remove(join(directory, name))
    if (names) await disk.syncDirectory(directory)
  }

  async remove(files: readonly IndexFile[]): Promise<void> {
    if (files.length === 0) return
    for (const file of files) await file.remove()
    await this.#place.disk.syncDirectory(this.#place.directory)
  }
}
