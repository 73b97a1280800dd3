/** The dashboard: pages at `/` that show the ledger, and verify in the browser what they show. */
import { Type } from 'typebox'
import type { Kernel } from '../../kernel/kernel.ts'
import { RANGE_NAMES } from '../../platform/step-ring.ts'
import { feature } from '../../plugin/feature.ts'
import { method } from '../../rpc/method.ts'
import * as s from '../../rpc/schemas.ts'
import { History } from './history.ts'
import { pages } from './pages.ts'

const Times = Type.Array(Type.Union([Type.Number(), Type.Null()]))
const HistoryView = Type.Object({
  fromMs: Type.Number(),
  stepMs: Type.Number(),
  entries: Times,
  p50: Times,
  p99: Times,
})

export const dashboard = feature({
  name: 'dashboard',
  async open(kernel) {
    const history = new History(kernel.clock.now())
    return {
      files: pages,
      methods: [
        method({
          name: 'node.history',
          summary: 'Gets the number and latency of the entries finalized on this node since it started.',
          params: s.params({ range: Type.Enum(RANGE_NAMES) }),
          result: HistoryView,
          errors: [],
          needs: 'read',
          handle: async ({ range }) => history.view(range, kernel.clock.now()),
        }),
      ],
      start(signal) {
        void record(kernel, history, signal)
      },
    }
  },
})

/**
 * Measures from the seal of the newest block that a certificate covers, by the proposer's clock, to the certificate on
 * this node. It reads no blocks, since every node does this for every block.
 */
async function record(kernel: Kernel, history: History, signal: AbortSignal): Promise<void> {
  let before: { readonly size: number; readonly height: number } | undefined
  try {
    for await (const item of kernel.follow({ kinds: ['checkpoint'], signal })) {
      if (item.kind !== 'checkpoint') continue
      const now = kernel.clock.now()
      const { size, height, time } = item.checkpoint
      // Each block has a seal beside its entries.
      const entries = before ? size - before.size - (height - before.height) : 0
      before = { size, height }
      if (entries === 0) continue
      history.add(now, entries, Math.max(0, now - Date.parse(time)))
    }
  } catch (error) {
    if (!signal.aborted) kernel.logger.error({ err: error }, "the dashboard's history is no longer collected")
  }
}
