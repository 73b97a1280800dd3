/** Checks the bucket against the catalog, and deletes the objects that the catalog no longer has. */
import { toHex } from '../../../src/bytes.ts'
import { OperationError } from '../../platform/operation-error.ts'
import type { Paced } from '../../platform/paced.ts'
import type { Archive } from '../blocks/archive/archive.ts'
import { obsoleteWrite, type SegmentRecord } from '../blocks/archive/catalog.ts'
import { leafHashesAt } from '../blocks/archive/segment.ts'
import {
  listSegments,
  parseSegmentPath,
  type SegmentName,
  segmentPath,
} from '../blocks/archive/segment-name.ts'
import { SegmentReader } from '../blocks/archive/segment-reader.ts'
import { unlessLost, upload, verifySegment } from '../blocks/archive/transfer.ts'
import type { AppliedChain } from '../chain/applied-chain.ts'

export class Upkeep {
  readonly #archive: Archive
  readonly #chain: Pick<AppliedChain, 'facts'>
  readonly #paced: Paced

  constructor(archive: Archive, chain: Pick<AppliedChain, 'facts'>, paced: Paced) {
    this.#archive = archive
    this.#chain = chain
    this.#paced = paced
  }

  /**
   * Lists the bucket, and notes the segments that it lacks. If it lacks none, marks the leftovers of crashes and of earlier
   * stores for deletion, because they would never be pruned. Returns the former addresses that are no longer needed.
   */
  async survey(): Promise<readonly string[]> {
    const archive = this.#archive
    const listed = new Map(
      (await listSegments(await archive.bucket())).map((name) => [segmentPath(name), name]),
    )
    for await (const { name } of archive.catalog.segments()) {
      if (!(await this.#paced(() => listed.delete(segmentPath(name))))) archive.lost.add(name.last)
    }
    if (archive.lost.size > 0) return []
    const { former, next } = archive.state
    const writes = [...listed.values()].flatMap((name) => (name.last < next ? obsoleteWrite(name, true) : []))
    if (former.length + writes.length > 0) await archive.commit({ former: [] }, writes)
    return former
  }

  /** Reads and verifies the next segment in turn. */
  async verifyNext(): Promise<void> {
    const archive = this.#archive
    const { verified, next } = archive.state
    if (next === 0) return
    const record = await archive.segmentAt(verified < next ? verified : 0)
    if (!(await this.#isIntact(record))) archive.lost.add(record.name.last)
    await archive.commit({ verified: record.name.last + 1 })
  }

  /** Returns whether a lost segment is in the bucket after all, or could be copied there from a former address. */
  async recover(last: number): Promise<boolean> {
    const archive = this.#archive
    const record = await archive.segmentAt(last)
    if (!(await this.#isIntact(record)) && !(await this.#copyFromFormer(record))) return false
    archive.lost.delete(last)
    return true
  }

  /**
   * Deletes an obsolete object with all its versions. Throws OperationError `file` if the bucket refuses that, or if the
   * object may be the only copy of its blocks.
   */
  async remove(path: string): Promise<void> {
    const archive = this.#archive
    const name = parseSegmentPath(path)!
    await archive.commit({}) // It fails while a write that seemed to fail may yet put the object in use.
    const isInUse = (await archive.catalog.find(name.last))?.name.hash === name.hash
    if (!isInUse) {
      await this.#refuseOtherBlocks(name)
      await (await archive.bucket()).purge(path)
    }
    await archive.commit({}, [obsoleteWrite(path, false)])
  }

  /** The only validator of a ledger forks it when it resumes from a backup. A block's hash covers all blocks before it. */
  async #refuseOtherBlocks(name: SegmentName): Promise<void> {
    const bucket = await this.#archive.bucket()
    const reader = await unlessLost(SegmentReader.open(bucket, name))
    if (!reader) return
    const hash = toHex(leafHashesAt(reader.blockAt(name.last)).at(-1)!)
    if (hash === (await this.#chain.facts(name.last))?.hash) return
    throw new OperationError(
      'file',
      `${bucket.name}/${segmentPath(name)} has blocks that this node's ledger lacks, as after the restore of an old backup. ` +
        'It may be their only copy. Move it out of the archive, or delete it.',
    )
  }

  async #isIntact({ name }: SegmentRecord): Promise<boolean> {
    return (await unlessLost(verifySegment(await this.#archive.bucket(), name, this.#paced))) !== undefined
  }

  async #copyFromFormer({ name, bytes: length }: SegmentRecord): Promise<boolean> {
    const archive = this.#archive
    for (const address of archive.state.former) {
      // The old bucket may be gone for good. The peers then provide the blocks.
      const read = async () => (await archive.bucket(address)).readRange(segmentPath(name), 0, length)
      const bytes = await read().catch(() => undefined)
      const copy = {
        name: address,
        readRange: async (_: string, from: number, to: number) => bytes?.subarray(from, to),
      }
      if (!bytes || !(await unlessLost(verifySegment(copy, name, this.#paced)))) continue
      await upload(await archive.bucket(), name, bytes, this.#paced)
      return true
    }
    return false
  }
}
