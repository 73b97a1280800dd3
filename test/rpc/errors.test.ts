import assert from 'node:assert/strict'
import { publicError, RPC_ERRORS, type RpcErrorName } from '../../node/api/errors.ts'
import { ServiceError } from '../../node/kernel/service.ts'
import { FormatError, InvariantError, ProofError, QatError, RefusedError } from '../../src/errors.ts'
import { call, ENVELOPE, EVENT, HASH, type Overrides, READER_TOKEN, startServer } from './fake-service.ts'

const throws = (error: unknown) => async (): Promise<never> => {
  throw error
}

interface Scene {
  readonly service?: Overrides
  readonly method: string
  readonly params?: unknown
  readonly headers?: Record<string, string>
  /** `data` of the error; the test does not compare the `reference` of an internal one. */
  readonly data: Record<string, unknown>
}

/** One way to provoke each error over the wire. dispatch.test.ts and http.test.ts have the other three. */
const SCENES: Record<Exclude<RpcErrorName, 'parse-error' | 'invalid-request' | 'rate-limited'>, Scene> = {
  'method-not-found': { method: 'nothing', data: { code: 'method-not-found' } },
  'invalid-params': { method: 'policy.get', params: [1], data: { code: 'invalid-params' } },
  internal: {
    service: { checkpoint: throws(new TypeError('secret path')) },
    method: 'checkpoint.get',
    data: { code: 'internal' },
  },
  refused: {
    service: { submit: throws(new RefusedError('unknown-key', 'No.', { keyid: 'k' })) },
    method: 'entry.submit',
    params: { entry: ENVELOPE },
    data: { code: 'unknown-key', keyid: 'k' },
  },
  malformed: {
    method: 'entry.submit',
    params: { entry: { ...ENVELOPE, payloadType: 'Text' } },
    data: { code: 'bad-field' },
  },
  'not-found': {
    method: 'submission.status',
    params: { id: '00'.repeat(32) },
    data: { code: 'not-found', id: '00'.repeat(32) },
  },
  unauthorized: { method: 'event.submit', params: { event: EVENT }, data: { code: 'unauthorized' } },
  forbidden: {
    method: 'event.submit',
    headers: { authorization: `Bearer ${READER_TOKEN}` },
    data: { code: 'forbidden', needs: 'submit' },
  },
  unavailable: {
    service: { submit: throws(new ServiceError('overloaded', 'Full.', { retryAfterMs: 250 })) },
    method: 'entry.submit',
    params: { entry: ENVELOPE },
    data: { code: 'overloaded', retryAfterMs: 250 },
  },
  'event-conflict': {
    service: { submit: throws(new RefusedError('event-conflict', 'Differs.', { id: HASH })) },
    method: 'entry.submit',
    params: { entry: ENVELOPE },
    data: { code: 'event-conflict', id: HASH },
  },
  'not-final': {
    service: { bundle: throws(new ServiceError('not-final', 'Not yet.')) },
    method: 'entry.prove',
    params: { id: HASH },
    data: { code: 'not-final' },
  },
}

describe('JSON-RPC errors', () => {
  for (const [name, { service, method, params, headers, data }] of Object.entries(SCENES)) {
    it(`${RPC_ERRORS[name as RpcErrorName].code} ${name}`, async () => {
      const server = await startServer(service)
      const { error } = await call(server.url, method, params, headers)
      const label = name === 'method-not-found' ? 'none' : method
      const counted = await server.counted(label, data.code as string)
      await server.close()
      const { reference, ...rest } = error.data
      assert.equal(error.code, RPC_ERRORS[name as RpcErrorName].code)
      assert.deepEqual(rest, data)
      assert.equal(typeof reference, name === 'internal' ? 'string' : 'undefined')
      assert.equal(counted, 1)
    })
  }

  it('an internal error reveals only its reference, and the log has the cause', async () => {
    const server = await startServer({ checkpoint: throws(new TypeError('secret path')) })
    const { error } = await call(server.url, 'checkpoint.get')
    const again = await call(server.url, 'policy.get')
    await server.close()
    assert.doesNotMatch(JSON.stringify(error), /secret/)
    const line = server.logged.find((text) => text.includes(error.data.reference))
    assert.match(line ?? '', /secret path/)
    assert.ok(again.result, 'the node stays up')
  })

  it('corruption may be retried, is reported for repair, and only the log says what is corrupt', async () => {
    const corrupt = new QatError('store-damaged', 'A tile of the tree is missing.')
    let reports = 0
    const server = await startServer({ checkpoint: throws(corrupt) }, { onCorruption: () => reports++ })
    const { error } = await call(server.url, 'checkpoint.get')
    await server.close()
    assert.equal(error.code, -32005)
    assert.equal(reports, 1)
    assert.doesNotMatch(JSON.stringify(error), /tile/)
    assert.match(server.logged.join(), /A tile of the tree is missing/)
  })

  it('a result that is not JSON is an internal error', async () => {
    const server = await startServer({ view: () => ({ policy: 1n as unknown as string }) })
    const { error } = await call(server.url, 'policy.get')
    await server.close()
    assert.equal(error.code, -32603)
  })

  it('are chosen by code before class, and only from the tables', () => {
    const CASES: [unknown, number | undefined][] = [
      [new ServiceError('unavailable', ''), -32005],
      [new ProofError('out-of-range', ''), -32003],
      [new FormatError('too-large', ''), -32002],
      [new RefusedError('duplicate-entry', ''), -32001],
      [new ProofError('bad-signature', ''), undefined],
      [new InvariantError('broken'), undefined],
      [new QatError('toString', ''), undefined],
      [new Error('plain'), undefined],
      ['text', undefined],
    ]
    for (const [error, code] of CASES) assert.equal(publicError(error)?.rpcCode, code, String(error))
  })

  it('tell a client when to retry', () => {
    assert.equal(publicError(new ServiceError('overloaded', ''))?.data.retryAfterMs, 1000)
  })

  it('have unique numbers, ours within the range for servers', () => {
    const numbers = Object.values(RPC_ERRORS).map(({ code }) => code)
    assert.equal(new Set(numbers).size, numbers.length)
    for (const code of numbers) assert.ok(code >= -32700 && code <= -32000)
  })
})
