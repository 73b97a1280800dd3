/**
 * The blocks of a store, by height. A small block is a record. A large one is a file, and its record is a pointer: LevelDB
 * would write it to its log, then to a table, and again whenever it merges tables. A file holds what the record would, with
 * its checksum. A block without a record may be in the archive.
 */
import { crc32 } from 'node:zlib'
import { equalBytes } from '../../../src/bytes.ts'
import { systemCode } from '../../platform/system-code.ts'
import { corruption, ioError } from '../base/store-error.ts'
import { CHECKSUM_BYTES, openValue, type Records, sealValue } from '../records/checked-kv.ts'
import { blockKey } from '../records/keys.ts'
import type { KvWrite } from '../records/kv.ts'
import { siftMany } from '../records/sift.ts'
import type { Archive, BlockPiece } from './archive/archive.ts'
import type { BlockFiles } from './block-files.ts'
import * as pointers from './block-pointer.ts'

export interface BlockWrite {
  readonly height: number
  /** Undefined deletes the block. */
  readonly bytes?: Uint8Array
}

/** What a write of blocks consists of. `StoreParts.write` performs it in the right order. */
export interface BlockPlan {
  readonly created: readonly { readonly name: string; readonly bytes: Uint8Array }[]
  readonly records: readonly KvWrite[]
  /** The files that the records no longer point to. */
  readonly leaving: readonly string[]
}

/** Reads throw StoreError, or ArchiveError for a block that only the archive has. */
export class Blocks {
  /** Undefined if the layout has all blocks in records. */
  readonly files: BlockFiles | undefined
  /** Undefined if the layout allows none. */
  readonly archive: Archive | undefined
  readonly #records: Records

  /** Call `removeOrphans` before the first write. */
  constructor(records: Records, files?: BlockFiles, archive?: Archive) {
    this.#records = records
    this.files = files
    this.archive = archive
  }

  async get(height: number): Promise<Uint8Array | undefined> {
    return (await this.local(height)) ?? this.#archiveWith(height)?.block(height)
  }

