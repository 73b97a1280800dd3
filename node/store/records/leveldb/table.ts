/** Reads one of LevelDB's tables, and verifies the checksum of every block that it reads. */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { systemCode } from '../../../platform/system-code.ts'
import { type Binary, Fields, firstWhere, type Row, type Span, TAG_BYTES } from '../../base/coding.ts'
import { CorruptFile } from '../../base/corrupt-file.ts'
import { checksum, findEnd } from './checksum.ts'
import { fileName, type TableInfo } from './manifest.ts'
import { mayContain, rowsOf, visitEntries } from './table-block.ts'

/** Takes the error for a part that cannot be read. Unless it throws, the reader continues behind that part. */
export type OnCorrupt = (error: CorruptFile) => void

export interface TableOptions {
  /** Whether to find the data blocks without the index if that is corrupt. */
  readonly salvages?: boolean
  /** Is called before corruption is reported. Returns whether it has repaired the file. */
  readonly repair?: ((info: TableInfo) => boolean) | undefined
}

interface Index {
  /** For each data block, a key that is at least its last one, and below the first one of the next block. */
  readonly keys: readonly Binary[]
  /** The offset of each data block, and the end of the last one. */
  readonly offsets: readonly number[]
  readonly filters: Buffer | undefined
}

const FOOTER_BYTES = 48
const MAGIC = Buffer.from('57fb808b247547db', 'hex')
/** After each block: its compression (1 byte, always 0 here) and its checksum (4 bytes). */
const TRAILER_BYTES = 5
/** Blocks are read in steps of about this size to verify a whole table. */
const VERIFIED_BYTES = 262_144
const FILTERS = 'filter.leveldb.BuiltinBloomFilter2'

export class Table {
  /** Changes if LevelDB moves the table to another level. */
  info: TableInfo
  readonly #directory: string
  readonly #options: TableOptions
  /** Keeps the file readable after LevelDB has deleted it. Undefined if it is missing or closed. */
  #descriptor: number | undefined
  #index: Index | undefined
  /** The CRC-32 of each step that `verify` has found intact. node:zlib computes it several times as fast as `checksum`. */
  readonly #verified: number[] = []

  constructor(directory: string, info: TableInfo, options: TableOptions = {}) {
    this.info = info
    this.#directory = directory
    this.#options = options
    try {
      this.#descriptor = openSync(join(directory, fileName(info.number, 'ldb')), 'r')
    } catch (error) {
      if (systemCode(error) !== 'ENOENT') throw error
    }
  }

  get isOpen(): boolean {
    return this.#descriptor !== undefined
  }

