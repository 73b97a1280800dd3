/** With `sensitive.recordReaders`, a real node records each reader once an hour, however they read. */
import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { appendFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { WebSocket } from 'ws'
import { ownEvent } from '../../node/api/own-event.ts'
import type { EntryView } from '../../node/api/results.ts'
import { createClient } from '../../node/client/transport.ts'
import { SENSITIVE_TYPES } from '../../node/features/sensitive/sensitive-event.ts'
import type { JsonObject } from '../../src/json.ts'
import { qat, scratch } from '../cli/run-qat.ts'
import { event, type TestCluster, until } from '../support/cluster.ts'
import { startSingleNode } from '../support/single-node.ts'

describe('the record of readers', function () {
  this.timeout(90_000)
  const { path } = scratch()
  const sockets: WebSocket[] = []
  let node: TestCluster
  before(async () => {
    node = await startSingleNode()
    await writeFile(path('policy'), node.policy)
  })
  after(() => {
    for (const socket of sockets) socket.terminate()
    return node?.close()
  })

  const submit = (fields: JsonObject = {}) =>
    node.call<EntryView>('alpha', 'event.submit', { event: event(fields), wait: 'final' })
  const bearer = (token: string) => ({ headers: { authorization: `Bearer ${token}` } })

  async function tokenFor(name: string): Promise<string> {
    const token = `token-of-${name}`
    await node.call('alpha', 'token.add', { name, role: 'admin', sha256: hash('sha256', token) })
    return token
  }

  async function subscribe(name: string, params: object): Promise<void> {
    const socket = new WebSocket(
      `${node.url('alpha').replace('http', 'ws')}/ws`,
      bearer(await tokenFor(name)),
    )
    sockets.push(socket)
    await once(socket, 'open')
    socket.send(
      JSON.stringify({
        jsonrpc: '2.0',
        id: 1,
        method: 'subscribe',
        params: { topics: ['entries'], ...params },
      }),
    )
    await once(socket, 'message')
  }

  /** The recorded readers, once `last` is among them. The node records them in order. */
  async function readersUntil(last: string | undefined): Promise<unknown[]> {
    let events: JsonObject[] = []
    const nameOf = ({ data }: JsonObject) => (data as JsonObject).by
    await until(async () => {
      const query = { type: SENSITIVE_TYPES.queried, limit: 100 }
      const { entries } = await node.call<{ entries: EntryView[] }>('alpha', 'entry.query', query)
      events = entries.flatMap((view) => ownEvent(view)?.event ?? [])
      return events.map(nameOf).includes(last)
    })
    const hours = events.map((each) => `${nameOf(each)} ${String(each.time).slice(0, 13)}`)
    assert.deepEqual(hours, [...new Set(hours)])
    return events.map(nameOf)
  }

  async function pciAnswer(out: string): Promise<string> {
    await node.settled()
    const args = ['report', '--framework', 'pci-dss', '--out', path(out), '--policy', path('policy')]
    const { stdout, stderr } = await qat([...args, '--rpc', node.url('alpha')], {
      env: { QAT_TOKEN: node.token },
    })
    return stdout.split('\n').find((line) => line.includes('10.2.1.3')) ?? stderr
  }

  it('is off by default, and no client can supply it to the PCI DSS report', async () => {
    await submit({ type: SENSITIVE_TYPES.queried, data: { by: 'ada' } })
    assert.match(await pciAnswer('off'), /no read of the ledger recorded/)
  })

  it('begins at a reload, also for subscriptions that are already open', async () => {
    await subscribe('live', {})
    await subscribe('resumed', { from: await node.settled() })
    await appendFile(join(node.folder('alpha'), 'qat.yaml'), '\nsensitive:\n  recordReaders: true\n')
    assert.deepEqual(await node.call('alpha', 'node.reload'), {
      changed: ['sensitive', 'tokens'],
      needRestart: [],
    })
    await submit()
    await readersUntil('live')
    await readersUntil('resumed')
  })

  it('has everybody who reads, searches or counts, and nobody who only sends or monitors', async () => {
    const { id } = await submit()
    const others = {
      'event.submit': { event: event() },
      'node.status': {},
      'checkpoint.get': {},
      'policy.get': {},
    }
    const reads = {
      'entry.get': { id },
      'entry.query': { subject: 'nothing has this' },
      'entry.values': { attribute: 'type' },
      'entry.prove': { id },
      'event.count': {},
      'event.list': {},
      'ledger.sync': { from: 1 },
      'alerts.list': {},
      'sensitive.get': { id },
    }
    for (const [method, params] of Object.entries({ ...others, ...reads })) {
      const client = createClient(node.url('alpha'), { token: await tokenFor(method) })
      for (let i = 0; i < 3; i++) await client.call(method, params)
    }
    for (const [name, file] of Object.entries({ metrics: 'metrics', tile: 'tile/entries/000.p/1' }))
      assert.ok((await fetch(`${node.url('alpha')}/${file}`, bearer(await tokenFor(name)))).ok)
    const expected = [...Object.keys(reads), 'tile', 'live', 'resumed', 'tester']
    assert.deepEqual(new Set(await readersUntil('tile')), new Set(expected))
  })

  it('answers requirement 10.2.1.3, with an exception for a reader without a name', async () => {
    assert.match(await pciAnswer('on'), /evidence.*\d+ reads of the ledger, by /i)
    await createClient(node.url('alpha')).call('event.count', {})
    await readersUntil(undefined)
    assert.match(await pciAnswer('open'), /exceptions/i)
  })
})
