/** ETSI GS QKD 014 V1.1.1 as a client sees it: names, forms, messages and refusals of a real KME over TLS. */
import assert from 'node:assert/strict'
import { request } from 'node:https'
import { createApi014 } from '../../node/features/qkd/kme/api-014.ts'
import { createAuthority, issueCertificate, saeUri } from '../../node/features/qkd/kme/certificates.ts'
import { KEY_LIMITS } from '../../node/features/qkd/kme/key-limits.ts'
import { RATE_LIMITS, type RateLimits } from '../../node/features/qkd/kme/rate-limit.ts'
import { systemClock } from '../../node/platform/clock.ts'
import { createLogger } from '../../node/platform/logger.ts'
import { Kmes, NO_LIMITS } from '../support/kmes.ts'

interface Answered {
  readonly status: number
  readonly text: string
  // biome-ignore lint/suspicious/noExplicitAny: whatever the KME answers
  readonly json: any
  readonly retryAfter: string | undefined
}

type Tls = Awaited<ReturnType<Kmes['tls']>>

function call(tls: Tls, method: string, path: string, body?: string): Promise<Answered> {
  return new Promise((resolve, reject) => {
    const { url, ...pem } = tls
    const headers = body === undefined ? {} : { 'content-type': 'application/json' }
    const sent = request(`${url}/api/v1/keys/${path}`, { method, ...pem, headers, agent: false })
    sent.on('error', reject)
    sent.on('response', (response) => {
      let text = ''
      response.setEncoding('utf8')
      response.on('data', (piece) => {
        text += piece
      })
      response.on('end', () => {
        const json = text === '' ? undefined : JSON.parse(text)
        resolve({ status: response.statusCode!, text, json, retryAfter: response.headers['retry-after'] })
      })
    })
    sent.end(body)
  })
}

