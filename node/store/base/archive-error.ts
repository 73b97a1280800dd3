import { errorCode, errorMessage, type FailureKind, QatError } from '../../../src/errors.ts'

/**
 * The archive cannot be used at present: it does not respond, is somebody else's, or has lost a segment. This is no
 * StoreError, because the local disk is intact and the node goes on.
 */
export class ArchiveError extends QatError<'archive-unavailable'> {
  /** @param facts `lost` is true if the archive has responded, but not with the segment */
  constructor(message: string, facts: Record<string, unknown> = {}, cause?: unknown) {
    super('archive-unavailable', message, facts, cause === undefined ? {} : { cause })
  }

  override get kind(): FailureKind {
    return 'unreachable'
  }
}

export function isArchiveError(error: unknown): error is ArchiveError {
  return errorCode(error) === 'archive-unavailable'
}

/** For the operator: the cause of an error, with the address of the archive. */
export function archiveProblem(error: unknown): string {
  return errorMessage((isArchiveError(error) && error.cause) || error)
}
