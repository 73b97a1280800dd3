/** Compares deployments with decisions, and reads what runs. Each is loaded when its events change, or after a failure. */
import { useEffect, useState } from 'preact/hooks'
import { useLoaded } from '../components/index.ts'
import { tick } from '../ledger/live.ts'
import { loadRunning, NO_SNAPSHOTS } from './load-running.ts'
import { loadUngated } from './load-ungated.ts'
import type { Observed } from './problems.ts'
import type { Summary } from './summary.ts'

export type Checks = Pick<Observed, 'gates' | 'gatesFailure' | 'running' | 'runningFailure'>

export function useChecks(summary: Summary | undefined): Checks {
  const [retries, setRetries] = useState(0)
  // Only decisions before a deployment count, so the result changes only with the deployments.
  const { value: gates, problem: gatesFailure } = useLoaded(
    async (signal) => summary && loadUngated(summary.filter, signal),
    [summary?.period, summary?.deployments, summary?.lastDeployedMs, retries],
  )
  const { value: running, problem: runningFailure } = useLoaded(
    async (signal) => summary && (summary.snapshots > 0 ? loadRunning(signal) : NO_SNAPSHOTS),
    [summary?.snapshots, retries],
  )
  useEffect(() => {
    if ((gatesFailure ?? runningFailure) !== undefined) setRetries(retries + 1)
  }, [tick.value])
  return { gates, gatesFailure, running, runningFailure }
}
