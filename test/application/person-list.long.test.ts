/** One person's events: looked up, proved and verified by the id, before and after the erasure. */
import assert from 'node:assert/strict'
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pseudonymOf } from '../../src/ledger/pseudonym.ts'
import type { Disclosures } from '../../src/light/disclosures.ts'
import { type Ended, qat, refusal, scratch } from '../cli/run-qat.ts'
import type { TestCluster } from '../support/cluster.ts'
import { startSingleNode } from '../support/single-node.ts'

const READER = '--data-subject P-4711 --reader-key privacy.key'
const VERIFY = 'verify list --from 2020-01 --data-subject P-4711 --disclosed'
const LIST = new RegExp(
  [
    'INDEX +WHEN +WHO +ACTION +OBJECT +OUTCOME +PURPOSE',
    '\\d+ +\\S+Z +lee +update +chart/P-4711 +success +treatment',
    ' +diagnosis: "asthma" → "bronchitis"',
    '\\d+ +\\S+Z +kim +disclose +- +denied +-',
    ' +recipient: "insurer"',
    '\\d+ +\\S+Z +not named +chart.used +- +- +one\\S+two\n(?:\n|$)',
  ].join('\n'),
)

describe("one person's list", function () {
  this.timeout(120_000)
  const { path } = scratch()
  let cluster: TestCluster
  let proved: Ended
  let disclosure: Disclosures

  async function run(line: string, code = 0): Promise<Ended> {
    const env = { QAT_RPC: cluster.url('alpha'), QAT_TOKEN: cluster.token, QAT_POLICIES: path('pinned') }
    const ended = await qat(line.split(' '), { env, cwd: path() })
    assert.equal(ended.code, code, ended.stdout + ended.stderr)
    return ended
  }
  const asAdmin = (line: string) => run(`${line} --admin-key ${join(cluster.dir, 'admin.key')} --yes`)
  function saved(content: unknown, name = 'changed.json'): string {
    writeFileSync(path(name), JSON.stringify(content))
    return name
  }
  const log = (source: string, data: object) =>
    run(`log --seal-rules rules.json --source ${source} --type chart.used --subject - --data @${saved(data)}`)

  before(async () => {
    cluster = await startSingleNode()
    writeFileSync(path('policy'), cluster.policy)
    await run('policy pin test policy')
    for (const name of ['privacy', 'later'])
      await run(`privacy vault keygen --out ${name}.key --public ${name}.jwk`)
    await asAdmin('privacy vault set --reader privacy=privacy.jwk --holder alpha')
    saved(
      [{ seal: ['data.before', 'data.after'], dataSubject: 'data.patient', pseudonym: true }],
      'rules.json',
    )
    const patient = 'P-4711'
    await log('//ward', {
      ...{
        patient,
        actor: 'lee',
        action: 'update',
        object: 'chart/P-4711',
        outcome: 'success',
        purpose: 'treatment',
      },
      ...{ before: { diagnosis: 'asthma', bed: 2 }, after: { diagnosis: 'bronchitis', bed: 2 } },
    })
    await log('//ward', { patient: 'P-4712', actor: 'psychiatrist' })
    await log('//lab', { patient, actor: 'kim', action: 'disclose', outcome: 'denied', recipient: 'insurer' })
    await log('//ward', { patient, purpose: 'one\ntwo' })
    proved = await run(`prove --complete ${READER} --from 2020-01 --out list --disclosure list.json`)
    disclosure = JSON.parse(readFileSync(path('list.json'), 'utf8'))
  })
  after(() => cluster?.close())

  it('is looked up in all sources, in order and decrypted', async () => {
    assert.match((await run(`query ${READER} --order asc`)).stdout, LIST)
    const newest = (await run(`query ${READER} --limit 2 --json`)).json()
    assert.deepEqual(
      newest.flatMap(({ disclosed }) => disclosed),
      disclosure.values.slice(-2).reverse(),
    )
  })

  it('is verified by the command that "qat prove" prints', async () => {
    const { stdout } = await run(/offline: qat (.*)/.exec(proved.stdout)![1]!)
    assert.match(stdout, /^VERIFIED: NONE IS MISSING\n\nPerson +P-4711\n/)
    assert.match(stdout, LIST)
    assert.match(stdout, /no other pseudonym. That rests on the key holders/)
  })

  it('keeps the id, the salts, the values and other people out of the proof', async () => {
    const files = readdirSync(path('list')).map((name) => readFileSync(path(`list/${name}`), 'utf8'))
    const content = files.join() + (await run('verify list --json')).stdout
    assert.match(content, /treatment/)
    for (const secret of ['P-471', 'asthma', 'psychiatrist', ...disclosure.salts])
      assert.ok(!content.includes(secret), secret)
    assert.equal(statSync(path('list.json')).mode & 0o777, 0o600)
  })

  it('rejects another id, other salts, a changed value, and a narrower proof', async () => {
    const { salts, values } = disclosure
    const other = await run(`${VERIFY.replace('4711', '4712')} list.json`, 1)
    assert.match(other.stderr, /not about this person/)
    await run(`${VERIFY} ${saved({ values, salts: salts.slice(1) })}`, 1)
    await run(`${VERIFY} ${saved({ values, salts: [...salts, '1'.repeat(64)] })}`, 1)
    await run(`${VERIFY} ${saved({ salts, values: [...values, { ...values[0], value: '1' }] })}`, 1)
    await run(`prove --complete ${READER} --source //lab --out lab --disclosure lab.json`)
    assert.match(
      (await run('verify lab --data-subject P-4711 --disclosed lab.json', 1)).stderr,
      /another question/,
    )
  })

  it('says when values or entries are withheld', async () => {
    const { stdout } = await run(
      `${VERIFY} ${saved({ ...disclosure, values: disclosure.values.filter(({ pointer }) => pointer !== '/before') })}`,
      8,
    )
    assert.match(stdout, /NOT ALL ITS VALUES ARE DISCLOSED.*encrypted → /s)
    await run(`prove --complete ${READER} --list-only --out bare --disclosure bare.json`)
    assert.match(
      (await run('verify bare --data-subject P-4711 --disclosed bare.json', 8)).stdout,
      /\(not shown\)/,
    )
  })

  it('is never proved or verified as empty', async () => {
    const unknown = await run(`prove --complete ${READER.replace('P-', 'X-')} --out none`, 1)
    assert.match(unknown.stderr, /misspelled or erased/)
    await run(`prove --complete ${READER} --type other --out none --disclosure none.json`, 1)
    assert.ok(!existsSync(path('none')) && !existsSync(path('none.json')))
    const salt = '1'.repeat(64)
    await run(`prove --complete --subject ${pseudonymOf(salt, 'P-4711')} --out invented`)
    await run(`verify invented --data-subject P-4711 --disclosed ${saved({ salts: [salt], values: [] })}`, 6)
  })

  it('explains options that do not go together', async () => {
    const cases = [
      ['query --data-subject 7', /--reader-key together/],
      [`prove ${READER} --out a`, /needs --complete/],
      ['prove 1 --out a --disclosure b', /needs --data-subject/],
      [`prove --complete ${READER} --out a --disclosure a/b`, /outside the proof/],
      [`prove --complete ${READER} --out a --disclosure ${path('list.json')}`, /already exists/],
      ['verify a --data-subject 7', /also give --disclosed/],
      [`verify a --disclosed ${path('list.json')}`, /with --data-subject/],
    ] as const
    for (const [line, message] of cases) assert.match((await refusal(line.split(' '))).message, message)
  })

  it('needs a current reader, and warns of values for earlier ones', async () => {
    const query = `query ${READER.replace('privacy', 'later')}`
    assert.match((await run(query, 1)).stderr, /not the key of a current reader/)
    await asAdmin('privacy vault set --reader privacy=privacy.jwk --reader later=later.jwk --holder alpha')
    assert.match((await run(query)).stderr, /6 values could not be decrypted/)
  })

  it("is not found after the erasure, while the person's own copy still verifies", async () => {
    await asAdmin('privacy erase --data-subject P-4711 --reason Request')
    for (const line of [`query ${READER}`, `prove --complete ${READER} --out erased`])
      assert.match((await run(line, 1)).stderr, /misspelled or erased/)
    assert.match((await run(`${VERIFY} list.json`)).stdout, LIST)
  })
})
