/** The sources and types that the ledger has. */
import { equalBytes, fromU64, fromUtf8, u64, utf8 } from '../../../src/bytes.ts'
import { decodeEnvelope } from '../../../src/ledger/dsse.ts'
import { decodeEntry } from '../../../src/ledger/entry.ts'
import { matches } from '../../../src/ledger/pattern.ts'
import { SUBMITTED } from '../../../src/ledger/payload-types.ts'
import { corruption } from '../base/store-error.ts'
import { decodeOffsets } from '../index/index-record.ts'
import { INDEXED, indexKey, type ListedAttribute, valueKey, valuesFrom } from '../records/keys.ts'
import type { KvWrite } from '../records/kv.ts'
import type { AppliedChain } from './applied-chain.ts'
import type { Parts } from './parts.ts'

/** Values that one search reads: a hundredth of a second. */
export const VALUES_READ_MAX = 4_096
/** Costs in bytes read, by the time that they take: of finding the first record, and of each one. */
const SEEK_COST = 2_048
const VALUE_COST = 512

export interface FoundValues {
  /** The newest ones first. */
  readonly values: readonly string[]
  /** Whether there may be more. */
  readonly more: boolean
}

/** Says that a leaf, of the block that begins with leaf `firstIndex`, has a value. */
interface IndexRecord {
  readonly attribute: ListedAttribute
  readonly key: Uint8Array
  readonly firstIndex: number
  readonly leaf: number
}

export class ValueList {
  readonly #parts: Parts
  readonly #chain: Pick<AppliedChain, 'entry' | 'factsOfLeaf' | 'leaf' | 'tip'>

  constructor(parts: Parts, chain: Pick<AppliedChain, 'entry' | 'factsOfLeaf' | 'leaf' | 'tip'>) {
    this.#parts = parts
    this.#chain = chain
  }

  /**
   * Finds the values that match a pattern, and stops after `max`. It reads the values that have the same beginning, in
   * the order of their bytes, and at most VALUES_READ_MAX of them.
   * @param onRead is told the cost of each read, in bytes
   */
  async find(
    attribute: ListedAttribute,
    pattern: string,
    max: number,
    onRead: (bytes: number) => void,
  ): Promise<FoundValues> {
    const [start = ''] = pattern.split('*')
    const found: { readonly value: string; readonly newest: number }[] = []
    let [read, more] = [0, false]
    onRead(SEEK_COST)
    for await (const [key, record] of this.#parts.records.range(valuesFrom(attribute, start))) {
      more = read === VALUES_READ_MAX || found.length === max
      if (more) break
      read++
      onRead(VALUE_COST + key.length)
      const value = fromUtf8(key.subarray(2))
      if (matches(pattern, value)) found.push({ value, newest: fromU64(record) })
    }
    found.sort((a, b) => b.newest - a.newest)
    return { values: found.map(({ value }) => value), more }
  }

  /**
   * Lists the values of blocks that an earlier release applied, in one batch. It reads one entry for each value, or one
   * in all if the list is complete. Returns the number of values written.
   */
  async addMissing(): Promise<number> {
    if (await this.#isComplete()) return 0
    const runs = [...(await this.#newestRecords('source')), ...(await this.#newestRecords('type'))]
    // In the order of the chain, so that each block is read once.
    runs.sort((a, b) => a.firstIndex - b.firstIndex)
    const writes: KvWrite[] = []
    for (const { attribute, key, firstIndex, leaf } of runs) {
      const { claims } = await this.#chain.entry(leaf)
      const claim = claims.find((each) => equalBytes(indexKey(attribute, each[attribute], firstIndex), key))
      if (!claim) throw corruption('An index names an entry that does not have the value.', { leaf })
      writes.push({ key: valueKey(attribute, claim[attribute]), value: u64(firstIndex) })
    }
    await this.#parts.records.write(writes, true)
    return writes.length
  }

  /** The index of an attribute has a run of records for each value. Returns the last one of each run. */
  async #newestRecords(attribute: ListedAttribute): Promise<IndexRecord[]> {
    const from = utf8(INDEXED[attribute])
    const found: IndexRecord[] = []
    let to = Uint8Array.of(from[0]! + 1)
    for (let count = -1; count < found.length; ) {
      count = found.length
      for await (const [key, record] of this.#parts.index.stored.range({
        from,
        to,
        reverse: true,
        limit: 1,
      })) {
        const firstIndex = fromU64(key, key.length - 8)
        found.push({ attribute, key, firstIndex, leaf: firstIndex + decodeOffsets(record)[0]! })
        to = key.slice(0, -8)
      }
    }
    return found
  }

  /** The newest event shows it: its block was applied with a list, or without. */
  async #isComplete(): Promise<boolean> {
    for (let index = this.#chain.tip.size - 1; index >= 0; index--) {
      const leaf = (await this.#chain.leaf(index))!
      if (leaf.length === 0) continue // it was pruned, and the indexes do not have it
      if (!SUBMITTED.includes(decodeEnvelope(leaf).payloadType)) continue
      const { source } = decodeEntry(leaf).claims[0]!
      const [newest, facts] = await Promise.all([
        this.#parts.records.get(valueKey('source', source)),
        this.#chain.factsOfLeaf(index),
      ])
      return newest !== undefined && fromU64(newest) === facts!.firstIndex
    }
    return true
  }
}
