/** Events of a ledger from and to a real Kafka, while it and those who use it are killed. */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { Admin, Consumer, type MessageToProduce, Producer } from '@platformatic/kafka'
import { createAuthority, issueCertificate } from '../../node/features/qkd/kme/certificates.ts'
import { ServiceError } from '../../node/kernel/service.ts'
import { systemClock } from '../../node/platform/clock.ts'
import { createLogger } from '../../node/platform/logger.ts'
import { createMeters } from '../../node/platform/metrics.ts'
import { mirrorLog } from '../../node/sinks/mirrors/mirror-log.ts'
import { openFeedTarget } from '../../node/sinks/mirrors/open-target.ts'
import { openStreams } from '../../node/sources/webhooks/config.ts'
import { meterStreams } from '../../node/sources/webhooks/meters.ts'
import type { Received } from '../../node/sources/webhooks/receive.ts'
import { startStreams } from '../../node/sources/webhooks/streams.ts'
import type { JsonObject } from '../../src/json.ts'
import { scratch } from '../cli/run-qat.ts'
import { EVENT } from '../ledger/fixture.ts'
import { type Chain, makeChain } from '../store/fixture.ts'
import { until } from '../support/cluster.ts'
import { copyLog } from '../support/copy-log.ts'
import { startKafka } from '../support/databases.ts'
import { logToRead } from '../support/log-to-read.ts'
import { conformsAsSink } from '../support/sink-conformance.ts'
import { type StreamingNode, startStreamingNode } from '../support/streaming-node.ts'

const BLOCKS = 8
const ENTRIES = 50
/** As Event Hubs demands it. */
const USER = '$ConnectionString'
const PASSWORD =
  'Endpoint=sb://acme.servicebus.windows.net/;SharedAccessKeyName=qat;SharedAccessKey=c2Vj/cmV0+A=='

interface Found {
  readonly partition: number
  readonly key: string
  readonly type: string
  readonly event: JsonObject
}

