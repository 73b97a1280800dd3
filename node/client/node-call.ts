/** JSON-RPC calls to the server of a log, which may also be a web server with static files. Runs in browsers, too. */
import { httpRequest } from '../platform/http-request.ts'
import { batchingSend } from './batching-send.ts'
import type { Call } from './complete-epochs.ts'
import { ask, type Target } from './rpc.ts'

const RETRY_MS = 10_000
const CALL_MS = 20_000

/** Calls are retried only once the server has shown that it is a node. */
export function nodeCall(
  node: Pick<Target, 'rpc' | 'token'>,
  request: typeof httpRequest = httpRequest,
): Call {
  let target: Target = { ...node, send: batchingSend(request) }
  return async (method, params) => {
    const result = await ask(target, method, params, CALL_MS)
    target = { ...target, retryMs: RETRY_MS }
    return result
  }
}
