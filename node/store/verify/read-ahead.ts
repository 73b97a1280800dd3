/**
 * Reads the blocks of a store or an audit in order, and has several inspected at a time. Each inspection assumes the
 * place that the seal of the previous block claims. If the previous block is wrong or changes the membership, the
 * caller restarts the inspections after it.
 */
import type { ChainState } from '../../../src/ledger/chain.ts'
import { checkRules, RULES } from '../../../src/ledger/rules.ts'
import type { Sifted } from '../records/sift.ts'
import { claimedPlace, type Inspection, type Inspector, type Place } from './block-inspector.ts'

/** Bounds the work that a restart throws away when blocks are small. */
const BLOCKS_MAX = 256

/** `lost`: the block is missing, or another block is in its place. */
export type Found = Exclude<Inspection, { problem: string }> | { problem: string; lost: boolean }

interface Begun {
  readonly bytes: number
  readonly found: Promise<Found>
}

/** Returns the block at a height. The same height may be read again after a restart. */
export type ReadBlock = (height: number) => Promise<Sifted>

export class ReadAhead {
  readonly #read: ReadBlock
  readonly #inspector: Inspector
  readonly #end: number
  /** The place after the last block in flight, by its own claim; undefined if its seal cannot be read. */
  #place: Place | undefined
  /** The version of the rules for the next block. */
  #rules: number
  #begun: Begun[] = []

  /** Reads the blocks above `state`, up to height `end`. */
  constructor(read: ReadBlock, inspector: Inspector, end: number, state: ChainState) {
    this.#read = read
    this.#inspector = inspector
    this.#end = end
    this.#place = state
    this.#rules = state.membership.rules
  }

  /** Drops all inspections in flight, and continues above `state`. */
  restart(state: ChainState): void {
    this.#begun = []
    this.#place = state
    this.#rules = state.membership.rules
  }

  /**
   * The next block. After one with a problem, `restart` must be called. Throws RefusedError `unknown-rules` if this
   * release cannot judge it.
   */
  async next(): Promise<Found> {
    checkRules(this.#rules, RULES)
    const { appetite } = this.#inspector
    let bytes = this.#begun.reduce((sum, begun) => sum + begun.bytes, 0)
    while (this.#place && this.#place.height < this.#end) {
      if (this.#begun.length > 0 && (bytes >= appetite || this.#begun.length >= BLOCKS_MAX)) break
      const begun = await this.#begin(this.#place)
      begun.found.catch(() => {}) // `next` reports the error, unless a restart drops the block
      this.#begun.push(begun)
      bytes += begun.bytes
    }
    return this.#begun.shift()!.found
  }

  async #begin(place: Place): Promise<Begun> {
    const block = await this.#read(place.height + 1)
    if (block.is !== 'there') {
      this.#place = undefined
      const missing = block.is === 'missing'
      const problem = missing ? 'is missing' : 'is corrupt, or its file is missing'
      return { bytes: 0, found: Promise.resolve({ problem, lost: missing }) }
    }
    this.#place = claimedPlace(block.value)
    const found = this.#inspector
      .inspect(place, block.value)
      .then((inspection) =>
        inspection.problem === undefined
          ? inspection
          : { problem: `is not the next block of this ledger: ${inspection.problem}`, lost: true },
      )
    return { bytes: block.value.length, found }
  }
}
