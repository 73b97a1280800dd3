/** A source that an observer reaches by JSON-RPC, as clients do. */

import { fromBase64 } from '../../../src/bytes.ts'
import { count, type Json, object, parseJson, text } from '../../../src/json.ts'
import { SYNC_ANSWER_BYTES_MAX } from '../../../src/light/sync.ts'
import { ENTRY_BYTES_MAX } from '../../../src/limits.ts'
import { createClient } from '../../client/transport.ts'
import type { CallSource } from '../../kernel/kernel.ts'
import type { Source } from './source.ts'

/** An answer has about a megabyte. */
const ANSWER_MS = 30_000

/**
 * @param url of a node, or of a load balancer before several
 * @param observer the name by which this observer keeps its seat there
 */
export function rpcSource(
  url: string,
  observer: string,
  token?: string,
): Source & { readonly call: CallSource } {
  const client = createClient(url, {
    timeoutMs: ANSWER_MS,
    redirectsMax: 0,
    ...(token !== undefined && { token }),
  })
  const ask = async (method: string, params: object) =>
    object(await client.call<Json>(method, params), 'The response')
  return {
    name: url,
    call: ask,
    wait: async (size, timeoutMs) => {
      const answer = await ask('checkpoint.wait', { size, timeoutMs, observer })
      const { aliveMs } = answer
      return {
        size: count(answer.size, '"size"'),
        ...(aliveMs !== undefined && { aliveMs: count(aliveMs, '"aliveMs"') }),
      }
    },
    sync: async (from) => {
      const { answer } = await ask('ledger.sync', { from })
      return fromBase64(text(answer, '"answer"', 2 * SYNC_ANSWER_BYTES_MAX))
    },
    submit: async (leaves) => {
      const events = leaves.map((leaf) => parseJson(leaf, ENTRY_BYTES_MAX))
      const entry = events.pop()
      await client.call('entry.submit', {
        entry,
        ...(events.length > 0 && { events }),
        wait: 'pending',
        timeoutMs: 0,
      })
    },
  }
}
