/**
 * The feed: the log as it grows, in leaf order. It yields each entry, then the block that holds them, whose seal is its
 * last leaf. A follower takes items at its own pace, from the disk while it is behind and live after that. It keeps its
 * own cursor, the index of the next leaf, and resumes from there after a restart, without gaps or repeats.
 *
 * A certificate is no leaf. The feed yields the newest one once the follower has all that it covers. After a restart it
 * may yield it again.
 */

import { errorCode } from '../../src/errors.ts'
import type { Entry } from '../../src/ledger/entry.ts'
import { matches } from '../../src/ledger/pattern.ts'
import { type EntryFilter, hasMatch } from '../api/entry-filter.ts'
import type { BlockView, CheckpointView, EntryView } from '../api/results.ts'
import { BoundedMap } from '../platform/bounded-map.ts'
import { Wakeup } from '../platform/wakeup.ts'
import { FEED_KINDS, type FeedItem, type FeedKind, type FollowOptions, type Skipped } from './service.ts'

/** The position of a block in the tree: its entries start at `firstIndex`, its seal is leaf `size - 1`. */
export interface FeedBlock {
  readonly height: number
  readonly firstIndex: number
  readonly size: number
}

export interface FeedSource {
  /** The number of leaves in the log, and how many of them a certificate covers. */
  readonly size: number
  readonly finalSize: number
  /** Finds the block that holds a leaf. */
  blockOf(index: number): Promise<FeedBlock>
  /** By the index of types: the first leaf in [from, to) with an event of exactly this type. */
  firstOfType(type: string, from: number, to: number): Promise<number | undefined>
  entry(index: number): Promise<EntryView>
  block(height: number): Promise<BlockView>
  checkpoint(): Promise<CheckpointView>
}

interface Wanted {
  readonly kinds: readonly FeedKind[]
  /** A pattern for the type of an event. */
  readonly type: string | undefined
}

/** The feed reports skipped entries once there are this many. */
const SKIPPED_MAX = 16
/** The feed knows the types of events in so many blocks, unless a block has more than TYPES_MAX of them. */
const TYPED_BLOCKS_MAX = 64
const TYPES_MAX = 64

export class Feed {
  readonly #source: FeedSource
  readonly #moves = new Wakeup()
  /** By height. Every node has followers that wait for rare types, and they need not read the entries of other blocks. */
  readonly #types = new BoundedMap<number, readonly string[]>(TYPED_BLOCKS_MAX)

  constructor(source: FeedSource) {
    this.#source = source
  }

  /** Notes what a new block holds. Call it before `moved`. */
  applied(height: number, entries: readonly Pick<Entry, 'claims'>[]): void {
    const types = new Set<string>()
    for (const { claims } of entries) for (const { type } of claims) types.add(type)
    if (types.size <= TYPES_MAX) this.#types.set(height, [...types])
  }

  /** Wakes the followers: the log has grown, or a new certificate covers more of it. */
  moved(): void {
    this.#moves.notify()
  }

  /** Follows the log from the time of this call. The iteration rejects if the store cannot be read. */
  follow(options: FollowOptions): AsyncGenerator<FeedItem | Skipped, void, undefined> {
    const { until = 'ordered', kinds = FEED_KINDS, filter, signal } = options
    const source = this.#source
    const end = () => (until === 'final' ? source.finalSize : source.size)
    const certified = options.certified ?? (options.from === undefined ? source.finalSize : 0)
    const items = this.#items(options.from ?? end(), certified, end, { kinds, type: filter?.type }, signal)
    return filter ? matching(items, filter) : items
  }

  async *#items(
    from: number,
    certifiedBefore: number,
    end: () => number,
    wanted: Wanted,
    signal: AbortSignal,
  ): AsyncGenerator<FeedItem | Skipped, void, undefined> {
    const source = this.#source
    const { kinds } = wanted
    const wantsLeaves = kinds.includes('entry') || kinds.includes('block')
    let next = from
    let certified = certifiedBefore
    while (!signal.aborted) {
      if (next < end() && !wantsLeaves) next = end()
      else if (next < end()) {
        const block = await source.blockOf(next)
        const skipped = await this.#skipBlocks(next, block, end(), wanted)
        if (skipped) {
          yield skipped
          next = skipped.next
          continue
        }
        for await (const item of this.#blockFrom(next, block, wanted)) {
          if (signal.aborted) return
          yield item
        }
        next = block.size
      } else if (kinds.includes('checkpoint') && source.finalSize > certified && source.finalSize <= next) {
        certified = source.finalSize
        yield { kind: 'checkpoint', checkpoint: await source.checkpoint(), next }
      } else await this.#moves.wait({ signal })
    }
  }

  /**
   * Skips old blocks that lack the wanted type, from leaf `from` of `block` on. Otherwise a follower that is new, or was
   * restored with its node, would read every entry of the log. The last block before `end` is never skipped.
   */
  async #skipBlocks(
    from: number,
    block: FeedBlock,
    end: number,
    { kinds, type }: Wanted,
  ): Promise<Skipped | undefined> {
    // A pattern would need a search for each type that it stands for.
    if (type === undefined || type.includes('*') || kinds.includes('block')) return undefined
    if (block.size >= end || this.#types.get(block.height)) return undefined
    const found = await this.#source.firstOfType(type, from, end)
    const { firstIndex } = await this.#source.blockOf(found ?? end - 1)
    return firstIndex > from ? { kind: 'skipped', count: SKIPPED_MAX, next: firstIndex } : undefined
  }

  /** The items of a block from leaf `from` on. */
  async *#blockFrom(
    from: number,
    { height, size }: FeedBlock,
    { kinds, type }: Wanted,
  ): AsyncGenerator<FeedItem | Skipped, void, undefined> {
    const source = this.#source
    const end = kinds.includes('entry') ? size - 1 : from
    const isRuledOut = type !== undefined && this.#types.get(height)?.every((each) => !matches(type, each))
    if (isRuledOut) yield { kind: 'skipped', count: end - from, next: end }
    for (let index = from; !isRuledOut && index < end; index++) {
      const entry = await source.entry(index).catch(undefinedIfPruned)
      if (entry) yield { kind: 'entry', entry, next: index + 1 }
    }
    if (kinds.includes('block')) yield { kind: 'block', block: await source.block(height), next: size }
  }
}

/** Followers get no entries whose content this node has pruned. */
function undefinedIfPruned(error: unknown): undefined {
  if (errorCode(error) !== 'pruned') throw error
}

/** Leaves out the entries that do not match. */
async function* matching(
  items: AsyncIterable<FeedItem | Skipped>,
  filter: EntryFilter,
): AsyncGenerator<FeedItem | Skipped, void, undefined> {
  let count = 0
  for await (const item of items) {
    if (item.kind === 'skipped') count += item.count
    else if (item.kind === 'entry' && !hasMatch(item.entry.entry, filter)) count++
    else yield item
    if (count >= SKIPPED_MAX) {
      yield { kind: 'skipped', count, next: item.next }
      count = 0
    }
  }
}
