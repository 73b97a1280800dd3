/** Proofs of grouped events from a real node with closed reads. All events are sample data. */
import assert from 'node:assert/strict'
import { hash, randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { readProof } from '../../node/client/proof-input.ts'
import { createClient } from '../../node/client/transport.ts'
import { utf8 } from '../../src/bytes.ts'
import { keyId } from '../../src/crypto/keys.ts'
import { groupPlaceOf } from '../../src/ledger/dsse.ts'
import { type Entry, signEntry } from '../../src/ledger/entry.ts'
import { eventLeavesOf, signGroup } from '../../src/ledger/group.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { qat, scratch } from '../cli/run-qat.ts'
import { python, runPython } from '../proofs/python.ts'
import { envelopeJson, event, type TestCluster } from '../support/cluster.ts'
import { startSingleNode } from '../support/single-node.ts'

const WARD = 'https://ci.example/ward'

/** The text, and all that its runs of base64 decode to. */
function decoded(text: string): string {
  const runs = text.match(/[A-Za-z0-9+/]{16,}/g) ?? []
  return [text, ...runs.map((run) => decoded(Buffer.from(run, 'base64').toString('latin1')))].join('\n')
}

describe('proofs of grouped events', function () {
  this.timeout(240_000)
  const { path } = scratch()
  /** The places among `events` that the token `ward` may read: in a full group, which spans two tiles, and in a small one. */
  const OWN = [0, 100, 255, 257]
  const events: Entry[] = []
  let lone: Entry
  let cluster: TestCluster

  const env = (token: string) => ({ QAT_TOKEN: token, QAT_RPC: cluster.url('alpha') })
  async function run(args: string[], { token = 'ward', code = 0 } = {}) {
    const ended = await qat([...args, '--policy', join(cluster.dir, 'policy')], {
      env: env(token),
      cwd: path(),
    })
    assert.equal(ended.code, code, ended.stderr + ended.stdout)
    return ended.stdout
  }
  const bytesOf = async (name: string) =>
    Buffer.concat(Object.values((await readProof(path(name))).files) as Uint8Array[])

  /** The places of the events whose subject or salt is anywhere in the proof. */
  async function disclosedBy(name: string) {
    const text = decoded((await bytesOf(name)).toString('latin1'))
    const [subjects, salts] = [
      events.map(({ claims }) => claims[0]!.subject),
      events.map(({ envelope }) => groupPlaceOf(envelope)!.salt),
    ].map((secrets) => secrets.flatMap((secret, i) => (text.includes(secret) ? [i] : [])))
    assert.deepEqual(subjects, salts)
    return subjects
  }

  before(async () => {
    cluster = await startSingleNode(undefined, false)
    const admin = createClient(cluster.url('alpha'), { token: cluster.token })
    await admin.call('token.add', {
      name: 'ward',
      role: 'reader',
      sources: [`${WARD}*`],
      sha256: hash('sha256', 'ward'),
    })
    const payload = (source: string, i: number) =>
      utf8(
        JSON.stringify(
          event({
            source,
            subject: `secret-${i}-`,
            type: 'dev.cdevents.service.deployed.0.2.0',
            time: new Date().toISOString(),
          }),
        ),
      )
    const payloads = Array.from({ length: 259 }, (_, i) =>
      payload(OWN.includes(i) ? WARD : 'https://ci.example/other', i),
    )
    for (const part of [payloads.slice(0, 256), payloads.slice(256)]) {
      const group = await signGroup(part, cluster.ledger, cluster.submitter, randomBytes)
      events.push(...eventLeavesOf(group))
      const leaves = group.leaves!.map(envelopeJson)
      await admin.call('entry.submit', { entry: leaves.at(-1)!, events: leaves.slice(0, -1), wait: 'final' })
    }
    lone = await signEntry(PAYLOAD_TYPES.event, payload(`${WARD}/lone`, 999), cluster.submitter)
    await admin.call('entry.submit', { entry: envelopeJson(lone), wait: 'final' })
    await run(['prove', events[100]!.id, '--out', 'one'])
    await run(['prove', '--source', WARD, '--out', 'set.zip'])
  })
  after(() => cluster?.close())

  it('disclose no other event, as a directory, an archive or a page', async () => {
    await run(['prove', events[255]!.id, '--out', 'one.html'])
    assert.deepEqual(await Promise.all(['one', 'set.zip', 'one.html'].map(disclosedBy)), [[100], OWN, [255]])
    assert.match(await run(['verify', 'one', 'set.zip', 'one.html']), /event 101 of 256/)
  })

  it('have each signature leaf once', async () => {
    assert.equal(`${await bytesOf('set.zip')}`.split(PAYLOAD_TYPES.group).length - 1, 2)
  })

  it('are at most 1.1 times as large as that of a lone entry', async () => {
    await run(['prove', lone.id, '--out', 'lone'])
    const ratio = (await bytesOf('one')).length / (await bytesOf('lone')).length
    assert.ok(ratio <= 1.1, `${ratio}`)
  })

  it('are renewed', async () => {
    for (const name of ['one', 'set.zip']) {
      await run(['prove', '--renew', name, '--out', `new-${name}`])
      assert.deepEqual(await disclosedBy(`new-${name}`), await disclosedBy(name))
    }
    await run(['verify', 'new-one', 'new-set.zip'])
  })

  it('stand only if they are older than the compromise of the key that signed their group', async () => {
    const since = (time: string) => [
      'verify',
      'one',
      `--compromised=${keyId(cluster.submitter.publicKey)}@${time}`,
    ]
    await run(since('2020-01-01'), { code: 6 })
    await run(since('2999-01-01'))
  })

  it('cover whole blocks, and the evidence of a report', async () => {
    const { token } = cluster
    const { height } = await createClient(cluster.url('alpha'), { token }).call('entry.get', { id: lone.id })
    await run(['prove', '--blocks', `1..${height}`, '--out', 'blocks'], { token })
    assert.deepEqual(await disclosedBy('blocks'), [...events.keys()])
    await run(['report', '--framework', 'soc2', '--from', '2020-01-01', '--out', 'report'], { token })
    assert.notDeepEqual(await disclosedBy('report/evidence.html'), [])
    await run(['verify', 'blocks', 'report/evidence.html'])
  })

  it('are read, fetched and verified by the Python client', async function () {
    if (!python) this.skip()
    const program = `import sys, qat_audit as qat
found = [entry for entry in qat.query(order="asc") if entry.events and entry.events[0]["source"] == "${WARD}"]
qat.prove(found[0].id, policy=sys.argv[1])
assert [entry.id for entry in qat.verify("set.zip", policy=sys.argv[1]).entries] == [entry.id for entry in found]
print(len(found))`
    assert.equal(
      await runPython(['-c', program, join(cluster.dir, 'policy')], path(), env('ward')),
      `${OWN.length}\n`,
    )
  })
})
