/** How events come by NATS and Kafka, where that differs from HTTP. */

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { headers } from '@nats-io/transport-node'
import { parseBrokerAddress } from '../../../node/platform/broker.ts'
import { azureMonitor } from '../../../node/sources/webhooks/connectors/azure-monitor.ts'
import { cloudevents } from '../../../node/sources/webhooks/connectors/cloudevents.ts'
import { kafkaRequest } from '../../../node/sources/webhooks/kafka-stream.ts'
import { natsRequest } from '../../../node/sources/webhooks/nats-stream.ts'
import { StreamDesk } from '../../../node/sources/webhooks/stream-desk.ts'
import { cpuMsOf } from '../../support/cpu-time.ts'

const ATTRIBUTES = { specversion: '1.0', id: '1', source: '/ci', type: 'note', subject: 'Włocław € 東京' }

describe('a CloudEvent by NATS', () => {
  const eventOf = (named: Readonly<Record<string, string>>, data: Uint8Array) => {
    const sent = headers()
    for (const [name, value] of Object.entries(named)) sent.set(`ce-${name}`, value)
    const request = natsRequest({ headers: sent, data })
    return cloudevents.map({ ...request, covers: [], digest: '', source: '/ci', fields: [] })[0]!
  }

  it('keeps all letters in its headers, as the SDK for Go writes them and in percent-encoding', () => {
    assert.deepEqual(eventOf(ATTRIBUTES, Buffer.of()), ATTRIBUTES)
    const encoded = { ...ATTRIBUTES, subject: encodeURIComponent(ATTRIBUTES.subject) }
    assert.deepEqual(eventOf(encoded, Buffer.of()), ATTRIBUTES)
  })

  it('may have data that is no JSON, whose type is an attribute like the others', () => {
    const text = { ...ATTRIBUTES, datacontenttype: 'text/plain' }
    assert.deepEqual(eventOf(text, Buffer.from('done')), { ...text, data: 'done' })
    const binary = { ...ATTRIBUTES, datacontenttype: 'application/protobuf' }
    assert.deepEqual(eventOf(binary, Buffer.of(0, 255)), { ...binary, data_base64: 'AP8=' })
    const json = { ...ATTRIBUTES, datacontenttype: 'application/json' }
    assert.deepEqual(eventOf(json, Buffer.from('{"ok":true}')), { ...json, data: { ok: true } })
  })
})

describe('a CloudEvent by Kafka', () => {
  const eventOf = (named: Readonly<Record<string, string>>, value: string) => {
    const sent = new Map(
      Object.entries(named).map((each) => each.map((text) => Buffer.from(text)) as [Buffer, Buffer]),
    )
    const request = kafkaRequest({ headers: sent, value: Buffer.from(value) })
    return cloudevents.map({ ...request, covers: [], digest: '', source: '/ci', fields: [] })[0]!
  }
  const headersOf = (attributes: Readonly<Record<string, string>>) =>
    Object.fromEntries(Object.entries(attributes).map(([name, value]) => [`ce_${name}`, value]))

  it('does not hold up the node, however many quotes a header has', () => {
    for (const [quote, end] of [
      ['\\"', ''],
      ['\\"', '\\'],
      ['"\\\n', ''],
      ['%', ''],
    ] as const) {
      const subject = `"${quote.repeat(100_000)}${end}`
      const sent = new Map([[Buffer.from('ce_subject'), Buffer.from(subject)]])
      const request = kafkaRequest({ headers: sent, value: Buffer.of() })
      const headers = { ...request.headers, 'ce-specversion': '1.0' }
      const map = () =>
        cloudevents.map({ ...request, headers, covers: [], digest: '', source: '/ci', fields: [] })
      assert.ok(cpuMsOf(() => assert.throws(map, { code: 'missing-field' })) < 1_000)
    }
  })

  it('is in headers and value, or in the value alone', () => {
    const named = headersOf(ATTRIBUTES)
    assert.deepEqual(eventOf(named, ''), ATTRIBUTES)
    const json = { 'content-type': 'application/json' }
    const event = { ...ATTRIBUTES, datacontenttype: 'application/json', data: { ok: true } }
    assert.deepEqual(eventOf({ ...named, ...json }, '{"ok":true}'), event)
    const structured = { 'content-type': 'application/cloudevents+json; charset=UTF-8' }
    assert.deepEqual(eventOf(structured, JSON.stringify(event)), event)
  })

  it('has its attributes as they are, because only HTTP encodes them', () => {
    const event = {
      ...ATTRIBUTES,
      source: 'https://ci.example/a%20b%2Fc',
      subject: '100%25 "done" \\" %FF %',
    }
    assert.deepEqual(eventOf(headersOf(event), ''), event)
  })
})

