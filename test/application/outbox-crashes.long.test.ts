/** Two node processes read one table through PgBouncer and encrypt its rows, while they and the database are killed. */
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import pg from 'pg'
import { createClient } from '../../node/client/transport.ts'
import { type Devnet, startDevnet } from '../../node/devnet/devnet.ts'
import { openLayout } from '../../node/devnet/layout.ts'
import { changeSettings } from '../../scripts/support/settings.ts'
import { createReaderKey, setVault } from '../../scripts/support/vault.ts'
import { scratch } from '../cli/run-qat.ts'
import { until } from '../support/cluster.ts'
import { type Pooler, startPgBouncer } from '../support/databases.ts'
import { freeDevnetPort } from '../support/free-ports.ts'
import { CREATE_OUTBOX, insertChanges, outboxSettings, sql } from '../support/outbox-table.ts'
import { recordedEvents } from '../support/recorded-events.ts'

const PEOPLE = 20
const PATIENCE_MS = 120_000

describe('two nodes that read one outbox table behind PgBouncer', function () {
  this.timeout(2 * PATIENCE_MS)
  const { path } = scratch()
  let pooler: Pooler | undefined
  let devnet: Devnet
  let added = 0

  const run = (text: string) => sql(pooler!.postgres.url, text)
  const rows = async () => (await run('SELECT FROM audit_outbox')).length
  const events = (type = 'data.updated') => recordedEvents(createClient(devnet.nodes[0]!.rpc), type)
  const log = () => readFile(join(devnet.nodes[0]!.dir, 'log'), 'utf8')

  function add(count: number): Promise<unknown> {
    added += count
    return run(insertChanges(added - count, count, PEOPLE))
  }

  async function assertEachOnce(): Promise<void> {
    await until(async () => (await rows()) === 0 && (await events()).length >= added, PATIENCE_MS)
    const charts = (await events()).map(({ data }) => data.object)
    assert.deepEqual(charts.sort(), Array.from({ length: added }, (_, i) => `chart-${i}`).sort())
  }

  /** Adds rows, and calls `crash` with the server's process when a node has recorded them, but not deleted them. */
  async function crashBeforeDelete(crash: (pid: number) => Promise<unknown>): Promise<void> {
    const blocker = new pg.Client(pooler!.postgres.url).on('error', () => {})
    await blocker.connect()
    await blocker.query('SELECT pg_advisory_lock(1)')
    await add(100)
    const waiting = () => run(`SELECT pid FROM pg_locks WHERE objid = 1 AND NOT granted`)
    await until(async () => (await waiting()).length > 0, PATIENCE_MS)
    await crash((await waiting())[0]!.pid).finally(() => blocker.end())
  }

  before(async function () {
    pooler = await startPgBouncer()
    if (!pooler) return this.skip()
    await run(`${CREATE_OUTBOX}
      CREATE FUNCTION wait() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM pg_advisory_xact_lock(1); RETURN NULL; END $$;
      CREATE TRIGGER wait BEFORE DELETE ON audit_outbox EXECUTE FUNCTION wait()`)
    const layout = { dir: path('ledger'), port: await freeDevnetPort(4) }
    const { nodes } = await openLayout(layout)
    for (const { dir } of nodes.slice(0, 2)) await changeSettings(dir, outboxSettings(pooler.url))
    devnet = await startDevnet({ ...layout, readyMs: PATIENCE_MS })
  })
  after(async () => {
    await devnet?.stop()
    await pooler?.stop()
  })

  it('leave the rows until they can be encrypted, and then agree on the pseudonyms', async () => {
    await add(200)
    await until(async () => (await log()).includes('cannot be encrypted'))
    assert.deepEqual([await rows(), await events()], [200, []])
    await createReaderKey(devnet.dir)
    await setVault(devnet)
    await assertEachOnce()
    assert.equal(new Set((await events()).map(({ subject }) => subject)).size, PEOPLE)
  })

  it('record each row once if PostgreSQL is killed before the rows are deleted', async () => {
    await crashBeforeDelete(async (pid) => {
      process.kill(pid, 'SIGKILL')
      await pooler!.postgres.crash()
      await pooler!.postgres.resume()
    })
    await assertEachOnce()
  })

  it('record each row once if both are killed before the rows are deleted', async () => {
    await crashBeforeDelete(() => Promise.all(['alpha', 'bravo'].map((name) => devnet.kill(name, 'SIGKILL'))))
    assert.equal(await rows(), 100)
    await Promise.all(['alpha', 'bravo'].map(devnet.restart))
    await assertEachOnce()
  })

  it('record each row once if one is killed in the middle of a backlog', async () => {
    await add(2_500)
    await until(async () => (await rows()) < 2_500, PATIENCE_MS)
    await devnet.kill('bravo', 'SIGKILL')
    await assertEachOnce()
  })

  it('encrypt rows that are large or do not fit the rule, and keep those that the ledger does not have in full', async () => {
    await run(`INSERT INTO audit_outbox (actor, action, object, patient, after) VALUES
      ('largest', 'create', 'chart', 'MRN-100000', to_jsonb(repeat('confirmed ', 2370))),
      ('too large', 'create', 'chart', 'MRN-100000', to_jsonb(repeat('confirmed ', 9000))),
      ('nameless', 'create', 'chart', '', '"confirmed"'),
      ('nameless and long', 'create', 'chart', '', to_jsonb(repeat('"', 11000)))`)
    await until(async () => (await rows()) <= 2, PATIENCE_MS)
    const kept = await run('SELECT actor FROM audit_outbox ORDER BY actor')
    assert.deepEqual(kept, [{ actor: 'nameless and long' }, { actor: 'too large' }])
    const created = await events('data.created')
    const { subject } = (await events()).find(({ data }) => data.object === 'chart-0')!
    const listed = created.filter((event) => event.subject === subject).map(({ data }) => data.actor)
    assert.deepEqual([created.length, listed.sort()], [4, ['largest', 'too large']])
    assert.doesNotMatch(JSON.stringify(created) + (await log()), /MRN-1|\bconfirmed/)
  })
})
