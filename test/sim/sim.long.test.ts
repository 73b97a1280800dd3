/**
 * Whole clusters of production nodes under seeded faults. This runs a few seeds;
 * `regressions.long.test.ts` those that once found a fault, and `.ci/run` hundreds by `npm run sim`, which sees to it that every kind
 * of fault happens.
 */

import { deepEqual, ok } from 'node:assert/strict'
import { orders, replayCommand, runFleet } from './fleet.ts'
import { assertReplays } from './replays.ts'
import { simulateStore } from './store/simulation.ts'

const SEEDS = 4
const LIARS_SEEDS = 2
/** One with which the admins give every validator an Ed25519 key. */
const HYBRID_SEED = 3
/** How the ledgers came to be hybrid that were so in the end. */
const hybrids = new Set<string | undefined>()
/** Most suites wait more than they work: the seeds run beside them on a thread of their own, from the start. */
let seeds: Promise<void>
let wanted = true
before(() => {
  seeds = simulateAll()
  seeds.catch(() => {}) // heard below
})
after(() => {
  // Where only some tests are run, nobody waits for the seeds.
  wanted = false
})

/** Throws at the first violation. */
async function simulateAll(): Promise<void> {
  // Two liars of seven tell lies that one of four seldom can.
  const liars = orders(LIARS_SEEDS, 1, { nodes: 7, liars: 2 })
  const hybrid = [
    ...orders(1, 1, { hybrid: 'always', liars: 1 }),
    ...orders(1, HYBRID_SEED, { hybrid: 'later', liars: 0, admins: 1, oldCopies: 0, wrongClocks: 0 }),
  ]
  const all = [...orders(SEEDS, 1), ...liars, ...hybrid]
  await runFleet(all, 1, ({ violation, hybrid: isHybrid }, order) => {
    if (isHybrid) hybrids.add(order.options.hybrid)
    if (violation !== undefined) {
      throw new Error(`${violation.message}\n${violation.diagram}\nreplay: ${replayCommand(order)}`)
    }
    return wanted
  })
}

describe('a simulated cluster of whole nodes', () => {
  it(`keeps every promise over ${SEEDS} seeds and some with liars, and recovers`, async function () {
    this.timeout(600_000)
    await seeds
    ok(hybrids.has('always') && hybrids.has('later'), 'no ledger became hybrid on the way')
  })

  it('replays the seed of a store', async function () {
    this.timeout(60_000)
    const first = await simulateStore(3)
    deepEqual(await simulateStore(3), first)
    ok(first.violation === undefined && first.faults['store: freed blocks'] > 0)
  })

  it('replays a seed to the last event', async function () {
    this.timeout(60_000)
    await assertReplays(17, { signatures: 'stand-in' })
  })

  it('replays a seed with signed groups', async function () {
    this.timeout(60_000)
    await assertReplays(17, { signatures: 'stand-in', groups: 'always', liars: 1, lateBlocks: 0 })
  })
})
