/** What a load of events costs the nodes for each event, in processor time and disk space. */
import type { Bench } from './bench.ts'
import type { Measured } from './closed-loops.ts'
import { round } from './figures.ts'
import type { Figures } from './result.ts'

/**
 * Reports the throughput and the costs, and returns them as figures whose names begin with `prefix`.
 * @param events in each call
 */
export function eventCosts({ line }: Bench, prefix: string, measured: Measured, events: number): Figures {
  const { result, meter, grownBytes } = measured
  const us = (cpuMs: number) => round((1_000 * cpuMs) / (result.done * events))
  const byNode = meter.costs.map(({ name, cpuMs }) => `${name} ${us(cpuMs)}`).join(', ')
  line.done(
    `CPU time for an event: ${us(meter.nodesCpuMs)} µs (${byNode}); clients ${us(meter.clientCpuMs)} µs`,
  )
  return {
    [`${prefix}PerS`]: round(result.perS * events),
    [`${prefix}CpuUsPerEvent`]: us(meter.nodesCpuMs),
    [`${prefix}StoredBytesPerEvent`]: round(grownBytes / (result.total * events)),
    [`${prefix}Failed`]: result.failed + result.later,
  }
}
