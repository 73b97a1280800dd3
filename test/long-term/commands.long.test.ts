/** A node with time stamps, and the commands of an auditor who keeps proofs for years. */
import assert from 'node:assert/strict'
import { appendFile, copyFile, cp, readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ownEvent } from '../../node/api/own-event.ts'
import { startNode } from '../../node/app/start.ts'
import { connect, type Proof } from '../../node/client/index.ts'
import { createClient } from '../../node/client/transport.ts'
import { FEATURES } from '../../node/features/list.ts'
import { timestamps } from '../../node/features/timestamps/feature.ts'
import { Stamping } from '../../node/features/timestamps/stamping.ts'
import { feature } from '../../node/plugin/feature.ts'
import { ANCHORS_MAX, decodeAnchors, encodeAnchors, STAMP_EVENTS } from '../../src/light/anchors.ts'
import { qat, run, scratch, untilPrinted } from '../cli/run-qat.ts'
import { envelopeJson, event, signedEvent, type TestCluster, until } from '../support/cluster.ts'
import { freePorts } from '../support/free-ports.ts'
import { runbookOf } from '../support/operator.ts'
import { earlierRelease } from '../support/releases.ts'
import { startSingleNode } from '../support/single-node.ts'
import { Authority, openssl } from './authority.ts'

