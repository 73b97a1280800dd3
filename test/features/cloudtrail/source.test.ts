/** How a node hands a trail to the ledger: through refusals, conflicts and messages of any kind. */
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { gunzipSync } from 'node:zlib'
import { pino } from 'pino'
import { EventRecorder } from '../../../node/kernel/event-recorder.ts'
import { type EventAnswer, ServiceError } from '../../../node/kernel/service.ts'
import { KeyRing } from '../../../node/sources/cloudtrail/files/key-ring.ts'
import { newsIn } from '../../../node/sources/cloudtrail/source/queue.ts'
import { readDigest, sha256Hex } from '../../../node/sources/cloudtrail/trail/digest.ts'
import { readName } from '../../../node/sources/cloudtrail/trail/names.ts'
import { recordEvent } from '../../../node/sources/common/cloudtrail-record.ts'
import { record, TestKey, TrailWriter } from '../../../scripts/support/trail-writer.ts'
import { toBase64, utf8 } from '../../../src/bytes.ts'
import { FormatError, RefusedError } from '../../../src/errors.ts'
import type { JsonObject } from '../../../src/json.ts'
import { until } from '../../support/cluster.ts'
import { ManualClock } from '../../support/manual-clock.ts'

describe('the recorder of a trail', () => {
  const signal = new AbortController().signal
  /** What the ledger has, by id. */
  let ledger: Map<string, JsonObject>
  let failures: number
  const recorder = () =>
    new EventRecorder(
      {
        clock: new ManualClock(),
        logger: pino({ level: 'silent' }),
        // As with a real seal, no two are the same, and each is for one id.
        sealRaw: async (event, text) => {
          const rawRecord = `${event.id} ${randomUUID()} ${text}`
          return { ...event, data: { ...(event.data as JsonObject), rawRecord } }
        },
        sealEvents: async (events) => events.map((event) => ({ event, isSealed: false })),
        intake: {
          checkEvents: async () => [],
          submitEvents: async (events: readonly JsonObject[]): Promise<EventAnswer[]> => {
            if (failures-- > 0) throw new ServiceError('overloaded', 'Later.')
            return events.map((event, i) => {
              const id = String(event.id)
              if (/^9999/.test(String(event.time)))
                return { error: new RefusedError('bad-time', 'It is to come.') }
              if (JSON.stringify(event).length > 10_000)
                return { error: new FormatError('too-large', 'It has too many bytes.') }
              const recorded = ledger.get(id)
              if (recorded && JSON.stringify(recorded) !== JSON.stringify(event)) {
                return { error: new RefusedError('event-conflict', 'Another content.', { id }) }
              }
              // Some are still pending when the time is over.
              if (i === 1 && failures === -1) return { id, status: 'pending' }
              ledger.set(id, event)
              return { id, status: 'ordered' }
            })
          },
        },
        reader: {
          entry: async (by: { id: string } | { index: number }) => {
            const payload = toBase64(utf8(JSON.stringify([ledger.get((by as { id: string }).id)])))
            return { id: '', status: 'final' as const, entry: { payload } }
          },
        },
      },
      { name: 'test', sources: ['*'], types: ['*'] },
    )
  const recordAll = (events: readonly JsonObject[]) =>
    recorder().record(
      events.map((event) => ({ event })),
      signal,
    )
  beforeEach(() => {
    ledger = new Map()
    failures = 0
  })

  it('goes on until the ledger has all events', async () => {
    failures = 2
    const events = [1, 2, 3].map((number) => recordEvent(record(number)))
    await recordAll(events)
    assert.deepEqual(
      [...ledger.values()].map(({ id }) => id).sort(),
      events.map(({ id }) => id),
    )
  })

  it('records a changed record beside the first one, and one that was mapped in another way once', async () => {
    const event = recordEvent(record(1))
    await recordAll([event])
    await recordAll([{ ...event, data: { ...(event.data as JsonObject), extra: 1 } }])
    assert.equal(ledger.size, 1)
    const changed = recordEvent(record(1, { eventName: 'RunInstances' }))
    for (let i = 0; i < 2; i++) await recordAll([changed])
    assert.deepEqual(
      [...ledger.values()].map(({ subject }) => subject),
      [event.subject, changed.subject],
    )
  })

  it('records an event whose time is to come without it, and goes on', async () => {
    const late = recordEvent(record(1, { eventTime: '9999-12-31T00:00:00Z' }))
    const next = recordEvent(record(2))
    await recordAll([late, next])
    assert.deepEqual([...ledger.values()].map(({ id, time }) => [id, time]).sort(), [
      [late.id, undefined],
      [next.id, next.time],
    ])
  })

  it('seals raw records for the id under which the ledger takes the event', async () => {
    const [first, changed] = [record(1), record(1, { eventName: 'RunInstances' })].map(recordEvent)
    const raw = { text: 'the line', dataSubject: 'jane' }
    await recorder().record([{ event: first!, raw }], signal)
    for (let i = 0; i < 2; i++) await recorder().record([{ event: changed!, raw }], signal)
    assert.equal(ledger.size, 2)
    for (const [id, { data }] of ledger)
      assert.ok(String((data as JsonObject).rawRecord).startsWith(`${id} `))
  })

  it('leaves a raw record out if the event would be too large with it', async () => {
    const event = recordEvent(record(1))
    const raw = { text: 'x'.repeat(10_000), dataSubject: 'jane' }
    await recorder().record([{ event, raw }], signal)
    assert.deepEqual([...ledger.values()], [event])
  })

  it('ends with the node', async () => {
    failures = 1_000
    const stop = new AbortController()
    void until(() => failures < 1_000).then(() => stop.abort())
    await assert.rejects(recorder().record([{ event: recordEvent(record(1)) }], stop.signal), {
      name: 'AbortError',
    })
  })
})

