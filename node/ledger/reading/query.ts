/** Finds entries, a page at a time, with bounded work for each page. */

import { claimsOf } from '../../api/entry-filter.ts'
import type { EntryQuery, QueryPage } from '../../api/queries.ts'
import { matchingEvents } from '../../api/query-match.ts'
import type { EntryView } from '../../api/results.ts'
import type { OnRead } from '../../kernel/service.ts'
import type { AppliedChain, LedgerStore } from '../../store/ledger-store.ts'
import { leafTest } from './leaf-test.ts'
import { leafJson, type PlacedEntry } from './views.ts'

/** A page ends when its entries, or the reads that found them, reach one of these. */
export interface PageLimits {
  readonly bytesMax: number
  readonly readBytesMax: number
}

const PAGE_LIMITS: PageLimits = { bytesMax: 2_097_152, readBytesMax: 8_388_608 }
/** Cost in bytes read, by the time that it takes: of decoding one leaf, and of testing one. */
const LEAF_COST = 4_096
const TEST_COST = 192
/** Share of its size that a block costs if the search reads one after the other. By an index, each costs all of it. */
const IN_SEQUENCE = 1 / 12

/**
 * One page. A page that has cost its limit ends early, even without an entry: its `next` says where the search stopped,
 * and the next page goes on there.
 * @param view makes the answer's form of an entry
 */
export async function queryEntries(
  { chain, leaves, members }: Pick<LedgerStore, 'chain' | 'leaves' | 'members'>,
  query: EntryQuery,
  view: (entry: PlacedEntry) => EntryView,
  onRead: OnRead,
  { bytesMax, readBytesMax }: PageLimits = PAGE_LIMITS,
): Promise<QueryPage> {
  const entries: EntryView[] = []
  let [bytes, readBytes] = [0, 0]
  const countRead = (cost: number) => {
    readBytes += cost
    onRead(cost)
  }
  const isSpent = () => bytes >= bytesMax || readBytes >= readBytesMax
  /** The search has covered all leaves up to this one. */
  let next: number | undefined
  const matches = leafTest(query, (index) => members.at(index + 1))
  for await (const step of leaves.search(query, await rangeOf(chain, query), countRead)) {
    next = step.covered ?? next
    if (next !== undefined && isSpent()) return { entries, next }
    if (step.leaves.length === 0) continue
    const first = Math.min(...step.leaves)
    const read = await chain.leaves(first, Math.max(...step.leaves), (size) =>
      countRead(step.byIndex ? size : IN_SEQUENCE * size),
    )
    for (const index of step.leaves) {
      if (next !== undefined && isSpent()) return { entries, next }
      const { leaf, facts } = read[index - first]!
      countRead(TEST_COST)
      // The leaf of a pruned entry is empty.
      if (leaf.length === 0 || !matches(leaf, index)) {
        next = index
        continue
      }
      countRead(LEAF_COST)
      const entry = leafJson(leaf)
      if (matchingEvents(claimsOf(entry), query).length > 0) {
        if (next !== undefined && entries.length === query.limit) return { entries, next }
        entries.push(view({ leaf, entry, index, facts }))
        bytes += leaf.length
      }
      next = index
    }
  }
  return { entries }
}

/** The leaves that a query is about. Block times never run backwards, so a span of time is a range of leaves. */
async function rangeOf(chain: AppliedChain, { order, after, ...query }: EntryQuery) {
  const { size } = chain.tip
  let from = query.from === undefined ? 0 : await firstLeafSince(chain, query.from)
  let to = query.to === undefined ? size : await firstLeafSince(chain, query.to + 1)
  if (after !== undefined && order === 'asc') from = Math.max(from, after + 1)
  if (after !== undefined && order === 'desc') to = Math.min(to, after)
  // A cursor from a client may name any leaf, and there is no number after the last.
  return { from: Math.min(from, size), to, reverse: order === 'desc' }
}

/** The first leaf of the first block sealed at or after `time`; the tree size if there is none. */
export async function firstLeafSince(chain: AppliedChain, time: number): Promise<number> {
  let low = 0
  let high = chain.tip.height + 1
  while (low < high) {
    const middle = Math.floor((low + high) / 2)
    const facts = (await chain.facts(middle))!
    if (facts.time < time) low = middle + 1
    else high = middle
  }
  const facts = await chain.facts(low)
  return facts ? facts.firstIndex : chain.tip.size
}