  /** The newest version of a record in this table. Throws CorruptFile. */
  find(key: Binary, filterHash: number): Row | undefined {
    const { keys, offsets, filters } = this.#loadIndex()
    const position = firstWhere(keys.length, (i) => keys[i]! >= key)
    if (position === keys.length) return undefined
    if (filters && !mayContain(filters, offsets[position]!, filterHash)) return undefined
    return rowsOf(this.#block(offsets[position]!, offsets[position + 1]!), key, (other) => other > key)[0]
  }

  /** All versions of the records in a span. */
  *rows({ from, to, reverse }: Span, onCorrupt: OnCorrupt): Generator<Row> {
    const index = guarded(() => this.#loadIndex(), onCorrupt)
    if (!index) return
    const { keys, offsets } = index
    const blockOf = (key: Binary) => firstWhere(keys.length, (i) => keys[i]! >= key)
    const [first, last] = [blockOf(from), Math.min(blockOf(to), keys.length - 1)]
    for (let done = 0; done <= last - first; done++) {
      const position = reverse ? last - done : first + done
      const block = guarded(() => this.#block(offsets[position]!, offsets[position + 1]!), onCorrupt)
      const rows = block ? rowsOf(block, from, (key) => key >= to) : []
      yield* reverse ? rows.reverse() : rows
    }
  }

  /** Verifies every byte of the file, and yields the bytes of each step. Ends early if the table is closed meanwhile. */
  *verify(): Generator<number> {
    try {
      yield* this.#verify()
    } catch (error) {
      this.#repairOrThrow(error)
      yield* this.#verify()
    }
  }

  *#verify(): Generator<number> {
    const size = fstatSync(this.#open()).size
    if (size !== this.info.bytes) throw this.#corrupt(`has ${size} bytes instead of ${this.info.bytes}`)
    const { offsets } = this.#readIndex()
    for (let first = 0, last = 0, step = 0; first < offsets.length - 1 && this.isOpen; first = last, step++) {
      const start = offsets[first]!
      while (last < offsets.length - 1 && offsets[last]! - start < VERIFIED_BYTES) last++
      const bytes = this.#read(start, offsets[last]!)
      const sum = crc32(bytes)
      for (let i = first; i < last && sum !== this.#verified[step]; i++) {
        this.#contentOf(bytes.subarray(offsets[i]! - start, offsets[i + 1]! - start), offsets[i]!)
      }
      this.#verified[step] = sum
      yield bytes.length
    }
  }

  close(): void {
    if (this.#descriptor !== undefined) closeSync(this.#descriptor)
    this.#descriptor = undefined
  }

  #loadIndex(): Index {
    try {
      this.#index ??= this.#readIndex()
    } catch (error) {
      if (!this.#options.salvages || !(error instanceof CorruptFile)) throw error
      this.#index = this.#scanBlocks()
    }
    return this.#index
  }

  /** The file has data blocks, the filters, a block that names the filters, the index and the footer, without gaps. */
  #readIndex(): Index {
    const { namesAt, indexAt, footerAt } = this.#orRepaired(() => this.#readFooter())
    let filters: Buffer | undefined
    const names = this.#block(namesAt, indexAt)
    visitEntries(names, (name, start) => {
      if (name === FILTERS) filters = this.#block(new Fields(names, start).varint(), namesAt)
    })
    const [keys, offsets]: [Binary[], number[]] = [[], [0]]
    const index = this.#block(indexAt, footerAt)
    visitEntries(index, (key, start) => {
      const handle = new Fields(index, start)
      keys.push(key.slice(0, -TAG_BYTES))
      offsets.push(handle.varint() + handle.varint() + TRAILER_BYTES)
    })
    return { keys, offsets, filters }
  }

  /** The footer has no checksum, but each of its bytes follows from the rest of the file. */
  #readFooter(): { namesAt: number; indexAt: number; footerAt: number } {
    const footerAt = Math.max(0, this.info.bytes - FOOTER_BYTES)
    const footer = this.#read(footerAt, footerAt + FOOTER_BYTES)
    const fields = new Fields(footer)
    try {
      const namesAt = fields.varint()
      const namesEnd = namesAt + fields.varint() + TRAILER_BYTES
      const indexAt = fields.varint()
      const indexEnd = indexAt + fields.varint() + TRAILER_BYTES
      const rest = Buffer.concat([Buffer.alloc(FOOTER_BYTES - MAGIC.length - fields.at), MAGIC])
      if (namesEnd === indexAt && indexEnd === footerAt && rest.equals(footer.subarray(fields.at))) {
        return { namesAt, indexAt, footerAt }
      }
    } catch (error) {
      if (!(error instanceof RangeError)) throw error
    }
    throw this.#corrupt('has a corrupt footer')
  }

  /** Finds the data blocks by their checksums. What follows the last one that it finds counts as one corrupt block. */
  #scanBlocks(): Index {
    const bytes = this.#read(0, fstatSync(this.#open()).size)
    const isTrailer = (sum: number, end: number) =>
      bytes[end - 1] === 0 && end + 4 <= bytes.length && bytes.readUInt32LE(end) === sum
    const [keys, offsets]: [Binary[], number[]] = [[], [0]]
    while (keys.at(-1) !== this.info.largest) {
      const start = offsets.at(-1)!
      const end = findEnd(bytes, start, isTrailer)
      const last = end === undefined ? undefined : lastKey(bytes.subarray(start, end - 1))
      keys.push(last ?? this.info.largest)
      offsets.push(last === undefined ? start : end! + 4)
    }
    return { keys, offsets, filters: undefined }
  }

  /** The content of the block that ends, with its trailer, at `end`. */
  #block(start: number, end: number): Buffer {
    return this.#orRepaired(() => this.#contentOf(this.#read(start, end), start))
  }

  #orRepaired<T>(read: () => T): T {
    try {
      return read()
    } catch (error) {
      this.#repairOrThrow(error)
      return read()
    }
  }

  #repairOrThrow(error: unknown): void {
    if (!(error instanceof CorruptFile && this.isOpen && this.#options.repair?.(this.info))) throw error
  }

  #contentOf(bytes: Buffer, start: number): Buffer {
    const size = bytes.length - TRAILER_BYTES
    if (size >= 0 && bytes[size] === 0 && checksum(bytes, 0, size + 1) === bytes.readUInt32LE(size + 1)) {
      return bytes.subarray(0, size)
    }
    throw this.#corrupt(`has a corrupt block at byte ${start}`)
  }

  #read(start: number, end: number): Buffer {
    const bytes = Buffer.allocUnsafe(end - start)
    let length: number
    try {
      length = readSync(this.#open(), bytes, 0, bytes.length, start)
    } catch (error) {
      throw systemCode(error) === 'EIO'
        ? this.#corrupt(`has an unreadable sector after byte ${start}`)
        : error
    }
    if (length < bytes.length) throw this.#corrupt('is truncated')
    return bytes
  }

  #open(): number {
    if (this.#descriptor === undefined) throw this.#corrupt('is missing')
    return this.#descriptor
  }

  #corrupt(what: string): CorruptFile {
    return new CorruptFile(this.#directory, fileName(this.info.number, 'ldb'), what)
  }
}

function guarded<T>(read: () => T, onCorrupt: OnCorrupt): T | undefined {
  try {
    return read()
  } catch (error) {
    if (!(error instanceof CorruptFile)) throw error
    onCorrupt(error)
    return undefined
  }
}

/** Undefined if this is not a data block. */
function lastKey(block: Buffer): Binary | undefined {
  try {
    return rowsOf(block, '', () => false).at(-1)?.key
  } catch {
    return undefined
  }
}
