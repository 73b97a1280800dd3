/** One token on several nodes, and its revocation. */
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { TOKEN_REVOKED } from '../../node/app/shared-tokens.ts'
import { createClient } from '../../node/client/transport.ts'
import { qat } from '../cli/run-qat.ts'
import { startCluster, type TestCluster, until } from '../support/cluster.ts'

describe('a shared token', function () {
  this.timeout(240_000)
  let cluster: TestCluster
  let names: readonly [string, string, string, string]
  before(async () => {
    cluster = await startCluster({
      openReads: false,
      token: { name: 'tester', role: 'admin', sources: ['*'], types: ['*'] },
    })
    names = cluster.names as typeof names
    await cluster.settled()
  })
  after(() => cluster?.close())

  const tokenCommand = (node: string, line: string) =>
    qat(['auth', 'token', ...line.split(' '), '--rpc', cluster.url(node), '--token', cluster.token], {
      cwd: cluster.dir,
    })
  const takes = async (node: string, token: string) =>
    (await createClient(cluster.url(node), { token }).call('access.get', {})).name !== undefined
  const share = async (name: string, to: readonly string[]) => {
    const token = (
      await tokenCommand(names[0], `add ${name} --role submitter --share ${name}.share`)
    ).stdout.trim()
    for (const node of to) assert.equal((await tokenCommand(node, `accept ${name}.share`)).code, 0)
    return token
  }

  it('is revoked on all nodes by its issuer, also on one that was down or accepts it too late', async () => {
    const [issuer, up, down, late] = names
    const token = await share('ci', [up, down])
    const file = await readFile(join(cluster.dir, 'ci.share'), 'utf8')
    assert.ok(!file.includes(token))
    assert.deepEqual(await Promise.all(names.map((node) => takes(node, token))), [true, true, true, false])
    await cluster.stop(down)
    assert.match((await tokenCommand(issuer, 'revoke ci')).stdout, /The other nodes revoke it/)
    assert.equal(await takes(issuer, token), false)
    await until(async () => !(await takes(up, token)))
    await cluster.start(down)
    await cluster.settled()
    const refused = await tokenCommand(late, 'accept ci.share')
    assert.deepEqual([refused.code, /has been revoked/.test(refused.stderr)], [1, true], refused.stderr)
    // Only the node can read the ledger, so its directory refuses the token once the node has seen it.
    const inDirectory = () =>
      qat(['auth', 'token', 'accept', 'ci.share', '--dir', cluster.folder(late)], { cwd: cluster.dir })
    assert.match((await inDirectory()).stdout, /if the ledger holds its revocation/)
    await until(async () => /has been revoked/.test((await inDirectory()).stderr))
    for (const node of [down, late]) await until(async () => !(await takes(node, token)))
    assert.equal((await tokenCommand(issuer, 'add ci --role submitter')).code, 0)
  })

  it('is revoked by another node only there, or with --everywhere, and never by a client', async () => {
    const [issuer, second, third, fourth] = names
    const [token, later] = [await share('web', [second, third]), await share('later', [fourth])]
    assert.match((await tokenCommand(second, 'revoke web')).stdout, /stays valid on the node that issued it/)
    const { sha256 } = JSON.parse(await readFile(join(cluster.dir, 'web.share'), 'utf8'))
    const forged = ['log', '--require', '--type', TOKEN_REVOKED, '--subject', sha256]
    await qat([...forged, '--rpc', cluster.url(issuer), '--token', cluster.token])
    // The issuer compares its tokens in their order, so it has seen the forged event when this one is gone.
    await tokenCommand(fourth, 'revoke later --everywhere')
    await until(async () => !(await takes(issuer, later)))
    assert.deepEqual(await Promise.all(names.map((node) => takes(node, token))), [true, false, true, false])
  })

  it("is never an admin's", async () => {
    assert.match(
      (await tokenCommand(names[0], 'add root --role admin --share root.share')).stderr,
      /cannot be shared/,
    )
  })
})
