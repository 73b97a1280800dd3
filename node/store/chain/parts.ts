/** The three parts of a store, as the chain reads and writes them. */
import { errorCode } from '../../../src/errors.ts'
import { CorruptFile } from '../base/corrupt-file.ts'
import type { Blocks, BlockWrite } from '../blocks/blocks.ts'
import { Index } from '../index/index.ts'
import type { CheckedReads, Records } from '../records/checked-kv.ts'
import type { KvWrite } from '../records/kv.ts'

/** After a crash, a store has all of a batch or nothing. */
export interface Batch {
  readonly records?: readonly KvWrite[]
  readonly blocks?: readonly BlockWrite[]
  /** The heights of blocks that lose their local copy, because the archive has them. */
  readonly freed?: readonly number[]
  readonly index?: readonly KvWrite[]
  /** The new height of the applied chain. */
  readonly applied?: number
  /** The number of leaves up to the end of the newest block with a tombstone. */
  readonly pruned?: number | undefined
}

export interface Parts {
  readonly records: Records
  readonly blocks: Pick<Blocks, 'get' | 'getMany' | 'local' | 'piece' | 'compact'>
  readonly index: Index
  /** With `sync`, the batch is on the disk when the promise resolves. Throws StoreError. */
  write(batch: Batch, sync: boolean): Promise<void>
}

export interface CorruptRead {
  readonly error: unknown
  /** Whether one of LevelDB's tables is corrupt, and not just a record or the file of a block. */
  readonly isInTable: boolean
  /** Set if the read was of one block. */
  readonly height: number | undefined
}

/** Reports each read that meets corruption, so that the node reacts even if the caller only returns an error. */
export function reporting(
  { records, blocks, index, write }: Parts,
  onCorrupt: (read: CorruptRead) => void,
): Parts {
  const report = (error: unknown, height?: number): never => {
    if (errorCode(error) === 'store-damaged')
      onCorrupt({ error, isInTable: (error as Error).cause instanceof CorruptFile, height })
    throw error
  }
  const readsOf = (reads: CheckedReads): CheckedReads => ({
    get: (key) => reads.get(key).catch(report),
    getMany: (keys) => reads.getMany(keys).catch(report),
    findFirst: (keys) => reads.findFirst(keys).catch(report),
    hasMany: (keys) => reads.hasMany(keys).catch(report),
    keys: reads.keys,
    async *range(range) {
      try {
        yield* reads.range(range)
      } catch (error) {
        report(error)
      }
    },
  })
  const get = (height: number) => blocks.get(height).catch((error: unknown) => report(error, height))
  return {
    records: { ...records, ...readsOf(records), write: (batch, sync) => write({ records: batch }, sync) },
    blocks: {
      get,
      getMany: (heights) =>
        blocks.getMany(heights).catch(async (error: unknown) => {
          // Finds out which blocks are affected.
          if (errorCode(error) === 'store-damaged') for (const height of heights) await get(height)
          return report(error)
        }),
      local: (height) => blocks.local(height).catch((error: unknown) => report(error, height)),
      piece: (height, place) => blocks.piece(height, place).catch((error: unknown) => report(error, height)),
      compact: (first, last) => blocks.compact(first, last),
    },
    index: new Index(readsOf(index.stored), index.files),
    write,
  }
}
