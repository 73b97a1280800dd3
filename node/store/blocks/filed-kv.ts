/**
 * A Kv that keeps each large block in a file, and only a pointer to it in the Kv below. LevelDB would write a block to
 * its log, then to a table, and again whenever it merges tables. This Kv is below the checksums (checked-kv.ts): a file
 * holds the value with its checksum, so a corrupt file is a corrupt value like any other.
 *
 * The batch with the pointers decides what a write has done. New files are on the disk before it, and the files that it
 * replaces are removed after it. `removeOrphans` clears up after a crash in between.
 */
import { crc32 } from 'node:zlib'
import { equalBytes, fromU64 } from '../../../src/bytes.ts'
import { errorCode } from '../../../src/errors.ts'
import { systemCode } from '../../platform/system-code.ts'
import { corruption, ioError, type StoreError } from '../base/store-error.ts'
import { CHECKSUM_BYTES, openValue, sealValue } from '../records/checked-kv.ts'
import { blockKey, isBlockKey, META } from '../records/keys.ts'
import type { BlockPiece, Kv, KvRange, KvWrite } from '../records/kv.ts'
import { siftMany } from '../records/sift.ts'
import type { BlockFiles } from './block-files.ts'
import {
  type BlockPointer,
  decodePointer,
  encodePointer,
  isPointer,
  pieceAt,
  pieceSizes,
  pointerTo,
} from './block-pointer.ts'

/** A smaller block stays in the Kv below, where it needs no sync of its own. */
export const FILED_BYTES_MIN = 32_768

const UNREADABLE = new Uint8Array(0)

export class FiledKv implements Kv {
  readonly #below: Kv
  readonly #files: BlockFiles
  /** Writes of blocks take turns, because each must know the files that it replaces. */
  #turn: Promise<unknown> = Promise.resolve()
  /** The error of a failed write of blocks, until the store is reopened. */
  #failed: StoreError | undefined

  /** Call `removeOrphans` before the first write. */
  constructor(below: Kv, files: BlockFiles) {
    this.#below = below
    this.#files = files
  }

  async get(key: Uint8Array): Promise<Uint8Array | undefined> {
    return this.#whole(key, await this.#below.get(key))
  }

  async getMany(keys: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]> {
    const values = await this.#below.getMany(keys)
    for (const [i, key] of keys.entries()) if (isBlockKey(key)) values[i] = await this.#whole(key, values[i])
    return values
  }

