/** Mixed batches on a real node: what each reader gets, and what marks, proofs, gates, mirrors and retention make of them. */
import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { parquetReadObjects } from 'hyparquet'
import { claimsOf } from '../../node/api/entry-filter.ts'
import { type RunningNode, startNode } from '../../node/app/start.ts'
import { connect } from '../../node/client/index.ts'
import { createClient } from '../../node/client/transport.ts'
import { changeSettings } from '../../scripts/support/settings.ts'
import { assertAccessible, launchChromium, saveAs } from '../browser/chromium.ts'
import { qat, scratch } from '../cli/run-qat.ts'
import { event, type TestCluster, until } from '../support/cluster.ts'
import { MovedClock } from '../support/moved-clock.ts'
import { startSingleNode } from '../support/single-node.ts'
import { PLAIN_SECRET } from '../support/webhook-sender.ts'

const DAY_MS = 86_400_000
/** The subject of events that the token "shop" may not read. */
const SECRET = 'secret-of-the-bank'

describe('mixed batches under protocol version 2', function () {
  this.timeout(120_000)
  const { path } = scratch()
  const systemNow = Date.now
  const tokens: Record<string, string> = {}
  let cluster: TestCluster
  let node: RunningNode
  /** An entry with an event of the shop and one of the bank. */
  let mixed: { id: string; index: number }

  const client = (name: string) => createClient(cluster.url('alpha'), { token: tokens[name] })
  const call = (name: string, method: string, params = {}) => client(name).call(method, params)
  const as = (name: string, args: string[], options = {}) =>
    qat([...args, '--rpc', cluster.url('alpha')], {
      env: { QAT_TOKEN: tokens[name], QAT_SPOOL: path('spool') },
      ...options,
    })
  const ok = async (name: string, args: string[], options = {}) => {
    const ended = await as(name, args, options)
    assert.equal(ended.code, 0, ended.stderr + ended.stdout)
    return ended
  }
  const policy = () => ['--policy', join(cluster.dir, 'policy')]
  const admin = () => ['--admin-key', join(cluster.dir, 'admin.key'), ...policy(), '--yes']
  const submit = async (name: string, ...events: object[]) =>
    (await call(name, 'event.submit', { events: events.map(event), wait: 'final' })).events
  const together = async (...events: object[]) => {
    const answers = await submit('ci', ...events)
    assert.equal(new Set(answers.map(({ id }) => id)).size, 1)
    return answers[0]
  }
  const shopAndBank = () => together({ source: '//org/bank', subject: SECRET }, { source: '//org/shop' })
  const count = async (name: string, params = {}) => {
    await until(async () => {
      const { indexed, size } = await call(name, 'event.count')
      return indexed >= size
    })
    return call(name, 'event.count', params)
  }

  before(async () => {
    cluster = await startSingleNode(
      async (dir) => {
        await writeFile(join(dir, 'secret'), PLAIN_SECRET)
        const hook = { connector: 'cloudevents', secrets: [{ file: 'secret' }], source: '//hook/*' }
        const hooks = [
          { ...structuredClone(hook), name: 'mixing', mixedBatches: true },
          { ...structuredClone(hook), name: 'plain' },
        ]
        await changeSettings(dir, { webhooks: { hooks } })
      },
      true,
      2,
    )
    // Without open reads.
    await cluster.stop('alpha')
    node = await startNode(cluster.folder('alpha'), { logLevel: 'silent' })
    tokens.admin = cluster.token
    const add = [
      'auth',
      'token',
      'add',
      'ci',
      '--role',
      'submitter',
      '--sources',
      '//org/*',
      '--mixed-batches',
    ]
    tokens.ci = (await ok('admin', add)).stdout.trim()
    for (const [name, role, scope] of [
      ['plain', 'submitter', { sources: ['//org/*'] }],
      ['shop', 'reader', { sources: ['//org/shop'] }],
      ['lab', 'reader', { sources: ['//org/lab'] }],
      ['stranger', 'reader', { types: ['other.*'] }],
    ]) {
      tokens[name] = name
      await call('admin', 'token.add', { name, role, ...scope, sha256: hash('sha256', name) })
    }
    mixed = await shopAndBank()
  })
  after(async () => {
    Date.now = systemNow
    await node?.stop()
    await cluster?.close()
  })

  it('are shown in the list of tokens, and refused for a role that cannot submit', async () => {
    const { stdout } = await ok('admin', ['auth', 'token', 'list'])
    assert.match(stdout, /^ci .* mixed$/m)
    assert.match(stdout, /^plain .* separate$/m)
    const record = { name: 'r', role: 'reader', mixedBatches: true, sha256: hash('sha256', 'r') }
    await assert.rejects(call('admin', 'token.add', record), /cannot submit events/)
  })

  it('never have events of a token that did not allow them', async () => {
    const events = [{ source: '//org/a' }, { source: '//org/b' }]
    const answers = await Promise.all([submit('ci', ...events), submit('plain', ...events)])
    const sizes = answers.flat().map((answer) => answer.event?.of ?? 1)
    assert.deepEqual(sizes, [2, 2, 1, 1])
  })

  it('are made for a webhook that allows them, and for no other', async () => {
    for (const [name, expected] of [
      ['mixing', [3]],
      ['plain', [1, 1, 1]],
    ]) {
      const events = ['a', 'b', 'c'].map((each) =>
        event({ source: `//hook/${each}`, type: each, subject: name }),
      )
      const { status } = await fetch(
        `${cluster.url('alpha')}/webhooks/${name}?secret=${encodeURIComponent(PLAIN_SECRET)}`,
        {
          method: 'POST',
          headers: { 'content-type': 'application/cloudevents-batch+json' },
          body: JSON.stringify(events),
        },
      )
      assert.equal(status, 202)
      await until(async () => (await count('admin', { subject: name })).total === 3)
      const { entries } = await call('admin', 'entry.query', { subject: name })
      assert.deepEqual(
        entries.map(({ entry }) => claimsOf(entry).length),
        expected,
      )
    }
  })

  it('are withheld from a narrower scope, which is told so and cannot probe the other events', async () => {
    const { id, index } = mixed
    for (const [method, params] of [
      ['entry.get', { id }],
      ['entry.get', { index }],
      ['entry.prove', { id }],
    ]) {
      await assert.rejects(call('shop', method, params), { code: 'not-found', message: /mixed batch/ })
      await assert.rejects(call('stranger', method, params), { code: 'not-found', message: /no such entry/ })
    }
    assert.deepEqual(await call('shop', 'entry.query', { source: '//org/*' }), {
      entries: [],
      mixed: [index],
    })
    assert.deepEqual(await call('shop', 'entry.query', { subject: SECRET }), { entries: [] })
    assert.deepEqual(await call('stranger', 'entry.query', { source: '//org/*' }), { entries: [] })
    const byText = (text: string) => call('shop', 'entry.query', { text: [text] })
    assert.deepEqual(await byText(SECRET), await byText('in no event'))

    const counted = await count('shop', { source: '//org/*', facets: ['source', 'subject'] })
    assert.deepEqual([counted.total, counted.mixed], [0, 1])
    assert.equal((await count('shop', { subject: SECRET })).mixed, undefined)
    assert.equal((await count('stranger')).mixed, undefined)
    const listed = await call('shop', 'event.list', { source: '//org/*' })
    assert.deepEqual([listed.entries, listed.mixed], [[], 1])
    const values = await call('shop', 'entry.values', { attribute: 'source' })
    assert.doesNotMatch(JSON.stringify([counted, values]), /bank/)
    await assert.rejects(call('shop', 'ledger.sync', { from: 0 }), { code: 'forbidden' })
    const question = {
      questions: [{ source: '//org/shop' }],
      from: '2020-01-01T00:00:00Z',
      to: '2021-01-01T00:00:00Z',
    }
    await assert.rejects(call('shop', 'entry.complete', question), { code: 'forbidden' })

    const { stdout, stderr } = await ok('shop', ['query', '--source', '//org/*'])
    assert.match(stderr, new RegExp(`Incomplete: .*mixed batches.*index ${index}\\)`, 's'))
    assert.equal(stdout, 'No entry that this token may read matches.\n')
  })

  it('are reported by the pages and their files, also if no other event matches', async function () {
    const browser = await launchChromium()
    if (!browser) this.skip()
    try {
      const page = await (await browser.newContext({ serviceWorkers: 'block' })).newPage()
      const shows = async (path: string, text: string) => {
        await page.goto(`${cluster.url('alpha')}/#/${path}`)
        await page.reload()
        await page.waitForSelector(`main >> text=${text}`)
        assert.doesNotMatch(await page.textContent('main'), /bank|Nothing is recorded|No events/)
      }
      await page.goto(cluster.url('alpha'))
      await page.fill('input[type=password]', tokens.lab)
      await page.click('form >> text=Sign in')
      await page.waitForSelector('text=Sign out')
      await together(
        { source: '//org/bank', subject: SECRET },
        { source: '//org/lab', subject: 'in-a-batch' },
      )
      await count('lab')
      await shows('', 'The counts leave out 1 event')
      await shows('explorer?q=source://org/lab', 'The result leaves out 1 event')
      await assertAccessible(page)
      await shows('explorer?q=specversion', 'The search leaves out events')

      await page.goto(`${cluster.url('alpha')}/#/releases/in-a-batch`)
      await page.waitForSelector('.banners >> text=This page may leave out events')
      await page.goto(`${cluster.url('alpha')}/#/network`)
      await page.waitForSelector('text=This page may leave out events', { state: 'detached' })

      await submit('ci', { source: '//org/lab' })
      await count('lab')
      for (const search of ['source://org/lab', 'specversion']) {
        await shows(`explorer?q=${search}`, 'Save')
        await saveAs(page, 'CSV')
        await page.waitForSelector('text=The file leaves out events in mixed batches')
      }
    } finally {
      await browser.close()
    }
  })

  it('are announced to a subscriber with a narrower scope, from a cursor and live', async () => {
    const watch = ['watch', '--source', '//org/*', '--since', String(mixed.index)]
    const during = (child) =>
      child.stderr.on('data', (text) => /mixed batches/.test(text) && child.kill('SIGTERM'))
    assert.doesNotMatch((await as('shop', watch, { during })).stdout, /bank/)

    const heard = { shop: [], stranger: [] }
    const sockets = await Promise.all(
      Object.entries(heard).map(([name, list]) =>
        client(name).subscribe({
          topics: ['entries'],
          filter: { source: '//org/*' },
          onEvent: ({ entry }) => list.push(entry.id),
          onMixed: (index) => list.push(index),
        }),
      ),
    )
    const { index } = await shopAndBank()
    const [last] = await submit('ci', { source: '//org/shop', type: 'other.last' })
    await until(() => Object.values(heard).every((list) => list.includes(last.id)))
    for (const { close } of sockets) close()
    assert.deepEqual(heard, { shop: [index, last.id], stranger: [last.id] })
  })

  it('are listed by their matching event, and proved with a warning about the others', async () => {
    const listed = await ok('ci', ['query', '--source', '//org/shop'])
    assert.match(listed.stdout, new RegExp(`//org/shop .*\\(\\+1\\) +${mixed.id}`))
    const proved = await ok('ci', ['prove', mixed.id, '--out', path('proof'), ...policy()])
    assert.match(proved.stderr, /mixed batch, and discloses all/)
    assert.match((await qat(['verify', path('proof'), ...policy()])).stdout, new RegExp(SECRET))
    const complete = [
      'prove',
      '--complete',
      '--source',
      '//org/shop',
      '--from',
      '2020-01',
      '--out',
      path('all'),
      ...policy(),
    ]
    assert.match((await ok('admin', complete)).stderr, /also discloses 2 other events/)
  })

  it('are marked as sensitive as a whole', async () => {
    const { id } = await together({ source: '//org/marked' }, { source: '//org/neighbour' })
    await call('admin', 'sensitive.mark', { id, reason: 'A test.' })
    assert.equal((await count('admin', { source: '//org/neighbour' })).withheld, 1)
    await call('ci', 'entry.query', { source: '//org/neighbour' })
    await until(async () =>
      JSON.stringify((await call('admin', 'sensitive.get', { id })).looks).includes('"ci"'),
    )
  })

  it('that are sensitive cannot be searched by their content without a record of the read', async () => {
    const { id, index } = await together(
      { source: '//org/lab', subject: 'patient' },
      { source: '//org/bank' },
    )
    await call('admin', 'sensitive.mark', { id, reason: 'A test.' })
    await count('admin')
    const listed = async (subject: string) => (await call('lab', 'event.list', { subject })).mixed
    assert.deepEqual([await listed('pat*'), await listed('other*')], [1, 1])

    const hasRead = (name: string) =>
      until(async () =>
        JSON.stringify((await call('admin', 'sensitive.get', { id })).looks).includes(`"${name}"`),
      )
    assert.deepEqual((await call('lab', 'entry.query', { subject: 'pat*' })).mixed, [index])
    await hasRead('lab')
    await call('admin', 'token.add', {
      name: 'lab2',
      role: 'reader',
      sources: ['//org/lab'],
      sha256: hash('sha256', 'lab2'),
    })
    tokens.lab2 = 'lab2'
    const { close } = await client('lab2').subscribe({
      topics: ['entries'],
      filter: { subject: 'pat*' },
      from: index,
      onEvent() {},
    })
    await hasRead('lab2').finally(close)
  })

  it("lose only one person's encrypted fields by an erasure", async () => {
    await qat(['privacy', 'vault', 'keygen', '--out', path('reader.key'), '--public', path('reader.jwk')])
    await ok('admin', [
      'privacy',
      'vault',
      'set',
      '--reader',
      `r=${path('reader.jwk')}`,
      '--holder',
      'alpha',
      ...admin(),
    ])
    await writeFile(
      path('seal.json'),
      JSON.stringify([{ source: '//org/*', type: '*', seal: ['data.email'], dataSubject: 'data.who' }]),
    )
    const events = ['anna', 'bea'].map((who) =>
      event({ source: `//org/${who}`, data: { who, email: `${who}@example.org` } }),
    )
    const ledger = await connect({
      rpc: cluster.url('alpha'),
      token: tokens.ci,
      policy: cluster.policy,
      sealRules: path('seal.json'),
    })
    const [anna, bea] = await ledger.record(events, { wait: 'final' })
    assert.equal(anna.id, bea.id)
    await ok('admin', ['privacy', 'erase', '--data-subject', 'anna', '--reason', 'Case 1', ...admin()])
    const opened = await as('admin', [
      'privacy',
      'open',
      anna.id,
      '--reader-key',
      path('reader.key'),
      '--json',
    ])
    assert.deepEqual(
      opened.json().flatMap(({ value }) => value ?? []),
      ['bea@example.org'],
    )
  })

  it('are judged by a gate and copied by a mirror event by event', async () => {
    const testOf = (subject: string, outcome: string) => ({
      source: `//org/${subject}`,
      type: 'dev.cdevents.testsuiterun.finished.0.2.0',
      subject,
      data: { subject: { id: subject, content: { outcome } } },
    })
    const { id } = await together(testOf('bad', 'fail'), testOf('good', 'pass'))
    const workload = { name: 'app', subjects: ['*'], needs: [{ phase: 'test', evidence: 'successful test' }] }
    await writeFile(path('gate.yaml'), JSON.stringify({ workloads: [workload] }))
    const gate = (name: string, subject: string) =>
      as(name, [
        'gate',
        '--rules',
        path('gate.yaml'),
        '--subject',
        subject,
        '--ledger-policy',
        join(cluster.dir, 'policy'),
      ])
    const [good, bad] = [await gate('admin', 'good'), await gate('admin', 'bad')]
    assert.deepEqual([good.code, bad.code], [0, 1], good.stdout + good.stderr)
    const limited = await gate('ci', 'good')
    assert.ok(limited.code > 1, limited.stdout)
    assert.match(limited.stderr, /may not read .* A gate reads all entries/)

    const mirror = ['export', 'mirror', '--to', `file:${path('mirror')}`, '--once', ...policy()]
    await ok('admin', mirror)
    const files = (await readdir(path('mirror', 'audit_logs'), { recursive: true })).filter((name) =>
      name.endsWith('.parquet'),
    )
    const read = async (name: string) =>
      parquetReadObjects({ file: new Uint8Array(await readFile(path('mirror', 'audit_logs', name))).buffer })
    const rows = (await Promise.all(files.map(read))).flat().filter((row) => row.entry_id === id)
    assert.deepEqual(
      rows.map(({ source }) => source),
      ['//org/bad', '//org/good'],
    )
  })

  it('are disclosed whole in the evidence of a report that cites one event', async () => {
    const { id } = await together(
      { source: '//org/bank', subject: SECRET },
      { source: '//org/shop', type: 'deploy' },
    )
    const report = (out: string) => [
      'report',
      '--framework',
      'soc2',
      '--from',
      '2020-01',
      '--out',
      path(out),
      ...policy(),
    ]
    assert.match((await as('shop', report('refused'))).stderr, /may not read all entries/)
    await ok('admin', report('report'))
    const { stdout } = await qat(['verify', path('report', 'evidence.html'), '--json', ...policy()])
    assert.ok(stdout.includes(id) && stdout.includes(SECRET), stdout)
  })

  it('are pruned only when all of their events have expired, and none is held', async () => {
    const entries = []
    for (const other of ['brief/b', 'long', 'brief/held', 'no-rule'])
      entries.push(await together({ source: '//org/brief/a' }, { source: `//org/${other}` }))
    // Only entries in full tiles are pruned.
    await submit('plain', ...Array.from({ length: 256 }, (_, i) => ({ source: `//org/filler/${i}` })))
    await ok('admin', [
      'privacy',
      'retention',
      'hold',
      'case',
      '--source',
      '//org/brief/held',
      '--reason',
      'A test.',
      ...admin(),
    ])
    const rules = [
      ['//org/brief/*', 1],
      ['//org/long', 30],
    ].map(([source, days]) => ({ sources: [source], types: ['*'], days }))
    await writeFile(path('rules.json'), JSON.stringify(rules))

    Date.now = () => systemNow() + 2 * DAY_MS
    await submit('plain', { source: '//org/later' })
    const clock = new MovedClock(path('clock'))
    await clock.setAhead(2 * DAY_MS)
    await ok('admin', ['privacy', 'retention', 'set', path('rules.json'), ...admin()], {
      nodeArgs: clock.nodeArgs,
    })
    await until(async () => (await call('admin', 'retention.status')).lastRound !== undefined, 100_000)
    const stateOf = ({ id }) =>
      call('admin', 'entry.get', { id }).then(
        () => 'kept',
        ({ code }) => code,
      )
    assert.deepEqual(await Promise.all(entries.map(stateOf)), ['pruned', 'kept', 'kept', 'kept'])
  })
})
