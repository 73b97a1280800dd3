/** Measures proofs while the closed loop keeps all nodes as busy as they can be. */
import { createClient } from '../../node/client/transport.ts'
import { type Bench, ms } from './bench.ts'
import { closedLoopOf } from './closed-loops.ts'
import { round } from './figures.ts'
import { LeanPool } from './lean-http.ts'
import { type LoadResult, type Outcome, openLoop } from './load.ts'
import { entryNear, proofRequest } from './proofs.ts'
import type { Findings } from './result.ts'
import { nameOf, type Workload } from './workload.ts'

/** At each node. Few enough that the proofs are little load themselves. */
const PER_S = 20
/** Of further calls, because the last leaves of the tree have no event to prove. */
const SPARE_CALLS = 10

export interface ProofLoad {
  /** Of the figures' names. */
  readonly prefix: string
  readonly workload: Workload
  readonly secondsMin: number
  readonly callsMin: number
}

/** Asks the nodes in turn at a fixed rate, once for each of some entries from all over the tree. */
export async function measureLoadedProofs(bench: Bench, load: ProofLoad): Promise<Findings> {
  const { prefix, workload, secondsMin, callsMin } = load
  const { urls } = bench.cluster
  const client = createClient(urls[0]!)
  const size = await bench.cluster.size()
  const perS = PER_S * urls.length
  const count = Math.max(Math.ceil(perS * secondsMin), callsMin + SPARE_CALLS)
  const requests: Buffer[] = []
  for (let i = 0; i < count; i++) {
    const found = await entryNear(client, Math.floor((i * size) / count))
    if (found) requests.push(proofRequest(found.id))
  }
  const pools = urls.map((url) => new LeanPool([url], count))
  let isLoaded = true
  const send = async (number: number): Promise<Outcome> => {
    // The load ends early if it has used up its entries. Later proofs must not count.
    if (!isLoaded) return 'later'
    const body = await pools[number % pools.length]!.call(requests[number]!)
    return body.includes('"result"') ? 'done' : { failed: body.slice(0, 200) }
  }
  let proofs: Promise<LoadResult> | undefined
  await closedLoopOf(bench, workload, count / perS + 0.5, {
    async begin() {
      // A load that was too short is repeated.
      await proofs
      isLoaded = true
      proofs = openLoop({ perS, calls: requests.length, rampSeconds: 0, send })
    },
    async end() {
      isLoaded = false
    },
  })
  const { latencyMs, failed } = await proofs!.finally(() => {
    for (const pool of pools) pool.close()
  })
  bench.line.done(`${latencyMs.count} proofs under a load of ${nameOf(workload)}: p50 ${ms(latencyMs.p50)}`)
  return {
    figures: { [`${prefix}P50Ms`]: round(latencyMs.p50, 2), [`${prefix}Failed`]: failed },
    latenciesMs: { [prefix]: latencyMs.values },
  }
}
