/** Real nodes prune old entries from their disks. Proofs from before, audits and checks still hold. */

import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { EntryView, NodeStatus } from '../../node/api/results.ts'
import { startNode } from '../../node/app/start.ts'
import { connect } from '../../node/client/index.ts'
import { readProof } from '../../node/client/proof-input.ts'
import { createClient } from '../../node/client/transport.ts'
import type { RetentionView } from '../../node/features/retention/methods.ts'
import { certifiedTime } from '../../src/notes/certified-time.ts'
import { parsePolicy } from '../../src/notes/policy.ts'
import { qat, untilPrinted } from '../cli/run-qat.ts'
import {
  envelopeJson,
  event,
  signedEvent,
  startCluster,
  type TestCluster,
  until,
} from '../support/cluster.ts'
import { freePorts } from '../support/free-ports.ts'
import { MovedClock } from '../support/moved-clock.ts'

const DAY_MS = 86_400_000
const ENTRIES = 800
const AT_ONCE = 50
const STEP_MS = 180_000

describe('a ledger whose admins let old entries go', function () {
  this.timeout(600_000)
  const systemNow = Date.now
  let cluster: TestCluster
  let old: string
  before(async () => {
    cluster = await startCluster()
  })
  after(async () => {
    Date.now = systemNow
    await cluster?.close()
  })

  it('keeps its proofs, and passes every check', async () => {
    const ids: string[] = []
    while (ids.length < ENTRIES) {
      const logged = Array.from({ length: AT_ONCE }, async (_, i) => {
        const entry = envelopeJson(await signedEvent(cluster.submitter, { id: `old-${ids.length + i}` }))
        return (await cluster.call<EntryView>('alpha', 'entry.submit', { entry, wait: 'final' })).id
      })
      ids.push(...(await Promise.all(logged)))
    }
    old = ids[ENTRIES / 2]!
    const proof = join(cluster.dir, 'proof')
    const policy = join(cluster.dir, 'policy')
    const rpc = ['--rpc', cluster.url('alpha')]
    equal((await qat(['prove', old, '--out', proof, ...rpc])).code, 0)

    Date.now = () => systemNow() + 2 * DAY_MS
    const isCertifiedLater = async (name: string) => {
      const { note } = await cluster.call(name, 'checkpoint.get')
      return certifiedTime(parsePolicy(cluster.policy), note) > systemNow() + DAY_MS
    }
    for (const name of cluster.names) await until(() => isCertifiedLater(name), STEP_MS)
    const key = [
      '--admin-key',
      join(cluster.dir, 'admin.key'),
      '--policy',
      join(cluster.dir, 'policy'),
      '--yes',
    ]
    // The nodes have closed the day, so their newest certificate has the new time.
    const clock = new MovedClock(join(cluster.dir, 'clock'))
    await clock.setAhead(2 * DAY_MS)
    const later = { nodeArgs: clock.nodeArgs }
    const decided = await qat(['retention', 'set', '--days', '1', ...key, ...rpc], later)
    equal(decided.code, 0, decided.stderr)
    const stateOf = (name: string) => cluster.call<RetentionView>(name, 'retention.status')
    for (const name of cluster.names)
      await until(async () => (await stateOf(name)).lastRound !== undefined, STEP_MS)
    const { entries, bytes, minimumIndex } = await stateOf('alpha')
    ok(entries > ENTRIES / 4 && bytes > 4_000 * entries, `${entries} entries with ${bytes} bytes are pruned`)
    ok(minimumIndex >= 512)
    const period = { from: '2020-01-01T00:00:00Z', to: new Date(Date.now()).toISOString() }
    const { gone } = await cluster.call('alpha', 'entry.complete', { questions: [{ type: '*' }], ...period })
    ok(gone.length > 0)
    for (const { number } of gone)
      equal(existsSync(join(cluster.folder('alpha'), 'epochs', `${number}.rows`)), false)

    await rejects(cluster.call('alpha', 'entry.get', { id: old }), { code: 'pruned' })
    equal((await qat(['verify', proof, '--policy', policy])).code, 0)
    const client = await connect({ rpc: cluster.url('alpha'), policy: cluster.policy })
    const kept = await readProof(proof)
    const [was] = (await client.verify(kept)).entries
    const [is] = (await client.verify(await client.prove({ renew: kept }))).entries
    equal(is.id, old)
    ok(is.proven.size > was.proven.size)
    const repeated = envelopeJson(await signedEvent(cluster.submitter, { id: `old-${ENTRIES / 2}` }))
    const again = await cluster.call<EntryView>('bravo', 'entry.submit', { entry: repeated, wait: 'final' })
    equal(again.id, old)
    await cluster.call('alpha', 'event.submit', { event: event(), wait: 'final' })

    const rules = join(cluster.dir, 'gate.yaml')
    const needs = '[{ phase: test, evidence: approval }]'
    await writeFile(rules, `workloads: [{ name: app, subjects: ['*'], needs: ${needs} }]`)
    const coverage = ['gate', 'coverage', '--rules', rules, '--days', '1', '--ledger-policy', policy]
    match((await qat([...coverage, ...rpc], later)).stderr, /were pruned, so the chain of the release ends/)

    const audited = await qat(['audit', ...rpc, '--policy', policy], later)
    match(audited.stdout, /^VERIFIED.*\nPruned +\d+ entries/s)
    await cluster.stop('delta')
    const checked = await qat(['fsck', cluster.folder('delta'), '--json'])
    const [report] = checked.json()
    deepEqual([report!.findings, report!.pruned], [[], (await stateOf('alpha')).entries])
    await cluster.start('delta')
    await cluster.settled()
  })

  it('is copied by a new member and by an observer, which say why they prune later', async () => {
    const path = (name: string) => join(cluster.dir, name)
    const later = { nodeArgs: new MovedClock(path('clock')).nodeArgs }
    const succeed = async (...args: string[]) => {
      const { code, stderr } = await qat([...args, '--rpc', cluster.url('alpha')], later)
      equal(code, 0, stderr)
    }
    const [peerPort, rpcPort, observerPort] = (await freePorts(3)).map(String)
    const genesis = ['--genesis-id', cluster.running('alpha').status().genesis]
    await succeed(
      ...['node', 'join', '--dir', path('echo'), '--name', 'echo', '--team', 'ops', '--host', '127.0.0.1'],
      ...['--peer-port', peerPort!, '--rpc-port', rpcPort!, ...genesis],
    )
    const admin = ['--admin-key', path('admin.key'), '--policy', path('policy'), '--yes']
    await succeed('ledger', 'member', 'add', path('echo/member.json'), '--learner', ...admin)
    const size = await cluster.settled()

    const echo = await startNode(path('echo'), { logLevel: 'silent', rpc: { openReads: true } })
    const observer = Promise.withResolvers<ChildProcess>()
    const sources = ['alpha', 'bravo'].flatMap((name) => ['--observer', cluster.url(name)])
    const place = ['--dir', path('observer'), '--rpc-port', observerPort!, '--open-reads', ...genesis]
    const ended = qat(['start', ...place, ...sources], { ...later, during: observer.resolve })
    try {
      await untilPrinted(await observer.promise, /Ctrl-C/)
      for (const port of [rpcPort, observerPort]) {
        const client = createClient(`http://127.0.0.1:${port}`)
        await until(async () => (await client.call<NodeStatus>('node.status')).finalSize >= size, STEP_MS)
        await rejects(client.call('entry.get', { id: old }), { code: 'pruned' })
        const problem = async () => (await client.call<RetentionView>('retention.status')).problem ?? ''
        await until(async () => /^Block 1 is kept until .* first certificate/.test(await problem()), STEP_MS)
      }
    } finally {
      ;(await observer.promise).kill('SIGTERM')
      await Promise.all([ended, echo.stop()])
    }
  })
})
