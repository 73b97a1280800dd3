/** Whole clusters with the seeds that once found a fault. */
import { replayCommand, runFleet } from './fleet.ts'
import { REGRESSIONS } from './regressions.ts'
import { assertReplays } from './replays.ts'

describe('a simulated cluster of whole nodes', function () {
  this.timeout(300_000)

  it(`keeps every promise over the ${REGRESSIONS.length} seeds that once found a fault`, async () => {
    await runFleet(REGRESSIONS, 1, ({ violation }, order) => {
      if (violation) throw new Error(`${violation.message}\nreplay: ${replayCommand(order)}`)
      return true
    })
  })

  it('replays a seed to the last event with real signatures', () => assertReplays(17, { signatures: 'real' }))
})
