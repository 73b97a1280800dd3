/**
 * Upgrades of a running ledger, with a process for each node, while clients log events. In the end the ledger has each event
 * once, and the proofs of all releases are valid.
 */

import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createClient } from '../../node/client/transport.ts'
import { VERSION } from '../../node/platform/version.ts'
import { EPOCH_RULES, GROUP_RULES, RULES } from '../../src/ledger/rules.ts'
import { qat, run, scratch } from '../cli/run-qat.ts'
import { readReleases } from '../compatibility/releases.ts'
import { until } from '../support/cluster.ts'
import { freeDevnetPort } from '../support/free-ports.ts'
import { type Edit, earlierRelease, editedRelease } from '../support/releases.ts'
import { LoadedLedger } from './loaded-ledger.ts'

/** The releases whose nodes work beside this one's, with the protocol version of the ledgers that they found. */
const EARLIER = { '787bff6b': 1, '99b9ae3e': 2 }

for (const { name, version } of readReleases()) {
  if (!(name in EARLIER)) continue
  describe(`an upgrade from release ${name}, under load`, function () {
    this.timeout(600_000)
    testUpgrade(name, version, EARLIER[name])
  })
}

function testUpgrade(commit: string, version: string, rules: number): void {
  const { path } = scratch()
  let earlier: string | undefined
  let ledger: LoadedLedger | undefined
  before(async function () {
    earlier = await earlierRelease(commit, path('earlier'))
    if (earlier === undefined) return this.skip() // the history of this copy does not reach back so far
    // The earlier release makes the folders, too.
    const port = await freeDevnetPort(4)
    const { openLayout } = await import(join(path('earlier'), 'node', 'devnet', 'layout.ts'))
    await openLayout({ dir: path('net'), nodes: 4, port })
    ledger = await LoadedLedger.start(path('net'), port, earlier)
  })
  after(() => ledger?.stop())

  it('replaces the nodes one by one', async () => {
    await ledger!.keepProof('bravo')
    await ledger!.replaceAll(undefined, VERSION)
    await ledger!.keepProof('bravo')
  })

  it('can be taken back in the same way', async () => {
    await ledger!.replaceAll(earlier, version)
    await ledger!.keepProof('charlie')
  })

  const trusting = () => ['--policy', path('net', 'policy')]
  const raise = () =>
    qat([
      'ledger',
      'member',
      'rules',
      '--admin-key',
      path('net', 'admin.key'),
      ...trusting(),
      '--yes',
      '--rpc',
      ledger!.rpc,
    ])

  it('refuses the next protocol version while one node is old', async () => {
    for (const name of ['alpha', 'bravo', 'charlie']) await ledger!.replace(name, undefined)
    const { code, stderr } = await raise()
    assert.notEqual(code, 0)
    assert.match(stderr, /would stop nodes .*delta\. Upgrade and start them first/)
    await ledger!.replaceAll(undefined, VERSION, ['delta'])
    assert.equal((await ledger!.cluster()).rules, rules)
  })

  it('has epochs from the first entry on, under protocol version 2', async () => {
    if (rules < EPOCH_RULES) {
      const { code, stderr } = await raise()
      assert.equal(code, 0, stderr)
    }
    await ledger!.goesOn()
    const { call } = createClient(ledger!.rpc, { timeoutMs: 70_000 })
    const { reach } = await call('epoch.close', { timeoutMs: 60_000 })
    const period = { from: '2020-01-01T00:00:00Z', to: reach }
    const { epochs } = await call('entry.complete', { questions: [{ type: '*' }], ...period })
    assert.equal(epochs[0].record.first, 0)

    const id = await ledger!.submit('alpha', 'after the first epoch')
    assert.equal((await qat(['prove', id, '--out', path('proof'), '--rpc', ledger!.rpc])).code, 0)
    const verified = await run([earlier!, 'verify', path('proof'), '--policy', path('net', 'policy')])
    assert.equal(verified.code, 0, verified.stdout + verified.stderr)
  })

  it('records batches until the admins activate version 3, and then groups at every node', async () => {
    const batched = await ledger!.submitTogether('alpha', 'batched')
    assert.ok(new Set(batched).size < batched.length, 'no events share an entry')
    const { code, stderr } = await raise()
    assert.equal(code, 0, stderr)
    assert.match(stderr, /Warning: .*releases before 0\.2\.0 cannot get, query/)
    for (const name of ledger!.names) {
      await until(async () => (await ledger!.cluster(name)).rules === GROUP_RULES, 60_000)
      const grouped = await ledger!.submitTogether(name, `grouped by ${name}`)
      assert.equal(new Set(grouped).size, grouped.length)
      const { entry } = await createClient(ledger!.rpc).call('entry.get', {
        id: grouped.at(-1),
        linearizable: true,
      })
      assert.ok(entry.signatures[0].group, `${name} signs no group`)
    }
    assert.deepEqual(await ledger!.submitTogether('bravo', 'batched'), batched, 'a retry is recorded again')
    await ledger!.replace('delta', undefined)
  })

  it('still takes events from the earlier client, whose verifier accepts an entry and no event leaf', async () => {
    const asked = ['--rpc', ledger!.rpc]
    const token = (await readFile(path('net', 'token'), 'utf8')).trim()
    const what = '--source //old/ci --type built --subject app --data {} --wait final --require --timeout 60'
    const logged = await run([earlier!, 'log', ...what.split(' '), '--token', token, ...asked])
    assert.equal(logged.code, 0, logged.stderr)

    // Under load, a node may put any event into a group.
    await ledger!.endLoad()
    const verify = async (id: string) => {
      assert.equal((await qat(['prove', id, '--out', path(id), ...asked])).code, 0)
      return (await run([earlier!, 'verify', path(id), ...trusting()])).code
    }
    assert.equal(await verify(await ledger!.submit('alpha', 'alone')), 0)
    assert.notEqual(await verify((await ledger!.submitTogether('alpha', 'together')).at(-1)!), 0)
  })

  it('loses nothing and doubles nothing, and every proof is valid', () => ledger!.check())
}

