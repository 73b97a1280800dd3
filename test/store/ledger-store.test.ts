/** A store that was damaged, lost or is of another kind says so, and serves nothing of it. */

import assert from 'node:assert/strict'
import { refOf } from '../../consensus/log.ts'
import { LedgerStore } from '../../node/store/ledger-store.ts'
import { sealValue } from '../../node/store/records/checked-kv.ts'
import { blockKey, factsKey, firstIndexKey, leafKey, META, tileKey } from '../../node/store/records/keys.ts'
import { concat, toHex, u64 } from '../../src/bytes.ts'
import { canonicalJson } from '../../src/json.ts'
import { refused } from '../ledger/fixture.ts'
import { type MemoryKv, memoryKv } from '../support/memory-kv.ts'
import { type Chain, certify, fillStore, makeChain, VOTED } from './fixture.ts'

const damaged = refused('store-damaged')

/** Everything a node reads from its store, at the start and later. */
async function readAll(kv: MemoryKv, chain: Chain): Promise<void> {
  const store = await LedgerStore.open(kv, chain.genesis.block.bytes)
  await store.log.hardState()
  await store.log.certified()
  await store.promises.cosigned()
  await store.certificates.newest()
  await store.certificates.witnessed()
  await store.promises.owner()
  await store.log.blocksFrom(0)
  for (let height = 0; height <= store.tip.height; height++) await store.chain.blockBytes(height)
  for (let index = 0; index < store.tip.size; index++) {
    await store.chain.leaf(index)
    await store.tree.inclusionPath(index, store.tip.size)
  }
  for (const { block } of chain.blocks) await store.leaves.find(block.leafHashes)
}

