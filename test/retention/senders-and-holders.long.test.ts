/** Encrypted fields at a node that sends an old list of readers, and at a holder of version 0.1.0. */
import { deepEqual, equal, match } from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { connect } from '../../node/client/index.ts'
import type { JsonObject } from '../../src/json.ts'
import { qat, scratch } from '../cli/run-qat.ts'
import { type TestCluster, until } from '../support/cluster.ts'
import { type LyingProxy, startLyingProxy } from '../support/lying-proxy.ts'
import { startSingleNode } from '../support/single-node.ts'

describe('encrypted fields through a faulty or older node', function () {
  this.timeout(240_000)
  const { path } = scratch()
  let cluster: TestCluster
  let liar: LyingProxy
  let oldRules: JsonObject
  let reader: string
  before(async () => {
    cluster = await startSingleNode()
    liar = await startLyingProxy(cluster.url('alpha'))
    for (const name of ['old', 'new']) {
      const files = ['--out', path(`${name}.key`), '--public', path(`${name}.jwk`)]
      reader = String((await succeed(['privacy', 'vault', 'keygen', ...files])).keyid)
      await succeed([
        'privacy',
        'vault',
        'set',
        '--reader',
        `${name}=${files[3]}`,
        '--holder',
        'alpha',
        ...admin(),
      ])
      oldRules ??= await cluster.call('alpha', 'vault.rules')
    }
  })
  afterEach(() => {
    liar.lies = {}
  })
  after(async () => {
    await liar?.close()
    await cluster?.close()
  })

  const policy = () => ['--policy', join(cluster.dir, 'policy')]
  const admin = () => ['--admin-key', join(cluster.dir, 'admin.key'), ...policy()]
  const run = (args: string[]) =>
    qat([...args, '--json'], {
      env: { QAT_RPC: liar.url, QAT_TOKEN: cluster.token, QAT_SPOOL: path('spool') },
    })
  async function succeed(args: string[]): Promise<JsonObject> {
    const { code, stdout, stderr, json } = await run(args)
    equal(code, 0, stdout + stderr)
    return json()[0]!
  }
  const payloadOf = ({ payload }: JsonObject) => JSON.parse(atob(String(payload)))
  const keysOf = async (subject: string) =>
    (await cluster.call('alpha', 'vault.find', { subject, salt: 'a'.repeat(64) })).keys
  async function seal(person: string): Promise<string[]> {
    const event = [
      '--source',
      '/shop',
      '--type',
      'order',
      '--subject',
      'order',
      '--data',
      '{"email":"a@example.org"}',
    ]
    await succeed([
      'log',
      ...event,
      '--seal',
      'data.email',
      '--data-subject',
      person,
      '--require',
      ...policy(),
    ])
    return keysOf(person)
  }
  const erase = (person: string, ...args: string[]) =>
    run(['privacy', 'erase', '--data-subject', person, '--reason', 'Asked.', ...admin(), ...args])

  it('are for the newest readers that any node shows to a sender without a cache', async () => {
    liar.lies['vault.rules'] = () => oldRules
    const { token, policy } = cluster
    const ledger = await connect({ rpc: [liar.url, cluster.url('alpha')], token, policy })
    const event = { source: '/shop', type: 'order', subject: 'order', data: { email: 'a@example.org' } }
    await ledger.record(event, { seal: ['data.email'], dataSubject: 'anna' })
    const keys = await keysOf('anna')
    const [{ readers }] = (await cluster.call('alpha', 'vault.get', { keys })).keys
    deepEqual(
      readers.map((each) => each.reader),
      [reader],
    )
  })

  it('are erased at a holder that does not say when a key was made', async () => {
    const keys = await seal('bert')
    liar.lies['vault.find'] = () => ({ keys })
    const erased = await erase('bert')
    equal(erased.code, 0, erased.stdout + erased.stderr)
    const { entry } = await cluster.call('alpha', 'entry.get', { id: erased.json()[0]!.id! })
    deepEqual(payloadOf(entry).data.keys, keys)
    await until(async () => (await keysOf('bert')).length === 0)
  })

  it("do not lose another person's key that such a holder names", async () => {
    const [own, foreign] = [await seal('carl'), await seal('dora')]
    liar.lies['vault.find'] = () => ({ keys: [...foreign, ...own] })
    match((await erase('carl', '--out', path('erasure'))).stderr, /has not proved that 1 of 2 keys/)
    deepEqual(payloadOf(JSON.parse(await readFile(path('erasure'), 'utf8'))).data.keys, own)
    liar.lies['vault.find'] = () => ({ keys: foreign })
    equal((await erase('carl', '--yes')).errorCode(), 'verification-failed')
  })
})
