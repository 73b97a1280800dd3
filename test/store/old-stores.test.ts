/**
 * Stores that earlier releases wrote. `old-stores.json.br` has one for each layout version there was: its files by
 * name, in hex. Those of layouts 1 to 3 hold genesis alone. That of layout 4 is from its first release (f2126c7): two
 * applied blocks, one that is not applied yet, and the entry of that block as a pending one. Another one also has
 * layout 4, and holds an in-toto statement twice, which is not in the index of events. That of layout 5 has one applied
 * block of 13 entries, in a file.
 */

import assert from 'node:assert/strict'
import { cp, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { brotliDecompressSync } from 'node:zlib'
import { openNodeStore } from '../../node/app/open-archive.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { LedgerReader } from '../../node/ledger/reading/reader.ts'
import { createLogger } from '../../node/platform/logger.ts'
import { corruption } from '../../node/store/base/store-error.ts'
import { toRaftBlock } from '../../node/store/chain/raft-log.ts'
import { checkDirectory } from '../../node/store/check/check-directory.ts'
import { LedgerStore } from '../../node/store/ledger-store.ts'
import { openStoreDirectory } from '../../node/store/open-store.ts'
import { checkedKv } from '../../node/store/records/checked-kv.ts'
import { blockKey, LOOKUPS, META } from '../../node/store/records/keys.ts'
import { openLevel } from '../../node/store/records/level.ts'
import { Table } from '../../node/store/records/leveldb/table.ts'
import { layoutOf } from '../../node/store/records/meta.ts'
import { migrateStore } from '../../node/store/transfer/migrate.ts'
import { fromHex, toHex } from '../../src/bytes.ts'
import { decodeEntry, signEntry } from '../../src/ledger/entry.ts'
import { createGenesis, type Genesis } from '../../src/ledger/genesis.ts'
import { policyOf } from '../../src/ledger/membership.ts'
import { bundleFromTexts } from '../../src/light/bundle.ts'
import { verifyBundle } from '../../src/light/verify.ts'
import { ADA, ALICE, adminSigner, CI, EVENT, exampleGenesis, PARAMETERS, refused } from '../ledger/fixture.ts'
import { blockFilesOf, fillStore, makeChain, recordsOf, VOTED } from './fixture.ts'

describe('a store of an earlier release', function () {
  this.timeout(30_000)
  let dir: string
  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'qat-old-'))
    const packed = await readFile(new URL('./old-stores.json.br', import.meta.url))
    const stores: Record<string, Record<string, string>> = JSON.parse(String(brotliDecompressSync(packed)))
    for (const [version, files] of Object.entries(stores)) {
      for (const [name, hex] of Object.entries(files)) {
        await mkdir(dirname(join(dir, version, name)), { recursive: true })
        await writeFile(join(dir, version, name), fromHex(hex, hex.length / 2))
      }
    }
  })
  after(() => rm(dir, { recursive: true }))

  const check = async (version: string, given?: Genesis) => {
    const genesis = given ?? (await exampleGenesis())
    const task = { directory: join(dir, version), genesis, name: 'ada', suite: opensslSuite }
    return checkDirectory({ ...task, onProgress: () => {} })
  }

  for (const version of ['4', '5']) {
    it(`leaves layout ${version} only if its node gets an archive`, async () => {
      const folder = join(dir, `archived-${version}`)
      await cp(join(dir, version), folder, { recursive: true })
      const layouts = []
      for (const archive of [undefined, join(dir, 'archive')]) {
        const kv = await openNodeStore(folder, { archive }, createLogger('ada', 'silent'))
        layouts.push([layoutOf(await kv.records.get(META.version)), kv.archive?.state.address])
        await kv.close()
      }
      assert.deepEqual(layouts, [
        [Number(version), undefined],
        [6, join(dir, 'archive')],
      ])
    })
  }

  for (const version of ['1', '2']) {
    it(`is refused with layout ${version}, by the node and by fsck`, async () => {
      const open = async () => {
        const parts = await openStoreDirectory(join(dir, version), { create: false })
        await LedgerStore.open(parts, await exampleGenesis()).finally(() => parts.close())
      }
      await assert.rejects(open, (error: Error) => {
        assert.match(error.message, new RegExp(`layout version ${version}; this program reads 4 to 6`))
        return refused('store-version')(error)
      })
      await assert.rejects(check(version), refused('store-version'))
    })
  }

  it('is read with layout 4, and fsck finds nothing wrong', async () => {
    const { findings, store: report } = await check('4')
    assert.deepEqual([findings.kept, report?.height, report?.entries], [[], 2, 3])
    const kv = await openStoreDirectory(join(dir, '4'), { create: false })
    try {
      const store = await LedgerStore.open(kv, await exampleGenesis())
      assert.deepEqual(await store.log.hardState(), VOTED)
      assert.equal((await store.log.blocksFrom(0)).length, 4)
      assert.equal((await store.promises.cosigned())?.size, store.tip.size)
      assert.equal(await store.promises.recovering(), undefined)
      assert.match((await store.certificates.newest())!, new RegExp(`\n${store.tip.size}\n`))
      const [pending] = await store.pending.all()
      assert.deepEqual(decodeEntry(pending!).claims[0]?.source, EVENT.source)
      const found: number[] = []
      const range = { from: 0, to: store.tip.size, reverse: false }
      for await (const { leaves } of store.leaves.search({ source: EVENT.source }, range))
        found.push(...leaves)
      assert.equal(found.length, 2)
      // The certificate of that time proves the entries now.
      const { genesis, tip, members } = store
      const policy = policyOf(genesis.parameters.ledger, members.newest)
      const note = await store.certificates.newest()
      const reader = new LedgerReader(store, { size: tip.size, sequence: 0, note, policyAt: () => policy })
      for (const index of found) {
        const { id } = await reader.entryAt(index)
        const verdict = await verifyBundle(opensslSuite, bundleFromTexts(await reader.bundle(id)))
        assert.ok(verdict.ok, JSON.stringify(verdict))
      }
    } finally {
      await kv.close()
    }
  })

  it('keeps layout 4 when it gets a large block, which a new store puts into a file', async () => {
    const chain = await makeChain(1, 16)
    const { block } = chain.blocks[0]!
    const [old, fresh] = [join(dir, 'goes on'), join(dir, 'new')]
    await cp(join(dir, '4'), old, { recursive: true })
    const store = await LedgerStore.open(await openStoreDirectory(old), chain.genesis)
    await store.log.put({ blocks: [{ ...toRaftBlock(block), height: 4 }] })
    await store.close()
    await (await fillStore(await openStoreDirectory(fresh), chain)).close()
    /** What the release before finds: it reads LevelDB alone, and refuses any layout but 4. */
    const found = async (folder: string, height: number) => {
      const kv = checkedKv(await openLevel(folder))
      const [version, bytes] = await kv.getMany([META.version, blockKey(height)]).finally(() => kv.close())
      return [layoutOf(version), bytes?.length === block.bytes.length, (await blockFilesOf(folder)).length]
    }
    assert.deepEqual(await found(old, 4), [4, true, 0])
    assert.deepEqual(await found(fresh, 1), [6, false, 1])
  })

  it('has each table verified once with layout 4, which is opened twice', async () => {
    const folder = join(dir, 'verified once')
    await cp(join(dir, '4'), folder, { recursive: true })
    await (await openLevel(folder)).close()
    const { verify } = Table.prototype
    const verified: number[] = []
    Table.prototype.verify = function () {
      verified.push(this.info.number)
      return verify.call(this)
    }
    try {
      const kv = await openStoreDirectory(folder)
      const atOpening = [...verified]
      await kv.close()
      assert.ok(atOpening.length > 0)
      assert.deepEqual(atOpening, [...new Set(atOpening)])
    } finally {
      Table.prototype.verify = verify
    }
  })

  it('is read with layout 5, and fsck finds nothing wrong', async () => {
    const { findings, store: report } = await check('5')
    assert.deepEqual([findings.kept, report?.height, report?.entries], [[], 1, 13])
    const kv = await openStoreDirectory(join(dir, '5'), { create: false })
    try {
      const store = await LedgerStore.open(kv, await exampleGenesis())
      const last = store.tip.size - 2
      assert.equal((await store.leaves.recorded(await store.chain.entry(last))).leaf, last)
      assert.equal((await blockFilesOf(join(dir, '5'))).length, 1)
    } finally {
      await kv.close()
    }
  })

  for (const layout of ['4', '5']) {
    it(`is migrated from layout ${layout} with all its records, also after an interruption`, async () => {
      const name = `migrated ${layout}`
      const folder = join(dir, name)
      await cp(join(dir, layout), folder, { recursive: true })
      const read = async (opening, ranges) => {
        const kv = await opening
        const records = await Promise.all(ranges.map((range) => Array.fromAsync(kv.range(range))))
        await kv.close()
        return records.flat()
      }
      const content = async () => {
        const parts = await openStoreDirectory(folder)
        const records = await recordsOf(parts).finally(() => parts.close())
        return records.filter(([key]) => key !== toHex(META.version))
      }
      const before = await content()
      const old = await read(openLevel(folder), LOOKUPS)
      await assert.rejects(
        migrateStore(folder, () => assert.fail('interrupted')),
        /interrupted/,
      )
      assert.deepEqual(await content(), before)
      assert.deepEqual([await migrateStore(folder), await migrateStore(folder)], [true, false])
      assert.deepEqual(await read(openLevel(folder), LOOKUPS), [])
      // As after a crash that follows the change of the version record.
      const level = await openLevel(folder)
      await level.write(
        old.map(([key, value]) => ({ key, value })),
        true,
      )
      assert.equal(layoutOf(await checkedKv(level).get(META.version)), 6)
      await level.close()
      assert.deepEqual(await content(), before)
      assert.deepEqual((await check(name)).findings.kept, [])
      assert.equal(await migrateStore(folder), true)
    })
  }

  it('may lack in-toto statements in an index: fsck says so, and the node adds them when it starts', async () => {
    const old = '4, with a statement'
    const genesis = await createGenesis(
      PARAMETERS,
      [ALICE, ADA, { ...CI, sources: ['in-toto'] }],
      [adminSigner],
    )
    const { findings } = await check(old, genesis)
    assert.deepEqual(
      findings.kept.map(({ kind, where }) => [kind, where]),
      [
        ['earlier', 'index of events, block 1'],
        ['earlier', 'index of events, block 2'],
      ],
    )
    assert.match(findings.kept[0]!.what, /the node adds it when it starts/)
    assert.equal(findings.forgetful, false, 'a repair would ask for new keys')
    const kv = await openStoreDirectory(join(dir, old), { create: false })
    try {
      const store = await LedgerStore.open(kv, genesis)
      const last = store.tip.size - 2
      const { envelope } = decodeEntry((await store.chain.leaf(last))!)
      const signer = opensslSuite.signer('ML-DSA-65', new Uint8Array(32).fill(4))
      const again = await signEntry(envelope.payloadType, envelope.payload, signer)
      assert.equal((await store.leaves.recorded(again)).event, undefined)
      // The ledger has the statement twice, because its second signature made it another entry.
      assert.deepEqual([await store.leaves.addStatements(), await store.leaves.addStatements()], [1, 0])
      assert.equal((await store.leaves.recorded(again)).event, last)
      // Each start reads the oldest statement, whose block may be lost.
      const { leaf } = store.chain
      store.chain.leaf = (index) =>
        index < last ? Promise.reject(corruption('A block is missing.')) : leaf.call(store.chain, index)
      assert.equal(await store.leaves.addStatements(), 0)
      store.chain.leaf = leaf
      assert.deepEqual([await store.values.addMissing(), await store.values.addMissing()], [2, 0])
    } finally {
      await kv.close()
    }
    assert.deepEqual((await check(old, genesis)).findings.kept, [])
  })
})
