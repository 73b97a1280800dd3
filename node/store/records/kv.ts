/** What LevelDB provides: ordered keys, atomic batches, and durable writes. */

export interface KvWrite {
  readonly key: Uint8Array
  /** Undefined deletes the key. */
  readonly value?: Uint8Array
}

export interface KvRange {
  /** First key, inclusive. */
  readonly from: Uint8Array
  /** Last key, exclusive. */
  readonly to: Uint8Array
  readonly reverse?: boolean
  readonly limit?: number
}

export interface Kv {
  /** May resolve in the same turn of the event loop (quick-reads.ts). */
  get(key: Uint8Array): Promise<Uint8Array | undefined>
  /** No snapshot: a batch that is written meanwhile may show in some of the values only. */
  getMany(keys: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]>
  /**
   * Place in `keys` and value of the first key that exists. Use it when most keys are absent: it looks them up one by
   * one on the calling thread, because filters in memory answer nearly all absent ones.
   */
  findFirst(keys: readonly Uint8Array[]): Promise<readonly [number, Uint8Array] | undefined>
  hasMany(keys: readonly Uint8Array[]): Promise<boolean[]>
  /**
   * All or nothing; with `sync` the batch is on the disk when the promise resolves. Throws StoreError
   * `disk-full` or `store-failed`.
   */
  write(batch: readonly KvWrite[], sync: boolean): Promise<void>
  /** No snapshot: a batch that is written meanwhile may show in the later records only. */
  range(range: KvRange): AsyncIterable<readonly [Uint8Array, Uint8Array]>
  /** Gives the space of deleted and replaced values in this range back to the disk. Absent where there are no files. */
  compact?(range: Pick<KvRange, 'from' | 'to'>): Promise<void>
  /**
   * Verifies the checksums of LevelDB's files, and yields the bytes of each step. Throws StoreError `store-damaged`. Absent
   * where there are no files.
   */
  verifyFiles?(): AsyncIterable<number>
  /** Free bytes on the disk. */
  free(): Promise<number>
  /**
   * Makes the store writable again after a failed write; until then every write fails. The disk then has all of the
   * failed batch or nothing, so a caller that caches state must read it again.
   */
  reopen(): Promise<void>
  close(): Promise<void>
}

export type Reads = Pick<Kv, 'get' | 'getMany' | 'findFirst' | 'hasMany' | 'range'>
