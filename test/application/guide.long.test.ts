/** Follows the application guide as written, and searches all that it leaves behind for the patients' ids and data. */
import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { delimiter, dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { scratch } from '../cli/run-qat.ts'
import { emptyDatabase, type LocalDatabase, startPostgres } from '../support/databases.ts'
import { freeDevnetPort } from '../support/free-ports.ts'
import { chapterOf, commandsOf, GuideShell, writeQat } from '../support/guide-shell.ts'
import { GUIDE, sql } from '../support/outbox-table.ts'
import { foundBelow, foundIn } from './search-files.ts'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
const NODES = ['alpha', 'bravo', 'charlie', 'delta']
const PATIENT = ['MRN-4711', 'Anna Example', 'bronchitis', 'pneumonia']
const OTHER_PATIENT = ['MRN-4712', 'Ben Sample', 'depression']
/** Recorded in clear. Finding it shows that a search reaches the events. */
const ACTOR = 'radiologist'
const ACCESSES = [
  /reception +create +chart +success +admission\n.*Anna Example/,
  /internist +update +chart +success +treatment\n.*bronchitis/,
  /radiologist +update +chart +success +treatment\n.*bronchitis.*pneumonia/,
  /accountant +read +chart +success +billing/,
  /trainee +read +chart +denied +curiosity/,
]

const binary = (hex: string): string => Buffer.from(hex, 'hex').toString('latin1')

describe('the guide to an audit trail for applications', function () {
  this.timeout(300_000)
  const { path } = scratch()
  const inWork = (name: string) => path(join('hospital-audit', name))
  const secrets = [...PATIENT, ...OTHER_PATIENT, binary(hash('sha256', PATIENT[0]!))]
  let server: LocalDatabase | undefined
  let shell: GuideShell
  let port: number
  let mirror: string
  let disclosure: Buffer

  /** Returns what each command has printed. */
  async function follow(chapter: string): Promise<string[]> {
    const ports = { 8480: `${port}`, 5432: new URL(server!.url).port }
    const printed: string[] = []
    for (const command of commandsOf(chapterOf(GUIDE, chapter)))
      printed.push(await shell.run(command.replace(/\b(?:8480|5432)\b/g, (given) => ports[given])))
    return printed
  }

  const updateMirror = () =>
    shell.run(`qat export mirror --to ${mirror} --once --token "$(cat ledger/token)"`)

  /** Searches the home directory, which has the nodes, their logs, the commands' caches and the proofs, and then the mirror. */
  async function assertNoSecrets(): Promise<void> {
    const found = await foundBelow(path(), [...secrets, ACTOR])
    assert.deepEqual(
      found.filter((line) => !line.endsWith(ACTOR)),
      [],
    )
    for (const name of [...NODES.map((node) => `ledger/${node}/`), 'accesses.zip', 'accesses.html'])
      assert.ok(
        found.some((line) => line.includes(name)),
        name,
      )
    const dump = await shell.run(`pg_dump ${mirror}`)
    assert.deepEqual(foundIn(Buffer.from(dump), [...secrets, ACTOR]), [ACTOR])
  }

  async function whileNodesPause(work: () => Promise<void>): Promise<void> {
    await shell.run('kill -STOP $(cat pids)')
    await work().finally(() => shell.run('kill -CONT $(cat pids)'))
  }

  before(async function () {
    server = await startPostgres()
    if (!server) return this.skip()
    // The guide's users must log in with their passwords.
    const [{ hba_file }] = await sql(server.url, 'SHOW hba_file')
    await writeFile(hba_file, 'host all qat 127.0.0.1/32 trust\nhost all all 127.0.0.1/32 scram-sha-256\n')
    await sql(server.url, 'SELECT pg_reload_conf()')
    mirror = await emptyDatabase(server.url, 'mirror')
    port = await freeDevnetPort(NODES.length)
    await writeQat(path())
    shell = new GuideShell(ROOT, [path(), dirname(process.execPath)].join(delimiter), {
      ...{ HOME: path(), QAT_RPC: `http://127.0.0.1:${port}` },
      ...{ PGHOST: '127.0.0.1', PGPORT: new URL(server.url).port, PGUSER: 'qat' },
    })
  })
  after(async () => {
    await shell?.close()
    await server?.stop()
  })

  it('records the accesses of the example, on a ledger that nobody reads without a token', async () => {
    await follow('1.')
    assert.match((await follow('2.')).join(''), /data\.patient +encrypted +MRN-1\n.*data\.actor +clear/s)
    await follow('3.')
    secrets.push(/[\w-]{36}/.exec(await shell.run('echo $NODE_PASSWORD'))![0])
    assert.match(await shell.run('! env -u QAT_TOKEN qat query'), /token/)
    assert.match(await shell.run('! psql "$DATABASE_URL" -c "DELETE FROM audit_outbox"'), /permission denied/)
  })

  it('lists and proves every access to one record', async () => {
    const [, listed, , verified] = await follow('4.')
    assert.match(verified!, /NONE IS MISSING/)
    for (const printed of [listed!, verified!]) {
      for (const access of ACCESSES) assert.match(printed, access)
      assert.equal(printed.match(/ chart /g)!.length, ACCESSES.length)
    }
    await shell.run(
      'qat prove --complete --data-subject MRN-4711 --reader-key privacy.key --from "$JANUARY" --out accesses.html --disclosure page.json',
    )
    await rm(inWork('page.json'))
    disclosure = await readFile(inWork('accesses.json'))
    secrets.push(...JSON.parse(disclosure.toString()).salts.map(binary))
  })

  it('gives the patient nothing about the other one', async () => {
    await updateMirror()
    const [{ subject }] = await sql(
      mirror,
      `SELECT subject FROM audit_logs WHERE data ->> 'actor' = 'psychiatrist'`,
    )
    assert.match(subject, /^person:/)
    for (const name of ['accesses.zip', 'accesses.html', 'accesses.json'])
      assert.deepEqual(foundIn(await readFile(inWork(name)), [...OTHER_PATIENT, 'psychiatrist', subject]), [])
    assert.deepEqual(foundIn(disclosure, PATIENT), PATIENT)
  })

  it("has no patient's id or data in a node, a mirror or a proof", async () => {
    await rm(inWork('accesses.json'))
    await whileNodesPause(assertNoSecrets).finally(() => writeFile(inWork('accesses.json'), disclosure))
  })

  it('erases one patient, whose events nobody finds or opens any more', async () => {
    const [{ entry }] = await sql(
      mirror,
      `SELECT entry_id AS entry FROM audit_logs WHERE data ->> 'actor' = '${ACTOR}'`,
    )
    const open = async () => (await shell.try(`qat privacy open ${entry} --reader-key privacy.key`)).printed
    assert.match(await open(), /pneumonia/)
    const [, , , erased, other] = await follow('5.')
    assert.match(erased!, /erased/)
    assert.match(other!, /psychiatrist.*\n.*depression/)
    const opened = await open()
    assert.match(opened, /erased/)
    assert.deepEqual(foundIn(Buffer.from(opened), secrets), [])
  })

  it('has none of them after the erasure either', async () => {
    await updateMirror()
    await follow('Clean up')
    await assertNoSecrets()
  })
})
