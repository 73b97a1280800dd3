/**
 * Open Overview pages without a browser, which would need most of the machine. They run the dashboard's own code for its pace
 * and its counts, and fetch what its light client needs. They verify nothing, because real pages do that on other machines.
 * test/browser/open-pages.long.test.ts compares their requests
 * with those of the real page.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { batchingSend } from '../../node/client/batching-send.ts'
import type { LedgerReader } from '../../node/client/reader-types.ts'
import { openWebSocket } from '../../node/client/web-socket.ts'
import { Pace } from '../../node/web/dashboard/ledger/pace.ts'
import { ACTIVITY_SHOWN, loadSummary, summaryVersion } from '../../node/web/dashboard/overview/summary.ts'
import { CHECKPOINT_PATH, updatePath } from '../../src/light/tile-source.ts'
import type { NodeId } from '../../src/merkle/geometry.ts'
import { consistencyNodes, rootNodes } from '../../src/merkle/proof.ts'
import { nodeTile, tilePath, tileWidth } from '../../src/merkle/tiles.ts'
import { LeanPool, prepareGet, preparePost } from './lean-http.ts'

export interface Asked {
  readonly answered: number
  readonly refused: number
}

/** Is told of each request: the path of a GET, or the body of a POST. */
export type OnRequest = (request: string) => void

const CONNECTIONS = 64
const POLL_MS = 500
const ANSWER_MS = 120_000
/** By this header, the node knows a page. */
const HEADERS = 'sec-fetch-site: same-origin\r\n'

/**
 * Opens pages, and waits until they have loaded. Returns a function that closes them, and returns how many of their requests
 * were answered in full since, and how many were not.
 */
export async function openPages(
  urls: readonly string[],
  count: number,
  onRequest: OnRequest = () => {},
): Promise<() => Asked> {
  const pools = urls.map((url) => new LeanPool([url], CONNECTIONS))
  const asked = { answered: 0, refused: 0 }
  const pages = Array.from({ length: count }, (_, i) => {
    const at = i % urls.length
    // People open their pages at different times.
    const pace = new Pace(performance.now() - (i / count) * 5_000)
    return new Page({ url: urls[at]!, pool: pools[at]!, asked, onRequest }, pace)
  })
  const timer = setInterval(() => {
    for (const page of pages) page.poll(false)
  }, POLL_MS)
  const close = () => {
    clearInterval(timer)
    for (const page of pages) page.close()
    const counted = { ...asked }
    for (const pool of pools) pool.close()
    return counted
  }
  try {
    await Promise.all(pages.map(({ loaded }) => loaded))
  } catch (error) {
    close()
    throw error
  }
  asked.answered = 0
  return close
}

interface Site {
  readonly url: string
  readonly pool: LeanPool
  readonly asked: { answered: number; refused: number }
  readonly onRequest: OnRequest
}

class Page {
  readonly loaded: Promise<void>
  readonly #site: Site
  readonly #pace: Pace
  readonly #socket: WebSocket
  readonly #call: LedgerReader['call']
  /** The browser's cache: tiles never change. */
  readonly #cached = new Set<string>()
  #following = Promise.resolve()
  #heard = ''
  #size: number | undefined
  #tick = 0
  #version = ''
  #total = 0
  /** The leaves of the listed events that are not verified yet. */
  #unplaced: readonly number[] = []
  #verifiedSize = 0

  constructor(site: Site, pace: Pace) {
    this.#site = site
    this.#pace = pace
    const send = batchingSend(async (url, { body }) => {
      const response = await this.#request(String(body), preparePost('/rpc', body!, HEADERS))
      return { ...response, url, ok: response.status === 200, headers: {} }
    })
    this.#call = (method, ...[params = {}]) =>
      send({ base: site.url, timeoutMs: ANSWER_MS, method, params } as never) as never
    this.#socket = openWebSocket(`${site.url.replace(/^http/, 'ws')}/ws`, { origin: site.url }).socket
    this.loaded = this.#load()
  }

