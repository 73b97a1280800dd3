/**
 * Finds blocks that were certified long after the time in their seals. Validators of releases up to 99b9ae3e let a faulty
 * leader backdate its blocks. An outage between ordering and certifying looks the same, so the audit only warns.
 */
import { formatInstant } from '../../src/json.ts'
import { lateMsMax } from '../../src/limits.ts'
import type { Place } from '../store/verify/api.ts'

export interface LateBlock {
  readonly block: number
  readonly proposer: string
  /** RFC 3339: the time in its seal, and when most cosigners had signed the tree that ends with it. */
  readonly sealed: string
  readonly certified: string
}

/** Only the blocks with the longest delays are reported, so that the audit's summary fits into an entry. */
const REPORTED_MAX = 20
/** To save time, an audit reads one certificate for each span of this length. It can therefore miss a delay that is shorter. */
const SPAN_MS = 600_000

/**
 * Selects the blocks whose certificates the audit reads: the last one of each span. That includes the last block before every jump
 * in the seal times, which is where a period of backdating ends.
 */
export function blocksToDate(places: readonly Place[]): Place[] {
  let since = places[0]?.time ?? 0
  return places.filter((_, i) => {
    const next = places[i + 1]?.time ?? Number.POSITIVE_INFINITY
    if (next - since < SPAN_MS) return false
    since = next
    return true
  })
}

export class LateBlocks {
  readonly #skewMs: number
  #found: readonly LateBlock[]

  constructor(skewMs: number, saved: readonly LateBlock[] = []) {
    this.#skewMs = skewMs
    this.#found = saved
  }

  /** The blocks with the longest delays, in the order of the chain. */
  get found(): readonly LateBlock[] {
    return this.#found
  }

  /** @param certifiedMs of a verified certificate whose tree ends with this block */
  take({ height, time }: Place, proposer: string, certifiedMs: number): void {
    // Genesis is certified only once the nodes have started. The limit is doubled, because an honest block may be
    // acknowledged just in time, and be certified only after an election.
    if (height === 0 || certifiedMs - time <= 2 * lateMsMax(this.#skewMs)) return
    const block = {
      block: height,
      proposer,
      sealed: formatInstant(time),
      certified: formatInstant(certifiedMs),
    }
    const all = [...this.#found, block]
    const least = all.length > REPORTED_MAX ? all.toSorted((a, b) => delayMs(a) - delayMs(b))[0] : undefined
    this.#found = all.filter((each) => each !== least)
  }
}

export function delayMs({ sealed, certified }: LateBlock): number {
  return Date.parse(certified) - Date.parse(sealed)
}
