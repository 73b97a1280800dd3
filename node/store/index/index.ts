/**
 * The large indexes: of leaves, of events, and of sources, types and subjects. Their keys are hashes, so LevelDB would rewrite
 * them again and again, and mix them with the node's promises in its tables. Since layout 6 they have files of their own.
 */
import { fromU64 } from '../../../src/bytes.ts'
import { toBinary } from '../base/coding.ts'
import { type CheckedReads, sealValue } from '../records/checked-kv.ts'
import { eventHashKey, eventKey, type IndexedAttribute, indexKey, leafKey } from '../records/keys.ts'
import type { KvRange, KvWrite } from '../records/kv.ts'
import type { LiveIndex } from './live-index.ts'
import type { Staged } from './ports.ts'

export class Index {
  /** The index records by their keys, for checks that derive them again. */
  readonly stored: CheckedReads
  /** Undefined if the layout has the index among the records, or the store is only being checked. */
  readonly files: LiveIndex | undefined

  constructor(stored: CheckedReads, files?: LiveIndex) {
    this.stored = stored
    this.files = files
  }

  /** The index of each leaf, by leaf hash; undefined where the chain has no such leaf. */
  async leaves(hashes: readonly Uint8Array[]): Promise<(number | undefined)[]> {
    return (await this.stored.getMany(hashes.map(leafKey))).map((bytes) => bytes && fromU64(bytes))
  }

  /** The index of the entry with each event, by the hash of the event's name. */
  async events(hashes: readonly Uint8Array[]): Promise<(number | undefined)[]> {
    return (await this.stored.getMany(hashes.map(eventHashKey))).map((bytes) => bytes && fromU64(bytes))
  }

  /** The leaf with this hash, or else the first one found with one of these events. */
  async first(
    hash: Uint8Array,
    names: readonly string[],
  ): Promise<{ index: number; isSame: boolean } | undefined> {
    const found = await this.stored.findFirst([leafKey(hash), ...names.map(eventKey)])
    return found && { index: fromU64(found[1]), isSame: found[0] === 0 }
  }

  /** One record for each block that has the value, and whose first leaf is in [from, to). */
  blocksWith(
    attribute: IndexedAttribute,
    value: string,
    { from, to, ...order }: { from: number; to: number } & Pick<KvRange, 'reverse' | 'limit'>,
  ): AsyncIterable<readonly [Uint8Array, Uint8Array]> {
    const keyAt = (firstIndex: number) => indexKey(attribute, value, firstIndex)
    return this.stored.range({ from: keyAt(from), to: keyAt(to), ...order })
  }

  /** @param applied the height of the last block, if these are the records of newly applied blocks. Otherwise they amend. */
  stage(writes: readonly KvWrite[], applied: number | undefined): Staged {
    const { files } = this
    if (!files || (writes.length === 0 && applied === undefined)) return { records: writes, adopt() {} }
    const changes = writes.map(({ key, value }) => ({
      key: toBinary(key),
      value: value && toBinary(sealValue(key, value)),
    }))
    if (applied === undefined) return files.amendments.stage(changes)
    return { records: [], adopt: () => files.add(applied, changes) }
  }
}
