import assert from 'node:assert/strict'
import { checkBlockInSteps, genesisState } from '../../src/ledger/chain.ts'
import { atOnce } from '../../src/steps.ts'
import { blankSigner, blockOn, entryOf, exampleGenesis, refused, submitterSigner } from './fixture.ts'

describe('checking a large block', () => {
  it('takes several steps, and finds a duplicate across them', async () => {
    const state = genesisState(await exampleGenesis())
    const data = { text: 'x'.repeat(40_000) }
    const entries = await Promise.all(
      Array.from({ length: 12 }, (_, i) => entryOf({ id: `${i}`, data }, blankSigner(submitterSigner))),
    )
    const check = async (leaves: typeof entries) =>
      checkBlockInSteps(state, await blockOn(state, leaves), Number.POSITIVE_INFINITY, () => false)
    const steps = await check(entries)
    assert.equal(steps.next().done, false)
    assert.equal(atOnce(steps).entrySignatures.length, entries.length)
    await assert.rejects(check([...entries, entries[0]!]).then(atOnce), refused('duplicate-entry'))
  })
})
