/**
 * Runs the followers that features declare. The kernel calls `onItem` at least once for each matching leaf of the log,
 * in order and from the first leaf on, also across crashes and restarts.
 *
 * It stores the cursor after each item. A crash in between repeats the item, so `onItem` must tolerate repeats: an
 * event with a fixed id that goes to the outbox is recorded once.
 */

import { fromU64, u64 } from '../../src/bytes.ts'
import { errorMessage } from '../../src/errors.ts'
import { Backoff, pause } from '../platform/backoff.ts'
import type { Clock } from '../platform/clock.ts'
import type { Logger } from '../platform/logger.ts'
import { cursorKey, type Kv } from '../store/records/api.ts'
import type { FeedItem, FollowOptions, LedgerService } from './service.ts'

export interface Follower extends Pick<FollowOptions, 'until' | 'filter'> {
  /** Unique within the feature. The cursor is stored under this name, so a new name starts at the first leaf. */
  readonly name: string
  /** Start at the end of the log instead. */
  readonly startsAtEnd?: boolean
  /** The kinds of items to get. Of the certificates (`checkpoint`), only the newest is sure to come. */
  readonly kinds: NonNullable<FollowOptions['kinds']>
  /**
   * Handles one item. If it throws, the kernel calls it again with the same item after a pause, and the later items
   * wait. So it must not throw for an item that it can never handle. The node waits for it when it stops: `signal` then
   * aborts.
   */
  readonly onItem: (item: FeedItem, signal: AbortSignal) => Promise<void> | void
}

export interface FollowerPorts {
  readonly kv: Pick<Kv, 'get' | 'write'>
  readonly clock: Pick<Clock, 'after'>
  readonly logger: Logger
  readonly follow: LedgerService['follow']
  /** The number of leaves in the log. */
  readonly size: () => number
}

const RETRY_MS = { min: 1_000, max: 60_000 }

/** The followers of a node, which change with its settings. */
export class Followers {
  readonly #ports: FollowerPorts
  readonly #running = new Map<Follower, () => Promise<void>>()
  #hasStopped = false

  constructor(ports: FollowerPorts) {
    this.#ports = ports
  }

  /**
   * Runs these followers, and ends all others. Call it again when it has resolved.
   * @param wanted the name of its feature for each follower
   */
  async run(wanted: ReadonlyMap<Follower, string>): Promise<void> {
    const gone = [...this.#running].filter(([follower]) => !wanted.has(follower))
    // One that takes the place of another uses the same cursor.
    await Promise.all(gone.map(([, stop]) => stop()))
    for (const [follower] of gone) this.#running.delete(follower)
    if (this.#hasStopped) return
    for (const [follower, feature] of wanted) {
      if (!this.#running.has(follower))
        this.#running.set(follower, startFollower(feature, follower, this.#ports))
    }
  }

  async stop(): Promise<void> {
    this.#hasStopped = true
    await this.run(new Map())
  }
}

/** Runs a follower until the returned function is called, which resolves when the follower has ended. */
export function startFollower(
  feature: string,
  follower: Follower,
  ports: FollowerPorts,
): () => Promise<void> {
  const stop = new AbortController()
  const ended = run(feature, follower, ports, stop.signal)
  return () => {
    stop.abort()
    return ended
  }
}

async function run(
  feature: string,
  { name, startsAtEnd = false, onItem, ...wanted }: Follower,
  { kv, clock, logger, follow, size }: FollowerPorts,
  signal: AbortSignal,
): Promise<void> {
  const key = cursorKey(feature, name)
  const backoff = new Backoff(RETRY_MS)
  while (!signal.aborted) {
    try {
      const cursor = await kv.get(key)
      const from = cursor ? fromU64(cursor) : startsAtEnd ? size() : 0
      if (!cursor && startsAtEnd) await kv.write([{ key, value: u64(from) }], false)
      for await (const item of follow({ ...wanted, from, signal })) {
        if (item.kind !== 'skipped') await onItem(item, signal)
        // Not synced: LevelDB keeps the order of writes, so a power failure only repeats items.
        await kv.write([{ key, value: u64(item.next) }], false)
        backoff.reset()
      }
    } catch (error) {
      if (signal.aborted) return
      const retryMs = backoff.next()
      const facts = { feature, follower: name, retryMs, error: errorMessage(error) }
      logger.error(facts, 'a feed consumer failed; retrying')
      await pause(clock, retryMs, signal)
    }
  }
}
