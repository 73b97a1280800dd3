/** The entries that `qat audit` lists, and whether any can be missing. */
import type { ListFilter, Listing } from '../../audit/entry-list.ts'
import { counted, printable, table } from '../../platform/text.ts'

export function listingText(listing: Listing, filter: ListFilter): string {
  const rows = listing.entries.flatMap(({ index, recorded, submitter = 'admins', events }) =>
    events.map(({ source, type, subject }) =>
      [String(index), recorded, submitter, source, type, subject].map((text) => printable(text)),
    ),
  )
  const head = ['INDEX', 'RECORDED', 'SUBMITTER', 'SOURCE', 'TYPE', 'SUBJECT']
  const found = `Found ${counted(rows.length, 'event')} in ${counted(listing.entries.length, 'entry', 'entries')}`
  return [...(rows.length > 0 ? [table(head, rows)] : []), verdict(found, listing, filter)].join('\n\n')
}

function verdict(found: string, { complete, pruned, until }: Listing, { to }: ListFilter): string {
  if (complete) {
    if (Date.parse(until) === to) return `${found}, and none is missing.`
    return `${found}, and none is missing before ${until}, where this copy of the ledger ends.`
  }
  if (pruned === 0) return `${found}. Some may be missing, because the audit has findings.`
  const gone = `${counted(pruned, 'entry', 'entries')} of the period ${pruned === 1 ? 'was' : 'were'} pruned`
  return `${found}. Some may be missing, because ${gone}. Audit a copy that still has them, or give a later --from.`
}
