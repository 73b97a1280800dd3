/** Finds an outbox table in the catalog, and refuses one whose rows could be lost or recorded twice. */
import type pg from 'pg'
import { queryOnUserPath } from '../../platform/postgres.ts'
import type { OutboxConfig } from './config.ts'
import { OutboxError } from './errors.ts'

export interface Column {
  readonly name: string
  readonly type: string
  readonly isKey: boolean
}

export interface TableShape {
  readonly schema: string
  readonly name: string
  readonly columns: readonly Column[]
}

interface Described extends TableShape {
  readonly isLogged: boolean
  readonly isGranted: boolean
  readonly user: string
}

const DESCRIBE = `
  SELECT nspname AS schema, relname AS name, relpersistence = 'p' AS "isLogged", quote_ident(current_user) AS user,
    has_table_privilege(c.oid, 'SELECT') AND has_table_privilege(c.oid, 'DELETE') AS "isGranted",
    (SELECT coalesce(json_agg(json_build_object('name', attname, 'type', atttypid::regtype::text, 'isKey',
        EXISTS (SELECT FROM pg_constraint WHERE conrelid = c.oid AND contype = 'p' AND attnum = ANY(conkey))) ORDER BY attnum), '[]')
      FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped) AS columns
  FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE c.oid = to_regclass($1) AND relkind IN ('r', 'p')`

export async function shapeOf(client: pg.Client, { table, mapping }: OutboxConfig): Promise<TableShape> {
  const found: Described | undefined = (await queryOnUserPath(client, DESCRIBE, [table])).rows[0]
  const refuse = (why: string): OutboxError =>
    new OutboxError('outbox-table', `The outbox table ${table} ${why}`)
  if (!found)
    throw refuse(
      'does not exist. Create it, or name it as in SQL: with its schema, and in double quotes if it has capitals.',
    )
  if (!found.isGranted) throw refuse(`needs privileges: GRANT SELECT, DELETE ON ${table} TO ${found.user}.`)
  if (!found.isLogged) throw refuse(`would lose its rows in a crash: ALTER TABLE ${table} SET LOGGED.`)
  if (!found.columns.some(({ isKey }) => isKey))
    throw refuse('has no primary key. Add one, such as: id uuid PRIMARY KEY DEFAULT gen_random_uuid().')
  if (mapping) return found
  const types = new Map(found.columns.map(({ name, type }) => [name, type]))
  if (!types.has('action') && !types.has('type'))
    throw refuse(
      'has no column "action" or "type". Add one, or describe its columns with "mapping" in qat.yaml.',
    )
  if (types.get('time') === 'timestamp without time zone')
    throw refuse('has a column "time" without a time zone. Change its type to timestamptz.')
  return found
}
