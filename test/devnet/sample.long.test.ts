/** `qat devnet --sample`, and the fingerprint that it and `qat status` print. */
import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { createHash } from 'node:crypto'
import { mkdir, readFile } from 'node:fs/promises'
import { createClient } from '../../node/client/transport.ts'
import { openLayout } from '../../node/devnet/layout.ts'
import { type Ended, qat, scratch, untilPrinted } from '../cli/run-qat.ts'
import { freeDevnetPort } from '../support/free-ports.ts'
import { GuideShell, writeQat } from '../support/guide-shell.ts'

const READY = /Open the dashboard: .*\n/

describe('a devnet with sample data', function () {
  this.timeout(300_000)
  const { path } = scratch()
  let running: { child: ChildProcess; ended: Promise<Ended> } | undefined
  let printed: string
  let rpc: string
  let shell: GuideShell

  const stop = async () => {
    running?.child.kill('SIGINT')
    assert.equal((await running?.ended)?.code ?? 0, 0)
    running = undefined
  }
  const start = (until: RegExp, ...args: string[]) => {
    let child!: ChildProcess
    // The variables of a real pipeline must not get into the sample events.
    const env = { GITLAB_CI: 'true', CI_PROJECT_URL: 'https://real.example/project' }
    const during = (started: ChildProcess) => (child = started)
    const ended = qat(['devnet', '--sample', ...args], { cwd: path('my work'), env, during })
    running = { child, ended }
    return untilPrinted(child, until)
  }
  const entries = async (...filter: string[]) => {
    const { code, stderr, json } = await qat(['query', '--rpc', rpc, '--limit', '1000', '--json', ...filter])
    assert.equal(code, 0, stderr)
    return json()
  }
  const subjectsOf = async (type: string) =>
    (await entries('--type', type)).map(({ payload }) => payload.subject).toSorted()
  const grouped = (digits: string) => digits.match(/.{8}/g)!.join(' ')
  const sha256 = (bytes: string | Buffer) => createHash('sha256').update(bytes).digest('hex')

  before(async () => {
    await mkdir(path('my work'))
    await writeQat(path())
    const port = await freeDevnetPort(1)
    rpc = `http://127.0.0.1:${port}`
    shell = new GuideShell(path('my work'), path())
    await start(/The gate refuses/, '--nodes', '1', '--qkd', 'off', '--port', String(port))
    await stop()
    printed = await start(READY)
  })
  after(() => Promise.all([stop(), shell?.close()]))

  it('continues after an interruption, and records each release once', async () => {
    assert.doesNotMatch(printed, /1\/\d+ Two teams/)
    assert.deepEqual(await subjectsOf('gate.refused'), ['checkout@2.7.0'])
    assert.deepEqual(await subjectsOf('gate.passed'), ['checkout@2.7.1', 'search@0.9.0', 'web@1.4.2'])
    assert.deepEqual(await subjectsOf('deploy'), [
      'checkout@2.6.1',
      'checkout@2.7.1',
      'search@0.9.0',
      'web@1.4.2',
    ])
    assert.deepEqual(await subjectsOf('dev.quantum-audit-trail.delivery.unreadable'), [])
    assert.deepEqual(await entries('--source', 'https://real.example/*'), [])
    assert.deepEqual(await entries('--source', '*github.com*'), [])
    assert.equal((await subjectsOf('*.quantum.job.ended.v1')).length, 1)
    const [refusal] = await entries('--type', 'gate.refused')
    assert.match(JSON.stringify(refusal!.payload), /1 open critical finding/)
  })

  it('has one exception, and one image that has bypassed the gate', async () => {
    assert.deepEqual(await subjectsOf('exception.granted'), ['search@0.9.0'])
    const [snapshot] = await entries('--type', 'snapshot.taken')
    assert.deepEqual(
      snapshot!.payload.data.results.map(({ name, verdict }) => `${name.split('/').at(-1)} ${verdict}`),
      ['checkout passed', 'export refused', 'search excepted', 'web passed'],
    )
  })

  it('ends with commands that work as printed, and a report with evidence and exceptions', async () => {
    const commands = /same directory:\n(.*?)\n\n/s.exec(printed)![1]!.split('\n')
    assert.equal(commands.length, 6)
    let output = ''
    for (const command of commands) output += await shell.run(command)
    assert.match(output, /^VERIFIED/m)
    assert.match(output, /evidence +1 of 1 incident has a resolution/)
    assert.match(output, /evidence +.*Did a person acknowledge every alert/)
    assert.match(output, /exceptions +1 of 4 deployments lacks an approval/)
    assert.match(output, /evidence +intact: \d+ events verified/)
  })

  it('is not filled again', async () => {
    const sample = async () => (await entries('--source', '*sample.example*')).map(({ id }) => id)
    const before = await sample()
    assert.ok(before.length > 100)
    await stop()
    assert.doesNotMatch(await start(READY), /Recording/)
    assert.deepEqual(await sample(), before)
  })

  it('prints the fingerprint that the pages show, and status trusts it only if it is pinned', async () => {
    const offered = async () => sha256((await createClient(rpc, {}).call('policy.get', {})).policy)
    const first = await offered()
    assert.equal(sha256(await readFile(path('my work', '.devnet/policy'))), first)
    assert.ok(printed.includes(grouped(first)))
    await shell.run(`export QAT_RPC=${rpc}`)
    assert.ok((await shell.run('qat status')).includes(`${grouped(first)}\nNot verified.`))
    await shell.run(`qat policy pin sample .devnet/policy --fingerprint '${grouped(first)}'`)
    assert.match(
      await shell.run('qat status'),
      /It matches the trust policy that you have pinned as sample\./,
    )

    await shell.run(
      'qat ledger member remove payments-ci --admin-key .devnet/admin.key --policy .devnet/policy',
    )
    // Proofs are under the new policy from the first entry after the change.
    await shell.run('qat log --event Changed --key .devnet/submitter.key --require')
    const second = await offered()
    assert.notEqual(second, first)
    const changed = await shell.run('qat status')
    assert.ok(changed.includes(`${grouped(first)}\nIt matches`), changed)
    await shell.run(/qat policy update .*/.exec(changed)![0])
    const { fingerprint, fingerprintIsPinned } = JSON.parse(
      (await shell.run('qat status --json')).split('\n')[0]!,
    )
    assert.deepEqual([fingerprint, fingerprintIsPinned], [first, true])
    await shell.run('qat prove 0 --out bundle')
    assert.equal(sha256(await readFile(path('my work', 'bundle/policy'))), second)
  })

  it('prints the fingerprint of a new ledger in "qat init"', async () => {
    const init = (dir: string) => ['init', '--dir', path(dir), '--ledger', 'a.example/b', '--nodes', '1']
    const [text, json] = await Promise.all([qat(init('a')), qat([...init('b'), '--json'])])
    assert.ok(
      text.stdout.includes(`Fingerprint  ${grouped(sha256(await readFile(path('a/policy'))))}\n`),
      text.stdout,
    )
    assert.equal(json.json()[0]!.fingerprint, sha256(await readFile(path('b/policy'))))
  })

  it('adds nothing to a ledger that was created without sample data', async () => {
    await stop()
    const port = await freeDevnetPort(1)
    rpc = `http://127.0.0.1:${port}`
    await openLayout({ dir: path('plain'), nodes: 1, port })
    await start(/Ctrl-C/, '--dir', path('plain'))
    assert.deepEqual(await entries('--source', '*sample.example*'), [])
    const { ended } = running!
    await stop()
    assert.match((await ended).stderr, /was created without --sample, so it gets no sample data/)
  })
})