describe('the messages of a queue', () => {
  const key = 'AWSLogs/1/a b+c.json.gz'
  const objects = [{ bucket: 'acme', key }]
  const s3 = { Records: [{ s3: { bucket: { name: 'acme' }, object: { key: 'AWSLogs/1/a+b%2Bc.json.gz' } } }] }

  it('tell of new objects in each of the ways of AWS', () => {
    for (const message of [
      s3,
      { Type: 'Notification', Message: JSON.stringify(s3) },
      {
        source: 'aws.s3',
        'detail-type': 'Object Created',
        detail: { bucket: { name: 'acme' }, object: { key } },
      },
      { s3Bucket: 'acme', s3ObjectKey: [key] },
    ]) {
      assert.deepEqual(newsIn(JSON.stringify(message)), { objects, records: [] })
    }
    const detail = record(1)
    assert.deepEqual(newsIn(JSON.stringify({ source: 'aws.ec2', detail })), {
      objects: [],
      records: [detail],
    })
  })

  it('do no harm if they are of another kind', () => {
    for (const body of [
      '',
      'null',
      '[]',
      '{"Records":[{"s3":{}}]}',
      '{"Event":"s3:TestEvent"}',
      '{"s3ObjectKey":[1]}',
    ]) {
      assert.deepEqual(newsIn(body), { objects: [], records: [] })
    }
  })
})

describe('the public keys of AWS', () => {
  const env = { ...process.env }
  let server: Server
  before(async () => {
    server = createServer()
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    const { port } = server.address() as AddressInfo
    const aws = {
      AWS_ENDPOINT_URL: `http://127.0.0.1:${port}`,
      AWS_ACCESS_KEY_ID: 'test',
      AWS_SECRET_ACCESS_KEY: 'test',
    }
    Object.assign(process.env, aws)
  })
  after(() => {
    process.env = env
    server.close()
  })

  it('are asked for once, in the regions of the digest and of its trail', async () => {
    const key = new TestKey()
    const regions: unknown[] = []
    server.on('request', (request, response) => {
      regions.push(/\/([a-z0-9-]+)\/cloudtrail\//.exec(String(request.headers.authorization))?.[1])
      response.setHeader('content-type', 'application/x-amz-json-1.1')
      response.end(
        regions.length === 1 ? '{"PublicKeyList":[]}' : key.list.replaceAll(/"Validity\w+":"[^"]+",/g, ''),
      )
    })
    const trail = new TrailWriter({ key, region: 'us-east-1', home: 'eu-central-1' })
    const { key: path, bytes } = trail.digest(Date.parse('2026-03-01T00:00:00Z'), [])
    const content = gunzipSync(bytes)
    const digest = { file: readName(path)!, sha256: sha256Hex(content), digest: readDigest(content) }
    const ring = new KeyRing()
    for (let i = 0; i < 2; i++) assert.ok((await ring.for([digest])).has(key.fingerprint))
    assert.deepEqual(regions, ['us-east-1', 'eu-central-1'])
  })
})
