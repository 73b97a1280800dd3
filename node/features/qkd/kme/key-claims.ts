/**
 * Delivers each key once to its slave ("Get key with key IDs" of ETSI GS QKD 014). Another KME names the keys of the
 * common pool in a notice, or sends the key itself. Both ends delete a key that no slave requests in time, because a
 * stored key can be stolen.
 */

import { errorMessage } from '../../../../src/errors.ts'
import { BoundedMap } from '../../../platform/bounded-map.ts'
import type { Clock } from '../../../platform/clock.ts'
import type { Logger } from '../../../platform/logger.ts'
import { Wakeup } from '../../../platform/wakeup.ts'
import type { Notice } from './control.ts'
import { KeyServiceError, notFound, unavailable } from './key-errors.ts'
import type { IssuedKey, KeyLink } from './key-issuer.ts'
import type { KeyLimits } from './key-limits.ts'
import type { KeyRoutes } from './key-routes.ts'
import { type CarriedKey, ShareCollector } from './key-shares.ts'
import { joinKeys } from './key-sizes.ts'
import type { KeyPool } from './pool.ts'

export interface KeyClaimsOptions {
  readonly routes: KeyRoutes
  /** By the id of the KME at the other end. */
  readonly links: ReadonlyMap<string, Pick<KeyLink, 'pool'>>
  readonly clock: Clock
  readonly limits: Pick<KeyLimits, 'unclaimedMs'>
  readonly logger: Pick<Logger, 'error'>
}

/** A slave may be faster than the notice. Then its request waits this long. */
const NOTICE_WAIT_MS = 250
/** Limit for notices and for keys. Above it, the oldest notice is forgotten, and new keys are rejected. */
const NOTICES_MAX = 8_192

interface PendingNotice extends Notice {
  /** Id of the KME that sent the notice. */
  readonly from: string
  readonly untilMs: number
}

interface HeldKey {
  readonly bytes: Uint8Array
  readonly master: string
  /** Slaves that have not fetched the key yet. */
  readonly slaves: Set<string>
  readonly untilMs: number
}

export class KeyClaims {
  readonly #options: KeyClaimsOptions
  /** Their keys are still in the pool. */
  readonly #notices = new BoundedMap<string, PendingNotice>(NOTICES_MAX)
  /** Keys from other KMEs, and keys that more slaves will fetch. Only in memory. */
  readonly #held = new Map<string, HeldKey>()
  readonly #shares = new ShareCollector()
  /** Slaves that wait for a notice. */
  readonly #changes: Wakeup
  readonly #stopExpiry: () => void

  constructor(options: KeyClaimsOptions) {
    this.#options = options
    this.#changes = new Wakeup(options.clock)
    this.#stopExpiry = options.clock.every(options.limits.unclaimedMs / 4, () => void this.expire())
  }

