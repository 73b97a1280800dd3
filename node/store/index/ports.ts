/** What the index needs of its store. */
import type { Paced } from '../../platform/paced.ts'
import type { Row } from '../base/coding.ts'
import type { RecentWrites } from '../base/recent-writes.ts'
import type { MemoryPart } from './part.ts'

export interface BlockSource {
  /** The hash of an applied block, in hex. */
  hash(height: number): Promise<string>
  /**
   * Adds the records of the block after the last one of `part`. Throws StoreError `store-damaged`, with the height among
   * its facts, if that block is lost.
   */
  extend(part: MemoryPart, paced: Paced): Promise<void>
}

/** Without a value, it deletes the record. */
export type Change = Pick<Row, 'key' | 'value'>

/** Changes to the records of blocks that were applied earlier. They override the files. */
export interface Amended {
  readonly rows: Pick<RecentWrites, 'find' | 'rows'>
  /** The size of those that have been added since the last `absorb`. */
  readonly newBytes: number
  /** Gives `apply` all changes so far, sorted by key, and then forgets them, except those that it returns. */
  absorb(apply: (changes: readonly Change[]) => Promise<readonly Change[]>): Promise<void>
}
