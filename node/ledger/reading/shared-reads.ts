/**
 * The reads of the feed. Thousands of followers can want the same items at once, when a block is new or after they all
 * reconnect. So the node reads and decodes each item once, and keeps the latest ones.
 */
import type { FeedSource } from '../../kernel/feed.ts'
import { type Clock, nextTurn } from '../../platform/clock.ts'
import { Pacer } from '../../platform/pacer.ts'
import { RecentReads } from '../../platform/recent-reads.ts'
import type { LedgerReader } from './reader.ts'

/** Items of each kind to keep: typically 6 kB each, and about 90 kB at most. */
const ITEMS_MAX = 256
/** Of items that are not kept. Most of them come from a block in memory. */
const READS_PER_TURN = 32

export interface SharedReadsPorts {
  /** Returns the present reader. */
  readonly reader: () => Pick<LedgerReader, 'place' | 'entryAt' | 'block' | 'checkpoint'>
  /** Returns the number of leaves that a certificate covers. */
  readonly finalSize: () => number
  readonly clock: Pick<Clock, 'soon'>
}

export function sharedReads({
  reader,
  finalSize,
  clock,
}: SharedReadsPorts): Pick<FeedSource, 'blockOf' | 'entry' | 'block' | 'checkpoint'> {
  const entryAt = share((index) => reader().entryAt(index), clock)
  return {
    blockOf: share((index) => reader().place(index), clock),
    async entry(index) {
      const entry = await entryAt(index)
      // It may have become final since it was read.
      return entry.status === 'ordered' && index < finalSize() ? { ...entry, status: 'final' } : entry
    },
    block: share((height) => reader().block(height, () => {}), clock),
    checkpoint: () => reader().checkpoint(),
  }
}

/** Reads each key once for all followers that want it at about the same time. */
function share<T>(
  read: (key: number) => Promise<T>,
  clock: Pick<Clock, 'soon'>,
): (key: number) => Promise<T> {
  const recent = new RecentReads(ITEMS_MAX, read)
  const pacer = new Pacer(clock, READS_PER_TURN)
  return async (key) => {
    // Followers that never wait for the disk would go through whole blocks while submissions wait.
    await (recent.has(key) ? nextTurn(clock) : pacer.turn())
    return recent.get(key)
  }
}
