/** How many epochs have a final leaf, and for how long the next one has been due. */
import { utcDay } from '../../../src/ledger/epoch.ts'
import type { Builder } from './builder.ts'
import type { Ports } from './ports.ts'

export class Progress {
  readonly #ports: Ports
  readonly #builder: Builder
  #count = 0
  /** The first leaf of the next epoch, and the day of its block. */
  #next: { readonly first: number; readonly day: number } | undefined
  /** By `Clock.elapsed`. */
  #dueSinceMs: number | undefined

  constructor(ports: Ports, builder: Builder) {
    this.#ports = ports
    this.#builder = builder
  }

  get count(): number {
    return this.#count
  }

  /** Each new leaf resets it, so a node that is indexing its past is not overdue. */
  get overdueMs(): number {
    return this.#dueSinceMs === undefined ? 0 : this.#ports.clock.elapsed() - this.#dueSinceMs
  }

  async update(): Promise<void> {
    const { epochs, clock } = this.#ports
    const newest = (await epochs.leaves.newest())?.record
    const first = newest?.end ?? (await epochs.leaves.start())?.first
    if (first === undefined) return
    if (first !== this.#next?.first) {
      this.#next = { first, day: utcDay(newest?.after ?? (await epochs.blocks.timeOf(first))) }
      this.#count = newest ? newest.number + 1 : 0
      this.#dueSinceMs = undefined
    }
    // The day counts too, because a builder that fails closes nothing.
    const isDue = this.#builder.computed.has(this.#count) || utcDay(clock.now()) > this.#next.day
    this.#dueSinceMs = isDue ? (this.#dueSinceMs ?? clock.elapsed()) : undefined
  }
}
