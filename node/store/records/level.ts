/**
 * The Kv on a real disk. LevelDB writes and compacts it, through classic-level, which no other file imports. Reads do not
 * pass through LevelDB, because it verifies no checksum of a table: see leveldb/ and docs/internals/storage.md.
 */
import { randomInt } from 'node:crypto'
import { ClassicLevel } from 'classic-level'
import { concat, utf8 } from '../../../src/bytes.ts'
import { errorMessage } from '../../../src/errors.ts'
import { SerialQueue } from '../../platform/serial-queue.ts'
import { systemCode } from '../../platform/system-code.ts'
import { toBinary } from '../base/coding.ts'
import { CorruptFile } from '../base/corrupt-file.ts'
import { freeBytes } from '../base/disk.ts'
import { corruption, ioError, isDiskFull, StoreError } from '../base/store-error.ts'
import type { Kv, KvWrite } from './kv.ts'
import {
  type FileProblem,
  forgetStopped,
  hasStore,
  inspectFiles,
  noteDamaged,
  noteStopped,
  type TableChoice,
} from './level-files.ts'
import { readsOf } from './level-reads.ts'
import { salvage } from './level-salvage.ts'
import { TABLE_BYTES_MAX } from './leveldb/compaction-inputs.ts'
import { LiveLayers } from './leveldb/live-layers.ts'
import { WriteOrder } from './leveldb/write-order.ts'

export interface LevelOptions {
  /** Whether to create a missing store, which is the default. Otherwise a missing one is `store-missing`. */
  readonly create?: boolean
  /** For fsck: takes the problems with the files. A store with corrupt files then opens, too, but only for reading. */
  readonly onProblems?: (problems: readonly FileProblem[]) => void
  /** If set, the tables get parity, and a corrupt table or manifest is repaired where possible. Is told the file's name. */
  readonly onRepaired?: ((file: string) => void) | undefined
  /** The size of the writes after which LevelDB writes a table. With a smaller one it compacts more often. */
  readonly bufferBytes?: number
  /** Set if the caller has just opened and closed this store, so that its tables need not be verified again. */
  readonly wasOpen?: boolean
}

type Level = ClassicLevel<Uint8Array, Uint8Array>

const BUFFER_BYTES = 8 * 1024 * 1024
/** With this many buffers of writes in memory, further writes wait for a flush. */
const BUFFERS_MAX = 4
/** LevelDB ignores a request to flush if it is queued between writes. */
const FLUSH_ATTEMPTS = 8
/** Interval for adopting the tables that LevelDB has compacted in the background. */
const UPDATE_MS = 1_000
/** No store has a key that ends with this. */
const UNUSED_SUFFIX = utf8('\0\0end of a range to compact')
const NO_KEY = new Uint8Array(0)

/**
 * Opens the store in `directory`. Throws StoreError: `store-locked` if another process has it open, and `store-damaged` if
 * one of its files is missing or corrupt.
 */
export async function openLevel(directory: string, options: LevelOptions = {}): Promise<Kv> {
  const { create = true, onProblems, onRepaired, bufferBytes = staggeredBufferBytes(), wasOpen } = options
  const found = await hasStore(directory)
  if (!found && !create) throw new StoreError('store-missing', `There is no store in ${directory}.`)
  try {
    if (found) {
      const problems = await inspectLevel(
        directory,
        onProblems ? 'all' : wasOpen ? 'none' : 'exposed',
        onRepaired,
      )
      onProblems?.(problems)
      if (onProblems && problems.some(forbidsWrites)) return salvage(directory)
      refuseCorrupt(directory, problems)
      await forgetStopped(directory)
    }
    return await openVerified(directory, bufferBytes, onRepaired)
  } catch (error) {
    throw openError(directory, error)
  }
}

/** All nodes write the same bytes. With equal buffers they would flush together, and a quorum would be slow at once. */
function staggeredBufferBytes(): number {
  return randomInt(0.75 * BUFFER_BYTES, BUFFER_BYTES)
}

/** The problems with the files of the store in `directory`. Throws StoreError, such as `store-locked`. */
export async function inspectLevel(
  directory: string,
  tables: TableChoice = 'all',
  onRepaired?: LevelOptions['onRepaired'],
): Promise<FileProblem[]> {
  // LevelDB takes its lock first, and with these options fails before it reads a file.
  const probe = new ClassicLevel(directory, { createIfMissing: false, errorIfExists: true })
  await probe.open().catch((error: unknown) => {
    if (systemCode(causeOf(error)) === 'LEVEL_LOCKED') throw openError(directory, error)
  })
  return inspectFiles(directory, tables, onRepaired).catch((error: unknown) =>
    Promise.reject(openError(directory, error)),
  )
}

