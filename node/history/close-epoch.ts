/** Asks a node to close the open epoch. Nothing depends on the outcome: the blocks after the last epoch are read anyway. */
import { count, object } from '../../src/json.ts'
import type { Call } from '../client/complete-epochs.ts'
import { epochAt } from './epoch-index.ts'

/** About as much is read in the time that closing takes. */
const OPEN_CHARS_MAX = 4_000_000
const SAMPLES = 8
/** Fewer leaves are never worth an epoch. */
const OPEN_LEAVES_MIN = 64
const WAIT_MS = 5_000

/** Closes it if it begins before `untilMs`. */
export function closeEpochBefore(call: Call, untilMs: number): Promise<void> {
  return closeIf(call, untilMs, async () => true)
}

/** Closes it only if it is also large. Every epoch adds a leaf to the ledger, and about a kilobyte to later proofs. */
export function closeLargeEpoch(call: Call, untilMs: number): Promise<void> {
  return closeIf(call, untilMs, async (start) => {
    const leaves = count(object(await call('checkpoint.get', {}), 'The checkpoint').size, '"size"') - start
    if (leaves < OPEN_LEAVES_MIN) return false
    const samples = await Promise.all(
      Array.from({ length: SAMPLES }, (_, i) =>
        // The index may be that of a seal.
        call('entry.get', { index: start + Math.floor((i * leaves) / SAMPLES) }).catch(() =>
          ' '.repeat(5_000),
        ),
      ),
    )
    return (JSON.stringify(samples).length / SAMPLES) * leaves > OPEN_CHARS_MAX
  })
}

async function closeIf(
  call: Call,
  untilMs: number,
  isWorth: (start: number) => Promise<boolean>,
): Promise<void> {
  try {
    const { reach = 0, epochs } = await epochAt(call, untilMs)
    if (reach < untilMs && (await isWorth(epochs.at(-1)?.record.end ?? 0)))
      await call('epoch.close', { timeoutMs: WAIT_MS })
  } catch {
    // The reading that follows reports what is wrong with the node.
  }
}
