/**
 * Reads a store with corrupt files, for fsck, and changes nothing. LevelDB must not open such a store: it can abort the
 * process, it drops corrupt records of its log, and it copies corrupt tables under new checksums.
 */
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { Row } from '../base/coding.ts'
import { CorruptFile } from '../base/corrupt-file.ts'
import { freeBytes } from '../base/disk.ts'
import { RecentWrites } from '../base/recent-writes.ts'
import { corruption } from '../base/store-error.ts'
import type { Kv } from './kv.ts'
import { readsOf } from './level-reads.ts'
import { LAST_KEY } from './leveldb/compaction-inputs.ts'
import { Layers } from './leveldb/layers.ts'
import { readLog, rowsOfBatch } from './leveldb/log.ts'
import { fileName, type Manifest, numbersOf, readManifest, type TableInfo } from './leveldb/manifest.ts'
import { Table } from './leveldb/table.ts'

/** A read fails if a corrupt part of a table may have its record. Corrupt records of a log are left out. */
export function salvage(directory: string): Kv {
  const files = readdirSync(directory)
  const manifest = manifestIfIntact(directory)
  const tables = manifest
    ? manifest.tables.map((info) => new Table(directory, info, { salvages: true }))
    : numbersOf(files, 'ldb').flatMap((number) => tableIfIntact(directory, number) ?? [])
  const logs = numbersOf(files, 'log').filter((number) => number >= (manifest?.logNumber ?? 0))
  const recent = logs.map((number) => writesOf(join(directory, fileName(number, 'log'))))
  const layers = new Layers(recent.reverse(), tables, manifest !== undefined)
  const refuse = () => Promise.reject(corruption(`${directory} has corrupt files, and can only be read.`))
  return {
    ...readsOf((read) => read(layers), true),
    write: refuse,
    reopen: refuse,
    free: () => freeBytes(directory),
    async close() {
      for (const table of tables) table.close()
    },
  }
}

function manifestIfIntact(directory: string): Manifest | undefined {
  try {
    return readManifest(directory)
  } catch (error) {
    if (error instanceof CorruptFile) return undefined
    throw error
  }
}

/** Without the manifest, a table that a crash has left incomplete cannot be told from a corrupt one. */
function tableIfIntact(directory: string, number: number): Table | undefined {
  const bytes = statSync(join(directory, fileName(number, 'ldb'))).size
  const info: TableInfo = { number, level: 0, bytes, smallest: '', largest: LAST_KEY }
  const table = new Table(directory, info)
  try {
    // Reads the footer, the index and the filters.
    table.find('', 0)
    return table
  } catch (error) {
    table.close()
    if (error instanceof CorruptFile) return undefined
    throw error
  }
}

function writesOf(path: string): RecentWrites {
  const rows: Row[] = readLog(readFileSync(path)).records.flatMap((record) => [...rowsOfBatch(record)])
  const writes = new RecentWrites(rows.at(-1)?.sequence ?? 0)
  for (const { key, value } of rows) writes.set(key, value)
  return writes
}
