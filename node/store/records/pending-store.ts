/**
 * What waits for a place in the log, and must survive a restart: entries that the node has acknowledged as pending, and
 * the node's own events, which kernel/outbox.ts reads and writes.
 */
import type { Entry } from '../../../src/ledger/entry.ts'
import { PENDING, pendingKey } from './keys.ts'
import type { Kv } from './kv.ts'

export class PendingStore {
  readonly #kv: Kv

  constructor(kv: Kv) {
    this.#kv = kv
  }

  /** On disk when the promise resolves. */
  async add(entries: readonly Entry[]): Promise<void> {
    await this.#kv.write(
      entries.map(({ hash, bytes }) => ({ key: pendingKey(hash), value: bytes })),
      true,
    )
  }

  /** Not synced: an entry that comes back after a crash is found in the chain, and removed again. */
  async remove(hashes: readonly Uint8Array[]): Promise<void> {
    await this.#kv.write(
      hashes.map((hash) => ({ key: pendingKey(hash) })),
      false,
    )
  }

  /** The bytes of all pending entries. */
  async all(): Promise<Uint8Array[]> {
    const found: Uint8Array[] = []
    for await (const [, bytes] of this.#kv.range(PENDING)) found.push(bytes)
    return found
  }
}
