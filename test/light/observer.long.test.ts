/** `qat start --observer`: a process that no admin has admitted follows four real nodes, and others follow it. */
import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { ClusterStatus, NodeStatus, Submission } from '../../node/api/results.ts'
import { connect } from '../../node/client/index.ts'
import { createClient } from '../../node/client/transport.ts'
import { type Ended, qat, scratch, untilPrinted } from '../cli/run-qat.ts'
import {
  envelopeJson,
  event,
  signedEvent,
  startCluster,
  type TestCluster,
  until,
} from '../support/cluster.ts'
import { freePorts } from '../support/free-ports.ts'

describe('an observer', function () {
  this.timeout(120_000)
  const { path } = scratch()
  let cluster: TestCluster
  const observers: { process: ChildProcess; ended: Promise<Ended> }[] = []
  before(async () => {
    cluster = await startCluster()
    await writeFile(path('policy'), cluster.policy)
  })
  after(async () => {
    for (const { process } of observers) process.kill('SIGTERM')
    const ended = await Promise.all(observers.map(({ ended }) => ended))
    await cluster?.close()
    assert.deepEqual(
      ended.map(({ code }) => code),
      observers.map(() => 0),
    )
  })

  const genesisId = () => cluster.running('alpha').status().genesis
  const statusOf = (url: string) => createClient(url).call<NodeStatus>('node.status')
  const start = (dir: string, ...urls: string[]) => startWith(['--open-reads'], dir, ...urls)
  const startWith = async (options: readonly string[], dir: string, ...urls: string[]) => {
    const [port] = await freePorts(1)
    const node = Promise.withResolvers<ChildProcess>()
    const place = ['--dir', path(dir), '--rpc-port', String(port), ...options, '--genesis-id', genesisId()]
    const args = ['start', ...place, ...urls.flatMap((url) => ['--observer', url])]
    const ended = qat(args, { during: node.resolve })
    observers.push({ process: await node.promise, ended })
    await untilPrinted(await node.promise, /Ctrl-C/)
    return `http://127.0.0.1:${port}`
  }
  /** Resolves when the observer has what is final at any node now. */
  const hasAll = async (url: string) => {
    const finalSize = Math.max(...cluster.names.map((name) => cluster.running(name)?.status().finalSize ?? 0))
    await until(async () => (await statusOf(url)).finalSize >= finalSize)
  }

  it('needs the genesis id from somebody else than the node that it follows', async () => {
    const { code, stderr } = await qat(['start', '--dir', path('none'), '--observer', cluster.url('alpha')])
    assert.equal(code, 2)
    assert.ok(stderr.includes(`add --genesis-id ${genesisId()}`), stderr)
  })

  it('takes the tokens of its readers from a file that several observers may share', async () => {
    await mkdir(path('readers'))
    await writeFile(path('readers', 'tokens.json'), '[]')
    const added = await qat(['token', 'add', 'web', '--role', 'reader', '--dir', path('readers')])
    assert.equal(added.code, 0, added.stderr)
    const options = ['--rpc-tokens', path('readers', 'tokens.json')]
    const url = await startWith(options, 'third', cluster.url('bravo'))
    const status = (token?: string) =>
      createClient(url, token ? { token } : {}).call<NodeStatus>('node.status')
    await assert.rejects(status(), /token/)
    assert.equal((await status(added.stdout.trim())).role, 'observer')
  })

  it('goes on with the nodes that it was told to follow, when it is started by its folder alone', async () => {
    const { port } = new URL(await start('again', cluster.url('bravo')))
    const { process, ended } = observers.pop()!
    process.kill('SIGTERM')
    assert.equal((await ended).code, 0)
    const file = path('again', 'sources.json')
    assert.match(await readFile(path('again', 'qat.yaml'), 'utf8'), new RegExp(`port: ${port}\\n`))
    assert.equal((await stat(file)).mode & 0o777, 0o600)
    const url = await start('again')
    // Before anything is recorded.
    assert.match(await (await fetch(`${url}/metrics`)).text(), /^qat_tree_size\{[^}]*\} [1-9]/m)
    await cluster.call<Submission>('bravo', 'event.submit', { event: event(), wait: 'final' })
    await hasAll(url)
    assert.match((await statusOf(url)).note ?? '', new RegExp(`follows ${cluster.url('bravo')}`))
  })

  it('is never a member: its vote would be missing', async () => {
    const init = await qat([
      'init',
      '--ledger',
      'audit.example/other',
      '--nodes',
      '1',
      '--dir',
      path('other'),
    ])
    assert.equal(init.code, 0, init.stderr)
    const folder = path('other', 'alpha')
    const { stderr, errorCode } = await qat([
      'start',
      '--dir',
      folder,
      '--observer',
      cluster.url('alpha'),
      '--json',
    ])
    assert.equal(errorCode(), 'still-member', stderr)
    assert.equal(existsSync(join(folder, 'sources.json')), false)
  })

  it('does not start if nothing says which nodes it follows', async () => {
    const url = await start('lost', cluster.url('bravo'))
    assert.equal((await statusOf(url)).role, 'observer')
    const { process, ended } = observers.pop()!
    process.kill('SIGTERM')
    await ended
    await rm(path('lost', 'sources.json'), { force: true })
    const { code, stderr } = await qat(['start', '--dir', path('lost')])
    assert.equal(code, 2)
    assert.match(stderr, /Add --observer/)
  })

  it('serves what is final with proofs, hands entries on, and can be followed itself', async () => {
    const { id } = await cluster.call<Submission>('alpha', 'event.submit', { event: event(), wait: 'final' })
    const first = await start('first', cluster.url('alpha'), cluster.url('bravo'))
    const second = await start('second', first)
    await hasAll(second)
    const added = await qat(['token', 'add', 'ci', '--role', 'submitter', '--dir', path('second')])
    const token = added.stdout.trim()
    const proven = await qat(['prove', id, '--rpc', second, '--out', path('proof')])
    assert.equal(proven.code, 0, proven.stderr)
    const verified = await qat(['verify', path('proof'), '--policy', path('policy')])
    assert.equal(verified.code, 0, verified.stderr)

    const entry = envelopeJson(await signedEvent(cluster.submitter))
    const submitted = await createClient(second).call<Submission>('entry.submit', { entry, wait: 'final' })
    assert.equal(submitted.status, 'final')
    const ledger = await connect({ rpc: second, signer: cluster.submitter })
    const events = [event(), event({ type: 'com.example.test' })]
    const [one, other] = await ledger.record(events)
    const leaf = await createClient(second).call('entry.get', { id: other.id })
    assert.deepEqual([leaf.index, leaf.entry.signatures[0].group.size], [one.index + 1, 2])
    const again = await ledger.record([...events, event()])
    assert.deepEqual(
      again.map(({ duplicate }) => duplicate),
      [true, true, false],
    )
    const { nodes, ready } = await createClient(second).call<ClusterStatus>('cluster.status')
    assert.deepEqual(ready, { reads: true, entries: true, final: true })
    assert.deepEqual(
      nodes.map(({ kind, online }) => [kind, online]),
      [['observer', true]],
    )
    assert.equal((await statusOf(second)).role, 'observer')
    const status = await qat(['status', '--rpc', second])
    assert.equal(status.code, 0, status.stdout + status.stderr)
    assert.match(status.stdout, new RegExp(`\nNote +This observer follows ${first}.\n`))

    // Its gateway is not admitted.
    const source = ['--source', 'https://ci.example/build', '--type', 'com.example.build', '--subject', 'web']
    const logged = await qat(['log', '--rpc', second, '--token', token, '--require', ...source])
    assert.equal(logged.code, 1, logged.stderr)
    assert.match(logged.stderr, /qat ledger member add gateway\.json/)

    // Whichever node the first observer follows: it goes on with the other.
    await cluster.stop('alpha')
    await cluster.call<Submission>('bravo', 'event.submit', { event: event(), wait: 'final' })
    await hasAll(second)
  })
})
