/** Measures the latency of one client without other load. */
import { bar } from '../support/terminal.ts'
import { type Bench, latencies, ms, sign } from './bench.ts'
import { submitter } from './cluster.ts'
import { round, sum } from './figures.ts'
import { closedLoop, type LoadResult } from './load.ts'
import { metricIn } from './meters.ts'
import type { Findings } from './result.ts'
import { SINGLE } from './workload.ts'

/** The time never ends this loop; it ends after its last call. */
const LONG_ENOUGH = 3_600

/** Submits entries to the leader in sequence: first until each is ordered, then until each is final. */
export async function measureOneClient(
  bench: Bench,
  callsBy: Readonly<Record<'ordered' | 'final', number>>,
): Promise<Findings> {
  const { cluster, line } = bench
  const leader = await cluster.leader()
  const urls = [leader?.rpc ?? cluster.urls[0]!]
  // Warms up the compilers.
  const warmUp = Math.ceil(callsBy.ordered / 4)
  const results: LoadResult[] = []
  const before = await readCounts(cluster.urls)
  for (const stage of ['ordered', 'final'] as const) {
    const calls = callsBy[stage]
    const requests = await sign(bench, `one client, ${stage}`, SINGLE, warmUp + calls, stage)
    const { submit, close } = submitter(urls)
    for (const request of requests.splice(0, warmUp)) await submit(request)
    results.push(
      await closedLoop({
        clients: 1,
        calls,
        rampSeconds: 0,
        seconds: LONG_ENOUGH,
        send: (number) => submit(requests[number]!),
        onProgress: (done) => line.update(`one client, ${stage} ${bar(done, calls)}`),
      }),
    )
    close()
  }
  const after = await readCounts(cluster.urls)
  const perEntry = (what: keyof typeof after) =>
    round((after[what] - before[what]) / (2 * warmUp + callsBy.ordered + callsBy.final), 1)
  const [ordered, final] = results as [LoadResult, LoadResult]
  line.done(`one client: ordered p50 ${ms(ordered.latencyMs.p50)}, final p50 ${ms(final.latencyMs.p50)}`)
  return {
    figures: {
      orderedP50Ms: round(ordered.latencyMs.p50, 1),
      finalP50Ms: round(final.latencyMs.p50, 1),
      // Earlier releases lack these metrics.
      ...(Number.isFinite(after.messages) && {
        roundMessages: perEntry('messages'),
        roundSyncedWrites: perEntry('writes'),
      }),
      oneClientFailed: ordered.failed + final.failed + ordered.later + final.later,
    },
    latenciesMs: { ordered: ordered.latencyMs.values, final: final.latencyMs.values },
    tables: [
      {
        title: 'One client',
        columns: ['submit →', 'calls', 'p50 ms', 'p90 ms', 'p99 ms', 'max ms'],
        rows: results.map(({ latencyMs }, i) => [i === 0 ? 'ordered' : 'final', ...latencies(latencyMs)]),
      },
    ],
  }
}

/** The messages and synced writes of all nodes so far. Heartbeats count, and gossip does not. */
async function readCounts(urls: readonly string[]): Promise<{ messages: number; writes: number }> {
  const texts = await Promise.all(urls.map(async (url) => (await fetch(`${url}/metrics`)).text()))
  const total = (name: string) => sum(texts.map((text) => metricIn(text, name)))
  return { messages: total('sent_frames_total'), writes: total('synced_writes_total') }
}
