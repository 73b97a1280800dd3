/** Pseudonyms on real nodes: from clients and nodes, with a holder down, and through an erasure. */
import { deepEqual, equal, match, notEqual, ok, rejects } from 'node:assert/strict'
import { createHmac } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { connect } from '../../node/client/index.ts'
import { pseudonymsOf } from '../../node/client/pseudonyms.ts'
import { createClient } from '../../node/client/transport.ts'
import { readerKeyFromSeed, readReaderKey } from '../../node/crypto/reader-key.ts'
import { changeSettings } from '../../scripts/support/settings.ts'
import { toBase64 } from '../../src/bytes.ts'
import { keyId } from '../../src/crypto/keys.ts'
import { formatInstant, type JsonObject } from '../../src/json.ts'
import { vaultRequestMessage } from '../../src/ledger/vault-request.ts'
import { qat, scratch } from '../cli/run-qat.ts'
import { startCluster, type TestCluster, until } from '../support/cluster.ts'
import { filesWith } from '../support/files-with.ts'

const SOURCE = 'https://ci.example/hospital'
const RULES = [{ source: `${SOURCE}*`, seal: ['data.after'], dataSubject: 'data.patient', pseudonym: true }]
const HOLDERS = ['alpha', 'bravo', 'charlie']
const ANNA = 'record-number-anna'
const DIAGNOSIS = 'a very rare condition'

const change = (patient: string, diagnosis = DIAGNOSIS) => ({
  source: SOURCE,
  type: 'data.updated',
  data: { actor: 'doctor-1', patient, after: { diagnosis } },
})

