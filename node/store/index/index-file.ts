/**
 * An immutable file with the index records of a range of blocks, named `<first height>-<last height>-<random>.idx`.
 *
 * | part | content |
 * |---|---|
 * | each page | sorted records (pages.ts), and their CRC-32, which starts from the number of the page |
 * | directory | for each page: its end u48, the length of its first key u8, and that key, padded to 33 bytes |
 * | filter | of all keys (filter.ts) |
 * | footer | first height, last height, records, pages and offset of the directory, u48 each; hash of the last block (32); CRC-32 of all bytes from the directory on |
 *
 * Directory and filter are verified when the file is opened, and stay in memory. A page is verified at each read, by its
 * checksum and by the range of keys that the directory gives it.
 */
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { draftOf } from '../../platform/durable-file.ts'
import { systemCode } from '../../platform/system-code.ts'
import { type Binary, firstWhere, type Row, type Span } from '../base/coding.ts'
import { CorruptFile } from '../base/corrupt-file.ts'
import { type Disk, type OpenFile, writeSynced } from '../base/disk.ts'
import { addTo, emptyFilter, hashOf, type KeyHash, mayContain } from './filter.ts'
import { endOfKey, endOfRecord, HEADER_BYTES, keyAt, seek, valueAt } from './pages.ts'
import type { Heights, Part } from './part.ts'

const NAME = /^(\d+)-(\d+)-[0-9a-f]{8}\.idx$/
const NUMBER_BYTES = 6
const CHECKSUM_BYTES = 4
const SLOT_BYTES = NUMBER_BYTES + 1 + 33
const HASH_AT = 5 * NUMBER_BYTES
const FOOTER_BYTES = HASH_AT + 32 + CHECKSUM_BYTES
/** Whole files are read and written in steps of about this size. */
const STEP_BYTES = 262_144

/** Undefined if this is not the name of an index file. */
export function heightsIn(name: string): Heights | undefined {
  const [, from, to] = NAME.exec(name) ?? []
  return from === undefined ? undefined : { from: Number(from), to: Number(to) }
}

export type Place = { readonly disk: Disk; readonly directory: string }

export interface NewFile extends Heights {
  /** Of the last block, in hex. It ties the file to one chain. */
  readonly blockHash: string
  /** An upper bound, for the size of the filter. */
  readonly records: number
  readonly pages: Iterable<Buffer>
}

export class IndexFile implements Part {
  readonly name: string
  readonly from: number
  readonly to: number
  readonly records: number
  readonly bytes: number
  readonly blockHash: string
  problem: CorruptFile | undefined
  readonly #disk: Disk
  readonly #directory: string
  readonly #pageCount: number
  readonly #slots: Buffer
  readonly #filter: Buffer
  #file: OpenFile | undefined

  /** Throws CorruptFile, or an error of the system. */
  constructor({ disk, directory }: Place, name: string) {
    this.#disk = disk
    this.#directory = directory
    this.name = name
    this.#file = disk.open(join(directory, name))
    try {
      this.bytes = this.#file.stat().size
      const tail = this.#readTail()
      const footer = tail.subarray(-FOOTER_BYTES)
      const field = (position: number) => footer.readUIntBE(position * NUMBER_BYTES, NUMBER_BYTES)
      this.from = field(0)
      this.to = field(1)
      this.records = field(2)
      this.#pageCount = field(3)
      this.blockHash = footer.toString('hex', HASH_AT, HASH_AT + 32)
      this.#slots = tail.subarray(0, this.#pageCount * SLOT_BYTES)
      this.#filter = tail.subarray(this.#slots.length, -FOOTER_BYTES)
      if (!name.startsWith(`${this.from}-${this.to}-`)) throw this.#corrupt('has the name of other blocks')
    } catch (error) {
      this.close()
      throw error
    }
  }

