/** The background work on the files of the index, one job at a time: rebuilding, merging, and applying amendments. */
import type { Clock } from '../../platform/clock.ts'
import { inSlices } from '../../platform/paced.ts'
import { CorruptFile } from '../base/corrupt-file.ts'
import type { Amendments } from './amendments.ts'
import { type FileBuilder, filesToMerge } from './file-builder.ts'
import { closeAll, filesAmong } from './index-directory.ts'
import { IndexFile } from './index-file.ts'
import { hashOfKey, type IndexView } from './index-view.ts'
import { Gap, type Heights, type Part, UNWRITTEN_BUFFERS_MAX } from './part.ts'
import type { Change } from './ports.ts'

/** What an operator should know. Rebuilding the newest records after a crash is normal, and is reported only if it fails. */
export type IndexEvent =
  | ({ readonly kind: 'corrupt'; readonly problem: string } & Heights)
  | ({ readonly kind: 'rebuilt'; readonly records: number } & Heights)
  | { readonly kind: 'failed'; readonly error: unknown }

export interface UpkeepPorts {
  readonly clock: Clock
  readonly view: IndexView
  readonly amendments: Amendments
  readonly builder: FileBuilder
  /** The size of the records that a rebuild collects in memory. */
  readonly bufferBytes: number
  readonly onEvent: (event: IndexEvent) => void
  /** A rebuild has ended, with an error or without. */
  readonly onRebuilt: (error?: unknown) => void
  /** A rebuild has reached this height. */
  readonly onProgress: (height: number) => void
}

/** Amendments that stay in memory before the files are rewritten. */
const AMENDED_BYTES_MAX = 16 * 1024 * 1024
const RETRY_MS = 2_000

export class IndexUpkeep {
  readonly #ports: UpkeepPorts
  /** The files that a rebuild has written so far. It continues behind them after a failure. */
  readonly #replacements = new Map<Part, IndexFile[]>()
  readonly #reported = new Set<Part>()
  readonly #stop = new AbortController()
  /** Ends a merge for the sake of a rebuild. */
  #interrupt = new AbortController()
  #running: Promise<void> | undefined
  #isDue = false
  #absorbs = false
  #cancelRetry = () => {}

  constructor(ports: UpkeepPorts) {
    this.#ports = ports
  }

