/** The outbox source on the real runner and recorder, with tables as applications have them in a real PostgreSQL. */
import assert from 'node:assert/strict'
import pg from 'pg'
import { pino } from 'pino'
import { systemClock } from '../../node/platform/clock.ts'
import { ledgerOutput } from '../../node/plugin/ledger-sources.ts'
import { SourceHealth } from '../../node/plugin/source-health.ts'
import { runSource } from '../../node/plugin/source-runner.ts'
import { readOutboxes } from '../../node/sources/postgres/config.ts'
import { OutboxSource } from '../../node/sources/postgres/outbox-source.ts'
import { previewRows } from '../../node/sources/postgres/preview.ts'
import { until } from '../support/cluster.ts'
import { type LocalDatabase, startPostgres } from '../support/databases.ts'
import { sql } from '../support/outbox-table.ts'
import { SourceHost } from '../support/source-host.ts'

const PASSWORD = 'the-password'
const SECRET = 'a-diagnosis'
const COLUMNS = `action text DEFAULT 'read', actor text, after json`
const TIME = 'time timestamptz DEFAULT clock_timestamp()'
const UUID = 'id uuid PRIMARY KEY DEFAULT gen_random_uuid()'

describe('an outbox table', function () {
  this.timeout(60_000)
  let server: LocalDatabase | undefined
  let host: SourceHost
  let logged = ''
  let stop = async () => {}

  const run = (text: string, values?: unknown[]) => sql(server!.url, text, values)
  const create = (columns: string, rest = '') =>
    run(`CREATE TABLE outbox (${columns}) ${rest}; GRANT SELECT, DELETE ON outbox TO node`)
  const add = (actor: string | null) => run('INSERT INTO outbox (actor) VALUES ($1)', [actor])
  const untilRows = (count: number, table = 'outbox') =>
    until(async () => (await run(`SELECT FROM ${table}`)).length === count)
  const actors = () => host.events().map(({ data }) => data.actor)
  const reason = () => SourceHealth.of(host.kernel).statuses()[0]?.reason
  const untilSaid = (pattern: RegExp) =>
    until(() => pattern.test(reason() ?? ''), 20_000).catch(() => assert.match(reason() ?? '', pattern))

  function start(setting: object = {}): void {
    const from = server!.url.replace('qat@', `node:${PASSWORD}@`)
    const [config] = readOutboxes('/', { outboxes: [{ from, table: 'outbox', source: '//app', ...setting }] })
    const source = new OutboxSource(config!)
    const clock = { ...host.clock, after: (_ms: number, fire: () => void) => systemClock.after(20, fire) }
    const ports = { ...host.kernel, clock, logger: pino({}, { write: (line) => (logged += line) }) }
    const ending = new AbortController()
    const running = runSource(
      source,
      ledgerOutput(ports, source.principal, host.cursors),
      ports,
      ending.signal,
    )
    stop = () => {
      ending.abort()
      return running
    }
  }

  /** Runs `work` between the first reading of rows and their deletion. */
  function whileRecording(work: () => Promise<unknown>): void {
    const { intake } = host.kernel
    const { submitEvents } = intake
    intake.submitEvents = async (...args) => {
      intake.submitEvents = submitEvents
      await work()
      return submitEvents(...args)
    }
  }

  before(async function () {
    server = await startPostgres()
    if (!server) return this.skip()
    await run(`CREATE USER node; ALTER USER node SET default_transaction_isolation TO serializable`)
  })
  beforeEach(() => {
    host = new SourceHost()
  })
  afterEach(async () => {
    await stop()
    await run('DROP TABLE IF EXISTS outbox')
    assert.doesNotMatch(logged, new RegExp(`${PASSWORD}|${SECRET}`))
  })
  after(() => server?.stop())

  it('records the columns as fields, with every digit, and also a column that is added later', async () => {
    await create(`${UUID}, ${TIME}, ${COLUMNS}, object text, amount numeric`)
    const [row] = await run(`INSERT INTO outbox (time, action, actor, object, amount, after) VALUES
      ('2026-03-01 12:00+02', 'UPDATE', 'dana', 'account', 12345678901234567890.10, '{"note": "€\\u0000"}') RETURNING id`)
    const [{ sample }] = await run('SELECT row_to_json(t)::text AS sample FROM outbox t')
    start()
    await untilRows(0)
    const preview = (text: string) =>
      previewRows({ from: '', table: 'outbox', source: '//app' }, Buffer.from(text))
    assert.deepEqual(preview(`\ufeff${sample}\r\n`), [{ event: host.events()[0] }])
    assert.throws(() => preview(' id | time'), /Line 1 is not a JSON object.*psql -Atc/)
    const { id, type, subject, time, data } = host.events()[0]!
    assert.deepEqual(
      [id, type, subject, Date.parse(time)],
      [row!.id, 'data.updated', 'account', Date.UTC(2026, 2, 1, 10)],
    )
    assert.equal(
      JSON.stringify(data),
      '{"amount":12345678901234567890.10,"actor":"dana","action":"update","object":"account","after":{"note":"€\\u0000"}}',
    )
    await run(`ALTER TABLE outbox ADD ward text DEFAULT 'east'`)
    await add(null)
    await untilRows(0)
    assert.deepEqual(host.events()[1]!.data, { ward: 'east', action: 'read' })
  })

  it('records a row whose transaction commits after later ones, and none that is rolled back', async () => {
    await create(`id serial PRIMARY KEY, ${TIME}, ${COLUMNS}`)
    start()
    const slow = new pg.Client(server!.url)
    await slow.connect()
    await slow.query(`BEGIN; INSERT INTO outbox (actor) VALUES ('first')`)
    await run(`BEGIN; INSERT INTO outbox (actor) VALUES ('nobody'); ROLLBACK`)
    await add('second')
    await untilRows(0)
    await slow.query('COMMIT').finally(() => slow.end())
    await untilRows(0)
    assert.deepEqual(actors(), ['second', 'first'])
  })

  for (const time of [`${TIME},`, ''])
    it(`keeps apart equal rows after a reset of the sequence, ${time ? 'with' : 'without'} a time`, async () => {
      await create(`id serial PRIMARY KEY, ${time} ${COLUMNS}`)
      await add('dana')
      whileRecording(() => run('TRUNCATE outbox RESTART IDENTITY').then(() => add('dana')))
      start()
      await until(() => host.events().length === 2)
      await untilRows(0)
      assert.deepEqual(actors(), ['dana', 'dana'])
    })

  it('records a row once that returns under another mapping, but both rows if a UUID is used again', async () => {
    await create(`${UUID}, ${TIME}, ${COLUMNS}`)
    const id = crypto.randomUUID()
    const addAt = async (time: string) => {
      await run(`INSERT INTO outbox (id, time, actor) VALUES ($1, $2, 'dana')`, [id, time])
      await untilRows(0)
    }
    start()
    await addAt('2026-03-01')
    await stop()
    start({ mapping: { time: 'time', action: 'action', actor: 'staff/{actor}' } })
    await addAt('2026-03-01')
    assert.deepEqual(actors(), ['dana'])
    await addAt('2026-03-02')
    assert.deepEqual(actors(), ['dana', 'staff/dana'])
  })

  it('submits the next batch while the first one is not final yet', async () => {
    await create(`${UUID}, ${COLUMNS}`)
    await run('INSERT INTO outbox (actor) SELECT generate_series(1, 2000)')
    const { promise: final, resolve } = Promise.withResolvers<void>()
    whileRecording(() => final)
    start()
    await until(() => host.events().length > 0, 20_000)
    await untilRows(2_000)
    resolve()
    await untilRows(0)
    assert.equal(new Set(actors()).size, 2_000)
  })

  it('reads a partitioned table with quoted names and a key of two columns', async () => {
    const table = '"My App"."Audit Outbox"'
    await run(`CREATE SCHEMA "My App"; GRANT USAGE ON SCHEMA "My App" TO node;
      CREATE TABLE ${table} (id int, t int, ${COLUMNS}, PRIMARY KEY (id, t)) PARTITION BY LIST (t);
      CREATE TABLE one PARTITION OF ${table} FOR VALUES IN (1); CREATE TABLE two PARTITION OF ${table} DEFAULT;
      GRANT SELECT, DELETE ON ${table} TO node;
      INSERT INTO ${table} (id, t, actor, action) VALUES (1, 1, 'dana', 'read'), (1, 2, 'erin', 'unknown')`)
    start({ table })
    await untilSaid(/keeps 1 row/)
    assert.deepEqual(await run(`SELECT actor FROM ${table}`), [{ actor: 'erin' }])
    assert.deepEqual(actors(), ['dana', undefined])
  })

  it('records a large row without its long columns, and keeps it until it is corrected', async () => {
    await create(`${UUID}, ${COLUMNS}`)
    await run(`INSERT INTO outbox (actor, after) VALUES ('dana', to_json(repeat('${SECRET}', 1000000)))`)
    start()
    await untilSaid(/keeps 1 row .* ctid = '\(0,1\)': The row has more than 24000 bytes/)
    await run(`UPDATE outbox SET after = '"short"'`)
    await untilRows(0)
    await until(() => reason() === undefined)
    const [partial, whole, ...others] = host.events()
    assert.deepEqual(
      [partial.id, partial.data.after, whole.data.after, others],
      [`${whole.id}/partial`, { omittedBytes: 11_000_002 }, 'short', []],
    )
  })

  it('keeps rows that cannot become events, and reads on behind more of them than a batch has', async () => {
    await create(`id text PRIMARY KEY, type text DEFAULT 'app.read', ${COLUMNS}`)
    await run(`INSERT INTO outbox (id, type, actor) SELECT i, NULL, '${SECRET}' FROM generate_series(1, 1100) i;
      INSERT INTO outbox (id, type) VALUES ('a', 'dev.quantum-audit-trail.alert'), (repeat('b', 2000), 'app.read');
      INSERT INTO outbox (id, after) VALUES ('c', '{"${SECRET}": 1, "${SECRET}": 2}'), ('d', (repeat('[', 99) || repeat(']', 99))::json);
      INSERT INTO outbox (id, actor) VALUES ('z', 'dana')`)
    start()
    await untilSaid(/keeps 1,?104 rows/)
    await untilRows(1_104)
    assert.deepEqual([actors().length, actors().filter(Boolean)], [1_105, ['dana']])
    assert.ok(!JSON.stringify(host.events()).includes(SECRET))
  })

  it('loses no row to a mapping with a wrong path', async () => {
    await create(`${UUID}, payload jsonb`)
    await run(`INSERT INTO outbox (payload) VALUES ('{"op": "SELECT", "user": "dana"}')`)
    start({ mapping: { action: 'payload.op', actor: 'payload.usr' } })
    await untilSaid(/"actor" cannot be taken from payload\.usr/)
    await stop()
    start({ mapping: { action: 'payload.op', actor: 'payload.user' } })
    await untilRows(0)
    assert.deepEqual(actors(), [undefined, 'dana'])
  })

  const trigger = (body: string) =>
    `CREATE OR REPLACE FUNCTION hold() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN ${body}; END $$;
     CREATE TRIGGER hold BEFORE DELETE ON outbox FOR EACH ROW EXECUTE FUNCTION hold()`
  const FAULTS: readonly [name: string, change: string, advice: RegExp, events: number][] = [
    ['a missing table', 'DROP TABLE outbox', /does not exist/, 0],
    ['a missing privilege', 'REVOKE DELETE ON outbox FROM node', /GRANT SELECT, DELETE ON outbox TO node/, 0],
    ['an unlogged table', 'ALTER TABLE outbox SET UNLOGGED', /SET LOGGED/, 0],
    ['a missing key', 'ALTER TABLE outbox DROP id', /no primary key/, 0],
    ['a table that is no outbox', 'ALTER TABLE outbox DROP action', /no column "action" or "type"/, 0],
    ['a time without a zone', 'ALTER TABLE outbox ADD time timestamp', /timestamptz/, 0],
    ['a reserved name', 'ALTER TABLE outbox ADD sha256 text', /Rename them.*"sha256"/, 0],
    ['hidden rows', 'ALTER TABLE outbox ENABLE ROW LEVEL SECURITY', /Disable row-level security/, 0],
    ['a trigger that keeps rows', trigger('RETURN NULL'), /Remove the trigger/, 1],
    ['a trigger that quotes rows', trigger(`RAISE 'not %', OLD.actor`), /SQLSTATE P0001/, 1],
  ]
  for (const [name, change, advice, events] of FAULTS)
    it(`explains ${name}`, async () => {
      await create(`${UUID}, ${COLUMNS}`)
      await add(SECRET)
      await run(change)
      start()
      await untilSaid(advice)
      assert.equal(host.events().length, events)
    })

  it('refuses wrong settings, without repeating the address', () => {
    const good = { from: 'postgres://db/app', table: 'outbox', source: '//app' }
    const read =
      (...outboxes: object[]) =>
      () =>
        readOutboxes('/', { outboxes })
    assert.throws(
      read({ ...good, from: `mysql://u:${PASSWORD}@db` }),
      new RegExp(`^(?!.*${PASSWORD}).*"from" must be`),
    )
    assert.throws(read({ ...good, source: '//app*' }), /"source" must be/)
    assert.throws(read(good, good), /outboxes\[1\].*listed twice/)
    assert.throws(read({ ...good, mapping: { actor: 'user' } }), /outboxes\[0\].*needs "type" or "action"/)
  })
})