  async getMany(heights: readonly number[]): Promise<(Uint8Array | undefined)[]> {
    const found = await this.#records.getMany(heights.map(blockKey))
    for (const [i, height] of heights.entries())
      found[i] = (await this.#whole(height, found[i])) ?? (await this.#archiveWith(height)?.block(height))
    return found
  }

  /** Does not ask the archive. */
  async local(height: number): Promise<Uint8Array | undefined> {
    return this.#whole(height, await this.#records.get(blockKey(height)))
  }

  /** Only the leaf at `place`, or the whole block if it is a record. */
  async piece(height: number, place: number): Promise<BlockPiece | Uint8Array | undefined> {
    const found = await this.#follow(height, await this.#records.get(blockKey(height)), async (pointer) => {
      const { file, blockHash } = pointer
      const piece = pointers.pieceAt(pointer, place)
      if (!piece) throw corruption('A block has too few leaves.', { file, place })
      const bytes = await this.files?.readPart(file, piece.start, piece.end)
      if (bytes && (bytes.length !== piece.end - piece.start || crc32(bytes) !== piece.checksum)) {
        throw corruption(`The file ${file} of a block is corrupt.`, { file, place })
      }
      return bytes && { bytes, blockHash }
    })
    return found ?? this.#archiveWith(height)?.piece(height, place)
  }

  /** The size of each leaf or tombstone of a block that is in a file, even if the file is lost. Undefined for other blocks. */
  async pieceSizes(height: number): Promise<number[] | undefined> {
    const key = blockKey(height)
    const stored = await this.#records.unchecked.get(key)
    if (!stored || !pointers.isPointer(stored)) return undefined
    return pointers.pieceSizes(pointers.decodePointer(openValue(key, stored)))
  }

  areLocal(heights: readonly number[]): Promise<boolean[]> {
    return this.#records.hasMany(heights.map(blockKey))
  }

  /** Removes the former content of these blocks from LevelDB's files. */
  async compact(first: number, last: number): Promise<void> {
    await this.#records.compact?.({ from: blockKey(first), to: blockKey(last + 1) })
  }

  /** One write at a time, because each must know the files that it replaces. */
  async plan(writes: readonly BlockWrite[]): Promise<BlockPlan> {
    const { files } = this
    // Raft deletes a block and writes another at its height in one batch. The last write counts.
    const blocks = new Map(writes.map(({ height, bytes }) => [height, bytes]))
    const leaving = files ? await this.#filesOf([...blocks.keys()]) : []
    const large = [...blocks].filter(
      ([, bytes]) => files && bytes && bytes.length + CHECKSUM_BYTES >= files.bytesMin,
    )
    const names = (await files?.newNames(large.map(([height]) => height))) ?? []
    const created = large.map(([height, bytes], i) => {
      blocks.set(height, pointers.encodePointer(pointers.pointerTo(names[i]!, bytes!)))
      return { name: names[i]!, bytes: sealValue(blockKey(height), bytes!) }
    })
    const records = Array.from(blocks, ([height, value]) => ({
      key: blockKey(height),
      ...(value && { value }),
    }))
    return { created, records, leaving }
  }

  /** Removes the files that a crash or a failed write has left over. A file stays if its record cannot be read. */
  async removeOrphans(): Promise<void> {
    try {
      const doubtful = (await this.files?.doubtful()) ?? []
      const keys = doubtful.map(({ height }) => blockKey(height))
      const records = await siftMany(this.#records, keys)
      const orphans = doubtful.filter(({ name }, i) => {
        const record = records[i]!
        return record.is === 'there' ? fileOf(record.value) !== name : record.is === 'missing'
      })
      await this.files?.remove(orphans.map(({ name }) => name))
    } catch (error) {
      throw ioError(error)
    }
  }

  #archiveWith(height: number): Archive | undefined {
    return this.archive && height < this.archive.state.next ? this.archive : undefined
  }

  /** The files of these blocks. Nearly always the blocks are new, and have none. */
  async #filesOf(heights: readonly number[]): Promise<string[]> {
    const keys = heights.map(blockKey)
    if (!(await this.#records.unchecked.findFirst(keys))) return []
    const records = await siftMany(this.#records, keys)
    return records.flatMap((record) => (record.is === 'there' && fileOf(record.value)) || [])
  }

  #whole(height: number, record: Uint8Array | undefined): Promise<Uint8Array | undefined> {
    return this.#follow(height, record, async ({ file }) => {
      const stored = await this.files?.read(file)
      return stored && openValue(blockKey(height), stored)
    })
  }

  /** `record` itself, or what `read` finds if it is a pointer. `read` gives undefined if the file is gone. */
  async #follow<T>(
    height: number,
    record: Uint8Array | undefined,
    read: (pointer: pointers.BlockPointer) => Promise<T | undefined>,
  ): Promise<T | Uint8Array | undefined> {
    if (!record || !pointers.isPointer(record)) return record
    const pointer = pointers.decodePointer(record)
    const found = await read(pointer).catch((error: unknown) => {
      // A bad sector is corruption, which another copy of the block repairs.
      if (systemCode(error) !== 'EIO') throw ioError(error)
      throw corruption(`The file ${pointer.file} of a block is unreadable.`, { file: pointer.file }, error)
    })
    if (found !== undefined) return found
    // A write may have replaced the block since the pointer was read.
    const now = await this.#records.get(blockKey(height))
    if (!now || !equalBytes(now, record)) return this.#follow(height, now, read)
    throw corruption(`The file ${pointer.file} of a block is missing.`, { file: pointer.file })
  }
}

function fileOf(record: Uint8Array): string | undefined {
  return pointers.isPointer(record) ? pointers.decodePointer(record).file : undefined
}
