/** Finds leaves: by hash, by the CloudEvent that they carry, by source, type or subject, by change of membership. */
import { fromU64, u64, utf8 } from '../../../src/bytes.ts'
import { sha256 } from '../../../src/crypto/hash.ts'
import { decodeEntry, type Entry } from '../../../src/ledger/entry.ts'
import { IN_TOTO_SOURCE } from '../../../src/ledger/event.ts'
import { PAYLOAD_TYPES } from '../../../src/ledger/payload-types.ts'
import { unlessCorrupt } from '../base/paced-reads.ts'
import { type SearchStep, searchLeaves } from '../index/leaf-search.ts'
import { changeKey, eventKey, type IndexedAttribute, LISTED } from '../records/keys.ts'
import type { KvWrite } from '../records/kv.ts'
import type { AppliedChain } from './applied-chain.ts'
import type { Parts } from './parts.ts'
import type { ValueList } from './value-list.ts'

export class LeafIndex {
  readonly #parts: Parts
  readonly #chain: Pick<AppliedChain, 'factsOfLeaf' | 'leaf' | 'tip'>

  readonly #values: Pick<ValueList, 'find'>

  constructor(
    parts: Parts,
    chain: Pick<AppliedChain, 'factsOfLeaf' | 'leaf' | 'tip'>,
    values: Pick<ValueList, 'find'>,
  ) {
    this.#parts = parts
    this.#chain = chain
    this.#values = values
  }

  /** The index of each leaf, by leaf hash; undefined where the chain has no such leaf. */
  find(hashes: readonly Uint8Array[]): Promise<(number | undefined)[]> {
    return this.#parts.index.leaves(hashes)
  }

  async has(hashes: readonly Uint8Array[]): Promise<boolean[]> {
    return (await this.find(hashes)).map((index) => index !== undefined)
  }

  /**
   * The leaf index of the entry if it is in the chain, or else of another entry with one of its events. A block counts once
   * it is applied. Its records can be read a little earlier.
   */
  async recorded(entry: Entry): Promise<{ leaf: number | undefined; event: number | undefined }> {
    const { index, isSame } = (await this.#parts.index.first(entry.hash, entry.names)) ?? {}
    if (index === undefined || index >= this.#chain.tip.size) return { leaf: undefined, event: undefined }
    return isSame ? { leaf: index, event: undefined } : { leaf: undefined, event: index }
  }

  /** The index of the applied leaf with each of these events (`Entry.names`). */
  async withEvents(names: readonly string[]): Promise<(number | undefined)[]> {
    const found = await this.#parts.index.events(names.map((name) => sha256(utf8(name))))
    return found.map((index) => (index !== undefined && index < this.#chain.tip.size ? index : undefined))
  }

  /**
   * Adds in-toto statements to the index of events, in one batch. Earlier releases left them out, so a repeated
   * statement could be recorded again. Reads one entry if there is nothing to add. Returns the number of added records.
   */
  async addStatements(): Promise<number> {
    const writes = new Map<string, KvWrite>()
    const range = { from: 0, to: this.#chain.tip.size, reverse: false }
    for await (const { leaves } of this.search({ source: IN_TOTO_SOURCE }, range)) {
      for (const index of leaves) {
        // A lost block must not keep the node from starting. The scrubber restores it, and then its records.
        const leaf = await unlessCorrupt(this.#chain.leaf(index))
        if (!leaf) continue
        const entry = decodeEntry(leaf)
        if (entry.envelope.payloadType !== PAYLOAD_TYPES.inToto) continue
        const [name] = entry.names
        const key = eventKey(name!)
        if (writes.size === 0 && (await this.#parts.index.stored.get(key))) return 0
        writes.set(name!, { key, value: u64(index) })
      }
    }
    if (writes.size > 0) await this.#parts.write({ index: [...writes.values()] }, true)
    return writes.size
  }

  /** Leaf index of change `sequence` of the membership. */
  async change(sequence: number): Promise<number | undefined> {
    const bytes = await this.#parts.records.get(changeKey(sequence))
    return bytes && fromU64(bytes)
  }

  /**
   * Searches the leaves [from, to) for those that have all attributes of `match`, ascending, or descending with
   * `reverse`. An entry with several events may have one attribute from each event, and patterns with very many values
   * are left out, so the caller checks the entry itself.
   * @param onRead is told the cost of each read, in bytes
   */
  async *search(
    match: LeafMatch,
    { from, to, reverse }: LeafRange,
    onRead: (bytes: number) => void = () => {},
  ): AsyncGenerator<SearchStep> {
    const attributes: (readonly [IndexedAttribute, readonly string[]])[] = []
    for (const attribute of RAREST_FIRST) {
      const pattern = match[attribute]
      const values = pattern === undefined ? undefined : await this.#valuesOf(attribute, pattern, onRead)
      if (values) attributes.push([attribute, values])
    }
    if (attributes.length === 0) return yield* everyLeaf(from, to, reverse)
    // An index record has the key of its block's first leaf, so the range begins with the block that holds `from`.
    const first = from < to ? await this.#chain.factsOfLeaf(from) : undefined
    if (!first) return
    const { firstIndex } = first
    yield* searchLeaves(this.#parts.index, { attributes, firstIndex, from, to, reverse, onRead })
  }

  /** The values that a pattern stands for; undefined if the indexes cannot find them, or find too many. */
  async #valuesOf(
    attribute: IndexedAttribute,
    pattern: string,
    onRead: (bytes: number) => void,
  ): Promise<readonly string[] | undefined> {
    if (!pattern.includes('*')) return [pattern]
    const listed = LISTED.find((each) => each === attribute)
    const found = listed && (await this.#values.find(listed, pattern, MERGED_MAX, onRead))
    return found?.more === false ? found.values : undefined
  }
}

/** Values or patterns. */
export type LeafMatch = { readonly [attribute in IndexedAttribute]?: string }

export interface LeafRange {
  /** Leaf indexes: the first one, and the one after the last. */
  readonly from: number
  readonly to: number
  readonly reverse: boolean
}

/** Values of one pattern whose index records a search merges. With more of them it reads all entries instead. */
const MERGED_MAX = 256

/** The search is correct in any order, and takes the fewest steps when the first attribute is the rarest. */
const RAREST_FIRST = ['subject', 'type', 'source'] as const

/** Steps grow, since one read of many leaves takes less time than many reads, and the first step may be enough. */
const STEP_LEAVES = { first: 16, max: 256 }

function* everyLeaf(from: number, to: number, reverse: boolean): Generator<SearchStep> {
  let covered: number | undefined
  let length = STEP_LEAVES.first
  for (let done = 0; done < to - from; done += length, length = Math.min(2 * length, STEP_LEAVES.max)) {
    const count = Math.min(length, to - from - done)
    const leaves = Array.from({ length: count }, (_, i) => (reverse ? to - 1 - done - i : from + done + i))
    yield { leaves, covered, byIndex: false }
    covered = leaves.at(-1)
  }
}
