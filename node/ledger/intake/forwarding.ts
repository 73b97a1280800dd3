/**
 * Sends entries to the leader. They stay in the pool until they are in a block. They are sent again to each new leader,
 * and when they have not been ordered for a while.
 */

import type { Entry } from '../../../src/ledger/entry.ts'
import { leavesOf } from '../../../src/ledger/group.ts'
import { FRAME, type Network } from '../../net/network.ts'
import type { Clock } from '../../platform/clock.ts'
import { entryFrames, weightOf } from './entry-frames.ts'
import type { Pool } from './pool.ts'

/** Retry time for entries whose frame may have been lost. Ordering takes less than this under load. */
const RESEND_MS = 5_000
/** Entries in flight to the leader: as many as it orders in a second. The others wait here. */
const WINDOW_ENTRIES = 1_024
/** Under load, entries are gathered for this long: a frame costs the same with one entry as with ten. */
const GATHER_MS = 5

export class Forwarding {
  readonly #pool: Pool
  readonly #network: Pick<Network, 'send'>
  readonly #clock: Clock
  /** When each entry was last sent to the present leader, by id. */
  readonly #sent = new Map<string, { readonly atMs: number; readonly weight: number }>()
  /** Ids of entries to send. */
  readonly #waiting = new Set<string>()
  #leader: string | undefined
  #flushing = false
  #flushed = Number.NEGATIVE_INFINITY

  constructor(pool: Pool, network: Pick<Network, 'send'>, clock: Clock) {
    this.#pool = pool
    this.#network = network
    this.#clock = clock
  }

  /** Sends all entries of the pool, and those to come, to `leader`. Undefined if this node leads, or nobody does. */
  setLeader(leader: string | undefined): void {
    this.#leader = leader
    this.#sent.clear()
    this.#waiting.clear()
    if (leader !== undefined) for (const { id } of this.#pool.values()) this.#waiting.add(id)
    this.#flushSoon()
  }

  /** Sends an entry that was added to the pool. */
  add(entry: Entry): void {
    if (this.#leader === undefined) return
    this.#waiting.add(entry.id)
    this.#flushSoon()
  }

  /** Call this when entries have left the pool: others can be sent in their place. */
  applied(): void {
    for (const id of this.#sent.keys()) if (!this.#pool.get(id)) this.#sent.delete(id)
    this.#flushSoon()
  }

  /** Call this about every second: sends entries again that are still in the pool after RESEND_MS. */
  resend(): void {
    if (this.#leader === undefined) return
    const now = this.#clock.elapsed()
    // Looks at the whole pool: entries may have come into it while another replica was running.
    for (const { id } of this.#pool.values()) {
      if (now - (this.#sent.get(id)?.atMs ?? Number.NEGATIVE_INFINITY) < RESEND_MS) continue
      this.#sent.delete(id)
      this.#waiting.add(id)
    }
    this.applied()
  }

  /** Sends at once after a pause. Otherwise it gathers entries for one frame. */
  #flushSoon(): void {
    if (this.#flushing || this.#waiting.size === 0) return
    this.#flushing = true
    const flush = () => {
      this.#flushing = false
      this.#flushed = this.#clock.elapsed()
      this.#flush()
    }
    if (this.#clock.elapsed() - this.#flushed > GATHER_MS) this.#clock.soon(flush)
    else this.#clock.after(GATHER_MS, flush)
  }

  #flush(): void {
    const leader = this.#leader
    if (leader === undefined) return
    const entries: Entry[] = []
    const now = this.#clock.elapsed()
    let room = WINDOW_ENTRIES
    for (const { weight } of this.#sent.values()) room -= weight
    for (const id of this.#waiting) {
      if (room <= 0) break
      this.#waiting.delete(id)
      const entry = this.#pool.get(id)
      if (!entry) continue
      entries.push(entry)
      const weight = weightOf(leavesOf(entry).length)
      this.#sent.set(id, { atMs: now, weight })
      room -= weight
    }
    for (const frame of entryFrames(entries)) this.#network.send(leader, FRAME.forward, frame)
  }
}
