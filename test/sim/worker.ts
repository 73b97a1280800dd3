/** A thread that simulates the seeds it is sent, one after the other. */
import { parentPort } from 'node:worker_threads'
import type { Order } from './fleet.ts'
import { secondCluster } from './groups.ts'
import { type Outcome, simulate } from './simulation.ts'
import { simulateStore } from './store/simulation.ts'

const STORE_EVERY = 4
const NO_CLUSTER = { nodes: 0, liars: 0, steps: 0, height: 0, final: 0, recoveryMs: 0, calls: 0, faults: {} }

async function simulateClusters(seed: number, options: Order['options']): Promise<Outcome> {
  const first = await simulate(seed, options)
  const withGroups = secondCluster(seed, options)
  if (!withGroups || first.violation) return first
  const { steps, faults: more, violation } = await simulate(seed, withGroups)
  const faults = { ...first.faults }
  for (const [kind, times] of Object.entries(more)) faults[kind] = (faults[kind] ?? 0) + times
  return { ...first, steps: first.steps + steps, faults, ...(violation && { violation }) }
}

parentPort!.on('message', async ({ seed, options }: Order) => {
  const cluster = options.only === 'store' ? { seed, ...NO_CLUSTER } : await simulateClusters(seed, options)
  const hasStore = options.only === undefined ? seed % STORE_EVERY === 0 : options.only === 'store'
  const store = hasStore ? await simulateStore(seed) : { steps: 0, faults: {} }
  const both = { steps: cluster.steps + store.steps, faults: { ...cluster.faults, ...store.faults } }
  parentPort!.postMessage({ ...store, ...cluster, ...both } satisfies Outcome)
})