describe('an upgrade to a release with new rules for blocks, under load', function () {
  this.timeout(600_000)
  const { path } = scratch()
  const next = RULES + 1
  const forbidden = 'com.example.forbidden'
  /** A later release, whose next rules refuse one type of events. */
  const edits: readonly Edit[] = [
    ['src/ledger/rules.ts', `export const RULES = ${RULES}`, `export const RULES = ${next}`],
    ['node/platform/version.ts', `VERSION = '${VERSION}'`, "VERSION = '99.0.0'"],
    [
      'src/ledger/chain.ts',
      '  checkPermission(submitter, claims, state.parameters.ledger)\n',
      `  if (state.membership.rules >= ${next} && claims.some(({ type }) => type === '${forbidden}'))
    throw new RefusedError('not-permitted', 'The new rules forbid this type.')
  checkPermission(submitter, claims, state.parameters.ledger)\n`,
    ],
  ]
  let later: string
  let ledger: LoadedLedger | undefined
  before(async () => {
    later = await editedRelease(edits, path('later'))
    ledger = await LoadedLedger.start(path('net'), await freeDevnetPort(4))
  })
  after(() => ledger?.stop())

  const raise = () =>
    qat([
      'member',
      'rules',
      '--admin-key',
      path('net', 'admin.key'),
      '--policy',
      path('net', 'policy'),
      '--rpc',
      ledger!.rpc,
      '--yes',
      '--json',
    ])

  it('keeps the old rules until the admins decide', async () => {
    assert.equal((await raise()).errorCode(), 'would-stand-still', 'the nodes do not know the new rules')
    await ledger!.replaceAll(later, '99.0.0')
    await ledger!.submit('alpha', 'still allowed', forbidden)
  })

  it('changes them for all nodes at one block', async () => {
    const { code, stdout, stderr } = await raise()
    assert.equal(code, 0, stdout + stderr)
    assert.equal((await ledger!.cluster()).rules, next)
    for (const name of ledger!.names) {
      await assert.rejects(
        ledger!.submit(name, `not from ${name}`, forbidden),
        /The new rules forbid this type/,
      )
    }
    await ledger!.goesOn()
    await ledger!.keepProof('delta')
  })

  it('stops a node that goes back, which says what to install, and then goes on where it was', async () => {
    await assert.rejects(ledger!.replace('delta', undefined), /delta/)
    const log = await readFile(path('net', 'delta', 'log'), 'utf8')
    assert.match(log, new RegExp(`Protocol version ${next} needs a newer release`))
    await ledger!.replace('delta', later)
  })

  it('loses nothing and doubles nothing, and every proof is valid', () => ledger!.check('delta'))
})
