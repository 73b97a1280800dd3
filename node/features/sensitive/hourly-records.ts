/** Records a read once in each hour of the clock, so that reloading a page does not fill the ledger. */
import type { JsonObject } from '../../../src/json.ts'
import type { Kernel } from '../../kernel/kernel.ts'
import { ServiceError } from '../../kernel/service.ts'

const HOUR_MS = 3_600_000
/** The outbox drops old events when it has twice as many. */
const PENDING_MAX = 512

export class HourlyRecords {
  readonly #kernel: Pick<Kernel, 'clock' | 'outbox'>
  /** The records of this hour, each with its write until that has ended. */
  #noted = new Map<string, Promise<void> | undefined>()
  #hour = 0

  constructor(kernel: Pick<Kernel, 'clock' | 'outbox'>) {
    this.#kernel = kernel
  }

  /**
   * Resolves when the hour's record for this key is on the disk, and is undefined if it already is. Rejects with ServiceError
   * unavailable if too many records wait for the ledger.
   */
  note(key: string, eventOf: () => JsonObject): Promise<void> | undefined {
    const { clock, outbox } = this.#kernel
    const hour = Math.floor(clock.now() / HOUR_MS)
    if (hour !== this.#hour) this.#noted = new Map()
    this.#hour = hour
    const noted = this.#noted
    if (noted.has(key)) return noted.get(key)
    if (outbox.size >= PENDING_MAX) {
      const message =
        'This read must be recorded, and the ledger has not yet recorded the reads before it. Retry in a moment.'
      return Promise.reject(new ServiceError('unavailable', message))
    }
    const written = outbox.record(eventOf())
    noted.set(key, written)
    written.then(
      () => noted.set(key, undefined),
      () => noted.delete(key),
    )
    return written
  }
}
