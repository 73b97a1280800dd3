import { errorMessage, type FailureKind, QatError } from '../../../src/errors.ts'
import { systemCode } from '../../platform/system-code.ts'
import { CorruptFile } from './corrupt-file.ts'

/**
 * The store cannot do what was asked; the message says why and what to do.
 * - `disk-full`: nothing was written. Free some space and reopen the store.
 * - `store-failed`: the disk reported an error. Writes fail until the store is reopened.
 * - `store-damaged`: a record is missing, or is not what was written.
 */
export class StoreError extends QatError<
  | 'store-locked'
  | 'store-missing'
  | 'store-exists'
  | 'store-unusable'
  | 'store-version'
  | 'store-mismatch'
  | 'store-damaged'
  | 'store-failed'
  | 'disk-full'
> {
  override get kind(): FailureKind {
    return this.code === 'store-damaged' ? 'damaged' : 'refused'
  }
}

/** The error for a record that is missing or wrong. `what` is a sentence. */
export function corruption(what: string, facts: Record<string, unknown> = {}, cause?: unknown): StoreError {
  const advice =
    'A running node repairs what it can. If it has stopped or does not start, run "qat node fsck" on its data directory.'
  const all = { ...facts, reason: what }
  return new StoreError('store-damaged', `${what} ${advice}`, all, cause === undefined ? {} : { cause })
}

/** The error for the store of another node. Its promises are not those of the node in this directory. */
export function foreignStore(owner: string, name: string): StoreError {
  return new StoreError(
    'store-mismatch',
    `This store belongs to ${owner}, and the data directory to ${name}: stores cannot be copied between nodes. ` +
      `Restore ${name}'s own store. If it is lost, move this store away and start the node.`,
    { owner, name },
  )
}

/** The StoreError for an error of LevelDB or of the file system. */
export function ioError(error: unknown): StoreError {
  if (error instanceof StoreError) return error
  if (error instanceof CorruptFile) return corruption(error.message, { ...error.facts }, error)
  if (isDiskFull(error)) return diskFull(error)
  const why = errorMessage(error)
  if (systemCode(error) === 'LEVEL_CORRUPTION')
    return corruption(`LevelDB found corruption: ${why}.`, {}, error)
  // LevelDB's message for a table that is shorter than its index says.
  if (/\.ldb: invalid argument/i.test(why)) return corruption(`A table is truncated: ${why}.`, {}, error)
  return new StoreError('store-failed', `The disk failed: ${why}.`, {}, { cause: error })
}

export function isDiskFull(error: unknown): boolean {
  // LevelDB passes on the text of the operating system's error, not its number.
  return /no space left|disk quota exceeded|^EDQUOT|system error -122/i.test(errorMessage(error))
}

function diskFull(cause: unknown): StoreError {
  const message =
    'The disk is full. This write was not saved; earlier acknowledged data is safe. Free some space.'
  return new StoreError('disk-full', message, {}, { cause })
}
