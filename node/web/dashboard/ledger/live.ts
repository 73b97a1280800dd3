/**
 * Hears over a WebSocket how long the ledger is. The pages then ask for what they show, so a lost connection leaves no
 * gap.
 */

import { signal } from '@preact/signals'
import { Backoff } from '../../../platform/backoff.ts'
import { Pace } from './pace.ts'

export interface Progress {
  readonly height: number
  /** Leaves of the log, and those that a certificate covers. */
  readonly size: number
  readonly finalSize: number
}

/** What the node said last. Changes only while the page is visible. */
export const progress = signal<Progress | undefined>(undefined)
/** Since when there has been no connection, in ms since 1970; undefined while there is one. */
export const lostSince = signal<number | undefined>(undefined)
/** Counts the refreshes of the page: one every few seconds while it is visible, and fewer if the node is busy. */
export const tick = signal(0)
/** The time of the last refresh, in ms since 1970. */
export const refreshedMs = signal(Date.now())
/** The interval of refreshes while the node is busy, else 0. */
export const pauseMs = signal(0)

const POLL_MS = 500

const backoff = new Backoff({ min: 500, max: 10_000, random: Math.random })

const pace = new Pace(performance.now())
let newest: Progress | undefined
let heard = ''

function show(): void {
  if (document.hidden) return
  const hasNews = progress.value !== newest
  progress.value = newest
  if (pace.isDue(performance.now(), hasNews)) {
    refreshedMs.value = Date.now()
    tick.value++
  }
  pauseMs.value = pace.pauseMs
}
document.addEventListener('visibilitychange', show)
setInterval(show, POLL_MS)

export function connect(): void {
  const socket = new WebSocket(`${location.origin.replace(/^http/, 'ws')}/ws`)
  socket.onopen = () => {
    const params = { topics: ['progress'] }
    socket.send(JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'subscribe', params }))
  }
  socket.onmessage = ({ data }) => {
    backoff.reset()
    lostSince.value = undefined
    const message = JSON.parse(data)
    // The session has ended: the page then asks the reader to sign in.
    if (message.error?.data?.code === 'unauthorized') location.reload()
    if (!message.params) return
    const { event } = message.params
    pace.announce(event.pauseMs)
    // The node repeats the progress when only the pause has changed.
    const text = JSON.stringify(event.progress)
    if (text !== heard) newest = event.progress
    heard = text
    show()
  }
  socket.onclose = () => {
    lostSince.value ??= Date.now()
    pace.announce()
    // After a reconnection the page verifies again, even if the ledger has not grown.
    heard = ''
    setTimeout(connect, backoff.next())
  }
}
