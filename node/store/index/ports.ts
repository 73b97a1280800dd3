/** What the index needs of its store. */
import type { Clock } from '../../platform/clock.ts'
import type { Paced } from '../../platform/paced.ts'
import type { Row } from '../base/coding.ts'
import type { Disk } from '../base/disk.ts'
import type { Blocks } from '../blocks/blocks.ts'
import type { Records } from '../records/checked-kv.ts'
import type { KvWrite } from '../records/kv.ts'
import type { MemoryPart } from './part.ts'

/** Where an index is, and what it is derived from. */
export interface IndexPlace {
  readonly disk: Disk
  readonly directory: string
  readonly clock: Clock
  readonly records: Records
  readonly blocks: Pick<Blocks, 'get'>
}

/** The index's share of a batch. */
export interface Staged {
  readonly records: readonly KvWrite[]
  /** Call this when the batch is written. */
  adopt(): void
}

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
