/** `qat source collector verify` and `qat source cloudtrail verify` with a real node, where others write events and edit logs. */
import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { appendFile, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { createClient } from '../../node/client/transport.ts'
import { digestEvents, fileEvent } from '../../node/sources/cloudtrail/trail/events.ts'
import { readName } from '../../node/sources/cloudtrail/trail/names.ts'
import { recordEvent } from '../../node/sources/common/cloudtrail-record.ts'
import { changeSettings } from '../../scripts/support/settings.ts'
import { record, TestKey, TrailWriter, writeObjects } from '../../scripts/support/trail-writer.ts'
import type { JsonObject } from '../../src/json.ts'
import { qat, scratch } from '../cli/run-qat.ts'
import { event, type TestCluster, until } from '../support/cluster.ts'
import { recordedEvents } from '../support/recorded-events.ts'
import { startSingleNode } from '../support/single-node.ts'

const HOUR_MS = 3_600_000
const START = Date.parse('2026-03-01T00:00:00Z')
const line = (id: string) => `${JSON.stringify({ type: 'request', request: { id, operation: 'read' } })}\n`
const LOG = ['a', 'b', 'c'].map(line).join('')
const digestOf = (text: string | Uint8Array) => hash('sha256', text)

describe('the verdicts about collected logs', function () {
  this.timeout(120_000)
  const { path } = scratch()
  const key = new TestKey()
  const trail = new TrailWriter({ key })
  const logs = [0, 1, 2, 3].map((hour) => {
    const log = trail.log(START + (hour + 0.5) * HOUR_MS, [record(hour)])
    trail.digest(START + hour * HOUR_MS, [log])
    return log
  })
  const lost = logs[1]!
  let cluster: TestCluster
  const tokens: Record<string, string> = {}

  const client = (token = cluster.token) => createClient(cluster.url('alpha'), { token })
  const submit = (name: string, each: JsonObject) =>
    client(tokens[name]).call('event.submit', { event: each, wait: 'final' })
  const untilRecorded = async (type: string, count: number) => {
    await until(async () => (await recordedEvents(client(), type)).length >= count)
    await cluster.settled()
  }
  const verify = async (...args: string[]) => {
    const ledger = ['--rpc', cluster.url('alpha'), '--policy', join(cluster.dir, 'policy')]
    const { code, json } = await qat([...args, ...ledger, '--json'], { cwd: path() })
    return { ...json()[0]!, code } as JsonObject
  }
  const verifyLog = (...args: string[]) => verify('collector', 'verify', ...args)
  const verifyTrail = (...args: string[]) => verify('cloudtrail', 'verify', '--keys', 'keys.json', ...args)

  before(async () => {
    await writeObjects(path('full'), trail.objects)
    await writeObjects(
      path('lacking'),
      trail.objects.filter((each) => each !== lost),
    )
    await writeFile(path('keys.json'), key.list)
    await writeFile(path('ours.log'), LOG)
    await writeFile(path('theirs.log'), line('x'))
    cluster = await startSingleNode((dir) =>
      changeSettings(dir, {
        cloudtrail: { trails: [{ from: path('lacking'), keys: path('keys.json') }] },
        collector: {
          logs: ['ours', 'theirs'].map((name) => ({
            kind: 'vault',
            from: path(`${name}.log`),
            source: `https://${name}`,
          })),
        },
      }),
    )
    for (const name of ['team-b', 'collector', 'cloudtrail', 'webhook/aws']) {
      const add = ['token', 'add', name, '--role', 'submitter', '--rpc', cluster.url('alpha'), '--json']
      tokens[name] = String((await qat(add, { env: { QAT_TOKEN: cluster.token } })).json()[0]!.token)
    }
    await untilRecorded('com.hashicorp.vault.*', 4)
    await untilRecorded('com.amazonaws.cloudtrail.digest', 4)
  })
  after(() => cluster?.close())

  it('do not take the word of a token for a missing file, whatever its name', async () => {
    const file = fileEvent(readName(lost.key)!, { sha256: digestOf(gunzipSync(lost.bytes)) })
    for (const name of ['team-b', 'cloudtrail', 'webhook/aws']) {
      for (const each of [file, recordEvent(record(1))])
        await submit(name, { ...each, id: `${name} ${each.type}` })
    }
    const alone = await verifyTrail()
    assert.deepEqual([alone.code, alone.ignored], [1, { 'team-b': 2, cloudtrail: 2, 'webhook/aws': 2 }])
    assert.deepEqual(
      (alone.findings as JsonObject[]).map(({ kind }) => kind),
      ['file-missing'],
    )
    assert.equal(((await verifyTrail('full')).absent as JsonObject[]).length, 1)
    assert.equal((await verifyTrail('full', '--reporter', 'team-b')).code, 0)
  })

  it('do not fail an intact part of a trail for the event of a token', async () => {
    const next = new TrailWriter({ key, region: 'us-east-1' }).digest(START, [])
    const [digest] = digestEvents(readName(next.key)!, Buffer.from('no digest'), undefined, undefined)
    await submit('cloudtrail', digest!)
    assert.equal((await verifyTrail('--reporter', 'team-b')).code, 0)
  })

  it('count a line only from the collector of its own log', async () => {
    await writeFile(path('copy.log'), LOG.replace(line('b'), line('edited')))
    const data = { sha256: digestOf(line('edited').trim()) }
    for (const name of ['team-b', 'collector'])
      await submit(name, event({ source: 'https://ours', type: 'com.hashicorp.vault.request.read', data }))
    await appendFile(path('theirs.log'), await readFile(path('copy.log')))
    await untilRecorded('com.hashicorp.vault.*', 9)
    const { code, absent, sources, ignored } = await verifyLog('copy.log')
    assert.deepEqual([code, sources, ignored], [1, ['https://ours'], { 'team-b': 1, collector: 1 }])
    assert.deepEqual(
      (absent as JsonObject[]).map(({ sha256 }) => sha256),
      [data.sha256],
    )
    assert.equal((await verifyLog('copy.log', '--reporter', 'team-b')).code, 0)
    assert.equal((await verifyLog('theirs.log', '--source', 'https://theirs')).code, 0)
    assert.equal((await verifyLog('ours.log')).code, 0)
  })

  it('fail a log that was rewritten after the node had read it, and the node raises an alert', async () => {
    await writeFile(path('original.log'), LOG)
    await writeFile(path('ours.log'), LOG.replace(line('b'), line('B')))
    await untilRecorded('com.hashicorp.vault.*', 10)
    const { code, absent, rewritten, changed } = await verifyLog('ours.log')
    assert.deepEqual([code, absent, (rewritten as JsonObject[]).length], [1, [], 1])
    assert.deepEqual(
      (changed as JsonObject[]).map(({ sha256 }) => sha256),
      [digestOf(line('B').trim())],
    )
    assert.equal((await verifyLog('original.log')).code, 0)
    await until(async () => {
      const { open } = await client().call<{ open: JsonObject[] }>('alerts.list')
      return open.some(({ rule, subject }) => rule === 'log-rewritten' && subject === 'https://ours')
    })
  })
})