function forbidsWrites({ kind }: FileProblem): boolean {
  return kind !== 'note' && kind !== 'list'
}

function refuseCorrupt(directory: string, problems: readonly FileProblem[]): void {
  const problem = problems.find(forbidsWrites)
  if (problem) throw new CorruptFile(directory, problem.file, problem.what)
}

async function openVerified(
  directory: string,
  bufferBytes: number,
  onRepaired: LevelOptions['onRepaired'],
): Promise<Kv> {
  const level: Level = new ClassicLevel(directory, {
    keyEncoding: 'view',
    valueEncoding: 'view',
    // Signatures do not compress, and the gain on their base64 form is not worth the time.
    compression: false,
    // LevelDB should flush when `flush` asks for it, after the tables that it may compact have been verified.
    writeBufferSize: BUFFERS_MAX * bufferBytes,
    maxFileSize: TABLE_BYTES_MAX,
  })
  const open = async () => {
    await level.open()
    const opened = new LiveLayers(directory, {
      onCopied: (error) => noteDamaged(directory, error),
      onRepaired,
    })
    await opened.update().catch(async (error: unknown) => {
      await level.close()
      throw error
    })
    return opened
  }
  let live = await open()
  /** The error of a failed write, until the store is reopened. */
  let failed: StoreError | undefined
  /** Set once a file is known to be corrupt. Writes fail then, because they would lead LevelDB to compact that file. */
  let corrupt: StoreError | undefined
  let closing: Promise<void> | undefined
  let isClosed = false
  /** LevelDB replaces its manifest then. */
  let isReopening = false
  /** Writes wait while the store is being reopened. */
  let ready: Promise<void> = Promise.resolve()
  const order = new WriteOrder()
  /** Flushes, reopening and closing. */
  const upkeep = new SerialQueue()
  const noted = (error: unknown): StoreError => {
    if (error instanceof CorruptFile) corrupt ??= ioError(error)
    return ioError(error)
  }
  const inTurn = (job: () => Promise<void>) =>
    upkeep.run(job).catch((error: unknown) => Promise.reject(noted(error)))
  // Corruption shows at the next write. Any other failure shows there, too, or has passed by the next attempt.
  const timer = setInterval(() => {
    if (!corrupt && !isReopening) live.update().catch(noted)
  }, UPDATE_MS).unref()

  const compactRange = (from: Uint8Array, to: Uint8Array) => {
    const asked = live
    asked.requested++
    return level.compactRange(from, to).finally(() => asked.requested--)
  }

  const flush = async (range?: readonly [Uint8Array, Uint8Array]) => {
    if (corrupt) throw corrupt
    await live.verifyBeforeFlush(range && { smallest: toBinary(range[0]), largest: toBinary(range[1]) })
    live.freeze()
    for (let attempt = 0; attempt < FLUSH_ATTEMPTS && live.awaitsFlush; attempt++) {
      await compactRange(NO_KEY, NO_KEY)
      await live.update()
    }
  }

  /** Before LevelDB closes: afterwards, the log is the only copy of the newest writes. */
  const saveLog = async () => {
    if (!corrupt && !failed && (await live.hasLostLog())) await flush()
  }

  const write = async (batch: readonly KvWrite[], sync: boolean) => {
    const rows = new Map(batch.map(({ key, value }) => [toBinary(key), value && toBinary(value)]))
    await order.run(rows, async () => {
      // A failed write may leave half a record in LevelDB's log. LevelDB would write the next records after it, and
      // could lose them when it reads the log again. So every write fails until the store is reopened.
      if (corrupt || failed) throw corrupt ?? failed
      try {
        await writeBatch(level, batch, sync)
      } catch (error) {
        failed = ioError(error)
        throw failed
      }
      live.add(rows)
    })
  }

  return {
    ...readsOf((read) => {
      if (isClosed) throw new StoreError('store-failed', `The store in ${directory} is closed.`)
      try {
        return read(live.layers)
      } catch (error) {
        throw noted(error)
      }
    }),
    async write(batch, sync) {
      if (live.unflushedBytes >= BUFFERS_MAX * bufferBytes) await upkeep.idle()
      await ready
      await write(batch, sync)
      if (live.unflushedBytes >= bufferBytes && upkeep.size === 0) inTurn(flush).catch(() => {})
    },
    async compact({ from, to }) {
      let compacted: Promise<void> | undefined
      await inTurn(async () => {
        // LevelDB may write its memory table, with the old values, straight to the deepest level, and it rewrites a table
        // of that level only to merge another one into it. So flush first, and then give it deletions that span the range.
        const [first, last] = [concat(from, UNUSED_SUFFIX), concat(to, UNUSED_SUFFIX)]
        await flush([from, last])
        await write([{ key: first }, { key: last }], false)
        // This can take minutes, and writes need flushes meanwhile. So it outlasts the turn; closing LevelDB waits for it.
        compacted = compactRange(from, last)
        compacted.catch(() => {})
      })
      await compacted?.catch((error: unknown) => Promise.reject(ioError(error)))
      await inTurn(() => live.update())
    },
    async *verifyFiles() {
      try {
        if (corrupt) throw corrupt
        yield* live.verifyTables()
        await inTurn(async () => {
          // The memory table has all that the log has, so a flush replaces a corrupt log without loss.
          if (isClosed || !(await live.verifyManifestAndLogs())) return
          await flush()
          const left = await live.verifyManifestAndLogs()
          if (left) throw left
        })
      } catch (error) {
        throw noted(error)
      }
    },
    free: () => freeBytes(directory),
    reopen() {
      ready = inTurn(async () => {
        isReopening = true
        try {
          await order.idle()
          await saveLog().catch(noted)
          await level.close()
          await live.update()
          refuseCorrupt(directory, await inspectFiles(directory, 'exposed', onRepaired))
          const before = live
          live = await open()
          await before.close()
        } catch (error) {
          throw openError(directory, error)
        } finally {
          isReopening = false
        }
        failed = undefined
      })
      return ready
    },
    close() {
      closing ??= upkeep.run(async () => {
        clearInterval(timer)
        await order.idle()
        await saveLog().catch(noted)
        await level.close()
        await live
          .update()
          .then(() => live.restoreManifest())
          .catch(noted)
        isClosed = true
        await live.close()
        // Without the list, which a full disk may not take, the next start is like one after a crash.
        if (!failed) await noteStopped(directory).catch(() => {})
      })
      return closing
    },
  }
}

