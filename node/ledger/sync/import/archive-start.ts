/**
 * Starts a new node from an archive. The node takes no part in the ledger until the import has ended, and verifies the old
 * signatures afterwards, in the background. If one is invalid, it never takes part again with this store.
 */

import { errorCode, errorMessage, QatError } from '../../../../src/errors.ts'
import type { ClusterStatus } from '../../../api/results.ts'
import { SHARES } from '../../../platform/background-budget.ts'
import type { Logger } from '../../../platform/logger.ts'
import type { Meters } from '../../../platform/metrics.ts'
import { OperationError } from '../../../platform/operation-error.ts'
import { Throttle } from '../../../platform/throttle.ts'
import { StoreError } from '../../../store/ledger-store.ts'
import { ArchiveImport, type ImportPorts } from './archive-import.ts'
import { type OpenArchive, openArchive } from './open-archive.ts'
import { verifyImported } from './verify-imported.ts'

const RETRY_MS = 10_000
const SAVE_MS = 2_000

export type ArchiveStartStatus = NonNullable<ClusterStatus['archiveStart']>

export interface ArchiveStartPorts extends ImportPorts {
  readonly logger: Logger
  readonly meters: Meters
}

/** See `Lifecycle.hold`. */
export type Hold = (why: QatError, work: (signal: AbortSignal) => Promise<void>) => Promise<void>

export class ArchiveStart {
  readonly #ports: ArchiveStartPorts
  readonly #stop = new AbortController()
  /** Set until the import has ended. */
  #archive: OpenArchive | undefined
  #imported = 0
  #verified = 0
  #invalid: number | undefined
  /** Why the import has ended early. */
  #problem: string | undefined
  #verifying: Promise<void> = Promise.resolve()

  private constructor(ports: ArchiveStartPorts) {
    this.#ports = ports
    const { gauge, onCollect } = ports.meters
    const remaining = gauge(
      'import_remaining_blocks',
      'Blocks that a node which starts from an archive has yet to import, and to verify',
      ['phase'],
    )
    onCollect(async () => {
      const { phase, height = 0, target = 0 } = this.status ?? {}
      remaining.set({ phase: 'importing' }, phase === 'importing' ? target - height : 0)
      remaining.set(
        { phase: 'verifying' },
        (phase === 'importing' ? height : this.#imported) - this.#verified,
      )
    })
  }

  /**
   * Throws OperationError if the store is empty and the archive is not usable, since its address is probably wrong.
   * @param address of an archive. It is not contacted if the node has a block from elsewhere.
   */
  static async open(ports: ArchiveStartPorts, address: string | undefined): Promise<ArchiveStart> {
    const { store } = ports
    const archiveStart = new ArchiveStart(ports)
    const { imported, verified, invalid } = await store.imports.state()
    archiveStart.#imported = imported
    archiveStart.#verified = verified
    archiveStart.#invalid = invalid
    if (address === undefined || invalid !== undefined || !(await store.imports.isOpen())) return archiveStart
    try {
      const archive = await openArchive(address, store)
      if (archive.names.length > 0) archiveStart.#archive = archive
    } catch (cause) {
      const message = `${errorMessage(cause)} Correct --from-archive, or omit it to fetch all blocks from other nodes.`
      if (imported === 0) throw new OperationError('not-started', message, {}, { cause })
      archiveStart.#fallBack(cause)
    }
    return archiveStart
  }

  /** Undefined if the node has nothing left to import or to verify, and has met no problem. */
  get status(): ArchiveStartStatus | undefined {
    const problem = this.#problem !== undefined && { problem: this.#problem }
    if (this.#archive)
      return {
        phase: 'importing',
        height: this.#ports.store.tip.height,
        target: this.#archive.names.at(-1)!.last,
      }
    if (this.#invalid !== undefined)
      return { phase: 'invalid', height: this.#invalid, target: this.#imported }
    const phase = this.#verified < this.#imported ? 'verifying' : 'verified'
    if (phase === 'verified' && !problem) return undefined
    return { phase, height: this.#verified, target: this.#imported, ...problem }
  }

  /** Call this before the node starts. */
  start(hold: Hold): void {
    const archive = this.#archive
    const verify = () => {
      this.#verifying = this.#verify(hold)
    }
    if (this.#invalid !== undefined) this.#refuse(hold, this.#invalid)
    else if (!archive) verify()
    else {
      const why = new QatError('importing', `This node imports the ledger from ${archive.bucket.name}.`)
      void hold(why, (signal) => this.#import(archive, signal)).then(verify)
    }
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await this.#verifying
  }

  /** Rejects if the disk fails, and is then called again. */
  async #import(archive: OpenArchive, signal: AbortSignal): Promise<void> {
    const { store, logger } = this.#ports
    const names = archive.names.filter(({ last }) => last > store.tip.height)
    logger.info(
      { archive: archive.bucket.name, from: store.tip.height + 1 },
      'importing blocks from an archive',
    )
    try {
      await new ArchiveImport(this.#ports, { ...archive, names }, signal).run()
    } catch (error) {
      if (error instanceof StoreError || errorCode(error) === 'unknown-rules') throw error
      if (!signal.aborted) this.#fallBack(error)
    }
    this.#imported = store.tip.height
    this.#archive = undefined
    if (signal.aborted || this.#problem !== undefined) return
    logger.info(
      { height: this.#imported },
      'the import has ended; the node does not read that archive any more',
    )
  }

  #fallBack(error: unknown): void {
    this.#problem = errorMessage(error)
    this.#ports.logger.error(
      { error: this.#problem, height: this.#ports.store.tip.height },
      'the archive is not usable above this height; only other nodes or a backup can provide the rest',
    )
  }

  async #verify(hold: Hold): Promise<void> {
    const { store, suite, clock, logger } = this.#ports
    const { signal } = this.#stop
    const throttle = new Throttle(clock, SHARES.import, signal)
    let savedMs = clock.elapsed()
    while (!signal.aborted && this.#verified < this.#imported) {
      const height = this.#verified + 1
      try {
        const fault = await verifyImported(store, height, suite, throttle.paced)
        if (fault !== undefined) {
          logger.fatal(
            { height, error: fault },
            'a certified block is invalid; the node takes no further part',
          )
          this.#refuse(hold, height)
          // Without this record, the next start would find the block again.
          return await store.imports.setInvalid(height).catch(() => {})
        }
        if (height === this.#imported || clock.elapsed() - savedMs >= SAVE_MS) {
          await store.imports.setVerified(height)
          savedMs = clock.elapsed()
        }
        this.#verified = height
        if (height === this.#imported) logger.info({ height }, 'all imported blocks are verified')
      } catch (error) {
        if (signal.aborted) return
        logger.warn({ height, error: errorMessage(error) }, 'an imported block cannot be verified yet')
        await throttle.rest(RETRY_MS).catch(() => {})
      }
    }
  }

  #refuse(hold: Hold, height: number): void {
    this.#invalid = height
    const message = `Block ${height} is invalid although validators have certified it. This node takes no further part in the ledger.`
    void hold(new QatError('invalid-history', message), untilAborted)
  }
}

function untilAborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) =>
    signal.aborted ? resolve() : signal.addEventListener('abort', () => resolve()),
  )
}
