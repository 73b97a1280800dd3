/**
 * A Kv that keeps the large indexes in files of their own, and all other records in the Kv below. Their keys are hashes, so
 * LevelDB would rewrite them again and again, and mix them with the node's promises in its tables. This Kv is below the
 * checksums (checked-kv.ts). A range shows index records only if it stays within one index.
 */
import { equalBytes } from '../../../src/bytes.ts'
import { toBinary } from '../base/coding.ts'
import { ioError } from '../base/store-error.ts'
import type { Archive } from '../blocks/archive/archive.ts'
import { openValue } from '../records/checked-kv.ts'
import { isBlockKey, isLookupKey, isLookupRange, META } from '../records/keys.ts'
import type { Kv, KvWrite } from '../records/kv.ts'
import { type Reads, readsOf } from '../records/level-reads.ts'
import { readApplied } from '../records/meta.ts'
import { Amendments } from './amendments.ts'
import { blockSource } from './block-source.ts'
import { BUFFER_BYTES, LiveIndex } from './live-index.ts'
import type { Change } from './ports.ts'

/** The Kv of a store below the checksums, with its index if that is in files. */
export type StoreKv = Kv & { readonly index?: LiveIndex; readonly archive?: Archive }

/** Does not close `below` if it fails. Throws StoreError. */
export async function openIndexedKv(
  below: Kv,
  directory: string,
  bufferBytes = BUFFER_BYTES,
): Promise<Kv & { readonly index: LiveIndex }> {
  const amendments = new Amendments(below)
  const heightIn = (stored: Uint8Array | undefined) =>
    stored ? readApplied(openValue(META.applied, stored)) : -1
  const applied = async () => heightIn(await below.get(META.applied))
  const ports = { directory, blocks: blockSource(below), amendments, bufferBytes, free: () => below.free() }
  const index = await LiveIndex.open(ports, await applied()).catch((error) => Promise.reject(ioError(error)))
  return {
    ...withIndex(
      below,
      readsOf((read) => index.read(read)),
    ),
    index,
    async write(batch, sync) {
      const others: KvWrite[] = []
      const changes: Change[] = []
      let height: number | undefined
      for (const write of batch) {
        const { key, value } = write
        if (isLookupKey(key)) {
          changes.push({ key: toBinary(key), value: value && toBinary(value) })
          continue
        }
        others.push(write)
        if (isBlockKey(key)) index.countBlock(value?.length ?? 0)
        else if (equalBytes(key, META.applied)) height = heightIn(value)
      }
      if (height === undefined) {
        return changes.length > 0 ? amendments.write(changes, others, sync) : below.write(batch, sync)
      }
      if (index.isFull) await index.flush()
      await below.write(others, sync)
      index.add(height, changes)
    },
    async *verifyFiles() {
      yield* index.verify()
      yield* below.verifyFiles?.() ?? []
    },
    async reopen() {
      index.checkAvailable()
      await below.reopen()
      await index.recover(await applied())
    },
    async close() {
      await index.close()
      await below.close()
    },
  }
}

/** Answers reads of the large indexes from `index`, and passes everything else on. */
export function withIndex(below: Kv, index: Reads): Kv {
  const readerOf = (key: Uint8Array) => (isLookupKey(key) ? index : below)
  const split = async <T>(
    keys: readonly Uint8Array[],
    read: (from: Reads, keys: Uint8Array[]) => Promise<T[]>,
  ) => {
    const own = keys.filter(isLookupKey)
    if (own.length === keys.length) return read(index, own)
    const others = await read(
      below,
      keys.filter((key) => !isLookupKey(key)),
    )
    if (own.length === 0) return others
    const found = await read(index, own)
    let [i, j] = [0, 0]
    return keys.map((key) => (isLookupKey(key) ? found[i++]! : others[j++]!))
  }
  return {
    get: (key) => readerOf(key).get(key),
    getMany: (keys) => split(keys, (from, some) => from.getMany(some)),
    hasMany: (keys) => split(keys, (from, some) => from.hasMany(some)),
    async findFirst(keys) {
      if (keys.every(isLookupKey)) return index.findFirst(keys)
      for (const [i, key] of keys.entries()) {
        const value = await readerOf(key).get(key)
        if (value) return [i, value]
      }
      return undefined
    },
    range: (range) => (isLookupRange(range) ? index : below).range(range),
    write: (batch, sync) => below.write(batch, sync),
    ...(below.getPiece && { getPiece: (key, place) => below.getPiece!(key, place) }),
    ...(below.pieceSizes && { pieceSizes: (key) => below.pieceSizes!(key) }),
    ...(below.compact && { compact: (range) => below.compact!(range) }),
    free: () => below.free(),
    reopen: () => below.reopen(),
    close: () => below.close(),
  }
}
