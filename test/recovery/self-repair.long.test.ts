/** Real nodes meet corrupt files: block files are repaired while the node serves, and fsck names all other files. */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { readdir, readFile, rm, stat, truncate, utimes, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { startNode } from '../../node/app/start.ts'
import { createClient } from '../../node/client/transport.ts'
import { makeObserverFolder } from '../../node/folder/observer.ts'
import { changeSettings } from '../../scripts/support/settings.ts'
import { readGenesis } from '../../src/ledger/genesis.ts'
import { qat } from '../cli/run-qat.ts'
import { blockFilesOf } from '../store/fixture.ts'
import { envelopeJson, event, signedEvent, until } from '../support/cluster.ts'
import { Operator } from '../support/operator.ts'
import { startUsedLedger, type UsedLedger } from '../support/used-ledger.ts'

const STEP_MS = 120_000

describe('a node with corrupt files', function () {
  this.timeout(2 * STEP_MS)
  let cluster: UsedLedger
  let operator: Operator
  const store = () => join(cluster.folder('delta'), 'store')
  const storeStatus = async () => (await cluster.call('delta', 'cluster.status')).store
  const change = async (path: string, at: (bytes: Buffer) => number) => {
    const bytes = await readFile(path)
    bytes[at(bytes)] ^= 1
    await writeFile(path, bytes)
  }
  const submit = async (size: number) => {
    const entry = await signedEvent(cluster.submitter, { data: { padding: 'x'.repeat(size) } })
    await cluster.call('delta', 'entry.submit', { entry: envelopeJson(entry), wait: 'final' })
    return entry.id
  }

  before(async () => {
    cluster = await startUsedLedger()
    operator = await Operator.at(cluster.dir, () => ({ QAT_RPC: cluster.url('delta') }))
  })
  after(() => cluster?.close())

  it('fetches deleted block files from its peers while it serves, and raises an alert', async () => {
    const ids = []
    for (let i = 0; i < 4; i++) ids.push(await submit(25_000))
    await cluster.settled()
    const { scrubbed } = await storeStatus()
    await rm(join(store(), 'blocks'), { recursive: true })
    // This read starts the repair. If the block is still in memory, the next scrub does.
    await cluster.call('delta', 'entry.get', { id: ids[1] }).catch(() => {})
    await submit(25_000)
    await until(async () => {
      const now = await storeStatus()
      return now.scrubbed !== scrubbed && now.repairedBlocks >= ids.length && now.corruptBlocks === 0
    }, STEP_MS)
    await cluster.assertPast('delta')
    for (const id of ids) assert.equal((await cluster.call('delta', 'entry.get', { id })).status, 'final')

    await operator.untilListed(['store-corrupt'], true, STEP_MS)
    assert.match(await operator.follow('store-corrupt', 'qat status'), /^Store +\d+ blocks repaired; scrub/m)
    const metrics = await (await fetch(`${cluster.url('delta')}/metrics`)).text()
    assert.match(metrics, /^qat_store_repairs_total\{kind="block".*\} [1-9]\d*$/m)
  })

  it('tells clients to retry what needs a corrupt block, and keeps running', async () => {
    const padding = 'y'.repeat(25_000)
    const once = event({ data: { padding } })
    const { id } = await cluster.call('delta', 'event.submit', { event: once, wait: 'final' })
    // A node reads its newest block when it starts.
    await submit(100)
    await cluster.settled()
    // Without peers, the block stays corrupt.
    await Promise.all(cluster.names.map((name) => cluster.stop(name)))
    const inEntry = Buffer.from('y'.repeat(30)).toString('base64')
    for (const file of await readdir(join(store(), 'blocks'), { recursive: true, withFileTypes: true })) {
      const path = join(file.parentPath, file.name)
      if (file.isFile() && (await readFile(path)).includes(inEntry))
        await change(path, (bytes) => bytes.indexOf(inEntry))
    }
    await cluster.start('delta')
    const calls = [
      () => cluster.call('delta', 'entry.get', { id }),
      () => cluster.call('delta', 'event.submit', { event: { ...once, subject: 'other' }, wait: 'pending' }),
    ]
    for (const call of calls)
      await assert.rejects(call(), { code: 'unavailable', message: /copy is corrupt/ })
    await Promise.all(['alpha', 'bravo', 'charlie'].map((name) => cluster.start(name)))
    await until(() => calls[0]().then(Boolean, () => false), STEP_MS)
    await cluster.settled()
  })

  it('starts with its keys after its write-ahead log was corrupted while it ran', async () => {
    for (const spoil of [(path) => change(path, () => 20), (path) => truncate(path, 0), rm]) {
      await submit(100)
      await spoil(
        join(
          store(),
          (await readdir(store())).findLast((name) => name.endsWith('.log')),
        ),
      )
      await cluster.stop('delta')
      await cluster.start('delta')
    }
    await submit(100)
    assert.match(cluster.running('delta').status().role, /^(leader|follower)$/)
  })

  it('blames no table for a changed digit in STOPPED, and starts', async () => {
    await cluster.stop('delta')
    const spoil = () => change(join(store(), 'STOPPED'), (bytes) => bytes.indexOf('.ldb ') + 6)
    await spoil()
    const { code, stdout } = await operator.shell(`qat node fsck ${cluster.folder('delta')}`)
    assert.equal(code, 4)
    assert.match(stdout, /Found +1 problem\n\n +- STOPPED is corrupt/)
    await spoil()
    await cluster.start('delta')
    await cluster.settled()
  })

  it('rebuilds a corrupt index file while it takes part, and records no event twice', async () => {
    const once = event()
    const first = await cluster.call('delta', 'event.submit', { event: once, wait: 'final' })
    await cluster.stop('delta')
    await cluster.start('delta')
    const files = (await readdir(join(store(), 'index'))).map((name) => join(store(), 'index', name))
    // In each page, so that the lookup meets it.
    for (const path of files)
      await writeFile(
        path,
        (await readFile(path)).map((byte, at) => (at % 4_096 === 10 ? byte ^ 1 : byte)),
      )
    const again = await cluster.call('delta', 'event.submit', { event: once, wait: 'final' })
    assert.equal(again.index, first.index)
    await submit(100)
    await until(() => !files.some((path) => existsSync(path)), STEP_MS)
    await until(
      async () => (await cluster.call('delta', 'cluster.status')).store.repairedRecords > 0,
      STEP_MS,
    )
  })

  it('repairs the blocks of an observer from its upstream node', async () => {
    const dir = join(cluster.dir, 'observer')
    const { block: genesis, membership } = readGenesis(
      await readFile(join(cluster.folder('alpha'), 'genesis.block')),
    )
    await makeObserverFolder({
      dir,
      genesis: genesis.bytes,
      genesisId: genesis.id,
      membership,
      rpc: { port: 0 },
    })
    // Two must confirm a tombstone.
    const sources = ['alpha', 'bravo'].map((name) => ({ rpc: cluster.url(name) }))
    const start = () => startNode(dir, { sources, logLevel: 'silent', rpc: { openReads: true } })
    const id = await submit(25_000)
    const observer = await start()
    try {
      const { call } = createClient(observer.rpcUrl)
      const { finalSize } = cluster.running('delta').status()
      await until(() => observer.status().finalSize >= finalSize, STEP_MS)
      const files = await blockFilesOf(join(dir, 'store'))
      await rm(join(dir, 'store', 'blocks'), { recursive: true })
      await call('entry.get', { id }).catch(() => {})
      const restored = () => blockFilesOf(join(dir, 'store')).catch(() => [])
      await until(async () => (await restored()).length >= files.length, STEP_MS)
      await until(async () => (await call('cluster.status')).store.corruptBlocks === 0, STEP_MS)
      assert.equal((await call('entry.get', { id })).status, 'final')
    } finally {
      await observer.stop()
    }
  })

  it('is found intact by fsck afterwards, which names a changed key and a changed cursor', async () => {
    await cluster.stop('delta')
    const fsck = () => operator.shell(`qat node fsck ${cluster.folder('delta')}`)
    assert.equal((await fsck()).code, 0)
    const key = join(cluster.folder('delta'), 'cosigner.key')
    const inSeed = (bytes: Buffer) =>
      bytes.findLastIndex((byte, at) => at < 80 && /[b-y]/.test(String.fromCharCode(byte)))
    const original = await readFile(key)
    await change(key, inSeed)
    await writeFile(join(cluster.folder('delta'), 'retention.json'), '{"version":1,"crc32":"00000000"}\n')
    const { code, stdout } = await fsck()
    assert.equal(code, 4)
    assert.match(stdout, /- retention\.json is corrupt.*- cosigner\.key is not/s)
    await writeFile(key, original)
    await rm(join(cluster.folder('delta'), 'retention.json'))
  })

  it('does not start with settings that the disk has changed, and starts after an edit', async () => {
    const path = join(cluster.folder('delta'), 'qat.yaml')
    await writeFile(path, `# A comment.\n${await readFile(path, 'utf8')}`)
    const { atimeMs, mtimeMs } = await stat(path)
    // A whole second is not compared.
    const modified = Math.floor(mtimeMs / 1_000) + 0.5
    await utimes(path, atimeMs / 1_000, modified)
    await cluster.start('delta')
    await cluster.stop('delta')
    await change(path, () => 5)
    await utimes(path, atimeMs / 1_000, modified)
    await assert.rejects(cluster.start('delta'), /qat\.yaml has changed although.*"touch"/)
    const { code, stdout } = await operator.shell(`qat node fsck ${cluster.folder('delta')}`)
    assert.equal(code, 4)
    assert.match(stdout, /- qat\.yaml has changed although/)
    await change(path, () => 5)
  })

  it('repairs a corrupt table from its parity, stops without that, and keeps its keys after a repair', async () => {
    let fatal: unknown
    const node = await startNode(cluster.folder('delta'), {
      logLevel: 'silent',
      onFatal(error) {
        fatal = error
      },
    })
    const tables = (await readdir(store()))
      .filter((name) => name.endsWith('.ldb'))
      .map((name) => join(store(), name))
    const contents = await Promise.all(tables.map((path) => readFile(path)))
    const largest = contents.reduce((a, b) => (b.length > a.length ? b : a))
    // The first block of that table has block 1 or genesis, and no promise.
    const table = tables[contents.indexOf(largest)]
    await until(
      () => existsSync(join(store(), 'parity', `${Number.parseInt(basename(table), 10)}.parity`)),
      STEP_MS,
    )
    await change(table, () => 30)
    await cluster.call('delta', 'block.get', { height: 0 })
    await until(async () => largest.equals(await readFile(table)), STEP_MS)
    await rm(join(store(), 'parity'), { recursive: true })
    await change(table, () => 30)
    await cluster.call('delta', 'block.get', { height: 0 }).catch(() => {})
    await until(() => fatal !== undefined, STEP_MS).finally(() => node.stop())
    assert.equal(fatal.code, 'store-damaged')
    await assert.rejects(cluster.start('delta'), { code: 'store-damaged' })
    const said = await operator.succeed(
      `qat node fsck ${cluster.folder('delta')} --repair --rpc ${cluster.url('alpha')}`,
    )
    assert.match(said, /\.ldb has a corrupt block at byte 0.*Next: qat start/s)
    await cluster.start('delta')
    await cluster.call('delta', 'event.submit', { event: event(), wait: 'final' })
  })

  it('starts with a corrupt secret, and asks the senders of that webhook to retry until it is restored', async () => {
    const [dir, secret] = [cluster.folder('delta'), '0123456789abcdef0123']
    const put = async (hook: string, content: string, modified = 1_700_000_000.5) => {
      await writeFile(join(dir, `${hook}.secret`), content, { mode: 0o600 })
      await utimes(join(dir, `${hook}.secret`), modified, modified)
    }
    const deliver = async (hook: string, token = secret) => {
      const response = await fetch(`${cluster.url('delta')}/webhooks/${hook}`, {
        method: 'POST',
        headers: { authorization: `Bearer ${token}`, 'content-type': 'application/cloudevents+json' },
        body: JSON.stringify({ specversion: '1.0', id: hook, source: '//shop', type: 'order', subject: '7' }),
      })
      await response.arrayBuffer()
      return response.status
    }
    const hooks = ['spoiled', 'intact'].map((name) => {
      return { name, connector: 'cloudevents', secrets: [{ file: `${name}.secret` }], source: '//shop' }
    })
    await cluster.stop('delta')
    for (const { name } of hooks) await put(name, secret)
    await changeSettings(dir, { webhooks: { hooks } })
    await cluster.start('delta')
    await cluster.stop('delta')
    const zeros = '0'.repeat(secret.length)
    await put('spoiled', zeros)
    await cluster.start('delta')
    const statuses = [await deliver('spoiled'), await deliver('spoiled', zeros), await deliver('intact')]
    assert.deepEqual(statuses, [503, 503, 202])
    const disabled = async () => {
      const env = { QAT_RPC: cluster.url('delta'), QAT_TOKEN: cluster.token }
      const { stdout } = await qat(['status'], { env })
      assert.match(stdout, /^Ledger/)
      return [...stdout.matchAll(/^Note +The webhook (\w+) is disabled/gm)].map(([, name]) => name)
    }
    assert.deepEqual(await disabled(), ['spoiled'])
    await assert.rejects(cluster.call('delta', 'node.reload'), /spoiled\.secret has changed although/)
    await put('spoiled', secret, 1_700_000_001.5)
    await cluster.call('delta', 'node.reload')
    assert.equal(await deliver('spoiled'), 202)
    assert.deepEqual(await disabled(), [])
  })
})
