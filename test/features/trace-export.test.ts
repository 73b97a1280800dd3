/** What traces may cost a node: with a receiver that is slow or has no address, and with senders who trace everything. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { pino } from 'pino'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { SpanExporter } from '../../node/features/tracing/exporter.ts'
import { tracing } from '../../node/features/tracing/feature.ts'
import type { Span } from '../../node/features/tracing/spans.ts'
import { Tracer } from '../../node/features/tracing/tracer.ts'
import type { Kernel } from '../../node/kernel/kernel.ts'
import { systemClock } from '../../node/platform/clock.ts'
import { createMeters } from '../../node/platform/metrics.ts'
import { utf8 } from '../../src/bytes.ts'
import { signEntry } from '../../src/ledger/entry.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'

const LEDGER = 'a.example/b'
const kernel = {
  name: 'alpha',
  ledger: LEDGER,
  dir: '/nowhere',
  logger: pino({ level: 'silent' }),
  clock: systemClock,
  meters: createMeters({}),
  watchSteps() {},
} as unknown as Kernel

const SPAN: Span = {
  traceId: 'a'.repeat(32),
  spanId: 'b'.repeat(16),
  parentSpanId: 'c'.repeat(16),
  name: 'apply',
  kind: 'internal',
  startMs: 1,
  endMs: 2,
  attributes: {},
}

describe('the export of traces', () => {
  it('takes only a usable address, also when the settings change', async () => {
    const refused = { code: 'folder-damaged', message: /"tracing.url" must be an address/ }
    // The port is too large.
    const url = 'http://127.0.0.1:431800/v1/traces'
    await assert.rejects(tracing.open(kernel, { url }, undefined), refused)
    const open = await tracing.open(kernel, { url: 'http://127.0.0.1:1/v1/traces' }, undefined)
    await assert.rejects(open.reload!({ url }), refused)
  })

  it('does not hold up a node that stops while many spans wait for a slow receiver', async () => {
    let requests = 0
    const receiver = createServer((request, response) => {
      requests++
      request.resume()
      setTimeout(() => response.end('{}'), 50)
    })
    await once(receiver.listen(0, '127.0.0.1'), 'listening')
    const url = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/`
    // Every timeout expires when the first request arrives.
    const first = once(receiver, 'request')
    const after = (_ms: number, fn: () => void) => {
      void first.then(fn)
      return () => {}
    }
    const hasty = { ...systemClock, after }
    const exporter = new SpanExporter(url, { ...kernel, clock: hasty, meters: createMeters({}) })
    for (let i = 0; i < 8_192; i++) exporter.add(SPAN)
    await exporter.close()
    assert.ok(requests > 0 && requests < 16, `${requests} requests`)
    receiver.close()
    receiver.closeAllConnections()
  })

  describe('to a receiver that does not take everything', () => {
    let [nowMs, requests] = [0, 0]
    let reply: [number, object, string?]
    const receiver = createServer((request, response) => {
      requests++
      request.resume().on('end', () => response.writeHead(reply[0], reply[1]).end(reply[2]))
    })
    before(() => once(receiver.listen(0, '127.0.0.1'), 'listening'))
    after(() => receiver.close().closeAllConnections())

    /** Returns a function that sends at a time, and tells the requests so far and the spans sent and lost. */
    function exporterOfThree() {
      requests = 0
      const meters = createMeters({})
      const url = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/`
      const exporter = new SpanExporter(url, {
        ...kernel,
        clock: { ...systemClock, elapsed: () => nowMs },
        meters,
      })
      for (let i = 0; i < 3; i++) exporter.add(SPAN)
      return async (atMs: number) => {
        nowMs = atMs
        await exporter.send()
        const { trace_spans_total: found } = await meters.values('trace_spans_total')
        const count = (outcome: string) => found.find(({ labels }) => labels.outcome === outcome)?.value ?? 0
        return [requests, count('sent'), count('lost')]
      }
    }

    it('counts rejected spans as lost, and does not repeat them', async () => {
      reply = [200, {}, '{"partialSuccess":{"rejectedSpans":"2","errorMessage":"too old"}}']
      const sendAt = exporterOfThree()
      assert.deepEqual(
        [await sendAt(0), await sendAt(60_000)],
        [
          [1, 1, 2],
          [1, 1, 2],
        ],
      )
    })

    it('retries after the time that it demands', async () => {
      reply = [503, { 'retry-after': '60' }]
      const sendAt = exporterOfThree()
      assert.deepEqual(await sendAt(0), [1, 0, 0])
      reply = [200, {}, '{}']
      assert.deepEqual(
        [await sendAt(59_000), await sendAt(60_000)],
        [
          [1, 0, 0],
          [2, 3, 0],
        ],
      )
    })

    it('gives up after five attempts, and at once if a retry is not permitted', async () => {
      for (const [status, attempts] of [
        [429, 5],
        [400, 1],
        [500, 1],
      ]) {
        reply = [status, {}]
        const sendAt = exporterOfThree()
        for (let i = 0; i < 6; i++) await sendAt(i * 60_000)
        assert.deepEqual(await sendAt(600_000), [attempts, 0, 3])
      }
    })
  })

  it('has the first events of an entry whose events are all traced', async () => {
    const events = Array.from({ length: 200 }, (_, i) => ({
      specversion: '1.0',
      id: String(i),
      source: 'https://ci.example',
      type: 'a.b',
      subject: 'web',
      datacontenttype: 'application/json',
      time: '2026-01-01T00:00:00Z',
      traceparent: `00-${'a'.repeat(32)}-${'c'.repeat(16)}-01`,
    }))
    const signer = opensslSuite.signer('ML-DSA-44', new Uint8Array(32))
    const entry = await signEntry(PAYLOAD_TYPES.batch, utf8(JSON.stringify(events)), signer)
    const spans: Span[] = []
    const tracer = new Tracer('alpha', systemClock, (span) => spans.push(span))
    const seal = { height: 1, proposer: 'alpha', firstIndex: 1, time: Date.now() }
    const block = { seal, leaves: [entry.bytes, new Uint8Array()] }
    tracer.applied([{ block, entries: [entry] } as never], systemClock.elapsed())
    tracer.certified(3)
    assert.equal(new Set(spans.map(({ parentSpanId }) => parentSpanId)).size, 64)
  })
})
