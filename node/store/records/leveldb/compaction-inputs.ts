/**
 * Predicts which tables LevelDB may compact after a flush, so that they can be verified first. It follows PickCompaction
 * in LevelDB's db/version_set.cc, and includes a table when in doubt. The result does not grow with the store.
 */
import type { Binary } from '../../base/coding.ts'
import type { Manifest, TableInfo } from './manifest.ts'

export type KeyRange = Pick<TableInfo, 'smallest' | 'largest'>

export interface Flush {
  readonly bytes: number
  readonly tables: number
  /** Set if the table may skip level 0, which it does if it overlaps nothing there or in level 1. */
  readonly keys?: KeyRange | undefined
}

export const TABLE_BYTES_MAX = 16 * 1024 * 1024
/** The levels up to this one have about 150 MB together, and most compactions read them in full. */
export const SHALLOW_LEVEL = 2
/** LevelDB starts to compact when level 0 has this many tables. */
const LEVEL_0_TABLES = 4
const LAST_LEVEL = 6
/** Above all keys of all stores. */
export const LAST_KEY = '\xff'.repeat(256)

export function overlap(one: KeyRange, other: KeyRange): boolean {
  return one.smallest <= other.largest && one.largest >= other.smallest
}

export function compactionInputs(
  { tables, pointers }: Pick<Manifest, 'tables' | 'pointers'>,
  flush: Flush,
): Set<TableInfo> {
  const levels = Array.from({ length: LAST_LEVEL + 1 }, (_, level) =>
    tables.filter((table) => table.level === level).sort((a, b) => (a.smallest < b.smallest ? -1 : 1)),
  )
  const top = [...levels[0]!, ...levels[1]!]
  const fillsLevel0 = levels[0]!.length + flush.tables >= LEVEL_0_TABLES
  const skipsLevel0 = flush.keys !== undefined && !top.some((table) => overlap(table, flush.keys!))
  const inputs = new Set(fillsLevel0 ? top : [])
  let inflow = fillsLevel0 ? bytesOf(levels[0]!) + flush.bytes : 0
  for (let level = 1; level < LAST_LEVEL; level++) {
    const [own, next] = [levels[level]!, levels[level + 1]!]
    if (skipsLevel0 && level <= SHALLOW_LEVEL) inflow += flush.bytes
    const excess = bytesOf(own) + inflow - 10 ** level * 1024 * 1024
    inflow = excess < 0 ? 0 : excess + TABLE_BYTES_MAX
    if (excess < 0) continue
    for (const range of rangesFrom(own, pointers.get(level) ?? '', inflow)) {
      const below = next.filter((table) => overlap(table, range))
      // LevelDB adds the tables of the upper level that lie within those of the lower one.
      const isInput = (table: TableInfo) => [range, ...below].some((other) => overlap(table, other))
      for (const table of [...below, ...own.filter(isInput)]) inputs.add(table)
    }
  }
  return inputs
}

/**
 * The keys that the next `bytes` of a level have, which LevelDB compacts in a circle. Compactions from above move the
 * boundaries of the tables meanwhile, so the ranges begin a table earlier, and include the space between the tables.
 */
function rangesFrom(tables: readonly TableInfo[], pointer: Binary, bytes: number): KeyRange[] {
  const next = tables.findIndex(({ largest }) => largest > pointer)
  let first = next < 0 ? tables.length : next
  let end = first
  for (let sum = 0; first > 0 && sum < TABLE_BYTES_MAX; ) sum += tables[--first]!.bytes
  let left = bytes
  while (end < tables.length && left > 0) left -= tables[end++]!.bytes
  const range = { smallest: tables[first - 1]?.largest ?? '', largest: tables[end]?.smallest ?? LAST_KEY }
  const wraps = left > 0 && pointer !== ''
  return wraps ? [range, ...rangesFrom(tables, '', left)] : [range]
}

function bytesOf(tables: readonly TableInfo[]): number {
  return tables.reduce((sum, { bytes }) => sum + bytes, 0)
}
