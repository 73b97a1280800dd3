/** Collects the proof set of many entries from a node, within a deadline. */

import { FormatError } from '../../src/errors.ts'
import { count, type Json, object } from '../../src/json.ts'
import {
  type Certified,
  checkLeafCount,
  collectProofSet,
  type IndexedLeaf,
} from '../../src/light/collect-proof-set.ts'
import type { EntryView } from '../api/results.ts'
import { OperationError } from '../platform/operation-error.ts'
import type { Call } from './complete-epochs.ts'
import { readReply } from './replies.ts'
import { askUntil, type Target } from './rpc.ts'

export interface Collected {
  readonly certified: Certified
  /** A proof set (`src/light/proof-set.ts`). */
  readonly bytes: Uint8Array
}

/** Throws OperationError `usage` if one proof cannot hold so many leaves. */
export function checkCount(leaves: number): void {
  try {
    checkLeafCount(leaves)
  } catch (error) {
    throw asUsage(error)
  }
}

/** The user has asked for too much. */
function asUsage(error: unknown): unknown {
  const isTooMuch = error instanceof FormatError && error.code === 'too-large'
  return isTooMuch ? new OperationError('usage', error.message) : error
}

/**
 * Returns the proof set of `entries`, which must all be final. `endMs` is the deadline by performance.now().
 * `onProgress` receives the finished share, from 0 to 1. Throws OperationError `timed-out` if an entry is not final, and
 * `usage` if there are too many.
 */
export async function collectProofs(
  target: Target,
  entries: readonly EntryView[],
  endMs: number,
  onProgress: (share: number) => void,
  records?: readonly IndexedLeaf[],
): Promise<Collected> {
  const call: Call = (method, params) => askUntil(target, method, () => params, endMs - performance.now())

  checkCount(entries.length)
  const certified = readReply(await call('checkpoint.get', {}), certifiedBy)
  const final = entries.map((entry) => {
    const { id, index, height } = entry
    if (index !== undefined && height !== undefined && index < certified.size)
      return { ...entry, index, height }
    throw new OperationError('timed-out', `Entry ${id} is not final yet. Retry in a moment.`, { id })
  })
  try {
    return { certified, bytes: await collectProofSet(call, certified, final, onProgress, records) }
  } catch (error) {
    throw asUsage(error)
  }
}

export function certifiedBy(value: Json): Certified {
  const { note, size } = object(value, 'The checkpoint')
  if (typeof note !== 'string') throw new TypeError('It lacks "note".')
  return { note, size: count(size, '"size"') }
}
