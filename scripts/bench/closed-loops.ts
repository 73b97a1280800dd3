/** Closed loops by workload: the nodes' maximum throughput, and its cost for each node. */
import { bar } from '../support/terminal.ts'
import { type Bench, sign, tell } from './bench.ts'
import { submitter } from './cluster.ts'
import { eventCosts } from './event-costs.ts'
import { round, say, significant } from './figures.ts'
import { closedLoop, type LoadResult, type Meter } from './load.ts'
import { ClusterMeter } from './meters.ts'
import type { Figure, Findings, Table } from './result.ts'
import { BATCH32, fits, GROUPED, nameOf, SINGLE, type Workload } from './workload.ts'

export interface Measured {
  readonly result: LoadResult
  readonly meter: ClusterMeter
  /** The growth of a node's directory from the first call to the last answer, including the warm-up. */
  readonly grownBytes: number
}

/**
 * Calls in the first run of a workload, in addition to the clients' first ones. The run estimates how many entries the
 * measured one needs.
 */
const PROBE_CALLS = { single: 1_500, batch: 300, group: 100 }
/** Factor on that estimate, since later runs are faster than the first. */
const SPEED_UP = { single: 1.7, batch: 1.7, group: 2.5 }
/** A run that uses up its entries early is repeated with more. */
const TRIES = 3

/**
 * Runs a closed loop: each client submits its next entry once the previous one is final.
 * @param meanwhile learns when the measured time begins and ends
 */
export async function closedLoopOf(
  bench: Bench,
  workload: Workload,
  seconds: number,
  meanwhile?: Meter,
): Promise<Measured> {
  const { cluster, line, rampSeconds } = bench
  const name = nameOf(workload)
  const kind = workload.grouped ? 'group' : workload.events === 1 ? 'single' : 'batch'
  const clients = clientsOf(bench, workload)
  const { submit, close } = submitter(cluster.urls)
  const runOf = async (
    what: string,
    calls: number,
    ramp: number,
    time: number,
    meter?: Meter,
  ): Promise<LoadResult> => {
    const requests = await sign(bench, what, workload, calls, 'final')
    const startMs = performance.now()
    return closedLoop({
      clients,
      calls: requests.length,
      rampSeconds: ramp,
      seconds: time,
      ...(meter && { meter }),
      send: (number) => submit(requests[number]!),
      onProgress: (done) => {
        const elapsed = round((performance.now() - startMs) / 1_000)
        line.update(`${what}: ${bar(Math.min(elapsed, ramp + time), ramp + time)} s, ${done} final`)
      },
    })
  }
  try {
    let perS = cluster.rates.get(name)
    if (perS === undefined) {
      // Without a meter, which may wait longer for its connections to busy nodes than this run takes.
      const probe = await runOf(`${name}, first run`, clients + PROBE_CALLS[kind], 0, 30)
      if (probe.failed + probe.later > 0) tell(bench, `${name}, first run`, probe)
      perS = probe.perS
    }
    for (let tries = 0; tries < TRIES; tries++) {
      const calls = clients + SPEED_UP[kind] * perS * (rampSeconds + seconds)
      const before = await cluster.storedBytes()
      const meter = new ClusterMeter(cluster.nodes)
      const result = await runOf(
        name,
        calls,
        rampSeconds,
        seconds,
        meanwhile ? both(meter, meanwhile) : meter,
      )
      if (result.done > 0 && result.seconds >= seconds / 2) {
        cluster.rates.set(name, result.perS)
        return { result, meter, grownBytes: (await cluster.storedBytes()) - before }
      }
      tell(bench, `${name}, too short to count`, result)
      perS = Math.max(1, 3 * perS)
    }
    throw new Error(
      `${name}: no run kept its load for half of the time. Try a quiet machine, or more --seconds.`,
    )
  } finally {
    close()
  }
}

function both(outer: Meter, inner: Meter): Meter {
  return {
    begin: () => outer.begin().then(() => inner.begin()),
    end: () => inner.end().then(() => outer.end()),
  }
}

/**
 * A batch is as much work as many entries, so a quarter of the clients keeps the nodes busy. Groups have as many events under
 * way as batches of 32.
 */
function clientsOf({ clients, cluster }: Bench, { events, grouped }: Workload): number {
  const share = events === 1 ? 1 : (grouped ? BATCH32.events / events : 1) / 4
  return cluster.nodes.length * Math.ceil(clients * share)
}

/** Events that clients sign in groups, so that each is provable alone. */
export async function measureGroups(bench: Bench, seconds: number): Promise<Findings> {
  const measured = await closedLoopOf(bench, GROUPED, seconds)
  const { result } = measured
  const rate = `${round(result.perS * GROUPED.events)} events/s final over ${round(result.seconds, 1)} s`
  bench.line.done(`${nameOf(GROUPED)}, ${clientsOf(bench, GROUPED)} clients: ${rate}`)
  for (const [message, times] of result.why) say(`  ${times} × ${message}`)
  return { figures: { groupSize: GROUPED.events, ...eventCosts(bench, 'grouped', measured, GROUPED.events) } }
}

