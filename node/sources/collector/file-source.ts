/**
 * Imports a log while it is being written. Each line has an id of its own, and the ledger takes an event once. So a crash
 * loses nothing, and several nodes may read the same log. A file that was rewritten is recorded as such, and read again.
 */
import type { BlobStore } from '../../blob/blob-store.ts'
import { openBlobStore } from '../../blob/open.ts'
import { Gathered } from '../../kernel/event-recorder.ts'
import { each } from '../../platform/each.ts'
import { OperationError } from '../../platform/operation-error.ts'
import { inOwnOrder } from '../../platform/own-order.ts'
import type { LedgerOutput, LedgerSource } from '../../plugin/ledger-sources.ts'
import { attempt, type Pass } from '../../plugin/source.ts'
import type { LogConfig } from './config.ts'
import { isPrivateLog, sourceFacts } from './events.ts'
import { FileCursors, type Start } from './file-cursors.ts'
import { checkJsonLines } from './json-log.ts'
import { isBlank, linesIn } from './lines.ts'
import { isUrl, type LogFile, logFiles } from './log-files.ts'
import { isBefore } from './log-names.ts'
import { type LogPorts, linePreparer, type PrepareLine } from './prepare-line.ts'
import { withLine } from './read-part.ts'
import { rewrittenEvent } from './rewritten-event.ts'

const FILES_AT_ONCE = 8
/** How often a look for new lines is worth its cost. */
const EVERY_MS = { disk: 2_000, container: 60_000 }
/** Late lines are in the files of earlier hours. All days are looked at once an hour. */
const RECENT_MS = 2 * 86_400_000
const LOOK_AT_ALL_MS = 3_600_000
/** Reading a large damaged file at every look would keep a core busy. */
const RETRY_MS = 30_000
/** The end of a file's name is enough for an alert. */
const NAME_SHOWN = 200

export function fileSource(config: LogConfig, kernel: LogPorts): LedgerSource {
  let reader: FileReader | undefined
  return {
    ...sourceFacts(config),
    read(pass) {
      reader ??= new FileReader(config, pass.out.cursors, kernel)
      return reader.read(pass)
    },
  }
}

interface Failure {
  readonly error: unknown
  readonly version: string
  /** On the monotonic clock. */
  readonly retryMs: number
}

class FileReader {
  readonly #config: LogConfig
  readonly #everyMs: number
  readonly #cursors: FileCursors
  readonly #prepare: PrepareLine
  readonly #kernel: LogPorts
  /** By address. */
  readonly #stores = new Map<string, BlobStore>()
  /** Versions of files that need no look, by name. */
  readonly #done = new Map<string, string>()
  /** By name, until a look finds the file readable or gone. */
  readonly #failed = new Map<string, Failure>()
  #hadFiles = false
  #lookAtAllMs = 0

  constructor(config: LogConfig, cursors: LedgerOutput['cursors'], kernel: LogPorts) {
    this.#config = config
    this.#everyMs = isUrl(config.from) ? EVERY_MS.container : EVERY_MS.disk
    this.#cursors = new FileCursors(cursors, config, kernel.clock)
    this.#prepare = linePreparer(config, kernel)
    this.#kernel = kernel
  }

  /** Imports all that is new. A failure of one file does not stop the others. */
  async read(pass: Pass<LedgerOutput>): Promise<number> {
    const { from, since } = this.#config
    const { clock, out } = pass
    const startMs = clock.elapsed()
    const isAll = startMs >= this.#lookAtAllMs
    const recent = new Date(clock.now() - RECENT_MS).toISOString().slice(0, 10)
    const first = isAll || since > recent ? since : recent
    const files = await Array.fromAsync(logFiles(from, first, (address) => this.#store(address, pass)))
    // The next look finds out whether all files are gone, or only those of recent days.
    if (files.length === 0 && this.#hadFiles) this.#lookAtAllMs = 0
    this.#hadFiles = files.length > 0
    if (isAll && files.length === 0) {
      pass.fail(from, new OperationError('file', `There are no log files at ${from}. Check "from".`))
      return this.#everyMs
    }
    const versions = new Map(files.map(({ name, version }) => [name, version]))
    for (const [name, { error, version, retryMs }] of this.#failed) {
      const isWaiting = versions.get(name) === version && startMs < retryMs
      if (isWaiting || (!isAll && isBefore(name, first))) pass.fail(name, error)
      else this.#failed.delete(name)
    }
    const due = files.filter(
      ({ name, version }) => this.#done.get(name) !== version && !this.#failed.has(name),
    )
    const inOrder = inOwnOrder(due, out.node, ({ name }) => name)
    await each(inOrder, FILES_AT_ONCE, (file) => {
      const { name, version } = file
      const fail = (_name: string, error: unknown) => {
        this.#failed.set(name, { error, version, retryMs: startMs + RETRY_MS })
        pass.fail(name, error)
      }
      return attempt({ ...pass, fail }, name, async () => {
        pass.signal.throwIfAborted()
        const isDone = (await this.#cursors.isRead(file)) || (await this.#import(pass, file, files))
        if (isDone) this.#done.set(name, version)
        pass.progress()
      })
    })
    if (isAll) this.#lookAtAllMs = startMs + LOOK_AT_ALL_MS
    return this.#everyMs
  }

  async #store(address: string, { signal, progress }: Pass): Promise<BlobStore> {
    const store = this.#stores.get(address) ?? (await openBlobStore(address))
    this.#stores.set(address, store)
    return store.with({ signal, progress })
  }

  /** Returns whether this version of the file needs no further look. */
  async #import(pass: Pass<LedgerOutput>, file: LogFile, all: readonly LogFile[]): Promise<boolean> {
    const log = await file.open()
    if (!log) return true
    try {
      const isMapped = 'mapping' in this.#config.kind
      if (isMapped) await checkJsonLines(file.name, log)
      const start = await this.#cursors.startOf(file.name, log, this.#everyMs, all)
      if (!start) return false
      if (start.rewritten) await this.#report(pass, file.name, start.rewritten)
      let { part } = start
      const gathered = new Gathered()
      const record = async (version?: string) => {
        await pass.out.record(gathered.take())
        await this.#cursors.save(file.name, log, part, version)
      }
      try {
        for await (const line of linesIn(log.read(part.end), part.end)) {
          part = withLine(part, line, this.#config.kind)
          if (isMapped && isBlank(line)) continue
          if (gathered.add(await this.#prepare({ ...line, number: part.lines }, file.name))) await record()
        }
      } catch (error) {
        // The lines before the damage in a file still count.
        const read = gathered.take()
        if (read.length > 0) await pass.out.record(read)
        throw error
      }
      await record(start.isAssumed ? undefined : file.version)
      return !start.isAssumed
    } finally {
      await log.close()
    }
  }

  /** The ledger has the record of the rewrite before any line of the new content. */
  async #report(
    { out, logger }: Pass<LedgerOutput>,
    file: string,
    { before, kept }: NonNullable<Start['rewritten']>,
  ): Promise<void> {
    logger.error({ file, lines: before.lines }, 'a log was rewritten after it was read')
    const digests = isPrivateLog(this.#config, this.#kernel.sealRules())
      ? undefined
      : { chain: before.chain, kept: [...kept] }
    const event = rewrittenEvent(this.#config, out.node, file, before.lines, digests)
    await out.alert({
      rule: 'log-rewritten',
      subject: this.#config.source,
      text: `${file.slice(-NAME_SHOWN)} was rewritten: it no longer begins with the lines that ${out.node} had read.`,
      about: [file, digests?.chain ?? String(event.id)],
    })
    await out.record([{ event }])
  }
}
