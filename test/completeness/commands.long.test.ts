/** A regulator's question, from `qat prove --complete` on a real node to `qat verify`, and the same in the library. */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { connect } from '../../node/client/index.ts'
import { unpackProofPage } from '../../src/light/handed-proof.ts'
import { decodeProofSet } from '../../src/light/proof-set.ts'
import { decodeEntryBundle, encodeEntryBundle } from '../../src/merkle/tiles.ts'
import { qat, refusal, scratch } from '../cli/run-qat.ts'
import { event, type TestCluster, until } from '../support/cluster.ts'
import { startLyingProxy } from '../support/lying-proxy.ts'
import { startSingleNode } from '../support/single-node.ts'

describe('proofs of completeness from a node', function () {
  this.timeout(120_000)
  const { path } = scratch()
  let cluster: TestCluster
  /** The indexes and recorded times of the deployments of `web`. */
  const web = []

  const record = async (type, ...subjects) => {
    const events = subjects.map((subject) => event({ type, subject }))
    const {
      events: [{ id }],
    } = await cluster.call('alpha', 'event.submit', { events, wait: 'final' })
    const { index, recorded } = await cluster.call('alpha', 'entry.get', { id })
    await until(() => Date.now() > Date.parse(recorded))
    return { index, recorded }
  }
  const prove = (out, args, rpc = cluster.url('alpha')) =>
    qat([
      'prove',
      '--complete',
      '--out',
      path(out),
      '--rpc',
      rpc,
      '--token',
      cluster.token,
      '--policy',
      path('policy'),
      ...args,
    ])
  const verify = (proof, ...args) => qat(['verify', path(proof), '--policy', path('policy'), ...args])
  const WEB = ['--type', 'deploy', '--subject', 'web']
  const period = (first, last) => ['--from', first.recorded, '--to', last.recorded]

  before(async () => {
    cluster = await startSingleNode()
    await writeFile(path('policy'), cluster.policy)
    for (let i = 0; i < 4; i++) {
      web.push(await record('deploy', 'web'))
      await record('salary', `employee-${i}`)
      await record('build', 'web')
    }
    await record('restart', 'api', 'db', 'api')
  })
  after(() => cluster?.close())

  it('lists the entries of a period, discloses no other, and verifies only for that question', async () => {
    const asked = [...WEB, ...period(web[1], web[2])]
    const made = await prove('web.html', asked)
    assert.equal(made.code, 0, made.stderr)
    const files = unpackProofPage(await readFile(path('web.html')))
    const payloads = [...decodeProofSet(files['proofs.json']).leaves.values()].map(({ envelope }) =>
      String(Buffer.from(envelope.payload)),
    )
    assert.deepEqual(
      payloads.filter((payload) => /employee|"build"/.test(payload)),
      [],
    )

    const { code, stdout } = await verify('web.html', ...asked)
    assert.equal(code, 0)
    assert.match(
      stdout,
      /^VERIFIED: NONE IS MISSING\n\nQuestion +all events whose type is "deploy" and whose subject is "web"\n/,
    )
    assert.deepEqual(stdout.match(/^\d+/gm).map(Number), [web[1].index, web[2].index])
    for (const other of [
      [...WEB, ...period(web[0], web[2])],
      [...WEB, ...period(web[1], web[3])],
      [...WEB, '--to', web[2].recorded],
      ['--subject', 'web', ...period(web[1], web[2])],
      [...asked, '--submitter', 'ci'],
    ]) {
      const { exit, message } = await refusal([
        'verify',
        path('web.html'),
        '--policy',
        path('policy'),
        ...other,
      ])
      assert.deepEqual([exit, message.split('.')[0]], [1, 'The proof answers another question'])
    }
  })

  it('covers an entry of a moment ago, and prints a command that verifies it', async () => {
    const newest = await record('deploy', 'web')
    const { stdout } = await prove('now.zip', WEB)
    const args = /qat verify \S+ (.*)$/m.exec(stdout)[1].split(' ')
    const verified = await qat(['verify', path('now.zip'), ...args, '--json'])
    assert.equal(verified.code, 0, verified.stdout)
    const lines = verified.stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line))
    assert.deepEqual(lines.pop().complete.list, [...web, newest])
    assert.deepEqual(
      lines.map(({ index }) => index),
      [...web, newest].map(({ index }) => index),
    )
  })

  it('proves an empty list, which is no longer complete without complete.json', async () => {
    assert.equal((await prove('none', ['--subject', 'shop'])).code, 0)
    assert.match((await verify('none', '--subject', 'shop')).stdout, /^Answer +none$/m)
    await rm(path('none', 'complete.json'))
    const { code, stderr } = await verify('none', '--subject', 'shop')
    assert.deepEqual([code, /not a proof of completeness/.test(stderr)], [1, true])
  })

  it('shows only the matching events of a group, and exits with 8 if the entries are left out', async () => {
    const { complete } = JSON.parse((await prove('api', ['--subject', 'api', '--json'])).stdout)
    assert.deepEqual([complete.events, complete.otherEvents], [2, 0])
    assert.doesNotMatch((await prove('list', ['--subject', 'api', '--list-only'])).stderr, /discloses/)
    const { code, stdout } = await verify('list', '--subject', 'api')
    assert.deepEqual(
      [code, /^Answer +2 entries, of which the proof does not show 2$/m.test(stdout)],
      [8, true],
    )
  })

  it('stays complete when it is renewed and tied to a saved checkpoint', async () => {
    const { note } = await cluster.call('alpha', 'checkpoint.get')
    await writeFile(path('saved'), note)
    await record('build', 'api')
    const node = ['--rpc', cluster.url('alpha'), '--token', cluster.token]
    assert.equal(
      (
        await qat([
          'prove',
          '--renew',
          path('web.html'),
          '--at',
          path('saved'),
          '--out',
          path('new'),
          ...node,
        ])
      ).code,
      0,
    )
    const { code, stdout } = await qat([
      'verify',
      path('new'),
      '--checkpoint',
      path('saved'),
      ...WEB,
      ...period(web[1], web[2]),
    ])
    assert.deepEqual([code, stdout.split('\n')[0]], [0, 'VERIFIED: NONE IS MISSING'])
  })

  it('writes nothing if the node leaves out a row or an epoch, or names an earlier epoch leaf', async () => {
    const proxy = await startLyingProxy(cluster.url('alpha'))
    const { leaf } = await cluster.call('alpha', 'entry.complete', {
      questions: [{ subject: 'web' }],
      from: web[0].recorded,
      to: web[1].recorded,
    })
    const withoutRows = (epoch) => ({ ...epoch, rows: epoch.rows.filter(({ postings }) => !postings) })
    try {
      for (const lie of [
        (page) => ({ ...page, epochs: page.epochs.map(withoutRows) }),
        (page) => ({ ...page, epochs: page.epochs.slice(1) }),
        (page) => ({ ...page, leaf }),
      ]) {
        proxy.lies = { 'entry.complete': lie }
        const { code, stderr } = await prove('lie', WEB, proxy.url)
        assert.deepEqual([code, existsSync(path('lie'))], [1, false], stderr)
      }
    } finally {
      await proxy.close()
    }
  })

  it('refuses questions that it cannot answer', async () => {
    for (const [args, expected] of [
      [['--complete'], /needs a source, a type, a subject or a submitter/],
      [['--complete', '--subject', 'web*'], /needs the exact subject/],
      [['--complete', '--subject', ''], /"subject" must be a text/],
      [['--complete', '--subject', 'web', '--from', '2999-01'], /has not begun yet/],
      [['--complete', '--subject', 'web', '--to', '2020-01'], /ends before the ledger began/],
      [['--complete', '--submitter', 'admin'], /"admin" is an admin, and decisions are not listed/],
      [['--complete', '--submitter', 'alpha'], /Its gateway is the submitter "gateway-alpha"/],
      [['--complete', '--submitter', 'gatway-alpha'], /No member of the ledger has ever had the name/],
      [['--complete', '--submitter', 'gateway-*'], /No member can have the name/],
      [['--complete', '--type', 'dev.quantum-audit-trail.member.*'], /Membership changes are records/],
      [['--complete', '--source', '/epochs'], /Epoch leaves are records/],
      [['--complete', '--subject', 'web', '--blocks', '1'], /^Give either/],
      [['--list-only', '--subject', 'web'], /needs --complete/],
    ]) {
      const { exit, message } = await refusal([
        'prove',
        '--out',
        path('no'),
        '--rpc',
        cluster.url('alpha'),
        '--token',
        cluster.token,
        ...args,
      ])
      assert.match(message, expected)
      assert.equal(exit, 2)
    }
  })

  it("shows the submitter's record with an empty list, and writes nothing if the node makes one up", async () => {
    const asked = ['--submitter', 'gateway-alpha', '--subject', 'shop']
    assert.equal((await prove('idle', asked)).code, 0)
    const { complete, warnings } = JSON.parse((await verify('idle', ...asked, '--json')).stdout)
    assert.deepEqual([complete.list, warnings], [[], []])
    const proxy = await startLyingProxy(cluster.url('alpha'))
    const renamed = (leaf) => {
      const envelope = JSON.parse(`${Buffer.from(leaf)}`)
      const payload = btoa(atob(envelope.payload).replace('"gateway-alpha"', '"gateway-aleph"'))
      return Buffer.from(JSON.stringify({ ...envelope, payload }))
    }
    proxy.lies = {
      'genesis.get': (result) => {
        const leaves = decodeEntryBundle(Buffer.from(result.genesis, 'base64')).map(renamed)
        return { ...result, genesis: Buffer.from(encodeEntryBundle(leaves)).toString('base64') }
      },
    }
    try {
      const { code, stderr } = await prove('made-up', ['--submitter', 'gateway-aleph'], proxy.url)
      assert.deepEqual([code, existsSync(path('made-up'))], [1, false], stderr)
    } finally {
      await proxy.close()
    }
  })

  it('writes nothing if a period that ends now would end long ago', async () => {
    const proxy = await startLyingProxy(cluster.url('alpha'))
    const reach = new Date(Date.now() - 86_400_000).toISOString()
    proxy.lies = { 'epoch.close': () => ({ active: true, closed: true, reach }) }
    try {
      const { code, stderr } = await prove('stale', WEB, proxy.url)
      assert.deepEqual([code, /would not reach until now/.test(stderr)], [6, true], stderr)
    } finally {
      await proxy.close()
    }
  })

  it('works in the client library', async () => {
    const ledger = await connect({ rpc: cluster.url('alpha'), token: cluster.token, policy: cluster.policy })
    const complete = { type: 'dep*', subject: 'web', from: web[2].recorded, to: new Date(web[3].recorded) }
    const proof = await ledger.prove({ complete })
    const verified = await ledger.verify(proof, { complete })
    assert.deepEqual(verified.complete.list, web.slice(2))
    assert.deepEqual(
      verified.entries.flatMap(({ events }) => events.map(({ type }) => type)),
      ['deploy', 'deploy'],
    )
    await assert.rejects(ledger.verify(proof, { complete: { ...complete, type: 'deploy' } }), {
      code: 'verification-failed',
    })
    assert.deepEqual([verified.warnings, verified.asOf.time], [[], proof.asOf.time])
    for (const other of [
      { submitter: 'admin' },
      { from: web[3].recorded, to: web[2].recorded },
      { to: 'soon' },
    ])
      await assert.rejects(ledger.prove({ complete: { ...complete, ...other } }), { code: 'usage' })
    const list = await ledger.prove({ complete, listOnly: true })
    await assert.rejects(ledger.verify(list, { complete }), { code: 'not-judged' })
    assert.equal((await ledger.verify(list, { complete, listOnly: true })).complete.notShown.length, 2)
  })
})
