/** The manual's recipe for pgAudit, with a real PostgreSQL and a real node. */
import { deepEqual, doesNotMatch, equal, match } from 'node:assert/strict'
import { appendFile, copyFile, readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import pg from 'pg'
import { createClient } from '../../node/client/transport.ts'
import type { JsonObject } from '../../src/json.ts'
import { example, recipe } from '../sources/manual.ts'
import { type TestCluster, until } from '../support/cluster.ts'
import { type Database, emptyDatabase, startPostgres } from '../support/databases.ts'
import { recordedEvents } from '../support/recorded-events.ts'
import { runHere } from '../support/run-here.ts'
import { startSingleNode } from '../support/single-node.ts'

describe('the log of pgAudit', function () {
  this.timeout(90_000)
  let postgres: Database | undefined
  let cluster: TestCluster
  let logs: string
  let events: JsonObject[]
  before(async function () {
    postgres = await startPostgres(example('pgAudit', 'ini'))
    if (!postgres) return this.skip()
    let url = ''
    await until(async () => {
      url = await emptyDatabase(postgres!.url, 'clinic').catch(() => '')
      return url !== ''
    })
    const run = async (user: string, ...statements: string[]) => {
      const client = new pg.Client(url.replace('qat@', `${user}@`))
      await client.connect()
      try {
        let last: pg.QueryResult | undefined
        for (const statement of statements) last = await client.query(statement)
        return last?.rows[0]
      } finally {
        await client.end()
      }
    }
    const { data_directory: data } = await run(
      'qat',
      'CREATE EXTENSION pgaudit',
      'CREATE TABLE patients (name text); CREATE TABLE "wards, old" (); CREATE TABLE salaries ()',
      'CREATE ROLE nurse LOGIN; GRANT ALL ON patients, "wards, old" TO nurse',
      'SHOW data_directory',
    )
    logs = join(data, 'log')
    cluster = await startSingleNode(async (dir) => {
      await copyFile(recipe('pgaudit.yaml'), join(dir, 'pgaudit.yaml'))
      await appendFile(join(dir, 'qat.yaml'), example('pgAudit', 'yaml').replace('/var/log/pgaudit', logs))
    })
    await run(
      'nurse',
      `INSERT INTO patients\nVALUES ('Confidential, "quoted"')`,
      'SELECT * FROM patients, "wards, old"',
      'SELECT * FROM patients FOR UPDATE',
      'COPY patients TO STDOUT',
      "UPDATE patients SET name = 'Confidential'",
      'DELETE FROM patients',
      'TRUNCATE patients',
      'SELECT * FROM salaries',
    ).catch((error: Error) => match(error.message, /permission denied/))
    await run('stranger').catch((error: Error) => match(error.message, /does not exist/))
    await until(async () => {
      events = await recordedEvents(createClient(cluster.url('alpha')), '*')
      return events.some(({ type }) => type === 'org.postgresql.login.failed')
    })
    await cluster.settled()
  })
  after(async () => {
    await cluster?.close()
    await postgres?.stop()
  })

  it('says who has read or changed which table, without any value', () => {
    const ofNurse = events.flatMap(({ type, data = {} }) => {
      const { actor, object, outcome } = data as JsonObject
      return actor === 'nurse' ? [[type, object, outcome].join(' ').trim()] : []
    })
    deepEqual(ofNurse, [
      'data.created public.patients',
      'data.read public.patients',
      'data.read public."wards, old"',
      'data.read public.patients',
      'data.read public.patients',
      'data.updated public.patients',
      'data.deleted public.patients',
      'data.deleted',
      'org.postgresql.access.denied salaries denied',
    ])
    doesNotMatch(JSON.stringify(events), /Confidential|unreadable|unmapped/)
  })

  it('can be compared with the ledger', async () => {
    const ledger = ['--rpc', cluster.url('alpha'), '--policy', join(cluster.dir, 'policy')]
    const verify = (from: string) => runHere(['source', 'collector', 'verify', from, ...ledger])
    const intact = await verify(logs)
    equal(intact.code, 0, intact.stdout + intact.stderr)
    const name = (await readdir(logs)).find((each) => each.endsWith('.json'))!
    const edited = join(cluster.dir, 'edited.json')
    await writeFile(
      edited,
      (await readFile(join(logs, name), 'utf8')).replace('"user":"qat"', '"user":"other"'),
    )
    match((await verify(edited)).stdout, /The ledger lacks 1 line/)
  })
})
