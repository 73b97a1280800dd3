/** The reading half of a Kv, over the layers of a store. */
import { type Binary, fromBinary, type RecordReader, type Span, toBinary } from '../base/coding.ts'
import type { CorruptFile } from '../base/corrupt-file.ts'
import { type QuickReads, quickReads } from '../base/quick-reads.ts'
import type { Reads } from './kv.ts'

/** Calls `read` with the present layers. They may be replaced as soon as it returns. */
export type WithLayers = <T>(read: (layers: RecordReader) => T) => T | Promise<T>

/** Keys that are looked up without letting other work in. */
const KEYS_AT_ONCE = 512
/** The first page of a range is short, because many callers need only its beginning. */
const FIRST_PAGE = 32

/** @param salvages whether a range continues behind a corrupt part, and throws only at its end */
export function readsOf(
  withLayers: WithLayers,
  salvages = false,
  budget: Pick<QuickReads, 'read'> = quickReads,
): Reads {
  const read = async <T>(step: (layers: RecordReader) => T): Promise<T> => budget.read(() => withLayers(step))
  const values = async (keys: readonly Uint8Array[]) => {
    const found: (Binary | undefined)[] = []
    while (found.length < keys.length) {
      const some = keys.slice(found.length, found.length + KEYS_AT_ONCE)
      found.push(...(await read((layers) => some.map((key) => layers.get(toBinary(key))))))
    }
    return found
  }
  return {
    get: (key) => read((layers) => bytesOf(layers.get(toBinary(key)))),
    getMany: async (keys) => (await values(keys)).map(bytesOf),
    hasMany: async (keys) => (await values(keys)).map((value) => value !== undefined),
    findFirst: async (keys) =>
      withLayers((layers) => {
        for (const [i, key] of keys.entries()) {
          const value = layers.get(toBinary(key))
          if (value !== undefined) return [i, fromBinary(value)] as const
        }
        return undefined
      }),
    async *range({ from, to, reverse = false, limit = -1 }) {
      let skipped: CorruptFile | undefined
      const onCorrupt = (error: CorruptFile) => {
        if (!salvages) throw error
        skipped ??= error
      }
      let span: Span | undefined = { from: toBinary(from), to: toBinary(to), reverse }
      let left = limit < 0 ? Number.POSITIVE_INFINITY : limit
      for (let size = FIRST_PAGE; span && left > 0; size *= 4) {
        const wanted: Span = span
        const { records, rest } = await read((layers) => layers.page(wanted, Math.min(left, size), onCorrupt))
        for (const [key, value] of records) yield [fromBinary(key), fromBinary(value)]
        left -= records.length
        span = rest
      }
      if (skipped && left > 0) throw skipped
    },
  }
}

function bytesOf(value: Binary | undefined): Uint8Array | undefined {
  return value === undefined ? undefined : fromBinary(value)
}
