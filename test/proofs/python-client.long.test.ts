/** The Python package and the examples of its guide, against a real node. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { encodeMember } from '../../src/ledger/member.ts'
import { QAT, qat, scratch } from '../cli/run-qat.ts'
import { CI, signerOf } from '../ledger/fixture.ts'
import type { TestCluster } from '../support/cluster.ts'
import { startSingleNode } from '../support/single-node.ts'
import { PYTHON_PACKAGE, python, runPython } from './python.ts'

describe('the Python package with a node', function () {
  this.timeout(240_000)
  const { path } = scratch()
  let cluster: TestCluster
  let env: Record<string, string>

  async function command(...args: string[]) {
    const ended = await qat([...args, '--policy', 'policy', '--json'], { env, cwd: path() })
    assert.equal(ended.code, 0, ended.stdout + ended.stderr)
    return ended.json()
  }

  before(async function () {
    if (!python) this.skip()
    cluster = await startSingleNode()
    env = { QAT_RPC: cluster.url('alpha'), QAT_TOKEN: cluster.token }
    writeFileSync(
      path('robot.json'),
      encodeMember({ ...CI, name: 'robot', key: signerOf('ML-DSA-65', 70).publicKey }),
    )
    writeFileSync(path('policy'), cluster.policy)
    await command('ledger', 'member', 'add', 'robot.json', '--admin-key', join(cluster.dir, 'admin.key'))
    await qat(['privacy', 'vault', 'keygen', '--out', path('reader.key'), '--public', path('reader.jwk')])
    const vault = ['--reader', 'privacy=reader.jwk', '--holder', 'alpha', '--yes']
    await command('privacy', 'vault', 'set', ...vault, '--admin-key', join(cluster.dir, 'admin.key'))
    // Every proof from here on needs a policy update.
    writeFileSync(path('policy'), cluster.policy)
  })
  after(() => cluster?.close())

  it('runs the examples of the guide, whose proof "qat verify" accepts', async () => {
    const guide = readFileSync(new URL('../../docs/guides/python.md', import.meta.url), 'utf8')
    const examples = Array.from(guide.matchAll(/^```python\n(.*?)^```/gms), ([, code]) => code)
    writeFileSync(path('rules.json'), /^```json\n(.*?)^```/ms.exec(guide)![1]!)
    const output = await runPython(['-c', examples.join('')], path(), env)
    assert.match(output, /^web@1\.2\nperson:[0-9a-f]{32}\n\d+ com\.example\.deployed\n$/)
    assert.equal((await command('verify', 'proof'))[0]!.ok, true)
  })

  it('logs, queries and proves', () => runPython([`${PYTHON_PACKAGE}tests/proofs/with_node.py`], path(), env))

  it('encrypts before it writes or sends, and fails closed', () =>
    runPython([`${PYTHON_PACKAGE}tests/proofs/sealing_with_node.py`], path(), {
      ...env,
      QAT_POLICIES: path('pinned'),
      QAT_COMMAND: JSON.stringify([process.execPath, QAT]),
      ADMIN_KEY_FILE: join(cluster.dir, 'admin.key'),
    }))

  it('accepts an address that ends in /rpc, as the command does', async () => {
    const log = 'import qat_audit as qat; print(qat.log("sample", "store").index)'
    assert.match(await runPython(['-c', log], path(), { ...env, QAT_RPC: `${env.QAT_RPC}/rpc` }), /^\d+\n$/)
  })

  it('verifies what "qat prove" writes', async () => {
    const log = 'import qat_audit as qat; print(qat.log("sample", "shop").index)'
    const index = Number(await runPython(['-c', log], path(), env))
    writeFileSync(path('saved-checkpoint'), String((await cluster.call('alpha', 'checkpoint.get')).note))
    await command('prove', '--complete', '--subject', 'shop', '--from', '2020-01', '--out', 'complete.html')
    await command('prove', `${index}`, '--at', 'saved-checkpoint', '--out', 'anchored.zip')
    const program = `import qat_audit as qat
print(qat.verify("complete.html", policy="policy").completeness.listed)
print(qat.verify("anchored.zip", checkpoint="saved-checkpoint").entries[0].index)`
    assert.equal(await runPython(['-c', program], path()), `[${index}]\n${index}\n`)
  })
})