  /** The file and its name are on the disk when this resolves. If it fails, no file is left. */
  static async write(place: Place, file: NewFile, signal?: AbortSignal): Promise<IndexFile> {
    const { disk, directory } = place
    const name = `${file.from}-${file.to}-${randomBytes(4).toString('hex')}.idx`
    const path = join(directory, name)
    const draft = draftOf(path)
    await disk.makeDirectory(directory)
    try {
      await writeSynced(disk, draft, encode(file, signal))
      await disk.rename(draft, path)
      await disk.syncDirectory(directory)
      return new IndexFile(place, name)
    } catch (error) {
      for (const left of [draft, path]) await disk.remove(left)
      throw error
    }
  }

  find(key: Binary, hash: KeyHash): Row | undefined {
    if (!mayContain(this.#filter, hash)) return undefined
    const number = this.#pageOf(key)
    if (number < 0) return undefined
    const page = this.#page(number)
    const at = seek(page, key)
    if (at === page.length || keyAt(page, at) !== key) return undefined
    return { key, sequence: this.from, value: valueAt(page, at) }
  }

  *rows({ from, to, reverse }: Span): Generator<Row> {
    const [first, last] = [Math.max(0, this.#pageOf(from)), this.#pageOf(to)]
    for (let done = 0; done <= last - first; done++) {
      const page = this.#page(reverse ? last - done : first + done)
      const starts: number[] = []
      for (let at = seek(page, from), end = seek(page, to); at < end; at = endOfRecord(page, at))
        starts.push(at)
      for (const at of reverse ? starts.reverse() : starts) {
        yield { key: keyAt(page, at), sequence: this.from, value: valueAt(page, at) }
      }
    }
  }

  /** A page is valid only until the next one is requested. */
  *pages(): Generator<Buffer> {
    for (const pages of this.#steps()) yield* pages
  }

  /** Verifies every byte on the disk, and yields the bytes of each step. Ends early if the file is closed meanwhile. */
  *verify(): Generator<number> {
    if (this.#file === undefined) return
    const { nlink, size } = this.#file.stat()
    if (nlink === 0) throw this.#corrupt('is missing')
    if (size !== this.bytes) throw this.#corrupt(`has ${size} bytes instead of ${this.bytes}`)
    yield this.#readTail().length
    for (const pages of this.#steps()) yield pages.reduce((sum, { length }) => sum + length, 0)
  }

  close(): void {
    this.#file?.close()
    this.#file = undefined
  }

  /** Call `syncDirectory` afterwards. */
  async remove(): Promise<void> {
    this.close()
    await this.#disk.remove(join(this.#directory, this.name))
  }

  /** All steps share one buffer. A merge seldom triggers the garbage collector, so separate ones would pile up. */
  *#steps(): Generator<Buffer[]> {
    const step = Buffer.allocUnsafe(Math.min(this.bytes, 2 * STEP_BYTES))
    for (let next = 0; next < this.#pageCount && this.#file !== undefined; ) {
      const [first, start] = [next, this.#startOf(next)]
      while (next < this.#pageCount && this.#startOf(next) - start < STEP_BYTES) next++
      const bytes = this.#read(start, this.#startOf(next), step)
      const at = (number: number) => this.#startOf(number) - start
      yield Array.from({ length: next - first }, (_, i) =>
        this.#contentOf(bytes.subarray(at(first + i), at(first + i + 1)), first + i),
      )
    }
  }

  /** The last page whose first key is at most `key`, or -1. */
  #pageOf(key: Binary): number {
    return firstWhere(this.#pageCount, (number) => this.#firstKey(number) > key) - 1
  }

  #firstKey(number: number): Binary {
    const at = number * SLOT_BYTES + NUMBER_BYTES + 1
    return this.#slots.toString('latin1', at, at + this.#slots[at - 1]!)
  }

  #startOf(number: number): number {
    return number === 0 ? 0 : this.#slots.readUIntBE((number - 1) * SLOT_BYTES, NUMBER_BYTES)
  }

  #page(number: number): Buffer {
    return this.#contentOf(this.#read(this.#startOf(number), this.#startOf(number + 1)), number)
  }

  #contentOf(bytes: Buffer, number: number): Buffer {
    const page = bytes.subarray(0, -CHECKSUM_BYTES)
    if (crc32(page, number) === bytes.readUInt32BE(page.length) && this.#fits(page, number)) return page
    throw this.#corrupt(`has a corrupt page at byte ${this.#startOf(number)}`)
  }

  /** Most pages have the same size, so the checksum alone would accept the page that another file has at this place. */
  #fits(page: Buffer, number: number): boolean {
    if (keyAt(page, 0) !== this.#firstKey(number)) return false
    let last = 0
    for (let at = 0; at < page.length; at = endOfRecord(page, at)) last = at
    return number + 1 === this.#pageCount || keyAt(page, last) < this.#firstKey(number + 1)
  }

  #readTail(): Buffer {
    if (this.bytes < FOOTER_BYTES) throw this.#corrupt('is truncated')
    const footerAt = this.bytes - FOOTER_BYTES
    const start = this.#read(footerAt, this.bytes).readUIntBE(4 * NUMBER_BYTES, NUMBER_BYTES)
    const tail = start < footerAt ? this.#read(start, this.bytes) : undefined
    const end = this.bytes - start - CHECKSUM_BYTES
    if (tail && crc32(tail.subarray(0, end)) === tail.readUInt32BE(end)) return tail
    throw this.#corrupt('has a corrupt directory, filter or footer')
  }

  #read(start: number, end: number, into?: Buffer): Buffer {
    const bytes = into?.subarray(0, end - start) ?? Buffer.allocUnsafe(end - start)
    let length: number
    try {
      length = this.#file!.read(bytes, start)
    } catch (error) {
      if (systemCode(error) !== 'EIO') throw error
      throw this.#corrupt(`has an unreadable sector after byte ${start}`)
    }
    if (length < bytes.length) throw this.#corrupt('is truncated')
    return bytes
  }

  #corrupt(what: string): CorruptFile {
    const error = new CorruptFile(this.#directory, this.name, what)
    this.problem ??= error
    return error
  }
}

/** The bytes of a file, in steps. Each is valid only until the next one is requested. */
function* encode({ from, to, blockHash, records, pages }: NewFile, signal?: AbortSignal): Generator<Buffer> {
  const filter = emptyFilter(records)
  const step = Buffer.allocUnsafe(2 * STEP_BYTES)
  const slots: Buffer[] = []
  let [count, pageCount, offset, size] = [0, 0, 0, 0]
  let stepSlots: Buffer[] = []
  for (const page of pages) {
    for (let at = 0; at < page.length; at = endOfRecord(page, at), count++) {
      addTo(filter, hashOf(page, at + HEADER_BYTES, endOfKey(page, at)))
    }
    size = step.writeUInt32BE(crc32(page, pageCount++), size + page.copy(step, size))
    offset += page.length + CHECKSUM_BYTES
    const slot = Buffer.alloc(SLOT_BYTES)
    slot[slot.writeUIntBE(offset, 0, NUMBER_BYTES)] = page[0]!
    page.copy(slot, NUMBER_BYTES + 1, HEADER_BYTES, endOfKey(page, 0))
    stepSlots.push(slot)
    if (size < STEP_BYTES) continue
    signal?.throwIfAborted()
    yield step.subarray(0, size)
    slots.push(Buffer.concat(stepSlots))
    stepSlots = []
    size = 0
  }
  signal?.throwIfAborted()
  yield step.subarray(0, size)
  const footer = Buffer.alloc(FOOTER_BYTES)
  for (const [i, field] of [from, to, count, pageCount, offset].entries()) {
    footer.writeUIntBE(field, i * NUMBER_BYTES, NUMBER_BYTES)
  }
  footer.write(blockHash, HASH_AT, 'hex')
  const directory = Buffer.concat([...slots, ...stepSlots])
  const checked = footer.subarray(0, -CHECKSUM_BYTES)
  footer.writeUInt32BE(crc32(checked, crc32(filter, crc32(directory))), checked.length)
  yield* [directory, filter, footer]
}
