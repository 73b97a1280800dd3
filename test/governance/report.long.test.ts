/** The next report names what went around the gate or behind the ledger's back. The real commands record all of it. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFile, writeFile } from 'node:fs/promises'
import { github } from '../../node/sources/webhooks/connectors/github.ts'
import { qat, scratch } from '../cli/run-qat.ts'
import { DAY, rowsIn } from '../features/reports/period.ts'
import { Clocks } from '../lies/clocks.ts'
import { event, type TestCluster } from '../support/cluster.ts'
import { startSingleNode } from '../support/single-node.ts'

const DIGEST = `sha256:${'ab'.repeat(32)}`
const RULES = {
  exceptions: { grantedBy: ['security'] },
  emergencies: { releasedBy: ['release'], approvedBy: ['security'], withinHours: 1 },
  workloads: [{ name: 'app', subjects: ['*'], needs: [{ phase: 'test', evidence: 'successful test' }] }],
}
const SOURCES = [
  { source: '/backup', maxSilence: '1d' },
  { source: '/inventory', maxSilence: '45d' },
]
const ROLES = {
  ci: 'submitter',
  release: 'gate',
  security: 'submitter --types exception.* emergency.approved',
  audit: 'auditor',
}

describe('a report on gate exceptions and reconciliation', function () {
  this.timeout(240_000)
  const { path } = scratch()
  const tokens: Record<string, string> = {}
  const from = new Date(Date.now() - 5 * DAY).toISOString()
  let cluster: TestCluster
  let hidden = ''

  async function run(by: string, line: string, code = 0): Promise<string> {
    const words = line.match(/'[^']*'|\S+/g)!.map((word) => word.replaceAll("'", ''))
    const env = { QAT_TOKEN: tokens[by]!, QAT_RPC: cluster.url('alpha'), QAT_POLICIES: path('pins') }
    // A PDF would take seconds.
    const ended = await qat(words, { env: { ...env, CHROMIUM: path('none') }, cwd: path() })
    assert.equal(ended.code, code, `${line}\n${ended.stdout}${ended.stderr}`)
    return code === 0 ? ended.stdout : ended.stderr
  }
  const report = async (out: string, more = '') =>
    JSON.parse(await run('audit', `report --framework dora --from ${from} --out ${out} --json ${more}`))
      .answers
  const rows = async (name: string, out = 'next') =>
    rowsIn(await readFile(path(out, 'populations', `${name}.csv`)))
  const cells = async (name: string, ...columns: string[]) =>
    (await rows(name))
      .filter(({ result }) => result !== 'not counted')
      .map((row) => columns.map((column) => row[column]).join(' | '))
  const submit = (fields) => cluster.call('alpha', 'event.submit', { event: event(fields), wait: 'final' })
  const git = (line: string) =>
    execFileSync('git', `-c user.name=Test -c user.email=test@example.com ${line}`.split(' '), {
      cwd: path(),
      encoding: 'utf8',
    }).trim()
  const commit = () => git('commit --allow-empty -m Change') && git('rev-parse HEAD')

  before(async () => {
    const clocks = new Clocks()
    try {
      // The declaration and the last inventory are older than the 30 days that a report reads before its period.
      clocks.aheadMs = -50 * DAY
      cluster = await startSingleNode(undefined, false)
      await cluster.call('alpha', 'alerts.setRules', { rules: { sources: SOURCES } })
      for (const [days, source] of [
        [49, '/inventory'],
        [40, '/inventory'],
        [7, '/backup'],
        [0.5, '/backup'],
      ] as const) {
        clocks.aheadMs = -days * DAY
        await submit({ source, type: 'job.done' })
      }
    } finally {
      clocks.restore()
    }
    await submit({ type: 'job.done' })
    tokens.admin = cluster.token
    for (const [name, role] of Object.entries(ROLES))
      tokens[name] = JSON.parse(await run('admin', `auth token add ${name} --json --role ${role}`)).token
    await run('admin', `policy pin ours ${cluster.dir}/policy`)
    await writeFile(path('gate.yaml'), JSON.stringify(RULES))
    await writeFile(
      path('hasty.yaml'),
      JSON.stringify({ ...RULES, emergencies: { ...RULES.emergencies, withinHours: 0.0003 } }),
    )
    await writeFile(path('images'), `registry.example/miner@${DIGEST}\n`)
  })
  after(() => cluster?.close())

  it('proves that nothing was granted, and has gaps where nobody has looked', async () => {
    const answers = (await report('first')).filter(({ question }) => /gate|commit|emergency/.test(question))
    assert.deepEqual(
      answers.map(({ found, proved, population }) => [found, proved, population.listed]),
      [
        ['evidence', undefined, true],
        ['gap', true, true],
        ['gap', true, true],
        ['evidence', undefined, true],
      ],
    )
  })

  it('names the grants, the emergency releases, the image, the commit and the silence', async () => {
    for (const subject of ['app@1.10', 'api@*'])
      await run(
        'security',
        `gate exception grant --subject ${subject} --evidence 'successful test' --reason 'The test rig is down' --for 3d`,
      )
    await run('release', 'gate --subject app@1.10')
    await run('ci', `log --require --type deploy --subject app@1.10 --data {"commit":"${'a'.repeat(40)}"}`)
    await run('security', "gate exception withdraw --subject api@* --evidence 'successful test'")
    await run('release', 'gate --subject app@2 --emergency Outage --rules hasty.yaml')
    await run('release', 'gate --subject app@3 --emergency DEC-12')
    await run('security', 'log --require --type emergency.approved --subject app@3')
    await run('release', 'gate snapshot --environment production images', 1)

    git('init -b main')
    const repository = { full_name: 'acme/app', html_url: 'https://github.com/acme/app' }
    const push = { ref: 'refs/heads/main', before: commit(), after: commit(), repository, pusher: {} }
    const [{ type, source, subject, data }] = github.map({
      headers: { 'x-github-event': 'push' },
      body: Buffer.from(JSON.stringify(push)),
      digest: '00',
      fields: [],
    })
    await submit({ type, source, subject, data })
    hidden = commit()
    await run('release', 'gate reconcile --branch main --repository acme/app --reporter tester --grace 0', 1)

    await report('next', '--seed 007 --sample 1')
    assert.match(
      (await cells('article-9-4-e-q2', 'result', 'gate_exception'))[0]!,
      /^exception \| .*by security.*rig is down/,
    )
    assert.deepEqual(await cells('article-9-4-e-q3', 'subject', 'granted_by', 'state', 'uses', 'proof'), [
      'app@1.10 | security | active | 1 | shown',
      'api@* | security | withdrawn | 0 | shown',
    ])
    assert.deepEqual(await cells('rts-article-17-q1', 'result', 'released_because', 'approved_by'), [
      'exception | Outage | ',
      "no exception | 'DEC-12 | security",
    ])
    assert.equal((await cells('article-9-4-e-q4', 'result', 'digest'))[0], `exception | ${DIGEST}`)
    assert.equal((await cells('article-9-4-e-q5', 'result', 'commit'))[0], `exception | ${hidden}`)
    assert.deepEqual(await cells('rts-article-12-q1', 'source', 'result', 'reason'), [
      '/backup | exception | no event for 6 d 12 h',
      '/inventory | no exception | ',
    ])
    const page = await readFile(path('next/report.html'), 'utf8')
    for (const text of ['registry.example/miner', hidden.slice(0, 7), '6 d 12 h', 'The test rig is down'])
      assert.ok(page.includes(text), text)
  })

  it('has the entries of a population in the verified list of its evidence', async () => {
    const verdict = await run('audit', 'verify next/evidence.html')
    assert.match(verdict, /exception\.granted\S*: 2 entries/)
    assert.match(verdict, /gate\.warned\S*: (?:0|no) entr/)
    assert.match(verdict, /gate\.emergency\S*: 2 entries/)
  })

  it('gives the same populations and samples from tiles, and claims no complete list', async () => {
    for (const { population, sample } of await report(
      'tiles',
      `--seed 007 --sample 1 --tiles ${cluster.url('alpha')}`,
    )) {
      assert.equal(population.listed, undefined)
      for (const file of [...population.files, ...(sample?.files ?? [])].filter((name) =>
        /9-4|rts/.test(name),
      )) {
        const read = async (out: string) =>
          rowsIn(await readFile(path(out, file))).map(({ item, result, reason }) => [item, result, reason])
        assert.deepEqual(await read('tiles'), await read('next'), file)
      }
    }
  })

  it('refuses a sample without a usable seed', async () => {
    for (const options of ['--sample 5', "--seed ''"])
      assert.match(await run('audit', `report --framework dora --out none ${options}`, 2), /--seed/)
  })
})
