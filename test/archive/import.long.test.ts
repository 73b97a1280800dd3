/** A new node imports the ledger from another team's bucket in SeaweedFS, and keeps it in an archive of its own. */
import assert from 'node:assert/strict'
import { appendFile, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createClient } from '../../node/client/transport.ts'
import { NodeProcess } from '../../node/devnet/child.ts'
import { LedgerStore } from '../../node/store/ledger-store.ts'
import { openStoreDirectory } from '../../node/store/open-store.ts'
import { foundWithPast } from '../../scripts/bench/past.ts'
import { benchEntry } from '../../scripts/bench/workload.ts'
import { writeArchive } from '../../scripts/bench/write-archive.ts'
import { scratch } from '../cli/run-qat.ts'
import { blockFilesOf } from '../store/fixture.ts'
import { until } from '../support/cluster.ts'
import { freeDevnetPort } from '../support/free-ports.ts'
import { startSeaweedfs } from '../support/seaweedfs.ts'
import { setEnv } from '../support/set-env.ts'

const STEP_MS = 120_000
const BUCKET = 's3://other-team/alpha'
/** Together they fill more than one segment. */
const BLOCKS = 40

describe("a node that imports another team's bucket", function () {
  this.timeout(3 * STEP_MS)
  const cleanUp = []
  after(async () => {
    for (const each of cleanUp.reverse()) await each()
  })
  const { path } = scratch()

  it('serves old entries from its own archive when that bucket is gone', async function () {
    const seaweedfs = await startSeaweedfs('other-team')
    if (!seaweedfs) return this.skip()
    cleanUp.push(() => seaweedfs.stop(), setEnv(seaweedfs.env))
    const past = await foundWithPast({
      layout: { dir: path('ledger'), nodes: 4, port: await freeDevnetPort(4) },
      present: 3,
      entries: 10 * BLOCKS,
      blockEntries: 10,
      line: { update() {}, done() {} },
      pastEntry: (number, signer) => benchEntry(`past-${number}`, signer, { events: 1, dataBytes: 40_000 }),
    })
    const kv = await openStoreDirectory(join(past.nodes[0].dir, 'store'))
    const store = await LedgerStore.open(kv, await readFile(path('ledger', 'genesis.block')))
    await writeArchive(store, BUCKET, 4 * 2 ** 20).finally(() => store.close())

    const { dir, rpc } = past.nodes[3]
    await appendFile(join(dir, 'qat.yaml'), 'archive: { to: own-archive, keepMiB: 1 }\n')
    const node = new NodeProcess(dir, ['--open-reads', '--from-archive', BUCKET])
    cleanUp.push(() => node.stop())
    await until(() => node.answers || !node.running, STEP_MS)
    const { call } = createClient(rpc)
    await until(async () => (await call('cluster.status')).archiveStart?.phase !== 'importing', STEP_MS)
    await seaweedfs.kill()
    await until(async () => (await call('node.status')).finalSize === past.size, STEP_MS)
    await until(async () => (await blockFilesOf(join(dir, 'store'))).length < BLOCKS / 2, STEP_MS)
    await until(async () => (await call('cluster.status')).archiveStart === undefined, STEP_MS)
    const { entries } = await call('entry.query', { source: 'https://bench.example', limit: 1 })
    assert.equal((await call('entry.get', { id: entries[0].id })).status, 'final')
  })
})
