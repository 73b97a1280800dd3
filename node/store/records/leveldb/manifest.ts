/** Reads which tables and logs make up a store (LevelDB's db/version_edit.cc). */
import { closeSync, fsyncSync, openSync, readdirSync, readFileSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { systemCode } from '../../../platform/system-code.ts'
import { type Binary, Fields, TAG_BYTES } from '../../base/coding.ts'
import { CorruptFile } from '../../base/corrupt-file.ts'
import { readLog } from './log.ts'

export interface TableInfo {
  /** The number in the name of its file. */
  readonly number: number
  /** Lower levels have newer rows. The tables of level 0 may overlap; those of any other level do not. */
  readonly level: number
  readonly bytes: number
  readonly smallest: Binary
  readonly largest: Binary
}

export interface Manifest {
  readonly file: string
  /** Of the file when it was read. */
  readonly content: Buffer
  /** The oldest write-ahead log that is needed. The tables have all rows of older logs. */
  readonly logNumber: number
  readonly tables: readonly TableInfo[]
  /** For each level, the key behind which its next compaction begins. */
  readonly pointers: ReadonlyMap<number, Binary>
}

const TAG = { comparator: 1, log: 2, nextFile: 3, sequence: 4, pointer: 5, deleted: 6, added: 7, oldLog: 9 }

/** Throws CorruptFile, or an error of the system. */
export function readManifest(directory: string): Manifest {
  const file = /^(MANIFEST-\d+)\n$/.exec(readNeeded(directory, 'CURRENT').toString('latin1'))?.[1]
  if (!file) throw new CorruptFile(directory, 'CURRENT', 'does not name a manifest')
  const bytes = readNeeded(directory, file, 'is missing, or CURRENT is corrupt')
  const { records, corruptAt } = readLog(bytes)
  if (corruptAt !== undefined) throw new CorruptFile(directory, file, corruptRecord(corruptAt))
  let logNumber: number | undefined
  const tables = new Map<number, TableInfo>()
  const pointers = new Map<number, Binary>()
  for (const record of records) {
    const fields = new Fields(record)
    const key = () => fields.binary().slice(0, -TAG_BYTES)
    while (fields.at < record.length) {
      const tag = fields.varint()
      if (tag === TAG.comparator) {
        fields.binary()
        continue
      }
      const first = fields.varint()
      if (tag === TAG.log) logNumber = first
      else if (tag === TAG.pointer) pointers.set(first, key())
      else if (tag === TAG.deleted) tables.delete(fields.varint())
      else if (tag === TAG.added) {
        const number = fields.varint()
        tables.set(number, { number, level: first, bytes: fields.varint(), smallest: key(), largest: key() })
      } else if (tag !== TAG.nextFile && tag !== TAG.sequence && tag !== TAG.oldLog) {
        throw new CorruptFile(directory, file, `has a field of the unknown kind ${tag}`)
      }
    }
  }
  if (logNumber === undefined) throw new CorruptFile(directory, file, 'is truncated')
  return { file, content: bytes, logNumber, tables: [...tables.values()], pointers }
}

/**
 * Writes back what has changed in the manifest and CURRENT since they were read. While LevelDB has the store open, it
 * only appends to the one, and leaves the other alone. Returns the names of the repaired files.
 */
export function restoreManifest(directory: string, { file, content }: Manifest): string[] {
  const isOnly = readdirSync(directory).every((name) => name === file || !name.startsWith('MANIFEST-'))
  const known = Object.entries({ [file]: content, ...(isOnly && { CURRENT: Buffer.from(`${file}\n`) }) })
  return known.flatMap(([name, bytes]) => {
    const found = readNeeded(directory, name)
    if (found.length < bytes.length || bytes.equals(found.subarray(0, bytes.length))) return []
    const descriptor = openSync(join(directory, name), 'r+')
    try {
      writeSync(descriptor, bytes, 0, bytes.length, 0)
      fsyncSync(descriptor)
    } finally {
      closeSync(descriptor)
    }
    return name
  })
}

export function fileName(number: number, extension: 'ldb' | 'log'): string {
  return `${String(number).padStart(6, '0')}.${extension}`
}

/** The numbers of the files with this extension, in ascending order. */
export function numbersOf(files: readonly string[], extension: 'ldb' | 'log'): number[] {
  const numbers = files.map((file) => Number.parseInt(file, 10))
  return numbers.filter((number, i) => files[i] === fileName(number, extension)).sort((a, b) => a - b)
}

export function corruptRecord(at: number): string {
  return `has a corrupt record at byte ${at}`
}

function readNeeded(directory: string, file: string, ifMissing = 'is missing'): Buffer {
  try {
    return readFileSync(join(directory, file))
  } catch (error) {
    throw systemCode(error) === 'ENOENT' ? new CorruptFile(directory, file, ifMissing) : error
  }
}