describe('ETSI GS QKD 014', function () {
  this.timeout(60_000)
  let kmes: Kmes
  let alpha: Tls
  let bravo: Tls
  const limits: { now: RateLimits } = { now: NO_LIMITS }
  before(async () => {
    const rateLimits = {
      get encKeys() {
        return limits.now.encKeys
      },
      get decKeys() {
        return limits.now.decKeys
      },
      get keysPerMinute() {
        return limits.now.keysPerMinute
      },
      get unknownPerMinute() {
        return limits.now.unknownPerMinute
      },
    }
    kmes = await Kmes.start({ names: ['alpha', 'bravo', 'charlie'], rateLimits, quick: true })
    await kmes.keyed()
    alpha = await kmes.tls('alpha')
    bravo = await kmes.tls('bravo')
  })
  after(() => kmes?.close())

  it('says its status by the names of Table 9', async () => {
    const { status, json } = await call(alpha, 'GET', 'bravo/status')
    assert.equal(status, 200)
    const { stored_key_count: stored, status_extension: extension, ...rest } = json
    assert.ok(Number.isInteger(stored) && stored > 20)
    assert.deepEqual(rest, {
      source_KME_ID: 'kme-alpha',
      target_KME_ID: 'kme-bravo',
      master_SAE_ID: 'alpha',
      slave_SAE_ID: 'bravo',
      key_size: 256,
      max_key_count: 4_096,
      max_key_per_request: 128,
      max_key_size: 4_096,
      min_key_size: 64,
      max_SAE_ID_count: 16,
    })
    assert.equal(extension.qat_simulated, true)
    assert.equal(extension.qat_link_state, 'OK')
  })

  const encodings: [string, string | undefined, string, number, number][] = [
    ['GET', undefined, 'bravo/enc_keys', 1, 256],
    ['GET', undefined, 'bravo/enc_keys?number=3&size=128', 3, 128],
    ['GET', undefined, 'bravo/enc_keys?number=1&size=256', 1, 256],
    ['POST', undefined, 'bravo/enc_keys', 1, 256],
    ['POST', '{}', 'bravo/enc_keys', 1, 256],
    ['POST', '{"number":2,"size":1024}', 'bravo/enc_keys', 2, 1_024],
  ]
  for (const [method, body, path, number, size] of encodings) {
    it(`gives keys for ${method} ${path} ${body ?? ''}`, async () => {
      const given = await call(alpha, method, path, body)
      assert.equal(given.status, 200)
      assert.deepEqual(Object.keys(given.json), ['keys'])
      assert.equal(given.json.keys.length, number)
      for (const key of given.json.keys) {
        assert.deepEqual(Object.keys(key), ['key_ID', 'key'])
        assert.match(key.key_ID, /^[0-9a-f]{8}-[0-9a-f]{4}-8[0-9a-f]{3}-[0-9a-f]{4}-[0-9a-f]{12}$/)
        assert.equal(8 * Buffer.from(key.key, 'base64').length, size)
      }
      const ids = given.json.keys.map(({ key_ID }: { key_ID: string }) => ({ key_ID }))
      const fetched = await call(bravo, 'POST', 'alpha/dec_keys', JSON.stringify({ key_IDs: ids }))
      assert.deepEqual(fetched.json, given.json)
      const again = await kmes.passing(
        call(bravo, 'POST', 'alpha/dec_keys', JSON.stringify({ key_IDs: ids })),
      )
      assert.deepEqual(
        [again.status, again.json],
        [400, { message: 'one or more keys specified are not found on KME' }],
      )
    })
  }

  it('gives one key by GET with its name', async () => {
    const { json } = await call(alpha, 'GET', 'bravo/enc_keys')
    const fetched = await call(bravo, 'GET', `alpha/dec_keys?key_ID=${json.keys[0].key_ID.toUpperCase()}`)
    assert.deepEqual(fetched.json, json)
  })

  it('refuses bad requests in the words of the standard', async () => {
    const refused: [string, string, string | undefined, RegExp | string][] = [
      ['GET', 'bravo/enc_keys?size=255', undefined, 'size shall be a multiple of 8'],
      ['POST', 'bravo/enc_keys', '{"size":9}', 'size shall be a multiple of 8'],
      ['POST', 'bravo/enc_keys', '{"size":8}', /size shall be from 64/],
      ['POST', 'bravo/enc_keys', '{"size":8192}', /to 4096/],
      ['POST', 'bravo/enc_keys', '{"number":0}', /number shall be from 1 to 128/],
      ['POST', 'bravo/enc_keys', '{"number":1.5}', /whole number/],
      ['POST', 'bravo/enc_keys', '{"number":"x"}', /whole number/],
      ['GET', 'bravo/enc_keys?number=-1', undefined, /whole number/],
      ['GET', 'bravo/enc_keys?numbers=1', undefined, /no parameter/],
      ['GET', 'bravo/enc_keys?number=1&number=2', undefined, /given twice/],
      [
        'POST',
        'bravo/enc_keys',
        '{"extension_mandatory":[{"abc_x":1}]}',
        'not all extension_mandatory parameters are supported',
      ],
      [
        'POST',
        'bravo/enc_keys',
        '{"extension_mandatory":[{"qat_route_type":"teleport"}]}',
        'not all extension_mandatory request options could be met',
      ],
      ['POST', 'bravo/enc_keys', '{"number":1', /JSON/],
      ['POST', 'bravo/enc_keys', '[]', /object/],
      [
        'POST',
        'bravo/enc_keys',
        JSON.stringify({ additional_slave_SAE_IDs: Array(17).fill('charlie') }),
        /16/,
      ],
      ['GET', 'nobody/enc_keys', undefined, /not known/],
      ['GET', 'nobody/status', undefined, /not known/],
      ['GET', 'alpha/dec_keys', undefined, /key_ID/],
      ['POST', 'alpha/dec_keys', '{}', /key_IDs/],
      ['POST', 'bravo/dec_keys', '{"key_IDs":[]}', /key_IDs/],
      ['GET', 'bravo/nothing', undefined, /no such method/],
      ['DELETE', 'bravo/enc_keys', undefined, /no such method/],
    ]
    for (const [method, path, body, message] of refused) {
      const { status, json } = await call(alpha, method, path, body)
      assert.equal(status, 400, `${method} ${path} ${body}`)
      if (typeof message === 'string') assert.equal(json.message, message)
      else assert.match(json.message, message)
    }
    const big = await call(alpha, 'POST', 'bravo/enc_keys', `{"number":${'1'.repeat(70_000)}}`)
    assert.equal(big.status, 400)
    const { stored_key_count: stored } = (await call(alpha, 'GET', 'bravo/status')).json
    assert.ok(stored > 0)
  })

  it('passes over members of a body that it does not know, as clients in use send some', async () => {
    const body = '{"number":1,"size":256,"vendor":{"a":[1]}}'
    const { status, json } = await call(alpha, 'POST', 'bravo/enc_keys', body)
    assert.equal(status, 200)
    const [{ key_ID: id }] = json.keys
    const ids = JSON.stringify({ key_IDs: [{ key_ID: id, vendor: 1 }], vendor: null })
    const fetched = await call(bravo, 'POST', 'alpha/dec_keys', ids)
    assert.deepEqual([fetched.status, fetched.json], [200, json])
  })

  it('takes extensions that may be left out, and names those that may not', async () => {
    const optional = await call(alpha, 'POST', 'bravo/enc_keys', '{"extension_optional":[{"abc_x":1}]}')
    assert.equal(optional.status, 200)
    const direct = await call(
      alpha,
      'POST',
      'bravo/enc_keys',
      '{"extension_mandatory":[{"qat_route_type":"direct"}]}',
    )
    assert.equal(direct.status, 200)
    const unknown = await call(alpha, 'POST', 'bravo/enc_keys', '{"extension_mandatory":[{"abc_x":1}]}')
    assert.deepEqual(unknown.json.details, [{ extension_mandatory_unsupported: 'abc_x' }])
  })

  it('gives one key to several slaves, and 401 to all others', async () => {
    const charlie = await kmes.tls('charlie')
    const { json } = await call(alpha, 'POST', 'bravo/enc_keys', '{"additional_slave_SAE_IDs":["charlie"]}')
    const path = `alpha/dec_keys?key_ID=${json.keys[0].key_ID}`
    for (const slave of [bravo, charlie])
      assert.equal((await call(slave, 'GET', path)).json.keys[0].key, json.keys[0].key)
    const other = await call(alpha, 'GET', 'bravo/enc_keys')
    const stolen = await kmes.passing(
      call(charlie, 'GET', `alpha/dec_keys?key_ID=${other.json.keys[0].key_ID}`),
    )
    assert.notEqual(stolen.status, 200)
    const wrongMaster = await call(bravo, 'GET', `charlie/dec_keys?key_ID=${other.json.keys[0].key_ID}`)
    assert.equal(wrongMaster.status, 401)
    assert.match(wrongMaster.json.message, /./)
    assert.equal((await call(bravo, 'GET', `alpha/dec_keys?key_ID=${other.json.keys[0].key_ID}`)).status, 200)
  })

  it('knows callers by their certificates alone', async () => {
    const asBravo = { ...alpha, ...(await kmes.tls('bravo')), url: alpha.url }
    const stranger = await call(asBravo, 'GET', 'alpha/status')
    const message = 'The certificate names no application of this KME.'
    assert.deepEqual([stranger.status, stranger.json], [401, { message }])
    const { cert: _cert, key: _key, ...bare } = alpha
    await assert.rejects(call(bare as Tls, 'GET', 'bravo/status'))
    const authority = await createAuthority('another', Date.now())
    const forged = await issueCertificate(
      authority,
      { commonName: 'alpha', uri: saeUri('alpha') },
      Date.now(),
    )
    await assert.rejects(call({ ...alpha, ...forged }, 'GET', 'bravo/status'))
  })

  describe('for a caller with an open connection', () => {
    const id = '3fa85f64-5717-8562-b3fc-2c963f66afa6'
    /** One request, and the body that was handed to the connection, after it was sent. */
    const ask = async (certificateEnds: number) => {
      const app = createApi014({
        service: {
          limits: KEY_LIMITS,
          isLocal: () => true,
          issue: async () => [
            { id, bytes: new Uint8Array(32).fill(0xfb), hops: 1 },
            { id, bytes: new Uint8Array(8).fill(7), hops: 3 },
          ],
        } as never,
        tls: alpha,
        saeId: 'san-uri',
        extensionOf: () => ({}),
        kmeId: 'kme-alpha',
        clock: systemClock,
        logger: createLogger('alpha', 'silent'),
      })
      const certificate = {
        subjectaltname: `URI:${saeUri('alpha')}`,
        valid_to: new Date(certificateEnds).toUTCString(),
      }
      app.addHook('onRequest', async ({ raw }) => {
        Object.assign(raw.socket, { getPeerCertificate: () => certificate })
      })
      let body: unknown
      app.addHook('onSend', async (_request, _reply, payload) => {
        body = payload
        return payload
      })
      const { statusCode, payload } = await app.inject('/api/v1/keys/bravo/enc_keys')
      await new Promise((resolve) => setImmediate(resolve))
      return { status: statusCode, json: JSON.parse(payload), body }
    }

    it('overwrites the keys once they are sent', async () => {
      const { json, body } = await ask(Date.now() + 60_000)
      const keys = [
        { key_ID: id, key: Buffer.alloc(32, 0xfb).toString('base64') },
        { key_ID: id, key: Buffer.alloc(8, 7).toString('base64'), key_extension: { qat_hops: 3 } },
      ]
      assert.deepEqual(json, { keys })
      assert.ok(body instanceof Uint8Array && body.length > 100 && body.every((byte) => byte === 0))
    })

    it('gives no keys after the end of the certificate', async () => {
      const { status, json } = await ask(Date.now() - 60_000)
      const message = 'The certificate of this application has expired.'
      assert.deepEqual([status, json], [401, { message }])
    })
  })

  it('holds those back who ask too often, take too much or guess', async () => {
    limits.now = { ...RATE_LIMITS, encKeys: { perS: 10, burst: 20 } }
    try {
      const many = await Promise.all(Array.from({ length: 40 }, () => call(bravo, 'GET', 'charlie/enc_keys')))
      const refused = many.filter(({ status }) => status === 503)
      assert.equal(refused.length, 20)
      const [first] = refused
      assert.equal(first!.json.message, 'key data access error')
      assert.equal(first!.json.details[0].qat_reason, 'rate_limited')
      assert.ok(Number(first!.retryAfter) >= 1)
      limits.now = { ...NO_LIMITS, unknownPerMinute: 2 }
      const charlie = await kmes.tls('charlie')
      const guess = async (digit: number) => {
        const path = `bravo/dec_keys?key_ID=00000000-0000-8000-8000-00000000000${digit}`
        return (await kmes.passing(call(charlie, 'GET', path))).status
      }
      // An SAE whose key has not arrived yet asks again. That does not count as guessing.
      for (let i = 0; i < 6; i++) assert.equal(await guess(0), 400)
      const statuses = []
      for (let i = 1; i < 5; i++) statuses.push(await guess(i))
      assert.deepEqual(statuses, [400, 400, 503, 503])
      limits.now = { ...NO_LIMITS, keysPerMinute: 30 }
      const hoard = await call(bravo, 'POST', 'charlie/enc_keys', '{"number":31}')
      assert.equal(hoard.status, 503)
    } finally {
      limits.now = NO_LIMITS
    }
  })

  it('holds back no keys of another master than the one that names keys which do not exist', async () => {
    limits.now = { ...NO_LIMITS, unknownPerMinute: 2, decKeys: { perS: 1, burst: 20 } }
    try {
      const named = (master: string, id: string) => call(bravo, 'GET', `${master}/dec_keys?key_ID=${id}`)
      const statuses = []
      for (let i = 0; i < 6; i++)
        statuses.push(
          (await kmes.passing(named('charlie', `00000000-0000-8000-8000-00000000001${i}`))).status,
        )
      assert.equal(statuses.at(-1), 503)
      for (let i = 0; i < 3; i++) {
        const { json } = await call(alpha, 'GET', 'bravo/enc_keys')
        assert.equal((await named('alpha', json.keys[0].key_ID)).status, 200)
      }
      for (let i = 0; i < 30; i++) assert.equal((await named(`nobody-${i}`, 'x')).status, 400)
    } finally {
      limits.now = NO_LIMITS
    }
  })

  it('takes no keys for a request that it refuses, such as one for a slave that it cannot reach', async () => {
    await kmes.stop('charlie')
    await kmes.until(() =>
      kmes
        .kme('alpha')
        .links()
        .some(({ connected }) => !connected),
    )
    const stored = async () => (await call(alpha, 'GET', 'bravo/status')).json.stored_key_count
    const before = await stored()
    const body = '{"number":10,"additional_slave_SAE_IDs":["charlie"]}'
    const { status, json } = await call(alpha, 'POST', 'bravo/enc_keys', body)
    assert.deepEqual([status, json.details[0].qat_reason, await stored()], [503, 'link_down', before])
    await kmes.start('charlie')
    await kmes.keyed()
    await kmes.until(async () => (await call(alpha, 'POST', 'bravo/enc_keys', body)).status === 200)
  })

  it('says when its keys are gone, and gives keys again when there are new ones', async () => {
    const { stored_key_count: stored } = (await call(alpha, 'GET', 'charlie/status')).json
    for (let left = stored; left > 0; left -= 20) {
      await call(alpha, 'POST', 'charlie/enc_keys', JSON.stringify({ number: Math.min(20, left) }))
    }
    let answer = await call(alpha, 'POST', 'charlie/enc_keys', '{"number":100}')
    assert.equal(answer.status, 503)
    assert.equal(answer.json.details[0].qat_reason, 'insufficient_keys')
    assert.ok(answer.json.details[0].qat_available < 100)
    // The keys above fill charlie's pool until it drops those that its client did not fetch for a minute.
    await kmes.until(async () => {
      await kmes.clock.pass(1_000)
      answer = await call(alpha, 'GET', 'charlie/enc_keys')
      return answer.status === 200
    })
  })
})
