/** Stores what `qat ledger follow` remembers between runs, as JSON. */
import { readFile } from 'node:fs/promises'
import { utf8 } from '../../../src/bytes.ts'
import type { JsonObject } from '../../../src/json.ts'
import type { EpochRecord } from '../../../src/ledger/epoch-record.ts'
import type { WatchState } from '../../../src/light/watch.ts'
import { createFile, replaceFile } from '../../platform/durable-file.ts'
import { isAbsent, reasonOf } from '../../platform/files.ts'
import { OperationError } from '../../platform/operation-error.ts'

const VERSION = 1

export interface LightState extends WatchState {
  /** The index of the first new entry that no source has sent yet; absent if all were read. */
  readonly unread?: number
  /** The record of the last epoch leaf that was read. */
  readonly epoch?: EpochRecord
  /** The number of the last membership change that was read. */
  readonly change?: number
  /** Alerts as CloudEvents that the webhook has not taken yet, the oldest first. */
  readonly unsent?: readonly JsonObject[]
}

/** Alerts to keep for a webhook that is down. */
const UNSENT_MAX = 100

/** Returns undefined if there is no such file. */
export async function loadWatchState(path: string): Promise<LightState | undefined> {
  let text: string
  try {
    text = await readFile(path, 'utf8')
  } catch (cause) {
    if (isAbsent(cause)) return undefined
    throw new OperationError('file', `${path} could not be read: ${reasonOf(cause)}.`, { path }, { cause })
  }
  try {
    const { version, trusted, sizes, unread, epoch, change, unsent } = JSON.parse(text)
    if (version === VERSION && typeof trusted.policy === 'string' && typeof sizes === 'object') {
      return {
        trusted,
        sizes,
        ...(typeof unread === 'number' && { unread }),
        ...(typeof epoch?.number === 'number' && { epoch }),
        ...(typeof change === 'number' && { change }),
        ...(Array.isArray(unsent) && { unsent }),
      }
    }
  } catch {
    // Reported below.
  }
  const message =
    `${path} is not what "qat ledger follow" has saved, or is corrupt. To begin again with the policy, ` +
    'give --state the name of a new file.'
  throw new OperationError('file', message, { path })
}

/** The file holds the old state or the new one, also after a crash. */
export async function saveWatchState(path: string, state: LightState): Promise<void> {
  const unsent = state.unsent?.slice(0, UNSENT_MAX)
  const bytes = utf8(JSON.stringify({ version: VERSION, ...state, unsent }))
  try {
    if (!(await createFile(path, bytes, 0o600))) await replaceFile(path, bytes)
  } catch (cause) {
    throw new OperationError('file', `${path} could not be written: ${reasonOf(cause)}.`, { path }, { cause })
  }
}
