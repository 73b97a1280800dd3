/** All versions of a subject, and all deployments, on a real node that changes from protocol version 2 to 3. */
import assert from 'node:assert/strict'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { connect } from '../../node/client/index.ts'
import type { CompleteQuestion } from '../../node/client/reader-types.ts'
import { qat, scratch } from '../cli/run-qat.ts'
import { event, type TestCluster, until } from '../support/cluster.ts'
import { startLyingProxy } from '../support/lying-proxy.ts'
import { startSingleNode } from '../support/single-node.ts'

describe('questions for versions and kinds', function () {
  this.timeout(120_000)
  const { path } = scratch()
  let cluster: TestCluster
  /** The first time from which versions can be proved. */
  let from: string
  const at: Record<string, number> = {}

  async function record(type: string, subject: string): Promise<number> {
    const { events } = await cluster.call('alpha', 'event.submit', {
      events: [event({ type, subject })],
      wait: 'final',
    })
    const { index, recorded } = await cluster.call('alpha', 'entry.get', { id: events[0].id })
    await until(() => Date.now() > Date.parse(recorded))
    return index
  }
  async function ask(complete: CompleteQuestion, rpc = cluster.url('alpha')) {
    const ledger = await connect({ rpc, token: cluster.token, policy: cluster.policy })
    const verified = await ledger.verify(await ledger.prove({ complete }), { complete })
    return {
      list: verified.complete!.list.map(({ index }) => index),
      warnings: verified.warnings.map(({ message }) => message).join('\n'),
    }
  }
  async function run(...args: string[]) {
    const node = args[0] === 'verify' ? [] : ['--rpc', cluster.url('alpha'), '--token', cluster.token]
    const { code, stdout, stderr } = await qat([...args, ...node, '--policy', path('policy')])
    assert.equal(code, 0, stdout + stderr)
    return stdout + stderr
  }

  before(async () => {
    cluster = await startSingleNode(undefined, true, 2)
    await writeFile(path('policy'), cluster.policy)
    at.old = await record('deploy', 'web@1')
  })
  after(() => cluster?.close())

  it('proves kinds under version 2, but no versions', async () => {
    assert.deepEqual(await ask({ kind: 'deployment' }), { list: [at.old], warnings: '' })
    await assert.rejects(ask({ subject: 'web@*' }), /needs protocol version 3/)
    assert.match(await run('prove', '--complete', '--subject', 'web', '--out', path('old')), /"web@\*"/)
  })

  it('warns of the other events in a batch of version 2', async () => {
    const events = ['db', 'cache'].map((subject) => event({ type: 'restart', subject }))
    await cluster.call('alpha', 'event.submit', { events, wait: 'final' })
    assert.match(
      await run('prove', '--complete', '--subject', 'db', '--out', path('db')),
      /also discloses 1 other event/,
    )
  })

  it('names the first provable time after the change, and proves from then on', async () => {
    await run(
      'ledger',
      'member',
      'rules',
      '--admin-key',
      join(cluster.folder('alpha'), '../admin.key'),
      '--yes',
    )
    from = (await ask({ subject: 'web@*' }).catch((error) => error)).facts.earliest
    assert.deepEqual((await ask({ subject: 'web@*', from, to: from })).list, [])
    at.plain = await record('deploy', 'web@1')
    at.argo = await record('io.argoproj.deployment.succeeded', 'web@2@eu')
    at.build = await record('build', 'web@3')
    at.api = await record('com.gitlab.deployment', 'api@1')
    await record('com.github.deploy_key.created', 'web-2@1')
    assert.deepEqual(await ask({ subject: 'web@*', from }), {
      list: [at.plain, at.argo, at.build],
      warnings: '',
    })
  })

  it('spans the change for exact subjects and kinds', async () => {
    assert.deepEqual((await ask({ subject: 'web@1' })).list, [at.old, at.plain])
    assert.deepEqual(await ask({ kind: 'deployment', submitter: 'gateway-alpha' }), {
      list: [at.old, at.plain, at.argo, at.api],
      warnings: '',
    })
  })

  it('makes no short list if the node claims names for older epochs', async () => {
    const proxy = await startLyingProxy(cluster.url('alpha'))
    proxy.lies = { 'entry.complete': (page) => ({ ...page, namesFrom: new Date(0).toISOString() }) }
    try {
      await assert.rejects(ask({ subject: 'web@*' }, proxy.url), /does not reach back/)
    } finally {
      await proxy.close()
    }
  })

  it('combines both on the command line, and prints the command that verifies it', async () => {
    const asked = ['--kind', 'deployment', '--subject', 'web@*', '--from', from]
    const made = await run('prove', '--complete', ...asked, '--out', path('web.html'))
    assert.match(made, /qat verify .* --kind deployment --subject 'web@\*' --from/)
    const verified = await run('verify', path('web.html'), ...asked)
    assert.match(verified, /kind is "deployment" and whose subject matches "web@\*"\nTypes +deploy, /)
    assert.deepEqual(verified.match(/^\d+/gm)!.map(Number), [at.plain, at.argo])
  })

  it('tells the recipient of a near miss', async () => {
    const empty = await ask({ subject: 'web' })
    assert.deepEqual(empty.list, [])
    assert.match(empty.warnings, /versions of "web"/)
    const short = await ask({ type: 'deploy', subject: 'web@*', from })
    assert.deepEqual(short.list, [at.plain])
    assert.match(short.warnings, /"io.argoproj.deployment.succeeded".*kind "deployment"/)
    assert.equal((await ask({ type: 'test', subject: 'web' })).warnings, '')
    await record('Deploy', 'api')
    assert.match((await ask({ subject: 'api@*', from })).warnings, /"api" without a version/)
    assert.match((await ask({ kind: 'deployment' })).warnings, /"Deploy"/)
  })

  it('gets the same rows from an audit, and from the stored blocks', async () => {
    assert.match(await run('audit', '--json'), /"recomputed":[1-9]\d*,"notRecomputed":\[\]/)
    await cluster.stop('alpha')
    const fsck = await qat(['node', 'fsck', cluster.folder('alpha')])
    assert.equal(fsck.code, 0, fsck.stdout + fsck.stderr)
    await rm(join(cluster.folder('alpha'), 'epochs'), { recursive: true })
    await cluster.start('alpha')
    await cluster.settled()
    assert.deepEqual((await ask({ subject: 'web@1' })).list, [at.old, at.plain])
  })
})
