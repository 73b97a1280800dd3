/**
 * Verifies the store of a running node in the background, pass after pass, and has corrupt blocks repaired. Corruption that
 * cannot be repaired while the node serves stops it.
 */

import { errorCode, errorMessage, QatError } from '../../../src/errors.ts'
import { formatInstant } from '../../../src/json.ts'
import type { ClusterStatus } from '../../api/results.ts'
import { SHARES } from '../../platform/background-budget.ts'
import { boundedLog } from '../../platform/bounded-log.ts'
import type { Clock } from '../../platform/clock.ts'
import type { Logger } from '../../platform/logger.ts'
import type { Meters } from '../../platform/metrics.ts'
import type { Notices } from '../../platform/notices.ts'
import { Throttle } from '../../platform/throttle.ts'
import type { IndexEvent, LedgerStore } from '../../store/ledger-store.ts'
import { type BlockRepairPorts, BlockRepairs } from './block-repairs.ts'
import { type FeatureStores, scrubFeatureStores } from './feature-stores.ts'
import { scrubMeters } from './meters.ts'

/** Passes begin this many times their own work apart, so a small store is checked often at almost no cost. */
const PERIOD_FACTOR = 1_000
const REST_MS_MIN = 60_000
/** A longer pass saves its progress at this interval, and continues there after a restart. */
const SAVE_MS = 60_000
/** If a read waits longer for a rebuild of the index, it fails, and the node steps down until the rebuild has ended. */
const INDEX_WAIT_MS = 10_000

export type ScrubStatus = NonNullable<ClusterStatus['store']>

export interface ScrubberPorts extends Pick<BlockRepairPorts, 'sources'> {
  readonly store: Pick<LedgerStore, 'genesis' | 'indexes' | 'members' | 'onCorruptRead' | 'scrubbing' | 'tip'>
  /** The names of LevelDB's files that the store has repaired by itself. */
  readonly repairedFiles?: Pick<Notices<string>, 'watch'>
  readonly featureStores?: FeatureStores
  /** The longest time between the beginnings of two passes, unless a pass itself takes longer. */
  readonly periodMs: number
  readonly clock: Pick<Clock, 'after' | 'elapsed' | 'now'>
  readonly logger: Logger
  readonly meters: Meters
  readonly onFatal: (error: unknown) => void
}

export class Scrubber {
  readonly #ports: ScrubberPorts
  readonly #stop = new AbortController()
  readonly #throttle: Throttle
  readonly #repairs: BlockRepairs
  readonly #meters: ReturnType<typeof scrubMeters>
  readonly #repaired = { block: 0, record: 0 }
  #running: Promise<unknown> = Promise.resolve()
  #corruptStores: string[] = []
  #restMs = REST_MS_MIN
  /** The share of the blocks that the present pass has checked. */
  #progress: number | undefined
  #scrubbedAt: number | undefined

