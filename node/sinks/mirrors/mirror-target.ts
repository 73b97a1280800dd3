/** Where the events of a ledger are written: a database, files, a stream of messages, or an HTTP receiver. */
import { QatError } from '../../../src/errors.ts'
import type { JsonObject } from '../../../src/json.ts'
import type { Collection, Document, Documents, documentsOf } from './documents.ts'

/** What a mirror has: the leaves from `first` up to `size`. They are whole blocks. */
export interface Cursor {
  /** The ledger's origin. */
  readonly ledger: string
  readonly first: number
  readonly size: number
  /** The newest certificate that covered them, a C2SP signed note. */
  readonly certificate: string
}

export interface Difference {
  readonly collection: Collection | 'mirror'
  /** Of a document, or the name of something else in the database, such as a trigger. */
  readonly id: string
  /** `added`: it belongs to no leaf of the ledger. */
  readonly what: 'missing' | 'changed' | 'added'
  /** The fields that were changed, added or removed. */
  readonly fields?: readonly string[]
}

/** What a target needs if its server keeps no cursor and may reject events. */
export interface TargetPorts {
  /** A local directory for the cursors of this ledger. */
  readonly cursorDirectory: () => Promise<string>
  /** The event at this place, such as `7.1`, was rejected, and was delivered without its content. */
  readonly onReduced?: (place: string) => void
}

/** Its methods throw MirrorError. */
export interface FeedTarget {
  /** The address without credentials, for messages. */
  readonly name: string
  /** Pause between two looks at the ledger. */
  readonly pauseMs: number
  /** Documents that are written at a time. */
  readonly documentsAtOnce: number
  /** What it gets of each block, if these are other documents. */
  readonly documentsOf?: typeof documentsOf
  /** A sentence on how to discard the cursor, if that is not in a table or collection. */
  readonly howToRestart?: string
  /** Creates tables and indexes, or changes those of an older version. Needed before `write`, and not for reading. */
  prepare(): Promise<void>
  /** Returns undefined for a new mirror. */
  cursor(): Promise<Cursor | undefined>
  /**
   * Writes the documents of whole blocks, and moves the cursor. After a crash in between, the same call completes the work,
   * and no document is there twice, except in an HTTP receiver. Throws MirrorError busy if the cursor is not at `from`.
   */
  write(documents: Documents, from: Cursor | undefined, to: Cursor): Promise<void>
  close(): Promise<void>
}

/** A copy that people search, and that can be compared with the ledger. */
export interface MirrorTarget extends FeedTarget {
  /** A document as `read` returns it if nobody has changed it. */
  stored(collection: Collection, document: Document): JsonObject
  /** The documents of the leaves from `from` up to `to`, in any order. */
  read(collection: Collection, from: number, to: number): Promise<JsonObject[]>
  /** The ids of documents that belong to no leaf from `first` up to `size`: some of them, if there are many. */
  strays(collection: Collection, first: number, size: number): Promise<string[]>
  /**
   * What somebody has changed in the tables, collections or files themselves, so that others may read what `read` does not.
   * Called after `read`.
   * @param isOurs whether a certificate belongs to the ledger, and covers so many leaves
   */
  alterations(isOurs: (certificate: string, size: number) => Promise<boolean>): Promise<Difference[]>
  /** Policies by which some users see only a part, as lines for people. They may be meant so, or hide an event. */
  policies?(): Promise<readonly string[]>
}

/** Whether it can be compared with the ledger. */
export function isMirror(target: FeedTarget): target is MirrorTarget {
  return 'read' in target
}

export class MirrorError extends QatError<
  /** The database does not answer, or refuses a write. This may pass. */
  | 'database'
  /** The address, the user or the user's rights are wrong. */
  | 'database-access'
  /** The server limits the rate of requests. The fact `retryAfterMs` is the delay that it demands, if any. */
  | 'throttled'
  /** The server rejects the content of a request. */
  | 'rejected'
  /** Another process has written to the same mirror in the meantime. */
  | 'busy'
  /** A newer version of qat has written the mirror. */
  | 'newer-mirror'
  | 'no-mirror'
  /** The ledger has no certificate yet. */
  | 'no-certificate'
  /** Nor the block with which the mirror begins. */
  | 'no-block'
  /** Somebody has changed what the mirror says about itself. */
  | 'changed-mirror'
  /** The mirror says that it has more than the source. */
  | 'ahead'
  /** The ledger no longer has what the mirror lacks. */
  | 'pruned'
> {
  override get kind() {
    return ['database', 'throttled', 'no-certificate', 'no-block'].includes(this.code)
      ? 'unreachable'
      : 'refused'
  }
}

/** Of a database. More would not be faster, and need more memory. */
export const DOCUMENTS_AT_ONCE = 2_048

/**
 * The version of the tables and of what is in them. A change of them gets the next number, and a step in `prepare` of each
 * target that changes what is there.
 */
export const MIRROR_VERSION = 1

/** Whether the tables need work. Throws MirrorError newer-mirror. */
export function isOutdated(name: string, version: number | undefined): boolean {
  if ((version ?? 0) <= MIRROR_VERSION) return version !== MIRROR_VERSION
  const message = `The mirror in ${name} has version ${version}, and this qat knows ${MIRROR_VERSION}. Use a newer qat.`
  throw new MirrorError('newer-mirror', message, { version })
}

export function busy(name: string): MirrorError {
  return new MirrorError('busy', `Another process writes to the mirror in ${name}. One is enough.`)
}
