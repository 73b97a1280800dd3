/** What every command that talks to a node does with the address, the token and the proxies it is given. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type RequestListener, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { bearerToken, nodeAddress } from '../../node/client/connection.ts'
import { askUntil } from '../../node/client/rpc.ts'
import { OperationError } from '../../node/platform/operation-error.ts'
import { qat } from '../cli/run-qat.ts'
import { HASH, startServer, TOKEN } from '../rpc/fake-service.ts'
import { freePorts } from '../support/free-ports.ts'

const EVENT = ['--source', '//ci', '--type', 'ci.build', '--subject', 'app@1']

describe('address, token and proxy of a command', () => {
  const servers: Server[] = []
  /** An HTTP server of the test's own, with the paths it was asked for. */
  const serve = async (listener: RequestListener, onConnect?: (target: string) => void) => {
    const server = createServer(listener)
    server.on('connect', (request, socket) => {
      onConnect?.(request.url ?? '')
      socket.end('HTTP/1.1 502 Bad Gateway\r\n\r\n')
    })
    servers.push(server)
    await once(server.listen(0, '127.0.0.1'), 'listening')
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  }
  after(() => {
    for (const server of servers) {
      server.closeAllConnections()
      server.close()
    }
  })

  it('gives up on a silent node when its time is over, not later', async () => {
    const silent = await serve(() => {})
    const trickling = await serve((_request, response) => {
      const drip = setInterval(() => response.write(' '), 20)
      response.on('close', () => clearInterval(drip))
    })
    const redirecting = await serve((_request, response) =>
      response.writeHead(307, { location: silent }).end(),
    )
    const calls = [silent, trickling, redirecting].map(async (rpc) => {
      const startMs = performance.now()
      await assert.rejects(
        askUntil({ rpc }, 'node.status', () => ({}), 2_500),
        /did not respond within/,
      )
      const tookMs = performance.now() - startMs
      assert.ok(tookMs < 4_000, `${rpc}: ${tookMs} ms`)
    })
    await Promise.all(calls)
  })

  it('rejects an invalid token before it sends anything, and never prints it', async () => {
    let asked = 0
    const rpc = await serve((_request, response) => response.end(String(++asked)))
    for (const token of ['s3cret\nvalue', 's3cret value', 's3cret\u00e9', 's3cret\0']) {
      assert.throws(
        () => bearerToken(token),
        (error) =>
          error instanceof OperationError && error.code === 'usage' && !error.message.includes('s3cret'),
      )
    }
    const args = ['log', ...EVENT, '--rpc', rpc]
    const byOption = qat([...args, '--token', 's3cret\nvalue'], { env: { QAT_DEBUG: '1' } })
    const byVariable = qat([...args, '--json', '--require'], { env: { QAT_TOKEN: 's3cret\nvalue' } })
    for (const { code, stdout, stderr } of await Promise.all([byOption, byVariable])) {
      assert.equal(code, 2)
      assert.match(stdout + stderr, /--token or QAT_TOKEN contains a space, a line break/)
      assert.doesNotMatch(stdout + stderr, /s3cret/)
    }
    assert.equal(asked, 0)
  })

  it('removes the line break at the end of a token', () => {
    assert.deepEqual([`${TOKEN}\n`, `${TOKEN}\r\n`, ` ${TOKEN}`].map(bearerToken), [TOKEN, TOKEN, TOKEN])
  })

  it('refuses an address with a password, a query or another protocol, and never prints it', async () => {
    const read = nodeAddress('--rpc')
    for (const address of [
      'http://u:s3cret@h/',
      'https://s3cret@h',
      'http://h/?k=s3cret',
      'http://h/#s3cret',
    ]) {
      assert.throws(
        () => read(address),
        (error) =>
          error instanceof OperationError && error.code === 'usage' && !error.message.includes('s3cret'),
      )
    }
    assert.throws(
      () => read('htp://u:s3cret@h'),
      /^OperationError: --rpc takes an address such as http:[^@]*$/,
    )
    for (const args of [['status'], ['watch'], ['log', '--token', 't'], ['join'], ['backup', '--out', 'x']]) {
      const { code, stdout, stderr } = await qat([...args, '--rpc', 'http://u:s3cret@127.0.0.1:1'])
      assert.equal(code, 2)
      assert.match(stderr, /takes no user name or password/)
      assert.doesNotMatch(stdout + stderr, /s3cret/)
    }
  })

  it('keeps the path of an address, for calls and for events', async () => {
    assert.equal(nodeAddress('--rpc')('https://H.example/audit/'), 'https://h.example/audit')
    const paths: (string | undefined)[] = []
    const rpc = await serve((request, response) => {
      paths.push(request.url)
      response.writeHead(404).end('<html>')
    })
    const { code, stderr } = await qat(['get', '1', '--rpc', `${rpc}/audit/`])
    assert.equal(code, 3)
    assert.match(stderr, /\/audit responds with HTTP status 404, which no Quantum Audit Trail node sends/)
    await qat(['watch', '--rpc', `${rpc}/audit`])
    assert.deepEqual(new Set(paths), new Set(['/audit/rpc', '/audit/ws']))
  })

  it('retries if a proxy cannot reach the node, but not if the address is wrong', async () => {
    let calls = 0
    const result = { id: HASH, status: 'final', index: 7, height: 2 }
    const rpc = await serve((_request, response) => {
      const status = [502, 503, 504, 429][calls++]
      if (status !== undefined) response.writeHead(status, { 'retry-after': '0' }).end('<html>Bad Gateway')
      else response.end(JSON.stringify({ jsonrpc: '2.0', id: 1, result }))
    })
    assert.equal((await qat(['log', ...EVENT, '--token', 't', '--rpc', rpc, '--require'])).code, 0)
    // The last one asks for the name of the ledger.
    assert.equal(calls, 6)
    let wrong = 0
    const other = await serve((_request, response) => response.writeHead(404).end(`<html>${++wrong}`))
    assert.equal((await qat(['log', ...EVENT, '--token', 't', '--rpc', other, '--require'])).code, 3)
    assert.equal(wrong, 1)
    // TLS spoken to a server that knows none stays as wrong as it is.
    const startMs = performance.now()
    const { code } = await qat([
      'log',
      ...EVENT,
      '--token',
      't',
      '--rpc',
      rpc.replace('http:', 'https:'),
      '--require',
    ])
    assert.equal(code, 3)
    assert.ok(performance.now() - startMs < 10_000)
  })

  it('uses the proxies of the environment, except for this machine and NO_PROXY', async () => {
    const asked: string[] = []
    const proxy = await serve(
      () => undefined,
      (target) => asked.push(target),
    )
    const node = await startServer()
    const ask = (rpc: string, env: Record<string, string>) =>
      qat(['log', ...EVENT, '--timeout', '0.05', '--require', '--rpc', rpc], {
        env: { QAT_TOKEN: TOKEN, HTTPS_PROXY: proxy, http_proxy: proxy, ...env },
      })
    try {
      assert.equal((await ask(node.url, {})).code, 0)
      assert.equal((await ask('https://node.invalid', {})).code, 3)
      assert.equal((await ask('https://node.invalid', { NO_PROXY: 'node.invalid' })).code, 3)
      assert.deepEqual(asked, ['node.invalid:443'])
      const wrong = await ask(node.url, { HTTPS_PROXY: 'socks://u:s3cret@h' })
      assert.equal(wrong.code, 2)
      assert.match(wrong.stderr, /HTTPS_PROXY and HTTP_PROXY take an address/)
      assert.doesNotMatch(wrong.stderr, /s3cret/)
    } finally {
      await node.close()
    }
  })

  it('ignores empty variables', async () => {
    const { code, stderr } = await qat(['log', ...EVENT], { env: { QAT_RPC: '', QAT_TOKEN: ' ' } })
    assert.equal(code, 0)
    assert.match(stderr, /Give --key to sign with your own key, or --token .* The event is kept/)
    const { stderr: help } = await qat(['member', 'sign', '/nowhere', '--admin-key', 'k'], {
      env: { QAT_RPC: '' },
    })
    assert.match(help, /\/nowhere could not be read/)
    const variables = { QAT_DB: '', QAT_MIRROR: '' }
    const { stderr: start } = await qat(['start', '--dir', '/nowhere'], { env: variables })
    assert.doesNotMatch(start, /not the address of a mirror/)
    const { stderr: mirror } = await qat(['mirror'], { env: variables })
    assert.match(mirror, /Give the address of the mirror/)
  })

  it('breaks no build step because of a wrong variable, unless it has --require', async () => {
    const env = { QAT_RPC: '$(QAT_RPC)', QAT_TOKEN: 'a b', HTTPS_PROXY: 'socks://h' }
    const { code, stderr } = await qat(['log', ...EVENT], { env })
    assert.equal(code, 0, stderr)
    for (const name of ['HTTPS_PROXY', 'QAT_RPC is not used', 'QAT_TOKEN is not used', 'The event is kept'])
      assert.ok(stderr.includes(name), stderr)
    assert.equal((await qat(['log', ...EVENT, '--require'], { env: { QAT_RPC: '$(QAT_RPC)' } })).code, 2)
  })

  it('explains once, after a second, why it waits', async () => {
    const [port] = await freePorts(1)
    const notices = []
    const target = { rpc: `http://localhost:${port}`, onNotice: (notice) => notices.push(notice) }
    await assert.rejects(askUntil(target, 'node.status', () => ({}), 4_000))
    assert.equal(notices.length, 1)
    assert.match(notices[0].message, /^http:\/\/localhost:\d+ cannot be reached: \S.*\. Retrying for \d s\.$/)
  })
})
