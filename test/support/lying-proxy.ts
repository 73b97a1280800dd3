/** An HTTP server in front of a node that changes some of its answers: a node that lies to its clients. */
import { once } from 'node:events'
import { createServer, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { fastifyWebsocket } from '@fastify/websocket'
import { fastify } from 'fastify'
import { isObject, type Json, type JsonObject } from '../../src/json.ts'
import { entryFromJson } from '../../src/ledger/entry.ts'

/** By method: makes the false result of the true one. `subscription` gets the event of each notification. */
export type Lies = Record<string, (result: JsonObject, params: JsonObject) => JsonObject>

export interface LyingProxy {
  readonly url: string
  /** May be changed at any time. */
  lies: Lies
  /** By method: the node is asked with these parameters instead. */
  swaps?: Record<string, (params: JsonObject) => JsonObject>
  /** Makes the false content of a file of the log. */
  files?: (path: string, bytes: Uint8Array) => Uint8Array
  /** Requests for these files or methods are never answered. */
  ignored?: RegExp
  /** These files are refused, as if the reader lacked the right. */
  denied?: RegExp
  /** Submissions of entries do not reach the node, and are said to be final. */
  swallows?: boolean
  /** Responds to every HTTP request in the place of the node. The other lies then do not apply. */
  intercept?: (request: IncomingMessage, body: Buffer) => Promise<{ status: number; bytes: Uint8Array }>
  close(): Promise<void>
}

export async function startLyingProxy(node: string, lies: Lies = {}): Promise<LyingProxy> {
  const server = createServer(async (request, response) => {
    const { method = 'GET', url = '', headers } = request
    const body = await buffer(request)
    if (proxy.intercept) {
      const { status, bytes } = await proxy.intercept(request, body)
      return void response.writeHead(status).end(bytes)
    }
    if (proxy.ignored?.test(`${url} ${body}`)) return
    if (proxy.denied?.test(url)) return void response.writeHead(403).end()
    if (proxy.swallows && body.includes('"entry.submit"')) {
      const { id, params } = JSON.parse(String(body)) as { id: number; params: JsonObject }
      const result = { id: entryFromJson(params.entry!).id, status: 'final', index: 99, height: 9 }
      response.writeHead(200, { 'content-type': 'application/json' })
      return void response.end(JSON.stringify({ jsonrpc: '2.0', id, result }))
    }
    const { authorization, 'content-type': type } = headers
    const answer = await fetch(`${node}${url}`, {
      method,
      headers: { ...(authorization && { authorization }), ...(type && { 'content-type': type }) },
      ...(body.length > 0 && { body: swapped(String(body)) }),
    })
    const said = Buffer.from(await answer.arrayBuffer())
    response.writeHead(answer.status, { 'content-type': answer.headers.get('content-type') ?? 'text/plain' })
    if (method === 'POST') response.end(falsified(JSON.parse(String(body)), JSON.parse(String(said))))
    else response.end(answer.ok && proxy.files ? proxy.files(url, said) : said)
  })
  const sockets = fastify()
  await sockets.register(fastifyWebsocket)
  sockets.get('/ws', { websocket: true }, (client, { url }) => {
    const upstream = new WebSocket(`${node.replace(/^http/, 'ws')}${url}`)
    const opened = once(upstream, 'open')
    client.on('message', (data) => void opened.then(() => upstream.send(swapped(String(data)))))
    upstream.addEventListener('message', ({ data }) => {
      const said = JSON.parse(String(data))
      const lie = said.method === 'subscription' ? proxy.lies.subscription : undefined
      if (lie) said.params.event = lie(said.params.event, {})
      client.send(JSON.stringify(said))
    })
    client.on('close', () => upstream.close())
    upstream.addEventListener('close', () => client.close())
  })
  await sockets.ready()
  server.on('upgrade', (...request) => sockets.server.emit('upgrade', ...request))
  function swapped(text: string): string {
    const call = JSON.parse(text) as JsonObject
    const swap = proxy.swaps?.[String(call.method)]
    return swap ? JSON.stringify({ ...call, params: swap(call.params as JsonObject) }) : text
  }
  function falsified(call: JsonObject, said: Json): string {
    const lie = proxy.lies[String(call.method)]
    if (!lie || !isObject(said) || !isObject(said.result)) return JSON.stringify(said)
    return JSON.stringify({ ...said, result: lie(said.result, call.params as JsonObject) })
  }
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const proxy: LyingProxy = {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    lies,
    async close() {
      for (const client of sockets.websocketServer.clients) client.terminate()
      server.closeAllConnections()
      await new Promise((resolve) => server.close(resolve))
    },
  }
  return proxy
}
