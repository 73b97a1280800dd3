/**
 * Removes the content of entries from applied blocks. What proves them stays: leaf hashes, tiles, seals and certificates,
 * and the names of their events, by which the ledger still finds a repeated event.
 */
import { fromU64, u64, utf8 } from '../../../src/bytes.ts'
import { sha256 } from '../../../src/crypto/hash.ts'
import { decodeBlock } from '../../../src/ledger/block.ts'
import { type Entry, entryAt, prunedEntry } from '../../../src/ledger/entry.ts'
import { encodeLeaves, type Hole } from '../../../src/ledger/hole.ts'
import { SUBMITTED } from '../../../src/ledger/payload-types.ts'
import { INDEX_MAX } from '../../../src/limits.ts'
import { toBinary } from '../base/coding.ts'
import type { Archive } from '../blocks/archive/archive.ts'
import { attributeWrites } from '../index/derived.ts'
import { LISTED, type ListedAttribute, OUTBOX, PENDING, valueKey, valuesFrom } from '../records/keys.ts'
import type { KvWrite } from '../records/kv.ts'
import type { AppliedChain } from './applied-chain.ts'
import type { Parts } from './parts.ts'

/** Entries that are decoded in one turn of the event loop. Each takes about 0.1 ms. */
const READ_AT_ONCE = 8

export interface Pruned {
  readonly entries: number
  /** By which the block has become smaller. */
  readonly bytes: number
}

export interface PruneTask {
  readonly height: number
  /** Whether the content of an entry goes. It is not asked about the ledger's own records, which always stay, nor about a
   * signature leaf, which goes with the last event of its group. */
  readonly isDue: (entry: Entry) => boolean
  readonly why: Pick<Hole, 'prunedAt' | 'decision'>
  /** Lets other work go on. */
  readonly pause: () => Promise<void>
}

type Chain = Pick<AppliedChain, 'blockBytes' | 'notePruned' | 'rewriting' | 'rewritten'>

export class Pruning {
  readonly #parts: Parts
  readonly #chain: Chain
  readonly #archive: Pick<Archive, 'roomFor'> | undefined

  constructor(parts: Parts, chain: Chain, archive?: Pick<Archive, 'roomFor'>) {
    this.#archive = archive
    this.#parts = parts
    this.#chain = chain
  }

  /** Prunes an applied block, in one atomic batch that is on disk when the promise resolves. */
  async prune(task: PruneTask): Promise<Pruned> {
    await this.#archive?.roomFor(task.height)
    return this.#chain.rewriting(() => this.#prune(task))
  }

  async #prune({ height, isDue, why, pause }: PruneTask): Promise<Pruned> {
    const block = decodeBlock((await this.#chain.blockBytes(height))!, true)
    const { firstIndex } = block.seal
    const before: Entry[] = []
    const after: Entry[] = []
    const holes = new Map(block.holes)
    let entries = 0
    for (let place = 0; place < block.seal.count; place++) {
      if (place > 0 && place % READ_AT_ONCE === 0) await pause()
      const entry = entryAt(block, place)
      before.push(entry)
      const isPruned = entry.group
        ? after.slice(-entry.group.size).every(({ hole }) => hole)
        : SUBMITTED.includes(entry.envelope.payloadType) && isDue(entry)
      if (isPruned) {
        if (!entry.group) entries++
        holes.set(place, {
          ...why,
          hash: entry.hash,
          names: entry.names.map((name) => sha256(utf8(name))),
        })
      }
      const hole = holes.get(place)
      after.push(hole ? prunedEntry(hole) : entry)
    }
    if (entries === 0) return { entries, bytes: 0 }
    const leaves = block.leaves.map((leaf, place) => (holes.has(place) ? leaf.subarray(0, 0) : leaf))
    const value = encodeLeaves({ leaves, holes })
    const gone = valuesGone(before, after)
    const records = await this.#listChanges(gone, firstIndex)
    const index = indexChanges(before, after, firstIndex)
    const pruned = this.#chain.notePruned(firstIndex + block.leaves.length)
    const batch = { blocks: [{ height, bytes: value }], records, index, pruned }
    await this.#parts.write(batch, true).finally(() => this.#chain.rewritten(height))
    // A new block may have brought a value back meanwhile.
    const late = await this.#listChanges(gone, firstIndex)
    if (late.length > 0) await this.#parts.records.write(late, true)
    return { entries, bytes: block.bytes.length - value.length }
  }

  /** Removes the pruned content from the files, with the copies that were once pending, in the outbox or in the list of values. */
  async compact(from: number, to: number): Promise<void> {
    await this.#parts.blocks.compact(from, to)
    await this.#parts.records.compact?.({ from: OUTBOX.from, to: PENDING.to })
    await this.#parts.records.compact?.({ from: valueKey('source', ''), to: valuesFrom('type', '').to })
  }

  /** The list of values names the newest block of each, and here the newest one but the block that is pruned. */
  async #listChanges(values: readonly ListedValue[], firstIndex: number): Promise<KvWrite[]> {
    const changes: KvWrite[] = []
    for (const [attribute, value] of values) {
      const key = valueKey(attribute, value)
      const [listed, newest] = [
        await this.#parts.records.get(key),
        await this.#newestBut(firstIndex, attribute, value),
      ]
      if ((listed && fromU64(listed)) === newest) continue
      changes.push(newest === undefined ? { key } : { key, value: u64(newest) })
    }
    return changes
  }

  async #newestBut(firstIndex: number, ...[attribute, value]: ListedValue): Promise<number | undefined> {
    const range = { from: 0, to: INDEX_MAX, reverse: true, limit: 2 }
    for await (const [key] of this.#parts.index.blocksWith(attribute, value, range)) {
      const found = fromU64(key, key.length - 8)
      if (found !== firstIndex) return found
    }
    return undefined
  }
}

type ListedValue = readonly [ListedAttribute, string]

/** Sources and types that no entry of the block has any more. */
function valuesGone(before: readonly Entry[], after: readonly Entry[]): ListedValue[] {
  return LISTED.flatMap((attribute) => {
    const valuesOf = (entries: readonly Entry[]) =>
      new Set(entries.flatMap(({ claims }) => claims.map((claim) => claim[attribute])))
    const left = valuesOf(after)
    return [...valuesOf(before)].flatMap((value) => (left.has(value) ? [] : [[attribute, value] as const]))
  })
}

/** The indexes find only entries that have their content. */
function indexChanges(before: readonly Entry[], after: readonly Entry[], firstIndex: number): KvWrite[] {
  const left = new Map(attributeWrites(after, firstIndex).index.map((write) => [toBinary(write.key), write]))
  return attributeWrites(before, firstIndex).index.map(({ key }) => left.get(toBinary(key)) ?? { key })
}
