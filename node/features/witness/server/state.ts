/**
 * The last checkpoint of each log that the witness has cosigned, on disk. LevelDB's lock keeps a second process out.
 */
import { join } from 'node:path'
import { fromUtf8, toHex, utf8 } from '../../../../src/bytes.ts'
import { sha256 } from '../../../../src/crypto/hash.ts'
import { errorMessage } from '../../../../src/errors.ts'
import { checkedKv, type Kv, openLevel } from '../../../store/records/api.ts'
import { WITNESS_FILES, WitnessError } from './config.ts'

export interface WitnessState {
  /** The checkpoint's note, with the log's lines and those of the witness. */
  get(logId: string): Promise<string | undefined>
  /** Resolves when the note is on the disk. If it rejects, either the old note or the new one is there. */
  set(logId: string, note: string): Promise<void>
  close(): Promise<void>
}

/** SHA-256 of the origin in hex, by which monitors ask for a checkpoint. */
export function logIdOf(origin: string): string {
  return toHex(sha256(utf8(origin)))
}

/** Creates the empty state of a new witness. */
export async function createState(dir: string): Promise<void> {
  const kv = await openLevel(join(dir, WITNESS_FILES.state))
  await kv.close()
}

/** Throws WitnessError witness-state if the state is missing, damaged, or in use. */
export async function openState(dir: string): Promise<WitnessState> {
  const folder = join(dir, WITNESS_FILES.state)
  try {
    return stateIn(checkedKv(await openLevel(folder, { create: false })))
  } catch (cause) {
    const message =
      `The witness cannot use ${folder}: ${errorMessage(cause)} If this directory is lost, corrupt or ` +
      'an old copy, do not use these keys again, since the witness might cosign two histories of a log: ' +
      'create a witness with new keys.'
    throw new WitnessError('witness-state', message, { folder }, { cause })
  }
}

export function stateIn(kv: Kv): WitnessState {
  return {
    async get(logId) {
      const bytes = await kv.get(utf8(logId))
      return bytes && fromUtf8(bytes)
    },
    async set(logId, note) {
      try {
        await kv.write([{ key: utf8(logId), value: utf8(note) }], true)
      } catch (error) {
        // The store refuses all writes until it is reopened. The next request then finds the old note or the new one.
        await kv.reopen().catch(() => undefined)
        throw error
      }
    },
    close: () => kv.close(),
  }
}