  /** Returns the keys with these ids, all or none. Rejects with KeyServiceError. */
  async claim(slave: string, master: string, ids: readonly string[]): Promise<IssuedKey[]> {
    const { kmeId, hops } = this.#options.routes.to(master)
    const pool = this.#options.links.get(kmeId)?.pool()
    await this.#waitForNotices(ids)
    this.#mustBeSlave(slave, master, ids)
    const notices = ids.flatMap((id) => (this.#held.has(id) ? [] : (this.#notices.get(id) ?? [])))
    const isComplete = ids.every((id) => this.#held.has(id) || this.#notices.has(id))
    if (!isComplete || new Set(ids).size < ids.length) throw notFound()
    if (notices.length > 0) await this.#takeFromPool(pool, notices)
    // The same slave may have fetched one of them meanwhile.
    if (!ids.every((id) => this.#held.get(id)?.slaves.has(slave))) throw notFound()
    return ids.map((id) => ({ id, bytes: this.#handOut(id, slave), hops }))
  }

  /** Accepts a key from another KME, or one share of it. */
  hold(key: CarriedKey): void {
    const bytes = this.#shares.add(key)
    if (!bytes) return
    const slaves = key.slaves.filter((sae) => this.#options.routes.isLocal(sae))
    if (slaves.length === 0 || this.#held.size >= NOTICES_MAX) return
    this.#held.set(key.id, { bytes, master: key.master, slaves: new Set(slaves), untilMs: this.#untilMs() })
    this.#changes.notify()
  }

  /** @param from id of the KME at the other end of the link; it can speak for its own applications only */
  addNotices(from: string, notices: readonly Notice[]): void {
    const untilMs = this.#untilMs()
    for (const notice of notices) {
      if (!this.#options.routes.isAt(notice.master, from)) continue
      this.#notices.set(notice.id, { ...notice, from, untilMs })
    }
    this.#changes.notify()
  }

  /** Until when a key that comes now is kept. */
  #untilMs(): number {
    return this.#options.clock.elapsed() + this.#options.limits.unclaimedMs
  }

  /** Ids of pool keys that the other end has delivered, but no slave has fetched yet. */
  get expected(): ReadonlySet<string> {
    return new Set([...this.#notices.values()].flatMap(({ parts }) => parts))
  }

  /** Deletes keys and notices that have expired. Never rejects. */
  async expire(): Promise<void> {
    const now = this.#options.clock.elapsed()
    for (const notice of [...this.#notices.values()].filter(({ untilMs }) => untilMs <= now)) {
      this.#notices.delete(notice.id)
      try {
        // By name, so that a peer can only have its own keys dropped.
        const keys = await this.#options.links.get(notice.from)?.pool().takeNamed(notice.parts)
        for (const { bytes } of keys ?? []) bytes.fill(0)
      } catch (error) {
        // The keys are out of memory. Their places on the disk are erased with the next ones.
        const facts = { kme: notice.from, error: errorMessage(error) }
        this.#options.logger.error(facts, 'keys that nobody has fetched cannot be erased yet')
      }
    }
    for (const [id, { bytes, untilMs }] of this.#held) {
      if (untilMs > now) continue
      bytes.fill(0)
      this.#held.delete(id)
    }
  }

  close(): void {
    this.#stopExpiry()
    this.#changes.notify()
    for (const { bytes } of this.#held.values()) bytes.fill(0)
    this.#held.clear()
  }

  /** Other applications do not learn whether a key with this id exists. */
  #mustBeSlave(slave: string, master: string, ids: readonly string[]): void {
    for (const id of ids) {
      const key = this.#held.get(id) ?? this.#notices.get(id)
      if (key && (key.master !== master || ![...key.slaves].includes(slave))) {
        throw new KeyServiceError('unauthorized', 'This SAE is no slave of the key.')
      }
    }
  }

  /** Moves keys from the pool to `#held`, for all of their slaves. */
  async #takeFromPool(pool: KeyPool | undefined, notices: readonly PendingNotice[]): Promise<void> {
    const parts = notices.flatMap((notice) => notice.parts)
    if (!pool?.holds(parts)) throw notFound()
    // Before the pool is asked, so that a second claim at the same time finds nothing.
    for (const { id } of notices) this.#notices.delete(id)
    const taken = await pool.takeNamed(parts).catch((error: unknown) => {
      throw unavailable({}, error)
    })
    if (!taken) throw notFound()
    const byId = new Map(taken.map((key) => [key.id, key]))
    for (const { id, parts: names, bits, master, slaves, untilMs } of notices) {
      const bytes = joinKeys(
        names.map((name) => byId.get(name)!),
        bits,
      )
      this.#held.set(id, { bytes, master, slaves: new Set(slaves), untilMs })
    }
  }

  /** Copies the key for one slave. The last slave gets the key itself. */
  #handOut(id: string, slave: string): Uint8Array {
    const { bytes, slaves } = this.#held.get(id)!
    slaves.delete(slave)
    if (slaves.size > 0) return bytes.slice()
    this.#held.delete(id)
    return bytes
  }

  async #waitForNotices(ids: readonly string[]): Promise<void> {
    const { clock } = this.#options
    const deadlineMs = clock.elapsed() + NOTICE_WAIT_MS
    while (clock.elapsed() < deadlineMs && !ids.every((id) => this.#notices.has(id) || this.#held.has(id)))
      await this.#changes.wait({ ms: deadlineMs - clock.elapsed() })
  }
}
