/**
 * How soon a node asks for the end of an epoch. Any full reader can have it ask, and each epoch adds about 30 kB to every
 * node for ever, and a record to later proofs. The format alone would allow one a minute. The limits follow from the ledger,
 * so they hold for all nodes together, and across restarts.
 */
import {
  EPOCH_REQUEST_TYPE,
  type EpochBlock,
  LATER_EPOCH_MS,
  PROMPT_EPOCHS,
} from '../../../src/ledger/epoch.ts'
import { PAYLOAD_TYPES } from '../../../src/ledger/payload-types.ts'
import { EPOCH_WAIT_MS_MAX } from '../../api/limits.ts'

/** Each further epoch of a day lasts longer by `stepMs`, up to `maxMs`. */
const WITH_ENTRIES = { stepMs: 10_000, maxMs: 900_000 }
const WITHOUT_ENTRIES = { stepMs: 120_000, maxMs: EPOCH_WAIT_MS_MAX }
/** Beside so many entries, the cost of an epoch is negligible, and gates would have to read them all. */
const MANY_ENTRIES = 4_096

/** The number of a block's leaves that do not come from ending epochs. */
export function entriesIn({ leaves }: EpochBlock): number {
  return leaves.filter(
    ({ payloadType, claims }) =>
      payloadType !== PAYLOAD_TYPES.epoch && claims[0]?.type !== EPOCH_REQUEST_TYPE,
  ).length
}

/**
 * By how much an epoch must last longer than the format demands.
 * @param entries the sum of `entriesIn` over its blocks
 */
export function extraMs(earlierToday: number, entries: number): number {
  if (earlierToday <= PROMPT_EPOCHS || entries >= MANY_ENTRIES) return 0
  const { stepMs, maxMs } = entries > 0 ? WITH_ENTRIES : WITHOUT_ENTRIES
  return Math.min((earlierToday - PROMPT_EPOCHS) * stepMs, maxMs - LATER_EPOCH_MS)
}
