/**
 * Compares the records that follow from the blocks with those of a store: facts, indexes, tiles. It derives the records
 * of each block again. At the end it counts: a surplus record belongs to no block.
 */
import { equalBytes, fromU64, toHex, utf8 } from '../../../src/bytes.ts'
import { HASH_BYTES } from '../../../src/limits.ts'
import { TILE_WIDTH } from '../../../src/merkle/tiles.ts'
import type { Parts } from '../chain/parts.ts'
import { type BlockFacts, encodeFacts } from '../records/block-facts.ts'
import { factsKey, LOOKUP_BYTES } from '../records/keys.ts'
import type { KvWrite } from '../records/kv.ts'
import { type Sifted, siftMany } from '../records/sift.ts'
import { TreeStore } from '../records/tree-store.ts'
import { type Inspected, leafHashesIn, recordsIn } from '../verify/block-inspector.ts'
import type { Findings } from './finding.ts'

/** Names of the records, by the first byte of their keys. */
const NAMES: Readonly<Record<string, string>> = {
  A: 'changes of membership',
  E: 'index of events',
  H: 'facts of blocks',
  I: 'index of first leaves',
  J: 'index of subjects',
  L: 'index of leaves',
  S: 'index of sources',
  T: 'tiles of the tree',
  V: 'list of sources and types',
  Y: 'index of types',
}

export class DerivedCheck {
  readonly #parts: Parts
  readonly #findings: Findings
  readonly #tree: TreeStore
  /** Tiles at the right edge so far, by key in hex. */
  readonly #edge = new Map<string, KvWrite>()
  /** Number of expected records that are there, by first byte. */
  readonly #present = new Map<string, number>()
  /** Events, sources and types whose record names a later place that also has them: key in hex and leaf index. */
  readonly #later = new Set<string>()
  /** Number of records in the store, by first byte; undefined if LevelDB cannot read them all. */
  readonly #found: Promise<ReadonlyMap<string, number | undefined>>
  /** False if a file of the large indexes has been reported. Their records are not checked then. */
  readonly #hasIndex: boolean
  #unread = false
  /** Number of blocks with a source or type that the list lacks, or knows only from before. */
  #unlisted = 0

  constructor(parts: Parts, findings: Findings) {
    this.#parts = parts
    this.#findings = findings
    this.#tree = new TreeStore(parts.records)
    this.#hasIndex = findings.count('index') === 0
    // Runs while other threads inspect the blocks, because this thread has little else to do.
    this.#found = countRecords(parts)
  }

