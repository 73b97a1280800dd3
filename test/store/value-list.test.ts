/** The list of sources and types: what a store finds in it, and how an old store gets it. */
import assert from 'node:assert/strict'
import { VALUES_READ_MAX } from '../../node/store/chain/value-list.ts'
import { LedgerStore } from '../../node/store/ledger-store.ts'
import { toHex, utf8 } from '../../src/bytes.ts'
import { extend, genesisState } from '../../src/ledger/chain.ts'
import { blockOn, EVENT, entryOf, exampleGenesis } from '../ledger/fixture.ts'
import { type MemoryKv, memoryKv } from '../support/memory-kv.ts'

/** A store with one block for each list of types. */
async function storeOf(kv: MemoryKv, blocks: readonly (readonly string[])[]): Promise<LedgerStore> {
  const genesis = await exampleGenesis()
  const store = await LedgerStore.open(kv, genesis, { fresh: true })
  let state = genesisState(genesis)
  for (const [i, types] of blocks.entries()) {
    const entries = await Promise.all(types.map((type, j) => entryOf({ id: `${i}-${j}`, type })))
    const block = await blockOn(state, entries)
    await store.install([{ block, entries }])
    state = extend(state, block, entries)
  }
  return store
}

const isListed = (key: string) => key.startsWith(toHex(utf8('V')))

describe('the list of sources and types', function () {
  this.timeout(60_000)

  it('finds values by patterns, the newest first, and stops at a bound', async () => {
    const { values } = await storeOf(memoryKv(), [['a.x', 'b.x'], ['a.y'], ['a.x', 'ü'], []])
    const find = async (pattern: string, max = VALUES_READ_MAX) => values.find('type', pattern, max, () => {})
    assert.deepEqual(await find('a.*'), { values: ['a.x', 'a.y'], more: false })
    assert.deepEqual(await find('*.x'), { values: ['a.x', 'b.x'], more: false })
    assert.deepEqual(await find('*'), { values: ['a.x', 'ü', 'a.y', 'b.x'], more: false })
    assert.deepEqual(await find('a.*', 1), { values: ['a.x'], more: true })
    assert.deepEqual(await find('a.*', 2), { values: ['a.x', 'a.y'], more: false })
    assert.deepEqual(await find('c*'), { values: [], more: false })
    const sources = await values.find('source', '*', 9, () => {})
    assert.deepEqual(sources, { values: [EVENT.source], more: false })
  })

  it('is filled in where an earlier release has written blocks, and only there', async () => {
    const kv = memoryKv()
    const store = await storeOf(kv, [['a', 'b'], ['c'], ['a', 'd'], []])
    const whole = new Map(kv.map)
    assert.equal(await store.values.addMissing(), 0)
    // All of them, or those since an older release ran again.
    for (const types of ['abcd', 'ad']) {
      for (const key of [...kv.map.keys()].filter(isListed)) {
        const isType = types.includes(String.fromCharCode(Number.parseInt(key.slice(4), 16)))
        if (isType || key.startsWith(toHex(utf8('VS')))) kv.map.delete(key)
      }
      assert.equal(await store.values.addMissing(), 5)
      assert.deepEqual(new Map([...kv.map].sort()), new Map([...whole].sort()))
      assert.equal(await store.values.addMissing(), 0)
    }
  })
})
