/**
 * A directory, an S3 bucket or an Azure container. All methods throw OperationError, with the code `timed-out` if a retry
 * may help and `file` otherwise, or the reason of the signal.
 */
import { Readable } from 'node:stream'
import { each } from '../platform/each.ts'
import { OperationError } from '../platform/operation-error.ts'
import { withTimeout } from '../platform/with-timeout.ts'
import type { BlobEntry, BlobFacts, BlobHeaders, Driver, DriverBlob } from './driver.ts'

export interface OpenBlob extends BlobFacts {
  /** The content from this offset on. It can be called several times. */
  read(from?: number): AsyncIterable<Uint8Array>
  close(): Promise<void>
}

export interface BlobOptions {
  /** For each request to an object store, and for each chunk of a download. */
  readonly timeoutMs?: number
  readonly signal?: AbortSignal
  /** Is called after each response and each chunk. */
  readonly progress?: () => void
}

export const REQUEST_TIMEOUT_MS = 30_000
/** An upload or a range gets additional time for a link as slow as this. */
const SLOW_BYTES_PER_MS = 50
const REMOVALS_AT_ONCE = 8

export class BlobStore {
  readonly name: string
  /** See Driver. */
  readonly prefix: string
  readonly isLocal: boolean
  readonly #driver: Driver
  readonly #options: BlobOptions

  constructor(driver: Driver, options: BlobOptions = {}) {
    this.name = driver.name
    this.prefix = driver.prefix
    this.isLocal = driver.isLocal
    this.#driver = driver
    this.#options = options
  }

