/** Measures what new nodes cost while nobody uses them. It reads the system's counters, since a call would be work. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Bench } from './bench.ts'
import { highest, round, sum } from './figures.ts'
import { cpuMsOf, memoryOf } from './machine.ts'
import type { Findings } from './result.ts'

/** Pools of QKD keys that have not grown for so long are full. A node looks at its pools every few seconds. */
const FULL_MS = 15_000
const FILLING_MS_MAX = 900_000

/** The nodes first get as long again to finish their start. The worst node counts. */
export async function measureIdle({ cluster, line }: Bench, seconds: number): Promise<Findings> {
  const pids = cluster.nodes.flatMap(({ pid }) => pid ?? [])
  const cpuMs = () => Promise.all(pids.map(async (pid) => (await cpuMsOf(pid)) ?? Number.NaN))
  await untilPoolsAreFull({ cluster, line })
  line.update('the nodes are idle …')
  await sleep(seconds * 500)
  const size = await cluster.size()
  await sleep(seconds * 500)
  const before = await cpuMs()
  await sleep(seconds * 1_000)
  const usedMs = highest((await cpuMs()).map((ms, i) => ms - before[i]!))
  const memories = await Promise.all(pids.map(memoryOf))
  const figures = {
    idleCpuPercent: round((100 * usedMs) / (seconds * 1_000), 1),
    idleRssMiB: round(highest(memories.map((memory) => memory?.now ?? Number.NaN)) / 2 ** 20),
    idleNewLeaves: (await cluster.size()) - size,
  }
  line.done(`an idle node: ${figures.idleCpuPercent} % of a core, ${figures.idleRssMiB} MiB`)
  return { figures }
}

/** Simulated fibres work until their pools are full, and then rest. Returns at once if the nodes have none. */
async function untilPoolsAreFull({ cluster, line }: Pick<Bench, 'cluster' | 'line'>): Promise<void> {
  const keysAt = async (url: string) => {
    const text = await (await fetch(`${url}/metrics`)).text()
    return [...text.matchAll(/^qat_qkd_pool_keys\{.*\} (\d+)/gm)].map(([, keys]) => Number(keys))
  }
  let before = -1
  for (let waitedMs = 0; waitedMs < FILLING_MS_MAX; waitedMs += FULL_MS) {
    const pools = (await Promise.all(cluster.urls.map(keysAt))).flat()
    if (pools.length === 0) return
    if (sum(pools) <= before)
      return line.done(`the pools have ${sum(pools)} QKD keys after ${waitedMs / 1_000} s`)
    before = sum(pools)
    line.update(`the pools fill: ${before} QKD keys …`)
    await sleep(FULL_MS)
  }
}
