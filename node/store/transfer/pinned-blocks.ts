/** The blocks that keep their local copy, so that a node starts and works without its archive. */
import type { LedgerStore } from '../ledger-store.ts'

/** Alerts, marks and the admins' decisions. Features read all of them again after each start. */
const OWN = 'dev.quantum-audit-trail.'
/** These are events of the teams. */
const QUANTUM = `${OWN}quantum.`
const TYPES_MAX = 256

/** Of the heights from `first` to `last`: genesis, and those with a membership change or an event of the ledger itself. */
export async function pinnedHeights(
  { chain, members, leaves, values }: Pick<LedgerStore, 'chain' | 'members' | 'leaves' | 'values'>,
  first: number,
  last: number,
): Promise<Set<number>> {
  const [from, to] = [(await chain.facts(first))!.firstIndex, (await chain.facts(last))!.size]
  const indexes: number[] = []
  for (let size = members.boundaryAbove(from); size !== undefined && size <= to; ) {
    indexes.push(size - 1)
    size = members.boundaryAbove(size)
  }
  const types = await values.find('type', `${OWN}*`, TYPES_MAX, () => {})
  for (const type of types.values.filter((each) => !each.startsWith(QUANTUM) && !each.includes('*'))) {
    for await (const step of leaves.search({ type }, { from, to, reverse: false }))
      indexes.push(...step.leaves)
  }
  const heights = new Set([0])
  for (const index of indexes) heights.add((await chain.factsOfLeaf(index))!.height)
  return heights
}
