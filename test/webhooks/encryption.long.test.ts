/** The same rules at every way in: webhooks, a webhook gateway, a stream and a log. No clear text or digest of it is kept. */
import { deepEqual, doesNotMatch, equal, match, ok } from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { createHmac, hash } from 'node:crypto'
import { once } from 'node:events'
import { appendFile, mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { jetstreamManager } from '@nats-io/jetstream'
import { connect, type NatsConnection } from '@nats-io/transport-node'
import type { EntryView } from '../../node/api/results.ts'
import { generateSeed, writeKeyFile } from '../../node/crypto/keyfile.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { forgetCursors } from '../../node/kernel/cursors.ts'
import type { Taken } from '../../node/sources/webhooks/receive.ts'
import { changeSettings } from '../../scripts/support/settings.ts'
import { exactCanonicalJson } from '../../src/exact-json.ts'
import type { JsonObject } from '../../src/json.ts'
import { QAT, scratch, untilPrinted } from '../cli/run-qat.ts'
import { startCluster, type TestCluster, until } from '../support/cluster.ts'
import { type Database, startNats } from '../support/databases.ts'
import { filesWith } from '../support/files-with.ts'
import { freePorts } from '../support/free-ports.ts'
import { runHere } from '../support/run-here.ts'
import { PLAIN_SECRET } from '../support/webhook-sender.ts'

const PATIENT = 'record-number-anna'
const DIAGNOSIS = 'a very rare condition'
const vault = {
  rules: [{ source: '//hospital/*', seal: ['data.after'], dataSubject: 'data.patient', pseudonym: true }],
}
const mapping = 'mapping.yaml'
const MAPPING = {
  id: 'id',
  time: 'at',
  actor: 'user',
  action: 'op',
  after: 'after',
  data: { patient: 'patient' },
}
const hook = (name: string, more: object = { connector: 'json', mapping }) => ({
  ...{ name, source: `//hospital/${name}`, secrets: [{ file: 'hook.secret' }] },
  ...more,
})
const record = (id: string | null, more: JsonObject = {}) =>
  exactCanonicalJson({
    id,
    at: 1767225600,
    user: 'doctor-1',
    op: 'U',
    patient: PATIENT,
    after: DIAGNOSIS,
    ...more,
  })
const TWICE = `{"${PATIENT}":1,"${PATIENT}":2}`
const RECORDS = [
  record('fits'),
  record(null),
  record('nobody', { patient: null }),
  record(`of-${PATIENT}`),
  record('no-type', { op: DIAGNOSIS }),
  TWICE,
]
const OTHER_VALUE = record('used', { after: `${DIAGNOSIS}, cured` })

describe('sources with rules for encryption', function () {
  this.timeout(120_000)
  const { path } = scratch()
  let cluster: TestCluster
  let nats: Database | undefined
  let broker: NatsConnection
  let gatewayPort: number
  const running = new Map<'node' | 'gateway', ChildProcess>()
  let logged = ''

  const policy = () => ['--policy', join(cluster.dir, 'policy')]
  const run = (...args: string[]) =>
    runHere([...args, '--rpc', cluster.url('alpha'), '--token', cluster.token])
  async function start(name: 'node' | 'gateway') {
    const gateway = [
      '--dir',
      path('gateway'),
      '--key',
      path('dmz.key'),
      '--port',
      `${gatewayPort}`,
      ...policy(),
    ]
    const args =
      name === 'node'
        ? ['start', '--dir', cluster.folder('alpha')]
        : ['source', 'gateway', ...gateway, '--rpc', cluster.url('alpha')]
    const child = spawn(process.execPath, [QAT, ...args, '--json', '--log-level', 'debug'])
    running.set(name, child)
    child.stderr.on('data', (text) => {
      logged += text
    })
    await untilPrinted(child, /"event":"ready"/)
  }
  async function stop(name: 'node' | 'gateway') {
    const child = running.get(name)
    if (child?.kill()) await once(child, 'exit')
  }
  async function post(name: string, body: string) {
    const url = name === 'dmz' ? `http://127.0.0.1:${gatewayPort}` : cluster.url('alpha')
    const headers = {
      'x-signature': `sha256=${createHmac('sha256', PLAIN_SECRET).update(body).digest('hex')}`,
    }
    const response = await fetch(`${url}/webhooks/${name}`, { method: 'POST', headers, body })
    return { status: response.status, ...((await response.json()) as { events: Taken[] }) }
  }
  async function recorded(name: string) {
    const query = { source: `//hospital/${name}`, order: 'asc', limit: 200 }
    const { entries } = await cluster.call<{ entries: EntryView[] }>('alpha', 'entry.query', query)
    return entries.map(({ id, entry }) => ({ entry: id, ...JSON.parse(atob(String(entry.payload))) }))
  }
  const publish = async (text: string) =>
    (await jetstreamManager(broker)).jetstream().publish('records', text)
  const WAYS: Record<string, (text: string) => Promise<unknown>> = {
    hook: async (text) => equal((await post('hook', text)).status, 202),
    dmz: async (text) => equal((await post('dmz', text)).status, 202),
    stream: publish,
    log: (text) => appendFile(path('app.log'), `${text}\n`),
  }
  /** The events of a source, once a last record has followed the given ones. */
  async function deliver(name: string, texts: readonly string[], last: string) {
    for (const text of [...texts, record(`last-${last}`)]) await WAYS[name]!(text)
    await until(async () => (await recorded(name)).some(({ id }) => id === `last-${last}`))
    return (await recorded(name)).filter(({ id }) => !id.startsWith('last-'))
  }
  const open = async ({ entry }: { entry: string }) =>
    (await run('privacy', 'open', entry, '--reader-key', path('reader.key'), '--json')).stdout

  before(async function () {
    nats = await startNats()
    if (!nats) return this.skip()
    broker = await connect({ servers: nats.url })
    await (await jetstreamManager(broker)).streams.add({ name: 'records' })
    const [peerPort, rpcPort, port] = (await freePorts(3)) as [number, number, number]
    gatewayPort = port
    const seed = generateSeed()
    const key = opensslSuite.signer('ML-DSA-65', seed).publicKey
    cluster = await startCluster({
      nodes: [{ name: 'alpha', team: 'alpha', host: '127.0.0.1', peerPort, rpcHost: '127.0.0.1', rpcPort }],
      token: { name: 'tester', role: 'admin', sources: ['*'], types: ['*'] },
      submitters: [
        { kind: 'submitter', name: 'dmz', team: 'web', key, sources: ['//hospital/dmz'], types: ['*'] },
      ],
      start: false,
    })
    await changeSettings(cluster.folder('alpha'), {
      vault,
      webhooks: {
        hooks: [
          hook('hook'),
          hook('events', { connector: 'cloudevents' }),
          hook('hmac', { connector: 'hmac', fields: ['patient', 'after'] }),
        ],
        streams: [
          {
            name: 'stream',
            from: `${nats.url}/records`,
            source: '//hospital/stream',
            connector: 'json',
            mapping,
          },
        ],
      },
      collector: { logs: [{ kind: 'json', from: path('app.log'), source: '//hospital/log', mapping }] },
    })
    await mkdir(path('gateway'))
    await writeFile(
      path('gateway', 'qat.yaml'),
      JSON.stringify({ vault, webhooks: { hooks: [hook('dmz')] } }),
    )
    for (const dir of [path('gateway'), cluster.folder('alpha')]) {
      await writeFile(join(dir, 'hook.secret'), PLAIN_SECRET)
      await writeFile(join(dir, mapping), JSON.stringify(MAPPING))
    }
    await writeFile(path('app.log'), '')
    await writeKeyFile(path('dmz.key'), 'ML-DSA-65', seed)
    await start('node')
    await start('gateway')
  })
  after(async () => {
    await stop('gateway')
    await stop('node')
    await broker?.close()
    await nats?.stop()
    await cluster?.close()
  })

  it('take nothing until the admins have named readers', async () => {
    for (const name of ['hook', 'dmz']) equal((await post(name, RECORDS[0]!)).status, 503)
    await publish(record('last-early'))
    await until(() => logged.includes('a stream cannot be read'))
    await runHere(['privacy', 'vault', 'keygen', '--out', path('reader.key'), '--public', path('reader.jwk')])
    const readers = ['--reader', `privacy=${path('reader.jwk')}`, '--holder', 'alpha']
    const set = await run(
      'privacy',
      'vault',
      'set',
      ...readers,
      '--admin-key',
      join(cluster.dir, 'admin.key'),
      ...policy(),
      '--yes',
    )
    equal(set.code, 0, set.stderr)
    await until(async () => (await recorded('stream')).length === 1)
  })

  for (const name of Object.keys(WAYS)) {
    it(`record something for each record, and encrypt its values: ${name}`, async () => {
      const events = await deliver(name, RECORDS, 'first')
      const [fits, idless, nobody, named, ...unreadable] = events
      match(fits.subject, /^person:/)
      deepEqual([fits.data.actor, idless.subject, named.subject], ['doctor-1', fits.subject, fits.subject])
      match(nobody.data.unfit, /does not name the person/)
      deepEqual(
        unreadable.map(({ data }) => data),
        [{ reason: 'missing-field' }, { reason: 'json-duplicate-key' }],
      )
      for (const event of [fits, idless, nobody, named]) ok((await open(event)).includes(DIAGNOSIS))
    })
  }

  it('tell a sender about duplicates, and about events that do not fit', async () => {
    for (const name of ['hook', 'dmz']) {
      const { events } = await post(name, `[${RECORDS}]`)
      deepEqual(
        events.map(({ duplicate, error }) => [duplicate, !error]),
        RECORDS.map((_, i) => [true, i === 0]),
      )
    }
    const event = (data: JsonObject) =>
      JSON.stringify({
        specversion: '1.0',
        id: 'one',
        source: '//hospital/events',
        type: 'data.updated',
        data,
      })
    const fitting = event({ patient: PATIENT, after: DIAGNOSIS })
    for (const body of [TWICE, event({ after: DIAGNOSIS })]) equal((await post('events', body)).status, 400)
    for (const [name, body] of Object.entries({ events: fitting, hmac: record(null) }))
      for (const duplicate of [undefined, true])
        equal((await post(name, body)).events[0]!.duplicate, duplicate)
    equal((await post('events', event({ patient: PATIENT, after: 'cured' }))).status, 409)
  })

  it('record nothing twice after a restart, and spool only what they can encrypt', async () => {
    await stop('node')
    await WAYS.dmz!(record('last-spooled'))
    equal((await post('dmz', record('new', { patient: `${PATIENT}-2` }))).status, 503)
    await stop('gateway')
    for (const text of [PATIENT, DIAGNOSIS]) deepEqual(await filesWith(path('gateway'), text), [])
    // Without its cursors, the node reads the log again.
    await forgetCursors(cluster.folder('alpha'))
    await start('node')
    await start('gateway')
    for (const name of Object.keys(WAYS))
      equal((await deliver(name, name === 'log' ? [] : RECORDS, 'again')).length, RECORDS.length, name)
    ok((await recorded('dmz')).some(({ id }) => id === 'last-spooled'))
  })

  it('keep other values under a used id, too', async () => {
    for (const [name, send] of Object.entries(WAYS)) {
      await send(record('used'))
      await send(OTHER_VALUE)
      const used = async () => (await recorded(name)).filter(({ id }) => id.startsWith('used'))
      if (name === 'dmz') await until(() => /event-conflict.*qat agent spool status/.test(logged))
      else {
        await until(async () => (await used()).length === 2)
        // Either line of a log may get the id.
        const [one, other] = await used()
        const values = `${await open(one)}${await open(other)}`.match(new RegExp(`${DIAGNOSIS}[^"]*`, 'g'))
        deepEqual(values?.sort(), [DIAGNOSIS, `${DIAGNOSIS}, cured`])
      }
    }
  })

  it('report a rewritten log, and say why it cannot be compared', async () => {
    await writeFile(
      path('app.log'),
      (await readFile(path('app.log'), 'utf8')).replace('doctor-1', 'doctor-2'),
    )
    await until(async () => (await recorded('log')).some(({ data }) => data.file === path('app.log')))
    const { code, stdout } = await run('source', 'collector', 'verify', path('app.log'), ...policy())
    equal(code, 1)
    match(stdout, /ENCRYPTED BY RULES.*\n\/\/hospital\/log/)
  })

  it('take a changed mapping file at a reload', async () => {
    await writeFile(join(cluster.folder('alpha'), mapping), JSON.stringify({ ...MAPPING, id: 'new-{id}' }))
    equal((await run('node', 'reload')).code, 0)
    equal((await post('hook', record('one'))).events[0]!.id, 'new-one')
  })

  it('leave no clear text in a file or a log, and no digest of it in the ledger', async () => {
    const ledger = JSON.stringify(await recorded('*'))
    doesNotMatch(ledger, /bodysha256|"sha256"|"chain"/)
    const digests = [...RECORDS, OTHER_VALUE].map((text) => hash('sha256', text).slice(0, 16))
    for (const text of [PATIENT, DIAGNOSIS, ...digests]) {
      ok(!`${ledger}${logged}`.includes(text), text)
      const files = [...(await filesWith(cluster.dir, text)), ...(await filesWith(path('gateway'), text))]
      // The cursors of a log have digests of its lines.
      deepEqual(
        files.filter((file) => !(digests.includes(text) && file.includes('/collector/'))),
        [],
      )
    }
    match(logged, /a line is recorded as unreadable/)
  })
})
