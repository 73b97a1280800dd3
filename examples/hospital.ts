// A patient system in miniature. Each access writes its audit record into an outbox table in the same transaction, so both are
// committed or neither is. It never connects to the ledger. docs/guides/application-audit.md has the tables.
import pg from 'pg'
import type { AuditRecord } from 'quantum-audit-trail/client'

type Access = Pick<AuditRecord, 'outcome' | 'before' | 'after'> & { readonly shown?: unknown }

const PURPOSES = ['admission', 'treatment', 'billing']
const ACTIONS = { create, read, update }

const [actor, action = '', patient, purpose, value] = process.argv.slice(2)
if (
  !process.env.DATABASE_URL ||
  !Object.hasOwn(ACTIONS, action) ||
  !purpose ||
  (action !== 'read' && !value)
) {
  console.error('Usage: DATABASE_URL=… hospital.ts USER create|read|update PATIENT PURPOSE [NAME|DIAGNOSIS]')
  process.exit(2)
}

const db = new pg.Client(process.env.DATABASE_URL)
await db.connect()
try {
  await db.query('BEGIN')
  const { outcome, before, after, shown }: Access = PURPOSES.includes(purpose)
    ? await ACTIONS[action as keyof typeof ACTIONS]()
    : { outcome: 'denied' }
  await db.query(
    `INSERT INTO audit_outbox (actor, action, object, outcome, purpose, patient, before, after)
     VALUES ($1, $2, 'chart', $3, $4, $5, $6, $7)`,
    [actor, action, outcome, purpose, patient, before, after],
  )
  await db.query('COMMIT')
  // Nothing is shown before its audit record is committed.
  console.log(shown ?? outcome)
} finally {
  await db.end()
}

async function create(): Promise<Access> {
  const { rows } = await db.query(
    'INSERT INTO patients (id, name) VALUES ($1, $2) ON CONFLICT DO NOTHING RETURNING name',
    [patient, value],
  )
  return { outcome: rows[0] ? 'success' : 'failure', after: rows[0] }
}

async function read(): Promise<Access> {
  const { rows } = await db.query('SELECT name, diagnosis FROM patients WHERE id = $1', [patient])
  return { outcome: rows[0] ? 'success' : 'failure', shown: rows[0] }
}

async function update(): Promise<Access> {
  const old = await db.query('SELECT diagnosis FROM patients WHERE id = $1 FOR UPDATE', [patient])
  const { rows } = await db.query('UPDATE patients SET diagnosis = $2 WHERE id = $1 RETURNING diagnosis', [
    patient,
    value,
  ])
  return { outcome: rows[0] ? 'success' : 'failure', before: old.rows[0], after: rows[0] }
}
