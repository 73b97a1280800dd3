/** Each source with its counterpart, for the conformance test. A subject is undefined if its server is not installed. */
import { once } from 'node:events'
import { appendFile, mkdir, rename, rm, symlink } from 'node:fs/promises'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { gzipSync } from 'node:zlib'
import { PutObjectCommand } from '@aws-sdk/client-s3'
import { CreateQueueCommand, SendMessageCommand, SQSClient } from '@aws-sdk/client-sqs'
import { BlobServiceClient } from '@azure/storage-blob'
import { jetstreamManager } from '@nats-io/jetstream'
import { connect } from '@nats-io/transport-node'
import { Admin, Producer } from '@platformatic/kafka'
import { type LedgerSource, ledgerOutput } from '../../node/plugin/ledger-sources.ts'
import { type RunnerPorts, runSource } from '../../node/plugin/source-runner.ts'
import { trailSources } from '../../node/sources/cloudtrail/source/trail-sources.ts'
import { readLogs } from '../../node/sources/collector/config.ts'
import { fileSource } from '../../node/sources/collector/file-source.ts'
import { oktaSource } from '../../node/sources/collector/okta-source.ts'
import type { LogPorts } from '../../node/sources/collector/prepare-line.ts'
import { OutboxSource } from '../../node/sources/postgres/outbox-source.ts'
import { openStreams } from '../../node/sources/webhooks/config.ts'
import { startRedelivery } from '../../node/sources/webhooks/github-redelivery.ts'
import { meterStreams } from '../../node/sources/webhooks/meters.ts'
import { startStreams } from '../../node/sources/webhooks/streams.ts'
import { BUCKET, record, TestKey, TrailWriter, writeObjects } from '../../scripts/support/trail-writer.ts'
import { EVENT } from '../ledger/fixture.ts'
import { startAzurite } from '../support/azurite.ts'
import { startKafka, startNats, startPostgres } from '../support/databases.ts'
import { startMoto } from '../support/moto.ts'
import { sql } from '../support/outbox-table.ts'
import { type Relay, startRelay } from '../support/relay.ts'
import { startSeaweedfs } from '../support/seaweedfs.ts'
import { setEnv } from '../support/set-env.ts'
import type { SourceHost } from '../support/source-host.ts'

export interface Subject {
  run(signal: AbortSignal): Promise<unknown>
  /** The text of a valid record. Undefined for a source that has no records of its own. */
  readonly good?: (number: number) => string
  /** The text of a record that cannot become an event. */
  readonly bad?: string
  /** For a source that leaves a bad record in the other system, instead of recording its digest. Returns those that it has removed. */
  removeBad?(): Promise<unknown[]>
  /** Hands these records to the other system, in one file or batch if it has such. */
  deliver?(records: readonly string[]): Promise<unknown>
  /** The other system stops responding, or cannot be read. */
  disturb(): unknown
  mend(): unknown
  /** Waits until the other system has noticed that the source has stopped. */
  afterStop?(): unknown
  stop?(): unknown
}

export interface Setting {
  readonly host: SourceHost
  readonly ports: RunnerPorts & LogPorts
  readonly dir: string
}

/** Whether one has ended cannot be observed. */
const LONG_POLL_MS = 21_000

const running =
  ({ host, ports }: Setting, source: () => LedgerSource) =>
  (signal: AbortSignal) => {
    const opened = source()
    return runSource(opened, ledgerOutput(host.kernel, opened.principal, host.cursors), ports, signal)
  }

const behind = (relay: Relay, ...stops: (() => unknown)[]) => ({
  disturb: () => relay.silence(),
  mend: () => relay.resume(),
  async stop() {
    relay.close()
    for (const stop of stops) await stop()
  },
})

/** For services that cannot be installed. */
async function standIn(listener: RequestListener) {
  const server = createServer(listener).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const relay = await startRelay((server.address() as AddressInfo).port)
  return { url: `http://127.0.0.1:${relay.port}`, relay, close: () => server.close().closeAllConnections() }
}

const logAt = (kind: string, from: string, source?: string) =>
  readLogs('/', { logs: [{ kind, from, source }] })[0]!
const linesOf = (records: readonly string[]) => records.map((text) => `${text}\n`).join('')

