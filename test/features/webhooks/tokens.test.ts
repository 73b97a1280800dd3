/** Webhooks that clouds call with a token. The issuer here is our own. */
import assert from 'node:assert/strict'
import { generateKeyPair } from 'jose'
import { pino } from 'pino'
import { systemClock } from '../../../node/platform/clock.ts'
import { createMeters } from '../../../node/platform/metrics.ts'
import { openHooks } from '../../../node/sources/webhooks/config.ts'
import { googleCloudAudit } from '../../../node/sources/webhooks/connectors/google-cloud-audit.ts'
import { googleTokens } from '../../../node/sources/webhooks/delivery/tokens.ts'
import { type Received, receive } from '../../../node/sources/webhooks/receive.ts'
import { webhookRoutes } from '../../../node/sources/webhooks/routes.ts'
import { type Harness, startServer } from '../../rpc/fake-service.ts'
import { type JobIssuer, startJobIssuer } from '../../support/job-issuer.ts'
import { samplesOf } from '../../support/webhook-sender.ts'

const TENANT = '72f988bf-86f1-41af-91ab-2d7cd011db47'
const AUDIENCE = 'api://11111111-2222-3333-4444-555555555555'
const ACTION_GROUPS = '461e8683-5575-4561-ac7f-899cc907d62a'
const [alert] = samplesOf('azure-monitor').deliveries

describe('a webhook with tokens of Entra', () => {
  let entra: JobIssuer
  let harness: Harness
  const received: Received[] = []
  const hook = {
    name: 'azure',
    connector: 'azure-monitor',
    source: 'https://management.azure.com/subscriptions/*',
  }

  before(async () => {
    entra = await startJobIssuer()
    const options = { tenant: TENANT, audience: AUDIENCE, authority: entra.issuer }
    const hooks = await openHooks('/node', { hooks: [{ ...hook, entra: options }] }, {})
    const kernel = {
      clock: systemClock,
      sealRules: () => [],
      meters: createMeters({}),
      logger: pino({ level: 'silent' }),
    }
    const routes = webhookRoutes(
      () => hooks,
      kernel,
      async (delivery) => {
        received.push(delivery)
        return []
      },
    )
    harness = await startServer({}, { routes: [routes] })
  })
  after(async () => {
    await harness.close()
    await entra.close()
  })

  const claims = { iss: `https://sts.windows.net/${TENANT}/`, aud: AUDIENCE, appid: ACTION_GROUPS }
  const post = async (token?: string) => {
    const answer = await fetch(`${harness.url}/webhooks/azure`, {
      method: 'POST',
      headers: token === undefined ? {} : { authorization: `Bearer ${token}` },
      body: JSON.stringify(alert!.body),
    })
    return { status: answer.status, text: await answer.text() }
  }

  it('takes alerts with tokens of both versions, also after the keys have changed', async () => {
    assert.equal((await post(await entra.sign(claims))).status, 202)
    const { appid, ...others } = claims
    const second = { ...others, iss: `${entra.issuer}/${TENANT}/v2.0`, azp: appid }
    assert.equal((await post(await entra.sign(second))).status, 202)
    const { scheme, key, covers } = JSON.parse(received[0]!.sender.claims!)
    assert.deepEqual([scheme, key, covers], ['entra-token', `${TENANT}/${ACTION_GROUPS}`, []])
    assert.deepEqual(new Set(entra.asked), new Set([`/${TENANT}/discovery/v2.0/keys`]))
  })

  it('refuses everybody else', async () => {
    const count = received.length
    const { privateKey } = await generateKeyPair('RS256')
    const now = Math.floor(Date.now() / 1_000)
    const tokens = {
      'no token': undefined,
      'no JWT': 'abc',
      'another tenant': await entra.sign({ ...claims, iss: `https://sts.windows.net/${ACTION_GROUPS}/` }),
      'another audience': await entra.sign({ ...claims, aud: 'api://other' }),
      'another application': await entra.sign({ ...claims, appid: TENANT }),
      'no application': await entra.sign({ ...claims, appid: undefined }),
      expired: await entra.sign({ ...claims, exp: now - 120 }),
      'without an end': await entra.sign({ ...claims, exp: undefined }),
      'another key': await entra.sign(claims, {}, privateKey),
      'a shared secret': await entra.sign(claims, { alg: 'HS256' }, Buffer.alloc(32)),
    }
    for (const [name, token] of Object.entries(tokens)) {
      const { status, text } = await post(token)
      assert.equal(status, 401, `${name}: ${text}`)
      assert.match(text, /token of Microsoft Entra ID/, name)
    }
    assert.equal(received.length, count)
  })

  it('asks Azure to repeat the alert while the keys cannot be had', async () => {
    const options = { tenant: TENANT, audience: AUDIENCE, authority: 'http://127.0.0.1:9' }
    const [opened] = await openHooks('/node', { hooks: [{ ...hook, entra: options }] }, {})
    const headers = { authorization: `Bearer ${await entra.sign(claims)}` }
    const attempt = opened!.tokens!.verify({ headers, query: '', body: new Uint8Array() }, Date.now())
    await assert.rejects(attempt, { code: 'unavailable' })
  })

  it('is refused in qat.yaml if it has secrets as well, or keys that the network could change', async () => {
    const entra = { tenant: TENANT, audience: AUDIENCE }
    const open = (change: object) => openHooks('/node', { hooks: [{ ...hook, ...change }] }, {})
    await assert.rejects(open({}), /needs "secrets", "entra" or "google"/)
    await assert.rejects(open({ entra, secrets: [{ env: 'X' }] }), /needs "secrets", "entra" or "google"/)
    await assert.rejects(open({ entra: { ...entra, authority: 'http://login.example' } }), /entra\.authority/)
  })
})

