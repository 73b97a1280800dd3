/** `event.count` and `event.list`. Both select events in the same way, so a list shows what a count has counted. */
import type { Static } from 'typebox'
import { errorCode } from '../../../src/errors.ts'
import type { EventFilter } from '../../api/event-filter.ts'
import { QUERY_LIMIT_DEFAULT } from '../../api/limits.ts'
import type { EntryView, Result } from '../../api/results.ts'
import type { Kernel } from '../../kernel/kernel.ts'
import type { CallContext } from '../../rpc/context.ts'
import { type Method, method } from '../../rpc/method.ts'
import { parseTimeParam } from '../../rpc/params.ts'
import type { Indexer } from './indexer.ts'
import { Latest, type Place } from './latest.ts'
import { CountParams, CountResult, ListParams, ListResult } from './schemas.ts'
import { type Collector, type SearchPorts, search } from './search.ts'
import { Selection } from './selection.ts'
import { Tally } from './tally.ts'

/** A page ends when its payloads reach this size, as one of `entry.query` does. */
const PAGE_BYTES_MAX = 2_097_152

export function countMethods(
  kernel: Pick<Kernel, 'reader' | 'clock' | 'sensitiveIndexes'>,
  index: SearchPorts['index'],
  indexer: Pick<Indexer, 'reach'>,
): Method[] {
  const run = async (selection: Selection, collector: Collector, { onRead, visitor }: CallContext) => {
    const { size } = kernel.reader.view().status
    await indexer.reach(size, visitor().isPage)
    const coverage = await search({ index, clock: kernel.clock, onRead }, selection, collector)
    return { size, ...coverage, ...(selection.mixed > 0 && { mixed: selection.mixed }) }
  }
  return [
    method({
      name: 'event.count',
      summary: 'Counts events: in total, over time, and by attributes such as actor and outcome.',
      params: CountParams,
      result: CountResult,
      errors: [],
      needs: 'read',
      reads: true,
      isShared: true,
      async handle(params, context) {
        const access = { scope: context.scope, withheld: await kernel.sensitiveIndexes() }
        const selection = new Selection(checked(params), access)
        const tally = new Tally(selection, params)
        const coverage = await run(selection, tally, context)
        return { ...tally.view(), ...coverage }
      },
    }),
    method({
      name: 'event.list',
      summary: 'Lists the events that event.count counts, with their entries, page by page.',
      params: ListParams,
      result: ListResult,
      errors: ['unavailable'],
      needs: 'read',
      reads: true,
      isShared: true,
      async handle(params: Static<typeof ListParams>, context) {
        const { limit = QUERY_LIMIT_DEFAULT, cursor } = params
        // The entries pass `content`, which records the read of a sensitive one.
        const withheld = context.scope && (await kernel.sensitiveIndexes())
        const access = { scope: context.scope, ...(withheld && { withheld }), getsEntries: true } as const
        const selection = new Selection(checked(params), access)
        const latest = new Latest(selection, limit, cursor === undefined ? undefined : placeOf(cursor))
        const coverage = await run(selection, latest, context)
        return { ...(await pageOf(latest.places, limit, context)), ...coverage }
      },
    }),
  ]
}

/** The schema lets dates such as 31 February pass. */
function checked(filter: EventFilter): EventFilter {
  for (const name of ['from', 'to'] as const)
    if (filter[name] !== undefined) parseTimeParam(filter[name], name)
  return filter
}

const cursorOf = ({ ms, index, position }: Place) => `${ms}.${index}.${position}`

function placeOf(cursor: string): Place {
  const [ms, index, position] = cursor.split('.').map(Number) as [number, number, number]
  return { ms, index, position }
}

type Page = Pick<Result<typeof ListResult>, 'events' | 'entries' | 'next'>

async function pageOf(places: readonly Place[], limit: number, { content }: CallContext): Promise<Page> {
  const entries = new Map<number, EntryView>()
  const events: Page['events'][number][] = []
  let [bytes, taken] = [0, 0]
  for (const { index, position } of places) {
    if (!entries.has(index)) {
      if (bytes >= PAGE_BYTES_MAX) break
      const view = await content.entry({ index }).catch(undefinedIfPruned)
      if (view) entries.set(index, view)
      bytes += String(view?.entry.payload).length
    }
    if (entries.has(index)) events.push({ index, position })
    taken++
  }
  const hasNext = taken < places.length || taken === limit
  return { events, entries: [...entries.values()], ...(hasNext && { next: cursorOf(places[taken - 1]!) }) }
}

/** Retention may have removed an entry during the search. */
function undefinedIfPruned(error: unknown): undefined {
  if (errorCode(error) !== 'pruned') throw error
}
