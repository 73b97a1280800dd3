/** The index in files: it answers like a store that has its records in the Kv, whatever happens to the files. */
import assert from 'node:assert/strict'
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { Lifecycle } from '../../node/ledger/lifecycle.ts'
import { createLogger } from '../../node/platform/logger.ts'
import { systemDisk } from '../../node/store/base/disk.ts'
import { checkDirectory } from '../../node/store/check/check-directory.ts'
import { IndexFile } from '../../node/store/index/index-file.ts'
import { hashOfKey } from '../../node/store/index/index-view.ts'
import { merge, pack, unpack } from '../../node/store/index/pages.ts'
import type { StoreParts } from '../../node/store/ledger-store.ts'
import { LedgerStore } from '../../node/store/ledger-store.ts'
import { openStoreDirectory } from '../../node/store/open-store.ts'
import { AMENDMENTS, LOOKUPS } from '../../node/store/records/keys.ts'
import { openLevel } from '../../node/store/records/level.ts'
import { toHex, u64 } from '../../src/bytes.ts'
import { sha256 } from '../../src/crypto/hash.ts'
import { refused } from '../ledger/fixture.ts'
import { memoryKv } from '../support/memory-kv.ts'
import { blockFilesOf, type Chain, fillStore, makeChain } from './fixture.ts'

const unpaced = async (work) => work()

async function recordsOf(kv, reverse = false) {
  const records = []
  for (const range of LOOKUPS) {
    for await (const record of kv.range({ ...range, reverse })) records.push(record.map(toHex).join(' '))
  }
  return records
}

