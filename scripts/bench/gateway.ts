/**
 * Single events of token holders, which the nodes sign. Events that arrive at the same time share an entry if source and
 * type are the same. For comparison, the same load with a type of its own for each event, so that none share one;
 * and the traffic of many pipelines, with and without mixed batches.
 */
import { hash, randomBytes, randomInt } from 'node:crypto'
import { createClient } from '../../node/client/transport.ts'
import type { JsonObject } from '../../src/json.ts'
import { bar } from '../support/terminal.ts'
import type { Bench } from './bench.ts'
import { submitter } from './cluster.ts'
import { round, say, significant } from './figures.ts'
import { preparePost } from './lean-http.ts'
import { closedLoop, type LoadResult } from './load.ts'
import { ClusterMeter } from './meters.ts'
import type { Findings } from './result.ts'
import { benchEvent } from './workload.ts'

/** Senders at all nodes together: the fewer there are, the more of the time they wait for their own events. */
export const SENDERS = { few: 256, many: 1_024 }

interface Load {
  readonly name: string
  readonly senders: number
  /** The attributes in which an event differs from the others. */
  readonly vary?: (number: number) => JsonObject
  readonly mixedBatches?: true
  /** Multiplies the warm-up and the measured time, which must be longer than the latency of an event. */
  readonly stretch?: number
}

/** Of the pipelines. Each event has one of each, at random. */
const SOURCES = 50
const TYPES = 10
const ofPipelines = () => ({
  source: `https://bench.example/service-${randomInt(SOURCES)}`,
  type: `example.bench.step-${randomInt(TYPES)}`,
})
const VARIED = `${SOURCES} sources × ${TYPES} types`

const LOADS: readonly Load[] = [
  { name: 'may share entries', senders: SENDERS.few },
  { name: 'may share entries', senders: SENDERS.many },
  { name: 'one an entry', senders: SENDERS.few, vary: (number) => ({ type: `example.bench.${number}` }) },
  // As many senders as the closed loop of signed entries has, with which these are compared.
  { name: VARIED, senders: SENDERS.many, vary: ofPipelines, stretch: 3 },
  { name: `${VARIED}, mixed batches`, senders: SENDERS.many, vary: ofPipelines, mixedBatches: true },
]

interface Measured {
  readonly result: LoadResult
  readonly meter: ClusterMeter
  /** Entries that the ledger got for them. */
  readonly entries: number
}

export async function measureGateway(bench: Bench, seconds: number): Promise<Findings> {
  const measured: Measured[] = []
  for (const load of LOADS) measured.push(await loopOf(bench, load, seconds))
  const [few, many, apart, varied, mixed] = measured as [Measured, Measured, Measured, Measured, Measured]
  const rows = measured.map(({ result, meter, entries }, i) => [
    LOADS[i]!.name,
    LOADS[i]!.senders,
    round(result.perS),
    round(result.total / entries, 1),
    ...[result.latencyMs.p50, result.latencyMs.p90, result.latencyMs.p99].map(significant),
    significant(meter.nodesCpuMs / result.done),
  ])
  const columns = ['events', 'senders', 'events/s', 'events an entry', 'final p50 ms', 'p90 ms', 'p99 ms']
  return {
    figures: {
      gatewayEventsPerS: round(few.result.perS),
      gatewayManyPerS: round(many.result.perS),
      gatewayApartPerS: round(apart.result.perS),
      gatewayVariedPerS: round(varied.result.perS),
      gatewayMixedPerS: round(mixed.result.perS),
      gatewayFinalP50Ms: round(few.result.latencyMs.p50, 1),
      gatewayFailed: measured.reduce((sum, { result }) => sum + result.failed + result.later, 0),
    },
    tables: [
      {
        title: 'Single events of token holders',
        columns: [...columns, 'CPU ms/event, all nodes'],
        rows,
      },
    ],
  }
}

/** Returns a new token that allows mixed batches, and that every node accepts. */
async function addMixingToken({ urls, devnet }: Bench['cluster']): Promise<string> {
  const token = randomBytes(32).toString('base64url')
  const record = {
    name: 'mixing',
    role: 'submitter',
    mixedBatches: true,
    sha256: hash('sha256', token),
  } as const
  for (const url of urls) await createClient(url, { token: devnet.token }).call('token.add', record)
  return token
}

async function loopOf(
  { cluster, line, ...bench }: Bench,
  { name, senders, vary, mixedBatches, stretch = 1 }: Load,
  usualSeconds: number,
): Promise<Measured> {
  const [rampSeconds, seconds] = [stretch * bench.rampSeconds, stretch * usualSeconds]
  const what = `events of ${senders} token holders, ${name}`
  const { submit, close } = submitter(cluster.urls)
  const meter = new ClusterMeter(cluster.nodes)
  const token = mixedBatches ? await addMixingToken(cluster) : cluster.devnet.token
  const headers = `authorization: Bearer ${token}\r\n`
  const run = `${what} ${Date.now()}`
  const before = await cluster.size()
  const startMs = performance.now()
  const total = rampSeconds + seconds
  const result = await closedLoop({
    clients: senders,
    calls: Number.POSITIVE_INFINITY,
    rampSeconds,
    seconds,
    meter,
    send: (number) => {
      const event = { ...benchEvent(`${run} ${number}`), ...vary?.(number) }
      const params = { event, wait: 'final', timeoutMs: 60_000 }
      const call = { jsonrpc: '2.0', id: number, method: 'event.submit', params }
      return submit(preparePost('/rpc', JSON.stringify(call), headers))
    },
    onProgress: (done) => {
      const elapsed = round((performance.now() - startMs) / 1_000)
      line.update(`${what}: ${bar(Math.min(elapsed, total), total)} s, ${done} final`)
    },
  }).finally(close)
  line.done(`${what}: ${round(result.perS)} events/s final over ${round(result.seconds, 1)} s`)
  for (const [message, times] of result.why) say(`  ${times} × ${message}`)
  return { result, meter, entries: (await cluster.size()) - before }
}
