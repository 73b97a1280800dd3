/**
 * Finds the leaves that have several attributes at once. Each value has a run of index records, one for each block that
 * holds it, in the order of the chain. The search merges the runs: a run that is behind seeks to the block where the
 * others are (a leapfrog join: T. L. Veldhuizen, ICDT 2014). So the rarest attribute sets the pace, and a value that no
 * entry has ends the search at once. If an attribute may have one of several values, their runs count as one.
 */
import { fromU64 } from '../../../src/bytes.ts'
import type { IndexedAttribute } from '../records/keys.ts'
import type { Index } from './index.ts'
import { decodeOffsets } from './index-record.ts'

/** What to search, and how. At least one attribute, each with the values that it may have. */
export interface LeafSearch {
  readonly attributes: readonly (readonly [IndexedAttribute, readonly string[]])[]
  /** Leaf indexes in [from, to). `from` lies in the block whose first leaf is `firstIndex`. */
  readonly firstIndex: number
  readonly from: number
  readonly to: number
  /** Searches from the highest index down. */
  readonly reverse: boolean
  /** Is told the cost of each read, in bytes. */
  readonly onRead: (bytes: number) => void
}

/** One step of a search looks at one block, which takes a bounded number of reads. */
export interface SearchStep {
  /** Leaves of the block that have all attributes, in the order of the search; often none. */
  readonly leaves: readonly number[]
  /**
   * The steps before covered all leaves up to this one, so a search can continue after it. Undefined if they covered
   * none.
   */
  readonly covered: number | undefined
  /** Whether an index named the leaves. Otherwise they are all there are, one after the other. */
  readonly byIndex: boolean
}

export async function* searchLeaves(index: Index, search: LeafSearch): AsyncGenerator<SearchStep> {
  const { attributes, firstIndex, from, to, reverse } = search
  const runs = attributes.map(
    ([attribute, values]) => new Runs(values.map((value) => new Run(index, search, attribute, value))),
  )
  const [leader, ...others] = runs
  let target = reverse ? to - 1 : firstIndex
  let covered: number | undefined
  try {
    for (;;) {
      const record = await leader!.seek(target)
      if (!record) return
      const block = record.firstIndex
      // Ascending, the search has passed all leaves below this block. Descending, it does not know where the block
      // ends, so only the last block counts.
      if (!reverse && block > from) covered = block - 1
      target = reverse ? block - 1 : block + 1
      let { offsets } = record
      for (const run of others) {
        const found = await run.seek(block)
        if (!found) return
        if (found.firstIndex !== block) {
          target = found.firstIndex
          offsets = []
          break
        }
        const shared = new Set(found.offsets)
        offsets = offsets.filter((offset) => shared.has(offset))
      }
      const leaves = offsets.map((offset) => block + offset).filter((leaf) => leaf >= from && leaf < to)
      yield { leaves: reverse ? leaves.reverse() : leaves, covered, byIndex: true }
      if (reverse) covered = block
    }
  } finally {
    for (const run of runs) await run.close()
  }
}

interface RunRecord {
  readonly firstIndex: number
  /** Of the leaves from `firstIndex` on, ascending. */
  readonly offsets: readonly number[]
}

/** Records that a run steps over before it seeks: a step takes a fraction of the time, since LevelDB reads ahead. */
const STEPS_BEFORE_SEEK = 8
/** Costs in bytes read, by the time that they take: a seek takes a hundred times as long as a step. */
const SEEK_COST = 2_048
const STEP_COST = 64

/** The runs of several values as one. */
class Runs {
  readonly #runs: readonly Run[]

  constructor(runs: readonly Run[]) {
    this.#runs = runs
  }

  /** The record of the block at `target`, or of the next one in the order of the search. */
  async seek(target: number): Promise<RunRecord | undefined> {
    await Promise.all(this.#runs.filter((run) => run.isBehind(target)).map((run) => run.seek(target)))
    let nearest: RunRecord | undefined
    for (const { current } of this.#runs) {
      if (!current) continue
      const { firstIndex } = current
      const nearer = nearest && Math.abs(nearest.firstIndex - target) - Math.abs(firstIndex - target)
      if (nearer === undefined || nearer > 0) nearest = current
      else if (nearer === 0) nearest = { firstIndex, offsets: merged(nearest!.offsets, current.offsets) }
    }
    return nearest
  }

  async close(): Promise<void> {
    for (const run of this.#runs) await run.close()
  }
}

function merged(some: readonly number[], others: readonly number[]): number[] {
  return [...new Set([...some, ...others])].sort((a, b) => a - b)
}

/** The index records of one value. */
class Run {
  readonly #search: LeafSearch
  readonly #read: (from: number, to: number) => ReturnType<Index['blocksWith']>
  #records: AsyncIterator<readonly [Uint8Array, Uint8Array]> | undefined
  #current: RunRecord | undefined

  constructor(index: Index, search: LeafSearch, attribute: IndexedAttribute, value: string) {
    this.#search = search
    this.#read = (from, to) => index.blocksWith(attribute, value, { from, to, reverse: search.reverse })
  }

  /** The record that `seek` found; undefined if there are no more. */
  get current(): RunRecord | undefined {
    return this.#current
  }

  isBehind(target: number): boolean {
    if (!this.#records) return true
    if (!this.#current) return false
    const { firstIndex } = this.#current
    return this.#search.reverse ? firstIndex > target : firstIndex < target
  }

  /** Finds the record of the block at `target`, or of the next one in the order of the search. Targets only move on. */
  async seek(target: number): Promise<void> {
    if (!this.#records) await this.#open(target)
    for (let steps = 0; this.isBehind(target); steps++) {
      if (steps === STEPS_BEFORE_SEEK) await this.#open(target)
      else await this.#step()
    }
  }

  /** Lets the store forget the range that this run reads. */
  async close(): Promise<void> {
    await this.#records?.return?.()
  }

  async #open(target: number): Promise<void> {
    await this.close()
    const { firstIndex, to, reverse, onRead } = this.#search
    const [from, end] = reverse ? [firstIndex, target + 1] : [target, to]
    this.#records = this.#read(from, end)[Symbol.asyncIterator]()
    onRead(SEEK_COST)
    await this.#step()
  }

  async #step(): Promise<void> {
    const { done, value } = await this.#records!.next()
    if (done) {
      this.#current = undefined
      return
    }
    const [key, record] = value
    this.#search.onRead(STEP_COST + record.length)
    this.#current = { firstIndex: fromU64(key, key.length - 8), offsets: decodeOffsets(record) }
  }
}
