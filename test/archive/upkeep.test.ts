import assert from 'node:assert/strict'
import { segmentPath } from '../../node/store/blocks/archive/api.ts'
import { Upkeep } from '../../node/store/transfer/api.ts'

describe('the deletion of an obsolete segment', () => {
  // The failed write may be the one that puts this segment in use. Only reopening the store shows that.
  it('does not touch the bucket while the store refuses writes', async () => {
    let isTouched = false
    const archive = {
      catalog: { find: async () => undefined },
      commit: () => Promise.reject(new Error('The disk is full.')),
      async bucket() {
        isTouched = true
        throw new Error('The bucket was used.')
      },
    }
    const path = segmentPath({ first: 7, last: 10, tombstones: 2, hash: 'ab'.repeat(32) })
    await assert.rejects(new Upkeep(archive).remove(path), /The disk is full/)
    assert.equal(isTouched, false)
  })
})
