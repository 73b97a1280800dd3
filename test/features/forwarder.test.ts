/** What a gateway writes to its disk: events as a node would complete them, and nothing that the sender made up. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { generateSeed } from '../../node/crypto/keyfile.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { systemClock } from '../../node/platform/clock.ts'
import { Forwarder } from '../../node/sources/webhooks/gateway/forwarder.ts'
import { Spool, type SpoolQueue } from '../../node/spool/spool.ts'
import { RefusedError } from '../../src/errors.ts'
import type { JsonObject } from '../../src/json.ts'
import { HASH, startServer } from '../rpc/fake-service.ts'
import { until } from '../support/cluster.ts'

const EVENT = { specversion: '1.0', id: '1', source: '/ci', type: 'built', subject: 'app' }
const SENDER = { name: 'webhook/ci', claims: '{}', sources: ['*'], types: ['*'] }

describe('a gateway', () => {
  let dir: string
  let forwarder: Forwarder
  const forwarderTo = (node: string) =>
    new Forwarder({
      spool: new Spool(dir),
      ledger: 'example.org/ledger',
      signer: opensslSuite.signer('ML-DSA-44', generateSeed()),
      nodes: [node],
      senders: new Map(),
      clock: systemClock,
      logger: pino({ level: 'silent' }),
    })
  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'qat-forwarder-'))
    forwarder = forwarderTo('http://127.0.0.1:1')
  })
  after(() => rm(dir, { recursive: true }))

  const submit = async (event: JsonObject) => {
    const [answer] = await forwarder.submitEvents({ events: [event], sender: SENDER })
    if ('error' in answer!) throw answer.error
    return answer!
  }

  it('takes events without a content type, which CloudEvents leaves optional', async () => {
    assert.equal((await submit({ ...EVENT, data: { ok: true } })).status, 'pending')
  })

  it('refuses at once what the ledger would refuse later: a time more than a day ahead', async () => {
    const ahead = (ms: number) =>
      submit({ ...EVENT, id: `${ms}`, time: new Date(Date.now() + ms).toISOString() })
    await assert.rejects(ahead(90_000_000), { code: 'bad-time' })
    assert.equal((await ahead(80_000_000)).status, 'pending')
  })

  it('writes a delivery once, however often it comes, and again if it was refused and discarded', async () => {
    const spool = new Spool(dir)
    const [{ files }] = (await spool.queues()) as [SpoolQueue]
    const written = async () => (await files.list()).files.length
    const before = await written()
    const sender = { ...SENDER, claims: `{"bodysha256":"${HASH}"}` }
    const post = async (event: JsonObject, isVerbatim?: true) => {
      const received = { events: [{ ...EVENT, id: 'replayed', ...event }], sender }
      const [answer] = await forwarder.submitEvents({ ...received, ...(isVerbatim && { isVerbatim }) })
      return 'duplicate' in answer!
    }
    // The second one differs in a header that the proof does not cover.
    const answers = await Promise.all([post({}), post({ type: 'other' }), post({})])
    assert.deepEqual([answers, await written()], [[false, true, true], before + 1])
    // Here the sender itself has written two events.
    assert.deepEqual([await post({}, true), await post({ type: 'other' }, true)], [false, false])
    const number = (await files.list()).files[before]!
    await files.setAside(number, { code: 'not-permitted', message: 'No.' })
    assert.equal(await post({}), true)
    await files.discardRefused([number])
    assert.deepEqual([await post({}), await post({})], [false, true])
  })

  it('waits until the ledger admits its key', async () => {
    let isAdmitted = false
    const recorded: string[] = []
    const server = await startServer({
      submit: async ({ id, claims }) => {
        if (!isAdmitted) throw new RefusedError('unknown-key', 'No member has this key.')
        recorded.push(claims[0]!.id!)
        return { id, status: 'ordered', index: 7, height: 2 }
      },
    })
    const ending = new AbortController()
    const early = forwarderTo(server.url)
    const running = early.run(ending.signal)
    try {
      await early.submitEvents({ events: [{ ...EVENT, id: 'early' }], sender: SENDER })
      await until(() => server.service.asked.some(([name]) => name === 'submit'))
      isAdmitted = true
      await until(() => recorded.length > 0)
      assert.ok(recorded.includes('early'))
    } finally {
      ending.abort()
      await running
      await server.close()
    }
  }).timeout(20_000)

  it('lets no sender say who it is', async () => {
    const claims = { authtype: 'user', authid: 'ann', authclaims: '{}', ledger: 'example.org/other' }
    for (const [name, value] of Object.entries(claims)) {
      await assert.rejects(submit({ ...EVENT, [name]: value }), { code: 'bad-event', facts: { name } })
    }
  })
})
