/** What a sender gets as an answer, over real HTTP and before a node that answers from memory. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { request } from 'node:http'
import { json } from 'node:stream/consumers'
import { gzipSync } from 'node:zlib'
import { pino } from 'pino'
import { ServiceError } from '../../../node/kernel/service.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { createMeters } from '../../../node/platform/metrics.ts'
import { cloudevents } from '../../../node/sources/webhooks/connectors/cloudevents.ts'
import { github } from '../../../node/sources/webhooks/connectors/github.ts'
import { BODY_BYTES_MAX } from '../../../node/sources/webhooks/delivery/encoding.ts'
import type { Hook, Received, Taken } from '../../../node/sources/webhooks/receive.ts'
import { webhookRoutes } from '../../../node/sources/webhooks/routes.ts'
import { RefusedError } from '../../../src/errors.ts'
import type { JsonObject } from '../../../src/json.ts'
import { HASH, type Harness, startServer } from '../../rpc/fake-service.ts'
import { PLAIN_SECRET, samplesOf, send } from '../../support/webhook-sender.ts'

const [run] = samplesOf('github').deliveries
const HOOK: Hook = {
  name: 'github',
  connector: github,
  secrets: [{ name: 'github.secret', value: PLAIN_SECRET }],
  source: 'https://github.com/acme/*',
  fields: [],
}

const EVENTS: Hook = { ...HOOK, name: 'events', connector: cloudevents }

const TAKEN = [{ source: 'https://github.com/acme/web', id: HASH }]

describe('POST /webhooks/NAME', () => {
  let take: (received: Received) => Promise<readonly Taken[]>
  let harness: Harness
  const received: Received[] = []
  const logged: string[] = []
  const routes = (hooks: readonly Hook[]) =>
    webhookRoutes(
      () => hooks,
      {
        clock: systemClock,
        sealRules: () => [],
        meters: createMeters({}),
        logger: pino({}, { write: (line) => logged.push(line) }),
      },
      (delivery) => take(delivery),
    )
  before(async () => {
    harness = await startServer({}, { routes: [routes([HOOK, EVENTS])] })
  })
  after(() => harness.close())
  beforeEach(() => {
    received.length = 0
    take = async (delivery) => {
      received.push(delivery)
      return TAKEN
    }
  })

  const post = (body: unknown = run!.body, { path = '/webhooks/github', headers = {} } = {}) => {
    const sent = send(github.verify[0]!, { headers: run!.headers!, body }, Date.now())
    return fetch(harness.url + path, {
      method: 'POST',
      headers: { 'content-type': 'application/json', ...sent.headers, ...headers },
      body: sent.body as Uint8Array<ArrayBuffer>,
    })
  }
  const fails = async (error: Error, status: number, retryAfter: string | null = null) => {
    take = async () => {
      throw error
    }
    const answer = await post()
    assert.deepEqual([answer.status, answer.headers.get('retry-after')], [status, retryAfter])
  }

  it('answers 202 once the events are on disk, and says how the sender was verified', async () => {
    const answer = await post()
    assert.equal(answer.status, 202)
    assert.deepEqual(await answer.json(), { events: TAKEN })
    const [{ events, sender }] = received as [Received]
    assert.equal(events[0]!.type, 'dev.cdevents.pipelinerun.finished.0.3.0')
    assert.equal(sender.name, 'webhook/github')
    const { scheme, key, covers, bodysha256 } = JSON.parse(sender.claims!)
    assert.deepEqual(
      [scheme, key, covers, bodysha256],
      ['hmac-sha256', 'github.secret', ['body'], events[0]!.id],
    )
  })

  it('logs why one event of several is refused, because few senders read the answer', async () => {
    const error = { code: 'bad-event', message: 'The time is no time.' }
    take = async () => [...TAKEN, { ...TAKEN[0]!, error }]
    logged.length = 0
    assert.equal((await post()).status, 202)
    assert.match(logged.join(), /"from":"github","code":"bad-event","error":"The time is no time\."/)
  })

  it('answers 4xx for faults of the sender alone', async () => {
    assert.equal((await post(undefined, { path: '/webhooks/other' })).status, 404)
    assert.equal(
      (await post(undefined, { headers: { 'x-hub-signature-256': `sha256=${HASH}` } })).status,
      401,
    )
    assert.equal((await fetch(`${harness.url}/webhooks/github`)).status, 405)
    const encoded = await post(undefined, { headers: { 'content-encoding': 'compress' } })
    assert.deepEqual([encoded.status, encoded.headers.get('accept-encoding')], [415, 'gzip, deflate'])
    const bomb = gzipSync(Buffer.alloc(BODY_BYTES_MAX + 1))
    assert.equal((await post(bomb, { headers: { 'content-encoding': 'gzip' } })).status, 413)
    const body = run!.body as Record<string, JsonObject>
    const repository = { ...body.repository, html_url: 'https://github.com/another/web' }
    assert.equal((await post({ ...body, repository })).status, 403)
    const large = request(`${harness.url}/webhooks/github`, {
      method: 'POST',
      headers: { 'content-length': BODY_BYTES_MAX + 1 },
    })
    large.flushHeaders()
    const [refusal] = await once(large, 'response')
    assert.deepEqual([refusal.statusCode, (await json(refusal)).error.data.bytesMax], [413, BODY_BYTES_MAX])
    large.destroy()
    assert.deepEqual(received, [])
    await fails(new RefusedError('event-conflict', 'Another event has this id.', { id: HASH }), 409)
  })

  it('works on one compressed delivery at a time, however many arrive', async () => {
    let [busy, most] = [0, 0]
    take = async () => {
      most = Math.max(most, ++busy)
      // A round trip gives the other deliveries time to begin.
      await fetch(`${harness.url}/webhooks/github`)
      busy--
      return TAKEN
    }
    const body = gzipSync(JSON.stringify(run!.body))
    const answers = await Promise.all(
      [1, 2, 3, 4].map(() => post(body, { headers: { 'content-encoding': 'gzip' } })),
    )
    assert.deepEqual([answers.map(({ status }) => status), most], [[202, 202, 202, 202], 1])
  })

  it('refuses an unauthenticated delivery at once, so that it cannot wait in memory behind a large one', async () => {
    const body = gzipSync(JSON.stringify(run!.body))
    const headers = { 'content-encoding': 'gzip' }
    let status = 0
    take = async () => {
      status = (await post(body, { headers: { ...headers, 'x-hub-signature-256': 'none' } })).status
      return TAKEN
    }
    await post(body, { headers })
    assert.equal(status, 401)
  })

  it('inflates a small body only a little before it knows the sender', async () => {
    const plain = JSON.stringify({ ...(run!.body as JsonObject), padding: ' '.repeat(1_000_000) })
    const signature = send(github.verify[0]!, { body: plain }, Date.now()).headers
    const headers = { 'content-encoding': 'gzip' }
    assert.equal((await post(gzipSync(plain), { headers: { ...headers, ...signature } })).status, 401)
    assert.equal((await post(gzipSync(plain), { headers })).status, 202)
  })

  it('takes a delivery whose Content-Type is malformed', async () => {
    for (const type of ['', 'json', 'application/json, application/json', 'a/b c; d=e'])
      assert.equal((await post(undefined, { headers: { 'content-type': type } })).status, 202, type)
  })

  it('answers 5xx for our own faults, and says when to try again', async () => {
    await fails(new ServiceError('overloaded', 'Later.', { retryAfterMs: 500 }), 503, '1')
    await fails(new Error('a bug'), 500)
  })

  it('answers 503 to too many deliveries, since GitLab stops sending after some answers with 429', async () => {
    const busy = await startServer(
      {},
      { routes: [routes([HOOK])], limits: { rateCallsMax: 1, rateWindowMs: 5_000 } },
    )
    try {
      const answers = [await fetch(`${busy.url}/webhooks/github`), await fetch(`${busy.url}/webhooks/github`)]
      assert.deepEqual(
        answers.map(({ status }) => status),
        [405, 503],
      )
      assert.match(answers[1]!.headers.get('retry-after')!, /^[1-5]$/)
    } finally {
      await busy.close()
    }
  })

  it('consents to senders of CloudEvents that ask first', async () => {
    const ask = async (name: string) => {
      const headers = { 'webhook-request-origin': 'events.example' }
      const answer = await fetch(`${harness.url}/webhooks/${name}`, { method: 'OPTIONS', headers })
      assert.ok(answer.ok)
      return ['origin', 'rate'].map((what) => answer.headers.get(`webhook-allowed-${what}`))
    }
    assert.deepEqual(await ask('events'), ['events.example', '*'])
    assert.deepEqual(await ask('github'), [null, null])
  })

  it('takes each content type that senders have, and does not need one', async () => {
    for (const type of ['application/json; charset=utf-8', 'application/cloudevents+json', 'text/plain']) {
      assert.equal((await post(undefined, { headers: { 'content-type': type } })).status, 202)
    }
  })
})
