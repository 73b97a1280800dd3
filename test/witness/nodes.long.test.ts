/**
 * Nodes with outside witnesses: what they prove, what they call final without a quorum of them, and that others go on.
 */
import assert from 'node:assert/strict'
import type { BundleFiles, Submission } from '../../node/api/results.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { changeSettings } from '../../scripts/support/settings.ts'
import { utf8 } from '../../src/bytes.ts'
import type { JsonObject } from '../../src/json.ts'
import { bundleFromTexts } from '../../src/light/bundle.ts'
import { outsideWitnesses } from '../../src/light/next-policy.ts'
import { verifyBundle } from '../../src/light/verify.ts'
import { fileHashOf, fingerprintOf } from '../../src/notes/fingerprint.ts'
import { parsePolicy } from '../../src/notes/policy.ts'
import { printVkey } from '../../src/notes/vkey.ts'
import { qat } from '../cli/run-qat.ts'
import { event, startCluster, type TestCluster, until } from '../support/cluster.ts'
import { freePorts } from '../support/free-ports.ts'
import { startTestWitness } from './fixture.ts'

const NORTH = 'north.example'
const SOUTH = 'south.example'

describe('a node with outside witnesses', function () {
  this.timeout(120_000)
  let cluster: TestCluster
  let north: Awaited<ReturnType<typeof startTestWitness>>
  let south: Awaited<ReturnType<typeof startTestWitness>>
  /** The policy of alpha, which demands both witnesses. */
  let strict = ''

  before(async () => {
    cluster = await startCluster()
    const [one, other] = await freePorts(2)
    north = await startTestWitness(cluster.policy, { name: NORTH, port: one! })
    south = await startTestWitness(cluster.policy, { name: SOUTH, port: other! })
    const witnesses = [north, south].map(({ url, keys }) => ({ url, key: printVkey(keys[0]!) }))
    await configure('alpha', { witnesses, quorum: 2 })
    await configure('bravo', {
      witnesses: [{ url: north.url, key: printVkey(north.keys[1]!) }, witnesses[1]!],
    })
    strict = (await cluster.call<{ policy: string }>('alpha', 'policy.get')).policy
  })
  after(async () => {
    await cluster.close()
    await north.close()
    await south.close()
  })

  async function configure(name: string, witness: JsonObject): Promise<void> {
    await cluster.stop(name)
    await changeSettings(cluster.folder(name), { witness })
    await cluster.start(name)
  }
  const submit = (name: string, timeoutMs = 30_000) =>
    cluster.call<Submission>(name, 'event.submit', { event: event(), wait: 'final', timeoutMs })
  const prove = async (name: string, id: string) => {
    const files = await cluster.call<BundleFiles>(name, 'entry.prove', { id })
    return { files, bundle: bundleFromTexts(files) }
  }
  const stageAt = async (name: string, id: string) =>
    (await cluster.call<Submission>(name, 'entry.get', { id })).status
  const note = async () => cluster.running('alpha').status().note

  it('proves that they have cosigned, to readers who demand it and to others', async () => {
    const { id, status } = await submit('alpha')
    assert.equal(status, 'final')
    const { files, bundle } = await prove('alpha', id)
    assert.equal(files.policy, strict)
    // Witnesses do not change the ledger's fingerprint.
    const { stdout } = await qat(['status', '--rpc', cluster.url('alpha')])
    assert.ok(stdout.includes(`reports it:\n  ${fingerprintOf(utf8(cluster.policy))}`), stdout)
    assert.ok(stdout.includes(fileHashOf(utf8(strict))), stdout)
    assert.deepEqual([...outsideWitnesses(parsePolicy(strict))], [NORTH, SOUTH])
    for (const policy of [strict, cluster.policy]) {
      const verdict = await verifyBundle(opensslSuite, { ...bundle, policy: utf8(policy) })
      assert.ok(verdict.ok, JSON.stringify(verdict))
      const names = verdict.proves.cosigners.map(({ name }) => name)
      assert.equal(names.includes(NORTH) && names.includes(SOUTH), policy === strict)
    }
    await until(async () => (await stageAt('charlie', id).catch(() => 'unknown')) === 'final')
    const { bundle: other } = await prove('charlie', id)
    const refusal = await verifyBundle(opensslSuite, { ...other, policy: utf8(strict) })
    assert.ok(!refusal.ok && refusal.code === 'quorum-not-met')
  })

  it('calls nothing final without the quorum, names the missing witness, and delays no other node', async () => {
    const { id: before } = await submit('alpha')
    await south.stop()
    const { id } = await submit('charlie')
    assert.equal((await submit('bravo')).status, 'final')
    assert.equal((await submit('alpha', 3_000)).status, 'ordered')
    await until(async () => /Missing: south\.example \(cannot be reached/.test((await note()) ?? ''))
    const { ready } = cluster.running('alpha').status()
    assert.deepEqual(ready, { reads: true, entries: true, final: false })
    // What was final stays so, also after a restart without the witness.
    await cluster.stop('alpha')
    await cluster.start('alpha')
    assert.deepEqual([await stageAt('alpha', before), await stageAt('alpha', id)], ['final', 'ordered'])
    await south.start()
    await until(async () => (await stageAt('alpha', id)) === 'final')
    await until(async () => (await note()) === undefined)
  })

  it('adds lines of Ed25519 witnesses for readers who know no other, and does not count them', async () => {
    const { id } = await submit('bravo')
    assert.equal(id.length, 64)
    await until(async () => {
      const { note } = await cluster.call<{ note: string }>('bravo', 'checkpoint.get')
      return note.includes(`\u2014 ${NORTH} `) && note.includes(`\u2014 ${SOUTH} `)
    })
    await cluster.stop('delta')
    const witnesses = [{ url: north.url, key: printVkey(north.keys[1]!) }]
    await changeSettings(cluster.folder('delta'), { witness: { witnesses, quorum: 1 } })
    await assert.rejects(cluster.start('delta'), /qat\.yaml is not usable: "witness": .* Only these count/)
  })
})