describe('pseudonyms', function () {
  this.timeout(120_000)
  const { path } = scratch()
  let cluster: TestCluster
  before(async () => {
    cluster = await startCluster({
      token: { name: 'ada', sources: ['*'], types: ['*'], role: 'admin' },
      start: false,
    })
    await writeFile(path('rules.json'), JSON.stringify(RULES))
    await changeSettings(cluster.folder('delta'), { vault: { rules: RULES } })
    await Promise.all(cluster.names.map(cluster.start))
    await cluster.settled()
    await succeed('privacy', 'vault', 'keygen', '--out', path('reader.key'), '--public', path('reader.jwk'))
    await succeed(
      'privacy',
      'vault',
      'set',
      '--reader',
      `privacy=${path('reader.jwk')}`,
      '--holder',
      ...HOLDERS,
      ...admin(),
    )
    await cluster.settled()
  })
  after(() => cluster?.close())

  const policy = () => ['--policy', join(cluster.dir, 'policy')]
  const admin = () => ['--admin-key', join(cluster.dir, 'admin.key'), ...policy()]
  const run = (...args: string[]) =>
    qat([...args, '--json'], {
      env: { QAT_RPC: cluster.url('bravo'), QAT_TOKEN: cluster.token, QAT_SPOOL: path('spool') },
    })
  async function succeed(...args: string[]): Promise<JsonObject> {
    const { code, stdout, stderr, json } = await run(...args)
    equal(code, 0, stdout + stderr)
    return json()[0]!
  }
  const signing = (node: string) =>
    connect({
      rpc: cluster.url(node),
      signer: cluster.submitter,
      policy: cluster.policy,
      sealRules: path('rules.json'),
    })
  const lookUp = async (patient: string) =>
    pseudonymsOf({ rpc: cluster.url('delta') }, patient, await readReaderKey(path('reader.key')))
  const eventOf = async (id: unknown): Promise<JsonObject> =>
    JSON.parse(atob((await cluster.call('delta', 'entry.get', { id })).entry.payload))
  const viaNode = async (event: object) =>
    eventOf((await cluster.call('delta', 'event.submit', { event })).id)

  it('are the same for concurrent senders, whose events share groups', async () => {
    const events = Array.from({ length: 80 }, (_, i) => change(`record-number-${i}`))
    const before = await cluster.settled()
    const [one, other, { events: answers }] = await Promise.all([
      signing('alpha').then((ledger) => ledger.record(events)),
      signing('delta').then((ledger) => ledger.record(events)),
      cluster.call('delta', 'event.submit', { events }),
    ])
    ok((await cluster.settled()) - before < 4 * events.length)
    const subjects = one.map(({ event }) => event.subject)
    equal(new Set(subjects).size, events.length)
    deepEqual(
      other.map(({ event }) => event.subject),
      subjects,
    )
    equal((await eventOf(answers[7].id)).subject, subjects[7])
    deepEqual(
      (await lookUp('record-number-7')).map(({ pseudonym }) => pseudonym),
      [subjects[7]],
    )
    match(
      (await run('privacy', 'open', answers[7].id, '--reader-key', path('reader.key'))).stdout,
      /rare condition/,
    )
  })

  it('are given only to readers, and to the submitters of their source', async () => {
    const stranger = readerKeyFromSeed(new Uint8Array(64))
    for (const subject of ['record-number-7', 'nobody']) {
      await rejects(
        pseudonymsOf({ rpc: cluster.url('alpha') }, subject, stranger),
        /not the key of a current reader/,
      )
      equal((await cluster.call('alpha', 'vault.pseudonyms', { subject })).salts.length, 8)
    }
    const ask = (params: object) => createClient(cluster.url('alpha')).call('vault.salts', params)
    const request = async (source: string, time = formatInstant(Date.now())) => {
      const people = [{ subject: 'record-number-7', source }]
      const sig = await cluster.submitter.sign(
        vaultRequestMessage(cluster.ledger, time, { method: 'vault.salts', people }),
      )
      return { people, signed: { keyid: keyId(cluster.submitter.publicKey), time, sig: toBase64(sig) } }
    }
    const { people, signed } = await request(SOURCE)
    await rejects(ask({ people }), { code: 'unauthorized' })
    await rejects(ask({ people: [{ subject: ANNA, source: SOURCE }], signed }), { code: 'bad-signature' })
    await rejects(ask(await request('//bank')), { code: 'not-permitted' })
    await rejects(ask(await request(SOURCE, formatInstant(Date.now() - 3_600_000))), { code: 'bad-time' })
  })

  it('make a repeated command a duplicate, and other values a conflict', async () => {
    const ways = [
      ['--id', 'by-rule', '--seal-rules', path('rules.json')],
      ['--id', 'by-option', '--subject', 'chart', '--seal', 'data', '--data-subject', 'otto'],
    ]
    for (const way of ways) {
      const log = (diagnosis: string) => [
        ...['log', '--source', SOURCE, '--type', 'data.updated', '--require', ...policy(), ...way],
        ...['--data', JSON.stringify(change('record-number-1', diagnosis).data)],
      ]
      const { id } = await succeed(...log('flu'))
      const again = await succeed(...log('flu'))
      deepEqual([again.id, again.duplicate], [id, true])
      equal((await run(...log('pox'))).errorCode(), 'event-conflict')
    }
  })

  it('let neither clear text nor its digest past a node with rules', async () => {
    const event = { ...change(ANNA), subject: `patient/${ANNA}` }
    const { events } = await cluster.call('delta', 'event.submit', {
      events: [{ ...event, data: { client: ANNA } }, event],
    })
    match(events[0].error.message, /data.patient does not name the person/)
    ok(events[1].id)
    const rpc = cluster.url('delta')
    await rejects((await connect({ rpc, signer: cluster.submitter })).record(event), /has in clear text/)
    const spooling = await connect({ rpc, token: cluster.token, spool: path('clear-spool') })
    const [, next] = await spooling.record([event, { source: '//other', type: 'ping', subject: 'ping' }])
    const { spoolnumber, spoolprevious } = await eventOf(next!.id)
    deepEqual([spoolnumber, spoolprevious], [2, undefined])
    equal(
      (await succeed('agent', 'spool', 'verify', '--rpc', rpc, '--spool', path('clear-spool'))).recorded,
      2,
    )
    await rejects(
      (await signing('delta')).record({ ...change(ANNA), source: 'https://ci.example/other' }),
      /needs a subject/,
    )
  })

  it('are erased while senders run and a holder is down, and leave no link on any disk', async () => {
    const [{ pseudonym, salt }] = await lookUp(ANNA)
    await cluster.stop('alpha')
    const ledger = await signing('delta')
    const send = async (patient: string) => [
      (await ledger.record(change(patient))).event.subject,
      (await viaNode(change(patient))).subject,
    ]
    deepEqual(await send(ANNA), [pseudonym, pseudonym])
    const ofOther = await send('record-number-new')
    let isErased = false
    const erasing = succeed('privacy', 'erase', '--data-subject', ANNA, '--reason', 'Asked.', ...admin())
    const sending = async () => {
      while (!isErased) await send(ANNA)
    }
    const [decided] = await Promise.all([erasing.finally(() => (isErased = true)), sending()])
    await cluster.start('alpha')
    const erasure = (await eventOf(decided.id)).subject
    await until(
      async () => (await cluster.call('delta', 'vault.progress', { erasure })).done.length === 3,
      60_000,
    )

    const returned = await send(ANNA)
    for (const subject of returned) notEqual(subject, pseudonym)
    const found = (await lookUp(ANNA)).map((each) => each.pseudonym)
    ok(!found.includes(pseudonym) && returned.every((subject) => found.includes(String(subject))))
    deepEqual(await send('record-number-new'), ofOther)
    const { entries } = await cluster.call('delta', 'entry.query', { subject: pseudonym })
    const keys = [
      ...new Set(entries.map(({ entry }) => JSON.parse(atob(entry.payload)).data.patient.$sealed.key)),
    ]
    deepEqual(
      (await cluster.call('alpha', 'vault.get', { keys })).keys,
      keys.map((key) => ({ key })),
    )

    for (const dir of [cluster.dir, path('spool')])
      for (const secret of ['record-number-', DIAGNOSIS, salt, Buffer.from(salt, 'hex')])
        deepEqual(await filesWith(dir, secret), [])
    for (const dir of HOLDERS.map(cluster.folder)) {
      const key = (await readFile(join(dir, 'vault', 'keys'))).subarray(0, 32)
      const withHashOf = (subject: string) =>
        filesWith(dir, createHmac('sha256', key).update(`person ${subject}`).digest())
      deepEqual(await withHashOf(ANNA), [])
      // Otto has no pseudonym, so the search finds his hash.
      if (dir === cluster.folder('bravo')) notEqual((await withHashOf('otto')).length, 0)
    }
  })

  it('are neither recorded nor spooled without a majority of the holders', async () => {
    await Promise.all([cluster.stop('alpha'), cluster.stop('charlie')])
    const event = change('record-number-late')
    await rejects(viaNode(event), { code: 'unavailable' })
    await writeFile(path('batch.json'), JSON.stringify([event]))
    const ended = await run(
      'log',
      '--batch',
      path('batch.json'),
      '--seal-rules',
      path('rules.json'),
      ...policy(),
    )
    match(ended.stdout, /Nothing was recorded or spooled/)
    notEqual(ended.code, 0)
    deepEqual(await filesWith(path('spool'), 'record-number-late'), [])
  })
})
