/** Collects the entries that match a filter while an audit reads every block, and says whether any can be missing. */
import { toHex } from '../../src/bytes.ts'
import { formatInstant } from '../../src/json.ts'
import { decodeChange } from '../../src/ledger/change.ts'
import type { KeyedLeaf } from '../../src/ledger/epoch-rows.ts'
import type { Genesis } from '../../src/ledger/genesis.ts'
import type { Member } from '../../src/ledger/member.ts'
import { matches } from '../../src/ledger/pattern.ts'
import { whyEmpty, whyNeverListed, whyNoSubmitter } from '../../src/light/unanswerable.ts'
import { unanswerable } from '../client/complete-asked.ts'
import { type Inspected, leafHashesIn } from '../store/verify/api.ts'

export interface ListFilter {
  /** Patterns, which one event must all match. */
  readonly source?: string | undefined
  readonly type?: string | undefined
  readonly subject?: string | undefined
  /** A member's name. */
  readonly submitter?: string | undefined
  /** By the times of block seals, in ms since 1970, without `to` itself. */
  readonly from?: number | undefined
  readonly to?: number | undefined
}

export interface ListedEntry {
  readonly index: number
  readonly id: string
  readonly recorded: string
  /** Absent from decisions of the admins. */
  readonly submitter?: string
  /** Those that match. A batch may have others. */
  readonly events: KeyedLeaf['claims']
}

export interface Listing {
  /** Whether the audit has no finding, and no entry of the period was pruned. It holds until `until`. */
  readonly complete: boolean
  /** The end of the period, or the time of the last block if that is earlier. Later blocks may have the same time. */
  readonly until: string
  /** The entries of the period whose content was pruned. Any of them may have matched. */
  readonly pruned: number
  readonly entries: readonly ListedEntry[]
}

export class EntryList {
  readonly #filter: ListFilter
  readonly #entries: ListedEntry[] = []
  #pruned = 0
  #began: number | undefined
  /** Of the member that the filter names. */
  #kind: Member['kind'] | undefined

  /** Throws OperationError `usage` if no ledger lists what the filter selects. */
  constructor(filter: ListFilter) {
    const why = whyNeverListed(filter)
    if (why !== undefined) throw unanswerable(why)
    this.#filter = filter
  }

  begin({ parameters, membership }: Genesis): void {
    this.#began = parameters.time
    for (const member of membership.members) this.#admit(member)
  }

  #admit({ name, kind }: Member): void {
    if (name === this.#filter.submitter && this.#kind !== 'submitter') this.#kind = kind
  }

  take(found: Inspected): void {
    const { source = '*', type = '*', subject = '*', submitter: name, from, to } = this.#filter
    const what = found.change && decodeChange(found.change).what
    if (what && 'put' in what) this.#admit(what.put)
    const { time } = found.place
    if ((from !== undefined && time < from) || (to !== undefined && time >= to)) return
    this.#pruned += found.pruned
    const hashes = leafHashesIn(found)
    for (const [i, { claims, submitter }] of found.content!.leaves.entries()) {
      if (name !== undefined && submitter !== name) continue
      const events = claims.filter(
        (claim) =>
          matches(source, claim.source) && matches(type, claim.type) && matches(subject, claim.subject),
      )
      if (events.length === 0) continue
      this.#entries.push({
        ...{ index: found.firstIndex + i, id: toHex(hashes[i]!), recorded: formatInstant(time) },
        ...(submitter !== undefined && { submitter }),
        events: events.map(({ hasFile: _, ...event }) => event),
      })
    }
  }

  /**
   * Throws OperationError `usage` if the list is empty because this ledger cannot have what the filter selects.
   * @param audit the result of the audit that has passed genesis to `begin`, and all later blocks to `take`
   */
  result(audit: { readonly ok: boolean; readonly until: string }): Listing {
    const why = audit.ok && this.#entries.length === 0 ? this.#whyEmpty() : undefined
    if (why !== undefined) throw unanswerable(why)
    const until = Math.min(this.#filter.to ?? Number.POSITIVE_INFINITY, Date.parse(audit.until))
    return {
      complete: audit.ok && this.#pruned === 0,
      until: formatInstant(until),
      pruned: this.#pruned,
      entries: this.#entries,
    }
  }

  #whyEmpty(): string | undefined {
    const { source, submitter, to = Number.POSITIVE_INFINITY } = this.#filter
    if (submitter !== undefined && this.#kind !== 'submitter') return whyNoSubmitter(submitter, this.#kind)
    return whyEmpty({ source }, to, this.#began)
  }
}
