/** The event that stands in the ledger for a row that cannot be recorded. It has no digest, which would confirm a guess of the row. */
import { hash } from 'node:crypto'
import type { JsonObject } from '../../../src/json.ts'

export const UNREADABLE_ROW_TYPE = 'dev.quantum-audit-trail.row.unreadable'

/** @param version tells the rows of a table apart */
export function unreadableRow(source: string, table: string, version: string, reason: string): JsonObject {
  return {
    specversion: '1.0',
    id: `unreadable-${hash('sha256', `${table} ${version} ${reason}`).slice(0, 32)}`,
    source,
    type: UNREADABLE_ROW_TYPE,
    subject: source,
    datacontenttype: 'application/json',
    data: { reason },
  }
}
