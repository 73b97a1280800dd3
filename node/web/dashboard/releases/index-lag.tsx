/** Releases are read from the node's index, which falls behind the ledger while the node is busy. */
import { useEffect, useState } from 'preact/hooks'
import { Notice, useLoaded } from '../components/index.ts'
import { tick } from '../ledger/live.ts'
import type { LoadedRelease } from './load.ts'
import { loadLedgerState } from './load-exceptions.ts'

export function IndexLag() {
  return (
    <Notice tone="warn" role="status">
      The node has not indexed the newest events yet, so a recent decision or deployment may be missing.
    </Notice>
  )
}

/**
 * Loads a release when `version` changes, and again once the index has caught up, if it was behind then. One with exceptions
 * also follows the ledger's time, and is loaded again after a withdrawal or an approval.
 */
export function useRelease(
  load: (signal: AbortSignal) => Promise<LoadedRelease | undefined>,
  version: unknown,
  isBehind: boolean,
) {
  const [retries, setRetries] = useState(0)
  const loaded = useLoaded(load, [version, retries])
  useEffect(() => {
    if (!isBehind && loaded.value?.isBehind) setRetries(retries + 1)
  }, [tick.value, isBehind])
  const known = loaded.value?.ledger
  const { value: ledger, problem } = useLoaded(
    async (signal) => known && loadLedgerState(signal),
    [tick.value],
  )
  useEffect(() => {
    if (known && ledger && ledger.updates !== known.updates) setRetries(retries + 1)
  }, [ledger?.updates])
  const isLater = known && ledger?.updates === known.updates && ledger.timeMs > known.timeMs
  return { value: isLater ? { ...loaded.value!, ledger } : loaded.value, problem: loaded.problem ?? problem }
}
