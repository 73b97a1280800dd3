/** `qat gate`, `qat report` and `qat audit` on real nodes with closed epochs, and behind a node that lies. */
import assert from 'node:assert/strict'
import { readFile, writeFile } from 'node:fs/promises'
import { qat, scratch } from '../cli/run-qat.ts'
import { envelopeJson, signedEvent, startCluster, type TestCluster } from '../support/cluster.ts'
import { startLyingProxy } from '../support/lying-proxy.ts'

const [GOOD, BAD] = ['a', 'b'].map((digit) => digit.repeat(40))

describe('the readers of a ledger with epochs', function () {
  this.timeout(180_000)
  const { path } = scratch()
  let cluster: TestCluster
  const log = async (fields) =>
    cluster.call('alpha', 'entry.submit', {
      entry: envelopeJson(await signedEvent(cluster.submitter, fields)),
      wait: 'final',
    })
  const run = (args: string[], rpc = cluster.url('alpha')) =>
    qat([...args, '--rpc', rpc, '--token', cluster.token])
  const gate = (commit: string, rpc?: string) =>
    run(
      [
        'gate',
        '--rules',
        path('gate.json'),
        '--ledger-policy',
        path('policy'),
        '--subject',
        'web',
        '--commit',
        commit,
      ],
      rpc,
    )
  const report = async (name: string, rpc?: string, more: string[] = []) => {
    const { code, stderr, json } = await run(
      ['report', '--framework', 'soc2', '--policy', path('policy'), '--out', path(name), '--json', ...more],
      rpc,
    )
    assert.equal(code, 0, stderr)
    return { ...json()[0], page: await readFile(path(`${name}/report.html`), 'utf8') }
  }

  before(async () => {
    cluster = await startCluster({
      token: { name: 'ci', role: 'submitter', sources: ['*'], types: ['gate.*'] },
    })
    const needs = [{ phase: 'test', evidence: 'successful test' }]
    await writeFile(path('gate.json'), JSON.stringify({ workloads: [{ name: 'w', subjects: ['*'], needs }] }))
    await writeFile(path('policy'), cluster.policy)
    for (const commit of [GOOD, BAD]) await log({ type: 'test.passed', subject: 'unit', data: { commit } })
    await log({
      type: 'acme.e2e',
      subject: 'e2e',
      data: { commit: BAD, file: { name: 'e2e.xml' }, tests: 2, failed: 1 },
    })
    await log({ type: 'deploy', subject: 'web', data: { commit: GOOD } })
    await log({ type: 'salary.paid', subject: 'payroll' })
    while (!(await cluster.call('alpha', 'epoch.close')).closed);
  })
  after(() => cluster?.close())

  it('pass and refuse a release by the entries of a closed epoch, and close no other', async () => {
    const reach = async () =>
      (await cluster.call('alpha', 'epoch.close', { until: '2020-01-01T00:00:00Z' })).reach
    const before = await reach()
    const [good, bad] = [await gate(GOOD), await gate(BAD)]
    assert.deepEqual([good.code, bad.code], [0, 1], good.stderr + bad.stderr)
    assert.match(bad.stdout, /e2e\.xml ended with "failure"/)
    const after = await reach()
    assert.ok(after === before || after.slice(0, 10) > before.slice(0, 10))
  })

  it('give no decision if the node leaves out the row of a failed report', async () => {
    const proxy = await startLyingProxy(cluster.url('alpha'), {
      'entry.complete': (page) => ({
        ...page,
        epochs: page.epochs.map((epoch) => ({
          ...epoch,
          rows: epoch.rows.filter(({ key }) => key !== 'Bg=='),
        })),
      }),
    })
    const { code, stdout, stderr } = await gate(BAD, proxy.url).finally(() => proxy.close())
    assert.ok(code > 1, stdout)
    assert.match(stderr, /is not valid\. In epoch \d+, the proof/)
  })

  it('prove the gaps of a report in its evidence', async () => {
    const { answers, unclassified, page } = await report('proved')
    // Sources may have been declared at any earlier time, which the proof of a period does not cover.
    const gaps = answers.filter(
      ({ found, question }) => found === 'gap' && !question.includes('required source'),
    )
    assert.ok(gaps.length > 3 && gaps.every(({ proved }) => proved), JSON.stringify(gaps))
    assert.ok(unclassified.some(({ type, events }) => type === 'salary.paid' && events === 1))
    assert.match(
      page,
      /This gap is proved<\/b> in evidence\.html: the period has .*<code>incident\.detected\*/,
    )
    const { code, stdout } = await qat(['verify', path('proved/evidence.html'), '--policy', path('policy')])
    assert.equal(code, 0, stdout)
    assert.match(stdout, /incident\.detected\*/)
    assert.doesNotMatch(stdout, /payroll/)
  })

  it('say where the proof of a gap ends if the period has not ended', async () => {
    const { answers } = await report('open', undefined, [
      '--to',
      new Date(Date.now() + 3_600_000).toISOString(),
    ])
    const ends = answers.filter(({ proved }) => proved).map(({ provedUntil }) => Date.parse(provedUntil))
    assert.ok(ends.length > 3 && ends.every((ms) => ms <= Date.now()), JSON.stringify(answers))
  })

  it('say why the gaps are not proved if the node serves no epochs', async () => {
    const proxy = await startLyingProxy(cluster.url('alpha'), {
      'entry.complete': (page) => ({ ...page, active: false }),
    })
    const { answers, page } = await report('unproved', proxy.url).finally(() => proxy.close())
    assert.ok(answers.every(({ proved }) => proved === undefined))
    assert.match(page, /no file proves them, because the ledger runs protocol version 1/)
  })

  it('audit the epochs that the validators have signed, and list entries', async () => {
    const { code, stdout, stderr } = await run(['audit', '--policy', path('policy'), '--type', 'test.*'])
    assert.equal(code, 0, stdout + stderr)
    assert.match(stdout, /\nEpochs +[1-9] recomputed\n/)
    assert.match(stdout, /Found 2 events in 2 entries, and none is missing before /)
  })
})