  async getPiece(key: Uint8Array, place: number): Promise<BlockPiece | Uint8Array | undefined> {
    return this.#follow(key, await this.#below.get(key), async (pointer) => {
      const { file, blockHash } = pointer
      const piece = pieceAt(pointer, place)
      if (!piece) throw corruption('A block has too few leaves.', { file, place })
      const bytes = await this.#files.readPart(file, piece.start, piece.end)
      if (bytes && (bytes.length !== piece.end - piece.start || crc32(bytes) !== piece.checksum)) {
        throw corruption(`The file ${file} of a block is corrupt.`, { file, place })
      }
      return bytes && { bytes, blockHash }
    })
  }

  async pieceSizes(key: Uint8Array): Promise<number[] | undefined> {
    const stored = await this.#below.get(key)
    return stored && isPointer(stored) ? pieceSizes(decodePointer(openValue(key, stored))) : undefined
  }

  async findFirst(keys: readonly Uint8Array[]): Promise<readonly [number, Uint8Array] | undefined> {
    const found = await this.#below.findFirst(keys)
    if (!found) return undefined
    const value = await this.#whole(keys[found[0]]!, found[1])
    return value ? [found[0], value] : this.findFirst(keys)
  }

  hasMany(keys: readonly Uint8Array[]): Promise<boolean[]> {
    return this.#below.hasMany(keys)
  }

  /** A block that is replaced meanwhile may come as it is now. */
  async *range(range: KvRange): AsyncIterable<readonly [Uint8Array, Uint8Array]> {
    for await (const [key, stored] of this.#below.range(range)) {
      // fsck needs the keys of corrupt blocks, too. The check of the checksum refuses the empty value.
      const value = await this.#whole(key, stored).catch((error: unknown) =>
        errorCode(error) === 'store-damaged' ? UNREADABLE : Promise.reject(error),
      )
      if (value) yield [key, value]
    }
  }

  write(batch: readonly KvWrite[], sync: boolean): Promise<void> {
    // Pruning writes META.pruned together with a block. A later value of it must not overtake that write.
    const waits = this.#failed || batch.some(({ key }) => isBlockKey(key) || equalBytes(key, META.pruned))
    if (!waits) return this.#below.write(batch, sync)
    return this.#inTurn(async () => {
      if (this.#failed) throw this.#failed
      await this.#writeBlocks(batch, sync).catch((error: unknown) => {
        this.#failed = ioError(error)
        throw this.#failed
      })
    })
  }

  async compact(range: Pick<KvRange, 'from' | 'to'>): Promise<void> {
    await this.#below.compact?.(range)
  }

  async *verifyFiles(): AsyncIterable<number> {
    yield* this.#below.verifyFiles?.() ?? []
  }

  free(): Promise<number> {
    return this.#below.free()
  }

  reopen(): Promise<void> {
    return this.#inTurn(async () => {
      await this.#below.reopen()
      await this.removeOrphans()
      this.#failed = undefined
    })
  }

  close(): Promise<void> {
    return this.#inTurn(() => this.#below.close())
  }

  /** Removes the files that a crash or a failed write has left over. A file stays if its record cannot be read. */
  async removeOrphans(): Promise<void> {
    try {
      const doubtful = await this.#files.doubtful()
      const keys = doubtful.map(({ height }) => blockKey(height))
      const records = await siftMany(this.#below, keys)
      const orphans = doubtful.filter(({ name }, i) => {
        const record = records[i]!
        return record.is === 'there' ? fileOf(record.value) !== name : record.is === 'missing'
      })
      await this.#files.remove(orphans.map(({ name }) => name))
    } catch (error) {
      throw ioError(error)
    }
  }

  async #writeBlocks(given: readonly KvWrite[], sync: boolean): Promise<void> {
    // Raft deletes a block and writes another at its height in one batch. The last write counts.
    const blocks = new Map<number, KvWrite>()
    for (const write of given) if (isBlockKey(write.key)) blocks.set(fromU64(write.key, 1), write)
    const leaving = await this.#filesOf([...blocks.values()].map(({ key }) => key))
    const large = [...blocks].filter(([, { value }]) => value && value.length >= FILED_BYTES_MIN)
    const names = await this.#files.newNames(large.map(([height]) => height))
    for (const [i, [height, { key, value }]] of large.entries()) {
      const pointer = pointerTo(names[i]!, value!.subarray(0, -CHECKSUM_BYTES))
      blocks.set(height, { key, value: sealValue(key, encodePointer(pointer)) })
    }
    await allEnded(large.map(([, { value }], i) => this.#files.create(names[i]!, value!)))
    if (leaving.length > 0) await this.#files.noteLeaving(leaving)
    const batch = [...given.filter(({ key }) => !isBlockKey(key)), ...blocks.values()]
    await this.#below.write(batch, sync || names.length + leaving.length > 0)
    if (leaving.length > 0) await this.#files.remove(leaving)
  }

  /** The files of these blocks. Nearly always the blocks are new, and have none. */
  async #filesOf(keys: readonly Uint8Array[]): Promise<string[]> {
    if (!(await this.#below.findFirst(keys))) return []
    const records = await siftMany(this.#below, keys)
    return records.flatMap((record) => (record.is === 'there' && fileOf(record.value)) || [])
  }

  #whole(key: Uint8Array, stored: Uint8Array | undefined): Promise<Uint8Array | undefined> {
    return this.#follow(key, stored, ({ file }) => this.#files.read(file))
  }

  /** `stored` itself, or what `read` finds if it is a pointer. `read` gives undefined if the file is gone. */
  async #follow<T>(
    key: Uint8Array,
    stored: Uint8Array | undefined,
    read: (pointer: BlockPointer) => Promise<T | undefined>,
  ): Promise<T | Uint8Array | undefined> {
    if (!stored || !isBlockKey(key) || !isPointer(stored)) return stored
    const pointer = decodePointer(openValue(key, stored))
    const found = await read(pointer).catch((error: unknown) => {
      // A bad sector is corruption, which another copy of the block repairs.
      if (systemCode(error) !== 'EIO') throw ioError(error)
      throw corruption(`The file ${pointer.file} of a block is unreadable.`, { file: pointer.file }, error)
    })
    if (found !== undefined) return found
    // A write may have replaced the block since the pointer was read.
    const now = await this.#below.get(key)
    if (!now || !equalBytes(now, stored)) return this.#follow(key, now, read)
    throw corruption(`The file ${pointer.file} of a block is missing.`, { file: pointer.file })
  }

  #inTurn(work: () => Promise<void>): Promise<void> {
    const done = this.#turn.then(work)
    this.#turn = done.catch(() => {})
    return done
  }
}

function fileOf(record: Uint8Array): string | undefined {
  return isPointer(record) ? decodePointer(record).file : undefined
}

/** Like `Promise.all`, but fails only when all have ended: no file may appear after the search for orphans. */
async function allEnded(works: readonly Promise<void>[]): Promise<void> {
  await Promise.allSettled(works)
  await Promise.all(works)
}
