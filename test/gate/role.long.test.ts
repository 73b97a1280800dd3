/** The role `gate` on a node with closed reads. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { appendFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { GATE_TYPES } from '../../node/capture/gate-types.ts'
import { potentialOf } from '../../node/sources/declared-types.ts'
import { qat } from '../cli/run-qat.ts'
import type { TestCluster } from '../support/cluster.ts'
import { type JobIssuer, startJobIssuer } from '../support/job-issuer.ts'
import { startSingleNode } from '../support/single-node.ts'

const RULES = `workloads:
  - name: service
    subjects: ['web@*']
    needs: [{ phase: test, evidence: successful test, reporters: [ci] }]
`

describe('the role gate', function () {
  this.timeout(180_000)
  let cluster: TestCluster
  let issuer: JobIssuer
  let ci: string
  let release: string
  const run = (token: string | undefined, line: string, env: Record<string, string> = {}) =>
    qat(line.split(' '), {
      env: { QAT_RPC: cluster.url('alpha'), ...(token && { QAT_TOKEN: token }), ...env },
    })
  const addToken = async (line: string) => (await run(cluster.token, `auth token add ${line}`)).stdout.trim()
  const gate = (subject: string) =>
    `gate --subject ${subject} --rules ${join(cluster.dir, 'gate.yaml')} --ledger-policy ${join(cluster.dir, 'policy')}`

  before(async () => {
    issuer = await startJobIssuer()
    const rules = [{ claims: { environment: 'production' }, role: 'gate', sources: ['*'] }]
    const jobs = JSON.stringify({ issuers: [{ issuer: issuer.issuer, rules }] })
    cluster = await startSingleNode((dir) => appendFile(join(dir, 'qat.yaml'), `\njobs: ${jobs}\n`), false)
    await writeFile(join(cluster.dir, 'gate.yaml'), RULES)
    await writeFile(join(cluster.dir, 'policy'), cluster.policy)
    ci = await addToken('ci --role submitter --sources https://ci.example/*')
    release = await addToken('release --role gate')
    const test = 'log --require --source https://ci.example/web --type test.passed --subject web@1'
    assert.equal((await run(ci, test)).code, 0)
  })
  after(async () => {
    await cluster?.close()
    await issuer?.close()
  })

  it('passes and refuses releases', async () => {
    const passed = await run(release, gate('web@1'))
    assert.equal(passed.code, 0, passed.stdout + passed.stderr)
    assert.equal((await run(release, gate('web@2'))).code, 1)
  })

  it('records no evidence but its own decisions', async () => {
    for (const type of ['test.passed', 'approval', 'gate.test.passed']) {
      const { code, stderr } = await run(release, `log --require --type ${type} --subject web@2`)
      assert.notEqual(code, 0)
      assert.match(stderr, /release may not log type/)
    }
    const kinds = GATE_TYPES.flatMap((type) => potentialOf({ source: 'https://ci.example/web', type }).kinds)
    // A decision also says whether the gate has verified the signature of a provenance statement.
    assert.deepEqual(
      [...new Set(kinds)],
      ['passed gate', 'verified provenance statement', 'emergency release', 'snapshot'],
    )
    const widened = await run(cluster.token, 'auth token add wide --role gate --types test.*')
    assert.match(widened.stderr, /The role gate takes no "types"/)
  })

  it('is the only role that a refused gate advises', async () => {
    for (const token of [ci, await addToken('audit --role auditor'), 'qat_unknown']) {
      const { code, stderr } = await run(token, gate('web@1'))
      assert.ok(code !== 0 && code !== 1, stderr)
      assert.deepEqual(stderr.match(/--role \w+/g), ['--role gate'], stderr)
    }
  })

  it('is given to a CI job by its rule', async () => {
    const value = await issuer.sign({ aud: cluster.ledger, environment: 'production' })
    const actions = createServer((_request, response) => response.end(JSON.stringify({ value })))
    await once(actions.listen(0, '127.0.0.1'), 'listening')
    try {
      const { code, stderr } = await run(undefined, `${gate('web@1')} --oidc`, {
        ACTIONS_ID_TOKEN_REQUEST_URL: `http://127.0.0.1:${(actions.address() as AddressInfo).port}/?v=1`,
        ACTIONS_ID_TOKEN_REQUEST_TOKEN: 'secret',
      })
      assert.equal(code, 0, stderr)
    } finally {
      actions.close()
    }
    assert.match(
      (await run(value, 'log --require --type test.passed --subject web@2')).stderr,
      /may not log type/,
    )
  })
})
