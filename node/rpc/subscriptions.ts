/**
 * Delivers each item of the feed to the subscriptions that want it. All live subscriptions share one follower, so an
 * event is read and serialised once for all sockets. A subscription that starts at a cursor has its own follower, which
 * runs at the pace of its socket.
 */
import type { Claim } from '../../src/ledger/event.ts'
import { claimsOf, type EntryFilter, matchesFilter } from '../api/entry-filter.ts'
import type { EntryView, NodeStatus } from '../api/results.ts'
import type { Topic } from '../api/topics.ts'
import type { FeedItem, FeedKind, FollowOptions, LedgerService, Skipped } from '../kernel/service.ts'
import type { OnShow } from './content.ts'
import { Progress } from './progress.ts'
import type { OnReader } from './readers.ts'
import { claimsInScope, isInScope, type Scope, type Visitor } from './roles.ts'

export interface Subscription {
  readonly id: string
  readonly topics: readonly Topic[]
  readonly filter?: EntryFilter
  readonly visitor: () => Visitor
  /** Leaves out all other entries. */
  readonly scope?: Scope
  /** Index of the first leaf to deliver; by default the end of the log. */
  readonly from?: number
  /** Sends one notification. Must not block. */
  readonly deliver: (text: string) => void
  /** Resolves when the socket can take more, or has closed. `reads` is the number of reads since the last call. */
  readonly drained: (reads: number) => Promise<void>
}

export interface Hub {
  add(subscription: Subscription): void
  remove(subscription: Subscription): void
  /** The number of subscriptions. */
  readonly size: number
}

/** The topic of a notification for each kind of feed item. */
const TOPICS = { entry: 'entries', block: 'blocks', checkpoint: 'checkpoints' } as const satisfies Record<
  FeedKind,
  Topic
>
/** The topics that are items of the feed. */
const KINDS = new Map<Topic, FeedKind>(
  Object.entries(TOPICS).map(([kind, topic]) => [topic, kind as FeedKind]),
)
const kindsOf = ({ topics }: Subscription) => topics.flatMap((topic) => KINDS.get(topic) ?? [])

/** The next leaf for a follower, and the size of the newest certificate that it has. */
type Cursor = Required<Pick<FollowOptions, 'from' | 'certified'>>

/** Delay before a follower retries after an error. */
const RETRY_MS = 1_000

/**
 * `onError` receives each error of reading or delivering. The follower then resumes from its cursor. `onShow` is told of
 * recorded entries only: a live subscription gets each one when it is recorded, before anybody can say something about it.
 * `onReader` is told before each entry of any subscription, which may last for days.
 */
export function createHub(
  service: Pick<LedgerService, 'follow' | 'view'>,
  onError: (error: unknown) => void,
  onShow: OnShow,
  onReader: OnReader = () => undefined,
): Hub {
  const progress = { pages: new Progress(service, 'pages'), programs: new Progress(service, 'programs') }
  const live = new Set<Subscription>()
  /**
   * Number of live subscriptions to each kind of item. It makes adding and removing one take constant time, even among
   * thousands.
   */
  const wanted = new Map<FeedKind, number>()
  const own = new Map<Subscription, AbortController>()
  let shared: { readonly stop: AbortController; readonly kinds: readonly FeedKind[] } | undefined
  /** Where the next shared follower goes on. */
  let cursor: Cursor | undefined

  /** Passes each item to `onItem`, until `signal` aborts. */
  async function follow(
    options: FollowOptions & Cursor,
    onItem: (item: FeedItem | Skipped) => Promise<void> | void,
  ): Promise<void> {
    const { signal } = options
    let at: Cursor = options
    while (!signal.aborted) {
      try {
        for await (const item of service.follow({ ...options, ...at })) {
          // The item was on its way. If another follower has taken over, that one delivers it.
          if (signal.aborted) return
          await onItem(item)
          at = after(item, at)
        }
      } catch (error) {
        onError(error)
        await new Promise<void>((resolve) => setTimeout(resolve, RETRY_MS).unref())
      }
    }
  }

  function countKinds(subscription: Subscription, change: 1 | -1): void {
    for (const kind of kindsOf(subscription)) {
      const count = (wanted.get(kind) ?? 0) + change
      if (count > 0) wanted.set(kind, count)
      else wanted.delete(kind)
    }
  }

  /** Restarts the shared follower if the live subscriptions need other kinds of items than it follows. */
  function updateShared(): void {
    const kinds = [...wanted.keys()]
    if (shared && kinds.every((kind) => shared!.kinds.includes(kind)) && kinds.length > 0) return
    shared?.stop.abort()
    shared = undefined
    if (kinds.length === 0) {
      cursor = undefined
      return
    }
    const stop = new AbortController()
    shared = { stop, kinds }
    // Not left to the feed: another follower may take over before this one has its first item.
    cursor ??= endOf(service.view().status)
    void follow({ kinds, signal: stop.signal, ...cursor }, async (item) => {
      if (item.kind === 'skipped') {
        cursor = after(item, cursor!)
        return
      }
      let subscribers = subscribersOf(item, live)
      const waits =
        item.kind === 'entry' ? subscribers.flatMap(({ visitor }) => onReader(visitor()) ?? []) : []
      if (waits.length > 0) {
        await Promise.all(waits)
        if (stop.signal.aborted) return
        subscribers = subscribersOf(item, live)
      }
      cursor = after(item, cursor!)
      deliver(item, subscribers)
      announceMixed(item, live)
    })
  }

  return {
    get size() {
      return live.size + own.size
    },
    add(subscription) {
      const { from, topics, filter } = subscription
      if (topics.includes('progress'))
        progress[subscription.visitor().isPage ? 'pages' : 'programs'].add(subscription)
      if (from === undefined) {
        live.add(subscription)
        countKinds(subscription, 1)
        updateShared()
        return
      }
      const stop = new AbortController()
      own.set(subscription, stop)
      const kinds = kindsOf(subscription)
      void follow(
        { from, certified: 0, kinds, signal: stop.signal, ...(filter && { filter }) },
        async (item) => {
          if (item.kind === 'skipped') return subscription.drained(item.count)
          if (isVisible(item, subscription)) {
            if (item.kind === 'entry') {
              await onReader(subscription.visitor())
              await onShow(subscription.visitor(), () => [item.entry.id])
            }
            if (!stop.signal.aborted) deliver(item, [subscription])
          } else if (item.kind === 'entry' && isMixedFor(item.entry, subscription)) {
            // That a withheld entry matches a subject is content, too.
            if (filter?.subject !== undefined) await onShow(subscription.visitor(), () => [item.entry.id])
            if (!stop.signal.aborted) announceMixed(item, [subscription])
          }
          return subscription.drained(1)
        },
      )
    },
    remove(subscription) {
      for (const each of Object.values(progress)) each.remove(subscription)
      own.get(subscription)?.abort()
      own.delete(subscription)
      if (!live.delete(subscription)) return
      countKinds(subscription, -1)
      updateShared()
    },
  }
}

