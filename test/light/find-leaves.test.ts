import assert from 'node:assert/strict'
import { FormatError, QatError } from '../../src/errors.ts'
import { findLeaves, ofPayloadType } from '../../src/light/find-leaves.ts'

describe('a search for leaves at a node that goes on pruning', () => {
  /** Each block has two entries and a seal. The node has said that it pruned block 0, and has pruned block 1 since. */
  function search(oldestKeptMs: number) {
    const sealAt = async (height: number) => ({ height, firstIndex: 3 * height, count: 2, time: height })
    const node = {
      epochs: async () => [],
      sealAt,
      async leaf(index: number) {
        if (index === 4) throw new QatError('pruned', 'Only its hash is left.')
        return { envelope: { payloadType: index === 7 ? 'sought' : 'other' } }
      },
    }
    const tree = { bundle: () => Promise.reject(new FormatError('pruned-block', 'It is missing.')) }
    const pruned = async () => ({
      seal: await sealAt(0),
      allows: (blockMs: number) => blockMs < oldestKeptMs,
    })
    return findLeaves({ tree, node, pruned }, ofPayloadType('sought'), {
      from: 0,
      to: 9,
      fromMs: async () => 0,
    })
  }

  it('passes over a block that the retention decision lets go', async () => {
    const { leaves, isComplete } = await search(2)
    assert.deepEqual([leaves.map(({ index }) => index), isComplete], [[7], false])
  })

  it('fails if the block is too young for that', () => assert.rejects(search(1), { code: 'pruned' }))
})
