/** Skims the segments of an archive in other threads, ahead of the one that writes the store. */
import { availableParallelism } from 'node:os'
import { extname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { errorMessage } from '../../../../src/errors.ts'
import { ThreadPool } from '../../../platform/thread-pool.ts'
import type { SegmentName } from '../../../store/blocks/archive/api.ts'
import type { Skimmed } from './skim.ts'

/** Has the extension of this file: TypeScript in the repository, JavaScript in a package. */
const THREAD = new URL(`./skim-thread${extname(fileURLToPath(import.meta.url))}`, import.meta.url)
/** More threads would only wait for the one that writes. */
const THREADS_MAX = 3

/** The results in the order of `names`. Ends early once `signal` is aborted. */
export async function* skimSegments(
  address: string,
  names: readonly SegmentName[],
  signal: AbortSignal,
): AsyncGenerator<readonly [SegmentName, Skimmed]> {
  const threads = Math.max(1, Math.min(THREADS_MAX, availableParallelism() - 1, names.length))
  const pool = new ThreadPool<SegmentName, Skimmed>(THREAD, address, threads)
  const close = () => void pool.close()
  signal.addEventListener('abort', close)
  const skim = (name: SegmentName) =>
    pool.ask(name).catch((error: unknown): Skimmed => ({ problem: errorMessage(error) }))
  // One more than there are threads, so that a download overlaps with hashing.
  const ahead = threads + 1
  const asked = names.slice(0, ahead).map(skim)
  try {
    for (const [i, name] of names.entries()) {
      const skimmed = await asked.shift()!
      if (signal.aborted) return
      const next = names[i + ahead]
      if (next) asked.push(skim(next))
      yield [name, skimmed]
    }
  } finally {
    signal.removeEventListener('abort', close)
    await pool.close()
  }
}
