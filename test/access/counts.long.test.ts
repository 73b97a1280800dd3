/** The counts of a real node: after a restart, for a limited reader, of sensitive entries, and after pruning. */
import assert from 'node:assert/strict'
import { hash, randomBytes } from 'node:crypto'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type RunningNode, startNode } from '../../node/app/start.ts'
import { createClient } from '../../node/client/transport.ts'
import { FEATURES } from '../../node/features/list.ts'
import type { Kernel } from '../../node/kernel/kernel.ts'
import { envelopeJson, event, signedEvent, type TestCluster, until } from '../support/cluster.ts'
import { startSingleNode } from '../support/single-node.ts'

/** More than one segment of the index holds. */
const EVENTS = 9_000
/** Only entries in full tiles are pruned. */
const SINGLES = 256

describe('the counts of a node', function () {
  this.timeout(120_000)
  const [oldActor, oldSubject] = [0, 1].map(() => randomBytes(12).toString('hex'))
  let cluster: TestCluster
  let node: RunningNode
  let kernel: Kernel
  let old: { height: number; index: number }

  const call = (method: string, params = {}, token = cluster.token) =>
    createClient(cluster.url('alpha'), { token }).call(method, params)
  const submit = (fields) => call('event.submit', { event: event(fields), wait: 'final' })
  const start = async () => {
    const probe = {
      name: 'probe',
      async open(given: Kernel) {
        kernel = given
        return {}
      },
    }
    node = await startNode(cluster.folder('alpha'), { logLevel: 'silent', features: [...FEATURES, probe] })
  }
  const count = async (params = {}, token = cluster.token) => {
    const isWhole = ({ indexed, size, partial }) => indexed >= size && !partial
    await until(async () => isWhole(await call('event.count', {}, token)))
    return call('event.count', params, token)
  }

  before(async () => {
    cluster = await startSingleNode()
    await cluster.stop('alpha')
    await start()
    old = await submit({ source: '//shop', subject: oldSubject, data: { actor: oldActor } })
    for (let sent = 0; sent < EVENTS; sent += 1_000) {
      const events = Array.from({ length: 1_000 }, () => event({ source: '//bank', data: { actor: 'bea' } }))
      await call('event.submit', { events, wait: 'ordered' })
    }
    for (let sent = 0; sent < SINGLES; sent += 32) {
      const entries = await Promise.all(Array.from({ length: 32 }, () => signedEvent(cluster.submitter)))
      await Promise.all(
        entries.map((entry) => call('entry.submit', { entry: envelopeJson(entry), wait: 'final' })),
      )
    }
  })
  after(async () => {
    await node?.stop()
    await cluster?.close()
  })

  it('count each event of a batch once, also after a restart', async () => {
    assert.equal((await count({ actor: 'bea' })).total, EVENTS)
    await node.stop()
    await start()
    assert.equal((await count({ actor: 'bea' })).total, EVENTS)
  })

  it('show a limited reader only their own, and a stranger nothing', async () => {
    const token = 'token-of-the-shop'
    await call('token.add', {
      name: 'shop',
      role: 'reader',
      sources: ['//shop'],
      sha256: hash('sha256', token),
    })
    const { total, facets } = await count({ facets: ['actor'] }, token)
    assert.deepEqual([total, facets.actor.values.map(({ value }) => value)], [1, [oldActor]])
    assert.deepEqual((await call('event.list', {}, token)).events, [{ index: old.index, position: 0 }])
    for (const method of ['event.count', 'event.list'])
      await assert.rejects(createClient(cluster.url('alpha')).call(method, {}), { code: 'unauthorized' })
  })

  it('refuse parameters beyond their limits', async () => {
    const wrong = [{ from: '2026-02-31T00:00:00Z' }, { facets: ['data'] }, { histogram: { buckets: 1e6 } }]
    for (const params of wrong) await assert.rejects(call('event.count', params), { code: 'invalid-params' })
    await assert.rejects(call('event.list', { cursor: 'desc.5' }), { code: 'invalid-params' })
  })

  it('withhold the content of a sensitive entry, whose listing the ledger records', async () => {
    const { id } = await submit({ source: '//hr', subject: 'salaries' })
    await call('sensitive.mark', { id, reason: 'It names salaries.' })
    const { total, withheld, facets } = await count({ source: '//hr', facets: ['subject'] })
    assert.deepEqual([total, withheld, facets.subject.values], [1, 1, []])
    const looks = async () => (await call('sensitive.get', { id })).looks
    assert.deepEqual(await looks(), [])
    assert.equal((await call('event.list', { subject: 'salaries' })).entries[0].id, id)
    await until(async () => (await looks()).length === 1)
  })

  it('keep no actor or subject of a pruned entry in their files', async () => {
    const folder = join(cluster.folder('alpha'), 'cursors', 'counts')
    const isOnDisk = async () => {
      const files = await Promise.all(
        (await readdir(folder)).map((name) => readFile(join(folder, name), 'latin1')),
      )
      return files.some((text) => text.includes(oldActor) || text.includes(oldSubject))
    }
    assert.ok(await isOnDisk())
    // A block is pruned only after its epoch is closed.
    await until(async () => (await call('epoch.close', {})).closed)
    const rules = { until: Date.now(), decision: 1, isDue: ({ claims }) => claims[0].source === '//shop' }
    assert.equal((await kernel.pruner.prune(old.height, rules)).entries, 1)
    assert.equal((await call('event.count', { actor: oldActor })).total, 0)
    assert.equal((await count({ actor: 'bea' })).total, EVENTS)
    await node.stop()
    assert.equal(await isOnDisk(), false)
    await start()
    assert.equal((await count({ source: '//shop' })).total, 0)
  })
})
