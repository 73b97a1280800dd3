/** A gateway without a node: what it has acknowledged reaches the ledger once and in order, also after an outage. */

import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { EntryView } from '../../node/api/results.ts'
import { generateSeed, writeKeyFile } from '../../node/crypto/keyfile.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { github } from '../../node/sources/webhooks/connectors/github.ts'
import { type RunningGateway, startGateway } from '../../node/sources/webhooks/gateway/start.ts'
import { Spool } from '../../node/spool/spool.ts'
import { summaryOf } from '../../node/spool/summary.ts'
import type { JsonObject } from '../../src/json.ts'
import { event, startCluster, type TestCluster, until } from '../support/cluster.ts'
import { PLAIN_SECRET, samplesOf, send } from '../support/webhook-sender.ts'

describe('a gateway in front of the nodes', function () {
  this.timeout(120_000)
  let cluster: TestCluster
  let gateway: RunningGateway
  let dir: string
  before(async () => {
    const seed = generateSeed()
    const key = opensslSuite.signer('ML-DSA-65', seed).publicKey
    const sources = ['https://github.com/acme/*']
    cluster = await startCluster({
      submitters: [{ kind: 'submitter', name: 'dmz', team: 'web', key, sources, types: ['*'] }],
    })
    dir = cluster.dir
    const hook = { name: 'github', connector: 'github', secrets: [{ file: 'a.secret' }], source: sources[0]! }
    const mixing = { ...hook, name: 'mixing', connector: 'cloudevents', mixedBatches: true }
    await writeFile(join(dir, 'qat.yaml'), JSON.stringify({ webhooks: { hooks: [hook, mixing] } }))
    await writeFile(join(dir, 'a.secret'), PLAIN_SECRET)
    await writeKeyFile(join(dir, 'dmz.key'), 'ML-DSA-65', seed)
    gateway = await start()
  })
  after(async () => {
    await gateway?.stop()
    await cluster?.close()
  })

  const start = (...others: string[]) =>
    startGateway({
      dir,
      key: join(dir, 'dmz.key'),
      nodes: [cluster.url('alpha'), ...others.map(cluster.url)],
      listen: { host: '127.0.0.1', port: 0 },
      isProxy: () => false,
      logLevel: 'silent',
    })
  const post = async (id: number, secret = PLAIN_SECRET) => {
    const { headers, body } = samplesOf('github').deliveries[0]!
    const run = { ...((body as JsonObject).workflow_run as JsonObject), id }
    const delivery = { headers: headers!, body: { ...(body as JsonObject), workflow_run: run } }
    const request = send(github.verify[0]!, delivery, Date.now(), secret)
    const answer = await fetch(`${gateway.url}/webhooks/github`, {
      method: 'POST',
      headers: request.headers,
      body: request.body as Uint8Array<ArrayBuffer>,
    })
    return answer.status
  }
  const recorded = async () => {
    const query = { submitter: 'dmz', order: 'asc', limit: 100 }
    const { entries } = await cluster.call<{ entries: EntryView[] }>('bravo', 'entry.query', query)
    return entries.flatMap(({ entry }) =>
      [JSON.parse(Buffer.from(String(entry.payload), 'base64').toString())].flat(),
    )
  }

  it('signs what it has verified, and nothing else', async () => {
    assert.equal(await post(1), 202)
    assert.equal(await post(2, 'not the secret of the gateway'), 401)
    await until(async () => (await recorded()).length === 1)
    const [event] = await recorded()
    assert.deepEqual([event.authid, event.subject], ['webhook/github', 'acme/web/actions/runs/1'])
    assert.match(event.authclaims, /"scheme":"hmac-sha256"/)
  })

  it('keeps events while no node answers, also when it ends, and sends them once and in order', async () => {
    await cluster.stop('alpha')
    for (let id = 2; id <= 20; id++) assert.equal(await post(id), 202)
    await gateway.stop()
    gateway = await start()
    // GitHub repeats a delivery if somebody asks for it.
    assert.equal(await post(7), 202)
    await cluster.start('alpha')
    await until(async () => (await recorded()).length >= 20)
    await cluster.settled()
    const subjects = (await recorded()).map(({ subject }) => Number(subject.split('/').at(-1)))
    assert.deepEqual(
      subjects,
      Array.from({ length: 20 }, (_, i) => i + 1),
    )
  })

  it('takes a large body, and records one that it cannot read by its digest', async () => {
    const { headers, body } = send(github.verify[0]!, { body: 'x'.repeat(25_000_000) }, Date.now())
    const answer = await fetch(`${gateway.url}/webhooks/github`, { method: 'POST', headers, body })
    assert.equal(answer.status, 202)
    await until(async () => (await recorded()).length === 21)
    assert.deepEqual((await recorded()).at(-1).data, { sha256: hash('sha256', body), reason: 'json-syntax' })
  })

  it('sends them to another node if the first one is down', async () => {
    await gateway.stop()
    await cluster.stop('alpha')
    gateway = await start('bravo')
    const before = (await recorded()).length
    assert.equal(await post(99), 202)
    await until(async () => (await recorded()).length === before + 1)
  })
  it('loses no event that shares a group with one that the ledger has', async () => {
    const before = (await recorded()).length
    const answers = await Promise.all([200, 99, 201, 202, 99, 203].map((id) => post(id)))
    assert.deepEqual(new Set(answers), new Set([202]))
    await until(async () => (await recorded()).length === before + 4)
  })

  it('signs events of several sources as one group, even if their webhook allows mixed batches', async () => {
    const events = ['a', 'b'].map((name) =>
      event({ source: `https://github.com/acme/${name}`, subject: 'mixed' }),
    )
    await fetch(`${gateway.url}/webhooks/mixing?secret=${encodeURIComponent(PLAIN_SECRET)}`, {
      method: 'POST',
      headers: { 'content-type': 'application/cloudevents-batch+json' },
      body: JSON.stringify(events),
    })
    await until(async () => (await recorded()).filter(({ subject }) => subject === 'mixed').length === 2)
    const { entries } = await cluster.call<{ entries: EntryView[] }>('bravo', 'entry.query', {
      subject: 'mixed',
    })
    assert.deepEqual(
      entries.map(({ entry }) => entry.signatures[0].group.size),
      [2, 2],
    )
  })

  it('records a second delivery with the key of an earlier one, and nothing for a replay', async () => {
    const deliver = async (login: string, kind = 'member') => {
      const headers = { 'x-github-event': kind, 'x-github-delivery': 'one-key' }
      const body = {
        action: 'added',
        member: { login },
        repository: { html_url: 'https://github.com/acme/web' },
      }
      const request = send(github.verify[0]!, { headers, body }, Date.now())
      assert.equal(
        (await fetch(`${gateway.url}/webhooks/github`, { method: 'POST', ...request })).status,
        202,
      )
    }
    const members = async () => (await recorded()).filter(({ id }) => id.startsWith('one-key'))
    await Promise.all([deliver('sample-a'), deliver('sample-b')])
    await deliver('sample-c')
    await until(async () => (await members()).length === 3)
    // The gateway forgets what it has seen, so the ledger has to tell.
    await gateway.stop()
    gateway = await start('bravo')
    for (const login of ['sample-a', 'sample-b', 'sample-c']) await deliver(login)
    await deliver('sample-c', 'membership')
    await deliver('sample-d')
    const [queue] = await new Spool(join(dir, 'spool')).queues()
    await until(async () => (await members()).length >= 4 && (await summaryOf(queue!)).waiting === 0)
    assert.deepEqual([(await members()).length, (await queue!.files.refused()).size], [4, 0])
  })
})
