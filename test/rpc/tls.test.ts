import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { request } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type ConnectionOptions, connect, type TLSSocket } from 'node:tls'
import { pino } from 'pino'
import { ClientError, createClient } from '../../node/client/transport.ts'
import { createAuthority, issueCertificate } from '../../node/features/qkd/kme/certificates.ts'
import { systemClock } from '../../node/platform/clock.ts'
import { createMeters } from '../../node/platform/metrics.ts'
import { type CertifiedKey, TlsFiles } from '../../node/platform/tls-files.ts'
import { pagerduty } from '../../node/sources/webhooks/connectors/pagerduty.ts'
import { webhookRoutes } from '../../node/sources/webhooks/routes.ts'
import { PLAIN_SECRET, send } from '../support/webhook-sender.ts'
import { type Harness, startServer } from './fake-service.ts'

describe('the server with TLS', () => {
  let dir: string
  let authority: CertifiedKey
  let files: TlsFiles<CertifiedKey>
  let server: Harness
  const logged: string[] = []
  const paths = () => ({ cert: join(dir, 'cert.pem'), key: join(dir, 'key.pem') })
  const renew = async (name: string) => {
    const leaf = { commonName: name, uri: `urn:${name}`, hosts: ['127.0.0.1', 'audit.example'] }
    const made = await issueCertificate(authority, leaf, Date.now())
    await Promise.all([writeFile(paths().cert, made.cert), writeFile(paths().key, made.key)])
    return made
  }
  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'qat-tls-'))
    authority = await createAuthority('Test', Date.now())
    await renew('first')
    const log = (facts: { error?: string }, message: string) => void logged.push(`${message}: ${facts.error}`)
    files = await TlsFiles.open<CertifiedKey>({
      paths: paths(),
      clock: systemClock,
      logger: { info: log, warn: log, error: log } as never,
      expiry: { use: 'tls', what: 'the certificate', remedy: 'Renew it' },
    })
    server = await startServer({}, { tls: files, limits: { connections: { perAddressMax: 2, max: 2 } } })
  })
  after(async () => {
    files?.close()
    await server?.close()
    await rm(dir, { recursive: true })
  })

  const dial = async (options: ConnectionOptions = {}): Promise<TLSSocket> => {
    const port = Number(new URL(server.url).port)
    const socket = connect({ host: '127.0.0.1', port, ca: authority.cert, ...options })
    await once(socket, 'secureConnect')
    return socket
  }
  /** Status of a request on a connection that stays open. */
  const ask = async (socket: TLSSocket, host = 'audit.example') => {
    socket.write(`GET /metrics HTTP/1.1\r\nhost: ${host}\r\n\r\n`)
    const [data] = await once(socket, 'data')
    return Number(String(data).split(' ')[1])
  }
  const subjectOf = (socket: TLSSocket) => new X509Certificate(socket.getPeerCertificate().raw).subject

  it('agrees on a key that resists quantum computers, also if the client prefers another, and refuses TLS 1.2', async () => {
    const socket = await dial({ ecdhCurve: 'X25519:X25519MLKEM768' })
    assert.deepEqual(
      [socket.getProtocol(), (socket.getEphemeralKeyInfo() as { name?: string }).name],
      ['TLSv1.3', 'X25519MLKEM768'],
    )
    socket.destroy()
    await assert.rejects(dial({ maxVersion: 'TLSv1.2' }), /protocol version/)
  })

  it('logs a refused handshake once, and takes TLS 1.2 for webhooks alone if it is told to', async () => {
    const logger = pino({ level: 'silent' })
    const hook = {
      name: 'pd',
      connector: pagerduty,
      secrets: [{ name: 'a', value: PLAIN_SECRET }],
      source: '*',
      fields: [],
    }
    const routes = [
      webhookRoutes(
        () => [hook],
        { clock: systemClock, sealRules: () => [], meters: createMeters({}), logger },
        async () => [],
      ),
    ]
    const strict = await startServer({}, { tls: files })
    const lenient = await startServer({}, { tls: files, routes, acceptsTls12: true })
    const status = async (url: string, options: object) => {
      const { headers, body } = send(pagerduty.verify[0]!, { body: {} }, Date.now())
      const sent = request(url, {
        method: 'POST',
        ca: authority.cert,
        agent: false,
        headers,
        ...options,
      }).end('method' in options ? undefined : body)
      const [response] = await once(sent, 'response')
      return response.resume().statusCode
    }
    const old = { maxVersion: 'TLSv1.2' }
    try {
      for (let i = 0; i < 3; i++) await assert.rejects(status(`${strict.url}/webhooks/pd`, old))
      assert.equal(strict.logged.length, 1)
      assert.match(strict.logged[0]!, /"address":"127.0.0.1".*handshake failed.*rpc\.tls12ForWebhooks/)
      assert.equal(await status(`${lenient.url}/webhooks/pd`, old), 202)
      for (const path of ['/rpc', '/metrics', '/ws'])
        assert.equal(await status(lenient.url + path, { ...old, method: 'GET' }), 403)
      await assert.rejects(
        status(`${lenient.url}/webhooks/pd`, { ...old, ciphers: 'ECDHE-ECDSA-AES128-SHA256' }),
      )
      await renew('first')
      await files.look()
      assert.equal(await status(`${lenient.url}/webhooks/pd`, old), 202)
      const socket = await dial({ port: Number(new URL(lenient.url).port) })
      assert.equal(socket.getEphemeralKeyInfo().name, 'X25519MLKEM768')
      socket.destroy()
    } finally {
      await Promise.all([strict.close(), lenient.close()])
    }
  })

  it('is known by the names in its certificate, and by no others', async () => {
    const socket = await dial()
    assert.deepEqual([await ask(socket), await ask(socket, 'evil.example')], [200, 421])
    socket.destroy()
  })

  it('counts a connection once, from its handshake to its end', async () => {
    const [one, other] = [await dial(), await dial()]
    assert.deepEqual([await ask(one), await ask(other)], [200, 200])
    const closed = once(one, 'close')
    const third = await dial()
    await closed
    assert.equal(await ask(other), 200)
    other.destroy()
    third.destroy()
  })

  it('uses a renewed certificate for new connections, keeps open ones, and survives a broken pair', async () => {
    const open = await dial()
    await renew('second')
    await files.look()
    const later = await dial()
    assert.deepEqual([subjectOf(open), subjectOf(later)], ['CN=first', 'CN=second'])
    assert.deepEqual([await ask(open), await ask(later)], [200, 200])
    later.destroy()
    await assert.rejects(dial({ maxVersion: 'TLSv1.2' }), /protocol version/)

    await writeFile(paths().key, authority.key)
    assert.match((await files.look()) ?? '', /key\.pem is not the key of/)
    assert.match((await files.look()) ?? '', /key\.pem is not the key of/)
    const last = await dial()
    assert.equal(subjectOf(last), 'CN=second')
    assert.match(logged.at(-1)!, /cannot be used; the previous one is kept: .*key\.pem is not the key of/)
    open.destroy()
    last.destroy()
  })

  it('tells clients that do not know its authority what to do', async () => {
    const client = createClient(server.url)
    const says = (error: unknown) => {
      assert.ok(error instanceof ClientError && error.facts.lasting === true, String(error))
      assert.match(error.message, /does not trust the CA of its certificate.*NODE_EXTRA_CA_CERTS/)
      return true
    }
    await assert.rejects(client.call('policy.get'), says)
    await assert.rejects(client.subscribe({ topics: ['blocks'], onEvent: () => undefined }), says)
  })
})