  constructor(ports: ScrubberPorts) {
    const logger = boundedLog(ports.logger, ports.clock.elapsed)
    const { signal } = this.#stop
    this.#ports = { ...ports, logger }
    this.#throttle = new Throttle(ports.clock, SHARES.scrub, signal)
    this.#repairs = new BlockRepairs({ ...this.#ports, onRepaired: () => this.#count('block', 1) }, signal)
    this.#meters = scrubMeters(ports.meters, () => this.status)
    // Before the start, which may have to wait for a rebuild.
    ports.store.indexes?.watch((event) => this.#onIndexEvent(event))
    ports.repairedFiles?.watch((file) => {
      logger.warn({ file }, 'a corrupt file of the store was repaired')
      this.#count('record', 1)
      this.scrubNow()
    })
  }

  get status(): ScrubStatus {
    return {
      corruptBlocks: this.#repairs.size,
      repairedBlocks: this.#repaired.block,
      repairedRecords: this.#repaired.record,
      ...(this.#corruptStores.length > 0 && { corruptStores: this.#corruptStores }),
      ...(this.#progress !== undefined && { progress: this.#progress }),
      ...(this.#scrubbedAt !== undefined && { scrubbed: formatInstant(this.#scrubbedAt) }),
    }
  }

  start(): void {
    const { store } = this.#ports
    if (store.indexes) store.indexes.waitMs = INDEX_WAIT_MS
    store.onCorruptRead = ({ height, isInTable, error }) => {
      if (isInTable) this.#fail(error)
      // Corruption seldom comes alone, so a pass begins at once.
      else if (height === undefined || (height <= store.tip.height && this.#repairs.add(height)))
        this.scrubNow()
    }
    this.#running = Promise.all([this.#repeat(() => this.#pass()), this.#repeat(() => this.#repairs.round())])
  }

  /** Begins a pass now, or after the present one. */
  scrubNow(): void {
    this.#throttle.wake()
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await this.#running
  }

  async #repeat(work: () => Promise<void>): Promise<void> {
    const { signal } = this.#stop
    while (!signal.aborted) {
      await work().catch((error: unknown) => {
        if (errorCode(error) === 'store-damaged') this.#fail(error)
        else if (!signal.aborted)
          this.#ports.logger.warn({ error: errorMessage(error) }, 'the scrubber will retry')
      })
    }
  }

  async #pass(): Promise<void> {
    const { store, clock, logger, periodMs, featureStores = new Map() } = this.#ports
    const { scrubbing } = store
    const throttle = this.#throttle
    await throttle.rest(this.#restMs)
    this.#restMs = REST_MS_MIN
    const [startMs, workedBefore, end] = [clock.elapsed(), throttle.workedMs, store.tip.height]
    this.#progress = 0
    // First, because it takes a small part of the time and finds most corruption.
    await scrubbing.verifyFiles(throttle.paced)
    this.#corruptStores = await scrubFeatureStores(featureStores, throttle.paced, logger)
    const pass = scrubbing.pass(throttle.paced)
    let [saved, savedMs] = [await scrubbing.cursor(), startMs]
    for (let height = saved; height <= end; height++) {
      this.#progress = height / (end + 1)
      const { isIntact, rebuilt } = await pass.check(height)
      if (isIntact) this.#repairs.remove(height)
      // A repair may have ended meanwhile.
      else if (await scrubbing.isLost(height, throttle.paced)) this.#repairs.add(height)
      if (rebuilt > 0) logger.warn({ height, rebuilt }, 'corrupt or missing index records were rebuilt')
      this.#count('record', rebuilt)
      this.#meters.blocks.inc()
      if (clock.elapsed() - savedMs < SAVE_MS) continue
      await scrubbing.setCursor(height)
      saved = height
      savedMs = clock.elapsed()
    }
    if (saved > 0) await scrubbing.setCursor(0)
    this.#progress = undefined
    this.#scrubbedAt = clock.now()
    const tookMs = clock.elapsed() - startMs
    this.#meters.seconds.set(tookMs / 1_000)
    const nextMs = Math.min(periodMs, PERIOD_FACTOR * (throttle.workedMs - workedBefore))
    this.#restMs = Math.max(REST_MS_MIN, nextMs - tookMs)
  }

  #onIndexEvent(event: IndexEvent): void {
    const { logger, store } = this.#ports
    if (event.kind === 'corrupt') {
      logger.warn({ ...event }, 'an index file is corrupt or missing, and is being rebuilt')
      this.scrubNow()
    } else if (event.kind === 'rebuilt') {
      logger.info({ ...event }, 'an index file was rebuilt')
      this.#count('record', event.records)
    } else {
      const { error } = event
      logger.warn({ error: errorMessage(error) }, 'an index file cannot be written yet')
      const height = error instanceof QatError && error.code === 'store-damaged' && error.facts.height
      if (typeof height === 'number' && height <= store.tip.height) this.#repairs.add(height)
    }
  }

  #count(kind: 'block' | 'record', count: number): void {
    this.#repaired[kind] += count
    this.#meters.repairs.inc({ kind }, count)
  }

  #fail(error: unknown): void {
    if (this.#stop.signal.aborted) return
    this.#stop.abort()
    this.#ports.onFatal(error)
  }
}
