/** A Kv that reports each read that meets corruption, so that the node reacts even if the caller only returns an error. */
import { fromU64 } from '../../../src/bytes.ts'
import { errorCode } from '../../../src/errors.ts'
import { CorruptFile } from '../base/corrupt-file.ts'
import { isBlockKey } from './keys.ts'
import type { Kv } from './kv.ts'

export interface CorruptRead {
  readonly error: unknown
  /** Whether one of LevelDB's tables is corrupt, and not just a record or the file of a block. */
  readonly isInTable: boolean
  /** Set if the read was of one block. */
  readonly height: number | undefined
}

/** @param kv a plain object, as `checkedKv` returns */
export function watchedKv(kv: Kv, onCorrupt: (read: CorruptRead) => void): Kv {
  const report = (error: unknown, key?: Uint8Array): never => {
    if (errorCode(error) === 'store-damaged') {
      const isInTable = (error as Error).cause instanceof CorruptFile
      onCorrupt({ error, isInTable, height: key && isBlockKey(key) ? fromU64(key, 1) : undefined })
    }
    throw error
  }
  const get = (key: Uint8Array) => kv.get(key).catch((error: unknown) => report(error, key))
  return {
    ...kv,
    get,
    getMany: (keys) =>
      kv.getMany(keys).catch(async (error: unknown) => {
        // Finds out which blocks are affected.
        if (errorCode(error) === 'store-damaged') for (const key of keys.filter(isBlockKey)) await get(key)
        return report(error)
      }),
    ...(kv.getPiece && {
      getPiece: (key, place) => kv.getPiece!(key, place).catch((error: unknown) => report(error, key)),
    }),
    findFirst: (keys) => kv.findFirst(keys).catch(report),
    hasMany: (keys) => kv.hasMany(keys).catch(report),
    async *range(range) {
      try {
        yield* kv.range(range)
      } catch (error) {
        report(error)
      }
    },
  }
}
