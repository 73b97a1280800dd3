/**
 * Verifies the files of a LevelDB directory before LevelDB opens it. LevelDB skips corrupt records of its log silently,
 * accepts a truncated log, and verifies no table. A node that had voted or cosigned in a lost record would do it again.
 *
 * The manifest, the logs and the tables are checked against LevelDB's own checksums. They cannot show that
 * the end of a log is gone, so closing a store also writes a list of its files with their sizes (STOPPED).
 *
 * The list leaves out the files of blocks. LevelDB has a pointer to each, so the loss of one cannot pass for "no block".
 */
import { readdir, readFile, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { utf8 } from '../../../src/bytes.ts'
import { replaceFile, syncFolder } from '../../platform/durable-file.ts'
import { CorruptFile } from '../base/corrupt-file.ts'
import { ifThere } from '../base/disk.ts'
import { BLOCKS_DIRECTORY, INDEX_DIRECTORY } from './keys.ts'
import { compactionInputs, SHALLOW_LEVEL } from './leveldb/compaction-inputs.ts'
import { fileName, readManifest, type TableInfo } from './leveldb/manifest.ts'
import { PARITY_DIRECTORY, repairTable } from './leveldb/parity.ts'
import { Table } from './leveldb/table.ts'
import { logsOf, verifyLog, verifyTables } from './leveldb/verify.ts'

export interface FileProblem {
  /**
   * - `files`: writes may be lost without a trace.
   * - `table`: a part of a table is corrupt, and each read that depends on it fails.
   * - `index`: a file of the index is corrupt or missing. A node rebuilds it.
   * - `list`: STOPPED is corrupt where it names tables, and the manifest confirms those.
   * - `note`: a crash explains the problem.
   */
  readonly kind: 'files' | 'table' | 'index' | 'list' | 'note'
  readonly file: string
  readonly what: string
}

/**
 * The tables to verify. `exposed` are the shallow ones and those that LevelDB may compact when it opens the store, so the
 * time does not grow with the store. Others are verified when they are read, compacted or scrubbed.
 */
export type TableChoice = 'all' | 'exposed' | 'none'

const STOPPED = 'STOPPED'
const DAMAGED = 'DAMAGED'
const OWN = /^(?:CURRENT|MANIFEST-\d+|\d+\.(?:ldb|sst|log))$/

/** Whether `directory` has any file of a store. */
export async function hasStore(directory: string): Promise<boolean> {
  const names = await readdir(directory).catch((): string[] => [])
  return names.some((name) => OWN.test(name) || name === BLOCKS_DIRECTORY)
}

/** All files of the store in `directory`, and its directories; CURRENT first. */
export async function storeFiles(directory: string): Promise<string[]> {
  const names = await readdir(directory)
  const found = names.filter(
    (name) =>
      OWN.test(name) ||
      [STOPPED, DAMAGED, BLOCKS_DIRECTORY, INDEX_DIRECTORY, PARITY_DIRECTORY].includes(name),
  )
  return ['CURRENT', ...found.filter((name) => name !== 'CURRENT').sort()].filter((name) =>
    found.includes(name),
  )
}

/**
 * The problems with the files of a closed store, one for each file at most. With `onRepaired`, tables are repaired from their
 * parity where possible. Throws the errors of the system.
 */
export async function inspectFiles(
  directory: string,
  tables: TableChoice = 'all',
  onRepaired?: (file: string) => void,
): Promise<FileProblem[]> {
  const problems: FileProblem[] = []
  const add = (kind: FileProblem['kind'], { file, what }: Omit<FileProblem, 'kind'>) => {
    if (!problems.some((known) => known.file === file)) problems.push({ kind, file, what })
  }
  const attempt = async <T>(kind: FileProblem['kind'], check: () => T): Promise<Awaited<T> | undefined> => {
    try {
      return await check()
    } catch (error) {
      if (!(error instanceof CorruptFile)) throw error
      add(kind, error)
      return undefined
    }
  }
  const noted = await ifThere(readFile(join(directory, DAMAGED)))
  if (noted) add('files', { file: DAMAGED, what: `was left by an earlier check: ${String(noted).trim()}` })
  const list = await ifThere(readFile(join(directory, STOPPED)))
  const now = list && (await listing(directory))
  if (list && now !== undefined && String(list) !== now) {
    if (errsOnlyOnTables(list, now, directory)) add('list', { file: STOPPED, what: 'is corrupt' })
    else for (const problem of compare(String(list), now)) add('files', problem)
  }
  const manifest = await attempt('files', () => readManifest(directory))
  const logs = await logsOf(directory, manifest)
  for (const file of logs) {
    const isTorn = await attempt('files', () => verifyLog(directory, file))
    if (isTorn) add(list ? 'files' : 'note', { file, what: 'ends in the middle of a record' })
  }
  if (!manifest || tables === 'none') return problems
  // LevelDB makes a table of each log, and a further one if a log exceeds its buffer.
  const sizes = await Promise.all(
    logs.map((file) =>
      stat(join(directory, file)).then(
        ({ size }) => size,
        () => 0,
      ),
    ),
  )
  const flush = { bytes: sizes.reduce((sum, size) => sum + size, 0), tables: logs.length + 1 }
  const inputs = compactionInputs(manifest, flush)
  const repair = (info: TableInfo) => {
    if (!onRepaired || !repairTable(directory, info)) return false
    onRepaired(fileName(info.number, 'ldb'))
    return true
  }
  for (const info of manifest.tables) {
    const table = new Table(directory, info, { repair })
    if (tables === 'all' || info.level <= SHALLOW_LEVEL || inputs.has(info) || !table.isOpen) {
      await attempt(table.isOpen ? 'table' : 'files', () =>
        verifyTables([table]).finally(() => table.close()),
      )
    } else table.close()
  }
  return problems
}

/** Deletes the list. Call it before the store is opened, because the files change then. Survives a power failure. */
export async function forgetStopped(directory: string): Promise<void> {
  await rm(join(directory, STOPPED), { force: true })
  await syncFolder(directory)
}

/** Writes the list. Call it after the store is closed. */
export async function noteStopped(directory: string): Promise<void> {
  await replaceFile(join(directory, STOPPED), utf8(await listing(directory)))
}

/** Keeps nodes from opening a store until it is repaired, if its files no longer show the corruption. */
export async function noteDamaged(directory: string, { file, what }: CorruptFile): Promise<void> {
  await replaceFile(join(directory, DAMAGED), utf8(`${file} ${what}\n`))
}

async function ownFiles(directory: string): Promise<string[]> {
  const names = await readdir(directory).catch((): string[] => [])
  return names.filter((name) => OWN.test(name)).sort()
}

async function listing(directory: string): Promise<string> {
  const lines: string[] = []
  for (const name of await ownFiles(directory)) {
    const { size } = await stat(join(directory, name))
    lines.push(`${name} ${size}\n`)
  }
  return lines.join('')
}

/** The list has no checksum. But the manifest has one, and it records the sizes of the tables, too. */
function errsOnlyOnTables(list: Buffer, now: string, directory: string): boolean {
  if (list.length !== now.length) return false
  let tables: readonly TableInfo[]
  try {
    tables = readManifest(directory).tables
  } catch {
    return false
  }
  const confirmed = new Set(tables.map(({ number, bytes }) => `${fileName(number, 'ldb')} ${bytes}\n`))
  return [...now.matchAll(/.*\n/g)].every(
    ({ 0: line, index }) =>
      confirmed.has(line) || list.toString('latin1', index, index + line.length) === line,
  )
}

function compare(before: string, now: string): Omit<FileProblem, 'kind'>[] {
  const sizes = (list: string) => new Map(list.split('\n').flatMap(entryOf))
  const [old, found] = [sizes(before), sizes(now)]
  const then = `when the store was closed, according to ${STOPPED}`
  const problems = [...new Set([...old.keys(), ...found.keys()])].flatMap((file) => {
    const [size, bytes] = [old.get(file), found.get(file)]
    if (bytes === undefined) return { file, what: `is missing: it was there ${then}` }
    if (size === undefined) return { file, what: `was not there ${then}` }
    return bytes === size ? [] : { file, what: `has ${bytes} bytes; it had ${size} ${then}` }
  })
  return problems.length > 0 ? problems : [{ file: STOPPED, what: 'is corrupt' }]
}

function entryOf(line: string): [string, number][] {
  const [name, size] = line.split(' ')
  return name && size ? [[name, Number(size)]] : []
}
