/** Why an outbox table cannot be read. The messages reach logs and alerts, so they have no password and nothing of a row. */
import pg from 'pg'
import { QatError } from '../../../src/errors.ts'
import { explainFault, type Fault } from '../../platform/database-faults.ts'
import { withoutCredentials } from '../../platform/text.ts'

export class OutboxError extends QatError<'database' | 'database-access' | 'outbox-table' | 'outbox-rows'> {}

const FAULTS: readonly Fault[] = [
  {
    codes: ['42501'],
    says: /row-level security/,
    advice: 'A policy could hide rows of the outbox table. Disable row-level security for that table.',
  },
  {
    codes: ['42501'],
    advice: 'The user needs USAGE on the schema of the outbox table, and SELECT and DELETE on the table.',
  },
  { codes: ['25006'], advice: 'It is read-only. Give the address of the primary server.' },
]

/** The classes of SQLSTATE for invalid data, violated constraints and errors in triggers. */
const MAY_QUOTE_ROWS = /^(?:22|23|P0)/

/** Runs `work`. Throws OutboxError. */
export async function explained<T>(url: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work()
  } catch (error) {
    if (error instanceof OutboxError) throw error
    const mayQuote = error instanceof pg.DatabaseError && MAY_QUOTE_ROWS.test(error.code ?? '')
    const shown = mayQuote
      ? new Error(`SQLSTATE ${error.code}. The log of the database has the details.`)
      : error
    const { code, message } = explainFault(withoutCredentials(url), shown, FAULTS)
    throw new OutboxError(code, message)
  }
}
