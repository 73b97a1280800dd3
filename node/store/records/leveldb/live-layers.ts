/**
 * Follows the files of a store that LevelDB has open, so that reads need not pass through LevelDB, which verifies no
 * checksum of a table.
 *
 * LevelDB does not verify the input of a compaction either, and gives the output new checksums. So the new tables are
 * used only after the ones that they replace have been verified.
 */
import { existsSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { SerialQueue } from '../../../platform/serial-queue.ts'
import type { Binary } from '../../base/coding.ts'
import { CorruptFile } from '../../base/corrupt-file.ts'
import { RecentWrites } from '../../base/recent-writes.ts'
import { compactionInputs, type KeyRange, overlap, SHALLOW_LEVEL } from './compaction-inputs.ts'
import { Layers } from './layers.ts'
import {
  fileName,
  type Manifest,
  numbersOf,
  readManifest,
  restoreManifest,
  type TableInfo,
} from './manifest.ts'
import { ParityKeeper, repairTable } from './parity.ts'
import { Table } from './table.ts'
import { logsOf, verifyLog, verifyTables } from './verify.ts'

/** Above all sequence numbers that LevelDB will give out. */
const RECENT_SEQUENCE = 2 ** 52

export interface LivePorts {
  /** Is told of a corrupt table that LevelDB has compacted. No file shows that corruption any more. */
  readonly onCopied: (error: CorruptFile) => Promise<void>
  /** If set, the tables get parity, and corrupt files are repaired where possible. */
  readonly onRepaired: ((file: string) => void) | undefined
}

export class LiveLayers {
  /** The number of flushes and compactions that LevelDB was asked for, and has not ended. */
  requested = 0
  readonly #directory: string
  readonly #ports: LivePorts
  readonly #parity: ParityKeeper | undefined
  readonly #updates = new SerialQueue()
  #isClosed = false
  #manifest: Manifest | undefined
  #tables: readonly Table[] = []
  #sequence = RECENT_SEQUENCE
  #recent = new RecentWrites(this.#sequence)
  /** Writes that wait for a flush, the newest first, each with the newest log that can have them. */
  #frozen: readonly { readonly writes: RecentWrites; readonly logNumber: number }[] = []
  #layers = new Layers([this.#recent], [])

  /** Call `update` before the first read. LevelDB must have just opened the store, which empties its log. */
  constructor(directory: string, ports: LivePorts) {
    this.#ports = ports
    this.#parity = ports.onRepaired && new ParityKeeper(directory)
    this.#directory = directory
  }

  get layers(): Layers {
    return this.#layers
  }

  /** The size of the writes that are not known to be in a table. */
  get unflushedBytes(): number {
    return this.#frozen.reduce((sum, { writes }) => sum + writes.bytes, this.#recent.bytes)
  }

  get awaitsFlush(): boolean {
    return this.#frozen.length > 0
  }

  /** Call this when LevelDB has completed a write. */
  add(rows: ReadonlyMap<Binary, Binary | undefined>): void {
    for (const [key, value] of rows) this.#recent.set(key, value)
  }

  /** Call this before a flush. `update` drops the writes so far from memory once the tables have them. */
  freeze(): void {
    const logNumber = numbersOf(readdirSync(this.#directory), 'log').at(-1) ?? this.#manifest!.logNumber
    this.#frozen = [{ writes: this.#recent, logNumber }, ...this.#frozen]
    this.#recent = new RecentWrites(++this.#sequence)
    this.#stack()
  }

  /** Adopts what LevelDB has flushed and compacted. Throws CorruptFile, and then keeps the present tables. */
  update(): Promise<void> {
    return this.#updates.run(async () => {
      if (this.#isClosed) return
      if (this.#manifest && !this.#hasGrown(this.#manifest)) return
      this.restoreManifest()
      const opened = new Map(this.#tables.map((table) => [table.info.number, table]))
      try {
        const manifest = this.#openTables(opened)
        const numbers = new Set(manifest.tables.map(({ number }) => number))
        await this.#verifyReplaced(this.#tables.filter(({ info }) => !numbers.has(info.number)))
        this.#manifest = manifest
        this.#tables = manifest.tables.map((info) => Object.assign(opened.get(info.number)!, { info }))
        this.#frozen = this.#frozen.filter(({ logNumber }) => logNumber >= manifest.logNumber)
        this.#stack()
        void this.#parity?.follow(this.#tables)
      } finally {
        const used = new Set(this.#tables)
        for (const table of opened.values()) if (!used.has(table)) table.close()
      }
    })
  }

  /**
   * Verifies the tables that LevelDB may compact after the next flush, and those that overlap `range`, because it can abort
   * the process on a corrupt one. Throws CorruptFile.
   */
  async verifyBeforeFlush(range?: KeyRange): Promise<void> {
    await this.update()
    await this.#updates.run(async () => {
      const flush = { bytes: this.unflushedBytes, tables: 1, keys: this.#recent.range }
      const inputs = compactionInputs(this.#manifest!, flush)
      const isInput = ({ info }: Table) =>
        inputs.has(info) || (range && (info.level <= SHALLOW_LEVEL || overlap(info, range)))
      await verifyTables(this.#tables.filter(isInput))
    })
  }

  /** Yields the bytes of each step. A table that is replaced meanwhile is verified then. Throws CorruptFile. */
  *verifyTables(): Generator<number> {
    for (const table of this.#tables) if (table.isOpen) yield* table.verify()
  }

  /** Throws CorruptFile for the manifest, and returns it for a log. */
  async verifyManifestAndLogs(): Promise<CorruptFile | undefined> {
    this.restoreManifest()
    const manifest = readManifest(this.#directory)
    await this.#parity?.replaceCorrupt()
    try {
      for (const file of await logsOf(this.#directory, manifest)) await verifyLog(this.#directory, file)
      return undefined
    } catch (error) {
      if (error instanceof CorruptFile) return error
      throw error
    }
  }

  /** Whether the logs lack writes that are in memory: they are corrupt, missing or truncated. No write may be running. */
  async hasLostLog(): Promise<boolean> {
    if (this.unflushedBytes === 0) return false
    await this.update()
    try {
      const logs = await logsOf(this.#directory, this.#manifest)
      for (const file of logs) if (await verifyLog(this.#directory, file)) return true
      return logs.every((file) => statSync(join(this.#directory, file)).size === 0)
    } catch (error) {
      if (error instanceof CorruptFile) return true
      throw error
    }
  }

  /** Repairs the part of the manifest that has been read before. */
  restoreManifest(): void {
    const { onRepaired } = this.#ports
    if (!onRepaired || !this.#manifest) return
    // LevelDB writes another one when it opens the store again.
    if (!existsSync(join(this.#directory, this.#manifest.file))) return
    for (const file of restoreManifest(this.#directory, this.#manifest)) onRepaired(file)
  }

  close(): Promise<void> {
    return this.#updates.run(async () => {
      this.#isClosed = true
      await this.#parity?.close()
      for (const table of this.#tables) table.close()
    })
  }

  /** A table that LevelDB may be reading stays as it is. Its corruption may have been copied, and must not be hidden. */
  readonly #repair = ({ number }: TableInfo): boolean => {
    const { onRepaired } = this.#ports
    if (!onRepaired || this.requested > 0) return false
    const manifest = readManifest(this.#directory)
    const info = manifest.tables.find((table) => table.number === number)
    if (!info || compactionInputs(manifest, { bytes: 0, tables: 0 }).has(info)) return false
    if (!repairTable(this.#directory, info)) return false
    onRepaired(fileName(number, 'ldb'))
    return true
  }

  /** Adds the new tables of the present manifest to `opened`. */
  #openTables(opened: Map<number, Table>): Manifest {
    for (;;) {
      const manifest = readManifest(this.#directory)
      for (const info of manifest.tables) {
        if (!opened.has(info.number))
          opened.set(info.number, new Table(this.#directory, info, { repair: this.#repair }))
      }
      const missing = manifest.tables.find(({ number }) => !opened.get(number)!.isOpen)
      if (!missing) return manifest
      // Another compaction may have replaced the table meanwhile.
      if (!this.#hasGrown(manifest)) {
        throw new CorruptFile(this.#directory, fileName(missing.number, 'ldb'), 'is missing')
      }
    }
  }

  async #verifyReplaced(tables: readonly Table[]): Promise<void> {
    try {
      await verifyTables(tables)
    } catch (error) {
      if (error instanceof CorruptFile) await this.#ports.onCopied(error)
      throw error
    }
  }

  #hasGrown({ file, content }: Manifest): boolean {
    return statSync(join(this.#directory, file), { throwIfNoEntry: false })?.size !== content.length
  }

  #stack(): void {
    this.#layers = new Layers([this.#recent, ...this.#frozen.map(({ writes }) => writes)], this.#tables)
  }
}
