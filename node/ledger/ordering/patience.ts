/**
 * Watches whether the leader orders all entries, and signs the checkpoints as the log. When an entry waits too long,
 * this node shows it to the other validators, so that they wait for it as well. Then it complains. Enough complaints
 * change the leader (consensus/complaints.ts).
 *
 * The limits hold for each submitter. Under load all of them wait, but the leader may pass over none.
 */

import type { Entry } from '../../../src/ledger/entry.ts'
import { leavesOf } from '../../../src/ledger/group.ts'
import { FRAME, type Network } from '../../net/network.ts'
import type { Clock } from '../../platform/clock.ts'
import { entryFrames, weightOf } from '../intake/entry-frames.ts'
import { type Pool, submitterOf } from '../intake/pool.ts'
import type { AppliedBatch } from './block-pipeline.ts'

/** How long a submitter may wait without any of its entries being ordered, and how long a single entry may wait. */
const STARVING_MS = 10_000
const WAITING_MS = 60_000
/** Added for each entry that the submitter has in this node's pool, since submitters take turns. */
const MS_PER_ENTRY = 3
/** Limit for entries shown at a time. One would be enough to change the leader. */
const SHOWN_MAX = 64

export interface PatiencePorts {
  readonly pool: Pick<Pool, 'values' | 'get'>
  readonly clock: Pick<Clock, 'elapsed'>
  /** Numbers of ordered leaves, and of final ones. */
  readonly size: () => number
  readonly finalSize: () => number
  readonly network: Pick<Network, 'send'>
  /** The other validators. */
  readonly others: () => readonly string[]
  /** Complains of the leader to the other validators. */
  readonly complain: () => void
}

export class Patience {
  readonly #ports: PatiencePorts
  /** When `check` first saw each entry that is still in the pool. */
  readonly #since = new Map<string, number>()
  /** When an entry was last ordered, for each submitter that has others in the pool. */
  readonly #orderedAt = new Map<string, number>()
  /** When each entry was last shown to the others, under this leader. */
  readonly #shown = new Map<string, number>()
  #leader: string | undefined
  #leaderSince = 0
  /** The tree size that has to become final next, and since when it was waited for. */
  #unfinal: { readonly size: number; readonly since: number } | undefined

  constructor(ports: PatiencePorts) {
    this.#ports = ports
  }

  /** Starts all waits anew under a new leader. Undefined if this node leads, or nobody does. */
  setLeader(leader: string | undefined): void {
    if (leader === this.#leader) return
    this.#leader = leader
    this.#leaderSince = this.#ports.clock.elapsed()
    this.#shown.clear()
  }

  applied({ entries }: Pick<AppliedBatch, 'entries'>): void {
    const now = this.#ports.clock.elapsed()
    for (const entry of entries) this.#orderedAt.set(submitterOf(entry), now)
  }

  /** Call this about every second. */
  check(): void {
    const { pool, clock, complain } = this.#ports
    const now = clock.elapsed()
    for (const known of [this.#since, this.#shown])
      for (const id of known.keys()) if (!pool.get(id)) known.delete(id)
    const submitters = new Map<string, number>()
    for (const entry of pool.values()) {
      const submitter = submitterOf(entry)
      submitters.set(submitter, (submitters.get(submitter) ?? 0) + weigh(entry))
    }
    const late: Entry[] = []
    let tooLate = this.#isUnfinal(now)
    for (const entry of pool.values()) {
      const submitter = submitterOf(entry)
      const more = MS_PER_ENTRY * submitters.get(submitter)!
      const since = Math.max(this.#since.get(entry.id) ?? now, this.#leaderSince)
      if (!this.#since.has(entry.id)) this.#since.set(entry.id, now)
      const starvingMs = now - Math.max(since, this.#orderedAt.get(submitter) ?? 0)
      const share = Math.max(starvingMs / (STARVING_MS + more), (now - since) / (WAITING_MS + more))
      const shownAt = this.#shown.get(entry.id) ?? Number.NEGATIVE_INFINITY
      if (share >= 0.5 && now - shownAt >= STARVING_MS) late.push(entry)
      if (share >= 1) tooLate = true
    }
    for (const submitter of this.#orderedAt.keys())
      if (!submitters.has(submitter)) this.#orderedAt.delete(submitter)
    // Shown also if this node knows no leader: the others may have one that keeps its blocks from this node.
    const shown: Entry[] = []
    let room = SHOWN_MAX
    for (const id of this.#shown.keys()) room -= weigh(pool.get(id)!)
    for (const entry of late) {
      if (!this.#shown.has(entry.id)) {
        if (room <= 0) continue
        room -= weigh(entry)
      }
      this.#shown.set(entry.id, now)
      shown.push(entry)
    }
    if (shown.length > 0) this.#show(shown)
    if (this.#leader !== undefined && tooLate) complain()
  }

  /** Shows the other validators entries that the leader lets wait. */
  #show(entries: readonly Entry[]): void {
    const { network, others } = this.#ports
    for (const frame of entryFrames(entries))
      for (const peer of others()) network.send(peer, FRAME.late, frame)
  }

  /**
   * Whether ordered leaves wait too long to become final under this leader. A certificate needs its signature as the
   * log. A leader that signs only now and then does not pass: each mark is the tree size when the last one became
   * final.
   */
  #isUnfinal(now: number): boolean {
    const size = this.#ports.size()
    const finalSize = this.#ports.finalSize()
    if (finalSize >= (this.#unfinal?.size ?? 0))
      this.#unfinal = size > finalSize ? { size, since: now } : undefined
    return (
      this.#unfinal !== undefined && now - Math.max(this.#unfinal.since, this.#leaderSince) >= STARVING_MS
    )
  }
}

function weigh(entry: Entry): number {
  return weightOf(leavesOf(entry).length)
}
