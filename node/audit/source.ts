/** Where an audit reads a ledger from. The audit verifies everything that a source returns. */
import { QatError } from '../../src/errors.ts'
import type { Place } from '../store/verify/api.ts'

/** The source is in order, but no longer has the blocks that the audit needs next. */
export class PrunedError extends QatError<'pruned'> {
  override get kind() {
    return 'file' as const
  }
}

/** Consecutive blocks, as a source returns them at a time. */
export interface Run {
  /** The bytes of the blocks, the lowest first. */
  readonly blocks: readonly Uint8Array[]
  /** The note of a certificate of this ledger. */
  readonly certificate: string
  /** Certificates that the source has stored since these blocks were ordered. Their times show late blocks. */
  readonly stored?: readonly string[]
  /** How much of the source has been read, in its own unit. */
  readonly done: number
  readonly total: number
  /** What is wrong with the source, apart from its blocks and certificates. */
  readonly problem?: string
}

export interface AuditSource {
  /** A URL or path, for messages. */
  readonly name: string
  /** The unit of `done` and `total`, such as "leaves". */
  readonly unit: string
  /** Block 0. */
  genesis(): Promise<Uint8Array>
  /** The blocks after `place`, up to the newest certificate. */
  runs(place: Place): AsyncIterable<Run>
  close(): Promise<void>
}