describe('a webhook with tokens of Google', () => {
  const AUDIENCE = 'https://audit.example/webhooks/google'
  const ACCOUNT = 'push@shop.iam.gserviceaccount.com'
  const options = { audience: AUDIENCE, account: ACCOUNT }
  const [message] = samplesOf('google-cloud-audit').deliveries
  let google: JobIssuer

  before(async () => {
    google = await startJobIssuer()
  })
  after(() => google.close())

  const claims = { iss: 'https://accounts.google.com', aud: AUDIENCE, email: ACCOUNT, email_verified: true }
  const accept = async (change: object, body: unknown = message!.body) => {
    const token = await google.sign({ ...claims, ...change })
    const headers = { authorization: `Bearer ${token}` }
    const request = { headers, query: '', body: Buffer.from(JSON.stringify(body)) }
    const tokens = googleTokens(options, `${google.issuer}/certs`)
    const proof = await tokens.verify(request, Date.now())
    const source = 'https://cloudaudit.googleapis.com/projects/shop'
    const hook = { name: 'google', connector: googleCloudAudit, secrets: [], source, fields: [] }
    return receive(hook, request, Date.now(), proof)
  }

  it('takes the messages of one service account, and refuses all others', async () => {
    const { sender } = await accept({})
    const { scheme, key } = JSON.parse(sender.claims!)
    assert.deepEqual([scheme, key], ['google-token', ACCOUNT])
    const others = {
      'another account': { email: 'push@other.iam.gserviceaccount.com' },
      'an address that Google has not verified': { email_verified: false },
      'another audience': { aud: 'https://other.example' },
      'another issuer': { iss: google.issuer },
    }
    for (const [name, change] of Object.entries(others))
      await assert.rejects(accept(change), { code: 'unauthorized', message: /token of Google/ }, name)
  })

  it('gives a repeated message the same id, although Pub/Sub counts its attempts in it', async () => {
    const [first] = (await accept({})).events
    const [again] = (await accept({}, { ...(message!.body as object), deliveryAttempt: 5 })).events
    assert.deepEqual(again, first)
  })

  it('is opened by qat.yaml', async () => {
    const hook = { name: 'google', connector: 'google-cloud-audit', source: '*', google: options }
    const [opened] = await openHooks('/node', { hooks: [hook] }, {})
    assert.ok(opened!.tokens)
  })
})
