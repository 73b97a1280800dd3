import assert from 'node:assert/strict'
import { getEventListeners } from 'node:events'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { Wakeup } from '../../node/platform/wakeup.ts'

describe('a wakeup', () => {
  let timers: Set<() => void>
  let wakeup: Wakeup
  beforeEach(() => {
    timers = new Set()
    const after = (_, fn) => {
      timers.add(fn)
      return () => void timers.delete(fn)
    }
    wakeup = new Wakeup({ after })
  })
  const hasEnded = (wait) => Promise.race([wait.then(() => true), nextTurn(false)])

  const ends = {
    'a change': () => wakeup.notify(),
    'the time limit': () => [...timers][0](),
    'the signal': (stop) => stop.abort(),
    closing: () => wakeup.close(),
  }
  for (const [name, end] of Object.entries(ends)) {
    it(`ends a wait by ${name}, and leaves no timer or listener`, async () => {
      const stop = new AbortController()
      const wait = wakeup.wait({ ms: 5, signal: stop.signal })
      assert.equal(await hasEnded(wait), false)
      end(stop)
      assert.equal(await hasEnded(wait), true)
      assert.deepEqual([timers.size, getEventListeners(stop.signal, 'abort').length], [0, 0])
    })
  }

  it('misses nothing that has happened before the wait', async () => {
    const since = wakeup.version
    wakeup.notify()
    assert.equal(await hasEnded(wakeup.wait({ since })), true)
    assert.equal(await hasEnded(wakeup.wait({ signal: AbortSignal.abort() })), true)
    assert.equal(await hasEnded(wakeup.wait()), false)
    wakeup.close()
    assert.equal(await hasEnded(wakeup.wait()), true)
  })
})
