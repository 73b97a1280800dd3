/**
 * The backup file (FORMATS.md section 12): a magic line, blobs behind their u32 length (genesis, then sync
 * answers), an empty blob as the end, and the SHA-256 of everything before. It is read and written as a stream, because
 * a file may be larger than memory.
 */
import { createHash } from 'node:crypto'
import { type FileHandle, open, realpath, rename, rm } from 'node:fs/promises'
import { dirname } from 'node:path'
import { equalBytes, utf8 } from '../../../src/bytes.ts'
import { Writer } from '../../../src/codec/writer.ts'
import { FormatError } from '../../../src/errors.ts'
import { SYNC_ANSWER_BYTES_MAX } from '../../../src/light/sync.ts'
import { BLOCK_BYTES_MAX, HASH_BYTES } from '../../../src/limits.ts'
import { syncFolder } from '../../platform/durable-file.ts'

export const BACKUP_MAGIC = utf8('qat-backup/v1\n')

const CHUNK_BYTES = 1_048_576

/** Writes `path`.partial, and renames it to `path` when it is complete and on the disk. */
export class BackupWriter {
  readonly #path: string
  readonly #file: FileHandle
  readonly #hash = createHash('sha256')
  #bytes = 0

  private constructor(path: string, file: FileHandle) {
    this.#path = path
    this.#file = file
  }

  static async create(name: string, genesis: Uint8Array): Promise<BackupWriter> {
    const path = await realpath(name).catch(() => name) // writes to the target of a symbolic link
    const writer = new BackupWriter(path, await open(`${path}.partial`, 'w', 0o600))
    try {
      await writer.#write(BACKUP_MAGIC)
      await writer.add(genesis)
      return writer
    } catch (error) {
      await writer.abandon()
      throw error
    }
  }

  get bytes(): number {
    return this.#bytes
  }

  async add(blob: Uint8Array): Promise<void> {
    await this.#write(new Writer().u32(blob.length).finish())
    await this.#write(blob)
  }

  async finish(): Promise<void> {
    await this.add(new Uint8Array(0))
    await this.#write(this.#hash.copy().digest())
    await this.#file.sync()
    await this.#file.close()
    await rename(`${this.#path}.partial`, this.#path)
    await syncFolder(dirname(this.#path))
  }

  /** Deletes the incomplete file. */
  async abandon(): Promise<void> {
    await this.#file.close().catch(() => {})
    await rm(`${this.#path}.partial`, { force: true })
  }

  async #write(bytes: Uint8Array): Promise<void> {
    this.#hash.update(bytes)
    this.#bytes += bytes.length
    await this.#file.writeFile(bytes)
  }
}

/** Reads a backup from its beginning. Every method throws FormatError if the file is malformed. */
export class BackupReader {
  readonly #file: FileHandle
  readonly #hash = createHash('sha256')
  #buffer: Uint8Array = new Uint8Array(0)
  #offset = 0

  readonly size: number

  private constructor(file: FileHandle, size: number) {
    this.#file = file
    this.size = size
  }

  static async open(path: string): Promise<BackupReader> {
    const file = await open(path, 'r')
    try {
      const { size } = await file.stat()
      const reader = new BackupReader(file, size)
      const magic = await reader.#take(BACKUP_MAGIC.length)
      if (!equalBytes(magic, BACKUP_MAGIC)) {
        throw new FormatError('bad-field', 'The file is no backup of a Quantum Audit Trail ledger.')
      }
      return reader
    } catch (error) {
      await file.close()
      throw error
    }
  }

  /** Bytes read so far, of `size`. */
  get offset(): number {
    return this.#offset
  }

  genesis(): Promise<Uint8Array> {
    return this.#blob(BLOCK_BYTES_MAX)
  }

  /** The encoded sync answers. Checks the checksum of the file after the last one. */
  async *answers(): AsyncGenerator<Uint8Array> {
    for (;;) {
      const blob = await this.#blob(SYNC_ANSWER_BYTES_MAX)
      if (blob.length === 0) break
      yield blob
    }
    const expected = this.#hash.copy().digest()
    if (!equalBytes(await this.#take(HASH_BYTES), expected)) {
      throw new FormatError(
        'bad-field',
        'The checksum of the backup is wrong: the file was changed or is corrupt.',
      )
    }
    if (this.#offset !== this.size)
      throw new FormatError('trailing-bytes', 'Bytes follow the end of the backup.')
  }

  close(): Promise<void> {
    return this.#file.close()
  }

  async #blob(max: number): Promise<Uint8Array> {
    const head = await this.#take(4)
    const length = new DataView(head.buffer, head.byteOffset).getUint32(0)
    if (length > max) {
      throw new FormatError('too-large', `A part of the backup claims ${length} bytes; it may have ${max}.`)
    }
    return this.#take(length)
  }

  /** Exactly `length` bytes. The caller may change them. */
  async #take(length: number): Promise<Uint8Array> {
    const short = length - this.#buffer.length
    if (short > 0) {
      const more = new Uint8Array(Math.max(short, CHUNK_BYTES))
      let filled = 0
      while (filled < short) {
        const { bytesRead } = await this.#file.read(more, filled, more.length - filled)
        if (bytesRead === 0) throw new FormatError('truncated', 'The backup ends in the middle.')
        filled += bytesRead
      }
      const joined = new Uint8Array(this.#buffer.length + filled)
      joined.set(this.#buffer)
      joined.set(more.subarray(0, filled), this.#buffer.length)
      this.#buffer = joined
    }
    const taken = this.#buffer.slice(0, length)
    this.#buffer = this.#buffer.subarray(length)
    this.#hash.update(taken)
    this.#offset += length
    return taken
  }
}