  /** Checks the records of the next block. Returns its facts. */
  async block(inspected: Inspected): Promise<BlockFacts> {
    const { place, firstIndex, statements } = inspected
    const facts = { ...place, firstIndex, root: await this.#grow(leafHashesIn(inspected)) }
    const own = { key: factsKey(facts.height), value: encodeFacts(facts) }
    const { records, index } = recordsIn(inspected)
    await this.#compare([own, ...records], `block ${facts.height}`, this.#hasIndex ? index : [], statements)
    return facts
  }

  /** Adds the leaf hashes of a block that cannot be read to the tree. Returns the root after it. */
  async unread(leafHashes: readonly Uint8Array[]): Promise<Uint8Array> {
    this.#unread = true
    return this.#grow(leafHashes)
  }

  /** Call it after the last block: checks the edge of the tree, and looks for surplus records. */
  async finish(): Promise<void> {
    await this.#compare([...this.#edge.values()], 'the edge of the tree')
    // An unread block may have what its records say.
    for (const name of this.#unread ? [] : this.#later) {
      const [key, index] = name.split(' ')
      const where = NAMES[String.fromCharCode(Number.parseInt(key!.slice(0, 2), 16))]!
      this.#findings.add('derived', where, `names leaf ${index}, which does not have it`, true)
    }
    const counts = await this.#found
    // A store of an earlier release has no list at all. Its node writes one when it starts.
    if (this.#unlisted > 0 && counts.get('V') !== 0) {
      const what = `lacks some of ${this.#unlisted} blocks. If an earlier release wrote them, the node adds them when it starts`
      this.#findings.add('derived', NAMES.V!, what)
    }
    for (const [byte, name] of Object.entries(NAMES)) {
      // The number of records of an unread block is not known.
      if (this.#unread && byte !== 'T') continue
      if (!this.#hasIndex && LOOKUP_BYTES.includes(byte)) continue
      const found = counts.get(byte)
      if (found === undefined) {
        this.#findings.add('derived', name, 'cannot be read to its end')
        continue
      }
      const excess = found - (this.#present.get(byte) ?? 0)
      if (excess > 0) this.#findings.add('derived', name, `holds ${excess} that no block accounts for`, true)
    }
  }

  async #grow(leafHashes: readonly Uint8Array[]): Promise<Uint8Array> {
    const size = this.#tree.size + leafHashes.length
    const { writes, roots, adopt } = this.#tree.append(leafHashes, [size])
    adopt()
    const full: KvWrite[] = []
    for (const write of writes) {
      const name = toHex(write.key)
      if (write.value!.length === TILE_WIDTH * HASH_BYTES) {
        this.#edge.delete(name)
        full.push(write)
      } else this.#edge.set(name, write)
    }
    await this.#compare(full, `the tree of ${size} leaves`)
    return roots[0]!
  }

  /** @param statements how many records of events may be absent, because earlier releases wrote none for statements */
  async #compare(records: KvWrite[], at: string, index: KvWrite[] = [], statements = 0): Promise<void> {
    let mayLack = statements
    let isListed = true
    const keysOf = (writes: readonly KvWrite[]) => writes.map(({ key }) => key)
    const found = [
      ...(await siftMany(this.#parts.records, keysOf(records))),
      ...(await siftMany(this.#parts.index.stored, keysOf(index))),
    ]
    for (const [i, { key, value }] of [...records, ...index].entries()) {
      const byte = String.fromCharCode(key[0]!)
      const stored = found[i]!
      const where = `${NAMES[byte]}, ${at}`
      if (byte === 'V' && isBefore(stored, value!)) {
        isListed = false
        continue
      }
      // If two entries carry an event, its record counts for the later one. So does that of a source or type.
      const moved =
        (byte === 'E' || byte === 'V') && stored.is === 'there' && this.#namesLater(key, stored.value, value!)
      if (stored.is !== 'missing' && !moved) this.#present.set(byte, (this.#present.get(byte) ?? 0) + 1)
      if (stored.is === 'missing' && byte === 'E' && mayLack > 0) {
        mayLack--
        const what = 'lacks a statement, because an earlier release wrote it: the node adds it when it starts'
        this.#findings.add('earlier', where, what)
      } else if (stored.is === 'missing') this.#findings.add('derived', where, 'lacks a record', true)
      else if (stored.is === 'corrupt') this.#findings.add('derived', where, 'has a corrupt record')
      else if (!moved && !equalBytes(stored.value, value!)) {
        this.#findings.add('derived', where, 'has a record that contradicts the block', true)
      }
    }
    if (!isListed) this.#unlisted++
  }

  #namesLater(key: Uint8Array, stored: Uint8Array, own: Uint8Array): boolean {
    if (stored.length !== own.length) return false
    const [index, ownIndex] = [fromU64(stored), fromU64(own)]
    this.#later.delete(`${toHex(key)} ${ownIndex}`)
    if (index <= ownIndex) return false
    this.#later.add(`${toHex(key)} ${index}`)
    return true
  }
}

/** Whether a record is missing, or names an earlier place than the block. */
function isBefore(stored: Sifted, own: Uint8Array): boolean {
  if (stored.is !== 'there') return stored.is === 'missing'
  return stored.value.length === own.length && fromU64(stored.value) < fromU64(own)
}

async function countRecords(parts: Parts): Promise<ReadonlyMap<string, number | undefined>> {
  const counts = new Map<string, number | undefined>()
  for (const byte of Object.keys(NAMES)) {
    const [from, to] = [utf8(byte), Uint8Array.of(byte.charCodeAt(0) + 1)]
    const part = LOOKUP_BYTES.includes(byte) ? parts.index.stored : parts.records
    let found = 0
    try {
      for await (const _ of part.keys({ from, to })) found++
      counts.set(byte, found)
    } catch {
      counts.set(byte, undefined)
    }
  }
  return counts
}
