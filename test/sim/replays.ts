/** A failure can be looked into only if its seed always does the same. */
import { deepEqual, equal, ok } from 'node:assert/strict'
import type { SimOptions } from './plan.ts'
import { simulate } from './simulation.ts'

export async function assertReplays(seed: number, options: SimOptions): Promise<void> {
  const first = await simulate(seed, options)
  deepEqual(await simulate(seed, options), first)
  equal(first.violation, undefined)
  ok(first.steps > 1_000 && first.final > 0)
}
