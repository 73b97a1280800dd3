/** The signer of an entry is named by the ledger's own records, or the entry is not read at all. */
import assert from 'node:assert/strict'
import { signedEntry } from '../../node/client/signed-blocks.ts'
import { decodeLeaf, Submitters } from '../../src/light/block-leaves.ts'
import { CI, exampleEntry } from '../ledger/fixture.ts'

describe('the signer of an entry in a verified log', () => {
  it('must be a known member, so that a source cannot disguise it by withholding its admission', async () => {
    const leaf = decodeLeaf((await exampleEntry()).bytes)
    const submitters = new Submitters()
    assert.throws(() => signedEntry(leaf, 5, submitters), { code: 'wrong-submitter' })
    submitters.add(CI)
    assert.equal(signedEntry(leaf, 5, submitters).submitter, 'ci')
  })
})
