/** Reads a backup as the files of a log. The whole backup is verified first, with every signature in it. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { readGenesis } from '../../../src/ledger/genesis.ts'
import type { ReadFile } from '../../../src/light/tile-source.ts'
import { opensslSuite } from '../../crypto/openssl.ts'
import { verifyQueue } from '../../crypto/verify-queue.ts'
import { storeFiles } from '../../sinks/tiles/store-files.ts'
import { LedgerStore } from '../../store/ledger-store.ts'
import { openStoreDirectory } from '../../store/open-store.ts'
import { BackupReader, readBackup } from '../../store/transfer/api.ts'

/** Needs as much room in the folder for temporary files as the backup has. Throws FormatError, ProofError or RefusedError. */
export async function openBackupLog(
  path: string,
  onProgress: (done: number, total: number) => void,
): Promise<{ readonly read: ReadFile; readonly close: () => Promise<void> }> {
  const folder = await mkdtemp(join(tmpdir(), 'qat-backup-'))
  const closing: (() => Promise<void>)[] = [() => rm(folder, { recursive: true, force: true })]
  const close = async () => {
    for (const each of closing.toReversed()) await each()
  }
  try {
    const reader = await BackupReader.open(path)
    closing.push(() => reader.close())
    // The reader goes through the file once, and the restore begins with genesis.
    const genesis = readGenesis(await genesisOf(path))
    const kv = await openStoreDirectory(join(folder, 'store'))
    closing.push(() => kv.close())
    const store = await LedgerStore.open(kv, genesis, { fresh: true })
    await readBackup(reader, store, verifyQueue(opensslSuite).ordinary, onProgress)
    return { read: await storeFiles(store), close }
  } catch (error) {
    await close()
    throw error
  }
}

async function genesisOf(path: string): Promise<Uint8Array> {
  const reader = await BackupReader.open(path)
  try {
    return await reader.genesis()
  } finally {
    await reader.close()
  }
}
