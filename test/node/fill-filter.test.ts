import assert from 'node:assert/strict'
import { fillFilter } from '../../node/app/fill-filter.ts'
import { createMeters } from '../../node/platform/metrics.ts'
import { damaged, StoreError } from '../../node/store/store-error.ts'
import { ManualClock } from '../support/manual-clock.ts'

describe('a node that fills the filter of its store', () => {
  /** The first attempt fails with `error`. Returns what has happened after an hour. */
  async function outcome(error: StoreError, stopsAfterMs?: number) {
    const clock = new ManualClock()
    const meters = createMeters({})
    const happened = { attempts: 0, errors: 0 }
    const fill = async () => {
      if (happened.attempts++ === 0) throw error
    }
    const stop = fillFilter({ fill }, { clock, meters, logger: { error: () => void happened.errors++ } })
    if (stopsAfterMs) await clock.pass(stopsAfterMs)
    if (stopsAfterMs !== undefined) stop()
    await clock.pass(1)
    await clock.pass(3_600_000)
    const { store_filter_ready: ready } = await meters.values('store_filter_ready')
    return { ...happened, ready: ready[0]?.value }
  }
  const interrupted = new StoreError('store-failed', 'The store is not open.')

  it('tries again if it was interrupted', async () => {
    assert.deepEqual(await outcome(interrupted), { attempts: 2, errors: 0, ready: 1 })
  })

  it('reports damage once, and goes on without the filter', async () => {
    assert.deepEqual(await outcome(damaged('A key is wrong.')), { attempts: 1, errors: 1, ready: 0 })
  })

  it('does not try again after it has stopped', async () => {
    for (const ms of [0, 1])
      assert.deepEqual(await outcome(interrupted, ms), { attempts: 1, errors: 0, ready: 0 })
  })
})
