/** A block's records can be read before the node has applied it: until then, nothing may refer to its entries. */

import assert from 'node:assert/strict'
import type { AppliedChain } from '../../node/store/chain/applied-chain.ts'
import { LeafIndex } from '../../node/store/chain/leaf-index.ts'
import { Index } from '../../node/store/index/index.ts'
import { u64 } from '../../src/bytes.ts'
import { entryOf } from '../ledger/fixture.ts'

describe('an event in a block that is being applied', () => {
  it('counts as recorded once the chain has the block', async () => {
    const tip = { size: 5 }
    const kv = { findFirst: async () => [1, u64(5)] }
    const leaves = new LeafIndex({ index: new Index(kv) }, { tip } as AppliedChain, { find: assert.fail })
    const entry = await entryOf({ id: 'event' })
    assert.deepEqual(await leaves.recorded(entry), { leaf: undefined, event: undefined })
    tip.size = 6
    assert.deepEqual(await leaves.recorded(entry), { leaf: undefined, event: 5 })
  })
})
