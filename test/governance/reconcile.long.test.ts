/** `qat gate reconcile` with a real Gitea whose webhook is off for a while, closed reads and the role `gate`. */
import assert from 'node:assert/strict'
import { readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import type { Reconciled } from '../../node/features/gate/reconcile/reconcile.ts'
import { changeSettings } from '../../scripts/support/settings.ts'
import { qat, type RunOptions, scratch, untilPrinted } from '../cli/run-qat.ts'
import { GiteaServer, PASSWORD } from '../gate/forges/gitea-server.ts'
import { event, startCluster, type TestCluster, until } from '../support/cluster.ts'
import { findProgram } from '../support/find-program.ts'
import { freePorts } from '../support/free-ports.ts'
import { git } from '../support/git.ts'
import { PLAIN_SECRET } from '../support/webhook-sender.ts'

describe('qat gate reconcile', function () {
  this.timeout(300_000)
  const { path } = scratch()
  const server = new GiteaServer()
  let cluster: TestCluster
  let token: string
  let remote: string
  let files = 0
  let hidden: string[]

  const api = (route: string, body?: object) => server.api('ada', route.replace(' ', ' repos/ada/web/'), body)
  const inClone = (...args: string[]) => git(path('web'), ...args)
  const count = async (query: object) =>
    (await cluster.call<{ entries: [] }>('alpha', 'entry.query', { ...query, limit: 100 })).entries.length
  const heard = (tip: string) =>
    until(
      async () => (await count({ type: 'io.gitea.push', text: [`"after":"${tip}"`, 'refs/heads/main'] })) > 0,
    )
  const run = (args: string[], options: RunOptions = {}) =>
    qat(['gate', 'reconcile', '--rpc', cluster.url('alpha'), '--ledger-policy', path('policy'), ...args], {
      ...{ cwd: path('web'), env: { QAT_TOKEN: token } },
      ...options,
    })

  async function reconcile(code: number, ...args: string[]): Promise<Reconciled> {
    const ended = await run(['--json', '--grace', '0', ...args])
    assert.equal(ended.code, code, ended.stdout + ended.stderr)
    return ended.json()[0] as unknown as Reconciled
  }

  async function commit(commits = 1): Promise<string> {
    for (let i = 0; i < commits; i++) {
      await writeFile(path('web', `${++files}.txt`), 'text')
      await inClone('add', '.')
      await inClone('commit', '-m', `Add file ${files}`)
    }
    return inClone('rev-parse', 'HEAD')
  }

  async function push(commits = 1, branch = 'main'): Promise<string> {
    const tip = await commit(commits)
    await inClone('push', '--force', 'origin', `HEAD:refs/heads/${branch}`)
    return tip
  }

  async function merge(style: string): Promise<string> {
    const head = `topic-${files}`
    await push(2, head)
    const { number } = await api('POST pulls', { head, base: 'main', title: head })
    await until(async () => (await api(`GET pulls/${number}`)).mergeable)
    await api(`POST pulls/${number}/merge`, { Do: style })
    await inClone('fetch')
    await inClone('reset', '--hard', 'origin/main')
    return inClone('rev-parse', 'HEAD')
  }

  /** Gitea queues pushes. A second webhook, to this test, shows when it has handled one. */
  async function withoutWebhook(act: () => Promise<string[]>): Promise<string[]> {
    await api('PATCH hooks/1', { active: false, events: ['push', 'pull_request'] })
    const tips = await act()
    await until(() => tips.every((tip) => pushes.has(tip)))
    await api('PATCH hooks/1', { active: true, events: ['push', 'pull_request'] })
    return tips
  }

  /** Gitea's signed deliveries of pushes to main, by their new tip. */
  const pushes = new Map<string, { body: string; headers: Record<string, string> }>()
  const receiver = createServer(async (request, response) => {
    const body = await text(request)
    const headers = Object.entries(request.headers).filter(([name]) => /^x-gitea-|^content-type/.test(name))
    const { ref, after } = JSON.parse(body)
    if (ref === 'refs/heads/main') pushes.set(after, { body, headers: Object.fromEntries(headers) as never })
    response.end()
  })

  async function redeliver(tip: string): Promise<void> {
    await fetch(`${cluster.url('alpha')}/webhooks/gitea`, { method: 'POST', ...pushes.get(tip) })
    await heard(tip)
  }

  before(async function () {
    const gitea = await findProgram('gitea')
    if (!gitea) return this.skip()
    await server.start(gitea.path)
    const [peerPort, rpcPort, port] = (await freePorts(3)) as [number, number, number]
    const host = '127.0.0.1'
    receiver.listen(port, host)
    cluster = await startCluster({
      nodes: [{ name: 'alpha', team: 'team-alpha', host, peerPort, rpcHost: host, rpcPort }],
      token: { name: 'admin', role: 'admin', sources: ['*'], types: ['*'] },
      ...{ start: false, openReads: false },
    })
    const hook = {
      name: 'gitea',
      connector: 'gitea',
      secrets: [{ file: 'hook.secret' }],
      source: `${server.url}/ada/*`,
    }
    await writeFile(join(cluster.folder('alpha'), 'hook.secret'), PLAIN_SECRET)
    await changeSettings(cluster.folder('alpha'), { webhooks: { hooks: [hook] } })
    await cluster.start('alpha')
    await cluster.settled()
    await writeFile(path('policy'), cluster.policy)
    const env = { QAT_TOKEN: cluster.token, QAT_RPC: cluster.url('alpha') }
    token = String(
      (await qat('auth token add nightly --role gate --json'.split(' '), { env })).json()[0]!.token,
    )

    await server.api('ada', 'POST user/repos', { name: 'web', auto_init: true, default_branch: 'main' })
    for (const url of [`${cluster.url('alpha')}/webhooks/gitea`, `http://${host}:${port}`]) {
      const config = { url, content_type: 'json', secret: PLAIN_SECRET }
      await api('POST hooks', { type: 'gitea', active: true, events: ['push', 'pull_request'], config })
    }
    remote = `${server.url.replace('//', `//ada:${PASSWORD}@`)}/ada/web.git`
    await git(path(), 'clone', remote, 'web')
  })

  after(async () => {
    await server.stop()
    receiver.close()
    await cluster?.close()
  })

  it('accepts long pushes, all kinds of merges and a force push, and ignores local commits', async () => {
    await heard(await push(8))
    for (const style of ['merge', 'squash', 'rebase']) await heard(await merge(style))
    await heard(await push())
    await inClone('reset', '--hard', 'HEAD^')
    await heard(await push(2))
    await commit()
    const { commits, unreported } = await reconcile(0)
    assert.deepEqual([commits, unreported], [15, []])
    await git(path(), 'clone', '--mirror', remote, 'mirror')
    assert.equal((await run([], { cwd: path('mirror') })).code, 0)
  })

  it('records once what was merged and pushed while the webhook was off, whatever a token claims', async () => {
    hidden = await withoutWebhook(async () => [await merge('merge'), await push()])
    await heard(await push())
    const { ref, before, after } = JSON.parse(pushes.get(hidden[1]!)!.body)
    const data = { ref, before, after, repository: { full_name: 'ada/web' } }
    const claimed = event({ type: 'io.gitea.push', source: `${server.url}/ada/web`, data })
    await cluster.call('alpha', 'event.submit', { event: claimed, wait: 'final' })
    const { code, stdout } = await run(['--grace', '0'])
    assert.equal(code, 1)
    assert.match(stdout, new RegExp(`${hidden[0]} .*new.*\n${hidden[1]} .*\n\n2 of 18 commits lack`))

    await until(async () => (await cluster.call('alpha', 'epoch.close', {})).closed === true)
    const { unreported } = await reconcile(1)
    assert.deepEqual(
      unreported.map((each) => [each.commit, each.new]),
      hidden.map((each) => [each, false]),
    )
    assert.equal(await count({ type: 'reconciliation.unreported' }), 2)
    assert.equal(await count({ text: [PASSWORD] }), 0)
    assert.equal((await reconcile(0, '--since', hidden[1]!)).commits, 1)
  })

  it('has the next report name these commits', async () => {
    const env = { QAT_TOKEN: token, QAT_RPC: cluster.url('alpha'), CHROMIUM: path('no-browser') }
    const args = [
      'report',
      '--framework',
      'soc2',
      '--from',
      '1d',
      '--policy',
      path('policy'),
      '--out',
      path('report'),
    ]
    const { code, stderr } = await qat(args, { env })
    assert.equal(code, 0, stderr)
    const report = await readFile(path('report', 'report.html'), 'utf8')
    for (const each of hidden) assert.ok(report.includes(each.slice(0, 12)), each)
  })

  it('resolves a commit after a redelivery, and is not misled by a replaced history', async () => {
    await redeliver(hidden[0]!)
    await inClone('replace', '--graft', 'HEAD', hidden[0]!)
    const { late, unreported } = await reconcile(1)
    assert.deepEqual([late, unreported.map((each) => each.commit)], [[hidden[0]], [hidden[1]]])
  })

  it('waits for a delivery that is under way', async () => {
    const [tip] = await withoutWebhook(async () => [await push()])
    const { code } = await run(['--since', hidden[1]!, '--grace', '60'], {
      during: (child) => void untilPrinted(child, /Waiting/).then(() => redeliver(tip!)),
    })
    assert.equal(code, 0)
    assert.equal(await count({ type: 'reconciliation.unreported' }), 2)
  })

  it('gives no result for a stale or shallow clone, or for unknown names', async () => {
    await git(path(), 'clone', '--depth', '1', remote, 'shallow')
    const finished = await count({ type: 'reconciliation.finished' })
    for (const [clone, args, message] of [
      ['mirror', ['--since', 'main'], /Run "git fetch"/],
      ['shallow', [], /--unshallow/],
      ['', [], /clone of the repository/],
      ['web', ['--branch', 'master'], /no refs\/remotes\/origin\/master/],
      ['web', ['--since', 'v9'], /no commit or tag "v9"/],
      ['web', ['--repository', 'web'], /one of: ada\/web/],
    ] as const) {
      const { code, stderr } = await run([...args], { cwd: path(clone) })
      assert.match(stderr, message)
      assert.ok(code! > 1, stderr)
    }
    assert.equal(await count({ type: 'reconciliation.finished' }), finished)
  })
})