/**
 * Bytes up to which a write uses a chained batch. That takes a third of the time for each key, but only the garbage
 * collector frees its copy of the bytes, and does not know their size. So batches with block bodies do without.
 */
const CHAINED_BYTES_MAX = 262_144

async function writeBatch(level: Level, batch: readonly KvWrite[], sync: boolean): Promise<void> {
  let bytes = 0
  for (const { key, value } of batch) bytes += key.length + (value?.length ?? 0)
  if (bytes > CHAINED_BYTES_MAX) {
    const operations = batch.map(({ key, value }) =>
      value === undefined ? { type: 'del' as const, key } : { type: 'put' as const, key, value },
    )
    return level.batch(operations, { sync })
  }
  const chained = level.batch()
  for (const { key, value } of batch) {
    if (value === undefined) chained.del(key)
    else chained.put(key, value)
  }
  return chained.write({ sync })
}

/** classic-level says only that opening has failed. The reason is in `cause`. */
function causeOf(error: unknown): unknown {
  return error instanceof Error && error.cause instanceof Error ? error.cause : error
}

function openError(directory: string, error: unknown): StoreError {
  if (error instanceof StoreError || error instanceof CorruptFile) return ioError(error)
  const cause = causeOf(error)
  switch (systemCode(cause)) {
    case 'LEVEL_LOCKED':
      return new StoreError(
        'store-locked',
        `Another process is using ${directory}. Stop it, or give this one its own directory.`,
      )
    case 'LEVEL_CORRUPTION':
      return corruption(`LevelDB cannot open ${directory}: ${errorMessage(cause)}.`, {}, error)
  }
  if (isDiskFull(cause)) return ioError(cause)
  // LevelDB reports a missing table as an I/O error, as it does a directory without permission to read.
  if (/no such file/i.test(errorMessage(cause))) {
    return corruption(`A file of ${directory} is missing: ${errorMessage(cause)}.`, {}, error)
  }
  const why = errorMessage(cause)
  return new StoreError(
    'store-unusable',
    `The store in ${directory} cannot be opened: ${why}`,
    {},
    { cause: error },
  )
}
