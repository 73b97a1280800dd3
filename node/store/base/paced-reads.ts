/** Decodes blocks in short steps, for work in the background. */
import { errorCode } from '../../../src/errors.ts'
import { type Block, decodeBlockInSteps } from '../../../src/ledger/block.ts'
import { type Entry, entryAt } from '../../../src/ledger/entry.ts'
import type { Paced } from '../../platform/paced.ts'

/** Decoding this many takes about 2 ms. */
const ENTRIES_AT_ONCE = 16

/** The entries of a block that are in the indexes. Genesis has none. */
export async function entriesPaced(block: Block, paced: Paced): Promise<Entry[]> {
  const entries: Entry[] = []
  const count = block.seal.height === 0 ? 0 : block.seal.count
  while (entries.length < count) {
    const length = Math.min(ENTRIES_AT_ONCE, count - entries.length)
    entries.push(...(await paced(() => Array.from({ length }, (_, i) => entryAt(block, entries.length + i)))))
  }
  return entries
}

/** Undefined if the bytes are not a block. */
export async function decodePaced(bytes: Uint8Array, paced: Paced): Promise<Block | undefined> {
  const steps = decodeBlockInSteps(bytes, true)
  const next = () => {
    try {
      return steps.next()
    } catch {
      return undefined
    }
  }
  for (let step = await paced(next); step; step = await paced(next)) if (step.done) return step.value
  return undefined
}

export function unlessCorrupt<T>(read: Promise<T>): Promise<T | undefined> {
  return read.catch((error: unknown) =>
    errorCode(error) === 'store-damaged' ? undefined : Promise.reject(error),
  )
}