describe('the index files', function () {
  this.timeout(60_000)
  let chain: Chain
  let root: string
  let folder: string
  let twin: LedgerStore
  let raw: StoreParts
  let store: LedgerStore
  const open = async () => {
    raw = await openStoreDirectory(folder, { indexBufferBytes: 1 })
    store = await LedgerStore.open(raw, chain.genesis)
  }
  before(async () => {
    chain = await makeChain(8, 8)
    root = await mkdtemp(join(tmpdir(), 'qat-index-'))
    const kv = await openStoreDirectory(join(root, 'intact'), { indexBufferBytes: 1 })
    await (await fillStore(kv, chain)).indexes.settle()
    await kv.close()
  })
  beforeEach(async () => {
    folder = await mkdtemp(join(root, 'copy-'))
    cpSync(join(root, 'intact'), folder, { recursive: true })
    twin = await fillStore(memoryKv(), chain)
  })
  afterEach(() => raw?.close())
  after(() => rm(root, { recursive: true }))

  const files = () =>
    readdirSync(join(folder, 'index'))
      .sort()
      .map((name) => join(folder, 'index', name))
  const flip = (path: string, at: number) => {
    const bytes = readFileSync(path)
    writeFileSync(path, bytes.with(at, bytes.at(at) ^ 1))
  }
  const findings = async () => {
    const task = {
      directory: folder,
      genesis: chain.genesis,
      name: 'ada',
      suite: opensslSuite,
      onProgress() {},
    }
    return (await checkDirectory(task)).findings.kept.map(({ kind, where }) => `${kind} ${where}`)
  }
  async function answersLikeTwin() {
    for (const { entries } of chain.blocks) {
      for (const entry of entries) {
        const again = { hash: new Uint8Array(32), names: entry.names }
        assert.deepEqual(await store.leaves.recorded(entry), await twin.leaves.recorded(entry))
        assert.deepEqual(await store.leaves.recorded(again), await twin.leaves.recorded(again))
      }
    }
    for (const reverse of [false, true]) {
      assert.deepEqual(
        await recordsOf(raw.index.stored, reverse),
        await recordsOf(twin.parts.records, reverse),
      )
    }
  }
  const prune = (height: number) =>
    Promise.all(
      [store, twin].map(({ pruning }) =>
        pruning.prune({
          ...{ height, why: { prunedAt: 1, decision: 1 }, pause: async () => {} },
          isDue: ({ claims }) => claims[0].subject === 'app-1',
        }),
      ),
    )

  it('are merged, and leave no index record in LevelDB', async () => {
    assert.deepEqual(
      files().map((path) => /\d+-\d+/.exec(basename(path))[0]),
      ['0-5', '6-6', '7-7', '8-8'],
    )
    const level = await openLevel(folder)
    assert.deepEqual(await recordsOf(level).finally(() => level.close()), [])
    assert.deepEqual(await findings(), [])
    await open()
    await answersLikeTwin()
  })

  it('merge into pages with the newest version of each record, without tombstones', () => {
    const rows = (step: number, value?: string) =>
      Array.from({ length: 900 / step }, (_, i) => ({ key: `E-key-${1_000 + step * i}`, value }))
    const pages = Array.from(
      merge([rows(1, 'old'), rows(2, 'new'), rows(3)].map((each) => [pack(each)])),
      Buffer.from,
    )
    const expected = rows(1).flatMap(({ key }, i) => (i % 3 ? [{ key, value: i % 2 ? 'old' : 'new' }] : []))
    assert.ok(pages.length > 1)
    assert.deepEqual(
      pages.flatMap((page) => [...unpack(page)]),
      expected,
    )
  })

  const keysFrom = (first: number, count: number) =>
    Array.from({ length: count }, (_, i) => `E${Buffer.from(sha256(u64(first + i))).toString('latin1')}`)
  const fileOf = (pages: Iterable<Buffer>, records: number) =>
    IndexFile.write(
      { disk: systemDisk, directory: join(folder, 'loose') },
      { from: 0, to: 0, blockHash: '00'.repeat(32), records, pages },
    )
  const fileWith = (keys: string[]) =>
    fileOf(merge([[pack(keys.toSorted().map((key) => ({ key, value: 'twelve bytes' })))]]), keys.length)

  it('merge files that take several reads', async () => {
    const keys = [keysFrom(0, 12_000), keysFrom(12_000, 6_000)]
    const inputs = await Promise.all(keys.map(fileWith))
    const merged = await fileOf(merge(inputs.map((file) => file.pages())), 18_000)
    const found = Array.from(merged.rows({ from: 'E', to: 'F', reverse: false }), ({ key }) => key)
    for (const file of [...inputs, merged]) file.close()
    assert.deepEqual(found, keys.flat().sort())
  })

  it('do not take a page of another file for their own', async () => {
    const keys = keysFrom(0, 400).sort()
    // The second has the same first key, like the input of a merge.
    for (const others of [keysFrom(400, 400), keys.filter((_, i) => i % 2 === 0)]) {
      const [file, other] = [await fileWith(keys), await fileWith(others)]
      const path = ({ name }) => join(folder, 'loose', name)
      writeFileSync(path(file), readFileSync(path(other)).subarray(0, 5_000), { flag: 'r+' })
      assert.throws(() => file.find(keys[1], hashOfKey(keys[1])), /corrupt page/)
      for (const each of [file, other]) each.close()
    }
  })

  const DAMAGE = {
    'a corrupt page': () => flip(files()[0], 10),
    'a corrupt footer': () => flip(files()[0], -40),
    'a missing file': () => rmSync(files()[0]),
  }
  for (const [what, damage] of Object.entries(DAMAGE)) {
    it(`are rebuilt after ${what}, which fsck names`, async () => {
      damage()
      assert.match((await findings()).join('\n'), /^index index\/0-5-\S+$/)
      await open()
      const events = []
      store.indexes.watch(({ kind, from, to }) => events.push([kind, from, to]))
      await answersLikeTwin()
      await store.indexes.settle()
      assert.deepEqual(events, [
        ['corrupt', 0, 5],
        ['rebuilt', 0, 5],
      ])
      await raw.close()
      assert.deepEqual(await findings(), [])
    })

    it(`are rebuilt when the scrubber finds ${what} that no read has met`, async () => {
      await open()
      damage()
      await store.scrubbing.verifyFiles(unpaced)
      await store.indexes.settle()
      await raw.close()
      assert.deepEqual(await findings(), [])
    })
  }

  it('lack the newest records after a crash, which is no finding', async () => {
    rmSync(files().at(-1))
    assert.deepEqual(await findings(), [])
    await open()
    await answersLikeTwin()
  })

  it('report a loss that is larger than a crash can explain', async () => {
    rmSync(join(folder, 'index'), { recursive: true })
    await open()
    const events = []
    store.indexes.watch(({ kind, from, to }) => events.push([kind, from, to]))
    await store.indexes.settle()
    assert.deepEqual(events, [
      ['corrupt', 0, 8],
      ['rebuilt', 0, 8],
    ])
  })

  it('are not taken from another chain', async () => {
    const other = await openStoreDirectory(join(folder, 'other'))
    await (await fillStore(other, await makeChain(8, 1))).close()
    rmSync(join(folder, 'index'), { recursive: true })
    cpSync(join(folder, 'other', 'index'), join(folder, 'index'), { recursive: true })
    await open()
    await answersLikeTwin()
  })

  it('refuse to answer while a block for the rebuild is lost, and serve what is intact', async () => {
    const path = (await blockFilesOf(folder)).find((each) => basename(each).startsWith('2-'))
    const bytes = readFileSync(path)
    rmSync(path)
    flip(files()[0], 10)
    await open()
    const search = () => Array.fromAsync(raw.index.stored.range(LOOKUPS[0]))
    await assert.rejects(search(), refused('store-failed'))
    await assert.rejects(store.reopen(), refused('store-failed'))
    const [newest] = chain.blocks.at(-1).entries
    assert.deepEqual(await store.leaves.recorded(newest), await twin.leaves.recorded(newest))
    writeFileSync(path, bytes)
    await store.indexes.settle()
    await store.reopen()
    await answersLikeTwin()
  })

  it('make the node step down if a read waits too long for a rebuild, until that has ended', async () => {
    rmSync(files()[0])
    const slow = Promise.withResolvers<void>()
    const read = (path: string) =>
      basename(path).startsWith('1-') ? slow.promise.then(() => systemDisk.read(path)) : systemDisk.read(path)
    raw = await openStoreDirectory(folder, { disk: { ...systemDisk, read } })
    try {
      store = await LedgerStore.open(raw, chain.genesis, { reserveBytes: 0 })
      store.indexes.waitMs = 1
      let [checkDisk, logged, starts] = [() => {}, () => {}, 0]
      const logger = createLogger('test', 'silent')
      logger.warn = logger.info = () => logged()
      const checked = () => {
        const done = new Promise<void>((resolve) => (logged = resolve))
        checkDisk()
        return done.then(() => new Promise(setImmediate))
      }
      const lifecycle = new Lifecycle({
        ...{ store, logger, onFatal: assert.fail },
        clock: {
          every(_, check) {
            checkDisk = check
            return () => {}
          },
        },
        open: async () => ({ start: () => starts++, halt() {}, async ended() {}, async stop() {} }),
      })
      await lifecycle.open()
      lifecycle.start()
      const [old] = chain.blocks[1].entries
      await store.leaves.recorded(old).catch((error) => lifecycle.failed(error))
      await checked()
      assert.match(lifecycle.suspended.message, /is being rebuilt/)
      assert.equal(starts, 1)
      slow.resolve()
      await store.indexes.settle()
      await checked()
      assert.equal(lifecycle.suspended, undefined)
      assert.equal(starts, 2)
      await answersLikeTwin()
    } finally {
      slow.resolve()
    }
  })

  it('follow pruning: at once, after a restart, after a rebuild, and when they are rewritten', async () => {
    const amendments = async () => (await Array.fromAsync(raw.records.range(AMENDMENTS))).length
    await open()
    for (const height of [2, 7]) await prune(height)
    await answersLikeTwin()
    await raw.close()
    assert.deepEqual(await findings(), [])
    rmSync(files()[0])
    await open()
    await answersLikeTwin()
    await prune(3)
    assert.equal(await amendments(), 3)
    await store.scrubbing.verifyFiles(unpaced)
    await store.indexes.settle()
    assert.equal(await amendments(), 0)
    await answersLikeTwin()
  })
})
