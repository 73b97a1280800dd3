/** Epochs in whole clusters under seeded faults. At the end of a seed, each honest node proves what a plain scan finds. */
import { ok } from 'node:assert/strict'
import { orders, replayCommand, runFleet } from '../sim/fleet.ts'
import type { SimOptions } from '../sim/plan.ts'

const SEEDS = 3

describe('epochs in a simulated cluster', function () {
  this.timeout(600_000)
  const cases: Record<string, SimOptions> = {
    'crashes and partitions': { liars: 0, admins: 0 },
    'changes of the members': { liars: 0, admins: 2 },
    'a Byzantine validator': { liars: 1, admins: 0 },
  }
  for (const [name, options] of Object.entries(cases)) {
    it(`are closed and proved despite ${name}`, async () => {
      let proved = 0
      const fixed: SimOptions = { ...options, epochs: 1, nodes: 4, oldCopies: 0, signatures: 'stand-in' }
      await runFleet(orders(SEEDS, 1, fixed), 1, ({ violation, faults }, order) => {
        ok(!violation, `${violation?.message}\n${violation?.diagram}\nreplay: ${replayCommand(order)}`)
        proved += faults['epochs proved'] ?? 0
        return true
      })
      ok(proved > SEEDS, `${proved} epochs were proved`)
    })
  }
})
