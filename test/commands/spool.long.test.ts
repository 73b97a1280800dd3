/** `qat agent spool`, the small agent and the shell script, against a real JSON-RPC server with a ledger that only remembers. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { readdir, readFile, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { writeKeyFile } from '../../node/crypto/keyfile.ts'
import { Spool } from '../../node/spool/spool.ts'
import { RefusedError } from '../../src/errors.ts'
import type { JsonObject } from '../../src/json.ts'
import type { Entry } from '../../src/ledger/entry.ts'
import { qat, run, scratch } from '../cli/run-qat.ts'
import { eachEvent, HASH, type Harness, startServer, TOKEN } from '../rpc/fake-service.ts'
import { freePorts } from '../support/free-ports.ts'

const WHAT = ['--source', '//ci', '--type', 'ci.build', '--subject', 'app@1']
const ROOT = fileURLToPath(new URL('../../', import.meta.url))

describe('qat agent spool', function () {
  this.timeout(90_000)
  const { path } = scratch()
  let server: Harness
  let dead: string
  before(async () => {
    server = await startServer({
      submitEvents: eachEvent(({ id }) => {
        if (id === 'bad') throw new RefusedError('not-permitted', 'Not this one.')
        return { id: HASH, status: 'ordered', index: 7, height: 2 }
      }),
    })
    dead = `http://127.0.0.1:${(await freePorts(1))[0]}`
    await writeKeyFile(path('team.key'), 'ML-DSA-65', new Uint8Array(32).fill(9))
  })
  after(() => server.close())
  const sent = () =>
    server.service.asked
      .splice(0)
      .filter(([name]) => name === 'submitEvents')
      .map(([, events]) => (events as JsonObject[]).map(({ id }) => id))

  it('sends no event of one team for the token of another, unless it is told to', async () => {
    const log = (id: string, token: Record<string, string>) =>
      qat(['log', ...WHAT, '--id', id, '--rpc', server.url], { env: { QAT_SPOOL: path('shared'), ...token } })
    const own = { QAT_TOKEN: TOKEN }
    // An imported queue may name nobody at all.
    const events = { specversion: '1.0', id: 'imported', source: '/ci', type: 't', subject: 's' }
    await new Spool(path('shared')).append({ rpc: server.url }, async () => {
      return { last: { number: 1 }, waiting: { events } }
    })
    // The node does not know this token, and the second call has none.
    const others = { theirs: { QAT_TOKEN: 'of-another-team-0123456789' }, nobodys: {} }
    for (const [id, token] of Object.entries(others)) {
      const { code, stderr } = await log(id, token)
      assert.equal(code, 0)
      assert.match(stderr, /The event is kept/)
    }
    assert.equal((await log('mine', own)).code, 0)
    assert.deepEqual(sent(), [['mine']])
    const env = { QAT_SPOOL: path('shared'), ...own }
    assert.equal((await qat(['spool', 'flush', '--rpc', server.url], { env })).code, 0)
    assert.deepEqual(sent(), [['imported'], ['theirs'], ['nobodys']])
  })

  it('hands on what waits, sends it in order, and sets aside what is refused', async () => {
    const [here, there] = [{ QAT_SPOOL: path('here'), QAT_TOKEN: TOKEN }, { QAT_SPOOL: path('there') }]
    for (const id of ['1', 'bad', '2']) await qat(['log', ...WHAT, '--id', id, '--rpc', dead], { env: here })
    const status = await qat(['spool', 'status'], { env: here })
    assert.match(status.stdout, /: 3 entries waiting\n\nWAITING +SINCE +NODE +SIGNED BY\n3 +\S+ +http/)
    assert.equal((await qat(['spool', 'export', path('file')], { env: here })).code, 0)
    assert.equal((await stat(path('file'))).mode & 0o777, 0o600)
    assert.equal((await qat(['spool', 'export', path('file')], { env: here })).code, 5)
    assert.equal((await qat(['spool', 'import', path('file')], { env: there })).code, 0)

    const flushed = await qat(['spool', 'flush', '--rpc', server.url, '--token', TOKEN], { env: there })
    assert.deepEqual([flushed.code, flushed.stdout], [0, '2 entries sent, 0 waiting, 1 refused\n'])
    assert.deepEqual(sent(), [['1', 'bad', '2']])
    const after = await qat(['spool', 'status'], { env: there })
    assert.match(after.stdout, /no events are waiting\n\nREFUSED EVENT +REASON\n\/\/ci bad +Not this one\.\n/)

    const [queue] = await readdir(path('there/queues'))
    await writeFile(path(`there/queues/${queue}/refused/0000000009.json`), 'torn')
    const discarded = await qat(['spool', 'discard'], { env: there })
    assert.match(discarded.stdout, /\/\/ci bad .*\na corrupt file .*\n2 entries removed\n$/)
    const again = await qat(['spool', 'discard', '--json'], { env: there })
    assert.deepEqual(again.json(), [{ discarded: 0, refused: [] }])
  })

  it('signs nothing that was imported, unless the user says so', async () => {
    const key = ['--key', path('team.key')]
    const exportFrom = async (name: string, args: readonly string[]) => {
      const env = { QAT_SPOOL: path(`${name}-origin`) }
      await qat(['log', ...WHAT, '--id', name, '--rpc', dead, ...args], { env })
      await qat(['spool', 'export', path(`${name}.spool`)], { env })
    }
    await exportFrom('for-key', key)
    await exportFrom('for-token', ['--token', TOKEN])
    // A forged entry for another ledger, which the owner of its key would sign for the right one.
    await exportFrom('forged', [...key, '--ledger', 'example.org/other'])
    const env = { QAT_SPOOL: path('importer') }
    for (const name of ['for-key', 'for-token', 'forged'])
      assert.equal((await qat(['spool', 'import', path(`${name}.spool`)], { env })).code, 0)
    const recorded: unknown[] = []
    const ledger = await startServer({
      submit: async ({ id, claims: [claim] }) => {
        if (claim!.ledger !== 'example.org/ledger') throw new RefusedError('wrong-ledger', 'Not this ledger.')
        recorded.push(claim!.id)
        return { id, status: 'ordered', index: 7, height: 2 }
      },
      submitEvents: eachEvent(({ id }) => {
        recorded.push(id)
        return { id: HASH, status: 'ordered', index: 7, height: 2 }
      }),
    })
    const call = (...args: string[]) => qat([...args, '--rpc', ledger.url, '--timeout', '10'], { env })
    try {
      await call('log', ...WHAT, '--id', 'own-key', ...key)
      await call('log', ...WHAT, '--id', 'own-token', '--token', TOKEN)
      assert.deepEqual(recorded, ['own-key', 'own-token'])
      const { stderr } = await call('spool', 'flush', ...key, '--token', TOKEN)
      assert.match(stderr, /give --key and, if you trust who exported it, --imported/)
      assert.deepEqual(recorded.splice(0), ['own-key', 'own-token', 'for-token'])
      await call('spool', 'flush', '--refused', '--imported', ...key)
      assert.deepEqual(recorded.sort(), ['for-key', 'forged'])
    } finally {
      await ledger.close()
    }
  })

  it('misses the newest event, too, if its file is damaged before it was sent', async () => {
    const env = { QAT_SPOOL: path('torn'), QAT_TOKEN: TOKEN }
    // This ledger has nothing.
    const empty = await startServer({ query: async () => ({ entries: [] }) })
    try {
      empty.service.asked.splice(0)
      await qat(['log', ...WHAT, '--rpc', empty.url, '--timeout', '0.01'], { env })
      const queues = path('torn', 'queues')
      const [queue] = await readdir(queues)
      await writeFile(join(queues, queue!, '0000000001.json'), 'torn')
      const { code, stdout } = await qat(['spool', 'verify', '--rpc', empty.url], { env })
      assert.deepEqual([code, /missing: 1$/m.test(stdout)], [1, true], stdout)
    } finally {
      await empty.close()
    }
  })

  it('sends events of one type together, and never one before an earlier one', async () => {
    const env = { QAT_SPOOL: path('types'), QAT_TOKEN: TOKEN }
    for (const [id, type] of Object.entries({ 1: 'a', 2: 'a', 3: 'b', 4: 'a' }))
      await qat(
        ['log', '--source', '//ci', '--subject', 'app@1', '--id', id, '--type', type, '--rpc', dead],
        { env },
      )
    server.service.asked.length = 0
    assert.equal((await qat(['spool', 'flush', '--rpc', server.url], { env })).code, 0)
    assert.deepEqual(sent(), [['1', '2'], ['3'], ['4']])
  })

  it('sends few events in its first call, because a node that is down takes none', async () => {
    const env = { QAT_SPOOL: path('many'), QAT_TOKEN: TOKEN }
    const ids = Array.from({ length: 12 }, (_, i) => `${i}`)
    for (const id of ids) await qat(['log', ...WHAT, '--id', id, '--rpc', dead, '--timeout', '0.01'], { env })
    server.service.asked.length = 0
    assert.equal((await qat(['spool', 'flush', '--rpc', server.url], { env })).code, 0)
    assert.deepEqual(sent(), [ids.slice(0, 8), ids.slice(8)])
  })

  it('signs before it writes if the ledger is known, and writes no secret', async () => {
    const env = { QAT_SPOOL: path('signed'), QAT_PASSPHRASE: '', QAT_TOKEN: TOKEN }
    const args = ['log', ...WHAT, '--key', path('team.key'), '--rpc', dead]
    await qat([...args, '--ledger', 'example.org/ledger'], { env })
    await qat(['log', ...WHAT, '--rpc', dead], { env })
    const files = await readdir(path('signed'), { recursive: true, withFileTypes: true })
    for (const file of files) {
      const name = `${file.parentPath}/${file.name}`
      assert.equal((await stat(name)).mode & 0o077, 0, name)
      if (file.isFile()) assert.ok(!(await readFile(name, 'utf8')).includes(TOKEN))
    }
    // Nobody needs the key to send it.
    server.service.asked.length = 0
    assert.equal((await qat(['spool', 'flush', '--rpc', server.url], { env })).code, 0)
    const [, entry] = server.service.asked.find(([name]) => name === 'submit') as [string, Entry]
    assert.equal(entry.claims[0]?.ledger, 'example.org/ledger')
  })

  it('is in a small package that runs alone on this Node', async () => {
    const launcher = `${ROOT}node/bin/run.js`
    await promisify(execFile)(process.execPath, [
      launcher,
      `${ROOT}scripts/build-agent-package.ts`,
      path('agent'),
    ])
    assert.ok((await stat(path('agent', 'qat.mjs'))).size < 550_000)
    assert.equal(JSON.parse(await readFile(path('agent', 'package.json'), 'utf8')).dependencies, undefined)
    const args = ['log', ...WHAT, '--token', TOKEN, '--rpc', server.url, '--timeout', '10']
    const agent = path('agent', 'qat.mjs')
    const { code, stdout } = await run([agent, ...args])
    assert.deepEqual([code, /Status +ordered/.test(stdout)], [0, true])

    const { stdout: help } = await run([agent, '--help'])
    const commands = [...help.split('Commands:')[1]!.matchAll(/^ {2}([a-z]+) /gm)].map(([, name]) => name!)
    assert.ok(commands.includes('agent'))
    const texts = await Promise.all(commands.map((name) => run([agent, name, '--help'])))
    const named = [help, ...texts.map((each) => each.stdout)].flatMap((text) => [
      ...text.matchAll(/(?:^ *|["|] ?)qat ([a-z]+)/gm),
    ])
    assert.deepEqual(
      new Set(named.map(([, name]) => name).filter((name) => !commands.includes(name!))),
      new Set(),
    )
  })

  it('has a shell script that does the same with curl', async function () {
    const script = `${ROOT}integrations/shell/qat-log.sh`
    const log = (rpc: string, ...args: string[]) => {
      const env = {
        PATH: process.env.PATH,
        QAT_SPOOL: path('sh'),
        QAT_TOKEN: TOKEN,
        QAT_RPC: rpc,
        QAT_TIMEOUT: '9',
      }
      return promisify(execFile)('sh', [script, ...args], { env }).then(({ stderr }) => stderr)
    }
    await promisify(execFile)('curl', ['--version']).catch(() => this.skip())
    server.service.asked.length = 0
    assert.match(await log(dead, '//ci', 't', 'a "b" \\'), /No answer: .* will be sent later\.\n$/)
    assert.equal(await log(server.url, '//ci', 't', 'c', '{"n":1.10}'), '')
    const events = server.service.asked
      .filter(([name]) => name === 'submitEvents')
      .map(([, found]) => (found as JsonObject[])[0]!)
    assert.deepEqual(
      events.map(({ subject, data }) => [subject, JSON.stringify(data)]),
      [
        ['a "b" \\', undefined],
        ['c', '{"n":1.10}'],
      ],
    )
    assert.match(await log(server.url, '//ci', 't', 'd', '{'), /The ledger refused .*json-syntax/)
    assert.deepEqual(await readdir(path('sh')), ['0000000001.json.refused'])
    await assert.rejects(log(server.url, '//ci', 't', 'line\nbreak'), { code: 2 })
  })
})
