/** A real node serves tiles and its feed from freed blocks, and prunes them in the archive. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { connect } from '../../node/client/index.ts'
import { changeSettings } from '../../scripts/support/settings.ts'
import { qat } from '../cli/run-qat.ts'
import { envelopeJson, signedEvent, type TestCluster, until } from '../support/cluster.ts'
import { MovedClock } from '../support/moved-clock.ts'
import { startSingleNode } from '../support/single-node.ts'

const DAY_MS = 86_400_000
const STEP_MS = 240_000
/** Two segments, and more than a tile. */
const ENTRIES = 608

describe('a node whose old blocks are only in its archive', function () {
  this.timeout(2 * STEP_MS)
  const systemNow = Date.now
  const entries = []
  let cluster: TestCluster
  const path = (name: string) => join(cluster.dir, name)

  async function succeed(args: string[], nodeArgs?: readonly string[]) {
    const env = { QAT_RPC: cluster.url('alpha'), QAT_TOKEN: cluster.token }
    const { code, stdout, stderr } = await qat([...args, '--policy', path('policy')], { env, nodeArgs })
    assert.equal(code, 0, stdout + stderr)
    return stdout
  }

  async function isIn(dir: string, { bytes }): Promise<boolean> {
    const part = Buffer.from(bytes.subarray(1_000, 1_100))
    for (const found of await readdir(dir, { recursive: true, withFileTypes: true })) {
      // The node replaces files meanwhile.
      const content = await readFile(join(found.parentPath, found.name)).catch(() => undefined)
      if (content?.includes(part)) return true
    }
    return false
  }

  before(async () => {
    cluster = await startSingleNode((dir) =>
      changeSettings(dir, { archive: { to: '../archive', keepMiB: 1 } }),
    )
    const submit = async () => {
      const entry = await signedEvent(cluster.submitter, { data: randomBytes(30_000).toString('base64') })
      await cluster.call('alpha', 'entry.submit', { entry: envelopeJson(entry), wait: 'final' })
      return entry
    }
    while (entries.length < ENTRIES) entries.push(...(await Promise.all(Array.from({ length: 32 }, submit))))
    await until(async () => !(await isIn(cluster.folder('alpha'), entries[0])), STEP_MS)
    assert.ok(await isIn(path('archive'), entries[0]))
  })
  after(async () => {
    Date.now = systemNow
    await cluster?.close()
  })

  it('exports tiles that pass an audit', async () => {
    await succeed(['export', 'tiles', path('tiles')])
    assert.ok(await isIn(path('tiles'), entries[0]))
    assert.match(await succeed(['audit', '--tiles', path('tiles')]), /^VERIFIED/)
  })

  it('delivers every entry to a subscriber that starts at the beginning', async () => {
    const ledger = await connect({ rpc: cluster.url('alpha'), token: cluster.token, policy: cluster.policy })
    const seen = []
    for await (const { id } of ledger.watch({ type: 'com.example.build', since: 0 }))
      if (seen.push(id) === ENTRIES) break
    assert.deepEqual(seen.sort(), entries.map(({ id }) => id).sort())
  })

  it('removes expired entries from the archive, and still passes an audit', async () => {
    Date.now = () => systemNow() + 2 * DAY_MS
    const clock = new MovedClock(path('clock'))
    await clock.setAhead(2 * DAY_MS)
    const entry = envelopeJson(await signedEvent(cluster.submitter))
    await cluster.call('alpha', 'entry.submit', { entry, wait: 'final' })
    const set = ['privacy', 'retention', 'set', '--days', '1', '--admin-key', path('admin.key'), '--yes']
    await succeed(set, clock.nodeArgs)
    await until(
      async () => (await cluster.call('alpha', 'retention.status')).lastRound !== undefined,
      STEP_MS,
    )
    await until(async () => !(await isIn(path('archive'), entries[0])), STEP_MS)
    assert.ok(!(await isIn(cluster.folder('alpha'), entries[0])))
    await assert.rejects(cluster.call('alpha', 'entry.get', { id: entries[0].id }), { code: 'pruned' })
    assert.match(await succeed(['audit'], clock.nodeArgs), /^VERIFIED.*\nPruned +\d+ entries/s)
  })
})
