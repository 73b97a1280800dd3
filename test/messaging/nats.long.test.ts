/** The events of a ledger as messages in a real NATS server, while it and the writer crash. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect as connectTcp, createServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { type JetStreamManager, jetstreamManager } from '@nats-io/jetstream'
import { connect, headers } from '@nats-io/transport-node'
import { parseBrokerAddress } from '../../node/platform/broker.ts'
import { systemClock } from '../../node/platform/clock.ts'
import { mirrorLog } from '../../node/sinks/mirrors/mirror-log.ts'
import { openFeedTarget, openMirror } from '../../node/sinks/mirrors/open-target.ts'
import { cloudevents } from '../../node/sources/webhooks/connectors/cloudevents.ts'
import { followNats } from '../../node/sources/webhooks/nats-stream.ts'
import { type Stream, StreamDesk } from '../../node/sources/webhooks/stream-desk.ts'
import { fromUtf8 } from '../../src/bytes.ts'
import type { LogToRead } from '../../src/light/open-log.ts'
import { scratch } from '../cli/run-qat.ts'
import { EVENT } from '../ledger/fixture.ts'
import { type Chain, makeChain } from '../store/fixture.ts'
import { until } from '../support/cluster.ts'
import { copyLog } from '../support/copy-log.ts'
import { type LocalDatabase, startNats } from '../support/databases.ts'
import { logToRead } from '../support/log-to-read.ts'
import { conformsAsSink } from '../support/sink-conformance.ts'
import { type StreamingNode, startStreamingNode } from '../support/streaming-node.ts'

const BLOCKS = 8
const ENTRIES = 300
interface Message {
  readonly subject: string
  readonly id: string
  readonly headers: Readonly<Record<string, string>>
  readonly body: Uint8Array
}

const FOREIGN = { specversion: '1.0', id: 'x', source: 'https://other.example', type: 'build.done' }
const signal = new AbortController().signal

async function manage<T>(url: string, work: (manager: JetStreamManager) => Promise<T>): Promise<T> {
  const connection = await connect({ servers: url })
  try {
    return await work(await jetstreamManager(connection))
  } finally {
    await connection.close()
  }
}

const messagesIn = (url: string, stream: string) =>
  manage(url, async (manager) => {
    const { state } = await manager.streams.info(stream)
    const found: Message[] = []
    for (let seq = state.first_seq; seq <= state.last_seq; seq++) {
      const message = (await manager.streams.getMessage(stream, { seq }))!
      const { subject, header, data } = message
      const headers = Object.fromEntries(header.keys().map((name) => [name.toLowerCase(), header.get(name)]))
      found.push({ subject, id: header.get('Nats-Msg-Id'), headers, body: data })
    }
    return found
  })

describe('the events of a ledger in NATS JetStream', function () {
  this.timeout(180_000)
  let server: LocalDatabase
  let chain: Chain
  let whole: LogToRead

  before(async function () {
    const found = await startNats()
    if (!found) {
      console.log('      skipped: there is no nats-server on this machine')
      return this.skip()
    }
    server = found
    chain = await makeChain(BLOCKS, ENTRIES, 2)
    whole = await logToRead(chain)
  })
  after(() => server?.stop())

  const url = (stream: string) => `${server.url}/${stream}`

  const copy = (log: LogToRead, stream: string) => copyLog(log, url(stream))

  conformsAsSink(() => ({
    port: Number(new URL(server.url).port),
    address: (stream, port) => `nats://127.0.0.1:${port}/${stream}`,
    places: async (stream) => (await messagesIn(server.url, stream)).map(({ id }) => id),
  }))

  it('wait for the other writer if a message with their id is still being replicated', async () => {
    // The acknowledgement of NATS 2.10 with replicas, from a subscriber that stands in for the stream.
    await manage(server.url, ({ streams }) => streams.add({ name: 'flight', subjects: ['elsewhere'] }))
    const connection = await connect({ servers: server.url })
    const callback = (_error, message) => void message.respond('{"stream":"flight","seq":0,"duplicate":true}')
    connection.subscribe('flight.>', { callback })
    await connection.flush()
    const target = await openFeedTarget(url('flight'))
    try {
      await target.prepare()
      await assert.rejects(mirrorLog(await logToRead(chain, 1), target, signal), { code: 'busy' })
    } finally {
      await Promise.all([target.close(), connection.close()])
    }
  })

  it('are there once and in order, although the server is killed again and again', async () => {
    const killing = (async () => {
      for (let kills = 0; kills < 12; kills++) {
        await sleep(50 + Math.random() * 400)
        await server.crash()
        await server.resume()
      }
    })()
    let failures = 0
    for (const height of [1, 3, 6, BLOCKS]) failures += await copy(await logToRead(chain, height), 'killed')
    await killing
    const ids = (await messagesIn(server.url, 'killed')).map(({ id }) => id)
    assert.ok(failures > 0)
    assert.equal(ids.length, BLOCKS * ENTRIES)
    const places = ids.map((id) => Number(id.replace(/\.1$/, '')))
    assert.deepEqual(
      places,
      [...new Set(places)].sort((a, b) => a - b),
    )
  })

  it('are there once if two processes publish them at the same time', async () => {
    await Promise.all([copy(whole, 'twice'), copy(whole, 'twice')])
    const ids = (await messagesIn(server.url, 'twice')).map(({ id }) => id)
    assert.deepEqual([ids.length, new Set(ids).size], [BLOCKS * ENTRIES, BLOCKS * ENTRIES])
  })

  it('go on after the last one if the stream has dropped them all, and are not published twice', async () => {
    await copy(await logToRead(chain, 2), 'dropped')
    await manage(server.url, (manager) => manager.streams.purge('dropped'))
    await copy(whole, 'dropped')
    await copy(whole, 'dropped')
    const found = await messagesIn(server.url, 'dropped')
    assert.equal(found.length, (BLOCKS - 2) * ENTRIES)
    const [{ subject, headers, body }] = found as [Message]
    assert.equal(subject, `dropped.${EVENT.type}`)
    assert.equal(headers['content-type'], 'application/cloudevents+json')
    assert.equal(JSON.parse(fromUtf8(body)).id, 'build-3-0')
  })

  it('stop with an advice if somebody else has published to their stream, or has deleted it', async () => {
    await copy(whole, 'model')
    const ids = (await messagesIn(server.url, 'model')).map(({ id }) => id)
    for (const disturb of [
      (manager: JetStreamManager) => manager.jetstream().publish('shared.other', 'x').then(),
      // It came between two that were under way. The server has refused the first one, and has taken the second one.
      async (manager: JetStreamManager) => {
        const client = manager.jetstream()
        await client.publish('shared.other', 'x')
        await client.publish('shared.event', 'x', { msgID: ids[2 * ENTRIES + 1]! })
      },
      (manager: JetStreamManager) => manager.streams.delete('shared').then(),
    ]) {
      await copy(await logToRead(chain, 2), 'shared')
      await manage(server.url, disturb as never)
      const target = await openFeedTarget(url('shared'))
      await target.prepare()
      await assert.rejects(mirrorLog(whole, target, signal), {
        code: 'changed-mirror',
        message: /delete the stream "shared" and the bucket "shared-mirror"/,
      })
      await target.close()
      await manage(server.url, async ({ streams }) => {
        for (const name of ['shared', 'KV_shared-mirror']) await streams.delete(name)
      })
    }
  })

  it('cannot be compared, and an address that is wrong leads to an advice without the password', async () => {
    await assert.rejects(openMirror(url('killed')), /ask for its proof/)
    const wrong = 'nats://me:secret@127.0.0.1:9/audit'
    await assert.rejects(openFeedTarget(wrong), (error: Error) => {
      assert.match(error.message, /^nats:\/\/127\.0\.0\.1:9\/audit cannot be used\. No server responds there/)
      return true
    })
    await assert.rejects(openFeedTarget(`${server.url}/no.stream`), { code: 'database-access' })
  })

  it('go to a server that asks for a password', async () => {
    const closed = (await startNats('--user', 'me', '--pass', 's/cret'))!
    try {
      const address = (password: string) => `${closed.url.replace('//', `//me:${password}@`)}/audit`
      await assert.rejects(
        openFeedTarget(address('other')),
        /The user, the password or the credentials are wrong/,
      )
      const target = await openFeedTarget(address('s%2Fcret'))
      await target.prepare()
      assert.equal((await mirrorLog(whole, target, signal)).events, BLOCKS * ENTRIES)
      await target.close()
    } finally {
      await closed.stop()
    }
  })
})

describe('a node between two streams of NATS JetStream', function () {
  this.timeout(180_000)
  const { path } = scratch()
  let server: LocalDatabase | undefined
  let node: StreamingNode | undefined

  before(async function () {
    server = await startNats()
    if (!server) this.skip()
  })
  after(async () => {
    node?.kill()
    await server?.stop()
  })

  it('can stop while the server does not answer any more', async () => {
    await manage(server!.url, ({ streams }) => streams.add({ name: 'silent', subjects: ['silent.>'] }))
    let isSilent = false
    const relay = createServer((client) => {
      const upstream = connectTcp(Number(new URL(server!.url).port), '127.0.0.1')
      client.on('data', (bytes) => isSilent || upstream.write(bytes)).once('close', () => upstream.destroy())
      upstream.on('data', (bytes) => isSilent || client.write(bytes)).once('close', () => client.destroy())
    }).listen(0, '127.0.0.1')
    await once(relay, 'listening')
    const address = parseBrokerAddress(`nats://127.0.0.1:${(relay.address() as AddressInfo).port}/silent`)
    const stream: Stream = { name: 'ci', address, connector: cloudevents, source: '*', secrets: [] }
    const stop = new AbortController()
    const logger = { warn: () => {} }
    const desk = new StreamDesk(stream, {
      take: async () => [],
      clock: systemClock,
      logger,
      sealRules: () => [],
      count: () => {},
    })
    const followed = followNats(stream, desk, stop.signal, () => {})
    const isFollowed = () =>
      manage(server!.url, async ({ consumers }) => {
        return (await consumers.info('silent', 'qat-ci').catch(() => undefined))?.num_waiting === 1
      })
    await until(isFollowed)
    isSilent = true
    stop.abort()
    await Promise.race([followed, sleep(20_000).then(() => assert.fail('it waits for the server'))])
    relay.close()
  })

  it('records and publishes each event once, although it and the server are killed', async () => {
    await manage(server!.url, ({ streams }) => streams.add({ name: 'in', subjects: ['in.>'] }))
    const streams = [{ name: 'ci', from: `${server!.url}/in`, source: 'https://ci.example/*' }]
    node = await startStreamingNode(path('ledger'), streams, `${server!.url}/out`)

    const sent: string[] = []
    const publish = (count: number) =>
      manage(server!.url, async (manager) => {
        for (let i = 0; i < count; i++) {
          const id = `e${sent.length}`
          const event = { specversion: '1.0', id, source: 'https://ci.example/web', type: 'build.done' }
          sent.push(id)
          // Half of them in headers and body, as newer senders do it.
          const inHeaders = headers()
          for (const [name, value] of Object.entries(event)) inHeaders.set(`ce-${name}`, value)
          inHeaders.set('Content-Type', 'application/json')
          const client = manager.jetstream()
          if (i % 2 === 0) await client.publish('in.web', '{"ok":true}', { headers: inHeaders })
          else await client.publish('in.web', JSON.stringify({ ...event, data: { ok: true } }))
        }
        // None of these may keep the others back.
        for (const poison of ['', '{', '[]', '{"specversion":"1.0"}', JSON.stringify(FOREIGN)]) {
          await manager.jetstream().publish('in.poison', poison)
        }
      })
    for (const disturb of [node.restart, server!.crash, node.restart, async () => {}]) {
      await publish(50)
      await sleep(Math.random() * 300)
      await disturb()
      if (disturb === server!.crash) await server!.resume()
    }
    const published = async () => {
      const found = await messagesIn(server!.url, 'out').catch(() => [])
      return found
        .map(({ body }) => JSON.parse(fromUtf8(body)))
        .filter(({ source }) => /ci\.example/.test(source))
    }
    await until(async () => (await published()).length >= sent.length + 5, 60_000)
    // A duplicate would arrive before this later message.
    await publish(1)
    await until(async () => (await published()).some(({ id }) => id === sent.at(-1)), 60_000)
    const all = await published()
    const events = all.filter(({ type }) => !type.endsWith('.unreadable'))
    // One for each of the bad messages, however often it was sent.
    assert.equal(all.length - events.length, 5)
    assert.deepEqual(events.map(({ id }) => id).sort(), [...sent].sort())
    const [{ data, authid, authclaims }] = events
    const { scheme, stream } = JSON.parse(authclaims)
    assert.deepEqual([data, authid, scheme], [{ ok: true }, 'stream/ci', 'nats'])
    assert.equal(stream, `${server!.url}/in`)
    // Nothing is left for another node.
    await until(async () => {
      const { num_ack_pending: open, num_pending: waiting } = await manage(server!.url, ({ consumers }) =>
        consumers.info('in', 'qat-ci'),
      )
      return open + waiting === 0
    }, 70_000)
    assert.equal(await node.stop(), 0)
  })
})
