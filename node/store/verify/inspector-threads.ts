/** Inspects blocks in one thread for each core. A thread runs `inspector-thread.ts`. */
import { extname } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Genesis } from '../../../src/ledger/genesis.ts'
import { ThreadPool } from '../../platform/thread-pool.ts'
import { BLOCK_APPETITE, type Inspection, type Inspector, type Place } from './block-inspector.ts'

export type InspectorQuestion =
  | { readonly place: Place; readonly bytes: Uint8Array }
  | { readonly change: Uint8Array }

/** Has the extension of this file: TypeScript in the repository, JavaScript in a package. */
const THREAD = new URL(`./inspector-thread${extname(fileURLToPath(import.meta.url))}`, import.meta.url)

export interface InspectorThreads extends Inspector {
  close(): Promise<void>
}

export interface ThreadData {
  /** The bytes of block 0. */
  readonly genesis: Uint8Array
  readonly withRecords: boolean
}

export interface InspectorOptions {
  /** By default one for each core. */
  readonly threads?: number
  /** See BlockInspector. */
  readonly withRecords?: boolean
}

/** `inspect` rejects with ThreadError if a thread fails. */
export function inspectorThreads(
  genesis: Genesis,
  { threads, withRecords = true }: InspectorOptions = {},
): InspectorThreads {
  const data: ThreadData = { genesis: genesis.block.bytes, withRecords }
  const pool = new ThreadPool<InspectorQuestion, Inspection>(THREAD, data, threads)
  return {
    appetite: pool.size * BLOCK_APPETITE,
    inspect: (place, bytes) => pool.ask({ place, bytes }),
    change: (payload) => pool.tell({ change: payload }),
    close: () => pool.close(),
  }
}
