/** Reads the entries of a search: the node answers page by page, and a page may cover a part of the ledger without a result. */
import { RpcError } from '../../../api/errors.ts'
import type { EntryView } from '../../../api/results.ts'
import { call } from '../ledger/rpc.ts'
import type { Search } from './search.ts'

const RETRY_MS = 1_000

export interface Page {
  readonly entries: readonly EntryView[]
  readonly next?: string
  /** Indexes of entries that are withheld because they are only partly in the reader's scope. */
  readonly mixed?: readonly number[]
}

interface Reading {
  readonly order?: 'asc' | 'desc'
  readonly limit: number
  readonly cursor?: string | undefined
  readonly signal?: AbortSignal
}

/** Pages from a cursor on, by default the newest entries first. Waits while the node is overloaded. */
export async function* pagesOf(
  search: Search,
  { order = 'desc', limit, cursor, signal }: Reading,
): AsyncGenerator<Page> {
  for (let next = cursor, isFirst = true; isFirst || next !== undefined; isFirst = false) {
    const params = { ...search, order, limit, ...(next !== undefined && { cursor: next }) }
    const page = await patiently(() => call('entry.query', params, { signal }))
    yield page
    next = page.next
  }
}

/** Waits while the node is overloaded. */
export async function patiently<T>(work: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await work()
    } catch (error) {
      if (!(error instanceof RpcError) || error.code !== 'overloaded') throw error
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS))
    }
  }
}
