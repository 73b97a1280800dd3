/** Single events of token holders. The nodes sign those that wait at the same time as a group. */
import { randomInt, randomUUID } from 'node:crypto'
import type { JsonObject } from '../../src/json.ts'
import { bar } from '../support/terminal.ts'
import type { Bench } from './bench.ts'
import type { Measured } from './closed-loops.ts'
import { submitter } from './cluster.ts'
import { eventCosts } from './event-costs.ts'
import { round, say, significant } from './figures.ts'
import { preparePost } from './lean-http.ts'
import { closedLoop } from './load.ts'
import { ClusterMeter } from './meters.ts'
import type { Findings } from './result.ts'
import { benchEvent } from './workload.ts'

/** Senders at all nodes together: the fewer there are, the more of the time they wait for their own events. */
export const SENDERS = { few: 256, many: 1_024 }

interface Load {
  readonly name: string
  readonly senders: number
  /** The attributes in which an event differs from the others. */
  readonly vary?: () => JsonObject
}

/** Of the pipelines. Each event has one of each, at random. */
const SOURCES = 50
const TYPES = 10
const ofPipelines = () => ({
  source: `https://bench.example/service-${randomInt(SOURCES)}`,
  type: `example.bench.step-${randomInt(TYPES)}`,
})

export async function measureGateway(bench: Bench, seconds: number): Promise<Findings> {
  const name = 'one source and type'
  const few = await loopOf(bench, { name, senders: SENDERS.few }, seconds)
  const many = await loopOf(bench, { name, senders: SENDERS.many }, seconds)
  const row = (senders: number, { result, meter }: Measured) => [
    senders,
    round(result.perS),
    ...[result.latencyMs.p50, result.latencyMs.p90, result.latencyMs.p99].map(significant),
    significant(meter.nodesCpuMs / result.done),
  ]
  return {
    figures: {
      gatewayEventsPerS: round(few.result.perS),
      gatewayManyPerS: round(many.result.perS),
      gatewayFinalP50Ms: round(few.result.latencyMs.p50, 1),
      gatewayFailed: [few, many].reduce((sum, { result }) => sum + result.failed + result.later, 0),
    },
    tables: [
      {
        title: 'Single events of token holders',
        columns: ['senders', 'events/s', 'final p50 ms', 'p90 ms', 'p99 ms', 'CPU ms/event, all nodes'],
        rows: [row(SENDERS.few, few), row(SENDERS.many, many)],
      },
    ],
  }
}

/** The traffic of many pipelines. It has as many senders as the closed loop of signed entries, with which it is compared. */
export async function measureVaried(bench: Bench, seconds: number): Promise<Findings> {
  const load = { name: `${SOURCES} sources × ${TYPES} types`, senders: SENDERS.many, vary: ofPipelines }
  return { figures: eventCosts(bench, 'gatewayVaried', await loopOf(bench, load, seconds), 1) }
}

async function loopOf(
  { cluster, line, rampSeconds }: Bench,
  { name, senders, vary }: Load,
  seconds: number,
): Promise<Measured> {
  const what = `events of ${senders} token holders, ${name}`
  const { submit, close } = submitter(cluster.urls)
  const meter = new ClusterMeter(cluster.nodes)
  const headers = `authorization: Bearer ${cluster.devnet.token}\r\n`
  const before = await cluster.storedBytes()
  const startMs = performance.now()
  const total = rampSeconds + seconds
  const result = await closedLoop({
    clients: senders,
    calls: Number.POSITIVE_INFINITY,
    rampSeconds,
    seconds,
    meter,
    send: (number) => {
      const event = { ...benchEvent(randomUUID()), ...vary?.() }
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
  return { result, meter, grownBytes: (await cluster.storedBytes()) - before }
}
