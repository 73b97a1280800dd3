/**
 * Keeps the archive of a running node in the background: uploads, frees, checks, restores and deletes, one task at a time.
 * No failure of the bucket reaches the rest of the node. It is logged, shown in the status, and retried.
 */

import { errorCode, errorMessage } from '../../../src/errors.ts'
import type { ArchiveStatus } from '../../api/results.ts'
import { isUnavailable } from '../../blob/blob-store.ts'
import { SHARES } from '../../platform/background-budget.ts'
import { Backoff } from '../../platform/backoff.ts'
import { boundedLog } from '../../platform/bounded-log.ts'
import type { Meters } from '../../platform/metrics.ts'
import { printable } from '../../platform/text.ts'
import { Throttle } from '../../platform/throttle.ts'
import { type Archive, archiveProblem, isArchiveError } from '../../store/blocks/archive/api.ts'
import type { LedgerStore } from '../../store/ledger-store.ts'
import { Archiver, type ArchiverOptions, Upkeep } from '../../store/transfer/api.ts'
import type { BlockRepairPorts } from '../scrub/block-repairs.ts'
import { LostSegments } from './lost-segments.ts'
import { archiveMeters } from './meters.ts'
import { RescueBlocks } from './rescue-blocks.ts'

/** A part of it is the bucket's own text. */
const PROBLEM_LENGTH_MAX = 1_000
const IDLE_MS = 1_000
const RETRY_MS = { min: 1_000, max: 30_000 }
/** The bucket is listed after a second for each segment, within these bounds. */
const SURVEY_MS = { each: 1_000, min: 60_000, max: 3_600_000 }
/** One segment is read and verified at this interval: about 1.5 GiB a day. */
const VERIFY_MS = 900_000

export interface KeeperPorts
  extends Pick<BlockRepairPorts, 'sources' | 'clock' | 'logger'>,
    Omit<ArchiverOptions, 'paced'> {
  readonly store: LedgerStore
  readonly archive: Archive
  readonly meters: Meters
}

export class ArchiveKeeper {
  readonly #ports: KeeperPorts
  readonly #stop = new AbortController()
  readonly #throttle: Throttle
  readonly #archiver: Archiver
  readonly #upkeep: Upkeep
  readonly #rescue: RescueBlocks
  readonly #lost: LostSegments
  readonly #backoff = new Backoff(RETRY_MS)
  /** When these tasks are due next. */
  readonly #dueMs = { survey: 0, verify: 0 }
  /** By path: why the bucket has refused a deletion, and whether it was tried since the last survey. */
  readonly #refused = new Map<string, { readonly why: string; isDue: boolean }>()
  /** The deletions that are due, as of a version of the catalog. */
  #obsolete: { commits: number; readonly paths: string[] } = { commits: -1, paths: [] }
  /** The stale segments of the round before. One that has changed since is still being pruned. */
  #staleBefore = new Map<number, number>()
  /** The height of a block whose read has failed. It is tried until it succeeds. */
  #unread: number | undefined
  #failure: { readonly problem: string; readonly sinceMs: number } | undefined
  #restored = 0
  #running: Promise<unknown> = Promise.resolve()

  constructor(given: KeeperPorts) {
    const ports = { ...given, logger: boundedLog(given.logger, given.clock.elapsed) }
    const { store, archive, clock } = ports
    const { signal } = this.#stop
    this.#ports = ports
    this.#throttle = new Throttle(clock, SHARES.archive, signal)
    const { paced } = this.#throttle
    const archiver = new Archiver(store, { ...ports, paced })
    const upkeep = new Upkeep(archive, store.chain, paced)
    this.#archiver = archiver
    this.#upkeep = upkeep
    this.#rescue = new RescueBlocks(store, archive, archiver)
    const onRestored = () => void this.#restored++
    this.#lost = new LostSegments({ ...given, archiver, upkeep, onRestored }, signal)
    archiveMeters(ports.meters, archive, () => this.status)
  }

