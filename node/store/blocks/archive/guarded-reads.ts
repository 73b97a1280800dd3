/** Range reads on behalf of clients. A bucket that hangs must not make requests pile up in the node. */
import type { BlobStore } from '../../../blob/blob-store.ts'
import { OperationError } from '../../../platform/operation-error.ts'

const READS_AT_ONCE_MAX = 64

export class GuardedReads {
  readonly name: string
  /** Requests since the store was opened. */
  readonly counts = { ok: 0, failed: 0 }
  readonly #buckets: () => Promise<readonly BlobStore[]>
  #running = 0
  #failure: { readonly error: unknown } | undefined

  /** @param buckets the present one, and then those that may have what it lacks */
  constructor(name: string, buckets: () => Promise<readonly BlobStore[]>) {
    this.name = name
    this.#buckets = buckets
  }

  /** After a failure, only one request at a time tries the bucket, and the others fail at once. */
  async readRange(path: string, start: number, end: number): Promise<Uint8Array | undefined> {
    if (this.#failure && this.#running > 0) throw this.#failure.error
    if (this.#running >= READS_AT_ONCE_MAX) {
      throw new OperationError('timed-out', `${this.#running} requests to ${this.name} are waiting.`)
    }
    this.#running++
    try {
      let bytes: Uint8Array | undefined
      for (const bucket of await this.#buckets()) bytes ??= await bucket.readRange(path, start, end)
      this.#failure = undefined
      this.counts.ok++
      return bytes
    } catch (error) {
      this.#failure = { error }
      this.counts.failed++
      throw error
    } finally {
      this.#running--
    }
  }
}
