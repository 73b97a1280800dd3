/** Sealed fields on real nodes: who reads them, that they can be erased, and that their plaintext is nowhere. */

import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createClient } from '../../node/client/transport.ts'
import { generateSeed, readKeyFile, writeKeyFile } from '../../node/crypto/keyfile.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { changeSettings } from '../../scripts/support/settings.ts'
import { utf8 } from '../../src/bytes.ts'
import type { JsonObject } from '../../src/json.ts'
import { signEntry } from '../../src/ledger/entry.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { type Ended, qat, scratch } from '../cli/run-qat.ts'
import { startCluster, type TestCluster, until } from '../support/cluster.ts'
import { filesWith } from '../support/files-with.ts'
import { recordedEvents } from '../support/recorded-events.ts'

const EMAIL = 'anna.quux@example.org'
const RAW = 'only-in-the-raw-line'
const HOLDERS = ['alpha', 'bravo', 'charlie']

describe('sealed fields', function () {
  this.timeout(120_000)
  const { path } = scratch()
  let cluster: TestCluster
  before(async () => {
    const seed = generateSeed()
    await writeKeyFile(path('ci.key'), 'ML-DSA-65', seed)
    const { publicKey: key } = opensslSuite.signer('ML-DSA-65', seed)
    const submitter = {
      kind: 'submitter',
      name: 'shop',
      team: 'shop',
      key,
      sources: ['*'],
      types: ['*'],
    } as const
    const token = { name: 'ada', sources: ['*'], types: ['*'], role: 'admin' } as const
    cluster = await startCluster({ token, submitters: [submitter] })
    await writeFile(path('policy'), cluster.policy)
    for (const name of ['old', 'new']) {
      const made = await qat([
        'vault',
        'keygen',
        '--out',
        path(`${name}.key`),
        '--public',
        path(`${name}.jwk`),
      ])
      assert.equal(made.code, 0, made.stderr)
    }
  })
  after(() => cluster?.close())

  const on = (name: string, ...args: string[]) =>
    qat([...args, '--rpc', cluster.url(name)], {
      env: { QAT_SPOOL: path('spool'), QAT_TOKEN: cluster.token },
    })
  const admin = () => [
    '--admin-key',
    join(cluster.dir, 'admin.key'),
    '--policy',
    join(cluster.dir, 'policy'),
    '--yes',
  ]
  const ok = (ended: Ended) => {
    assert.equal(ended.code, 0, ended.stderr + ended.stdout)
    return ended
  }
  const setReaders = async (...names: string[]) => {
    const readers = names.flatMap((name) => ['--reader', `${name}=${path(`${name}.jwk`)}`])
    ok(await on('alpha', 'vault', 'set', ...readers, '--holder', ...HOLDERS, ...admin()))
    await cluster.settled()
  }
  const log = (node: string, data: JsonObject, person: string, ...args: string[]) =>
    on(
      node,
      'log',
      '--key',
      path('ci.key'),
      '--policy',
      path('policy'),
      '--source',
      '/shop',
      '--type',
      'com.example.order',
      '--subject',
      'order',
      '--data',
      JSON.stringify(data),
      '--seal',
      'data.email',
      '--data-subject',
      person,
      '--json',
      ...args,
    )
  const logged = async (...given: Parameters<typeof log>) =>
    String(ok(await log(...given, '--require')).json()[0]!.id)
  const open = async (id: string, reader: string) => {
    await cluster.settled()
    return on('delta', 'open', id, '--reader-key', path(`${reader}.key`), '--json')
  }

  it('are recorded only once the readers are known', async () => {
    const refused = await log('alpha', { email: EMAIL }, 'anna')
    assert.match(refused.stdout, /named no readers/)
    await setReaders('old')
    const untrusted = await on(
      'alpha',
      'log',
      '--key',
      path('ci.key'),
      '--event',
      'x',
      '--seal',
      'data.email',
      '--data-subject',
      'a',
    )
    assert.match(untrusted.stderr, /Nothing was recorded/)
  })

  it('have holders that are nodes of the ledger', async () => {
    for (const holders of [['alpha', 'brvo'], ['alpha,bravo,charlie'], ['alpha', 'shop']]) {
      const set = ['vault', 'set', '--reader', `old=${path('old.jwk')}`, '--holder', ...holders, ...admin()]
      const refused = await on('alpha', ...set)
      assert.equal(refused.code, 2, refused.stdout)
      assert.match(refused.stderr, /The nodes are alpha, bravo, charlie, delta/)
    }
  })

  it('are opened by their readers, through any node', async () => {
    const id = await logged('delta', { email: EMAIL, items: 2 }, 'anna')
    const opened = ok(await open(id, 'old')).json()
    assert.deepEqual(
      opened.map(({ pointer, value }) => [pointer, value]),
      [['/email', EMAIL]],
    )
    const other = await open(id, 'new')
    assert.deepEqual([other.code, other.json()[0]!.value], [1, undefined])
  })

  it('are sealed for a new ledger with the name and the address of an earlier one', async () => {
    const files = (await readdir(path('spool/readers')))
      .filter((name) => name.endsWith('.json'))
      .map((name) => path('spool/readers', name))
    const keep = async (more: JsonObject) => {
      for (const file of files) {
        const kept = JSON.parse(await readFile(file, 'utf8')) as JsonObject
        await writeFile(file, JSON.stringify({ ...kept, ...more }))
      }
    }
    await keep({ id: 'f'.repeat(64), index: 1_000_000 })
    const refused = await log('delta', { email: EMAIL }, 'anna')
    assert.match(refused.stdout, /another decision than the newest one/)
    await keep({ signers: ['0'.repeat(64)] })
    await logged('delta', { email: EMAIL }, 'anna')
  })

  it('can be shown one by one, and a proof confirms the value', async () => {
    const data = { email: EMAIL, phone: '+49 30 123456' }
    const id = await logged('alpha', data, 'anna', '--seal', 'data.phone')
    const shown = ok(
      await on(
        'alpha',
        'open',
        id,
        '--reader-key',
        path('old.key'),
        '--disclose',
        'data.email',
        '--out',
        path('email.json'),
      ),
    )
    assert.doesNotMatch(shown.stdout + (await readFile(path('email.json'), 'utf8')), /123456/)
    ok(await on('alpha', 'prove', id, '--out', path('proof'), '--policy', path('policy')))
    const verify = (file: string) =>
      qat(['verify', path('proof'), '--policy', path('policy'), '--disclosed', path(file)])
    const verified = ok(await verify('email.json'))
    assert.match(
      verified.stdout,
      /Encrypted +data\.email is "anna\.quux@example\.org": this value matches the encrypted field/,
    )
    const other = JSON.parse(await readFile(path('email.json'), 'utf8')) as JsonObject
    await writeFile(path('false.json'), JSON.stringify({ ...other, value: '"otto@example.org"' }))
    const refused = await verify('false.json')
    assert.equal(refused.code, 1)
    assert.match(refused.stderr, /encrypted another value there/)
  })

  it('are sealed without a node, and the keys travel with the event', async () => {
    const args = ['--spool', path('offline')]
    ok(await log('alpha', { email: EMAIL }, 'otto', ...args))
    await cluster.stop('alpha')
    const kept = ok(await log('alpha', { email: 'late@example.org' }, 'otto', '--id', 'late', ...args))
    assert.equal(kept.json()[0]!.status, 'kept')
    assert.deepEqual(await filesWith(path('offline'), 'late@example.org'), [])
    // A machine that has never known the readers records nothing.
    const unknown = await log('alpha', { email: EMAIL }, 'otto', '--spool', path('never'))
    assert.notEqual(unknown.code, 0)
    assert.match(unknown.stdout, /Nothing was recorded/)
    await cluster.start('alpha')
    await cluster.settled()
    ok(await on('alpha', 'spool', 'flush', ...args))
    await cluster.settled()
    const { entries } = await cluster.call<{ entries: JsonObject[] }>('bravo', 'entry.query', {
      text: ['"late"'],
    })
    const opened = ok(await open(String(entries[0]!.id), 'old')).json()
    assert.equal(opened[0]!.value, 'late@example.org')
  })

  it('are sealed by the rules of the machine, each person with a key of his own', async () => {
    const rules = [{ source: '/shop*', seal: ['data.email', 'data.phone'], dataSubject: 'data.customer' }]
    await writeFile(path('rules.json'), JSON.stringify(rules))
    const event = (id: string, source: string, data: JsonObject) => ({
      ...{ specversion: '1.0', id, source, type: 'com.example.order', subject: 'order' },
      data,
    })
    const batch = [
      event('r1', '/shop', { customer: 71, email: 'rule-1@example.org' }),
      event('r2', '/shop', { customer: 71, email: 'rule-2@example.org', phone: '+49 30 987654' }),
      event('r3', '/shop', { customer: 72, email: 'rule-3@example.org' }),
      event('r4', '/shop', { items: 4 }),
    ]
    await writeFile(path('batch.json'), JSON.stringify(batch))
    const args = ['--key', path('ci.key'), '--policy', path('policy'), '--seal-rules', path('rules.json')]
    args.push('--timeout', '30')
    const entries = ok(await on('alpha', 'log', ...args, '--batch', path('batch.json'), '--json')).json()
    assert.deepEqual(
      entries.map(({ events }) => (events as JsonObject[]).map(({ id }) => id)),
      [['r1'], ['r2'], ['r3'], ['r4']],
    )
    const opened = []
    for (const { id } of entries.slice(0, 2)) opened.push(...ok(await open(String(id), 'old')).json())
    assert.deepEqual(
      opened.map(({ value }) => value),
      ['rule-1@example.org', 'rule-2@example.org', '+49 30 987654'],
    )
    const nameless = JSON.stringify({ email: 'rule-4@example.org' })
    const refused = await on('alpha', 'log', ...args, '--source', '/shop', '--event', 'x', '--data', nameless)
    assert.equal(refused.code, 2)
    assert.match(refused.stderr, /Nothing was recorded.* data.customer does not name the person/)
    assert.deepEqual(await filesWith(path('spool'), 'rule-4@example.org'), [])
  })

  it('are for the readers of the last decision, also if the clock of the admin before was a day fast', async () => {
    const file = path('ahead.json')
    ok(
      await on(
        'alpha',
        'vault',
        'set',
        '--reader',
        `old=${path('old.jwk')}`,
        '--holder',
        ...HOLDERS,
        ...admin(),
        '--out',
        file,
      ),
    )
    const envelope = JSON.parse(await readFile(file, 'utf8')) as { payload: string }
    const event = JSON.parse(Buffer.from(envelope.payload, 'base64').toString()) as JsonObject
    const ahead = { ...event, id: 'ahead', time: new Date(Date.now() + 23 * 3_600_000).toISOString() }
    const { alg, seed } = await readKeyFile(join(cluster.dir, 'admin.key'))
    const signer = opensslSuite.signer(alg, seed)
    const { bytes } = await signEntry(PAYLOAD_TYPES.decision, utf8(JSON.stringify(ahead)), signer)
    await writeFile(path('signed.json'), bytes)
    ok(await on('alpha', 'member', 'submit', path('signed.json'), '--policy', join(cluster.dir, 'policy')))
    const readers = async () =>
      (ok(await on('alpha', 'vault', 'show', '--json')).json()[0]!.readers as JsonObject[]).map(
        ({ name }) => name,
      )
    assert.deepEqual(await readers(), ['old'])
    await setReaders('new')
    assert.deepEqual(await readers(), ['new'])
    const id = await logged('alpha', { email: EMAIL }, 'dora')
    assert.equal((await open(id, 'old')).code, 1)
    ok(await open(id, 'new'))
    await setReaders('old')
  })

  it('sealed after a reader was removed are not for that reader', async () => {
    await setReaders('new')
    const id = await logged('bravo', { email: EMAIL }, 'anna')
    assert.equal((await open(id, 'old')).json()[0]!.value, undefined)
    assert.equal(ok(await open(id, 'new')).json()[0]!.value, EMAIL)
  })

  it('hold the lines of a log, which several nodes may read', async () => {
    await setReaders('new')
    const lines = ['erika', 'max', 'erika'].map((username, i) =>
      JSON.stringify({ auditID: `${i}`, verb: 'get', user: { username }, note: RAW }),
    )
    await writeFile(path('audit.log'), `${lines.join('\n')}\n`)
    const from = { kind: 'kubernetes-audit', from: path('audit.log'), source: 'https://k8s.example' }
    const logs = [{ ...from, raw: { eraseBy: 'user.username' } }]
    for (const name of ['alpha', 'delta']) {
      await cluster.stop(name)
      await changeSettings(cluster.folder(name), { collector: { logs } })
      await cluster.start(name)
    }
    await cluster.settled()
    const digests = async () => {
      const events = await recordedEvents(createClient(cluster.url('bravo'), cluster), 'io.k8s.audit.*')
      return events.map(({ data }) => (data as JsonObject).sha256)
    }
    await until(async () => (await digests()).length === lines.length)
    const shown = async () => {
      const { entries } = await cluster.call<{ entries: JsonObject[] }>('bravo', 'entry.query', {
        type: 'io.k8s.audit.*',
      })
      const opened = await Promise.all(entries.map(({ id }) => open(String(id), 'new')))
      return opened.flatMap((each) => each.json().flatMap(({ value }) => value ?? [])).sort()
    }
    assert.deepEqual(await shown(), lines)
    assert.deepEqual((await digests()).sort(), lines.map((line) => hash('sha256', line)).sort())
    // Lines share an entry, and each can be shown alone.
    const last = (await recordedEvents(createClient(cluster.url('bravo'), cluster), 'io.k8s.audit.*')).at(-1)!
    const { entries } = await cluster.call<{ entries: JsonObject[] }>('bravo', 'entry.query', {
      type: 'io.k8s.audit.*',
      order: 'desc',
      limit: 1,
    })
    const disclose = ['open', String(entries[0]!.id), '--reader-key', path('new.key')]
    disclose.push('--disclose', 'data.rawRecord', '--out', path('line.json'))
    ok(await on('delta', ...disclose, '--event', String(last.id)))
    const line = JSON.parse(await readFile(path('line.json'), 'utf8')) as JsonObject
    assert.equal(hash('sha256', JSON.parse(String(line.value))), (last.data as JsonObject).sha256)
    ok(await on('alpha', 'erase', '--data-subject', 'erika', '--reason', 'Case 13', ...admin()))
    await until(async () => (await shown()).length === 1)
    assert.deepEqual(await shown(), [lines[1]])
  })

  it('of one person are erased under load, and old proofs stay valid', async () => {
    const id = await logged('alpha', { email: EMAIL }, 'anna')
    const other = await logged('alpha', { email: 'otto@example.org' }, 'otto')
    ok(await on('alpha', 'prove', id, '--out', path('before'), '--policy', path('policy')))
    // A holder is away, and has to erase when it is back.
    await cluster.stop('charlie')
    let isLoaded = true
    const load = (async () => {
      for (let i = 0; isLoaded; i++)
        await logged('bravo', { email: `load-${i}@example.org` }, i % 2 ? 'anna' : 'otto')
    })()
    const reason = 'Request of the person, case 12'
    const erase = ['erase', '--data-subject', 'anna', '--reason', reason, ...admin()]
    // A mistyped name must not look like an erasure to a script.
    const mistyped = erase.with(2, 'ana').filter((argument) => argument !== '--yes')
    const refused = await on('alpha', ...mistyped)
    assert.deepEqual([refused.code, refused.stdout], [1, ''])
    assert.match(refused.stderr, /No key belongs to "ana"/)
    ok(await on('alpha', ...erase))
    const progress = async () => ok(await on('alpha', 'erase', 'status', '--json')).json()[0]!
    await until(async () => (await progress()).done?.toString() === 'alpha,bravo')
    assert.deepEqual((await progress()).pending, ['charlie'])
    await cluster.start('charlie')
    await until(async () => (await progress()).pending?.toString() === '')
    isLoaded = false
    await load
    const opened = await open(id, 'new')
    assert.deepEqual([opened.code, opened.json()[0]!.value], [1, undefined])
    assert.equal(ok(await open(other, 'new')).json()[0]!.value, 'otto@example.org')
    assert.match(
      ok(await on('alpha', 'get', id)).stdout,
      /Encrypted +data\.email: erased on 20\d\d-\d\d-\d\d by admin, because: Request/,
    )
    ok(await on('alpha', 'prove', id, '--out', path('after'), '--policy', path('policy')))
    const { stdout } = ok(await qat(['verify', path('after'), '--policy', path('policy')]))
    const erased = /data\.email erased on 20\d\d-\d\d-\d\d by the admin with key \S+, because: Request/
    assert.match(stdout, erased)
    // A proof of before knows nothing of the erasure, but stays valid.
    const old = ok(await qat(['verify', path('after'), path('before'), '--policy', path('policy')])).stdout
    assert.match(old.slice(old.indexOf(`== ${path('before')}`)), erased)
  })

  it('are nowhere in plain text: in no store, log, backup or spool', async () => {
    const plain = 'sent.without.seal@example.org'
    ok(await on('alpha', 'log', '--key', path('ci.key'), '--event', 'x', '--data', `"${plain}"`, '--require'))
    // The encrypted keys are not in it either, so a restored backup shows nothing that was erased.
    const { entry } = await cluster.call<{ entry: JsonObject }>('alpha', 'entry.get', {
      id: await logged('alpha', { email: EMAIL }, 'anna'),
    })
    const event = JSON.parse(Buffer.from(String(entry.payload), 'base64').toString())
    const params = { keys: [event.data.email.$sealed.key] }
    const { keys } = await cluster.call<{ keys: [{ readers: [{ wrapped: string }] }] }>(
      'alpha',
      'vault.get',
      params,
    )
    const wrapped = keys[0].readers[0].wrapped.slice(0, 100)
    const backup = path('ledger.backup')
    ok(await on('alpha', 'backup', '--out', backup))
    await Promise.all([...cluster.names].map((name) => cluster.stop(name)))
    // The search finds what is there.
    assert.ok((await filesWith(cluster.dir, plain)).length >= cluster.names.length)
    for (const text of [EMAIL, RAW, 'otto@example.org', '+49 30 123456', wrapped]) {
      assert.deepEqual(await filesWith(cluster.dir, text), [])
      assert.deepEqual(await filesWith(path('spool'), text), [])
      assert.ok(!(await readFile(backup)).includes(text))
    }
  })
})
