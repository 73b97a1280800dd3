/**
 * Restores missing files before a proof needs them, newest first. It also reads the files of pruned epochs, which cannot be
 * rebuilt, so that a corrupt one is replaced while another node still has it.
 */
import { pause } from '../../platform/backoff.ts'
import type { Ports } from './ports.ts'
import type { RowStore } from './row-store.ts'

const PASS_MS = 86_400_000
/** For files that no node provided. After a start, the node may have had no peers yet. */
const RETRY_MS = 600_000
/** It pauses this many times as long as it has worked. */
const REST = 3
/** Rows that are read in one turn of the event loop. */
const READ_AT_ONCE = 4_096

export class Upkeep {
  readonly #ports: Ports
  readonly #rows: RowStore
  readonly #signal: AbortSignal
  /** Epochs below this number have been looked at since the last retry. */
  #covered = 0
  #retriedMs: number
  #readMs: number

  constructor(ports: Ports, rows: RowStore, signal: AbortSignal) {
    this.#ports = ports
    this.#rows = rows
    this.#signal = signal
    this.#retriedMs = ports.clock.elapsed()
    // A node that is restarted every day reads its files too.
    this.#readMs = this.#retriedMs - PASS_MS + RETRY_MS
  }

  /** @param end the first epoch that is left to the builder */
  async run(end: number): Promise<void> {
    const { clock, directory, epochs } = this.#ports
    await this.#rows.sweep()
    if (clock.elapsed() >= this.#readMs + PASS_MS) {
      for (const number of [...directory.numbers('pruned')]) await this.#read(number)
      this.#readMs = clock.elapsed()
    }
    if (clock.elapsed() >= this.#retriedMs + RETRY_MS) [this.#covered, this.#retriedMs] = [0, clock.elapsed()]
    for (let number = end - 1; number >= this.#covered && !this.#signal.aborted; number--) {
      if (!(await this.#rows.isMissing(number))) continue
      await this.#paced(async () => this.#rows.restore((await epochs.leaves.recorded(number))!.record))
    }
    this.#covered = end
  }

  async #read(number: number): Promise<void> {
    const { directory, epochs } = this.#ports
    const record = directory.numbers('rows').has(number) && (await epochs.leaves.recorded(number))?.record
    if (!record) return
    for (let start = 0; start < record.rows && !this.#signal.aborted; start += READ_AT_ONCE) {
      const end = Math.min(start + READ_AT_ONCE, record.rows)
      await this.#paced(() => this.#rows.tryUse(record, (file) => file.check(start, end)))
    }
  }

  async #paced(work: () => Promise<unknown>): Promise<void> {
    const { clock } = this.#ports
    const startMs = clock.elapsed()
    await work()
    await pause(clock, Math.ceil(REST * (clock.elapsed() - startMs)), this.#signal)
  }
}
