/** The calls and the waiting for a proof of completeness, with the library's retries, notices and signal. */
import { OperationError } from '../platform/operation-error.ts'
import { type Call, epochDeadline } from './complete-epochs.ts'
import { notify } from './notice.ts'
import { pause } from './pause.ts'
import { askUntil, type Target } from './rpc.ts'

const CALL_MS = 15_000
const RETRY_MS = 100

export function callsOf(node: Target): Call {
  return (method, params) => askUntil(node, method, () => params, CALL_MS)
}

/** The deadline does not include the time that a ledger may insist on between two requests. */
export function waitForEpoch(node: Target, endMs: number): (waitMs: number) => Promise<void> {
  const isOver = epochDeadline(endMs)
  let isNotified = false
  return async (waitMs) => {
    if (!isNotified) {
      isNotified = true
      const about = waitMs > 0 ? `, for about ${Math.ceil(waitMs / 1_000)} s` : ''
      const message = `Waiting for the validators to sign the index of the newest entries${about}.`
      notify(node, { code: 'closing-epoch', level: 'info', message })
    }
    if (isOver(waitMs)) {
      const message =
        'The validators have not signed the index of the newest entries in time. "qat status" shows how far it reaches. Retry, or choose a period that ends earlier. If it persists, check that the node\'s gateway key may record the ledger\'s own event types.'
      throw new OperationError('timed-out', message)
    }
    await pause(RETRY_MS, node.signal)
  }
}
