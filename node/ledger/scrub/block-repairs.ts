/** Fetches corrupt and missing blocks from other nodes, while this one serves. */

import { createHash } from 'node:crypto'
import { errorMessage } from '../../../src/errors.ts'
import type { Block } from '../../../src/ledger/block.ts'
import { decodeSyncAnswer } from '../../../src/light/sync.ts'
import { SHARES } from '../../platform/background-budget.ts'
import type { Clock } from '../../platform/clock.ts'
import type { Logger } from '../../platform/logger.ts'
import { Throttle } from '../../platform/throttle.ts'
import { decodePaced, type LedgerStore } from '../../store/ledger-store.ts'
import { confirmationsFor, mayConfirm } from '../sync/holes.ts'
import type { BlockSource } from '../sync/source.ts'

/** The wait before blocks that no source has provided are requested again: it doubles from the first to the second. */
const RETRY_MS = { first: 1_000, max: 60_000 }
/** After this many responses without the requested block, a round turns to the next source. */
const FAILURES_MAX = 8
/** Further corrupt blocks are found again by a later pass. */
const KNOWN_MAX = 100_000

export interface BlockRepairPorts {
  readonly store: Pick<LedgerStore, 'genesis' | 'members' | 'scrubbing'>
  /** The nodes that can be asked at present. None is trusted. */
  readonly sources: () => readonly BlockSource[]
  readonly clock: Pick<Clock, 'after' | 'elapsed' | 'now'>
  readonly logger: Logger
  readonly onRepaired: () => void
}

export class BlockRepairs {
  readonly #ports: BlockRepairPorts
  readonly #throttle: Throttle
  /** The heights of corrupt or missing blocks. */
  readonly #heights = new Set<number>()
  /** By source: the height up to which the last round asked before it gave up. The next round continues there. */
  readonly #gaveUpAt = new Map<string, number>()
  /** By height and name of the source: a digest of the names in the tombstones of its last copy. */
  readonly #shown = new Map<number, Map<string, { source: BlockSource; digest: string }>>()
  #retryMs = RETRY_MS.first

  constructor(ports: BlockRepairPorts, signal: AbortSignal) {
    this.#ports = ports
    this.#throttle = new Throttle(ports.clock, SHARES.repair, signal)
  }

  get size(): number {
    return this.#heights.size
  }

  /** Returns false if the block is known to be corrupt already. */
  add(height: number): boolean {
    if (this.#heights.has(height) || this.#heights.size >= KNOWN_MAX) return false
    this.#heights.add(height)
    this.#ports.logger.error({ height }, 'a block is corrupt or missing; the node requests it from its peers')
    this.#retryMs = RETRY_MS.first
    this.#throttle.wake()
    return true
  }

  /** For a block that is intact again, because somebody has put its file back. */
  remove(height: number): void {
    this.#heights.delete(height)
    this.#shown.delete(height)
  }

  /** Waits until a repair is due, and asks each source. Rejects if the store fails, or the signal is aborted. */
  async round(): Promise<void> {
    await this.#throttle.rest(this.#heights.size > 0 ? this.#retryMs : RETRY_MS.max)
    this.#retryMs = Math.min(2 * this.#retryMs, RETRY_MS.max)
    if (this.#heights.has(0)) await this.#restore(0, this.#ports.store.genesis.block.bytes, 'genesis.block')
    for (const height of this.#heights) {
      const bytes = await this.#ports.store.scrubbing.archivedCopy(height)
      if (bytes) await this.#restore(height, bytes, 'the archive')
    }
    for (const source of this.#ports.sources()) await this.#ask(source)
  }

  async #ask(source: BlockSource): Promise<void> {
    let [answeredTo, failures] = [this.#gaveUpAt.get(source.name) ?? 0, 0]
    this.#gaveUpAt.delete(source.name)
    for (const from of [...this.#heights].sort((a, b) => a - b)) {
      if (from <= answeredTo || !this.#heights.has(from)) continue
      if (failures === FAILURES_MAX) return void this.#gaveUpAt.set(source.name, from - 1)
      const blocks = await this.#fetch(source, from)
      for (const [i, bytes] of blocks.entries()) await this.#offer(from + i, bytes, source)
      if (this.#heights.has(from)) failures++
      answeredTo = from + blocks.length - 1
    }
  }

  /** None if the source fails. It may lack the block, too. */
  async #fetch(source: BlockSource, from: number): Promise<readonly Uint8Array[]> {
    await this.#throttle.paced(() => {})
    try {
      return decodeSyncAnswer(await source.sync(from)).blocks
    } catch (error) {
      this.#ports.logger.debug({ peer: source.name, error: errorMessage(error) }, 'a peer provides no blocks')
      return []
    }
  }

  /** The neighbours of a lost block are often lost, too, so they are checked while their bytes are at hand. */
  async #offer(height: number, bytes: Uint8Array, source: BlockSource): Promise<void> {
    const { scrubbing } = this.#ports.store
    if (!this.#heights.has(height) && (await scrubbing.isLost(height, this.#throttle.paced))) this.add(height)
    if (this.#heights.has(height)) await this.#restore(height, bytes, source.name, source)
  }

  /** @param source undefined for a copy that this node has made itself */
  async #restore(height: number, bytes: Uint8Array, from: string, source?: BlockSource): Promise<void> {
    const { store, logger, clock, onRepaired } = this.#ports
    const block = await decodePaced(bytes, this.#throttle.paced)
    if (!block) return
    const isConfirmed = !source || this.#confirms(source, height, block)
    if (!(await store.scrubbing.restore(height, block, clock.now(), isConfirmed))) return
    this.remove(height)
    logger.warn({ height, from }, 'a corrupt or missing block was verified and restored')
    onRepaired()
  }

  /** Notes a copy. Returns whether so many sources have shown the same names in its tombstones that one of them is honest. */
  #confirms(source: BlockSource, height: number, { id, holes }: Block): boolean {
    if (!holes) return true
    const hash = createHash('sha256').update(id)
    for (const [place, { names }] of holes)
      hash.update(`${place} ${names.length} `).update(Buffer.concat(names))
    const copy = { source, digest: hash.digest('hex') }
    const copies = this.#shown.get(height) ?? new Map<string, typeof copy>()
    this.#shown.set(height, copies.set(source.name, copy))
    const members = this.#ports.store.members.newest
    const same = [...copies.values()].filter(
      (each) => each.digest === copy.digest && mayConfirm(each.source, members),
    )
    return same.length >= confirmationsFor(members)
  }
}
