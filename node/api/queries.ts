/** Queries for entries and for the values of their attributes, with the pages that answer them. */
import type { EntryFilter } from './entry-filter.ts'
import type { EntryView } from './results.ts'

export interface EntryQuery extends EntryFilter {
  /** Name of the member that signed the entry. */
  readonly submitter?: string
  /** Texts that the signed payload contains, all of them, in upper or lower case. */
  readonly text?: readonly string[]
  /** Recorded at or after / at or before this time, in ms since 1970. */
  readonly from?: number
  readonly to?: number
  /** Limits, both included, of the `time` of the event that matches the filter. Events without a time do not match. */
  readonly eventFrom?: number
  readonly eventTo?: number
  readonly order: 'asc' | 'desc'
  /** Maximum number of entries on a page. The caller checks its range. */
  readonly limit: number
  /** `next` of the page before: the search continues after this leaf index (in descending order, before it). */
  readonly after?: number
}

/**
 * A page ends after a bounded amount of work, so it may have fewer entries than the limit, or none, and still a `next`.
 */
export interface QueryPage {
  readonly entries: readonly EntryView[]
  /** The leaf index that the search has reached; absent on the last page. */
  readonly next?: number
  /** For a reader with a scope: the indexes of entries that are withheld although they have a matching event in it. */
  readonly mixed?: readonly number[]
  /** The ids of these entries. They stay inside the node. */
  readonly mixedIds?: readonly string[]
}

/** Asks for the sources or types that the ledger has. */
export interface ValueQuery {
  readonly attribute: 'source' | 'type'
  readonly pattern: string
}

/** Values of one answer. */
export const VALUES_MAX = 100

export interface ValuePage {
  /** Those in use most recently come first. */
  readonly values: readonly string[]
  /** Whether there may be more. A narrower pattern finds them. */
  readonly more: boolean
}
