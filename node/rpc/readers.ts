/** Which calls make their caller a reader of the ledger. A search that finds nothing, or a count, is a read, too. */
import type { Method } from './method.ts'
import type { Visitor } from './roles.ts'

/** Is told who is about to read. The read waits for a promise, and fails with it. */
export type OnReader = (visitor: Visitor) => Promise<void> | undefined

/** Hashes, members and the state of nodes, which senders and monitors ask for. A new method counts until it is listed here. */
const WITHOUT_EVENTS =
  /^(?:(?:checkpoint|proof|policy|qkd|token)\.\w+|(?:block|genesis|membership)\.get|(?:node|cluster|retention)\.status|node\.(?:history|reload)|keys\.list)$/

export function readsLedger({ name, needs }: Pick<Method, 'name' | 'needs'>): boolean {
  return needs !== 'nothing' && needs !== 'submit' && !WITHOUT_EVENTS.test(name)
}
