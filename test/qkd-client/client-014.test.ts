/** The client against KMEs as others build them, and against what is none. */
import assert from 'node:assert/strict'
import { createServer, type Server } from 'node:https'
import type { TLSSocket } from 'node:tls'
import fc from 'fast-check'
import { type Client014, type Client014Options, createClient014 } from '../../node/features/qkd/client-014.ts'
import {
  createAuthority,
  issueCertificate,
  kmeUri,
  saeUri,
} from '../../node/features/qkd/kme/certificates.ts'
import { QkdError } from '../../node/links/key-provider.ts'
import { systemClock } from '../../node/platform/clock.ts'

const ID = '3fa85f64-5717-4562-b3fc-2c963f66afa6'
const KEY = Buffer.alloc(32, 7).toString('base64')
const CONTAINER = { keys: [{ key_ID: ID, key: KEY }] }

interface Request {
  readonly method: string
  readonly path: string
  readonly body: string
}
type Reply = { status: number; body?: unknown; raw?: string; afterMs?: number } | 'hang' | 'reset' | 'trickle'

describe('the client of ETSI GS QKD 014', function () {
  this.timeout(20_000)
  let server: Server
  let client: Client014
  let behave: (request: Request, nth: number) => Reply
  let seen: Request[] = []
  let port: number
  let pem: { ca: string; cert: string; key: string }
  before(async () => {
    const authority = await createAuthority('fakes', Date.now())
    const kme = { commonName: 'kme', uri: kmeUri('fake'), hosts: ['127.0.0.1'] }
    const own = await issueCertificate(authority, kme, Date.now())
    const sae = await issueCertificate(authority, { commonName: 'alpha', uri: saeUri('alpha') }, Date.now())
    pem = { ca: authority.cert, ...sae }
    server = createServer({ ...own, ca: authority.cert, requestCert: true }, (request, response) => {
      let body = ''
      request.on('data', (piece) => {
        body += piece
      })
      request.on('end', () => {
        const asked = { method: request.method!, path: request.url!, body }
        seen.push(asked)
        const reply = behave(asked, seen.length - 1)
        if (reply === 'hang') return
        if (reply === 'reset') return void request.socket.destroy()
        if (reply === 'trickle') {
          response.writeHead(200, { 'content-type': 'application/json' })
          const drip = setInterval(() => response.write(' '), 20)
          response.on('close', () => clearInterval(drip))
          return
        }
        setTimeout(() => {
          response.writeHead(reply.status, { 'content-type': 'application/json' })
          response.end(reply.raw ?? (reply.body === undefined ? '' : JSON.stringify(reply.body)))
        }, reply.afterMs ?? 0)
      })
    })
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    port = (server.address() as { port: number }).port
    client = make()
  })
  /** Retries without a pause, and has a timeout that no test reaches unless it sets its own. */
  const make = (options: Partial<Client014Options> = {}) =>
    createClient014({
      url: `https://127.0.0.1:${port}/`,
      ...pem,
      clock: { ...systemClock, after: (_ms, fn) => systemClock.after(0, fn) },
      random: () => 0.5,
      timeoutMs: 60_000,
      ...options,
    })
  after(() => {
    client.close()
    server.closeAllConnections()
    server.close()
  })
  beforeEach(() => {
    seen = []
  })
  const fails = (promise: Promise<unknown>, code: string) =>
    assert.rejects(promise, { code, name: 'QkdError' })
  const getKey = () => client.getKey('bravo', 256)
  const getById = () => client.getKeyById('bravo', ID, 256)

  it('asks by the paths and names of the standard', async () => {
    behave = () => ({ status: 200, body: { ...CONTAINER, key_container_extension: {} } })
    const key = await client.getKey('an SAE/1', 256)
    assert.deepEqual(key, { id: ID, bytes: new Uint8Array(32).fill(7) })
    await client.getKeyById('bravo', ID, 256)
    assert.deepEqual(seen, [
      { method: 'POST', path: '/api/v1/keys/an%20SAE%2F1/enc_keys', body: '{"number":1,"size":256}' },
      { method: 'POST', path: '/api/v1/keys/bravo/dec_keys', body: `{"key_IDs":[{"key_ID":"${ID}"}]}` },
    ])
    behave = () => ({
      status: 200,
      body: { key_size: 352, stored_key_count: 25_000, max_key_count: 100_000, x: 1 },
    })
    assert.deepEqual(await client.status('bravo'), { keySizeBits: 352, storedKeys: 25_000, maxKeys: 100_000 })
  })

  it('waits for a key that is still on its way, whatever the KME calls that', async () => {
    const later: Reply[] = [
      { status: 400, body: { message: 'one or more keys specified are not found on KME' } },
      { status: 404, body: { message: 'Key not found' } },
      { status: 400, raw: '<html>not here</html>' },
      { status: 504, body: { message: 'remote KME' } },
      { status: 503 },
      'reset',
    ]
    for (const reply of later) {
      seen = []
      behave = (_request, nth) => (nth < 2 ? reply : { status: 200, body: CONTAINER })
      assert.equal((await getById()).id, ID)
      assert.equal(seen.length, 3)
    }
    behave = () => later[0]!
    await fails(getById(), 'key-not-found')
    behave = () => later[1]!
    await fails(getById(), 'key-not-found')
  })

  it('asks once for a new key if no answer comes, because the KME may have drawn one', async () => {
    const lost: Reply[] = ['reset', { status: 504 }, { status: 502, raw: '<html>' }]
    for (const reply of lost) {
      seen = []
      behave = () => reply
      await fails(getKey(), 'kme-unavailable')
      assert.equal(seen.length, 1, JSON.stringify(reply))
    }
  })

  it('waits for a slow device', async () => {
    const patient = make({ timeoutMs: undefined })
    behave = () => ({ status: 200, body: CONTAINER, afterMs: 2_500 })
    assert.equal((await patient.getKey('bravo', 256)).id, ID)
    assert.equal(seen.length, 1)
    patient.close()
  })

  it('checks the certificate of the KME for each request', async () => {
    behave = () => ({ status: 200, body: CONTAINER })
    const sessions: boolean[] = []
    const note = (socket: TLSSocket) => sessions.push(socket.isSessionReused())
    server.on('secureConnection', note)
    await getKey()
    await getKey()
    server.off('secureConnection', note)
    assert.deepEqual(sessions, [false, false])
  })

  it('takes a refusal as final, and asks once', async () => {
    for (const [reply, code] of [
      [{ status: 401 }, 'kme-refused'],
      [{ status: 401, body: { message: 'who are you' } }, 'kme-refused'],
      [{ status: 400, body: { message: 'size shall be a multiple of 8' } }, 'kme-refused'],
      [
        { status: 400, body: { message: 'not all extension_mandatory parameters are supported.' } },
        'kme-refused',
      ],
    ] as const) {
      for (const call of [getKey, getById]) {
        seen = []
        behave = () => reply
        await fails(call(), code)
        assert.equal(seen.length, 1)
      }
    }
  })

  it('knows an empty pool by 503, and by 400 where the status says so', async () => {
    behave = () => ({
      status: 503,
      body: { message: 'key data access error', details: [{ qat_retry_after_ms: 900 }] },
    })
    await fails(getKey(), 'no-keys')
    assert.equal(seen.length, 1)
    const nextDoor = (stored: number) => (request: Request) =>
      request.path.endsWith('/status')
        ? { status: 200, body: { key_size: 256, stored_key_count: stored } }
        : { status: 400, body: { message: 'not enough keys' } }
    behave = nextDoor(0)
    await fails(getKey(), 'no-keys')
    behave = nextDoor(5)
    await fails(getKey(), 'kme-refused')
  })

  it('takes nothing but one key of the right name and size', async () => {
    const wrong: Reply[] = [
      { status: 200, raw: '' },
      { status: 200, raw: '{' },
      { status: 200, body: {} },
      { status: 200, body: { keys: [] } },
      { status: 200, body: { Keys: CONTAINER.keys } },
      { status: 200, body: { keys: [CONTAINER.keys[0], CONTAINER.keys[0]] } },
      { status: 200, body: { keys: [{ key_ID: ID, key: Buffer.alloc(16).toString('base64') }] } },
      { status: 200, body: { keys: [{ key_ID: ID, key: '%%%' }] } },
      { status: 200, body: { keys: [{ key_ID: 'x', key: KEY }] } },
      { status: 200, body: { keys: [{ key_ID: ID, key: 5 }] } },
      { status: 200, raw: `{"keys":[{"key_ID":"${ID}","key":"${'A'.repeat(100_000)}"}]}` },
    ]
    for (const reply of wrong) {
      behave = () => reply
      await assert.rejects(getKey(), QkdError)
    }
    behave = () => ({ status: 200, body: { keys: [{ key_ID: ID.replace('3', '4'), key: KEY }] } })
    await fails(getById(), 'kme-answer')
  })

  it('takes a key id without dashes, and names the member of a response that is wrong', async () => {
    const bare = ID.replaceAll('-', '')
    behave = () => ({ status: 200, body: { keys: [{ key_ID: bare, key: KEY }] } })
    assert.equal((await getKey()).id, bare)
    assert.equal((await client.getKeyById('bravo', bare, 256)).id, bare)
    for (const [keys, message] of [
      [[], /"keys"/],
      [[{ key_ID: 'key-17', key: KEY }], /"key_ID" that is missing or not a UUID/],
      [[{ key_ID: ID, key: '%%%' }], /"key" that is missing or not padded base64/],
      [[{ key_ID: ID, key: Buffer.alloc(16).toString('base64') }], /128 bits, not of 256/],
    ] as const) {
      behave = () => ({ status: 200, body: { keys } })
      await assert.rejects(getKey(), { code: 'kme-answer', message })
    }
  })

  it('ends in a key or in an error of its own, whatever JSON comes', async () => {
    const answers = fc.oneof(
      fc.jsonValue(),
      fc.record({ keys: fc.jsonValue() }),
      fc.record({ message: fc.string() }),
    )
    await fc.assert(
      fc.asyncProperty(answers, fc.constantFrom(200, 400, 401, 404), async (body, status) => {
        behave = () => ({ status, body })
        for (const call of [getKey, () => client.status('bravo')]) {
          await call().catch((error: unknown) => assert.ok(error instanceof QkdError, String(error)))
        }
      }),
      { numRuns: 40 },
    )
  })

  it('gives up on a response that does not begin or does not end', async () => {
    const hasty = make({ timeoutMs: 300 })
    for (const reply of ['hang', 'trickle'] as const) {
      behave = () => reply
      await assert.rejects(hasty.getKey('bravo', 256), { code: 'kme-unavailable', message: /timed out/ })
    }
    hasty.close()
    assert.ok(seen.length <= 2)
  })

  it('ends when its caller gives up, also while it asks for the status after a refusal', async () => {
    const caller = new AbortController()
    behave = ({ path }) => {
      if (!path.endsWith('/status')) return { status: 400, body: { message: 'not enough keys' } }
      caller.abort()
      return 'hang'
    }
    await fails(client.getKey('bravo', 256, caller.signal), 'kme-refused')
  })

  it('ends when its caller gives up between two attempts', async () => {
    const caller = new AbortController()
    const endlessPause = () => {
      setImmediate(() => caller.abort())
      return () => {}
    }
    const pausing = make({ clock: { ...systemClock, after: endlessPause } })
    behave = () => ({ status: 503 })
    await fails(pausing.getKey('bravo', 256, caller.signal), 'no-keys')
    assert.equal(seen.length, 1)
    pausing.close()
  })

  it('ignores members that it does not know, as the standard allows extensions', async () => {
    const more = { vendor: { at: 1.5e300, list: [null] }, key_container_extension: {} }
    const key = { ...CONTAINER.keys[0], key_ID_extension: {}, key_extension: { hops: 2 }, ttl: 60 }
    behave = () => ({ status: 200, body: { ...more, keys: [key] } })
    assert.equal((await getKey()).id, ID)
    assert.equal((await getById()).id, ID)
    const status = { key_size: 256, stored_key_count: 5, status_extension: { load: 'low' }, ...more }
    behave = () => ({ status: 200, body: status })
    assert.equal((await client.status('bravo')).storedKeys, 5)
  })

  it('says why a KME cannot be used', async () => {
    behave = () => ({ status: 200, body: CONTAINER })
    const stranger = make({ ca: (await createAuthority('another', Date.now())).cert })
    await assert.rejects(stranger.getKey('bravo', 256), /does not respond: .*certificate.* Is it running/)
    stranger.close()
  })

  it('does not speak with a KME that another authority has certified', async () => {
    const other = await createAuthority('another', Date.now())
    const wary = make({ ca: other.cert })
    behave = () => ({ status: 200, body: CONTAINER })
    await fails(wary.getKey('bravo', 256), 'kme-unavailable')
    assert.equal(seen.length, 0)
    wary.close()
  })
})
