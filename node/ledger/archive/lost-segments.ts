/**
 * Restores segments that are missing or corrupt in the bucket: from a former address, or else from the local copies of their
 * blocks. Those that were freed are fetched from peers first.
 */
import type { Archive } from '../../store/blocks/archive/api.ts'
import type { Archiver, Upkeep } from '../../store/transfer/api.ts'
import { type BlockRepairPorts, BlockRepairs } from '../scrub/block-repairs.ts'

/** The local disk holds the blocks of this many segments until they are uploaded. */
const AT_ONCE = 4
/** The bucket may get a segment back, from an operator or because it has lied only for a while. */
const LOOK_AGAIN_MS = 10_000

export interface LostSegmentsPorts extends Omit<BlockRepairPorts, 'onRepaired'> {
  readonly archive: Archive
  readonly archiver: Archiver
  readonly upkeep: Upkeep
  readonly onRestored: () => void
}

interface Restoring {
  /** The blocks that have no local copy yet. */
  missing: readonly number[]
  lookedMs: number
}

export class LostSegments {
  /** Its rounds must be run beside those of `step`. */
  readonly repairs: BlockRepairs
  readonly #ports: LostSegmentsPorts
  /** By last height. */
  readonly #restoring = new Map<number, Restoring>()

  constructor(ports: LostSegmentsPorts, signal: AbortSignal) {
    this.#ports = ports
    // A segment is logged once, and not for each of its blocks.
    const logger = ports.logger.child({}, { level: 'silent' })
    this.repairs = new BlockRepairs({ ...ports, logger, onRepaired: () => {} }, signal)
  }

  /** Returns whether a segment is no longer lost. */
  async step(): Promise<boolean> {
    const { archive, archiver } = this.#ports
    const before = archive.lost.size
    // After a change of the address, all segments are missing, also if it is that of another node's archive.
    if (before > 0 && archive.state.former.length > 0) await archiver.claim()
    for (const [last, restoring] of this.#restoring) await this.#continue(last, restoring)
    const waiting = [...archive.lost].filter((last) => !this.#restoring.has(last))
    for (const last of waiting.slice(0, AT_ONCE - this.#restoring.size)) await this.#begin(last)
    return archive.lost.size < before
  }

  async #begin(last: number): Promise<void> {
    const { archive, upkeep, logger, clock } = this.#ports
    if (await upkeep.recover(last)) return
    const { first } = (await archive.segmentAt(last)).name
    logger.error({ first, last }, 'a segment of the archive is missing or corrupt; the node restores it')
    const missing = Array.from({ length: last - first + 1 }, (_, i) => first + i)
    const restoring = { missing, lookedMs: clock.elapsed() }
    this.#restoring.set(last, restoring)
    await this.#continue(last, restoring)
  }

  async #continue(last: number, restoring: Restoring): Promise<void> {
    const { archive, archiver, upkeep, logger, clock, onRestored } = this.#ports
    const missing: number[] = []
    for (const height of restoring.missing) if (await archive.isRemote(height)) missing.push(height)
    restoring.missing = missing
    for (const height of missing) this.repairs.add(height)
    if (missing.length === 0) {
      // A repack may fail after its upload, because freeing needs the index, whose rebuild may wait for the next lost segment.
      // The segment then stays stale, and is freed later.
      await archiver.repack(last).catch((error: unknown) => {
        if (archive.lost.has(last)) throw error
      })
      logger.warn({ last }, 'a segment of the archive was verified and restored')
      onRestored()
    } else {
      if (clock.elapsed() - restoring.lookedMs < LOOK_AGAIN_MS) return
      restoring.lookedMs = clock.elapsed()
      if (!(await upkeep.recover(last))) return
      for (const height of missing) this.repairs.remove(height)
    }
    this.#restoring.delete(last)
  }
}
