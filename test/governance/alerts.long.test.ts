/** The alerts about required sources and gates, raised by the real commands, across a change of leader and a restart. */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import type { AlertList } from '../../node/features/alerts/methods.ts'
import { qat, scratch } from '../cli/run-qat.ts'
import { Clocks } from '../lies/clocks.ts'
import { event, startCluster, type TestCluster, until } from '../support/cluster.ts'

const IMAGE = `registry.example/miner@sha256:${'ab'.repeat(32)}`
const SOURCES = [
  { source: '/backup/*', type: 'backup.*', maxSilence: '1h' },
  { source: '/environments/production', type: 'snapshot.taken', maxSilence: '1d' },
]
const RULES = {
  exceptions: { grantedBy: ['security'] },
  emergencies: { releasedBy: ['release'], approvedBy: ['security'], withinHours: 1 },
  workloads: [{ name: 'app', subjects: ['*'], needs: [{ phase: 'test', evidence: 'successful test' }] }],
}
const RAISED = ['emergency-unapproved', 'exception-ends', 'running-without-pass', 'source-overdue']

describe('the alerts about required sources and gates', function () {
  this.timeout(180_000)
  const { path } = scratch()
  const tokens: Record<string, string> = {}
  let cluster: TestCluster
  let clocks: Clocks

  async function run(by: string, line: string, code = 0): Promise<string> {
    const env = { QAT_TOKEN: tokens[by]!, QAT_RPC: cluster.url('alpha'), QAT_POLICIES: path('pins') }
    const ended = await qat(line.split(' '), { env, cwd: path() })
    assert.equal(ended.code, code, ended.stdout + ended.stderr)
    return ended.stdout
  }
  const list = (node = 'alpha') => cluster.call<AlertList>(node, 'alerts.list')
  const open = async (node?: string) =>
    (await list(node)).open.filter(({ rule, entry }) => entry && RAISED.includes(rule))
  const openRules = async (node?: string) => (await open(node)).map(({ rule }) => rule).sort()

  before(async () => {
    clocks = new Clocks()
    // Commands run by the real clock, and refuse a ledger from the future.
    clocks.aheadMs = -3 * 3_600_000
    cluster = await startCluster({
      openReads: false,
      token: { name: 'admin', role: 'admin', sources: ['*'], types: ['*'] },
    })
    tokens.admin = cluster.token
    for (const [name, role] of Object.entries({
      release: 'gate',
      security: 'submitter --sources * --types exception.* emergency.*',
    }))
      tokens[name] = JSON.parse(await run('admin', `auth token add ${name} --json --role ${role}`)).token
    await run('admin', `policy pin ours ${cluster.dir}/policy`)
    await writeFile(path('gate.yaml'), JSON.stringify(RULES))
    await writeFile(path('images'), `${IMAGE}\n`)
  })
  after(async () => {
    await cluster?.close()
    clocks.restore()
  })

  it('keep the sources when a client sets rules without them', async () => {
    await writeFile(path('rules.json'), `\ufeff${JSON.stringify({ sources: SOURCES })}\r\n`, 'utf16le')
    await run('admin', 'alerts rules --set rules.json')
    await cluster.call('alpha', 'alerts.setRules', { rules: { 'clock-off': { on: false } } })
    assert.deepEqual(JSON.parse(await run('release', 'alerts rules')).sources, SOURCES)
  })

  it('are raised by a new leader for what was recorded before its term', async () => {
    await cluster.call('alpha', 'event.submit', {
      event: event({ source: '/backup/db', type: 'backup.done' }),
    })
    await run(
      'security',
      'gate exception grant --subject app@1 --finding CVE-2026-1 --reason Unused. --for 73h',
    )
    await run('release', 'gate --subject app@2 --emergency Outage.')
    await run('release', 'gate snapshot --environment production images', 1)
    await until(async () => (await open()).length > 0)
    assert.deepEqual(await openRules(), ['running-without-pass'])

    const leader = cluster.running('alpha').status().leader!
    const other = cluster.names.find((name) => name !== leader)!
    await cluster.stop(leader)
    clocks.aheadMs += 2 * 3_600_000
    await until(async () => (await open(other)).length === RAISED.length)
    assert.deepEqual(await openRules(other), RAISED)
    const { sources } = await list(other)
    assert.equal(
      (await open(other)).find(({ rule }) => rule === 'source-overdue')!.since,
      sources![0]!.lastEvent,
    )
    assert.deepEqual(
      sources!.map(({ silent, lastEvent }) => [silent, typeof lastEvent]),
      [
        [true, 'string'],
        [false, 'string'],
      ],
    )
  })

  it('outlast a restart of all nodes, and end when their cause does', async () => {
    await Promise.all(cluster.names.map((name) => cluster.stop(name)))
    await Promise.all(cluster.names.map((name) => cluster.start(name)))
    await cluster.settled()
    await until(async () => (await open()).length === RAISED.length)
    assert.match(await run('release', 'alerts'), /miner@sha256:\w+ runs in production without a pass/)
    const kept = (await open()).filter(({ rule }) => rule === 'running-without-pass')
    await run('security', 'gate exception withdraw --subject app@1 --reason Fixed.')
    await run('security', 'log --require --source /cab --type emergency.approved --subject app@2')
    await cluster.call('alpha', 'event.submit', {
      event: event({ source: '/backup/db', type: 'backup.done' }),
    })
    await until(async () => {
      // An alert ends a minute after its cause.
      clocks.aheadMs += 500
      return (await open()).length <= 1
    })
    assert.deepEqual(await open(), kept)
    assert.equal((await list()).past.filter(({ rule }) => RAISED.includes(rule)).length, 3)
  })
})
