/** The events of a signed group on a real node with closed reads: each is read, proved, repeated, held and pruned alone. */
import assert from 'node:assert/strict'
import { hash, randomBytes } from 'node:crypto'
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { parquetReadObjects } from 'hyparquet'
import { claimsOf } from '../../node/api/entry-filter.ts'
import { createClient } from '../../node/client/transport.ts'
import { utf8 } from '../../src/bytes.ts'
import { signEntry } from '../../src/ledger/entry.ts'
import { signGroup } from '../../src/ledger/group.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { qat, scratch } from '../cli/run-qat.ts'
import { envelopeJson, event, type TestCluster, until } from '../support/cluster.ts'
import { MovedClock } from '../support/moved-clock.ts'
import { startSingleNode } from '../support/single-node.ts'

const DAY_MS = 86_400_000

describe('the events of a signed group', function () {
  this.timeout(180_000)
  const { path } = scratch()
  const systemNow = Date.now
  let cluster: TestCluster
  let nodeArgs = []

  const call = (token, method, params = {}) =>
    createClient(cluster.url('alpha'), { token }).call(method, params)
  const ok = async (token, ...args) => {
    const ended = await qat(args, { env: { QAT_TOKEN: token, QAT_RPC: cluster.url('alpha') }, nodeArgs })
    assert.equal(ended.code, 0, ended.stderr + ended.stdout)
    return ended
  }
  const policy = () => ['--policy', join(cluster.dir, 'policy')]
  const retention = (...args) =>
    ok(
      cluster.token,
      'privacy',
      'retention',
      ...args,
      '--admin-key',
      join(cluster.dir, 'admin.key'),
      ...policy(),
      '--yes',
    )
  const submit = async (...events) =>
    (await call('app', 'event.submit', { events: events.map(event), wait: 'final' })).events
  const signed = async (events) => {
    const payloads = events.map((each) => utf8(JSON.stringify(each)))
    const leaves = (await signGroup(payloads, cluster.ledger, cluster.submitter, randomBytes)).leaves.map(
      envelopeJson,
    )
    return { entry: leaves.at(-1), events: leaves.slice(0, -1), wait: 'final' }
  }
  const send = (params) => call(undefined, 'entry.submit', params)

  before(async () => {
    cluster = await startSingleNode(undefined, false)
    for (const [name, role, source] of [
      ['app', 'submitter', '//org/*'],
      ['shop', 'reader', '//org/shop'],
    ])
      await call(cluster.token, 'token.add', { name, role, sources: [source], sha256: hash('sha256', name) })
  })
  after(async () => {
    Date.now = systemNow
    await cluster?.close()
  })

  it('are read and proved by a narrow reader, who gets none of the others', async () => {
    const [bank, shop] = await submit(
      { source: '//org/bank', type: 'a' },
      { source: '//org/shop', type: 'b' },
    )
    const { entries, mixed } = await call('shop', 'entry.query', { source: '//org/*' })
    assert.deepEqual(
      [entries.map(({ id, index }) => [id, index]), mixed],
      [[[shop.id, shop.index]], undefined],
    )
    assert.equal(entries[0].entry.signatures[0].group.size, 2)
    await assert.rejects(call('shop', 'entry.get', { id: bank.id }), { code: 'not-found' })
    await ok('shop', 'prove', shop.id, '--out', path('shop'), ...policy())
    assert.match((await ok('', 'verify', path('shop'), ...policy())).stdout, /\/\/org\/shop/)
  })

  it('are marked as sensitive one by one', async () => {
    const [marked] = await submit({ source: '//org/marked' }, { source: '//org/neighbour' })
    await call(cluster.token, 'sensitive.mark', { id: marked.id, reason: 'A test.' })
    const count = (source) => call(cluster.token, 'event.count', { source })
    await until(async () => (await count('//org/marked')).withheld === 1)
    assert.ok(!(await count('//org/neighbour')).withheld)
  })

  it('each get their own result, also when they are repeated in other company', async () => {
    const [a, b, c, d, fresh] = Array.from({ length: 5 }, () => event())
    const params = await signed([a, b])
    const pending = await send({ ...params, wait: 'pending' })
    const status = await call(undefined, 'submission.status', { id: pending.events[1].id, wait: 'final' })
    const [one, two] = [await send(params), await send(await signed([c, d]))]
    assert.deepEqual(one.events[1], status)
    const { entry } = await call(cluster.token, 'entry.get', { index: one.events[1].index })
    assert.equal(claimsOf(entry)[0].id, b.id)

    const repeated = [two.events[1], one.events[0]].map((each) => ({ ...each, duplicate: true }))
    assert.deepEqual((await send(await signed([d, a]))).events, repeated)
    const batch = await signEntry(PAYLOAD_TYPES.batch, utf8(JSON.stringify([d, a])), cluster.submitter)
    assert.deepEqual((await send({ entry: envelopeJson(batch), wait: 'final' })).events, repeated)
    await assert.rejects(send(await signed([a, fresh, d])), {
      code: 'event-conflict',
      message: /2 of these 3/,
    })
    await assert.rejects(send(await signed([a, { ...b, subject: 'other' }])), /with other content/)
    assert.equal((await send(await signed([fresh, event()]))).duplicate, undefined)
  })

  it('of tokens are recorded beside a repeated and a conflicting one', async () => {
    const [a, b, c, d] = Array.from({ length: 4 }, () => event({ source: '//org/again' }))
    const [first] = await submit(a, b)
    const [x, repeated, conflict, y] = await submit(c, a, { ...b, subject: 'other' }, d)
    assert.deepEqual(repeated, { ...first, duplicate: true })
    assert.equal(conflict.error.data.code, 'event-conflict')
    const { events } = await call('app', 'event.submit', { event: [c, d], wait: 'final' })
    assert.deepEqual(
      events.map(({ id }) => id),
      [x.id, y.id],
    )
    assert.deepEqual([y.status, y.index], ['final', x.index + 1])
  })

  it('have a row each in a mirror', async () => {
    const ids = (await submit({ source: '//org/m1' }, { source: '//org/m2' })).map(({ id }) => id)
    await ok(cluster.token, 'export', 'mirror', '--to', `file:${path('mirror')}`, '--once', ...policy())
    const rows = []
    for (const name of await readdir(path('mirror', 'audit_logs'), { recursive: true })) {
      if (!name.endsWith('.parquet')) continue
      const file = new Uint8Array(await readFile(path('mirror', 'audit_logs', name))).buffer
      rows.push(...(await parquetReadObjects({ file })))
    }
    assert.deepEqual(
      rows.filter(({ source }) => /\/m\d$/.test(source)).map((row) => row.entry_id),
      ids,
    )
    assert.ok(rows.every(({ source }) => source))
  })

  it('are pruned around one that is held, which can still be proved', async () => {
    const from = (...subjects) => subjects.map((subject) => event({ source: '//org/brief/app', subject }))
    const expiring = from('c', 'd')
    const partly = await submit(...from('a', 'held', 'b'))
    const wholly = await submit(...expiring)
    // Only entries in full tiles are pruned.
    await submit(...Array.from({ length: 256 }, () => ({ source: '//org/filler' })))
    await retention('hold', 'case', '--subject', 'held', '--reason', 'A test.')
    await assert.rejects(
      retention('hold', 'case', '--subject', 'a', '--reason', 'Less.'),
      /already covers other/,
    )
    await writeFile(
      path('rules.json'),
      JSON.stringify([{ sources: ['//org/brief/*'], types: ['*'], days: 1 }]),
    )
    Date.now = () => systemNow() + 2 * DAY_MS
    await submit({ source: '//org/later' })
    const clock = new MovedClock(path('clock'))
    await clock.setAhead(2 * DAY_MS)
    nodeArgs = clock.nodeArgs
    await retention('set', path('rules.json'))
    await until(async () => (await call(cluster.token, 'retention.status')).lastRound !== undefined, 100_000)

    const stateAt = (index) =>
      call(cluster.token, 'entry.get', { index }).then(
        () => 'kept',
        ({ code }) => code,
      )
    const statesOf = (events) =>
      Promise.all([...events.map(({ index }) => index), events.at(-1).index + 1].map(stateAt))
    assert.deepEqual(await statesOf(partly), ['pruned', 'kept', 'pruned', 'kept'])
    assert.deepEqual(await statesOf(wholly), ['pruned', 'pruned', 'pruned'])
    assert.deepEqual(
      await submit(...expiring),
      wholly.map((each) => ({ ...each, duplicate: true })),
    )
    await ok('app', 'prove', partly[1].id, '--out', path('held'), ...policy())
    await ok('', 'verify', path('held'), ...policy())
    await ok(cluster.token, 'audit', ...policy())
    await cluster.stop('alpha')
    await ok('', 'node', 'fsck', cluster.folder('alpha'))
  })
})
