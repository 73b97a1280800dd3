/**
 * Opens, starts and replaces the replica of a node, one at a time. A replica is replaced when the node gets another
 * place in the membership, when its store has forgotten signatures, and when a disk works again after a failure.
 *
 * These steps run one after the other. Writes that are due before the next replica opens, such as the mark that the
 * store has forgotten signatures, stay due until they succeed.
 */
import { errorMessage, invariant, type QatError } from '../../src/errors.ts'
import type { Clock } from '../platform/clock.ts'
import type { Logger } from '../platform/logger.ts'
import { SerialQueue } from '../platform/serial-queue.ts'
import { type LedgerStore, StoreError } from '../store/ledger-store.ts'
import type { Replica } from './replica/replica.ts'

/** Interval for checking the free space, and whether a disk that failed works again. */
export const DISK_CHECK_MS = 2_000

/** Errors that may pass. `store-unusable` can come from reopening the store while the disk still fails. */
const DISK_TROUBLE: readonly string[] = ['disk-full', 'store-failed', 'store-unusable']

export interface LifecyclePorts<P> {
  readonly store: Pick<LedgerStore, 'reopen' | 'lowOnSpace'>
  readonly clock: Pick<Clock, 'every'>
  readonly logger: Logger
  /** Opens a replica from what the store holds. */
  readonly open: () => Promise<P>
  /** The node must stop; called once. */
  readonly onFatal: (error: unknown) => void
}

export class Lifecycle<P extends Pick<Replica, 'start' | 'halt' | 'ended' | 'stop'>> {
  readonly #ports: LifecyclePorts<P>
  #replica: P | undefined
  /** Work to do in this order before the next replica opens. */
  readonly #due: (() => Promise<void>)[] = []
  #suspended: StoreError | undefined
  #held: QatError | undefined
  readonly #stopping = new AbortController()
  #started = false
  #stopped = false
  #failed = false
  #isChecking = false
  readonly #queue = new SerialQueue()
  #cancel = () => {}

  constructor(ports: LifecyclePorts<P>) {
    this.#ports = ports
  }

  /** Opens the first replica. Throws what opening it throws. */
  async open(): Promise<void> {
    this.#replica = await this.#ports.open()
  }

  /** The present replica. While the next one is being opened, it is the last one, which is halted. */
  get replica(): P {
    invariant(this.#replica, 'There is no replica before the first is opened.')
    return this.#replica
  }

  /** Set while no replica runs, because the disk does not work or because of `hold`. */
  get suspended(): QatError | undefined {
    return this.#suspended ?? this.#held
  }

  get isHeld(): boolean {
    return this.#held !== undefined
  }

  start(): void {
    this.#started = true
    this.#cancel = this.#ports.clock.every(DISK_CHECK_MS, () => this.#checkDisk())
    if (!this.#idle && this.#due.length === 0) this.replica.start()
  }

  /** Hands leadership over if it can. Resolves when all writes have ended. */
  async stop(): Promise<void> {
    this.#stopped = true
    this.#stopping.abort()
    this.#cancel()
    await this.#queue.idle()
    await this.#replica?.stop()
  }

  /** Halts the replica at once, does `prepare`, and opens another replica from the store. */
  replace(prepare: () => Promise<void> = async () => {}): void {
    this.#replica?.halt()
    this.#due.push(prepare)
    this.#enqueue(() => this.#replaceAll())
  }

  /**
   * Like `replace`, for long work, which must end when its signal is aborted. Clients are told `why` meanwhile. Resolves
   * after the work, when the next replica is open or the node stops.
   */
  hold(why: QatError, work: (signal: AbortSignal) => Promise<void>): Promise<void> {
    this.#held = why
    return new Promise((resolve) =>
      this.replace(async () => {
        await work(this.#stopping.signal)
        this.#enqueue(async () => {
          if (this.#held === why) this.#held = undefined
          resolve()
        })
      }),
    )
  }

  /** The replica cannot go on. If the disk has failed, another is opened when the disk works again. */
  failed(error: unknown): void {
    this.#replica?.halt()
    const passes = error instanceof StoreError && DISK_TROUBLE.includes(error.code)
    if (!passes) {
      if (this.#failed) return
      this.#failed = true
      this.#ports.onFatal(error)
    } else if (!this.#stopped) {
      if (!this.#suspended) {
        const facts = { code: error.code, error: error.message }
        this.#ports.logger.error(facts, 'the node steps down until its disk works again')
      }
      this.#suspended = error
    }
  }

  /** Whether no replica may be opened or started, for now or for good. */
  get #idle(): boolean {
    return this.#stopped || this.#failed || this.#suspended !== undefined
  }

  #enqueue(work: () => Promise<void>): void {
    this.#queue.run(work).catch((error: unknown) => this.failed(error))
  }

  async #replaceAll(): Promise<void> {
    while (this.#due.length > 0 && !this.#idle) {
      await this.replica.ended()
      for (let prepare = this.#due[0]; prepare && !this.#idle; prepare = this.#due[0]) {
        await prepare()
        this.#due.shift()
      }
      if (this.#idle) return
      this.#replica = await this.#ports.open()
      // If another replacement was requested meanwhile, this replica must not start.
      if (this.#idle || this.#due.length > 0) this.#replica.halt()
      else if (this.#started) this.#replica.start()
    }
  }

  #checkDisk(): void {
    if (this.#isChecking) return
    this.#isChecking = true
    this.#enqueue(async () => {
      try {
        await this.#followDisk()
      } finally {
        this.#isChecking = false
      }
    })
  }

  /** Steps down before the disk is full, and opens a new replica when there is space again. */
  async #followDisk(): Promise<void> {
    const { store, logger } = this.#ports
    try {
      const low = await store.lowOnSpace()
      if (this.#stopped || this.#failed) return
      if (low && !this.#suspended) {
        const message = 'The disk is nearly full. Free some space; the node then resumes by itself.'
        this.#suspended = new StoreError('disk-full', message)
        logger.error({}, message)
        // Everything still works, so it can hand leadership over.
        await this.replica.stop()
      }
      if (low || !this.#suspended) return
      await this.replica.ended()
      await store.reopen()
    } catch (error) {
      logger.warn({ error: errorMessage(error) }, 'the disk does not work yet')
      return
    }
    this.#suspended = undefined
    logger.info({}, 'the disk works again, and the node takes part')
    this.#due.push(async () => {})
    await this.#replaceAll()
  }
}
