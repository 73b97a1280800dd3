/**
 * Keeps the file of each epoch. A missing or corrupt one is rebuilt from the blocks, or fetched if these are pruned. The rows
 * name sources and types, so a file goes when the first entry of its epoch is pruned, unless the admins keep the rows.
 */
import { errorMessage, isSendersFault } from '../../../src/errors.ts'
import { OpenEpoch } from '../../../src/ledger/epoch.ts'
import { type EpochRecord, epochRecordHash } from '../../../src/ledger/epoch-record.ts'
import { ServiceError } from '../../kernel/service.ts'
import { BoundedMap } from '../../platform/bounded-map.ts'
import { inTurns, nextTurn } from '../../platform/clock.ts'
import { SerialQueue } from '../../platform/serial-queue.ts'
import { systemCode } from '../../platform/system-code.ts'
import { fetchRows, PART_BYTES } from './fetch-rows.ts'
import { KeptRows } from './kept-rows.ts'
import type { Ports } from './ports.ts'
import { closeToFile, RowsFile } from './rows-file.ts'

/** Enough for the three passes of a gate over two years of daily epochs, and a little more. */
const PROOFS_KEPT = 2_560

export class RowStore {
  readonly #ports: Ports
  readonly #signal: AbortSignal
  readonly #kept: KeptRows
  readonly #writes = new SerialQueue()
  /** One at a time, because each holds a whole epoch in memory. */
  readonly #restores = new SerialQueue()
  /** Verified proofs from these files, as JSON, by epoch and questions. They go when any rows go. */
  readonly proofs = new BoundedMap<string, string>(PROOFS_KEPT)
  /** Files since the start, for metrics. */
  readonly counts = { corrupt: 0, rebuilt: 0, fetched: 0 }

  constructor(ports: Ports, signal: AbortSignal) {
    this.#ports = ports
    this.#signal = signal
    this.#kept = new KeptRows(ports)
  }

  put(number: number, file: Uint8Array): Promise<void> {
    return this.#writes.run(async () => {
      if (!(await this.#isDropped(number))) await this.#ports.directory.write(number, 'rows', file)
    })
  }

  /** Calls `use` with the rows of a recorded epoch. It may throw if they are wrong. Undefined if the rows are gone. */
  async use<T>(record: EpochRecord, use: (rows: RowsFile) => T | Promise<T>): Promise<T | undefined> {
    if (await this.#isDropped(record.number)) return undefined
    const found = await this.tryUse(record, use)
    if (found !== undefined || !(await this.restore(record))) return found
    return this.#ports.directory.read(record.number, (read) => use(new RowsFile(record, read)))
  }

  /** Like `use`, but only with the present file, which it deletes if it is corrupt. */
  async tryUse<T>(record: EpochRecord, use: (rows: RowsFile) => T | Promise<T>): Promise<T | undefined> {
    const { directory, logger } = this.#ports
    const { number } = record
    if (!directory.numbers('rows').has(number)) return undefined
    try {
      return await directory.read(number, (read) => use(new RowsFile(record, read)))
    } catch (error) {
      if (!isSendersFault(error) && systemCode(error) !== 'ENOENT' && systemCode(error) !== 'EIO') throw error
      logger.warn({ epoch: number, error: errorMessage(error) }, 'the file of an epoch is corrupt or missing')
      this.counts.corrupt++
      await this.#writes.run(() => directory.remove(number, 'rows'))
      return undefined
    }
  }

  /** Whether this node lacks a file that it should have. */
  async isMissing(number: number): Promise<boolean> {
    return !this.#ports.directory.numbers('rows').has(number) && !(await this.#isDropped(number))
  }

  /** Makes the file of a recorded epoch if there is none. Returns false if its rows are gone. */
  restore(record: EpochRecord): Promise<boolean> {
    const { directory } = this.#ports
    const { number } = record
    return this.#restores.run(async () => {
      if (directory.numbers('rows').has(number)) return true
      const rebuilt = await this.#rebuild(record)
      if (await this.#isDropped(number)) return false
      const file = rebuilt ?? (await fetchRows(this.#ports, record))
      if (!file) return false
      await this.put(number, file)
      this.counts[rebuilt ? 'rebuilt' : 'fetched']++
      return directory.numbers('rows').has(number)
    })
  }

  async #rebuild(record: EpochRecord): Promise<Uint8Array | undefined> {
    const { epochs, directory, clock } = this.#ports
    const { number, previous, earlierToday, first, before } = record
    if (directory.numbers('pruned').has(number) || directory.numbers('differs').has(number)) return undefined
    const open = new OpenEpoch({ number, previous, earlierToday, first, before })
    while (open.end < record.end) {
      if (this.#signal.aborted) throw new ServiceError('unavailable', 'The node is stopping.')
      const block = (await epochs.blocks.at(open.end))!
      if (block === 'pruned') return void (await this.#markPruned(number))
      open.add(block)
      await nextTurn(clock)
    }
    const own = await inTurns(clock, closeToFile(open, await epochs.blocks.timeOf(open.end)))
    if (epochRecordHash(own.record) === epochRecordHash(record)) return own.file
    await this.differs(number)
    return undefined
  }

  /** A part of a file, for a node that lacks it. It is empty at the end, and if there is no file. */
  async part(number: number, position: number): Promise<Uint8Array> {
    const { directory } = this.#ports
    if ((await this.#isDropped(number)) || !directory.numbers('rows').has(number)) return new Uint8Array()
    return directory.read(number, (read) => read(position, PART_BYTES))
  }

  /** Notes that this node has computed another record than the final one. It then signs no more epochs. */
  async differs(number: number): Promise<void> {
    const { directory, logger } = this.#ports
    logger.error({ epoch: number }, 'the final record of an epoch differs from the blocks of this node')
    await this.#writes.run(() => directory.write(number, 'differs'))
  }

  /** See PruneListener. Its count of entries is 0 after a crash, so the block itself must tell. */
  async pruned(height: number): Promise<void> {
    const { blocks, leaves } = this.#ports.epochs
    const index = leaves.isActive ? await blocks.prunedAt(height) : undefined
    if (index === undefined) return
    const epoch = (await leaves.find(({ end }) => end > index))?.record
    if (epoch && epoch.first <= index) await this.#markPruned(epoch.number)
  }

  #markPruned(number: number): Promise<void> {
    const { directory } = this.#ports
    return this.#writes.run(async () => {
      if (!directory.numbers('pruned').has(number)) await directory.write(number, 'pruned')
      await this.#drop(number)
    })
  }

  /** Deletes the rows that an earlier retention policy has kept, or that a crash has left. */
  async sweep(): Promise<void> {
    const { directory } = this.#ports
    const kept = [...directory.numbers('pruned')].filter((number) => directory.numbers('rows').has(number))
    if (kept.length === 0 || (await this.#kept.isWanted())) return
    for (const number of kept) await this.#writes.run(() => this.#drop(number))
  }

  async #drop(number: number): Promise<void> {
    const { directory } = this.#ports
    if (!directory.numbers('rows').has(number) || !(await this.#isDropped(number))) return
    await directory.remove(number, 'rows')
    this.proofs.clear()
  }

  async #isDropped(number: number): Promise<boolean> {
    return this.#ports.directory.numbers('pruned').has(number) && !(await this.#kept.isWanted())
  }
}
