/** Reads the files of a log from the store of a stopped node. */
import { join } from 'node:path'
import { toBase64 } from '../../../src/bytes.ts'
import { policyOf } from '../../../src/ledger/membership.ts'
import type { ReadFile } from '../../../src/light/tile-source.ts'
import { parseCheckpoint } from '../../../src/notes/checkpoint.ts'
import { parseNote } from '../../../src/notes/note.ts'
import { archiveSetting } from '../../folder/archive-setting.ts'
import { FILES, readNodeFolder } from '../../folder/layout.ts'
import { LedgerReader } from '../../ledger/reading/reader.ts'
import { LedgerStore } from '../../store/ledger-store.ts'
import { openStoreDirectory } from '../../store/open-store.ts'
import { type LogReader, logFilesOf } from './log-file.ts'

/** @param dir the node's folder */
export async function openStoreFiles(dir: string): Promise<{ read: ReadFile; close: () => Promise<void> }> {
  const { config, genesis } = await readNodeFolder(dir)
  const archive = archiveSetting(dir, config)?.address
  const kv = await openStoreDirectory(join(dir, FILES.store), { create: false, archive })
  try {
    return { read: await storeFiles(await LedgerStore.open(kv, genesis)), close: () => kv.close() }
  } catch (error) {
    await kv.close()
    throw error
  }
}

export async function storeFiles(store: LedgerStore): Promise<ReadFile> {
  const note = await store.certificates.newest()
  const size = note === undefined ? 0 : parseCheckpoint(parseNote(note).text).size
  const { ledger } = store.genesis.parameters
  const reader = new LedgerReader(store, {
    size,
    note,
    sequence: store.members.at(size).sequence,
    policyAt: (at) => policyOf(ledger, store.members.at(at)),
  })
  const log: LogReader = {
    checkpoint: () => reader.checkpoint(),
    policyUpdates: (since, max) => reader.policyUpdates(since, max),
    minimumIndex: () => reader.minimumIndex(),
    pruningProof: () => reader.pruningProof(),
    tile: (tile, onRead) => reader.tile(tile, onRead),
    view: () => ({ genesis: { genesis: toBase64(store.genesis.block.bytes) } }),
  }
  return logFilesOf(log)
}
