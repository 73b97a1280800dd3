/**
 * State that a feature derives from the ledger and keeps in memory. It is rebuilt from the index after each start, and
 * updated when somebody needs it. A follower (followers.ts) is for work that must happen once, across restarts.
 */
import type { EntryFilter } from '../api/entry-filter.ts'
import type { EntryQuery } from '../api/queries.ts'
import type { EntryView } from '../api/results.ts'
import { SerialQueue } from '../platform/serial-queue.ts'
import type { OnRead, Reader } from './service.ts'

const PAGE = 100

export interface Paging {
  /** Entries of one page, which blocks the event loop. */
  readonly limit?: number
  readonly onRead?: OnRead
  /** Lets other work run. `next` is undefined after the last page. */
  readonly afterPage?: (next: number | undefined) => Promise<void>
}

/** All entries that match a query, page by page. */
export async function* queryAll(
  reader: Pick<Reader, 'query'>,
  query: Omit<EntryQuery, 'limit'>,
  { limit = PAGE, onRead = () => {}, afterPage }: Paging = {},
): AsyncGenerator<EntryView> {
  let { after } = query
  do {
    const page = await reader.query({ ...query, limit, ...(after !== undefined && { after }) }, onRead)
    yield* page.entries
    after = page.next
    await afterPage?.(after)
  } while (after !== undefined)
}

export interface Projected extends Paging {
  readonly filter: EntryFilter & Pick<EntryQuery, 'from'>
  readonly until: 'ordered' | 'final'
  /** Gets each matching entry once, in the order of the log. If it throws, the next update begins with the same entry. */
  readonly apply: (entry: EntryView) => void
}

export class Projection {
  /** The kernel's reader exists only once the node is open, which is after its features are. */
  readonly #ports: { readonly reader: Pick<Reader, 'query' | 'view'> }
  readonly #projected: Projected
  readonly #updates = new SerialQueue()
  /** The first leaf that was not read. */
  #next = 0

  constructor(ports: { readonly reader: Pick<Reader, 'query' | 'view'> }, projected: Projected) {
    this.#ports = ports
    this.#projected = projected
  }

  /** Resolves when all entries are applied that had reached the stage at the time of the call. */
  async update(): Promise<void> {
    const size = this.#size()
    if (this.#next < size) await this.#updates.run(() => (this.#next < size ? this.#read() : undefined))
  }

  #size(): number {
    const { size, finalSize } = this.#ports.reader.view().status
    return this.#projected.until === 'final' ? finalSize : size
  }

  async #read(): Promise<void> {
    const { filter, until, apply, ...paging } = this.#projected
    const size = this.#size()
    const query = { ...filter, order: 'asc', ...(this.#next > 0 && { after: this.#next - 1 }) } as const
    for await (const entry of queryAll(this.#ports.reader, query, paging)) {
      if (until === 'final' && entry.status !== 'final') {
        this.#next = entry.index!
        return
      }
      apply(entry)
      this.#next = entry.index! + 1
    }
    this.#next = Math.max(this.#next, size)
  }
}
