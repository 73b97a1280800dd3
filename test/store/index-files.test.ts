/** The index in files: it answers like a store that has its records in the Kv, whatever happens to the files. */
import assert from 'node:assert/strict'
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { checkFolder } from '../../node/store/check-folder.ts'
import { merge, pack, unpack } from '../../node/store/index/pages.ts'
import { AMENDMENTS, LOOKUPS } from '../../node/store/keys.ts'
import type { Kv } from '../../node/store/kv.ts'
import { LedgerStore } from '../../node/store/ledger-store.ts'
import { openLevel } from '../../node/store/level.ts'
import { openStoreFolder } from '../../node/store/open-store.ts'
import { toHex } from '../../src/bytes.ts'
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
  let twinKv: Kv
  let twin: LedgerStore
  let raw: Kv
  let store: LedgerStore
  const open = async () => {
    raw = await openStoreFolder(folder, { indexBufferBytes: 1 })
    store = await LedgerStore.open(raw, chain.genesis)
  }
  before(async () => {
    chain = await makeChain(8, 8)
    root = await mkdtemp(join(tmpdir(), 'qat-index-'))
    const kv = await openStoreFolder(join(root, 'intact'), { indexBufferBytes: 1 })
    await (await fillStore(kv, chain)).indexes.settle()
    await kv.close()
  })
  beforeEach(async () => {
    folder = await mkdtemp(join(root, 'copy-'))
    cpSync(join(root, 'intact'), folder, { recursive: true })
    twinKv = memoryKv()
    twin = await fillStore(twinKv, chain)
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
    const task = { folder, genesis: chain.genesis, name: 'ada', suite: opensslSuite, onProgress() {} }
    return (await checkFolder(task)).findings.kept.map(({ kind, where }) => `${kind} ${where}`)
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
      assert.deepEqual(await recordsOf(raw, reverse), await recordsOf(twinKv, reverse))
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

  it('are not taken from another chain', async () => {
    const other = await openStoreFolder(join(folder, 'other'))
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
    const search = () => Array.fromAsync(raw.range(LOOKUPS[0]))
    await assert.rejects(search(), refused('store-failed'))
    await assert.rejects(store.reopen(), refused('store-failed'))
    const [newest] = chain.blocks.at(-1).entries
    assert.deepEqual(await store.leaves.recorded(newest), await twin.leaves.recorded(newest))
    writeFileSync(path, bytes)
    await store.indexes.settle()
    await store.reopen()
    await answersLikeTwin()
  })

  it('follow pruning: at once, after a restart, after a rebuild, and when they are rewritten', async () => {
    const amendments = async () => (await Array.fromAsync(raw.range(AMENDMENTS))).length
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
