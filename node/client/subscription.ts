/** A subscription at one node, as an async iterable whose reader sets the pace. */

import { isObject } from '../../src/json.ts'
import { notificationCheck } from '../api/answers.ts'
import type { EntryFilter } from '../api/entry-filter.ts'
import type { LedgerEvent } from '../api/results.ts'
import type { Topic } from '../api/topics.ts'
import { OperationError } from '../platform/operation-error.ts'
import { Wakeup } from '../platform/wakeup.ts'
import { notifyMixed } from './mixed-notice.ts'
import { clientOf, type Target } from './rpc.ts'

export interface Subscribing {
  readonly topics: readonly Topic[]
  readonly filter: EntryFilter
  /** The index of the first leaf; by default the end of the log. */
  readonly from?: number | undefined
  /** Ends the subscription if the node is cut off from the others, because it would stay silent. */
  readonly leavesStalled?: boolean
  /** The node has confirmed the subscription. */
  readonly onOpen?: () => void
}

export interface Notifications {
  readonly events: readonly LedgerEvent[]
  /** The index at which a later subscription continues after these events. */
  readonly next: number | undefined
}

/** A WebSocket cannot be paused. With so many unread events it is closed, and opened again when they have been read. */
const UNREAD_MAX = 512

/**
 * Yields the events that have arrived since the last step. Each is checked against the filter and its own id, and none is
 * verified. Throws OperationError `connection-lost` with the index `facts.next` when the connection ends.
 */
export async function* subscription(target: Target, wanted: Subscribing): AsyncGenerator<Notifications> {
  const { onOpen, ...again } = wanted
  let next = yield* untilOverflow(target, wanted)
  for (;;) next = yield* untilOverflow(target, { ...again, from: next })
}

async function* untilOverflow(
  target: Target,
  { topics, filter, from, leavesStalled, onOpen }: Subscribing,
): AsyncGenerator<Notifications, number | undefined> {
  const { rpc, signal } = target
  const isFiltered = Object.keys(filter).length > 0
  const check = notificationCheck(isFiltered ? filter : undefined, from)
  // Progress does not wait for the entries that are still to be sent.
  const hasLeaves = topics.includes('entries') || topics.includes('blocks')
  let unread: LedgerEvent[] = []
  let endedBy: string | undefined
  let isFull = false
  const arrivals = new Wakeup()
  const socket = await clientOf(target, rpc).subscribe({
    // Certificates keep the cursor recent if no entry matches for long.
    topics: [...new Set([...topics, 'checkpoints' as const])],
    ...(isFiltered && { filter }),
    ...(from !== undefined && { from }),
    onEvent(event) {
      if (!isFull) isFull = unread.push(event) >= UNREAD_MAX
      if (isFull) socket.close()
      arrivals.notify()
    },
    onEnd(reason) {
      endedBy ??= reason
      arrivals.notify()
    },
    onMixed: (index) => notifyMixed(target, [index]),
    onStatus({ ready }) {
      if (!leavesStalled || !isObject(ready) || ready.final !== false) return
      endedBy = 'nothing becomes final there'
      socket.close()
    },
  })
  let next = from
  try {
    onOpen?.()
    for (;;) {
      signal?.throwIfAborted()
      const arrived = unread
      unread = []
      const events: LedgerEvent[] = []
      try {
        for (const event of arrived) {
          check(event)
          if (event.topic !== 'progress' || !hasLeaves) next = cursorAfter(event, next)
          if (topics.includes(event.topic)) events.push(event)
        }
      } catch (error) {
        if (events.length > 0) yield { events, next }
        throw error
      }
      if (arrived.length > 0) yield { events, next }
      else if (isFull) return next
      else if (endedBy !== undefined) throw connectionLost(rpc, endedBy, next)
      else await arrivals.wait()
    }
  } finally {
    socket.close()
  }
}

/** It never moves back, so that no node can make a later subscription repeat an entry. */
function cursorAfter(event: LedgerEvent, before = 0): number {
  const told = Number.isSafeInteger(event.next) ? event.next : 0
  return Math.max(before, event.topic === 'entries' ? event.entry.index! + 1 : told)
}

function connectionLost(rpc: string, reason: string, next: number | undefined): OperationError {
  const message = `The connection to ${rpc} ended${reason === '' ? '' : ` (${reason})`}.`
  return new OperationError('connection-lost', message, { rpc, ...(next !== undefined && { next }) })
}