  poll(hasNews: boolean): void {
    if (this.#size === undefined || !this.#pace.isDue(performance.now(), hasNews)) return
    this.#tick++
    this.#refresh().catch(() => {})
  }

  close(): void {
    this.#socket.close()
  }

  async #load(): Promise<void> {
    const socket = this.#socket
    const call = { jsonrpc: '2.0', id: 1, method: 'subscribe', params: { topics: ['progress'] } }
    socket.onopen = () => socket.send(JSON.stringify(call))
    socket.onmessage = ({ data }) => this.#hear(JSON.parse(data).params?.event)
    while (this.#size === undefined) {
      if (socket.readyState === WebSocket.CLOSED) throw new Error('a page could not connect')
      await sleep(50)
    }
    await Promise.all([this.#refresh(), this.#following])
  }

  #hear(
    event: { readonly progress: { readonly size: number }; readonly pauseMs?: number } | undefined,
  ): void {
    if (!event) return
    this.#pace.announce(event.pauseMs)
    const text = JSON.stringify(event.progress)
    if (text === this.#heard) return
    this.#heard = text
    this.#size = event.progress.size
    this.#following = this.#following.then(() => this.#follow()).catch(() => {})
    this.poll(true)
  }

  async #refresh(): Promise<void> {
    const version = summaryVersion(this.#size, this.#tick)
    const isStale = version !== this.#version
    this.#version = version
    await Promise.all([this.#call('alerts.list'), this.#call('cluster.status'), isStale && this.#count()])
  }

  async #count(): Promise<void> {
    const { filter, events } = await loadSummary(this.#call, undefined, new AbortController().signal)
    if (events.total === this.#total) return
    this.#total = events.total
    const listed = await this.#call('event.list', { ...filter, limit: ACTIVITY_SHOWN })
    this.#unplaced = listed.events.map(({ index }) => index)
    await this.#place()
  }

  /** Fetches what the light client needs for a step. */
  async #follow(): Promise<void> {
    const note = await this.#get(CHECKPOINT_PATH)
    const [before, size] = [this.#verifiedSize, Number(note.toString('latin1').split('\n', 2)[1])]
    await this.#get(updatePath(1))
    if (size <= before) return
    this.#verifiedSize = size
    const growth = before === 0 ? [] : [rootNodes(before), ...consistencyNodes(before, size)]
    await this.#fetchTiles([...growth.flat(), ...rootNodes(size)])
    await this.#place()
  }

  async #place(): Promise<void> {
    const covered = this.#unplaced.filter((index) => index < this.#verifiedSize)
    this.#unplaced = this.#unplaced.filter((index) => index >= this.#verifiedSize)
    await this.#fetchTiles(covered.map((index) => ({ level: 0, index })))
  }

  async #fetchTiles(nodes: readonly NodeId[]): Promise<void> {
    const paths = nodes
      .map(nodeTile)
      .map(({ level, index }) =>
        tilePath({ level, index, width: tileWidth(level, index, this.#verifiedSize) }),
      )
    const missing = [...new Set(paths)].filter((path) => !this.#cached.has(path))
    for (const path of missing) this.#cached.add(path)
    await Promise.all(missing.map((path) => this.#get(path)))
  }

  async #get(path: string): Promise<Buffer> {
    return (await this.#request(`/${path}`, prepareGet(`/${path}`, HEADERS))).body
  }

  async #request(what: string, bytes: Buffer) {
    const { pool, asked, onRequest } = this.#site
    onRequest(what)
    const response = await pool.exchange(bytes).catch((error: unknown) => {
      asked.refused++
      throw error
    })
    const { status, body } = response
    // A page asks for the next change of the members, which does not exist.
    const isAnswered = status === 404 || (status === 200 && !body.includes('"error":{"code"'))
    asked[isAnswered ? 'answered' : 'refused']++
    return response
  }
}
