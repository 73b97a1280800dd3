/** Verifies whole tables and logs. */
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { nextTurn, systemClock } from '../../../platform/clock.ts'
import { systemCode } from '../../../platform/system-code.ts'
import { CorruptFile } from '../../base/corrupt-file.ts'
import { readLog } from './log.ts'
import { corruptRecord, fileName, type Manifest, numbersOf } from './manifest.ts'
import type { Table } from './table.ts'

/** Bytes of tables that are verified in one turn of the event loop. */
const VERIFIED_AT_ONCE = 4 * 1024 * 1024

/** Throws CorruptFile. */
export async function verifyTables(tables: readonly Table[]): Promise<void> {
  let bytes = 0
  for (const table of tables) {
    for (const size of table.verify()) {
      bytes += size
      if (bytes < VERIFIED_AT_ONCE) continue
      bytes = 0
      await nextTurn(systemClock)
    }
  }
}

/** The write-ahead logs that LevelDB would replay, and the oldest of them even if it is missing. */
export async function logsOf(directory: string, manifest: Manifest | undefined): Promise<string[]> {
  const oldest = manifest?.logNumber ?? 0
  const later = numbersOf(await readdir(directory), 'log').filter((number) => number > oldest)
  return (oldest > 0 ? [oldest, ...later] : later).map((number) => fileName(number, 'log'))
}

/** Returns whether the last write is torn. Throws CorruptFile. */
export async function verifyLog(directory: string, file: string): Promise<boolean> {
  const bytes = await readFile(join(directory, file)).catch((error: unknown) => {
    throw systemCode(error) === 'ENOENT' ? new CorruptFile(directory, file, 'is missing') : error
  })
  const { corruptAt, isTorn } = readLog(bytes)
  if (corruptAt !== undefined) throw new CorruptFile(directory, file, corruptRecord(corruptAt))
  return isTorn
}