describe('Kafka', function () {
  this.timeout(300_000)
  const { path } = scratch()
  let server: NonNullable<Awaited<ReturnType<typeof startKafka>>>
  let chain: Chain
  let node: StreamingNode | undefined

  before(async function () {
    const authority = await createAuthority('Kafka', Date.now())
    const names = { commonName: 'broker', uri: 'urn:broker', hosts: ['127.0.0.1'] }
    const { key, cert } = await issueCertificate(authority, names, Date.now())
    await writeFile(path('ca.pem'), authority.cert)
    await writeFile(path('password'), `${PASSWORD}\n`)
    const found = await startKafka({ user: USER, password: PASSWORD, identity: key + cert })
    if (!found) {
      console.log('      skipped: there is no kafka-java on this machine')
      return this.skip()
    }
    server = found
    chain = await makeChain(BLOCKS, ENTRIES, 2)
  })
  after(async () => {
    node?.kill()
    await server?.stop()
  })

  const url = (topic: string) => `${server.url}/${topic}`
  const base = () => ({ clientId: 'test', bootstrapBrokers: [server.url.slice('kafka://'.length)] })

  async function manage<T>(work: (admin: Admin) => Promise<T>): Promise<T> {
    const admin = new Admin(base())
    return work(admin).finally(() => admin.close())
  }

  async function send(messages: readonly MessageToProduce[]): Promise<void> {
    const producer = new Producer({ ...base(), idempotent: true })
    await producer.send({ messages: [...messages] }).finally(() => producer.close())
  }

  /** What consumers see that leave out transactions without an end. */
  async function messagesIn(topic: string): Promise<Found[]> {
    const consumer = new Consumer({ ...base(), groupId: 'test', isolationLevel: 1 })
    try {
      const { id, partitions } = (await consumer.metadata({ topics: [topic] })).topics.get(topic)!
      const ends = (await consumer.listOffsets({ topics: [topic] })).get(topic)!
      const found: Found[] = []
      for (const [partition, end] of ends.entries()) {
        for (let at = 0n; at < end; ) {
          const place = { partition, fetchOffset: at, currentLeaderEpoch: -1, lastFetchedEpoch: -1 }
          const topics = [{ topicId: id, partitions: [{ ...place, partitionMaxBytes: 2 ** 20 }] }]
          const { responses } = await consumer.fetch({ node: partitions[partition]!.leader, topics })
          for (const { attributes, firstOffset, lastOffsetDelta, records } of responses[0]?.partitions[0]
            ?.records ?? []) {
            at = firstOffset + BigInt(lastOffsetDelta) + 1n
            // Marks of transactions.
            if (attributes & 32) continue
            for (const { key, value, headers } of records) {
              const event = JSON.parse(String(value))
              found.push({ partition, key: String(key), type: String(headers[0]?.[1]), event })
            }
          }
        }
      }
      return found
    } finally {
      await consumer.close()
    }
  }

  const placesIn = async (topic: string) =>
    (await messagesIn(topic)).map(({ event }) => Number(String(event.auditplace).replace(/\.1$/, '')))

  conformsAsSink(() => ({
    port: Number(new URL(server.url).port),
    address: (topic, port) => `kafka://127.0.0.1:${port}/${topic}`,
    places: async (topic) => (await messagesIn(topic)).map(({ event }) => String(event.auditplace)),
    redirects: true,
  }))

  it('gets each event of a ledger once and in order, although it and the writers are killed', async () => {
    let isOver = false
    const killing = (async () => {
      for (let kills = 0; kills < 2 && !isOver; kills++) {
        await sleep(500 + Math.random() * 1_000)
        await server.crash()
        await server.resume()
      }
    })()
    let failures = 0
    for (let height = 1; height <= BLOCKS; height++) {
      // Half of the writers disappear in the middle of their work.
      failures += await copyLog(await logToRead(chain, height), url('killed'), (target) => {
        if (Math.random() < 0.5) setTimeout(() => void target.close().catch(() => {}), Math.random() * 100)
      })
    }
    isOver = true
    await killing
    const places = await placesIn('killed')
    assert.ok(failures > 0)
    assert.equal(places.length, BLOCKS * ENTRIES)
    assert.deepEqual(
      places,
      [...new Set(places)].sort((a, b) => a - b),
    )
  })

  it('gets them once if two processes publish them at the same time', async () => {
    const heights = async () => {
      for (const height of [2, 5, BLOCKS]) await copyLog(await logToRead(chain, height), url('twice'))
    }
    await Promise.all([heights(), heights()])
    const places = await placesIn('twice')
    assert.deepEqual([places.length, new Set(places).size], [BLOCKS * ENTRIES, BLOCKS * ENTRIES])
  })

  it('gets them as CloudEvents, and those of one source in order, if the topic has several partitions', async () => {
    await manage((admin) => admin.createTopics({ topics: ['wide'], partitions: 3, replicas: 1 }))
    await copyLog(await logToRead(chain, 2), url('wide'))
    const found = await messagesIn('wide')
    assert.equal(found.length, 2 * ENTRIES)
    assert.equal(new Set(found.map(({ partition }) => partition)).size, 1)
    const [{ key, type, event }] = found as [Found]
    assert.deepEqual([key, type], [EVENT.source, 'application/cloudevents+json; charset=UTF-8'])
    assert.equal(event.id, 'build-1-0')
  })

  it('leads to an advice if the topic was deleted, or the address is wrong', async () => {
    await copyLog(await logToRead(chain, 1), url('gone'))
    await manage((admin) => admin.deleteTopics({ topics: ['gone'] }))
    const target = await openFeedTarget(url('gone'))
    await assert.rejects(target.prepare(), {
      code: 'changed-mirror',
      message: /delete the topic "gone-mirror"/,
    })
    await target.close()
    const absent = await openFeedTarget('kafka://me:secret@127.0.0.1:9/audit')
    await assert.rejects(absent.prepare(), ({ message }: Error) => {
      assert.match(message, /^kafka:\/\/127\.0\.0\.1:9\/audit cannot be used\. No server responds there/)
      return !message.includes('secret')
    })
    await absent.close()
  })

  it('takes TLS and a password, as Azure Event Hubs does', async () => {
    const address = (file: string) =>
      `kafka://${USER}@${server.safe}/safe?passwordFile=${path(file)}&tlsCAFile=${path('ca.pem')}`
    const wrong = await openFeedTarget(address('ca.pem'))
    await assert.rejects(wrong.prepare(), {
      code: 'database-access',
      message: /The user, the password or the method/,
    })
    await wrong.close()
    const target = await openFeedTarget(address('password'))
    await target.prepare()
    const { events } = await mirrorLog(await logToRead(chain, 1), target, new AbortController().signal)
    await target.close()
    assert.equal(events, ENTRIES)
  })

  it('gives the partitions of a topic to several nodes, and those of a node that ends to the others', async () => {
    await manage((admin) => admin.createTopics({ topics: ['shared'], partitions: 4, replicas: 1 }))
    const streams = [{ name: 'shared', from: url('shared'), source: '*' }]
    const taken: string[][] = [[], []]
    let hasFailed = false
    const nodes = taken.map((ids) => {
      const stop = new AbortController()
      const take = async ({ events }: Received) => {
        // Once a disk is full. None of these may be missing.
        if (!hasFailed && events.length > 0) {
          hasFailed = true
          throw new ServiceError('unavailable', 'The disk is full.')
        }
        ids.push(...events.map(({ id }) => String(id)))
        return events.map(({ source, id }) => ({ source: source!, id: id! }))
      }
      const ports = {
        take,
        clock: systemClock,
        sealRules: () => [],
        meters: createMeters({}),
        messages: meterStreams({ meters: createMeters({}) }),
        logger: createLogger('test', process.env.QAT_TEST_LOG ?? 'silent'),
      }
      const ended = startStreams(openStreams(path(), { streams }), ports, stop.signal)
      return { ended, stop: () => stop.abort() }
    })
    const sent: string[] = []
    const publish = (count: number) =>
      send(
        Array.from({ length: count }, (_, i) => {
          const id = `s${sent.length}`
          sent.push(id)
          return { topic: 'shared', partition: i % 4, value: Buffer.from(JSON.stringify({ ...EVENT, id })) }
        }),
      )
    const areComplete = () => new Set(taken.flat()).size === sent.length
    await until(async () => {
      await publish(8)
      return taken.every(({ length }) => length > 0)
    }, 60_000)
    await until(areComplete, 60_000)
    nodes[0]!.stop()
    await nodes[0]!.ended
    await publish(40)
    await until(areComplete, 60_000)
    nodes[1]!.stop()
    await nodes[1]!.ended
  })

  it('gives events to a node, which records and publishes each once, although both are killed', async () => {
    await manage((admin) => admin.createTopics({ topics: ['in', 'azure'], partitions: 3, replicas: 1 }))
    const safe = `${USER}@${server.safe}/azure?passwordFile=${path('password')}&tlsCAFile=${path('ca.pem')}`
    const azure = 'https://management.azure.com/*'
    const streams = [
      { name: 'ci', from: url('in'), source: 'https://ci.example/*' },
      { name: 'azure', from: `kafka://${safe}`, connector: 'azure-monitor', source: azure },
    ]
    node = await startStreamingNode(path('ledger'), streams, url('out'))
    const sent: string[] = []
    const publish = async (count: number) => {
      const messages = Array.from({ length: count }, (_, i): MessageToProduce => {
        const id = `e${sent.length}`
        const event = { specversion: '1.0', id, source: 'https://ci.example/web', type: 'build.done' }
        sent.push(id)
        if (i % 2 > 0)
          return { topic: 'in', value: Buffer.from(JSON.stringify({ ...event, data: { ok: true } })) }
        // Half of them in headers and body.
        const attributes = Object.entries(event).map(([name, value]) => [`ce_${name}`, value] as const)
        const headers = [...attributes, ['content-type', 'application/json'] as const]
        return {
          topic: 'in',
          value: Buffer.from('{"ok":true}'),
          headers: new Map(headers.map(([name, value]) => [Buffer.from(name), Buffer.from(value)])),
        }
      })
      const foreign = { specversion: '1.0', id: 'x', source: 'https://other.example', type: 'build.done' }
      // None of these may keep the others back.
      const poison = ['', '{', '[]', '{"specversion":"1.0"}', JSON.stringify(foreign)]
      const record = (i: number) => ({
        time: '2026-01-31T12:00:00Z',
        resourceId: '/SUBSCRIPTIONS/1/resourceGroups/shop',
        category: 'Administrative',
        operationName: `write ${sent.length} ${i}`,
      })
      const records = {
        topic: 'azure',
        value: Buffer.from(JSON.stringify({ records: [record(1), record(2)] })),
      }
      // The second one is a repetition.
      await send([
        ...messages,
        ...poison.map((text) => ({ topic: 'in', value: Buffer.from(text) })),
        records,
        records,
      ])
    }
    for (const disturb of [node.restart, server.crash, node.restart, async () => {}]) {
      await publish(50)
      await sleep(Math.random() * 300)
      await disturb()
      if (disturb === server.crash) await server.resume()
    }
    const published = async (source: RegExp) =>
      (await messagesIn('out').catch(() => [])).flatMap(({ event }) =>
        source.test(String(event.source)) ? [event] : [],
      )
    await until(async () => (await published(/ci\.example/)).length >= sent.length + 5, 120_000)
    await until(async () => (await published(/azure/)).length >= 8, 60_000)
    // A duplicate would arrive before these later messages.
    await publish(1)
    await until(async () => (await published(/ci\.example/)).some(({ id }) => id === sent.at(-1)), 60_000)
    await until(async () => (await published(/azure/)).length >= 10, 60_000)
    const all = await published(/ci\.example/)
    const events = all.filter(({ type }) => !String(type).endsWith('.unreadable'))
    // One for each of the bad messages, however often it was sent.
    assert.equal(all.length - events.length, 5)
    assert.deepEqual(events.map(({ id }) => id).sort(), [...sent].sort())
    const [{ data, authid, authclaims }] = events as [JsonObject]
    const { scheme, stream } = JSON.parse(String(authclaims))
    assert.deepEqual([data, authid, scheme, stream], [{ ok: true }, 'stream/ci', 'kafka', url('in')])
    const records = await published(/azure/)
    assert.equal(records.length, 10)
    assert.equal(records[0]!.type, 'com.azure.monitor.Administrative')
    assert.equal(await node.stop(), 0)
  })
})
