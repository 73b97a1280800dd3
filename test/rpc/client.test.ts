import assert from 'node:assert/strict'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { Readable } from 'node:stream'
import websocket from '@fastify/websocket'
import fastify from 'fastify'
import type { LedgerEvent, Submission } from '../../node/api/results.ts'
import { ClientError, createClient, RpcError } from '../../node/client/transport.ts'
import { BLOCK, EVENT, HASH, type Harness, NEXT, startServer, TOKEN } from './fake-service.ts'

function* repeat<T>(value: T): Generator<T> {
  for (;;) yield value
}

const clientError = (code: string, sentence: RegExp) => (error: unknown) => {
  assert.ok(error instanceof ClientError, String(error))
  assert.equal(error.code, code)
  assert.match(error.message, sentence)
  return true
}

describe('the client', () => {
  let server: Harness
  beforeEach(async () => {
    server = await startServer()
  })
  afterEach(() => server.close())

  it('calls, with and without parameters and token', async () => {
    const client = createClient(server.url, { token: TOKEN })
    assert.deepEqual(await client.call('policy.get'), { policy: 'quorum q\n' })
    const submission = await client.call<Submission>('event.submit', { event: EVENT, wait: 'pending' })
    assert.equal(submission.id, HASH)
  })

  it('throws the errors of the node, with number, code and facts', async () => {
    await assert.rejects(
      createClient(server.url).call('event.submit', { event: EVENT }),
      (error: unknown) => {
        assert.ok(error instanceof RpcError)
        assert.deepEqual(
          [error.rpcCode, error.code, error.data],
          [-32004, 'unauthorized', { code: 'unauthorized' }],
        )
        return true
      },
    )
    await assert.rejects(
      createClient(server.url).call('submission.status', { id: '00'.repeat(32) }),
      (error) => {
        assert.ok(error instanceof RpcError)
        assert.deepEqual(error.facts, { id: '00'.repeat(32) })
        return true
      },
    )
  })

  it('receives events until either side closes the subscription', async () => {
    const events: LedgerEvent[] = []
    const ended: string[] = []
    const client = createClient(server.url)
    const subscribe = () =>
      client.subscribe({
        topics: ['blocks'],
        onEvent: (event) => events.push(event),
        onEnd: (reason) => ended.push(reason),
      })
    const first = await subscribe()
    while (server.service.listeners() === 0) await new Promise((resolve) => setTimeout(resolve, 1))
    server.service.emit({ topic: 'blocks', block: BLOCK })
    while (events.length === 0) await new Promise((resolve) => setTimeout(resolve, 1))
    assert.deepEqual(events, [{ topic: 'blocks', block: BLOCK, next: NEXT }])
    first.close()
    while (ended.length === 0) await new Promise((resolve) => setTimeout(resolve, 1))
    await subscribe()
    await server.close()
    while (ended.length === 1) await new Promise((resolve) => setTimeout(resolve, 1))
    assert.deepEqual(ended, ['', 'The node is stopping.'])
  })

  it('closes the socket to a node that does not answer pings, and keeps one to a node that does', async () => {
    const ended: string[] = []
    const subscribe = (url: string) =>
      createClient(url).subscribe({
        topics: ['blocks'],
        onEvent: () => undefined,
        onEnd: (reason) => ended.push(url === server.url ? 'kept' : reason),
        pingMs: 1_500,
      })
    const kept = await subscribe(server.url)
    // Simulates a stopped process: the socket stays open, but nothing reads it.
    const mute = fastify()
    await mute.register(websocket)
    mute.get('/ws', { websocket: true }, (socket) => {
      socket.once('message', () => socket.send('{"jsonrpc":"2.0","id":1,"result":{"subscription":"1"}}'))
    })
    await mute.listen({ host: '127.0.0.1', port: 0 })
    try {
      await subscribe(`http://127.0.0.1:${(mute.server.address() as AddressInfo).port}`)
      while (ended.length === 0) await new Promise((resolve) => setTimeout(resolve, 10))
      assert.deepEqual(ended, ['it sent nothing for 1.5 s'])
    } finally {
      kept.close()
      mute.websocketServer.clients.forEach((client) => void client.terminate())
      await mute.close()
    }
  })

  it('throws the error that the node returns to a subscription', async () => {
    await assert.rejects(
      createClient(server.url).subscribe({ topics: [], onEvent: () => undefined }),
      (error) => error instanceof RpcError && error.rpcCode === -32602,
    )
  })

  it('reports that a node is unreachable', async () => {
    await server.close()
    const client = createClient(server.url)
    await assert.rejects(
      client.call('policy.get'),
      clientError('unreachable', /cannot be reached: .*ECONNREFUSED/),
    )
    const subscribing = client.subscribe({ topics: ['blocks'], onEvent: () => undefined })
    await assert.rejects(subscribing, clientError('unreachable', /cannot be reached/))
  })

  it('reports that a server speaks no TLS, and that the call was not sent', async () => {
    const plain = await startServer()
    const call = createClient(plain.url.replace('http:', 'https:')).call('policy.get')
    await assert.rejects(call, (error: ClientError) => {
      assert.match(
        error.message,
        /^https:[^ ]+ cannot be reached: the server there does not speak TLS\. Did you mean http:/,
      )
      assert.deepEqual(error.facts, { lasting: true, sent: false })
      return true
    })
    await plain.close()
  })

  it('times out', async () => {
    const slow = await startServer({ checkpoint: () => new Promise(() => undefined) })
    const client = createClient(slow.url, { timeoutMs: 30 })
    await assert.rejects(
      client.call('checkpoint.get'),
      clientError('timeout', /within the 30 ms that were left/),
    )
    await slow.close()
  })
})

describe('the client, when a server is not a node', () => {
  let other: Server
  let answer = ''
  let url: string
  before(async () => {
    other = createServer((_request, response) => response.end(answer))
    await new Promise<void>((resolve) => other.listen(0, '127.0.0.1', resolve))
    url = `http://127.0.0.1:${(other.address() as AddressInfo).port}`
  })
  after(() => other.close())

  for (const text of [
    '<html>',
    '',
    '[]',
    '{}',
    '{"jsonrpc":"2.0","id":2,"result":{}}',
    '{"jsonrpc":"2.0","id":1,"id":1,"result":{}}',
    '{"error":"There is nothing here."}',
    '{"error":{"code":"x","message":"y"}}',
    '{"error":{"code":1,"message":"y","data":{}}}',
  ]) {
    it(`reports it for ${JSON.stringify(text)}`, async () => {
      answer = text
      await assert.rejects(createClient(url).call('policy.get'), clientError('bad-answer', /not from a/))
    })
  }

  it('reads no further if the answer does not end', async () => {
    const endless = createServer((_request, response) => {
      Readable.from(repeat(Buffer.alloc(2 ** 20, ' '))).pipe(response)
    })
    await new Promise<void>((resolve) => endless.listen(0, '127.0.0.1', resolve))
    const { port } = endless.address() as AddressInfo
    try {
      const call = createClient(`http://127.0.0.1:${port}`, { timeoutMs: 10_000 }).call('policy.get')
      await assert.rejects(call, clientError('bad-answer', /not from a/))
    } finally {
      endless.closeAllConnections()
      endless.close()
    }
  })
})
