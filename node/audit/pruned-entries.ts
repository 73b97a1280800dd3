/** Collects what an audit needs to check that the admins let the pruned entries go, by the rule of all readers. */
import { allowsPruning } from '../../src/ledger/retention-decision.ts'
import type { Inspected } from '../store/verify/api.ts'

export interface SavedPruning {
  /** After how many days the admins let the first entries go, by any decision so far. */
  readonly days?: number
  /** The newest block that lacks entries. The decision that a hole names proves nothing: a liar may have made the hole. */
  readonly newest?: { readonly height: number; readonly time: number }
}

export class PrunedEntries {
  #saved: SavedPruning

  constructor(saved: SavedPruning = {}) {
    this.#saved = saved
  }

  save(): SavedPruning {
    return this.#saved
  }

  take({ pruned, retentionDays, place: { height, time } }: Inspected): void {
    if (retentionDays !== undefined) {
      const { days = retentionDays } = this.#saved
      this.#saved = { ...this.#saved, days: Math.min(days, retentionDays) }
    }
    if (pruned > 0) this.#saved = { ...this.#saved, newest: { height, time } }
  }

  /** @param nowMs the time of the last block */
  report(nowMs: number, report: (what: string, block: number) => void): void {
    const { days, newest } = this.#saved
    if (!newest || allowsPruning(days, newest.time, nowMs)) return
    const what =
      'The source lacks entries of this block and says that they were pruned, but no decision of the ' +
      'admins allows pruning them so soon.'
    report(what, newest.height)
  }
}
