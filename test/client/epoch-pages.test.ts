import assert from 'node:assert/strict'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { epochPages } from '../../node/client/complete-epochs.ts'
import { firstEpochStart, OpenEpoch } from '../../src/ledger/epoch.ts'
import { epochRecordToJson } from '../../src/ledger/epoch-record.ts'

const open = new OpenEpoch(firstEpochStart())
open.add({ seal: { firstIndex: 0, count: 0, time: 1 }, leaves: [] })
const gone = [epochRecordToJson(open.closeAtOnce(2).record)]
const inquiry = { questions: [{ type: 'build' }], from: 0, to: 2 }

/** A node whose page after each of these cursors has the given cursor. It fails for any other. */
function nodeWith(cursors) {
  const asked = []
  const call = async (_, { next = 'first' }) => {
    asked.push(next)
    if (!(next in cursors)) throw new Error('no such page')
    return { active: true, epochs: [], gone, ...(cursors[next] !== null && { next: cursors[next] }) }
  }
  return { asked, pages: epochPages(call, inquiry) }
}

describe('the pages of epochs', () => {
  it('are requested one ahead of the caller', async () => {
    const { asked, pages } = nodeWith({ first: 64, 64: 128, 128: null })
    const ahead = []
    for await (const _ of pages) ahead.push(asked.length)
    assert.deepEqual(asked, ['first', 64, 128])
    assert.deepEqual(ahead, [2, 3, 3])
  })

  it('must advance', async () => {
    await assert.rejects(Array.fromAsync(nodeWith({ first: 64, 64: 64 }).pages), /do not advance/)
  })

  it('fail only for a caller that goes on', async () => {
    await assert.rejects(Array.fromAsync(nodeWith({ first: 64 }).pages), /no such page/)
    for await (const page of nodeWith({ first: 64 }).pages) {
      assert.equal(page.gone.length, 1)
      break
    }
    // Mocha fails the test on an unhandled rejection.
    await nextTurn()
  })
})
