/** What a kind of storage must provide. Timeouts, cancellation and error messages are added by BlobStore. */

export interface BlobEntry {
  /** Relative to the store, with slashes. The path of a directory ends with one. */
  readonly path: string
  /** It is a symbolic link, which a listing does not follow. */
  readonly isLink?: boolean
  /** Returns a value that changes with the content, or undefined if this is not a regular file, or no longer exists. */
  readonly version: () => Promise<string | undefined>
}

export interface BlobFacts {
  readonly size: number
  /** In ms since 1970. Only Azure has it. */
  readonly createdMs?: number | undefined
  /** User-defined metadata. Undefined if the store has none, as a directory. */
  readonly metadata?: Readonly<Record<string, string>> | undefined
}

/** How an object store serves a blob over HTTP. */
export interface BlobHeaders {
  readonly type: string
  readonly cacheControl: string
}

export interface DriverBlob extends BlobFacts {
  /** Is called only with an offset within the blob. */
  read(from: number, signal: AbortSignal): Promise<AsyncIterable<Uint8Array>>
  close(): Promise<void>
}

export interface Page {
  readonly entries: readonly BlobEntry[]
  readonly next?: string | undefined
}

export interface Driver {
  /** The address as it was given, for messages. */
  readonly name: string
  /** What precedes each path in the underlying system: an absolute directory or a key prefix. Empty, or ends with a slash. */
  readonly prefix: string
  /** Whether it is a directory, in which others can rename, truncate and partly write files. */
  readonly isLocal: boolean
  list(directory: string, isDeep: boolean, token: string | undefined, signal: AbortSignal): Promise<Page>
  open(path: string, signal: AbortSignal): Promise<DriverBlob | undefined>
  /** The bytes from `start` up to `end`, in one request. Undefined if there is no such file. They may be more or fewer. */
  range(
    path: string,
    start: number,
    end: number,
    signal: AbortSignal,
  ): Promise<AsyncIterable<Uint8Array> | Iterable<Uint8Array> | undefined>
  write(path: string, bytes: Uint8Array, headers: BlobHeaders | undefined, signal: AbortSignal): Promise<void>
  remove(path: string, signal: AbortSignal): Promise<void>
  /** For stores that can keep versions of a removed file. Removes those, too, and throws unless a new listing shows none. */
  purge?(path: string, signal: AbortSignal): Promise<void>
  /** For stores in which an empty directory would remain. */
  removeDirectory?(directory: string): Promise<void>
  /** For stores in which a completed write may not be durable yet. */
  flush?(inherited?: string): Promise<void>
  /** Explains an error of one of these methods. */
  explain(error: unknown): Failure
}

export interface Failure {
  readonly reason: string
  /** Whether a retry may succeed without anybody's help. */
  readonly isTemporary: boolean
}