export async function measureClosedLoops(
  bench: Bench,
  workloads: readonly Workload[],
  seconds: { readonly single: number; readonly others: number },
): Promise<Findings> {
  const rows: (readonly Figure[])[] = []
  const tables: Table[] = []
  const figures: Record<string, Figure> = {}
  const unfit: string[] = []
  let failed = 0
  for (const workload of workloads) {
    if (!(await fits(workload))) {
      unfit.push(nameOf(workload))
      continue
    }
    const isSingle = workload === SINGLE || nameOf(workload) === nameOf(SINGLE)
    const measured = await closedLoopOf(bench, workload, isSingle ? seconds.single : seconds.others)
    const { result } = measured
    failed += result.failed + result.later
    tell(bench, nameOf(workload), result)
    rows.push([nameOf(workload), clientsOf(bench, workload), ...loadRow(workload, measured)])
    if (workload.dataBytes === SINGLE.dataBytes && workload.events === 32) {
      figures.eventsPerS32 = round(result.perS * 32)
    }
    if (!isSingle) continue
    tables.push(nodesTable(measured))
    Object.assign(figures, singleFigures(bench, measured))
  }
  const note =
    unfit.length === 0 ? {} : { note: `Longer than an entry may be (65,535 bytes): ${unfit.join('; ')}.` }
  const columns = ['events × data', 'clients', 'entries/s', 'events/s', 'final p50 ms', 'p90 ms', 'p99 ms']
  const costs = [
    'CPU ms/entry, all nodes',
    'CPU ms/entry, clients',
    'disk B/entry',
    'sent B/entry',
    'RSS MiB',
  ]
  return {
    figures: { ...figures, closedFailed: failed },
    tables: [
      { title: 'Closed loop, submit → final', columns: [...columns, ...costs, 'loop p99 ms'], rows, ...note },
      ...tables,
    ],
  }
}

function singleFigures(
  { limitPerS }: Bench,
  { result, meter, grownBytes }: Measured,
): Record<string, Figure> {
  const { done, perS, latencyMs } = result
  return {
    entriesPerS: round(perS),
    measuredSeconds: round(result.seconds, 1),
    shareOfLimit: limitPerS === undefined ? null : round(perS / limitPerS, 2),
    loadedFinalP50Ms: round(latencyMs.p50),
    loadedFinalP99Ms: round(latencyMs.p99),
    nodesCpuMsPerEntry: round(meter.nodesCpuMs / done, 2),
    clientCpuMsPerEntry: round(meter.clientCpuMs / done, 3),
    diskBytesPerEntry: perEntry(meter, 'diskBytes', done),
    storedBytesPerEntry: round(grownBytes / result.total),
    sentBytesPerEntry: perEntry(meter, 'sentBytes', done),
    loopDelayP99Ms: round(meter.highest('loopDelayP99Ms'), 1),
    leaderChanges: meter.leaderChanges,
  }
}

function loadRow({ events }: Workload, { result, meter }: Measured): Figure[] {
  const { done, perS, latencyMs } = result
  return [
    round(perS),
    round(perS * events),
    ...[latencyMs.p50, latencyMs.p90, latencyMs.p99].map(significant),
    significant(meter.nodesCpuMs / done),
    round(meter.clientCpuMs / done, 3),
    perEntry(meter, 'diskBytes', done),
    perEntry(meter, 'sentBytes', done),
    round(meter.highest('rssMaxMiB')),
    significant(meter.highest('loopDelayP99Ms')),
  ]
}

/** The cost per entry of all nodes together. */
function perEntry({ costs }: ClusterMeter, what: 'diskBytes' | 'sentBytes', entries: number): Figure {
  const total = costs.reduce((all, cost) => all + cost[what], 0)
  return Number.isNaN(total) ? null : round(total / entries)
}

function nodesTable({ result: { done, seconds }, meter }: Measured): Table {
  return {
    title: `By node, ${nameOf(SINGLE)}`,
    columns: [
      'node',
      'CPU ms/entry',
      'cores',
      'disk B/entry',
      'sent B/entry',
      'received B/entry',
      'RSS MiB',
      'mapped MiB',
      'loop p99 ms',
    ],
    rows: meter.costs.map(
      ({ name, cpuMs, diskBytes, sentBytes, receivedBytes, rssMaxMiB, mappedMiB, loopDelayP99Ms }) => [
        name,
        round(cpuMs / done, 3),
        round(cpuMs / 1_000 / seconds, 2),
        ...[diskBytes, sentBytes, receivedBytes].map((bytes) =>
          Number.isNaN(bytes) ? null : round(bytes / done),
        ),
        round(rssMaxMiB),
        round(mappedMiB),
        round(loopDelayP99Ms, 1),
      ],
    ),
    note:
      'RSS is the peak since the start of the node. "Mapped" is the part of it at the end that is mapped files, which the ' +
      'kernel can reclaim. "Sent" and "received" count the traffic with peers and clients.',
  }
}
