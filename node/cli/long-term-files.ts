/** Reads and keeps the files of long-term verification: saved checkpoints, and the roots of time-stamping authorities. */
import { join } from 'node:path'
import { utf8 } from '../../src/bytes.ts'
import { readSavedCheckpoint } from '../../src/light/anchors.ts'
import type { TokenCheck } from '../../src/light/standing.ts'
import { NOTE_BYTES_MAX } from '../../src/limits.ts'
import { type Checkpoint, checkpointOf } from '../../src/notes/checkpoint.ts'
import { NODE_PLATFORM } from '../client/node-platform.ts'
import { createFile, makeFolder } from '../platform/durable-file.ts'
import { inFile, readTextInput, reasonOf } from '../platform/files.ts'
import { OperationError } from '../platform/operation-error.ts'

/** The bundle of an operating system has about 250 kB. */
const ROOTS_BYTES_MAX = 2 ** 21

/** Throws OperationError `file`. */
export async function readCheckpointFile(path: string): Promise<Checkpoint> {
  // A shell on Windows saves it in UTF-16.
  const text = await readTextInput(path, 2 * NOTE_BYTES_MAX)
  return inFile(path, () => readSavedCheckpoint(text), 'checkpoint')
}

/** Throws OperationError `file`. */
export async function readRootsFile(path: string): Promise<TokenCheck> {
  const [pem, checkFor] = await Promise.all([
    readTextInput(path, ROOTS_BYTES_MAX),
    NODE_PLATFORM.tokenCheck!(),
  ])
  return inFile(path, () => checkFor(pem))
}

/** Keeps the first certificate of each run, and then the first new one of each day. It never replaces a file. */
export class CheckpointKeeper {
  readonly #dir: string
  #last: { readonly day: string; readonly size: number } | undefined

  constructor(dir: string) {
    this.#dir = dir
  }

  /**
   * Returns the path if it has written a file. Throws OperationError `file`.
   * @param certificate one that the caller has verified
   */
  async keep(certificate: string, nowMs: number): Promise<string | undefined> {
    const day = new Date(nowMs).toISOString().slice(0, 10)
    const { size } = checkpointOf(certificate)
    if (day === this.#last?.day || size === this.#last?.size) return undefined
    const path = join(this.#dir, `${day}-${size}.checkpoint`)
    try {
      await makeFolder(this.#dir, 0o755)
      const isNew = await createFile(path, utf8(certificate), 0o644)
      this.#last = { day, size }
      return isNew ? path : undefined
    } catch (cause) {
      throw new OperationError(
        'file',
        `${path} could not be written: ${reasonOf(cause)}.`,
        { path },
        { cause },
      )
    }
  }
}
