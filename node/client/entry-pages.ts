/** Reads the answer to `entry.query` page by page. */
import { FormatError } from '../../src/errors.ts'
import type { Json } from '../../src/json.ts'
import { INDEX_MAX } from '../../src/limits.ts'
import { QUERY_LIMIT_MAX } from '../api/limits.ts'
import type { EntryView } from '../api/results.ts'
import { notifyMixed } from './mixed-notice.ts'
import { atOneNode, isBehind } from './one-node.ts'
import { type Page, queryPage, readReply, sizeOf } from './replies.ts'
import { ask, LINEARIZABLE_MS, type Target } from './rpc.ts'

/** In a row. A node searches about ten megabytes or more for each. */
const EMPTY_PAGES_MAX = 100_000

export interface Paging {
  /** Entries in all. */
  readonly wanted?: number
  readonly linearizable?: boolean
  readonly emptyPagesMax?: number
  /** Is called if the node withholds a matching entry, because it is only partly in the reader's scope. */
  readonly onMixed?: () => void
  /** Verifies a page at the node that has sent it. */
  readonly verify?: (node: Target, entries: readonly EntryView[]) => Promise<readonly EntryView[]>
}

/** How far a query is. */
interface Place {
  /** The node that has sent the last page. */
  readonly rpc?: string
  readonly cursor?: string | undefined
  /** The index of the last entry. */
  readonly last?: number | undefined
  /** Pages without an entry since then. */
  readonly empty: number
}

/**
 * Pages of matching entries. Throws ClientError `bad-answer` if the pages do not lead on: the node could otherwise send the
 * same ones for ever. Only nodes know what their cursors mean.
 */
export async function* entryPages(
  target: Target,
  query: Record<string, Json>,
  { wanted = INDEX_MAX, linearizable = false, emptyPagesMax = EMPTY_PAGES_MAX, onMixed, verify }: Paging = {},
): AsyncGenerator<readonly EntryView[]> {
  let place: Place = { empty: 0 }
  let left = wanted
  do {
    const {
      entries,
      next,
      mixed = [],
    } = await atOneNode(target, async (node) => {
      const from = await placeAt(node, place)
      const { cursor } = from
      // Only the first page needs it: the node has applied all those entries then.
      const isLinearizable = linearizable && cursor === undefined
      const params = {
        ...query,
        limit: Math.min(left, QUERY_LIMIT_MAX),
        ...(cursor !== undefined && { cursor }),
        ...(isLinearizable && { linearizable }),
      }
      const reply = await ask(node, 'entry.query', params, isLinearizable ? LINEARIZABLE_MS : undefined)
      const page = readReply(reply, queryPage)
      const next = readReply(reply, () => placeAfter(page, from, query.order === 'asc', emptyPagesMax))
      return { entries: verify ? await verify(node, page.entries) : page.entries, next, mixed: page.mixed }
    })
    if (mixed.length > 0) {
      notifyMixed(target, mixed)
      onMixed?.()
    }
    yield entries
    left -= entries.length
    place = next
  } while (place.cursor !== undefined && left > 0)
}

/** After a failover, a node that is behind would skip the entries between its end and the cursor. */
async function placeAt(node: Target, place: Place): Promise<Place> {
  const { rpc } = node
  if (rpc === place.rpc) return place
  if (place.last === undefined) return { rpc, empty: place.empty }
  if (readReply(await ask(node, 'node.status'), sizeOf) <= place.last) throw isBehind(rpc, place.last)
  return { ...place, rpc }
}

function placeAfter(
  { entries, next }: Page,
  before: Place,
  ascending: boolean,
  emptyPagesMax: number,
): Place {
  if (next !== undefined && next === before.cursor)
    throw new FormatError('bad-field', '"next" leads back to the same page.')
  const empty = entries.length === 0 ? before.empty + 1 : 0
  if (empty > emptyPagesMax) throw new FormatError('bad-field', `${empty} pages in a row have no entry.`)
  let { last } = before
  for (const { index } of entries) {
    const leadsOn = index !== undefined && (last === undefined || (ascending ? index > last : index < last))
    if (!leadsOn) throw new FormatError('bad-field', 'The entries are not in order, or were sent before.')
    last = index
  }
  return { ...before, cursor: next, last, empty }
}
