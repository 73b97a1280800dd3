import { equal } from 'node:assert/strict'
import { epochDeadline } from '../../node/client/complete-epochs.ts'
import { extraMs } from '../../node/features/completeness/allowance.ts'
import { LATER_EPOCH_MS } from '../../src/ledger/epoch.ts'

describe('the wait for the end of an epoch', () => {
  const longestMs = LATER_EPOCH_MS + extraMs(1_000, 0)
  const isOverAfter = (elapsedMs: number, waitMs: number) =>
    epochDeadline(performance.now() - elapsedMs)(waitMs)

  it('lasts as long as a node can demand, and no longer', () => {
    equal(isOverAfter(longestMs - 60_000, longestMs), false)
    equal(isOverAfter(longestMs + 1, 2 * longestMs), true)
    equal(isOverAfter(1, 0), true)
  })
})