describe('long-term proofs from a node', function () {
  this.timeout(180_000)
  const { path } = scratch()
  let tsa: Authority
  let server: Awaited<ReturnType<Authority['serve']>>
  let cluster: TestCluster
  let isDown = true
  let settings: string
  const ids: string[] = []
  let saved: string
  let question: string[]

  const command = async (code: number, ...args: string[]) => {
    const ended = await qat(args, { cwd: path() })
    assert.equal(ended.code, code, `${args.join(' ')}\n${ended.stdout}${ended.stderr}`)
    return ended
  }
  const prove = (code: number, ...args: string[]) =>
    command(code, 'prove', ...args, '--rpc', cluster.url('alpha'), '--policy', 'policy')
  const record = async () => {
    const entry = await signedEvent(cluster.submitter, { subject: 'release' })
    await cluster.call('alpha', 'entry.submit', { entry: envelopeJson(entry), wait: 'final' })
    ids.push(entry.id)
  }
  const tokens = async () => {
    const { entries } = await cluster.call('alpha', 'entry.query', {
      type: STAMP_EVENTS.token,
      source: '/alpha',
    })
    return entries.filter(({ status }) => status === 'final').length
  }
  const restart = async (...names: string[]) => {
    await cluster.stop('alpha')
    // The tokens lack the intermediate, so the node must record it.
    const authorities = names.map((name) => ({ url: `${server.url}/${name}`, roots: path('chain.pem') }))
    await writeFile(
      join(cluster.folder('alpha'), 'qat.yaml'),
      `${settings}\ntimestamps: ${JSON.stringify({ authorities })}\n`,
    )
    await cluster.start('alpha')
  }

  before(async function () {
    if (!openssl) this.skip()
    tsa = await Authority.create(path('tsa'))
    server = await tsa.serve(async (request) => (isDown ? 503 : tsa.reply(request, { chain: [] })))
    await copyFile(tsa.path('root.pem'), path('roots.pem'))
    await writeFile(path('chain.pem'), (await tsa.pem('root')) + (await tsa.pem('intermediate')))
    cluster = await startSingleNode()
    settings = await readFile(join(cluster.folder('alpha'), 'qat.yaml'), 'utf8')
    await writeFile(path('policy'), cluster.policy)
    await record()
    await prove(0, ids[0], '--out', 'old')
    await record()
    const [{ complete }] = (
      await prove(0, '--complete', '--subject', 'release', '--out', 'list', '--json')
    ).json()
    question = ['--subject', 'release', '--to', complete.to]
    await command(0, 'light', cluster.url('alpha'), '--once', '--policy', 'policy', '--checkpoints', 'kept')
    saved = join('kept', (await readdir(path('kept')))[0])
    await record()
    await restart('first')
    await until(async () => server.requests.length > 0)
    isDown = false
    await until(async () => (await tokens()) === 1, 60_000)
    await record()
  })
  after(async () => {
    await cluster?.close()
    server?.stop()
  })

  it('verifies by a checkpoint that the light client has kept, in every form of a proof', async () => {
    assert.match(saved, /^kept\/\d{4}-\d\d-\d\d-\d+\.checkpoint$/)
    await prove(0, ids[0], '--at', saved, '--out', 'at')
    const { stdout } = await command(0, 'verify', 'at', '--checkpoint', saved)
    assert.match(stdout, /^VERIFIED.*rests on SHA-256/s)
    assert.doesNotMatch(stdout, /Cosigned|Policy|Infinity/)
    for (const out of ['at.zip', 'at.html']) {
      await prove(0, '--subject', 'release', '--at', saved, '--out', out)
      const verdicts = (await command(0, 'verify', out, '--checkpoint', saved, '--json')).json()
      assert.deepEqual(
        verdicts.map(({ id, recordedBy, cosigners }) => [id, recordedBy, cosigners]),
        ids.slice(0, 2).map((id) => [id, null, []]),
      )
    }
    assert.doesNotMatch(
      (await command(0, 'verify', 'at.zip', '--checkpoint', saved)).stdout,
      /Cosigned|Infinity/,
    )
    await writeFile(
      path('utf16'),
      `\uFEFF${(await readFile(path(saved), 'utf8')).replaceAll('\n', '\r\n')}`,
      'utf16le',
    )
    await command(0, 'verify', 'at', '--checkpoint', 'utf16')
  })

  it('refuses what the checkpoint cannot confirm', async () => {
    assert.match(
      (await prove(1, ids[2], '--at', saved, '--out', 'later')).stderr,
      /recorded entry \d+ after the checkpoint/,
    )
    assert.match(
      (await command(6, 'verify', 'old', '--checkpoint', saved)).stderr,
      /qat prove --renew old --at/,
    )
    assert.match((await command(5, 'verify', 'old', '--checkpoint', 'policy')).stderr, /not a checkpoint/)
    const [origin, size] = (await readFile(path(saved), 'utf8')).split('\n')
    await writeFile(path('fork'), `${origin}\n${size}\n${Buffer.alloc(32).toString('base64')}\n`)
    assert.match((await prove(1, ids[0], '--at', 'fork', '--out', 'forked')).stderr, /same history/)
    await prove(0, ids[0], '--at', saved, '--out', 'sent')
    await command(1, 'verify', 'sent', '--checkpoint', 'fork')
    await copyFile(path(saved), path('sent/checkpoint'))
    assert.match(
      (await command(6, 'verify', 'sent', '--checkpoint', 'sent/checkpoint')).stderr,
      /directory of the proof/,
    )
    await appendFile(path('sent/anchors.json'), 'x')
    assert.match((await command(5, 'verify', 'sent', '--checkpoint', saved)).stderr, /anchors\.json in sent/)
  })

  it('records a token that OpenSSL verifies, after the authority was down', async () => {
    assert.ok(server.requests.every(({ type }) => type === 'application/timestamp-query'))
    await prove(0, ids[0], '--time-stamp', '--out', 'stamped')
    const [{ stamp }] = decodeAnchors(await readFile(path('stamped/anchors.json')))
    assert.deepEqual(
      stamp.chain.map((der) => Buffer.from(der)),
      [await tsa.der('intermediate')],
    )
    const token = [
      '-token_in',
      '-in',
      await tsa.write(stamp.token),
      '-untrusted',
      tsa.path('intermediate.pem'),
    ]
    await tsa.run(
      'ts',
      '-verify',
      '-data',
      await tsa.write(stamp.certificate),
      ...token,
      '-CAfile',
      path('roots.pem'),
    )
    const verify = (code: number, ...args: string[]) =>
      command(code, 'verify', 'stamped', '--policy', 'policy', ...args)
    assert.match((await verify(0)).stdout, /Time stamp +not verified/)
    assert.match(
      (await verify(0, '--tsa-roots', 'roots.pem')).stdout,
      /existed before \S+, by an outside authority: CN=Sample tsa/,
    )
    assert.match(
      (await verify(0, '--tsa-roots', 'roots.pem', '--compromised', 'alpha@2098-01-01')).stdout,
      /Still valid +the time stamp shows/,
    )
    await verify(6, '--compromised', 'alpha@2098-01-01')
    await verify(
      6,
      '--tsa-roots',
      'roots.pem',
      '--compromised',
      'alpha@2020-01-01',
      '--compromised',
      'alpha@2098-01-01',
    )
    await verify(2, '--compromised', 'alpha')
    await verify(5, '--tsa-roots', 'policy')
    await command(6, 'verify', 'old', '--policy', 'policy', '--tsa-roots', 'roots.pem')
  })

  it("has no stamp for a later entry, and takes none from a client's event", async () => {
    const data = { authority: 'x', size: 1_000, token: 'AA==', chain: [] }
    await cluster.call('alpha', 'event.submit', {
      event: event({ type: STAMP_EVENTS.token, data }),
      wait: 'final',
    })
    assert.match(
      (await prove(1, ids[3], '--time-stamp', '--out', 'none')).stderr,
      /No time stamp covers entry/,
    )
  })

  it('renews a proof, keeps its anchors, and rejects a changed one', async () => {
    await prove(0, '--renew', 'old', '--at', saved, '--time-stamp', '--out', 'renewed.zip')
    await record()
    await prove(0, '--renew', 'renewed.zip', '--out', 'again.html')
    const verdicts = (
      await command(0, 'verify', 'old', 'renewed.zip', 'again.html', '--policy', 'policy', '--json')
    ).json()
    assert.deepEqual(
      verdicts.map(({ id }) => id),
      [ids[0], ids[0], ids[0]],
    )
    assert.ok(verdicts[0].size < verdicts[1].size && verdicts[1].size < verdicts[2].size)
    const [{ timeStamp }] = (
      await command(0, 'verify', 'again.html', '--checkpoint', saved, '--tsa-roots', 'roots.pem', '--json')
    ).json()
    assert.equal(timeStamp.authority, 'CN=Sample tsa')
    await cp(path('old'), path('changed'), { recursive: true })
    await writeFile(path('changed/entry.dsse.json'), (await signedEvent(cluster.submitter)).bytes)
    assert.match((await prove(1, '--renew', 'changed', '--out', 'laundered')).stderr, /does not have leaf/)
  })

  it('keeps the oldest anchors of a proof that has the most', async () => {
    await prove(0, ids[0], '--at', saved, '--time-stamp', '--out', 'crowded')
    const [at, stamped] = decodeAnchors(await readFile(path('crowded/anchors.json')))
    const others = Array.from({ length: ANCHORS_MAX - 1 }, (_, i) => ({
      ...stamped,
      stamp: { ...stamped.stamp, token: Uint8Array.of(i) },
    }))
    await writeFile(path('crowded/anchors.json'), encodeAnchors([...others, at]))
    await prove(0, '--renew', 'crowded', '--time-stamp', '--out', 'crowded.zip')
    await command(0, 'verify', 'crowded.zip', '--checkpoint', saved)
  })

  it('does the same for a proof of completeness', async () => {
    await prove(0, '--complete', ...question, '--at', saved, '--time-stamp', '--out', 'list.html')
    await prove(0, '--renew', 'list', '--at', saved, '--time-stamp', '--out', 'list.zip')
    const stolen = ['--policy', 'policy', '--tsa-roots', 'roots.pem', '--compromised', 'alpha@2098-01-01']
    for (const [proof, ...trust] of [
      ['list.html', '--checkpoint', saved],
      ['list.zip', ...stolen],
    ]) {
      const { stdout } = await command(0, 'verify', proof, ...question, ...trust)
      assert.match(stdout, /^VERIFIED: NONE IS MISSING/)
    }
    const answer = (await command(0, 'verify', 'list.zip', ...question, ...stolen, '--json')).json().at(-1)
    assert.deepEqual([answer.complete.list.length, answer.stands.ledger], [2, 'time-stamp'])
    const { stderr } = await prove(
      1,
      '--complete',
      '--subject',
      'release',
      '--at',
      saved,
      '--out',
      'until-now',
    )
    assert.match(stderr, /earlier --to/)
  })

  it('does the same in the client library', async () => {
    const ledger = await connect({ rpc: cluster.url('alpha'), policy: cluster.policy })
    const [checkpoint, tsaRoots] = [await readFile(path(saved), 'utf8'), await tsa.pem('root')]
    const old = await ledger.prove(ids.slice(0, 2))
    const renewed = await ledger.prove({ renew: old }, { at: checkpoint, timeStamp: true })
    const { entries } = await ledger.verify(renewed, { checkpoint, tsaRoots })
    assert.deepEqual(
      entries.map(({ id, proven }) => [id, proven.timeStamp.trustedBy]),
      ids.slice(0, 2).map((id) => [id, 'CN=Sample root']),
    )
  })

  it('the standalone verifier checks time stamps, and release 787bff6b ignores them', async function () {
    const forms = ['full', 'full.zip', 'full.html']
    for (const out of forms) await prove(0, ids[0], '--at', saved, '--time-stamp', '--out', out)
    const args = ['verify', ...forms, '--policy', 'policy', '--json']
    const standalone = new URL('../../dist/qat-verify.mjs', import.meta.url).pathname
    const stamped = await run([standalone, ...args, '--tsa-roots', 'roots.pem'], { cwd: path() })
    assert.deepEqual(
      stamped.json().map(({ timeStamp }) => timeStamp?.coversQuorum),
      [true, true, true],
      stamped.stdout,
    )
    const release = await earlierRelease('787bff6b', path('release'))
    if (!release) this.skip()
    const ended = await run([release, ...args], { cwd: path() })
    assert.deepEqual(
      ended.json().map(({ ok }) => ok),
      [true, true, true],
      ended.stdout + ended.stderr,
    )
  })

  it('asks an authority once a day, also across restarts', async () => {
    const earlier = server.requests.length
    await restart('first', 'second')
    await until(async () => (await tokens()) === 2, 60_000)
    assert.deepEqual(
      server.requests.slice(earlier).map((request) => request.path),
      ['/second'],
    )
    await prove(0, ids[0], '--time-stamp', '--out', 'two')
    const [first, second] = decodeAnchors(await readFile(path('two/anchors.json')))
    assert.ok(second.size > first.size)
  })

  it('raises an alert while an authority keeps failing', async () => {
    isDown = true
    await restart('first', 'third')
    await cluster.call('alpha', 'alerts.setRules', { rules: { 'time-stamp-late': { threshold: 1 } } })
    const open = async () => {
      const args = ['--rpc', cluster.url('alpha'), '--token', cluster.token, '--json']
      return (await command(0, 'alerts', ...args)).json().filter(({ rule }) => rule === 'time-stamp-late')
    }
    await until(async () => (await open()).length > 0, 60_000)
    assert.deepEqual(
      (await open()).map(({ subject }) => subject),
      [`alpha ${server.url}/third`],
    )
    assert.match(await runbookOf('time-stamp-late'), /node's log says why/)
    isDown = false
    const metrics = async () => {
      const headers = { authorization: `Bearer ${cluster.token}` }
      return (await fetch(`${cluster.url('alpha')}/metrics`, { headers })).text()
    }
    await until(async () => /^qat_tsa_overdue_seconds\{.*third.*\} 0$/m.test(await metrics()), 120_000)
  })

  it('an observer refuses the setting', async () => {
    const [port] = await freePorts(1)
    const genesisId = cluster.running('alpha').status().genesis
    const args = ['start', '--dir', path('obs'), '--rpc-port', String(port), '--genesis-id', genesisId]
    const start = () =>
      qat([...args, '--observer', cluster.url('alpha'), '--token', cluster.token], {
        during: (child) =>
          void untilPrinted(child, /Ctrl-C/).then(
            () => child.kill('SIGTERM'),
            () => {},
          ),
      })
    await start()
    const authorities = [{ url: `${server.url}/observer`, roots: path('chain.pem') }]
    await appendFile(path('obs/qat.yaml'), `\ntimestamps: ${JSON.stringify({ authorities })}\n`)
    const { code, stderr } = await start()
    assert.notEqual(code, 0)
    assert.match(stderr, /An observer cannot get time stamps/)
  })

  it('leaves out the corrupt token of a faulty node', async () => {
    await cluster.stop('alpha')
    await writeFile(join(cluster.folder('alpha'), 'qat.yaml'), settings)
    const stamp = async () => ({ token: await tsa.token('other data'), chain: [], timeMs: Date.now() })
    const faulty = feature({
      name: 'faulty',
      async open(kernel) {
        const stamping = new Stamping(kernel, [{ name: 'faulty', stamp }], 86_400_000)
        return { start: (signal) => void stamping.run(signal) }
      },
    })
    const node = await startNode(cluster.folder('alpha'), {
      features: [...FEATURES, faulty],
      logLevel: 'error',
    })
    try {
      await until(async () => {
        const { entries } = await createClient(node.rpcUrl, { token: cluster.token }).call('entry.query', {
          type: STAMP_EVENTS.token,
        })
        return entries.some(
          (view) => view.status === 'final' && ownEvent(view)?.event.data.authority === 'faulty',
        )
      })
      await command(
        0,
        'prove',
        ids[0],
        '--time-stamp',
        '--out',
        'sound',
        '--rpc',
        node.rpcUrl,
        '--token',
        cluster.token,
      )
      await command(0, 'verify', 'sound', '--policy', 'policy', '--tsa-roots', 'roots.pem')
    } finally {
      await node.stop()
      await cluster.start('alpha')
    }
  })

  it('records a certificate that exceeds one entry in parts', async () => {
    const line = (i: number) => `\u2014 witness-${i}.example ${Buffer.alloc(2_432, i).toString('base64')}\n`
    const padding = Array.from({ length: 25 }, (_, i) => line(i)).join('')
    const large = feature({
      name: 'large',
      async open(kernel) {
        const checkpoint = async () => {
          const view = await kernel.reader.checkpoint()
          return { ...view, note: view.note + padding }
        }
        const reader = {
          checkpoint,
          barrier: (ms) => kernel.reader.barrier(ms),
          query: (...args) => kernel.reader.query(...args),
        }
        const config = { authorities: [{ url: `${server.url}/large`, roots: path('chain.pem') }] }
        return timestamps.open({ ...kernel, reader }, config, undefined)
      },
    })
    await record()
    await cluster.stop('alpha')
    await writeFile(join(cluster.folder('alpha'), 'qat.yaml'), settings)
    const features = [...FEATURES.filter((each) => each !== timestamps), large]
    const node = await startNode(cluster.folder('alpha'), { features, logLevel: 'error' })
    try {
      const ledger = await connect({ rpc: node.rpcUrl, token: cluster.token, policy: cluster.policy })
      let proof: Proof | undefined
      await until(async () => {
        proof = await ledger.prove(ids.at(-1), { timeStamp: true }).catch(() => undefined)
        return proof !== undefined
      })
      assert.ok(decodeAnchors(proof.files['anchors.json'])[0].stamp.certificate.endsWith(padding))
      const { entries } = await ledger.verify(proof, { tsaRoots: await tsa.pem('root') })
      assert.equal(entries[0].proven.timeStamp.coversQuorum, true)
    } finally {
      await node.stop()
    }
  })

  it('a node without the setting loads no ASN.1 library', async () => {
    await cluster.stop('alpha').catch(() => {})
    await writeFile(join(cluster.folder('alpha'), 'qat.yaml'), settings)
    const program = `
      import { createRequire } from 'node:module'
      const { startNode } = await import(${JSON.stringify(import.meta.resolve('../../node/app/start.ts'))})
      const loaded = () => Object.keys(createRequire(import.meta.url).cache).some((file) => file.includes('asn1js'))
      const node = await startNode(process.argv[2], { logLevel: 'error' })
      const idle = loaded()
      await import(${JSON.stringify(import.meta.resolve('../../node/features/timestamps/authority.ts'))})
      console.log(JSON.stringify({ idle, configured: loaded() }))
      await node.stop()`
    await writeFile(path('idle.mjs'), program)
    const ended = await run([path('idle.mjs'), cluster.folder('alpha')])
    assert.deepEqual(ended.json(), [{ idle: false, configured: true }], ended.stderr)
  })
})
