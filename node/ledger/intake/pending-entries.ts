/**
 * Keeps the pool and its copy on disk in step. An entry is put on disk before it is acknowledged as pending, so that a
 * crash does not lose it. It is removed when it is in a block, or when it can never be ordered.
 */
import { errorCode } from '../../../src/errors.ts'
import type { Entry } from '../../../src/ledger/entry.ts'
import { decodePending, eventLeavesOf } from '../../../src/ledger/group.ts'
import type { Logger } from '../../platform/logger.ts'
import type { LedgerStore } from '../../store/ledger-store.ts'
import type { Admission } from './admission.ts'
import type { Pool } from './pool.ts'
import { type EarlierLeaf, judgeRepeated, recordedLeaves } from './repeated-events.ts'
import { isRejection, judgeEntry, type Rejection } from './verdict.ts'

export interface PendingEntriesPorts {
  readonly pool: Pool
  readonly store: LedgerStore
  readonly logger: Logger
  /** An entry that was admitted here will never be ordered, nor will the event leaves of a group. */
  readonly onRejected: (id: string, rejection: Rejection, eventIds: readonly string[]) => void
  /**
   * An entry that was acknowledged as pending will never be ordered, because other entries have some of its events, or
   * because the key that signed it was replaced. Resolves when its events are on the disk in another place.
   */
  readonly onBroken: (entry: Entry) => Promise<void>
}

export class PendingEntries {
  readonly #ports: PendingEntriesPorts
  /** Writes that are under way, by entry id. */
  readonly #keeping = new Map<string, Promise<void>>()
  /** Entries on disk that are not back in the pool yet. */
  #unadmitted: Entry[] = []

  constructor(ports: PendingEntriesPorts) {
    this.#ports = ports
  }

  /**
   * Puts an entry of the pool on disk. After that it may be acknowledged as pending. Many senders may wait for one entry, and
   * all of them may ask for this at the same time.
   */
  async keep(id: string): Promise<void> {
    const keeping = this.#keeping.get(id) ?? this.#keep(id).finally(() => this.#keeping.delete(id))
    this.#keeping.set(id, keeping)
    await keeping
  }

  async #keep(id: string): Promise<void> {
    const { store, pool } = this.#ports
    const entry = pool.get(id)
    if (!entry || pool.isKept(id)) return
    await store.pending.add([entry])
    // It may have been ordered during the write.
    if (!pool.markKept(id)) await store.pending.remove([entry.hash])
  }

  /** Removes entries that are in applied blocks now, and drops others with the same CloudEvents. */
  async recorded(entries: readonly Entry[]): Promise<void> {
    const { store, pool } = this.#ports
    const kept: Uint8Array[] = []
    for (const entry of entries) if (pool.remove(entry.id)) kept.push(entry.hash)
    this.#dropRivals(entries)
    if (kept.length > 0) await store.pending.remove(kept)
  }

  /** Removes an entry that will never be ordered, and tells its submitter. */
  drop(entry: Entry, rejection: Rejection): void {
    const wasKept = this.#ports.pool.remove(entry.id)
    if (wasKept) void this.#release(entry, rejection)
    this.#report(entry, rejection)
  }

  #report(entry: Entry, rejection: Rejection): void {
    this.#ports.onRejected(
      entry.id,
      rejection,
      eventLeavesOf(entry).map(({ id }) => id),
    )
  }

  /** Takes a rejected entry off the disk. If that fails, the next start finds the entry and judges it again. */
  async #release(entry: Entry, rejection: Rejection): Promise<void> {
    const { store, logger, onBroken } = this.#ports
    const isReplaced = rejection.outcome === 'refused' && rejection.error.code === 'unknown-key'
    try {
      if (rejection.outcome === 'conflict' || isReplaced) await onBroken(entry)
      await store.pending.remove([entry.hash])
    } catch (error) {
      logger.warn(
        { id: entry.id, code: errorCode(error) },
        'a rejected entry stays on the disk until the next start',
      )
    }
  }

  /** Drops entries that the membership does not permit any more. Call this after a change. */
  dropForbidden(): void {
    const { store, pool } = this.#ports
    for (const entry of [...pool.values()]) {
      const { rejection } = judgeEntry(store.state, entry)
      if (rejection) this.drop(entry, rejection)
    }
  }

  /**
   * Removes entries of the pool that are in the chain already. The pool outlives the replica, and a write that was
   * reported as failed may have applied them.
   */
  async removeRecorded(): Promise<void> {
    const { pool, store } = this.#ports
    for (const entry of [...pool.values()]) {
      const { leaf, event } = await store.leaves.recorded(entry)
      if (leaf !== undefined) pool.remove(entry.id)
      else if (event !== undefined) {
        const earlier = await recordedLeaves(entry, store.leaves, (index) => store.chain.entry(index))
        this.drop(entry, judgeRepeated(entry, earlier))
      }
    }
  }

  /** Puts entries back into the pool that were acknowledged as pending before a restart. */
  async reload(admission: Pick<Admission, 'admit'>): Promise<void> {
    this.#unadmitted = (await this.#ports.store.pending.all()).map((bytes) => decodePending(bytes))
    await this.readmit(admission, true)
  }

  /** Tries again those that a failed read or a full pool has kept out. Never rejects. */
  async readmit(admission: Pick<Admission, 'admit'>, isFirstAttempt = false): Promise<void> {
    const { store, pool, logger } = this.#ports
    for (const entry of this.#unadmitted.splice(0)) {
      const warn = (code: string) =>
        logger.warn({ id: entry.id, code }, 'an entry acknowledged as pending is not admitted again')
      try {
        const verdict = await admission.admit(entry, true)
        // A change of membership forbids it now. A running node would have dropped it when that change was applied.
        if ('error' in verdict) warn(verdict.error.code)
        if (isRejection(verdict)) {
          await this.#release(entry, verdict)
          this.#report(entry, verdict)
        } else if (!pool.markKept(entry.id)) await store.pending.remove([entry.hash])
      } catch (error) {
        this.#unadmitted.push(entry)
        if (isFirstAttempt) warn(errorCode(error))
      }
    }
  }

  /** Drops entries that share a CloudEvent with a recorded one, since an event is recorded once. */
  #dropRivals(recorded: readonly Entry[]): void {
    const rivals = new Set<Entry>()
    const shared = new Map<string, EarlierLeaf>()
    for (const leaf of recorded) {
      for (const name of leaf.names) {
        const rival = this.#ports.pool.withEvent(name)
        if (!rival || shared.has(name)) continue
        rivals.add(rival)
        shared.set(name, { leaf })
      }
    }
    for (const rival of rivals)
      this.drop(
        rival,
        judgeRepeated(
          rival,
          rival.names.map((name) => shared.get(name)),
        ),
      )
  }
}
