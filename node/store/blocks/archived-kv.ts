/**
 * A Kv that reads a block from the archive if the Kv below no longer has it. It is below the checksums (checked-kv.ts).
 * `range`, `findFirst` and `hasMany` see only local blocks.
 */
import { fromU64 } from '../../../src/bytes.ts'
import { sealValue } from '../records/checked-kv.ts'
import { isBlockKey } from '../records/keys.ts'
import type { BlockPiece, Kv, KvRange, KvWrite } from '../records/kv.ts'
import { Archive, type ArchiveOptions } from './archive/archive.ts'
import type { FiledKv } from './filed-kv.ts'

export class ArchivedKv implements Kv {
  readonly archive: Archive
  readonly #below: FiledKv

  /** Call `archive.reload` before the first read. */
  constructor(below: FiledKv, options: ArchiveOptions) {
    this.#below = below
    this.archive = new Archive(below, options)
  }

  async get(key: Uint8Array): Promise<Uint8Array | undefined> {
    return (await this.#below.get(key)) ?? this.#archived(key)
  }

  async getMany(keys: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]> {
    const values = await this.#below.getMany(keys)
    for (const [i, key] of keys.entries()) if (isBlockKey(key)) values[i] ??= await this.#archived(key)
    return values
  }

  async getPiece(key: Uint8Array, place: number): Promise<BlockPiece | Uint8Array | undefined> {
    const found = await this.#below.getPiece(key, place)
    return found ?? (this.#isArchived(key) ? this.archive.piece(fromU64(key, 1), place) : undefined)
  }

  write(batch: readonly KvWrite[], sync: boolean): Promise<void> {
    const { archive } = this
    if (archive.state.address === '') return this.#below.write(batch, sync)
    const heights = batch.flatMap(({ key }) => (isBlockKey(key) ? fromU64(key, 1) : []))
    const noted = archive.noteWrites(heights)
    // Other writes keep their order, and wait for nothing.
    if (heights.every((height) => height >= archive.state.next)) return this.#below.write(batch, sync)
    return noted.then((marks) => {
      const sealed = marks.map(({ key, value }) => ({ key, value: sealValue(key, value!) }))
      return this.#below.write([...batch, ...sealed], sync)
    })
  }

  async reopen(): Promise<void> {
    await this.#below.reopen()
    await this.archive.reload()
  }

  close(): Promise<void> {
    this.archive.close()
    return this.#below.close()
  }

  pieceSizes(key: Uint8Array): Promise<number[] | undefined> {
    return this.#below.pieceSizes(key)
  }

  findFirst(keys: readonly Uint8Array[]): Promise<readonly [number, Uint8Array] | undefined> {
    return this.#below.findFirst(keys)
  }

  hasMany(keys: readonly Uint8Array[]): Promise<boolean[]> {
    return this.#below.hasMany(keys)
  }

  range(range: KvRange): AsyncIterable<readonly [Uint8Array, Uint8Array]> {
    return this.#below.range(range)
  }

  compact(range: Pick<KvRange, 'from' | 'to'>): Promise<void> {
    return this.#below.compact(range)
  }

  verifyFiles(): AsyncIterable<number> {
    return this.#below.verifyFiles()
  }

  free(): Promise<number> {
    return this.#below.free()
  }

  #isArchived(key: Uint8Array): boolean {
    return isBlockKey(key) && fromU64(key, 1) < this.archive.state.next
  }

  async #archived(key: Uint8Array): Promise<Uint8Array | undefined> {
    return this.#isArchived(key) ? sealValue(key, await this.archive.block(fromU64(key, 1))) : undefined
  }
}
