/**
 * Fetches blocks with tombstones from other nodes. An archive could hide any entry behind a tombstone, so its copy of such a
 * block is not used: enough nodes must show the tombstone, as when a node catches up.
 */
import { QatError } from '../../../../src/errors.ts'
import { type Block, decodeBlock } from '../../../../src/ledger/block.ts'
import type { Membership } from '../../../../src/ledger/membership.ts'
import { decodeSyncAnswer } from '../../../../src/light/sync.ts'
import { type Clock, sleep } from '../../../platform/clock.ts'
import { Holes } from '../holes.ts'
import type { Source } from '../source.ts'

/** A node that has just started needs some seconds to connect. */
const ROUNDS = 20
const RETRY_MS = 500

export interface PrunedBlockPorts {
  /** The nodes that can be asked at present. None is trusted. */
  readonly sources: () => readonly Pick<Source, 'name' | 'sync'>[]
  readonly clock: Pick<Clock, 'after'>
}

export class PrunedBlocks {
  readonly #ports: PrunedBlockPorts
  readonly #holes = new Holes()
  /** The blocks of the last response that enough nodes have shown under this membership, by their hash. */
  #shown: { readonly members: Membership; readonly blocks: ReadonlyMap<string, Block> } | undefined

  constructor(ports: PrunedBlockPorts) {
    this.#ports = ports
  }

  /** The block with the hash `id`. Throws QatError if too few nodes provide it. */
  async fetch(height: number, id: string, members: Membership, signal: AbortSignal): Promise<Block> {
    const shown = this.#shown?.members === members ? this.#shown.blocks.get(id) : undefined
    if (shown) return shown
    for (let round = 0; round < ROUNDS; round++) {
      for (const source of this.#ports.sources()) {
        signal.throwIfAborted()
        const blocks = await blocksFrom(source, height)
        const filled = blocks[0]?.id === id ? this.#holes.fill(source.name, blocks, members) : undefined
        if (!filled) continue
        this.#shown = { members, blocks: new Map(filled.map((block) => [block.id, block])) }
        return filled[0]!
      }
      await sleep(this.#ports.clock, RETRY_MS)
    }
    throw new QatError('pruned-block', `Block ${height} has tombstones, and too few nodes confirm them.`, {
      height,
    })
  }
}

/** None if the source fails, or sends something else. */
function blocksFrom(source: Pick<Source, 'sync'>, height: number): Promise<Block[]> {
  return source
    .sync(height)
    .then((answer) => decodeSyncAnswer(answer).blocks.map((bytes) => decodeBlock(bytes, true)))
    .catch(() => [])
}