const trail = new TrailWriter({ key: new TestKey() })
const TRAIL_RECORDS = { good: (number: number) => JSON.stringify(record(number)), bad: '{"eventID":}' }
const trailFile = (records: readonly string[]) => ({
  key: trail.log(Date.now(), []).key,
  bytes: gzipSync(`{"Records":[${records.join(',')}]}`),
})

const STREAM_RECORDS = {
  good: (number: number) => JSON.stringify({ ...EVENT, id: `${number}` }),
  bad: '{"id":',
}
function following({ host, ports, dir }: Setting, from: string) {
  const streams = openStreams(dir, { streams: [{ name: 'bus', from, source: '*' }] })
  const take = async ({ events }) =>
    events.map((event) => ({ source: event.source, id: event.id, error: host.submit(event).error }))
  const messages = meterStreams(ports)
  return (signal: AbortSignal) => startStreams(streams, { ...ports, take, messages }, signal)
}

export const SUBJECTS: Record<string, (setting: Setting) => Promise<Subject | undefined>> = {
  async 'a log file'(setting) {
    const file = join(setting.dir, 'audit.log')
    return {
      run: running(setting, () => fileSource(logAt('vault', file, 'https://vault.example'), setting.ports)),
      good: (id) => JSON.stringify({ type: 'request', request: { id } }),
      bad: '{"type":',
      deliver: (records) => appendFile(file, linesOf(records)),
      disturb: () => symlink(`${file}.1`, `${file}.1`),
      mend: () => rm(`${file}.1`),
    }
  },

  async 'a log in Azure (Azurite)'(setting) {
    const server = await startAzurite()
    if (!server) return undefined
    const { containerClient } = await BlobServiceClient.fromConnectionString(
      server.connection,
    ).createContainer('logs')
    const blob = containerClient.getAppendBlobClient('resourceId=/PT1H.json')
    await blob.create()
    const { port } = new URL(server.account)
    const relay = await startRelay(Number(port))
    const relayed = (text: string) => text.replace(`:${port}`, `:${relay.port}`)
    const restore = setEnv({ AZURE_STORAGE_CONNECTION_STRING: relayed(server.connection) })
    const config = logAt('azure-monitor', `${relayed(server.account)}/logs`)
    return {
      run: running(setting, () => fileSource(config, setting.ports)),
      good: (correlationId) =>
        JSON.stringify({ resourceId: '/SUBSCRIPTIONS/S1/X', category: 'Write', correlationId }),
      bad: `{"properties":{'appName':'x'}}`,
      deliver: (records) => blob.appendBlock(linesOf(records), linesOf(records).length),
      ...behind(relay, restore, server.stop),
    }
  },

  async 'the log of Okta (a stand-in)'(setting) {
    const log: string[] = []
    const { url, relay, close } = await standIn((request, response) => {
      const after = Number(new URL(request.url!, url).searchParams.get('after'))
      response.setHeader('link', `<${url}/api/v1/logs?after=${log.length}>; rel="next"`)
      response.end(`[${log.slice(after).join(',')}]`)
    })
    return {
      run: running(setting, () => oktaSource(logAt('okta', url), setting.ports)),
      good: (number) => JSON.stringify({ uuid: `event-${number}`, eventType: 'user.session.start' }),
      bad: 'null',
      deliver: async (records) => log.push(...records),
      ...behind(relay, setEnv({ OKTA_CLIENT_TOKEN: 'test' }), close),
    }
  },

  async 'a trail in a directory'(setting) {
    const from = join(setting.dir, 'trail')
    await mkdir(from)
    return {
      run: running(setting, () => trailSources({ from }, setting.ports)[0]!),
      ...TRAIL_RECORDS,
      deliver: (records) => writeObjects(from, [trailFile(records)]),
      disturb: () => rename(from, `${from}.unmounted`),
      mend: () => rename(`${from}.unmounted`, from),
    }
  },

  async 'a trail in S3 (SeaweedFS)'(setting) {
    const server = await startSeaweedfs(BUCKET)
    if (!server) return undefined
    const relay = await startRelay(server.port)
    const restore = setEnv({ ...server.env, AWS_ENDPOINT_URL: `http://127.0.0.1:${relay.port}` })
    return {
      run: running(setting, () => trailSources({ from: `s3://${BUCKET}` }, setting.ports)[0]!),
      ...TRAIL_RECORDS,
      deliver(records) {
        const { key, bytes } = trailFile(records)
        return server.client.send(new PutObjectCommand({ Bucket: BUCKET, Key: key, Body: bytes }))
      },
      ...behind(relay, restore, server.stop),
    }
  },

  async 'the queue of a trail (moto)'(setting) {
    const server = await startMoto()
    if (!server) return undefined
    const sqs = new SQSClient(server.client)
    const { QueueUrl } = await sqs.send(new CreateQueueCommand({ QueueName: 'trail' }))
    const relay = await startRelay(Number(new URL(server.endpoint).port))
    const endpoint = `http://127.0.0.1:${relay.port}`
    const restore = setEnv({ ...server.env, AWS_ENDPOINT_URL: endpoint })
    const queue = endpoint + new URL(QueueUrl!).pathname
    const type = 'AWS API Call via CloudTrail'
    return {
      run: running(setting, () => trailSources({ from: `s3://${BUCKET}`, queue }, setting.ports)[1]!),
      good: (number) => JSON.stringify({ 'detail-type': type, source: 'aws.ec2', detail: record(number) }),
      bad: '{"detail":',
      async deliver(records) {
        for (const MessageBody of records) await sqs.send(new SendMessageCommand({ QueueUrl, MessageBody }))
      },
      ...behind(relay, restore, () => sqs.destroy(), server.stop),
      // A poll that was cut off would still take the next message, which SQS then hides for a while.
      async mend() {
        await sleep(LONG_POLL_MS)
        relay.resume()
      },
      afterStop: () => sleep(LONG_POLL_MS),
    }
  },

  async 'an outbox table in PostgreSQL'(setting) {
    const server = await startPostgres()
    if (!server) return undefined
    await sql(server.url, 'CREATE TABLE outbox (id serial PRIMARY KEY, action text)')
    const relay = await startRelay(Number(new URL(server.url).port))
    const from = `postgres://qat@127.0.0.1:${relay.port}/postgres`
    const removeBad = `DELETE FROM outbox WHERE action <> 'read' RETURNING action`
    return {
      run: running(setting, () => new OutboxSource({ from, table: 'outbox', source: '//app' })),
      good: () => 'read',
      bad: 'no action',
      deliver: (records) =>
        sql(server.url, 'INSERT INTO outbox (action) SELECT unnest($1::text[])', [records]),
      removeBad: async () => (await sql(server.url, removeBad)).map(({ action }) => action),
      ...behind(relay, server.stop),
    }
  },

  async 'a stream of NATS'(setting) {
    const server = await startNats()
    if (!server) return undefined
    const connection = await connect({ servers: server.url })
    const manager = await jetstreamManager(connection)
    await manager.streams.add({ name: 'bus', subjects: ['bus.>'] })
    const relay = await startRelay(Number(new URL(server.url).port))
    return {
      run: following(setting, `nats://127.0.0.1:${relay.port}/bus`),
      ...STREAM_RECORDS,
      async deliver(records) {
        for (const text of records) await manager.jetstream().publish('bus.ci', text)
      },
      ...behind(relay, () => connection.close(), server.stop),
    }
  },

  async 'a topic of Kafka'(setting) {
    const server = await startKafka()
    if (!server) return undefined
    const base = { clientId: 'test', bootstrapBrokers: [new URL(server.url).host], retries: 30 }
    const admin = new Admin(base)
    await admin.createTopics({ topics: ['bus'], partitions: 1, replicas: 1 }).finally(() => admin.close())
    return {
      run: following(setting, `${server.url}/bus`),
      ...STREAM_RECORDS,
      deliver(records) {
        const producer = new Producer(base)
        const messages = records.map((text) => ({ topic: 'bus', value: Buffer.from(text) }))
        return producer.send({ messages }).finally(() => producer.close())
      },
      // Clients learn the broker's own address, and would bypass a relay.
      disturb: server.crash,
      mend: server.resume,
      stop: server.stop,
    }
  },

  async 'the redelivery of GitHub (a stand-in)'({ ports, dir }) {
    const { url, relay, close } = await standIn((_request, response) => response.end('[]'))
    const hook = { name: 'github', api: `${url}/repos/acme/web/hooks/7`, token: 'test' }
    return { run: (signal) => startRedelivery([hook], { ...ports, dir }, signal), ...behind(relay, close) }
  },
}
