/**
 * Parity for LevelDB's tables, as in RAID 5. A table has votes and other records that nobody else can provide, so it cannot
 * be derived again. But one corrupt or unreadable sector follows from the others and their XOR.
 *
 * `parity/<table>.parity` has the XOR of all sectors, the CRC-32 of each sector, and the CRC-32 of both.
 */
import { closeSync, fstatSync, fsyncSync, openSync, readFileSync, readSync, writeSync } from 'node:fs'
import { readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { SHARES } from '../../../platform/background-budget.ts'
import { type Clock, systemClock } from '../../../platform/clock.ts'
import { makeFolder, replaceFile } from '../../../platform/durable-file.ts'
import { systemCode } from '../../../platform/system-code.ts'
import { Throttle } from '../../../platform/throttle.ts'
import { fileName, type TableInfo } from './manifest.ts'
import type { Table } from './table.ts'

export const PARITY_DIRECTORY = 'parity'
const SECTOR_BYTES = 4_096
const SECTORS_AT_ONCE = 64
const NAME = /^\d+\.parity$/
/** When the store closes, larger tables wait for its next opening. */
const LAST_MINUTE_BYTES = 4 * 1024 * 1024

const nameOf = ({ number }: TableInfo) => `${number}.parity`

/** Rewrites the one corrupt sector of a table. Returns false, and changes nothing, unless there is exactly one. */
export function repairTable(directory: string, info: TableInfo): boolean {
  let file: number | undefined
  try {
    const stored = readFileSync(join(directory, PARITY_DIRECTORY, nameOf(info)))
    file = openSync(join(directory, fileName(info.number, 'ldb')), 'r+')
    const count = Math.ceil(info.bytes / SECTOR_BYTES)
    const fits = stored.length === SECTOR_BYTES + 4 * count + 4 && fstatSync(file).size === info.bytes
    if (!fits || !isIntact(stored)) return false
    const sumOf = (number: number) => stored.readUInt32BE(SECTOR_BYTES + 4 * number)
    const [rest, sector] = [new Int32Array(SECTOR_BYTES / 4), new Int32Array(SECTOR_BYTES / 4)]
    stored.copy(new Uint8Array(rest.buffer))
    const corrupt: number[] = []
    for (let number = 0; number < count && corrupt.length < 2; number++) {
      if (readSector(file, number, sector) === sumOf(number)) xor(rest, sector)
      else corrupt.push(number)
    }
    const [number] = corrupt
    if (number === undefined || corrupt.length > 1 || crc32(rest) !== sumOf(number)) return false
    const at = number * SECTOR_BYTES
    writeSync(file, rest, 0, Math.min(SECTOR_BYTES, info.bytes - at), at)
    fsyncSync(file)
    return true
  } catch (error) {
    if (systemCode(error) === undefined) throw error
    return false
  } finally {
    if (file !== undefined) closeSync(file)
  }
}

/** The names of the parity files that are corrupt themselves. */
export async function corruptParity(directory: string): Promise<string[]> {
  const corrupt: string[] = []
  for (const name of await namesIn(directory)) {
    const bytes =
      NAME.test(name) && (await readFile(join(directory, PARITY_DIRECTORY, name)).catch(() => undefined))
    if (bytes && !isIntact(bytes)) corrupt.push(name)
  }
  return corrupt
}

/** Keeps a parity file for each table of an open store, and no others. */
export class ParityKeeper {
  readonly #directory: string
  readonly #throttle: Throttle
  #tables: readonly Table[] = []
  #running: Promise<void> = Promise.resolve()
  #isClosing = false

  constructor(directory: string, clock: Pick<Clock, 'after' | 'elapsed'> = systemClock) {
    this.#directory = directory
    this.#throttle = new Throttle(clock, SHARES.parity, new AbortController().signal)
  }

  /** Works in the background. A table that gets no parity, as on a full disk, gets it at the next call. */
  follow(tables: readonly Table[] = this.#tables): Promise<void> {
    this.#tables = tables
    this.#running = this.#running.then(() => this.#follow()).catch(() => {})
    return this.#running
  }

  async replaceCorrupt(): Promise<void> {
    for (const name of await corruptParity(this.#directory)) await this.#remove(name)
    void this.follow()
  }

  close(): Promise<void> {
    this.#isClosing = true
    this.#throttle.lift()
    return this.#running
  }

  async #follow(): Promise<void> {
    const present = new Set(await namesIn(this.#directory))
    const wanted = new Map(this.#tables.map((table) => [nameOf(table.info), table]))
    for (const name of present) if (!wanted.has(name)) await this.#remove(name)
    for (const [name, table] of wanted) {
      if (present.has(name) || (this.#isClosing && table.info.bytes > LAST_MINUTE_BYTES)) continue
      await this.#write(name, table).catch(() => {})
    }
  }

  async #write(name: string, table: Table): Promise<void> {
    const { paced } = this.#throttle
    const count = Math.ceil(table.info.bytes / SECTOR_BYTES)
    const bytes = Buffer.alloc(SECTOR_BYTES + 4 * count + 4)
    const [all, sector] = [
      new Int32Array(bytes.buffer, 0, SECTOR_BYTES / 4),
      new Int32Array(SECTOR_BYTES / 4),
    ]
    const file = openSync(join(this.#directory, fileName(table.info.number, 'ldb')), 'r')
    /** False if the disk cannot read one of them. */
    const addSectors = (first: number) => {
      for (let number = first; number < Math.min(count, first + SECTORS_AT_ONCE); number++) {
        const sum = readSector(file, number, sector)
        if (sum === undefined) return false
        bytes.writeUInt32BE(sum, SECTOR_BYTES + 4 * number)
        xor(all, sector)
      }
      return true
    }
    try {
      for (let first = 0; first < count; first += SECTORS_AT_ONCE) {
        if (!table.isOpen || !(await paced(() => addSectors(first)))) return
      }
    } finally {
      closeSync(file)
    }
    // Afterwards, so that the parity is that of an intact table.
    const steps = table.verify()
    for (let done = false; !done; ) done = (await paced(() => steps.next())).done === true
    if (!table.isOpen) return
    bytes.writeUInt32BE(crc32(bytes.subarray(0, -4)), bytes.length - 4)
    await makeFolder(join(this.#directory, PARITY_DIRECTORY), 0o755)
    await replaceFile(join(this.#directory, PARITY_DIRECTORY, name), bytes)
  }

  #remove(name: string): Promise<void> {
    return rm(join(this.#directory, PARITY_DIRECTORY, name), { force: true })
  }
}

/** Pads the last sector with zeros. Returns its CRC-32, or undefined if the disk cannot read it. */
function readSector(file: number, number: number, into: Int32Array): number | undefined {
  try {
    readSync(file, into.fill(0), 0, SECTOR_BYTES, number * SECTOR_BYTES)
    return crc32(into)
  } catch (error) {
    if (systemCode(error) === 'EIO') return undefined
    throw error
  }
}

function xor(into: Int32Array, other: Int32Array): void {
  for (let i = 0; i < into.length; i++) into[i]! ^= other[i]!
}

function isIntact(bytes: Buffer): boolean {
  return bytes.length > SECTOR_BYTES && crc32(bytes.subarray(0, -4)) === bytes.readUInt32BE(bytes.length - 4)
}

function namesIn(directory: string): Promise<string[]> {
  return readdir(join(directory, PARITY_DIRECTORY)).catch(() => [])
}
