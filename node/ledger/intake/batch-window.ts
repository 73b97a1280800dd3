/**
 * How long an event waits for others to share its entry. An entry costs the cluster several times as much as one more event in
 * it, so a loaded ledger responds sooner if it gets fewer entries. The window is a share of the time that ordering takes at
 * present, and so fits fast and slow machines alike. Pure.
 */
import { BoundedMap } from '../../platform/bounded-map.ts'

const SHARE = 1 / 3
const WINDOW_MS_MAX = 1_000
/**
 * The ledger counts as loaded for this many times the duration of ordering. The senders of one block send again together,
 * and the first of them would otherwise find it idle and get an entry and a block of its own.
 */
const LOADED_FOR = 3
/** An entry can leave the pool unnoticed, such as by the import of an archive. */
const TIMED_MAX = 4_096

export class BatchWindow {
  /** When entries were signed, by id. */
  readonly #signed = new BoundedMap<string, number>(TIMED_MAX)
  /** How long the latest entry took to be ordered. */
  #orderingMs = 0
  #busyMs = Number.NEGATIVE_INFINITY

  /** An event has come while others were under way. */
  busy(nowMs: number): void {
    this.#busyMs = nowMs
  }

  signed(id: string, nowMs: number): void {
    this.#signed.set(id, nowMs)
  }

  ordered(id: string, nowMs: number): void {
    const signedMs = this.#signed.get(id)
    if (signedMs === undefined) return
    this.#signed.delete(id)
    this.#orderingMs = nowMs - signedMs
  }

  /** @param timeoutMs how long the sender waits for the event to be ordered */
  msFor(nowMs: number, timeoutMs: number): number {
    if (nowMs - this.#busyMs > LOADED_FOR * this.#orderingMs) return 0
    return Math.min(SHARE * Math.min(this.#orderingMs, timeoutMs), WINDOW_MS_MAX)
  }
}
