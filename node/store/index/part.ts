/** The index consists of parts, each with the records of a range of blocks: a file, records in memory, or a gap. */
import type { Binary, Row, Span } from '../base/coding.ts'
import { CorruptFile } from '../base/corrupt-file.ts'
import { RecentWrites } from '../base/recent-writes.ts'
import type { KeyHash } from './filter.ts'

/** The heights of the first and the last block. */
export interface Heights {
  readonly from: number
  readonly to: number
}

/** Reads throw CorruptFile. The sequence number of each row is `from`, so those of later blocks count as newer. */
export interface Part extends Heights {
  /** Set once the part is known to need a rebuild. What is intact can still be read. */
  readonly problem: CorruptFile | undefined
  find(key: Binary, hash: KeyHash): Row | undefined
  rows(span: Span): Iterator<Row>
}

export const ALL_KEYS: Span = { from: 'A', to: '[', reverse: false }

/** The records of blocks that are in no file yet. */
export class MemoryPart extends RecentWrites implements Part {
  readonly from: number
  to: number
  readonly problem = undefined

  constructor(from: number) {
    super(from)
    this.from = from
    this.to = from - 1
  }
}

/** A node has fewer buffers of records than this in memory, and so loses fewer in a crash. */
export const UNWRITTEN_BUFFERS_MAX = 32

/** Blocks whose records are missing. Any record may be among them, so every read fails. */
export class Gap implements Part {
  readonly from: number
  readonly to: number
  readonly problem: CorruptFile
  /** Whether a crash may explain it: the newest records are only in memory. */
  readonly isExpected: boolean

  constructor(directory: string, { from, to }: Heights, isExpected: boolean, cause?: CorruptFile) {
    this.from = from
    this.to = to
    this.isExpected = isExpected && !cause
    this.problem = cause ?? new CorruptFile(directory, `${from}-${to}-*.idx`, 'is missing')
  }

  find(): never {
    throw this.problem
  }

  rows(): never {
    throw this.problem
  }
}
