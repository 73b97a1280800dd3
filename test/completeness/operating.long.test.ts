/** Epochs as operators meet them: through an observer, in alerts, and beside the previous release. */
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { startNode } from '../../node/app/start.ts'
import { createClient } from '../../node/client/transport.ts'
import { makeObserverFolder } from '../../node/folder/observer.ts'
import { EPOCH_REQUEST_TYPE } from '../../src/ledger/epoch.ts'
import { readGenesis } from '../../src/ledger/genesis.ts'
import { qat, run } from '../cli/run-qat.ts'
import { event, startCluster, type TestCluster, until } from '../support/cluster.ts'
import { freePorts } from '../support/free-ports.ts'
import { Operator, runbookOf } from '../support/operator.ts'
import { earlierRelease } from '../support/releases.ts'

const STEP_MS = 120_000

describe('a ledger with epochs', function () {
  this.timeout(2 * STEP_MS)
  let cluster: TestCluster
  let operator: Operator
  let earlier: string | undefined
  const path = (...names: string[]) => join(cluster.dir, ...names)
  const log = () => cluster.call('alpha', 'event.submit', { event: event(), wait: 'final' })
  const close = (timeoutMs = 60_000) => cluster.call('alpha', 'epoch.close', { timeoutMs })
  const genesis = async () => readGenesis(await readFile(path('alpha', 'genesis.block')))

  before(async () => {
    cluster = await startCluster({ token: { name: 'root', role: 'admin', sources: ['*'], types: ['*'] } })
    const env = { QAT_RPC: cluster.url('alpha'), QAT_TOKEN: cluster.token }
    operator = await Operator.at(cluster.dir, () => env)
    earlier = await earlierRelease('787bff6b', path('earlier'))
    await log()
    equal((await close()).closed, true)
  })
  after(() => cluster?.close())

  it('refuses a request from the holder of a token, and records the other events of the call', async () => {
    const given = [event({ type: EPOCH_REQUEST_TYPE }), event()]
    const { events } = await cluster.call('alpha', 'event.submit', { events: given, wait: 'final' })
    match(events[0].error.message, /Only nodes record/)
    equal(events[1].status, 'final')
  })

  it('closes an epoch through an observer, which proves the same, but not to strangers', async () => {
    const { block, membership } = await genesis()
    const dir = path('observer')
    await makeObserverFolder({ dir, genesis: block.bytes, genesisId: block.id, membership, rpc: { port: 0 } })
    const start = (openReads: boolean) =>
      startNode(dir, { sources: [{ rpc: cluster.url('bravo') }], logLevel: 'silent', rpc: { openReads } })
    let observer = await start(true)
    try {
      const { call } = createClient(observer.rpcUrl, { timeoutMs: STEP_MS })
      const { index } = await log()
      await until(() => observer.status().finalSize > index)
      const { closed, reach } = await call('epoch.close', { timeoutMs: 60_000 })
      equal(closed, true)
      await cluster.settled()
      const asked = { questions: [{ type: 'com.*' }], from: '2020-01-01T00:00:00Z', to: reach }
      const { epochs } = await call('entry.complete', asked)
      ok(epochs.at(-1).record.end > index)
      deepEqual(epochs, (await cluster.call('alpha', 'entry.complete', asked)).epochs)
      const { part } = await call('epoch.rows', { number: 0, position: 0 })
      deepEqual(Buffer.from(part, 'base64'), await readFile(path('alpha', 'epochs', '0.rows')))

      await observer.stop()
      observer = await start(false)
      const calls = { 'entry.complete': asked, 'epoch.close': {}, 'epoch.rows': { number: 0, position: 0 } }
      for (const [method, params] of Object.entries(calls)) {
        await rejects(createClient(observer.rpcUrl).call(method, params), { code: 'unauthorized' })
      }
    } finally {
      await observer.stop()
    }
  })

  it('serves the clients and the verifier of the previous release', async function () {
    if (earlier === undefined) return this.skip()
    const { id } = await log()
    const [rpc, policy] = [
      ['--rpc', cluster.url('alpha')],
      ['--policy', path('policy')],
    ]
    equal((await qat(['prove', id, '--out', path('new-proof'), ...rpc])).code, 0)
    for (const args of [
      ['verify', path('new-proof'), ...policy],
      ['prove', id, '--out', path('old-proof'), ...rpc, ...policy],
      ['verify', path('old-proof'), ...policy],
      ['query', '--all', ...rpc],
      ['member', 'list', ...rpc],
      ['status', ...rpc],
    ]) {
      const { code, stdout, stderr } = await run([earlier, ...args])
      equal(code, 0, `${args.join(' ')}\n${stdout}${stderr}`)
    }
    const audited = await run([earlier, 'audit', ...rpc, ...policy, '--json'])
    equal(audited.code, 1)
    match(audited.stdout, /epoch\+json are not known to this ledger/)
  })

  it('stalls a node of the previous release before the first epoch leaf, until it is upgraded', async function () {
    if (earlier === undefined) return this.skip()
    const [port] = await freePorts(1)
    const place = ['--dir', path('old'), '--rpc-port', `${port}`, '--open-reads']
    const args = [
      'start',
      ...place,
      '--genesis-id',
      (await genesis()).block.id,
      '--observer',
      cluster.url('alpha'),
    ]
    const started = Promise.withResolvers<ChildProcess>()
    const ended = run([earlier, ...args], { during: started.resolve })
    const child = await started.promise
    let printed = ''
    for (const stream of [child.stdout!, child.stderr!]) stream.on('data', (text) => (printed += text))
    try {
      await until(() => /epoch\+json are not known/.test(printed) && printed.includes('Ctrl-C'), STEP_MS)
      deepEqual((await createClient(`http://127.0.0.1:${port}`).call('cluster.status')).evidence, [])
    } finally {
      child.kill()
      await ended
    }
    const node = await startNode(path('old'), {
      sources: [{ rpc: cluster.url('alpha') }],
      logLevel: 'silent',
    })
    try {
      const size = await cluster.settled()
      await until(() => node.status().finalSize >= size)
    } finally {
      await node.stop()
    }
    deepEqual((await qat(['fsck', path('old'), '--json'])).json()[0]!.findings, [])
  })

  it('raises alerts while too few validators sign, and their runbooks end them', async () => {
    await cluster.call('alpha', 'alerts.setRules', { rules: { 'epoch-late': { threshold: 1 } } })
    const restart = async (name: string, change: (marker: string) => Promise<void>) => {
      await cluster.stop(name)
      await change(path(name, 'epochs', '0.differs'))
      await cluster.start(name)
      await cluster.settled()
    }
    // history.long.test.ts shows when a node writes this file.
    for (const name of ['charlie', 'delta']) await restart(name, (marker) => writeFile(marker, ''))
    equal((await close(3_000)).closed, false)
    await operator.untilListed(['epoch-late', 'epoch-differs'], true, STEP_MS)
    match(await operator.follow('epoch-late', 'qat status'), /^Epochs +\d closed/m)
    match(await operator.follow('epoch-differs', 'qat audit --policy policy'), /^VERIFIED/)
    match(await runbookOf('epoch-differs'), /epochs\/\*\.differs/)
    await restart('delta', rm)
    equal((await close()).closed, true)
    const metrics = await (await fetch(`${cluster.url('charlie')}/metrics`)).text()
    match(metrics, /^qat_epochs_differing\{.*\} 1$/m)
  })
})
