/** Sends everything that waits in a spool, whoever has written it, except what is known to be for another ledger. */
import { QatError } from '../../src/errors.ts'
import type { Spool } from '../spool/spool.ts'
import { summaryOf } from '../spool/summary.ts'
import { queuesFor, sendAll } from './send-all.ts'
import { type Sending, SpoolSender } from './spool-sender.ts'

export interface Flush {
  /** Entries that the ledger has taken. */
  readonly sent: number
  /** Entries that are still in the spool. */
  readonly waiting: number
  readonly refused: number
  /** Why sending stopped early. */
  readonly reason?: QatError | undefined
  /** The first refusal of this flush. */
  readonly refusal?: QatError | undefined
}

/** @param retriesRefused send also what the ledger has refused before */
export async function flushSpool(spool: Spool, sending: Sending, retriesRefused = false): Promise<Flush> {
  const sender = new SpoolSender(spool, { ...sending, mayRegroup: () => true })
  const reason = await sender.ledger().then(
    async (ledger) => {
      const queues = await queuesFor(spool, sending.target.rpc, true)
      // From now on these addresses count as nodes of this ledger.
      for (const queue of queues) if (queue.rpc !== '') await spool.rememberLedger(queue.rpc, ledger)
      if (retriesRefused) for (const { files } of queues) await files.restoreRefused()
      return sendAll(spool, sender, queues, new Set())
    },
    (error: unknown) => {
      if (error instanceof QatError) return error
      throw error
    },
  )
  return { sent: sender.sent, ...(await countIn(spool)), reason, refusal: sender.refused[0]?.reason }
}

export async function countIn(spool: Spool): Promise<{ waiting: number; refused: number }> {
  const queues = await Promise.all((await spool.queues()).map(summaryOf))
  const sum = (count: (queue: (typeof queues)[number]) => number) =>
    queues.reduce((total, queue) => total + count(queue), 0)
  return { waiting: sum(({ waiting }) => waiting), refused: sum(({ refused }) => refused.length) }
}