  /** Resolves when no job is left that can be done now. Never rejects. */
  run(): Promise<void> {
    this.#isDue = true
    if (this.#ports.view.parts.some((part) => part.problem && !this.#replacements.has(part))) {
      this.#interrupt.abort()
    }
    this.#running ??= Promise.resolve().then(async () => {
      while (this.#isDue && !this.#stop.signal.aborted) {
        this.#isDue = false
        await this.#work()
      }
      this.#running = undefined
    })
    return this.#running
  }

  /** Like `run`, and applies the amendments even if there are few. */
  absorb(): Promise<void> {
    this.#absorbs = true
    return this.run()
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    this.#interrupt.abort()
    await this.#running
    this.#cancelRetry()
    for (const files of this.#replacements.values()) closeAll(files)
  }

  async #work(): Promise<void> {
    const { view, amendments, onEvent, onRebuilt } = this.#ports
    for (const part of view.parts.filter(({ problem }) => problem)) {
      try {
        await this.#rebuild(part)
        onRebuilt()
      } catch (error) {
        if (this.#stop.signal.aborted) return
        onRebuilt(error)
        onEvent({ kind: 'failed', error })
        this.#cancelRetry()
        this.#cancelRetry = this.#ports.clock.after(RETRY_MS, () => this.run())
      }
    }
    if (this.#stop.signal.aborted) return
    this.#interrupt = new AbortController()
    const { signal } = this.#interrupt
    try {
      const files = filesToMerge(view.parts)
      if (files && (await this.#rewrite(files, signal))) this.#isDue = true
      else if (this.#absorbs || amendments.newBytes >= AMENDED_BYTES_MAX) {
        this.#absorbs = false
        if (view.parts.some(({ problem }) => problem)) return
        await amendments.absorb((changes) => this.#amend(changes, signal))
      }
    } catch (error) {
      const isNew = (part: Part) => part.problem && !this.#replacements.has(part)
      if (view.parts.some(isNew)) this.#isDue = true
      else if (!signal.aborted) onEvent({ kind: 'failed', error })
    }
  }

  /** The part stays in use until its replacement is complete, so only reads of what is corrupt have to wait. */
  async #rebuild(part: Part): Promise<void> {
    const { builder, bufferBytes, onEvent, onProgress } = this.#ports
    const { signal } = this.#stop
    const { from, to } = part
    const files = this.#replacements.get(part) ?? []
    this.#replacements.set(part, files)
    const reportLoss = () => {
      const bytes = files.reduce((sum, file) => sum + file.bytes, 0)
      const isFromCrash =
        part instanceof Gap && part.isExpected && bytes < UNWRITTEN_BUFFERS_MAX * bufferBytes
      if (isFromCrash || this.#reported.has(part)) return
      this.#reported.add(part)
      onEvent({ kind: 'corrupt', from, to, problem: part.problem!.message })
    }
    reportLoss()
    const paced = inSlices(signal, this.#ports.clock)
    try {
      for (let next = (files.at(-1)?.to ?? from - 1) + 1; next <= to; next = files.at(-1)!.to + 1) {
        files.push(await builder.fromBlocks(next, to, bufferBytes, paced))
        onProgress(files.at(-1)!.to)
        reportLoss()
        for (let inputs = filesToMerge(files); inputs; inputs = filesToMerge(files)) {
          const merged = await builder.merged(inputs, signal)
          if (!merged) break
          files.splice(files.indexOf(inputs[0]!), inputs.length, merged)
          await builder.remove(inputs)
        }
      }
    } catch (error) {
      if (error instanceof CorruptFile) await builder.remove(files.splice(0))
      throw error
    }
    this.#replacements.delete(part)
    await this.#replace([part], files)
    if (!this.#reported.delete(part)) return
    onEvent({ kind: 'rebuilt', from, to, records: files.reduce((sum, { records }) => sum + records, 0) })
  }

  /** Rewrites the files that have the changed keys. Returns the changes that no file could take. */
  async #amend(changes: readonly Change[], signal: AbortSignal): Promise<Change[]> {
    const paced = inSlices(signal, this.#ports.clock)
    const { parts } = this.#ports.view
    const byFile = new Map(filesAmong(parts).map((file): [IndexFile, Change[]] => [file, []]))
    const left = new Set<Change>()
    for (const change of changes) {
      const hash = hashOfKey(change.key)
      const holders = await paced(() => parts.filter((part) => part.find(change.key, hash)))
      if (holders.length === 0 && change.value !== undefined) left.add(change)
      for (const part of holders) {
        if (part instanceof IndexFile) byFile.get(part)!.push(change)
        else left.add(change)
      }
    }
    for (const [file, own] of byFile) {
      if (own.length > 0 && !(await this.#rewrite([file], signal, own)))
        for (const each of own) left.add(each)
    }
    await this.#ports.builder.sweep(this.#ports.view)
    return [...left]
  }

  async #rewrite(
    files: readonly IndexFile[],
    signal: AbortSignal,
    changes?: readonly Change[],
  ): Promise<boolean> {
    const merged = await this.#ports.builder.merged(files, signal, changes)
    if (merged) await this.#replace(files, [merged])
    return merged !== undefined
  }

  async #replace(old: readonly Part[], files: readonly IndexFile[]): Promise<void> {
    const { view, builder } = this.#ports
    view.parts = view.parts.toSpliced(view.parts.indexOf(old[0]!), old.length, ...files)
    await builder.remove(filesAmong(old))
  }
}
