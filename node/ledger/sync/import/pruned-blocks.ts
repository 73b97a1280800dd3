/**
 * Fetches blocks with tombstones from other nodes. An archive could hide any entry behind a tombstone, so its copy of such a
 * block is not used: a decision must justify the tombstone, and enough validators must show it, as when a node catches up.
 *
 * The only validator of a ledger has nobody to ask. It takes the archive's copy if a decision justifies it, as from a backup.
 */
import { QatError } from '../../../../src/errors.ts'
import { type Block, decodeBlock } from '../../../../src/ledger/block.ts'
import { justifies } from '../../../../src/ledger/retention-decision.ts'
import { decodeSyncAnswer } from '../../../../src/light/sync.ts'
import { type Clock, sleep } from '../../../platform/clock.ts'
import { appliedRetention } from '../../../store/ledger-store.ts'
import { Holes, type HolesPorts } from '../holes.ts'
import type { BlockSource } from '../source.ts'
import type { Survey } from './survey.ts'

/** A node that has just started needs some seconds to connect. */
const ROUNDS = 20
const RETRY_MS = 500

export interface PrunedBlockPorts extends HolesPorts {
  readonly clock: Pick<Clock, 'after' | 'elapsed' | 'now'>
}

export class PrunedBlocks {
  readonly #ports: PrunedBlockPorts
  readonly #holes: Holes
  /** The blocks of the last response that was confirmed, by their hash. */
  #confirmed: ReadonlyMap<string, Block> = new Map()
  readonly #survey: () => Promise<Survey>
  /** The decisions in the archive. Set once it shows that this node is the only validator. */
  #decisions: Survey['decisions'] | undefined

  constructor(ports: PrunedBlockPorts, survey: () => Promise<Survey>) {
    this.#ports = ports
    this.#survey = survey
    this.#holes = new Holes(ports)
  }

  /** The block to store in place of the archive's copy. Throws QatError if its tombstones cannot be believed. */
  async confirm(own: Block, signal: AbortSignal): Promise<Block> {
    const { height } = own.seal
    const refuse = (why: string) =>
      new QatError('pruned-block', `Block ${height} has tombstones, ${why}.`, { height })
    if (!this.#decisions) {
      const fetched = await this.#fetch(height, own.id, signal)
      if (fetched) return fetched
      const { newest, decisions } = await this.#survey()
      if (newest.validators.some(({ name }) => name !== this.#ports.name))
        throw refuse('which too few validators confirm, or no retention decision allows')
      this.#decisions = decisions
    }
    if (await this.#isJustified(own)) return own
    throw refuse('and the intact part of the archive has no retention decision that allows them')
  }

  async #isJustified({ holes, seal }: Block): Promise<boolean> {
    const { store, clock } = this.#ports
    for (const hole of holes?.values() ?? []) {
      const decision =
        this.#decisions?.get(hole.decision) ??
        (hole.decision < store.tip.size ? await appliedRetention(store.chain, hole.decision) : undefined)
      if (!justifies(decision, hole, seal.time, clock.now())) return false
    }
    return true
  }

  /** The block with the hash `id`. Undefined if too few nodes provide it. */
  async #fetch(height: number, id: string, signal: AbortSignal): Promise<Block | undefined> {
    const confirmed = this.#confirmed.get(id)
    if (confirmed) return confirmed
    for (let round = 0; round < ROUNDS; round++) {
      for (const source of this.#ports.sources()) {
        signal.throwIfAborted()
        const blocks = await blocksFrom(source, height)
        const filled = blocks[0]?.id === id ? await this.#holes.fill(source, blocks) : undefined
        if (!filled) continue
        this.#confirmed = new Map(filled.map((block) => [block.id, block]))
        return filled[0]!
      }
      await sleep(this.#ports.clock, RETRY_MS)
    }
    return undefined
  }
}

/** None if the source fails, or sends something else. */
function blocksFrom(source: BlockSource, height: number): Promise<Block[]> {
  return source
    .sync(height)
    .then((answer) => decodeSyncAnswer(answer).blocks.map((bytes) => decodeBlock(bytes, true)))
    .catch(() => [])
}
