/** A node of this release makes mixed batches in a cluster whose other nodes run the release before. */
import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { join } from 'node:path'
import { createClient } from '../../node/client/transport.ts'
import { type Devnet, startDevnet } from '../../node/devnet/devnet.ts'
import { run, scratch } from '../cli/run-qat.ts'
import { event } from '../support/cluster.ts'
import { freeDevnetPort } from '../support/free-ports.ts'
import { earlierRelease, inRelease } from '../support/releases.ts'

describe('mixed batches beside nodes of the release before', function () {
  this.timeout(300_000)
  const { path } = scratch()
  let devnet: Devnet | undefined
  after(() => devnet?.stop())

  it('become final, and that release finds, proves and verifies them', async function () {
    const earlier = await earlierRelease('787bff6b', path('earlier'))
    if (earlier === undefined) return this.skip() // the history of this copy does not reach back so far
    const layout = { dir: path('net'), nodes: 4, port: await freeDevnetPort(4) }
    await (await import(join(path('earlier'), 'node', 'devnet', 'layout.ts'))).openLayout(layout)
    const through = (name: string) => (name === 'alpha' ? [] : inRelease(earlier))
    devnet = await startDevnet({ ...layout, through, readyMs: 120_000 })
    const [own, old] = devnet.nodes.map(({ rpc }) => rpc)

    const record = { name: 'ci', role: 'submitter', mixedBatches: true, sha256: hash('sha256', 'ci') }
    const addAt = (rpc: string) => createClient(rpc, { token: devnet!.token }).call('token.add', record)
    await assert.rejects(addAt(old), /no parameter "mixedBatches"/)
    await addAt(own)
    const events = [event({ source: '//bank', type: 'paid' }), event({ source: '//shop', type: 'sold' })]
    const wait = { wait: 'final', timeoutMs: 60_000 }
    const answer = await createClient(own, { token: 'ci', timeoutMs: 70_000 }).call('event.submit', {
      events,
      ...wait,
    })
    const [{ id, status }, second] = answer.events
    assert.deepEqual([status, second.id], ['final', id])

    const { entries } = await createClient(old).call('entry.query', {
      source: '//shop',
      type: 'sold',
      linearizable: true,
    })
    assert.deepEqual(
      entries.map((entry) => entry.id),
      [id],
    )
    for (const args of [
      ['prove', id, '--out', path('proof'), '--rpc', old],
      ['verify', path('proof'), '--policy', devnet.policyPath],
    ]) {
      const { code, stdout, stderr } = await run([earlier, ...args])
      assert.equal(code, 0, stdout + stderr)
    }
  })
})
