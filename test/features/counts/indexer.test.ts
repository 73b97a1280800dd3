/** The share of the node's time that the index of counts takes, on a manual clock. */
import assert from 'node:assert/strict'
import { Indexer } from '../../../node/features/counts/indexer.ts'

/** The pause after a step. `isPage` is undefined if nobody has asked. */
async function pauseAfterStep(
  isPage: boolean | undefined,
  isSaturated: boolean,
  stepMs = 100,
): Promise<number> {
  let nowMs = 0
  const pause = Promise.withResolvers<number>()
  const clock = {
    elapsed: () => nowMs,
    after(ms: number) {
      pause.resolve(ms)
      return () => {}
    },
  }
  const index = {
    indexed: 0,
    async step() {
      nowMs += stepMs
      return true
    },
  }
  const indexer = new Indexer(
    index as never,
    { clock, isSaturated: () => isSaturated, dropCache() {} } as never,
  )
  if (isPage !== undefined) await indexer.reach(0, isPage)
  const stop = new AbortController()
  indexer.start(stop.signal)
  const ms = await pause.promise
  stop.abort()
  await indexer.stopped()
  return ms
}

describe('the indexer of counts', () => {
  it('gives way to ordering only if the node is saturated and no program asks', async () => {
    assert.equal(await pauseAfterStep(true, true), 1_500)
    assert.equal(await pauseAfterStep(true, false), 100)
    assert.equal(await pauseAfterStep(false, true), 100)
  })

  it('nearly stops on a saturated node if nobody asks', async () => {
    assert.equal(await pauseAfterStep(undefined, false, 10), 310)
    assert.equal(await pauseAfterStep(undefined, true, 10), 2_550)
  })
})
