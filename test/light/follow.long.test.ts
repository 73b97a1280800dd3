/** `qat ledger follow` and `qat ledger checkpoint compare`, with servers that are honest, behind, or show another history. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { copyFile, mkdir, writeFile } from 'node:fs/promises'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { dirname, join } from 'node:path'
import { storeFiles } from '../../node/sinks/tiles/store-files.ts'
import { concat, fromUtf8, utf8 } from '../../src/bytes.ts'
import type { JsonObject } from '../../src/json.ts'
import { policyOf } from '../../src/ledger/membership.ts'
import type { ReadFile } from '../../src/light/tile-source.ts'
import { encodePolicyUpdates } from '../../src/light/updates.ts'
import { leafHash } from '../../src/merkle/hash.ts'
import { printPolicy } from '../../src/notes/policy.ts'
import { qat, refusal, scratch } from '../cli/run-qat.ts'
import { LEDGER } from '../ledger/fixture.ts'
import { fillStore, makeChain } from '../store/fixture.ts'
import { memoryKv } from '../support/memory-kv.ts'
import { certify, exampleUpdate, LEAF, nextCosigner, sequelLeaves, treeOf } from './fixture.ts'

const [BLOCKS, EARLIER] = [6, 3]

describe('qat ledger follow', function () {
  this.timeout(60_000)
  const { path } = scratch()
  const servers: Server[] = []
  /** Serves what `read` returns at the time of a request. */
  async function serve(read: () => ReadFile, onPost: (body: string) => void = () => {}): Promise<string> {
    const server = createServer(async (request, response) => {
      if (request.method === 'POST') {
        let body = ''
        for await (const chunk of request) body += chunk
        onPost(body)
        response.end()
        return
      }
      const file = await read()(request.url!.slice(1))
      response.writeHead(file ? 200 : 404).end(file)
    })
    servers.push(server)
    server.listen(0, '127.0.0.1')
    await once(server, 'listening')
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  }
  after(() => {
    for (const server of servers) server.close()
  })

  let [small, whole, fork] = [] as ReadFile[]
  let [shown, growing, lying] = [undefined as ReadFile | undefined, '', '']
  before(async () => {
    const chain = await makeChain(BLOCKS, 2, EARLIER)
    small = await storeFiles(await fillStore(memoryKv(), chain, EARLIER - 1))
    whole = await storeFiles(await fillStore(memoryKv(), chain))
    fork = await storeFiles(await fillStore(memoryKv(), await makeChain(BLOCKS, 2)))
    growing = await serve(() => shown!)
    lying = await serve(() => fork!)
    await writeFile(path('policy'), printPolicy(policyOf(LEDGER, chain.genesis.membership)))
    await writeFile(path('genesis'), chain.genesis.block.bytes)
  })
  const light = (...args: string[]) =>
    qat(['light', '--once', '--policy', path('policy'), '--json', ...args], { cwd: dirname(path('x')) })

  it('follows a ledger between runs, and prints the new entries', async () => {
    const state = ['--state', path('state')]
    shown = small
    const first = await light(growing, ...state)
    assert.deepEqual([first.code, first.stderr], [0, ''])
    assert.equal(first.json().at(-1)!.ledger, LEDGER)
    shown = whole
    const { code, json } = await light(growing, '--subject', 'app-1', ...state)
    assert.equal(code, 0)
    const lines = json()
    assert.deepEqual(
      lines.filter(({ alert }) => alert).map(({ alert }) => alert),
      ['members-changed'],
    )
    // One in each block after the first two.
    const entries = lines.filter(({ entry }) => entry)
    assert.deepEqual(
      entries.map(({ payload }) => (payload as JsonObject).id),
      ['build-3-1', 'build-4-1', 'build-5-1', 'build-6-1'],
    )
    shown = small
    const rollback = await light(growing, ...state)
    assert.deepEqual([rollback.code, rollback.json()[0]!.alert], [1, 'rollback'])
  })

  it('remembers a certificate whose entries a server withholds, and reads them later', async () => {
    const check = async (read: ReadFile) => {
      shown = read
      const { json } = await light(growing, '--subject', 'app-1', '--state', path('withheld'))
      const lines = json()
      return {
        alerts: lines.flatMap(({ alert }) => alert ?? []),
        entries: lines.flatMap(({ payload }) => (payload as JsonObject | undefined)?.id ?? []),
      }
    }
    await check(small!)
    const withheld = await check(async (file) =>
      file.startsWith('tile/entries/') ? undefined : whole!(file),
    )
    assert.deepEqual(withheld, { alerts: ['members-changed', 'invalid'], entries: [] })
    assert.deepEqual(await check(small!), { alerts: ['rollback', 'not-compared'], entries: [] })
    const entries = ['build-3-1', 'build-4-1', 'build-5-1', 'build-6-1']
    assert.deepEqual(await check(whole!), { alerts: [], entries })
    assert.deepEqual(await check(whole!), { alerts: [], entries: [] })
  })

  it('prints each new entry once, also if no place could send all of them', async () => {
    const chain = await makeChain(3, 100)
    const files = await storeFiles(await fillStore(memoryKv(), chain))
    const state = ['--state', path('interrupted')]
    shown = await storeFiles(await fillStore(memoryKv(), chain, 1))
    assert.equal((await light(growing, ...state)).code, 0)
    const printed: unknown[] = []
    const print = async (read: ReadFile) => {
      shown = read
      const { code, json } = await light(growing, '--entries', ...state)
      const lines = json()
      printed.push(...lines.filter(({ entry }) => entry).map(({ index }) => index))
      return [code, ...lines.flatMap(({ alert }) => (alert ? [alert] : []))]
    }
    const lacking: ReadFile = async (name) => (/entries\/001/.test(name) ? undefined : files(name))
    assert.deepEqual(await print(lacking), [1, 'invalid'])
    assert.ok(printed.length > 0 && printed.length < 200)
    assert.deepEqual([await print(files), await print(files)], [[0], [0]])
    assert.equal(printed.length, 200)
    assert.equal(new Set(printed).size, 200)
  })

  it('begins with the place that answers', async () => {
    shown = whole
    await mkdir(path('pins'))
    await copyFile(path('policy'), path('pins/payments.policy'))
    const { code, json } = await qat(['light', 'http://127.0.0.1:1', growing, '--once', '--json'], {
      env: { QAT_POLICIES: path('pins') },
    })
    assert.deepEqual([code, json()[0]!.alert, json().at(-1)!.ledger], [3, 'unreachable', LEDGER])
  })

  it('raises an alert about a second history, with evidence for anybody', async () => {
    shown = whole
    const posted: string[] = []
    const webhook = await serve(
      () => whole!,
      (body) => posted.push(body),
    )
    const { code, json } = await light(growing, lying, '--webhook', webhook)
    assert.equal(code, 1)
    const alert = json().find((line) => line.alert === 'split-view')!
    assert.equal(alert.source, lying)
    const [file] = alert.files as string[]
    const evidence = await qat(['evidence', 'verify', file!, '--genesis', path('genesis'), '--json'], {
      cwd: dirname(path('x')),
    })
    assert.equal(evidence.code, 0, evidence.stdout)
    assert.equal(evidence.json()[0]!.accused, 'ada')
    const event = posted.map((body) => JSON.parse(body)).find(({ subject }) => subject === 'split-view')
    assert.equal(event.specversion, '1.0')
    assert.equal(event.data.evidence.length, 1)
  })

  it('sends an alert with the next run if the webhook was down', async () => {
    shown = small
    const state = ['--state', path('webhook-down')]
    await light(growing, ...state)
    shown = whole
    const { json } = await light(growing, ...state, '--webhook', 'http://127.0.0.1:1/')
    assert.ok(json().some(({ alert }) => alert === 'members-changed'))
    const posted: string[] = []
    const webhook = await serve(
      () => whole!,
      (body) => posted.push(JSON.parse(body).subject),
    )
    for (let run = 0; run < 2; run++) await light(growing, ...state, '--webhook', webhook)
    assert.deepEqual(posted, ['members-changed'])
  })

  it('refuses the state of another ledger', async () => {
    shown = whole
    await light(growing, '--state', path('mine'))
    const other = printPolicy(policyOf('other.example/log', (await makeChain(1, 1)).genesis.membership))
    await writeFile(path('other'), other)
    const { code, stdout, stderr } = await qat([
      'light',
      '--once',
      '--json',
      growing,
      '--state',
      path('mine'),
      '--policy',
      path('other'),
    ])
    assert.deepEqual([code, /one --state file for each ledger/.test(stdout + stderr)], [2, true])
  })

  it('says which place is behind', async () => {
    shown = small
    const steady = await serve(() => whole!)
    const { code, json } = await light(steady, growing)
    assert.equal(code, 0)
    const behind = json().at(-1)!.behind as JsonObject[]
    assert.deepEqual(
      behind.map(({ source }) => source),
      [growing],
    )
  })

  it('ends with 3 if nobody answers, and with 6 without a policy', async () => {
    const silent = await light('http://127.0.0.1:1')
    assert.equal(silent.code, 3, silent.stdout)
    assert.equal((await qat(['light', growing, '--once'])).code, 6)
  })

  it('names the place where there is no ledger, which is no alert', async () => {
    const site = await serve(() => async () => utf8('<!doctype html>'))
    const nothing = await serve(() => async () => undefined)
    await mkdir(path('empty'))
    for (const place of [site, nothing, path('empty'), path('absent'), '127.0.0.1:8480']) {
      for (const args of [
        ['light', place, '--once'],
        ['checkpoint', 'compare', site, place],
      ]) {
        const { exit, message } = await refusal(args)
        assert.equal(exit, 5, message)
        if (args[0] === 'light') assert.ok(message.includes(place), message)
      }
    }
    assert.match((await refusal(['light', '127.0.0.1:8480', '--once'])).message, /begins with http:\/\//)
    const tls = await refusal(['light', nothing.replace('http:', 'https:'), '--once'])
    assert.deepEqual([tls.exit, /does not speak TLS. Did you mean http:/.test(tls.message)], [3, true])
  })

  it('reads nodes that demand tokens, and gives each token to one server only', async () => {
    shown = whole
    await writeFile(path('closed.note'), fromUtf8((await small!('checkpoint'))!))
    const given: string[] = []
    const closed = createServer(async (request, response) => {
      given.push(request.headers.authorization ?? 'none')
      const isKnown = request.headers.authorization === 'Bearer right'
      const file = isKnown ? await whole!(request.url!.slice(1)) : 'No token.'
      response.writeHead(isKnown ? (file ? 200 : 404) : 401).end(file)
    })
    servers.push(closed)
    closed.listen(0, '127.0.0.1')
    await once(closed, 'listening')
    const url = `http://127.0.0.1:${(closed.address() as AddressInfo).port}`
    const compare = ['checkpoint', 'compare', path('closed.note'), url, '--policy', path('policy')]
    const refused = await refusal(compare)
    assert.deepEqual([refused.exit, /may not be read: No token/.test(refused.message)], [5, true])
    const read = await qat([...compare, '--token', 'right', '--json'])
    assert.deepEqual([read.code, read.json()[0]!.relation], [0, 'extends'])
    given.length = 0
    const second = await refusal(['checkpoint', 'compare', growing, url, '--token', 'right'])
    assert.deepEqual([second.exit, given], [5, ['none']])
    const audit = ['audit', '--tiles', growing, '--against', url, '--policy', path('policy'), '--json']
    const compared = await qat([...audit, '--token', 'other', '--token', 'right'])
    assert.deepEqual([compared.code, compared.json()[0]!.findings], [0, []])
  })

  it('finds out from any of the places which ledger it is', async () => {
    shown = whole
    const { exit, message } = await refusal(['light', path('absent'), growing, '--once'])
    assert.deepEqual([exit, message.includes(`the ledger ${LEDGER} from somebody you trust`)], [6, true])
  })

  it('advises nobody to delete a file that is no state', async () => {
    const { exit, message } = await refusal(['light', growing, '--once', '--state', path('policy')])
    assert.deepEqual([exit, /policy is not what "qat ledger follow" has saved/.test(message)], [5, true])
    assert.doesNotMatch(message, /[Dd]elete/)
  })

  it('compares certificates from anywhere', async () => {
    shown = whole
    await writeFile(path('old.note'), fromUtf8((await small!('checkpoint'))!))
    await writeFile(path('fork.note'), fromUtf8((await fork!('checkpoint'))!))
    const compare = (...args: string[]) =>
      qat(['checkpoint', 'compare', ...args, '--policy', path('policy'), '--json'], {
        cwd: dirname(path('x')),
      })
    const extended = await compare(path('old.note'), lying)
    assert.equal(extended.code, 1)
    assert.equal(extended.json()[0]!.relation, 'contradiction')
    assert.equal((await compare(path('old.note'), path('fork.note'))).code, 6, 'no consistency proof')
    await mkdir(path('no-tiles'))
    await writeFile(path('no-tiles', 'checkpoint'), fromUtf8((await whole!('checkpoint'))!))
    const without = await compare(path('old.note'), path('no-tiles'))
    assert.equal(without.code, 6, 'the log lacks the tiles for a consistency proof')
    const same = await compare(path('fork.note'), path('fork.note'))
    assert.deepEqual([same.code, same.json()[0]!.relation], [0, 'same'])
    for (const args of [
      [path('old.note'), growing],
      [growing, path('old.note')],
    ]) {
      const { code, json } = await compare(...args)
      assert.deepEqual([code, json()[0]!.relation], [0, 'extends'])
      assert.equal((json()[0]!.asOf as JsonObject).size, json()[0]!.larger)
    }
  })

  it('compares certificates from before and after a validator has changed its key', async () => {
    const leaves = await sequelLeaves()
    const log = path('rotated')
    for (const folder of ['tile/0/000.p', 'policy-updates'])
      await mkdir(join(log, folder), { recursive: true })
    await writeFile(join(log, 'checkpoint'), await certify(treeOf(leaves).checkpoint, nextCosigner))
    await writeFile(join(log, `tile/0/000.p/${leaves.length}`), concat(...leaves.map(leafHash)))
    await writeFile(join(log, 'policy-updates/1'), encodePolicyUpdates([await exampleUpdate()]))
    await writeFile(path('before.note'), await certify(treeOf(leaves.slice(0, LEAF.change)).checkpoint))
    const args = [path('before.note'), log, '--policy', path('policy'), '--json']
    const { code, stdout, stderr, json } = await qat(['checkpoint', 'compare', ...args])
    assert.equal(code, 0, stdout + stderr)
    assert.equal(json()[0]!.relation, 'extends')
  })
})
