/**
 * Adds each entry of the log to the habits once, in order. While this node leads, it takes new entries as the node has
 * decoded them. It queries the log only for those that it has missed.
 */
import { errorMessage } from '../../../src/errors.ts'
import type { EntryQuery } from '../../api/queries.ts'
import type { EntryView } from '../../api/results.ts'
import { type DecodedBlock, type DecodedEntry, decodeView } from '../../kernel/decoded-entries.ts'
import type { Kernel } from '../../kernel/kernel.ts'
import { queryAll } from '../../kernel/projection.ts'
import { pauseAfter, SHARES } from '../../platform/background-budget.ts'
import { nextTurn, sleep } from '../../platform/clock.ts'
import { readHabits, writeHabits } from './habit-file.ts'
import { Habits } from './habits.ts'
import { WEEKS } from './source-habit.ts'

const WEEK_MS = 604_800_000
/** Entries in one turn of the event loop. They are few, because each may have hundreds of events. */
export const PAGE = 16
/** A new leader has to order, too. So it reads the leaves from before its term at leisure, except for the last ones. */
const RECENT_LEAVES = 10_000
/** Limits the memory of applied blocks that wait. Older ones are left to a query. */
const WAITING_BLOCKS_MAX = 4

interface Learnt {
  /** The first leaf that the habits do not contain. */
  next: number
  readonly habits: Habits
}

export type LearnerPorts = Pick<Kernel, 'clock' | 'dir' | 'logger' | 'reader' | 'onApplied'>

export class HabitLearner {
  readonly #kernel: LearnerPorts
  /** Undefined until this node leads for the first time. */
  #learnt: Learnt | undefined
  readonly #waiting: DecodedBlock[] = []
  #stopListening: (() => void) | undefined
  #isLearning = false

  constructor(kernel: LearnerPorts) {
    this.#kernel = kernel
  }

  /** The habits, if they contain the first `size` leaves. */
  covering(size: number): Habits | undefined {
    return this.#learnt && this.#learnt.next >= size ? this.#learnt.habits : undefined
  }

  /** Catches up with the log, unless that is under way, and then follows it until `pause`. */
  learn(signal: AbortSignal): Promise<void> {
    this.#stopListening ??= this.#kernel.onApplied((block) => {
      if (this.#waiting.push(block) > WAITING_BLOCKS_MAX) this.#waiting.shift()
      void this.#alone(signal, () => this.#addWaiting(signal))
    })
    return this.#alone(signal, async () => {
      await this.#addMissed(signal)
      await this.#addWaiting(signal)
    })
  }

  pause(): void {
    this.#stopListening?.()
    this.#stopListening = undefined
    this.#waiting.length = 0
  }

  /** What is lost by a crash is read from the ledger again. */
  async save(): Promise<void> {
    if (!this.#learnt) return
    const { dir, logger } = this.#kernel
    const { next, habits } = this.#learnt
    try {
      await writeHabits(dir, { next, habits: habits.save() })
    } catch (error) {
      logger.warn({ error: errorMessage(error) }, 'the baselines of sources could not be saved')
    }
  }

  async #alone(signal: AbortSignal, work: () => Promise<void>): Promise<void> {
    if (this.#isLearning) return
    this.#isLearning = true
    try {
      await work()
    } catch (error) {
      if (!signal.aborted)
        this.#kernel.logger.warn({ error: errorMessage(error) }, 'the baselines of sources are not available')
    } finally {
      this.#isLearning = false
    }
  }

  async #addWaiting(signal: AbortSignal): Promise<void> {
    for (let block = this.#waiting.shift(); block; block = this.#waiting.shift()) {
      const learnt = this.#learnt
      // The leaf before a block is a seal, which a query does not return.
      if (!learnt || learnt.next < block.firstIndex - 1) continue
      for (const [i, entry] of block.entries.entries()) {
        if (i % PAGE === 0) await nextTurn(this.#kernel.clock)
        if (signal.aborted) return
        add(learnt, entry)
      }
      learnt.next = Math.max(block.size, learnt.next)
    }
  }

  async #addMissed(signal: AbortSignal): Promise<void> {
    const { clock, dir, logger } = this.#kernel
    if (!this.#learnt) {
      const saved = await readHabits(dir, logger)
      const next = saved?.next ?? (await this.#firstLeafSince(clock.now() - WEEKS * WEEK_MS))
      this.#learnt = { next, habits: new Habits(saved?.habits) }
    }
    const { size } = this.#kernel.reader.view().status
    if (this.#learnt.next >= size) return
    for await (const entry of this.#find({ after: this.#learnt.next - 1 }, size - RECENT_LEAVES)) {
      if (signal.aborted) return
      add(this.#learnt, decodeView(entry))
    }
    this.#learnt.next = Math.max(size, this.#learnt.next)
  }

  async #firstLeafSince(from: number): Promise<number> {
    for await (const { index } of this.#find({ from })) return index!
    return this.#kernel.reader.view().status.size
  }

  /** @param slowBefore pages before this leaf are read at leisure */
  #find(wanted: Partial<EntryQuery>, slowBefore = 0): AsyncGenerator<EntryView> {
    const { clock, reader } = this.#kernel
    let startMs = clock.elapsed()
    const afterPage = async (next: number | undefined): Promise<void> => {
      if (next !== undefined && next < slowBefore)
        await sleep(clock, pauseAfter(clock.elapsed() - startMs, SHARES.alerts))
      else await nextTurn(clock)
      startMs = clock.elapsed()
    }
    return queryAll(reader, { ...wanted, order: 'asc' }, { limit: PAGE, afterPage })
  }
}

/** A query may have returned the entry already. */
function add(learnt: Learnt, entry: DecodedEntry): void {
  if (entry.index < learnt.next) return
  learnt.habits.add(entry)
  learnt.next = entry.index + 1
}