describe('the store of a node', function () {
  this.timeout(30_000)
  let chain: Chain
  before(async () => {
    chain = await makeChain(4)
  })

  it('notices damage to every kind of record it reads', async () => {
    const kv = memoryKv()
    const store = await fillStore(kv, chain, 3)
    await store.promises.setOwner({ name: 'ada', keys: [] })
    await store.certificates.setWitnessed((await store.certificates.newest())!, store.tip.size)
    const why = { prunedAt: 0, decision: 9 }
    await store.pruning.prune({ height: 1, isDue: () => true, why, pause: async () => {} })
    await readAll(kv, chain)
    const { block } = chain.blocks[1]!
    const keys = {
      ...META,
      block: blockKey(2),
      unapplied: blockKey(4),
      facts: factsKey(2),
      firstIndex: firstIndexKey(block.seal.firstIndex),
      leaf: leafKey(block.leafHashes[0]!),
      tile: tileKey(0, 0),
    }
    for (const [name, key] of Object.entries(keys)) {
      const stored = kv.map.get(toHex(key))
      if (name === 'recovering') continue
      assert.ok(stored, name)
      for (const bytes of [stored.slice(1), stored.with(0, stored[0]! ^ 1)]) {
        kv.map.set(toHex(key), bytes)
        await assert.rejects(readAll(kv, chain), damaged, name)
      }
      kv.map.set(toHex(key), stored)
    }
  })

  it('notices that a required record is missing', async () => {
    const kv = memoryKv()
    await fillStore(kv, chain, 3)
    const { block } = chain.blocks[1]!
    const { version, hardState, logEnd, applied, cosigned } = META
    const keys = {
      ...{ version, hardState, logEnd, applied, cosigned },
      block: blockKey(2),
      lastUnapplied: blockKey(4),
      facts: factsKey(2),
      firstIndex: firstIndexKey(block.seal.firstIndex),
      tile: tileKey(0, 0),
    }
    for (const [name, key] of Object.entries(keys)) {
      const stored = kv.map.get(toHex(key))!
      kv.map.delete(toHex(key))
      await assert.rejects(readAll(kv, chain), damaged, name)
      kv.map.set(toHex(key), stored)
    }
    await readAll(kv, chain)
  })

  it('serves only the block that was applied, also if the checksum of another is correct', async () => {
    const kv = memoryKv()
    const store = await fillStore(kv, chain)
    const other = chain.blocks[2]!.block.bytes
    kv.map.set(toHex(blockKey(2)), sealValue(blockKey(2), other))
    await assert.rejects(store.chain.blockBytes(2), damaged)
    await assert.rejects(store.chain.leaf(chain.blocks[1]!.block.seal.firstIndex), damaged)
  })

  it('refuses older layouts and the store of another ledger, in plain words', async () => {
    const kv = memoryKv()
    const { bytes, id } = chain.genesis.block
    await kv.write([{ key: META.version, value: canonicalJson({ version: 1, genesis: id }) }], true)
    await assert.rejects(LedgerStore.open(kv, bytes), /layout version 1; this program reads 4/)
    const older = sealValue(META.version, canonicalJson({ version: 2, genesis: id }))
    await kv.write([{ key: META.version, value: older }], true)
    await assert.rejects(LedgerStore.open(kv, bytes), /layout version 2; this program reads 4/)
    const value = sealValue(META.version, canonicalJson({ version: 4, genesis: '0'.repeat(64) }))
    await kv.write([{ key: META.version, value }], true)
    await assert.rejects(LedgerStore.open(kv, bytes), refused('store-mismatch'))
  })

  it('treats an empty store as a lost disk, unless the node is new', async () => {
    const genesis = chain.genesis.block.bytes
    const lost = await LedgerStore.open(memoryKv(), genesis)
    assert.deepEqual(await lost.promises.recovering(), { keys: [], why: 'lost' })
    const kv = memoryKv()
    const fresh = await LedgerStore.open(kv, genesis, { fresh: true })
    assert.equal(await fresh.promises.recovering(), undefined)
    const mark = { keys: ['one', 'two'], why: 'restored' } as const
    await fresh.promises.setRecovering(mark)
    assert.deepEqual(await (await LedgerStore.open(kv, genesis)).promises.recovering(), mark)
    await fresh.log.put({ hardState: { ...VOTED, term: 7 } })
    await fresh.promises.clearRecovering('ada')
    const again = await LedgerStore.open(kv, genesis)
    assert.deepEqual(
      [await again.promises.recovering(), await again.log.hardState()],
      [undefined, { ...VOTED, term: 7, vote: { candidate: 'ada', base: refOf(again.tip) } }],
    )
  })

  it('accepts the mark of an earlier release, which names no key, but no damaged one', async () => {
    const kv = memoryKv()
    const store = await LedgerStore.open(kv, chain.genesis.block.bytes)
    const put = (value: Uint8Array) =>
      kv.write([{ key: META.recovering, value: sealValue(META.recovering, value) }], true)
    await put(canonicalJson({ without: ['bravo'] }))
    assert.deepEqual(await store.promises.recovering(), { keys: [], why: 'unknown' })
    await put(canonicalJson({ keys: ['one'], why: 'something newer' }))
    assert.deepEqual(await store.promises.recovering(), { keys: ['one'], why: 'unknown' })
    await put(canonicalJson({ keys: 'one', why: 'lost' }))
    await assert.rejects(store.promises.recovering(), refused('store-damaged'))
  })

  it('installs blocks as if they had come through the log', async () => {
    const [one, other] = [memoryKv(), memoryKv()]
    await fillStore(one, chain)
    const store = await LedgerStore.open(other, chain.genesis.block.bytes, { fresh: true })
    await store.install(chain.blocks.slice(0, 1))
    await store.install(chain.blocks.slice(1))
    await store.log.put({ hardState: VOTED })
    await store.promises.setCosigned(store.tip)
    await store.certificates.setNewest(await certify(store.tip.size, store.tip.root), store.tip.size)
    const certificate = toHex(META.certificate) // signed anew, so with other bytes
    for (const { map } of [one, other]) map.delete(certificate)
    assert.deepEqual(new Map([...other.map].sort()), new Map([...one.map].sort()))
  })

  it('reloads its state after a failed write that did reach the disk', async () => {
    const kv = memoryKv()
    const store = await fillStore(kv, { ...chain, blocks: chain.blocks.slice(0, 3) })
    const { map } = kv
    const before = new Map(map)
    await store.install(chain.blocks.slice(3))
    const after = new Map(map)
    // The store of a node that was told "failed" stands at block 3; its disk holds block 4.
    map.clear()
    for (const [key, value] of before) map.set(key, value)
    const told = await LedgerStore.open(kv, chain.genesis.block.bytes)
    for (const [key, value] of after) map.set(key, value)
    await told.reopen()
    assert.equal(told.tip.height, 4)
    assert.equal(
      toHex(concat(told.tip.root, u64(told.tree.size))),
      toHex(concat(store.tip.root, u64(store.tip.size))),
    )
  })

  it('reports when the free space is below the reserve', async () => {
    const kv = memoryKv()
    const store = await LedgerStore.open(kv, chain.genesis.block.bytes, { fresh: true, reserveBytes: 1_000 })
    kv.freeBytes = 1_000
    assert.equal(await store.lowOnSpace(), false)
    kv.freeBytes = 999
    assert.equal(await store.lowOnSpace(), true)
  })
})
