/**
 * The files of large blocks: `blocks/<shard>/<height>-<random>` in the directory of a store. A file never changes, and a
 * name is never used again. Each change here is on the disk when its promise resolves. Errors are those of the system.
 *
 * A crash can leave files that nothing points to. They are in the newest shard, because all files of one batch go
 * there, or the list LEAVING names them. So a start looks at about a thousand files, however large the store is.
 */

import { randomBytes } from 'node:crypto'
import { closeSync, openSync, readSync } from 'node:fs'
import { open, readdir, readFile, rm, rmdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { utf8 } from '../../../src/bytes.ts'
import { makeFolder, syncFolder, writeDurably } from '../../platform/durable-file.ts'
import { systemCode } from '../../platform/system-code.ts'
import { quickReads } from '../base/quick-reads.ts'
import { BLOCKS_DIRECTORY } from '../records/keys.ts'

const LEAVING = 'LEAVING'
const SHARD_FILES = 1_024
const SHARD = /^\d+$/
const FILE = /^\d+\/(\d+)-[0-9a-f]{16}$/

export class BlockFiles {
  readonly #directory: string
  readonly #shardFiles: number
  #shard = 0
  /** The number of files that the newest shard has got. */
  #taken = 0

  /** Call `doubtful` before the first `newNames`. */
  constructor(store: string, shardFiles = SHARD_FILES) {
    this.#directory = join(store, BLOCKS_DIRECTORY)
    this.#shardFiles = shardFiles
  }

  /** The files that a crash or a failed write may have left over, each with the height of its block. */
  async doubtful(): Promise<{ name: string; height: number }[]> {
    const shards = (await ifThere(readdir(this.#directory))) ?? []
    this.#shard = shards.reduce((max, name) => (SHARD.test(name) ? Math.max(max, Number(name)) : max), 0)
    const newest = (await ifThere(readdir(join(this.#directory, `${this.#shard}`)))) ?? []
    this.#taken = newest.length
    const leaving = (await ifThere(readFile(join(this.#directory, LEAVING), 'utf8'))) ?? ''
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
    const path = join(this.#directory, name)
    // Each step waits for a turn of a busy event loop. So the write syncs by itself ('s'), beside the sync of the directory.
    const file = await open(path, 'as').catch(async (error: unknown) => {
      // Somebody may have deleted the shard.
      if (systemCode(error) !== 'ENOENT') throw error
      await this.#makeShard(dirname(path))
      return open(path, 'as')
    })
    const write = async () => {
      for (let at = 0; at < bytes.length; ) at += (await file.write(bytes, at)).bytesWritten
      // There, such a write does not empty the cache of the drive.
      if (process.platform === 'darwin') await file.sync()
    }
    await Promise.all([write().finally(() => file.close()), syncFolder(dirname(path))])
  }

  /** Undefined if there is no such file. */
  async read(name: string): Promise<Uint8Array | undefined> {
    const bytes = await ifThere(readFile(join(this.#directory, name)))
    return bytes && new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length)
  }

  /** Undefined if there is no such file. The result is shorter if the file ends before `end`. */
  async readPart(name: string, start: number, end: number): Promise<Uint8Array | undefined> {
    const path = join(this.#directory, name)
    const bytes = new Uint8Array(end - start)
    const read = async () =>
      quickReads.read(
        () => fillNow(bytes, path, start),
        () => fill(bytes, path, start),
      )
    const length = await ifThere(read())
    return length === undefined ? undefined : bytes.subarray(0, length)
  }

  /** Call this before the batch that leaves these files over, and `remove` after it. */
  async noteLeaving(names: readonly string[]): Promise<void> {
    await makeFolder(this.#directory, 0o755)
    await writeDurably(join(this.#directory, LEAVING), utf8(names.join('\n')))
    await syncFolder(this.#directory)
  }

  /** Removes the files, and then the list LEAVING. A list that a power failure brings back does no harm. */
  async remove(names: readonly string[]): Promise<void> {
    const paths = names.map((name) => join(this.#directory, name))
    for (const path of paths) await rm(path, { force: true })
    for (const shard of new Set(paths.map(dirname))) {
      await ifThere(syncFolder(shard))
      // An empty directory keeps its size on most file systems. This fails for one that still has files.
      if (shard !== join(this.#directory, `${this.#shard}`)) await rmdir(shard).catch(() => {})
    }
    await rm(join(this.#directory, LEAVING), { force: true })
  }

  async #makeShard(path: string): Promise<void> {
    await makeFolder(path, 0o755)
    await Promise.all([syncFolder(this.#directory), syncFolder(dirname(this.#directory))])
  }
}

/** Fills `bytes` from the file, from `start` on. Returns how many there were. */
async function fill(bytes: Uint8Array, path: string, start: number): Promise<number> {
  const file = await open(path, 'r')
  try {
    return (await file.read(bytes, 0, bytes.length, start)).bytesRead
  } finally {
    await file.close()
  }
}

/** Like `fill`, on the calling thread. */
function fillNow(bytes: Uint8Array, path: string, start: number): number {
  const file = openSync(path, 'r')
  try {
    return readSync(file, bytes, 0, bytes.length, start)
  } finally {
    closeSync(file)
  }
}

function ifThere<T>(work: Promise<T>): Promise<T | undefined> {
  return work.catch((error: unknown) => (systemCode(error) === 'ENOENT' ? undefined : Promise.reject(error)))
}
