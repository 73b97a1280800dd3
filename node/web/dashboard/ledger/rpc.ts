/**
 * Calls of the node that served this page. Nothing that it answers is trusted. This is `call` of the client library without
 * `connect`, which would bundle every other method into the page and its worker.
 */
import { WrongAnswer } from '../../../api/wrong-answer.ts'
import { batchingSend } from '../../../client/batching-send.ts'
import { call as callLedger } from '../../../client/call.ts'
import { ClientError } from '../../../client/client-error.ts'
import { fetchRequest } from '../../../client/fetch-request.ts'
import type { LedgerReader } from '../../../client/reader-types.ts'

const send = batchingSend(fetchRequest)

/** A busy node lets reads take turns. */
const ANSWER_MS = 120_000

let onWrong: (reason: string) => void = () => {}
let onMixed = (): void => {}

/** Sets the function that is told of each answer that does not belong to its question. */
export function onWrongAnswer(listener: (reason: string) => void): void {
  onWrong = listener
}

/** Sets the function that is told when a query, count or list lacks events because they are in mixed batches. */
export function onMixedWithheld(listener: () => void): void {
  onMixed = listener
}

/** Runs a check of `api/answers.ts`, and reports if it fails. */
export function checked(check: () => void): void {
  try {
    check()
  } catch (error) {
    if (error instanceof WrongAnswer) onWrong(error.message)
    throw error
  }
}

/** Throws WrongAnswer, RpcError with the node's code, or ClientError if there is no answer. */
export const call: LedgerReader['call'] = async (method, ...[params, options]) => {
  try {
    // Without retries: a page shows at once that the node is gone, and asks again by itself.
    const node = { rpc: location.origin, send }
    const result = await callLedger(node, method, params, { ...options, timeoutMs: ANSWER_MS })
    if ((result as { readonly mixed?: unknown } | null)?.mixed) onMixed()
    return result as never
  } catch (error) {
    if (error instanceof WrongAnswer) onWrong(error.message)
    if (!(error instanceof ClientError)) throw error
    throw new ClientError('unreachable', 'The node does not respond.', {}, { cause: error })
  }
}