describe('messages of a stream', () => {
  it('are taken in parts if they have very many events', async () => {
    const taken: number[] = []
    const desk = new StreamDesk(
      {
        ...{ name: 'bus', connector: cloudevents, source: '*', secrets: [] },
        address: parseBrokerAddress('kafka://host/topic'),
      },
      {
        clock: { now: () => 0 },
        logger: { warn: () => {} },
        count: () => {},
        sealRules: () => [],
        async take({ events }) {
          taken.push(events.length)
          return events.map(({ source, id }) => ({ source: source!, id: id! }))
        },
      },
    )
    const batch = JSON.stringify(Array.from({ length: 1_024 }, () => ATTRIBUTES))
    const headers = new Map([
      [Buffer.from('content-type'), Buffer.from('application/cloudevents-batch+json')],
    ])
    const messages = Array.from({ length: 10 }, (_, i) => {
      const value = Buffer.from(i === 5 ? '{' : batch)
      return { request: kafkaRequest({ headers, value }), place: `0:${i}` }
    })
    const outcomes = await desk.take(messages)
    assert.deepEqual(taken, [4_096, 4_097, 1_024])
    assert.deepEqual(
      outcomes,
      messages.map((_, i) => (i === 5 ? 'refused' : 'kept')),
    )
  })
})

describe('the records of Azure Monitor by Event Hubs', () => {
  const mapped = (text: string) => {
    const body = Buffer.from(text)
    return azureMonitor.map({ headers: {}, query: '', body, covers: [], digest: '', source: '/', fields: [] })
  }

  it('become one event each, whose id is that of the same line in storage', () => {
    const lines = [
      '{ "time": "2026-01-31T12:00:00.1234567Z", "resourceId": "/SUBSCRIPTIONS/S1/X", "category": "Write" }',
      String.raw`{"category":"}]\\","level":"{[\"","properties":{"list":[{"a":[1]},{}]},"operationName":"é"}`,
    ]
    const events = mapped(`{"records" : [${lines.join(' ,\n')}]}`)
    const digests = lines.map((line) => createHash('sha256').update(line).digest('hex'))
    assert.deepEqual(
      events.map(({ id, data }) => [id, (data as { sha256: string }).sha256]),
      digests.map((digest) => [digest.slice(0, 32), digest]),
    )
    assert.equal(events[0]!.source, 'https://management.azure.com/subscriptions/s1')
    assert.equal(events[0]!.type, 'com.azure.monitor.Write')
  })

  it('are refused if they are more than a message of Event Hubs has room for', () => {
    const map = () => mapped(`{"records":[${'{},'.repeat(300_000)}{}]}`)
    assert.ok(cpuMsOf(() => assert.throws(map, { code: 'too-large' })) < 1_000)
  })

  it('keep their neighbours if one is not valid JSON', () => {
    const record = (name: string) => `{"time":"2026-01-31T12:00:00Z","operationName":"${name}"}`
    const faults = [
      `{"time":"x","properties":{'appName':'a, b'}}`,
      '{"time":"x","text":"a stray " quote"}',
      '{"time":"x","text":"two\nlines"}',
      '{"time":"x","properties":{"open":[1}',
      '{"time":"x"}}',
      '{"time":"x","path":"C:\\"}',
      '[{}]',
      '7',
    ]
    const digest = (text: string) => createHash('sha256').update(text).digest('hex')
    for (const bad of faults) {
      const records = [record('a'), bad, record('b'), bad, record('c')]
      const found = mapped(`{"records":[${records.join(',')}]}`).map(
        (each) => each.sha256 ?? each.data.sha256,
      )
      assert.deepEqual(found, records.map(digest), bad)
    }
    const cut = mapped(`{"records":[${record('a')},{"time":"20`)
    assert.deepEqual([cut[0].data.operationName, cut[1].sha256], ['a', digest('{"time":"20')])
    assert.deepEqual(mapped('{"records":[ ]}'), [])
  })

  it('have their time in each of the ways in which Azure writes it', () => {
    const eventOf = (record: object) => mapped(JSON.stringify({ records: [record] }))[0]
    const time = '2026-03-01T01:48:53.1+00:00'
    assert.equal(eventOf({ time: '3/24/2022 2:42:35 PM' }).time, '2022-03-24T14:42:35Z')
    assert.equal(eventOf({ time: '03/04/2022 12:02:35 AM +01:00' }).time, '2022-03-04T00:02:35+01:00')
    assert.equal(eventOf({ time: '2022-03-04T10:00:00.5' }).time, '2022-03-04T10:00:00.5Z')
    assert.equal(eventOf({ timeStamp: time }).time, time)
    assert.equal(eventOf({ time: '3/1/2026 1:48:53 AM', properties: { createdDateTime: time } }).time, time)
    const flat = eventOf({
      Category: 'SignInLogs',
      CreatedDateTime: time,
      ResultType: '50126',
      UserId: 'u1',
      IPAddress: '192.0.2.1',
    })
    assert.deepEqual(
      [flat.type, flat.time, flat.data.resultType, flat.data.properties],
      ['com.azure.monitor.SignInLogs', time, '50126', { userId: 'u1' }],
    )
  })
})