  get status(): ArchiveStatus {
    const { archive, clock } = this.#ports
    const { next, segments, bytes } = archive.state
    const [refusal] = this.#refused.values()
    const problem = this.#failure?.problem ?? refusal?.why
    return {
      blocks: next,
      segments,
      bytes,
      lostSegments: archive.lost.size,
      restoredSegments: this.#restored,
      staleSegments: archive.stale.size,
      undeletedSegments: this.#refused.size,
      ...(problem !== undefined && { problem: printable(problem.slice(0, PROBLEM_LENGTH_MAX)) }),
      ...(this.#failure && { failingMs: Math.round(clock.elapsed() - this.#failure.sinceMs) }),
    }
  }

  start(): void {
    this.#ports.archive.onFailedRead = ({ facts }) => {
      if (!facts.lost) this.#unread = facts.height as number
    }
    this.#running = Promise.all([
      this.#repeat(() => this.#round()),
      this.#repeat(() => this.#lost.repairs.round()),
    ])
  }

  /** Lists the bucket, verifies a segment and retries refused deletions in the next round. */
  checkNow(): void {
    Object.assign(this.#dueMs, { survey: 0, verify: 0 })
    this.#throttle.wake()
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    this.#ports.archive.close()
    await this.#running
  }

  async #repeat(work: () => Promise<void>): Promise<void> {
    const { signal } = this.#stop
    while (!signal.aborted) {
      await work().catch((error: unknown) => {
        if (!signal.aborted)
          this.#ports.logger.warn({ error: errorMessage(error) }, 'the archiver will retry')
      })
    }
  }

  async #round(): Promise<void> {
    const archiver = this.#archiver
    // Each returns whether it has more to do.
    const tasks: readonly (() => Promise<boolean>)[] = [
      async () => archiver.freeNext(await archiver.finalHeight()),
      () => this.#readAgain(),
      () => this.#survey(),
      () => this.#lost.step(),
      // The retention decision first, so that the archive can justify its tombstones.
      async () => (await this.#rescue.step()) || this.#repackStale(),
      async () => archiver.packNext(await archiver.finalHeight()),
      () => this.#removeObsolete(),
      () => this.#verify(),
    ]
    let [hasMore, failure] = [false, undefined as unknown]
    for (const task of tasks) {
      try {
        if (await task()) hasMore = true
      } catch (error) {
        this.#stop.signal.throwIfAborted()
        failure ??= error
        // The other tasks would only wait for the same timeout.
        if (errorCode(isArchiveError(error) ? error.cause : error) === 'timed-out') break
      }
    }
    this.#report(failure)
    await this.#throttle.rest(hasMore ? 0 : failure ? this.#backoff.next() : IDLE_MS)
  }

  #report(failure: unknown): void {
    const { archive, clock, logger } = this.#ports
    archive.progressed(failure)
    if (failure === undefined) {
      if (this.#failure) logger.info({}, 'the archive works again')
      this.#failure = undefined
      this.#backoff.reset()
      return
    }
    const problem = archiveProblem(failure)
    if (problem !== this.#failure?.problem) logger.error({ error: problem }, 'the archive is failing')
    this.#failure = { problem, sinceMs: this.#failure?.sinceMs ?? clock.elapsed() }
  }

  async #readAgain(): Promise<boolean> {
    const height = this.#unread
    if (height === undefined) return false
    this.#unread = undefined
    await this.#ports.archive.block(height).catch((error: unknown) => {
      if (!isArchiveError(error) || !error.facts.lost) throw error
    })
    return false
  }

  async #survey(): Promise<boolean> {
    const { archive, clock, logger } = this.#ports
    const { former, segments } = archive.state
    // After a change of the address, the former one is released as soon as all segments are copied.
    if (clock.elapsed() < this.#dueMs.survey && (former.length === 0 || archive.lost.size > 0)) return false
    await this.#archiver.claim()
    for (const address of await this.#upkeep.survey()) {
      logger.warn({ address }, 'the archive has all segments; its former address is no longer read or pruned')
    }
    for (const refusal of this.#refused.values()) refusal.isDue = true
    this.#obsolete.commits = -1
    const { each, min, max } = SURVEY_MS
    this.#dueMs.survey = clock.elapsed() + Math.min(max, Math.max(min, each * segments))
    return false
  }

  async #repackStale(): Promise<boolean> {
    const { stale, lost } = this.#ports.archive
    const [last] =
      [...stale].find(([each, writes]) => !lost.has(each) && this.#staleBefore.get(each) === writes) ?? []
    this.#staleBefore = new Map(stale)
    if (last !== undefined) await this.#archiver.repack(last)
    return last !== undefined
  }

  async #removeObsolete(): Promise<boolean> {
    const { archive, logger } = this.#ports
    // Under Object Lock there may be thousands, so they are not read again in each round.
    if (this.#obsolete.paths.length === 0 && this.#obsolete.commits !== archive.commits) {
      const { commits } = archive
      const all = await archive.catalog.obsolete()
      const known = new Set(all)
      for (const path of this.#refused.keys()) if (!known.has(path)) this.#refused.delete(path)
      this.#obsolete = { commits, paths: all.filter((path) => this.#refused.get(path)?.isDue ?? true) }
    }
    const path = this.#obsolete.paths.at(-1)
    if (path === undefined) return false
    await this.#archiver.claim()
    try {
      await this.#upkeep.remove(path)
      this.#refused.delete(path)
    } catch (error) {
      if (!isUnavailable(error)) throw error
      if (!this.#refused.has(path)) {
        logger.error(
          { error: error.message },
          'the archive keeps a replaced segment, which may have pruned content',
        )
      }
      this.#refused.set(path, { why: error.message, isDue: false })
    }
    this.#obsolete.paths.pop()
    return true
  }

  async #verify(): Promise<boolean> {
    const { clock } = this.#ports
    if (clock.elapsed() < this.#dueMs.verify) return false
    await this.#upkeep.verifyNext()
    this.#dueMs.verify = clock.elapsed() + VERIFY_MS
    return false
  }
}