function endOf({ size, finalSize }: NodeStatus): Cursor {
  return { from: size, certified: finalSize }
}

function after(item: FeedItem | Skipped, { certified }: Cursor): Cursor {
  return { from: item.next, certified: item.kind === 'checkpoint' ? item.checkpoint.size : certified }
}

/** The live subscriptions that want an item. They share one follower, so each filter applies here. */
function subscribersOf(item: FeedItem, live: Iterable<Subscription>): Subscription[] {
  let claims: readonly Claim[] | undefined
  return [...live].filter((subscription) => {
    const { topics, filter } = subscription
    if (!topics.includes(TOPICS[item.kind]) || !isVisible(item, subscription)) return false
    if (item.kind !== 'entry' || !filter) return true
    claims ??= claimsOf(item.entry.entry)
    return matchesFilter(claims, filter)
  })
}

function isVisible(item: FeedItem, { scope }: Subscription): boolean {
  return scope === undefined || item.kind !== 'entry' || isInScope(item.entry.entry, scope)
}

function isMixedFor({ entry }: EntryView, { topics, scope, filter = {} }: Subscription): boolean {
  if (!scope || !topics.includes('entries') || isInScope(entry, scope)) return false
  return matchesFilter(claimsInScope(entry, scope), filter)
}

/**
 * Tells subscribers of an entry that has events that they want, and others that they may not read. It is a method of its
 * own, because clients expect an entry in each `subscription` notification of the topic.
 */
function announceMixed(item: FeedItem, subscriptions: Iterable<Subscription>): void {
  if (item.kind !== 'entry') return
  const { index } = item.entry
  for (const subscription of subscriptions) {
    if (!isMixedFor(item.entry, subscription)) continue
    const { id, deliver } = subscription
    deliver(
      JSON.stringify({ jsonrpc: '2.0', method: 'subscription.mixed', params: { subscription: id, index } }),
    )
  }
}

function deliver(item: FeedItem, subscriptions: readonly Subscription[]): void {
  if (subscriptions.length === 0) return
  const event = textOf(item)
  for (const { id, deliver } of subscriptions) {
    const params = `{"subscription":${JSON.stringify(id)},"event":${event}}`
    deliver(`{"jsonrpc":"2.0","method":"subscription","params":${params}}`)
  }
}

/** The JSON of recent views: followers at the same place get the same views. */
const texts = new WeakMap<object, string>()

function textOf(item: FeedItem): string {
  const { kind, next } = item
  const view = kind === 'entry' ? item.entry : kind === 'block' ? item.block : item.checkpoint
  const text = texts.get(view) ?? JSON.stringify(view)
  texts.set(view, text)
  return `{"topic":"${TOPICS[kind]}","${kind}":${text},"next":${next}}`
}
