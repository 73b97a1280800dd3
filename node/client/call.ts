/** `call` of the client. */

import type { Json, JsonObject } from '../../src/json.ts'
import { WAIT_MS_DEFAULT, WAIT_MS_MAX } from '../api/limits.ts'
import type { RpcOptions } from './reader-types.ts'
import { ask, type MethodName, type Params, QUESTION_MS, type Target } from './rpc.ts'
import { targetOf } from './session.ts'

export function call(
  target: Target,
  method: MethodName,
  params: object = {},
  options: RpcOptions = {},
): Promise<Json> {
  const timeoutMs = options.timeoutMs ?? QUESTION_MS + waitOf(method, params as JsonObject)
  return ask(targetOf({ target }, options), method, params as Params<MethodName>, timeoutMs)
}

/** How long the node may wait before it answers. */
export function waitOf(method: string, { timeoutMs, wait, linearizable }: JsonObject): number {
  if (typeof timeoutMs === 'number') return timeoutMs > 0 ? Math.min(timeoutMs, WAIT_MS_MAX) : 0
  return wait !== undefined || linearizable === true || method.endsWith('.submit') ? WAIT_MS_DEFAULT : 0
}
