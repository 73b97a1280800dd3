import assert from 'node:assert/strict'
import { QuickReads } from '../../node/store/base/quick-reads.ts'

describe('reads on the calling thread', () => {
  function open() {
    let elapsedMs = 0
    const due: (() => void)[] = []
    const quick = new QuickReads({ elapsed: () => elapsedMs, soon: (fn) => void due.push(fn) })
    /** Whether a read that takes `ms` is made on the calling thread. */
    const isQuick = (ms: number, error?: Error) => {
      const now = () => {
        elapsedMs += ms
        if (error) throw error
        return true
      }
      return quick.read(now, async () => false)
    }
    const nextTurn = () => {
      for (const fn of due.splice(0)) fn()
    }
    return { quick, isQuick, nextTurn }
  }

  it('end for this turn after one that was slow, also if it has failed', async () => {
    const { isQuick, nextTurn } = open()
    assert.deepEqual([await isQuick(0.1), await isQuick(8), await isQuick(0.1)], [true, true, false])
    nextTurn()
    assert.throws(() => isQuick(8, new Error('no such file')))
    assert.equal(await isQuick(0.1), false)
    nextTurn()
    assert.equal(await isQuick(0.1), true)
  })

  it('go on for a proof after others have used up the turn, within a limit', async () => {
    const { quick, isQuick } = open()
    await isQuick(8)
    const proof = () => quick.reserved(async () => [await isQuick(3), await isQuick(3)])
    assert.deepEqual(await proof(), [true, true])
    assert.equal(await isQuick(0.1), false)
    for (let i = 0; i < 5; i++) assert.deepEqual(await proof(), [true, true])
    assert.deepEqual(await proof(), [false, false])
  })

  it('keep the budget of a waiting proof from all other work', async () => {
    const { quick, isQuick } = open()
    const waited = Promise.withResolvers()
    const proof = quick.reserved(() => waited.promise.then(() => isQuick(1)))
    for (let i = 0; i < 1_000; i++) await isQuick(0.1)
    waited.resolve()
    assert.equal(await proof, true)
  })

  it('go on for a proof after one read during which the thread lost its core', async () => {
    const { quick, isQuick } = open()
    assert.deepEqual(await quick.reserved(async () => [await isQuick(30), await isQuick(0)]), [true, true])
  })

  it('are few in a turn, even if they take no time', async () => {
    const { isQuick } = open()
    const count = (await Promise.all(Array.from({ length: 1_000 }, () => isQuick(0)))).filter(Boolean).length
    assert.ok(count >= 20 && count <= 50, `${count} reads`)
  })
})
