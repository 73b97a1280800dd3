/** Feeds GateReadings from the index by type. It reads no other entries, and a new leader needs nothing but the ledger. */
import { SNAPSHOT } from '../../history/model/running.ts'
import type { Kernel } from '../../kernel/kernel.ts'
import { Projection } from '../../kernel/projection.ts'
import { pauseAfter, SHARES } from '../../platform/background-budget.ts'
import { sleep } from '../../platform/clock.ts'
import { GateReadings, KEPT_MS, WATCHED_TYPES } from './gate-readings.ts'
import { PAGE } from './habit-learner.ts'
import type { Reading } from './judge.ts'

const PAUSE_MS_MAX = 1_000

type Ports = Pick<Kernel, 'clock' | 'reader' | 'onPruned' | 'sensitiveIndexes'>

interface Derived {
  readonly gates: GateReadings
  readonly projections: readonly Projection[]
}

export class GateReader {
  readonly #kernel: Ports
  #derived: Derived | undefined
  #last: { readonly size: number; readonly readings: readonly Reading[] } | undefined
  #pageStartMs = 0

  constructor(kernel: Ports) {
    this.#kernel = kernel
    kernel.onPruned(async (_height, entries) => {
      if (entries > 0) this.#derived = undefined
    })
  }

  /** The readings of the last update, if that has read the first `size` leaves. */
  covering(size: number): readonly Reading[] | undefined {
    return this.#last && this.#last.size >= size ? this.#last.readings : undefined
  }

  async update(signal: AbortSignal): Promise<void> {
    const { clock, reader } = this.#kernel
    const { size } = reader.view().status
    this.#derived ??= this.#begin(signal)
    const { gates, projections } = this.#derived
    this.#pageStartMs = clock.elapsed()
    for (const projection of projections) await projection.update()
    this.#last = { size, readings: gates.readings(clock.now(), await this.#kernel.sensitiveIndexes()) }
  }

  #begin(signal: AbortSignal): Derived {
    const { clock } = this.#kernel
    const gates = new GateReadings()
    const afterPage = async (next: number | undefined): Promise<void> => {
      const pauseMs = pauseAfter(clock.elapsed() - this.#pageStartMs, SHARES.alerts)
      if (next !== undefined) await sleep(clock, Math.min(pauseMs, PAUSE_MS_MAX))
      signal.throwIfAborted()
      this.#pageStartMs = clock.elapsed()
    }
    const projections = WATCHED_TYPES.map(
      (type) =>
        new Projection(this.#kernel, {
          filter: { type, ...(type === SNAPSHOT && { from: clock.now() - KEPT_MS }) },
          until: 'ordered',
          apply: (entry) => gates.add(entry, [type]),
          limit: PAGE,
          afterPage,
        }),
    )
    return { gates, projections }
  }
}