  /** The same store and connections with other options. */
  with(options: BlobOptions): BlobStore {
    return new BlobStore(this.#driver, { ...this.#options, ...options })
  }

  /**
   * The files and directories directly in a directory, sorted by path. Empty if it does not exist.
   * @param directory empty, or ends with a slash
   */
  list(directory: string): Promise<BlobEntry[]> {
    return this.#list(directory, false)
  }

  /** The files in a directory and in all directories below it, sorted by path. */
  listDeep(directory: string): Promise<BlobEntry[]> {
    return this.#list(directory, true)
  }

  /** Returns undefined if there is no such file. The caller must close it. */
  async open(path: string): Promise<OpenBlob | undefined> {
    const blob = await this.#call(path, 'read', async (signal) => {
      const opened = await this.#driver.open(path, signal)
      // Nobody gets the result of a call that was abandoned.
      if (signal.aborted) await opened?.close()
      return opened
    })
    if (!blob) return undefined
    const { size, createdMs, metadata } = blob
    const read = (from = 0) => this.#chunks(path, blob, from)
    return { size, createdMs, metadata, read, close: () => blob.close() }
  }

  /** The whole content, or undefined if there is no such file. */
  async read(path: string): Promise<Uint8Array | undefined> {
    const blob = await this.open(path)
    if (!blob) return undefined
    try {
      return new Uint8Array(Buffer.concat(await Array.fromAsync(blob.read())))
    } finally {
      await blob.close()
    }
  }

  /**
   * The bytes from offset `start` up to `end`, or fewer if the file ends before. Undefined if there is no such file. Time and
   * memory are bounded by the length of the range, whatever the server sends.
   */
  readRange(path: string, start: number, end: number): Promise<Uint8Array | undefined> {
    const read = async (signal: AbortSignal) => {
      const body = await this.#driver.range(path, start, end, signal)
      if (!body) return undefined
      // A file was read into a buffer of its own.
      if (this.isLocal && Array.isArray(body) && body.length === 1) {
        const [{ buffer, byteOffset, length }] = body as [Uint8Array]
        return new Uint8Array(buffer, byteOffset, length)
      }
      const bytes = new Uint8Array(end - start)
      let length = 0
      // A body that is read to its end leaves the connection open for the next request.
      for await (const chunk of body) {
        bytes.set(chunk.subarray(0, bytes.length - length), length)
        length += chunk.length
        if (length > bytes.length) break
      }
      return bytes.subarray(0, length)
    }
    return this.#call(path, 'read', read, (end - start) / SLOW_BYTES_PER_MS)
  }

  /** Creates or replaces a file. Readers see the old or the new content, never a part. */
  write(path: string, bytes: Uint8Array, headers?: BlobHeaders): Promise<void> {
    const write = (signal: AbortSignal) => this.#driver.write(path, bytes, headers, signal)
    return this.#call('', 'written', write, bytes.length / SLOW_BYTES_PER_MS)
  }

  /** Removes a file, if it exists. */
  remove(path: string): Promise<void> {
    return this.#call(path, 'removed', (signal) => this.#driver.remove(path, signal))
  }

  /** Removes a file for good, with the versions that a bucket keeps. Throws if the content stays, as under Object Lock. */
  async purge(path: string): Promise<void> {
    await this.#call(path, 'removed', async (signal) => {
      await (this.#driver.purge ?? this.#driver.remove).call(this.#driver, path, signal)
      await this.#driver.flush?.()
    })
    if (!(await this.readRange(path, 0, 1))) return
    throw new OperationError(
      'file',
      `${this.name} has confirmed the removal of ${path}, but still serves it.`,
    )
  }

  /** Removes a directory with all that is below it, if it exists. */
  async removeDirectory(directory: string): Promise<void> {
    const remove = this.#driver.removeDirectory?.bind(this.#driver)
    if (remove) return this.#call(directory, 'removed', () => remove(directory))
    await each(await this.listDeep(directory), REMOVALS_AT_ONCE, ({ path }) => this.remove(path))
  }

  /**
   * Resolves when all earlier changes are durable.
   * @param inherited a file that an earlier process has written, and may not have flushed
   */
  flush(inherited?: string): Promise<void> {
    return this.#call('', 'written', async () => this.#driver.flush?.(inherited))
  }

  async #list(directory: string, isDeep: boolean): Promise<BlobEntry[]> {
    const entries: BlobEntry[] = []
    let token: string | undefined
    do {
      const page = await this.#call(directory, 'read', (signal) =>
        this.#driver.list(directory, isDeep, token, signal),
      )
      for (const { path, version, ...rest } of page.entries) {
        // The consoles of object stores create an empty object for each directory.
        if (path === directory || (isDeep && path.endsWith('/'))) continue
        entries.push({ ...rest, path, version: () => this.#call(path, 'read', version) })
      }
      token = page.next || undefined
    } while (token !== undefined)
    return entries.sort((a, b) => (a.path < b.path ? -1 : 1))
  }

  async *#chunks(path: string, blob: DriverBlob, from: number): AsyncGenerator<Uint8Array> {
    // A file on the disk may have grown since it was opened.
    if (from >= blob.size && !this.isLocal) return
    const body = await this.#call(path, 'read', (signal) => blob.read(from, signal))
    try {
      const chunks = body[Symbol.asyncIterator]()
      for (;;) {
        const { done, value } = await this.#call(path, 'read', () => chunks.next())
        if (done) return
        yield value
      }
    } finally {
      if (body instanceof Readable) body.destroy()
    }
  }

  async #call<T>(
    path: string,
    verb: 'read' | 'written' | 'removed',
    call: (signal: AbortSignal) => Promise<T>,
    extraMs = 0,
  ): Promise<T> {
    const { timeoutMs = REQUEST_TIMEOUT_MS, signal, progress } = this.#options
    try {
      // A busy disk may take minutes to sync.
      const limitMs = this.isLocal ? undefined : timeoutMs + extraMs
      const result = await withTimeout(this.name, limitMs, signal, call)
      progress?.()
      return result
    } catch (cause) {
      if (cause instanceof OperationError || signal?.aborted) throw cause
      const { reason, isTemporary } = this.#driver.explain(cause)
      const name = path === '' ? this.name : `${this.name.replace(/\/+$/, '')}/${path}`
      const message = `${name} could not be ${verb}: ${reason.replace(/\.$/, '')}.`
      throw new OperationError(isTemporary ? 'timed-out' : 'file', message, { path: name }, { cause })
    }
  }
}

/** Whether an error means that a file stays unreadable until somebody acts, for example because it is archived. */
export function isUnavailable(error: unknown): error is OperationError {
  return error instanceof OperationError && error.code === 'file'
}
