/**
 * The files of large blocks: `blocks/<shard>/<height>-<random>` in the directory of a store. A file never changes, and a
 * name is never used again. Each change here is on the disk when its promise resolves. Errors are those of the system.
 *
 * A crash can leave files that nothing points to. They are in the newest shard, because all files of one batch go
 * there, or the list LEAVING names them. So a start looks at about a thousand files, however large the store is.
 */
import { randomBytes } from 'node:crypto'
import { dirname, join } from 'node:path'
import { utf8 } from '../../../src/bytes.ts'
import { type Disk, type FileWriter, ifThere, writeSynced } from '../base/disk.ts'
import { BLOCKS_DIRECTORY } from '../records/keys.ts'

const LEAVING = 'LEAVING'
const SHARD = /^\d+$/
const FILE = /^\d+\/(\d+)-[0-9a-f]{16}$/

export interface BlockFileSizes {
  /** A smaller block stays a record, where it needs no sync of its own. */
  readonly fileBytesMin?: number
  readonly shardFiles?: number
}

export class BlockFiles {
  readonly bytesMin: number
  readonly #disk: Disk
  readonly #directory: string
  readonly #shardFiles: number
  #shard = 0
  /** The number of files that the newest shard has got. */
  #taken = 0

  /** Call `doubtful` before the first `newNames`. */
  constructor(disk: Disk, store: string, { fileBytesMin = 32_768, shardFiles = 1_024 }: BlockFileSizes = {}) {
    this.#disk = disk
    this.#directory = join(store, BLOCKS_DIRECTORY)
    this.bytesMin = fileBytesMin
    this.#shardFiles = shardFiles
  }

  /** The files that a crash or a failed write may have left over, each with the height of its block. */
  async doubtful(): Promise<{ name: string; height: number }[]> {
    const shards = (await this.#disk.list(this.#directory)) ?? []
    this.#shard = shards.reduce((max, name) => (SHARD.test(name) ? Math.max(max, Number(name)) : max), 0)
    const newest = (await this.#disk.list(join(this.#directory, `${this.#shard}`))) ?? []
    this.#taken = newest.length
    const leaving = Buffer.from((await this.read(LEAVING)) ?? []).toString()
    return [...newest.map((file) => `${this.#shard}/${file}`), ...leaving.split('\n')].flatMap((name) => {
      const height = FILE.exec(name)?.[1]
      return height === undefined ? [] : [{ name, height: Number(height) }]
    })
  }

  /** Names for the blocks of one batch. Creates their shard if it is new. */
  async newNames(heights: readonly number[]): Promise<string[]> {
    if (heights.length === 0) return []
    if (this.#taken >= this.#shardFiles) {
      this.#shard++
      this.#taken = 0
    }
    if (this.#taken === 0) await this.#makeShard(join(this.#directory, `${this.#shard}`))
    this.#taken += heights.length
    return heights.map((height) => `${this.#shard}/${height}-${randomBytes(8).toString('hex')}`)
  }

  async create(name: string, bytes: Uint8Array): Promise<void> {
    const [disk, path] = [this.#disk, join(this.#directory, name)]
    // Each step waits for a turn of a busy event loop. So the write syncs by itself, beside the sync of the directory.
    const open = () => disk.create(path, true)
    // Somebody may have deleted the shard.
    const file: FileWriter = (await ifThere(open())) ?? (await this.#makeShard(dirname(path)).then(open))
    await Promise.all([file.write(bytes).finally(() => file.close()), disk.syncDirectory(dirname(path))])
  }

  /** Undefined if there is no such file. */
  read(name: string): Promise<Uint8Array | undefined> {
    return this.#disk.read(join(this.#directory, name))
  }

  /** Undefined if there is no such file. The result is shorter if the file ends before `end`. */
  readPart(name: string, start: number, end: number): Promise<Uint8Array | undefined> {
    return this.#disk.readPart(join(this.#directory, name), start, end)
  }

  /** Call this before the batch that leaves these files over, and `remove` after it. */
  async noteLeaving(names: readonly string[]): Promise<void> {
    await this.#disk.makeDirectory(this.#directory)
    await writeSynced(this.#disk, join(this.#directory, LEAVING), [utf8(names.join('\n'))])
    await this.#disk.syncDirectory(this.#directory)
  }

  /** Removes the files, and then the list LEAVING. A list that a power failure brings back does no harm. */
  async remove(names: readonly string[]): Promise<void> {
    const disk = this.#disk
    const paths = names.map((name) => join(this.#directory, name))
    for (const path of paths) await disk.remove(path)
    for (const shard of new Set(paths.map(dirname))) {
      await ifThere(disk.syncDirectory(shard))
      // An empty directory keeps its size on most file systems. This fails for one that still has files.
      if (shard !== join(this.#directory, `${this.#shard}`)) await disk.removeDirectory(shard).catch(() => {})
    }
    await disk.remove(join(this.#directory, LEAVING))
  }

  async #makeShard(path: string): Promise<void> {
    await this.#disk.makeDirectory(path)
    await Promise.all(
      [this.#directory, dirname(this.#directory)].map((each) => this.#disk.syncDirectory(each)),
    )
  }
}
