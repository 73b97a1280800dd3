/** A mirror in PostgreSQL. Documents and cursor change in one transaction. */
import pg from 'pg'
import { FormatError } from '../../../src/errors.ts'
import { parseExactJson, SpelledNumber } from '../../../src/exact-json.ts'
import { isObject, type Json, type JsonObject } from '../../../src/json.ts'
import { connectPostgres, inTransaction, queryOnUserPath } from '../../platform/postgres.ts'
import { withoutCredentials } from '../../platform/text.ts'
import { COLUMNS, columnOf } from './columns.ts'
import { CREATE_UTF8, explained } from './database-errors.ts'
import { COLLECTIONS, type Collection, type Document, type Documents } from './documents.ts'
import {
  busy,
  type Cursor,
  type Difference,
  DOCUMENTS_AT_ONCE,
  isOutdated,
  MIRROR_VERSION,
  MirrorError,
  type MirrorTarget,
} from './mirror-target.ts'

/** SQL_ASCII stores the bytes as they come. */
const FULL_ENCODINGS: readonly string[] = ['UTF8', 'SQL_ASCII']
const STRAYS_MAX = 100
/** Of `pg_advisory_lock`: "qat" in ASCII. */
const LOCK = 0x71_61_74
/** An entry may have 10,000 numbers such as 1e-999, which PostgreSQL writes with 1,000 digits each. */
const ROW_BYTES_MAX = 16_777_216
/** Their primary keys. */
const KEYS: Readonly<Record<Collection, string>> = {
  audit_logs: 'index, position, recorded',
  blocks: 'index',
  members: 'index',
}

const SEARCHED = ['type', 'source', 'subject', 'submitter'] as const

export class PostgresTarget implements MirrorTarget {
  readonly name: string
  readonly pauseMs = 1_000
  readonly documentsAtOnce = DOCUMENTS_AT_ONCE
  readonly #client: pg.Client
  readonly #schema: string
  /** Partitions that are there. */
  readonly #months = new Set<string>()

  private constructor(name: string, client: pg.Client, schema: string) {
    this.name = name
    this.#client = client
    this.#schema = schema
  }

  /** Connects. */
  static async open(url: string): Promise<PostgresTarget> {
    const name = withoutCredentials(url)
    return explained(name, async () => {
      const client = await connectPostgres(url, 'qat mirror')
      try {
        const { rows } = await queryOnUserPath(client, 'SELECT pg_catalog.current_schema() AS schema')
        return new PostgresTarget(name, client, rows[0].schema ?? 'public')
      } catch (error) {
        await client.end()
        throw error
      }
    })
  }

  prepare(): Promise<void> {
    return this.#transaction(async () => {
      const state = await this.#state()
      if (!state) await this.#checkEncoding()
      if (!isOutdated(this.name, state?.version)) return
      // Only one process at a time creates tables.
      await this.#client.query(
        `SELECT pg_advisory_xact_lock(${LOCK}); ${schema((name) => this.#table(name))}`,
      )
    })
  }

  cursor(): Promise<Cursor | undefined> {
    return this.#transaction(async () => {
      const { ledger, first = 0, size = 0, certificate = '' } = (await this.#state()) ?? {}
      return typeof ledger === 'string' ? { ledger, first, size, certificate } : undefined
    })
  }

  async write(documents: Documents, from: Cursor | undefined, to: Cursor): Promise<void> {
    await this.#addMonths(documents.blocks)
    await this.#transaction(async () => {
      await this.#moveCursor(from, to)
      for (const name of COLLECTIONS) await this.#insert(name, documents[name])
    })
  }

  stored(collection: Collection, document: Document): JsonObject {
    return comparable(collection, rowOf(document))
  }

  read(collection: Collection, from: number, to: number): Promise<JsonObject[]> {
    return this.#transaction(async () => {
      const table = this.#table(collection)
      const kind = await this.#client.query('SELECT relkind FROM pg_class WHERE oid = to_regclass($1)', [
        table,
      ])
      const partition =
        kind.rows[0]?.relkind === 'p' ? '(SELECT relname::text FROM pg_class WHERE oid = t.tableoid)' : 'NULL'
      const { rows } = await this.#client.query(
        `SELECT (j - 'data')::text AS found, (j -> 'data')::text AS data, partition FROM
          (SELECT to_jsonb(t) AS j, ${partition} AS partition FROM ${table} t WHERE index >= $1 AND index < $2 OFFSET 0) r`,
        [from, to],
      )
      return rows.map(({ found, data, partition }) => {
        const row = parseRow(found, data)
        // Queries for its time do not find a row in the partition of another month.
        const isFound = partition === null || partition === partitionOf(String(row.recorded)).name
        return comparable(collection, isFound ? row : { ...row, partition })
      })
    })
  }

  strays(collection: Collection, first: number, size: number): Promise<string[]> {
    return this.#transaction(async () => {
      const { rows } = await this.#client.query(
        // Also finds what is no number.
        `SELECT _id FROM ${this.#table(collection)} WHERE index < $1 OR index >= $2 OR index IS NULL LIMIT ${STRAYS_MAX}`,
        [first, size],
      )
      return rows.map(({ _id }) => String(_id))
    })
  }

  alterations(): Promise<Difference[]> {
    return this.#transaction(async () => {
      const { rows } = await this.#client.query<{ collection: Collection; part: string }>(PARTS, [
        COLLECTIONS,
        this.#schema,
      ])
      const found: Difference[] = []
      for (const collection of COLLECTIONS) {
        const parts = rows.filter((row) => row.collection === collection).map(({ part }) => part)
        const own = partsOf(collection)
        const added = parts.filter((part) => !own.includes(part) && !isMonth(part))
        const missing = own.filter((part) => !parts.includes(part))
        found.push(
          ...added.map((id) => ({ collection, id, what: 'added' }) as const),
          ...missing.map((id) => ({ collection, id, what: 'missing' }) as const),
        )
      }
      return found
    })
  }

  policies(): Promise<readonly string[]> {
    return this.#transaction(async () => {
      const { rows } = await this.#client.query<{ line: string }>(POLICIES, [COLLECTIONS, this.#schema])
      return rows.map(({ line }) => line)
    })
  }

  async close(): Promise<void> {
    await this.#client.end()
  }

  /** Throws MirrorError. Calls must not overlap, since they share one connection. */
  #transaction<T>(work: () => Promise<T>): Promise<T> {
    return explained(this.name, () => inTransaction(this.#client, work))
  }

  /** Refuses a new mirror that the first event with a euro sign would stop. */
  async #checkEncoding(): Promise<void> {
    const { rows } = await this.#client.query('SHOW server_encoding')
    const encoding: string = rows[0].server_encoding
    if (FULL_ENCODINGS.includes(encoding)) return
    const message = `The database ${this.name} has the encoding ${encoding}, which cannot hold every event. ${CREATE_UTF8}, and use that one.`
    throw new MirrorError('database-access', message, { encoding })
  }

  #table(name: string): string {
    return [this.#schema, name].map(pg.escapeIdentifier).join('.')
  }

  /** Returns undefined if there are no tables yet. */
  async #state(): Promise<(Partial<Cursor> & { readonly version?: number }) | undefined> {
    const { rows } = await this.#client.query('SELECT to_regclass($1) IS NOT NULL AS found', [
      this.#table('mirror'),
    ])
    if (!rows[0].found) return undefined
    const state = await this.#client.query(
      `SELECT version, ledger, first::float8, size::float8, certificate FROM ${this.#table('mirror')}`,
    )
    return state.rows[0]
  }

  /** Locks the cursor until the transaction ends. */
  async #moveCursor(from: Cursor | undefined, { ledger, first, size, certificate }: Cursor): Promise<void> {
    const { rowCount } = await this.#client.query(
      `UPDATE ${this.#table('mirror')} SET ledger = $1, first = $2, size = $3, certificate = $4 WHERE size IS NOT DISTINCT FROM $5`,
      [ledger, first, size, certificate, from?.size],
    )
    if (rowCount !== 1) throw busy(this.name)
  }

  /** One statement for all rows, so that the database parses and plans it once. */
  async #insert(name: Collection, documents: readonly Document[]): Promise<void> {
    if (documents.length === 0) return
    const fields = Object.entries(COLUMNS[name])
    const columns = fields.map(([field]) => quoted(field)).join(', ')
    const names = fields.map(([field]) => `"${field}"`).join(', ')
    const types = fields.map(([field, type]) => `"${field}" ${type.split(' ')[0]}`).join(', ')
    await this.#client.query(
      `INSERT INTO ${this.#table(name)} (${columns}) SELECT ${names} FROM jsonb_to_recordset($1::jsonb) AS row(${types})
       ON CONFLICT (${KEYS[name]}) DO NOTHING`,
      [JSON.stringify(documents)],
    )
  }

  async #addMonths(blocks: readonly Document[]): Promise<void> {
    for (const { recorded } of blocks) {
      const { name, values } = partitionOf((recorded as Date).toISOString())
      if (this.#months.has(name)) continue
      // In a transaction of its own, because it locks the whole table.
      await this.#transaction(() =>
        this.#client.query(
          `CREATE TABLE IF NOT EXISTS ${this.#table(name)} PARTITION OF ${this.#table('audit_logs')} ${values}`,
        ),
      )
      this.#months.add(name)
    }
  }
}

/**
 * What makes up the tables, as lines such as "column height bigint NOT NULL". Indexes, views and policies are for the users.
 * But a function that answers otherwise than when its index was built hides rows from queries. So does one in a constraint.
 */
const PARTS = `
  WITH own AS (SELECT oid, relname AS collection, relkind FROM pg_class
    WHERE relname = ANY($1) AND relnamespace = quote_ident($2)::regnamespace),
  parts AS (SELECT oid, collection, 'table ' || relkind::text AS part FROM own
    UNION ALL SELECT c.oid, collection,
        concat_ws(' ', 'partition', relname, c.relkind, pg_get_expr(c.relpartbound, c.oid))
      FROM own JOIN pg_inherits ON inhparent = own.oid JOIN pg_class c ON c.oid = inhrelid)
  SELECT collection, part FROM parts
  UNION ALL SELECT collection, 'column ' || attname || ' ' || format_type(atttypid, atttypmod)
      || CASE WHEN attnotnull THEN ' NOT NULL' ELSE '' END
      || CASE WHEN attcollation NOT IN (0, 100) THEN ' COLLATE ' || attcollation::regcollation::text ELSE '' END
    FROM own JOIN pg_attribute ON attrelid = oid WHERE attnum > 0 AND NOT attisdropped
  UNION ALL SELECT collection, 'trigger ' || tgname FROM parts JOIN pg_trigger ON tgrelid = parts.oid WHERE NOT tgisinternal
  UNION ALL SELECT collection, 'rule ' || rulename FROM parts JOIN pg_rewrite ON ev_class = parts.oid
  UNION ALL SELECT collection, 'constraint ' || conname FROM parts JOIN pg_constraint ON conrelid = parts.oid
    WHERE contype = 'c'
  UNION ALL SELECT DISTINCT collection, 'index with a function, ' || indexrelid::regclass::text
    FROM parts JOIN pg_index ON indrelid = parts.oid JOIN pg_depend ON objid = indexrelid
    WHERE classid = 'pg_class'::regclass AND refclassid IN ('pg_proc'::regclass, 'pg_operator'::regclass, 'pg_type'::regclass)
  UNION ALL SELECT relname, 'another one, ' || oid::regclass::text FROM pg_class
    WHERE relname = 'audit_logs' AND relnamespace <> quote_ident($2)::regnamespace`

/** Row-level security of the tables. Without a policy, only their owner sees rows. */
const POLICIES = `
  SELECT concat_ws(' ', relname || ':', coalesce(policyname, 'no policy'), 'for ' || array_to_string(roles, ', '), qual) AS line
  FROM pg_class LEFT JOIN pg_policies ON tablename = relname AND schemaname = $2 AND cmd IN ('ALL', 'SELECT')
  WHERE relname = ANY($1) AND relnamespace = quote_ident($2)::regnamespace AND relrowsecurity ORDER BY line`

/** The partition for a time in UTC, such as `2026-12-24T…`: its name, and which values it takes, as PostgreSQL spells it. */
function partitionOf(time: string): { readonly name: string; readonly values: string } {
  const [year, month] = time.split('-', 2).map(Number) as [number, number]
  const next = month === 12 ? [year + 1, 1] : [year, month + 1]
  const [first, end] = [[year, month], next].map((each) => each.map((part) => String(part).padStart(2, '0')))
  return {
    name: `audit_logs_${first!.join('_')}`,
    values: `FOR VALUES FROM ('${first!.join('-')}-01 00:00:00+00') TO ('${end!.join('-')}-01 00:00:00+00')`,
  }
}

function isMonth(part: string): boolean {
  const [, year, month] = /^partition audit_logs_(\d{4})_(\d\d) /.exec(part) ?? []
  if (year === undefined) return false
  const { name, values } = partitionOf(`${year}-${month}`)
  return part === `partition ${name} r ${values}`
}

function partsOf(collection: Collection): string[] {
  const columns = Object.entries(COLUMNS[collection]).map(
    ([field, type]) => `column ${columnOf(field)} ${type.replace('timestamptz', 'timestamp with time zone')}`,
  )
  return [`table ${collection === 'audit_logs' ? 'p' : 'r'}`, ...columns]
}

function schema(nameOf: (table: string) => string): string {
  const logs = nameOf('audit_logs')
  const mirror = nameOf('mirror')
  const table = (name: Collection, rest = '') => {
    const columns = Object.entries(COLUMNS[name]).map(([field, type]) => `${quoted(field)} ${type}`)
    return `CREATE TABLE IF NOT EXISTS ${nameOf(name)} (${columns.join(', ')}, PRIMARY KEY (${KEYS[name]}))${rest};`
  }
  return [
    // One row at most.
    `CREATE TABLE IF NOT EXISTS ${mirror} (one boolean PRIMARY KEY DEFAULT true CHECK (one),
       version integer NOT NULL, ledger text, first bigint, size bigint, certificate text);`,
    `INSERT INTO ${mirror} (version) VALUES (${MIRROR_VERSION})
       ON CONFLICT (one) DO UPDATE SET version = excluded.version;`,
    table('audit_logs', ' PARTITION BY RANGE (recorded)'),
    table('blocks'),
    table('members'),
    ...SEARCHED.map(
      (field) => `CREATE INDEX IF NOT EXISTS audit_logs_by_${field} ON ${logs} (${quoted(field)}, recorded);`,
    ),
  ].join('\n')
}

function quoted(field: string): string {
  return `"${columnOf(field)}"`
}

/** The document as PostgreSQL returns it. */
function rowOf(document: Document): JsonObject {
  const { data = null, ...others } = document
  const fields = parseRow(JSON.stringify(others), JSON.stringify(data))
  return Object.fromEntries(Object.entries(fields).map(([field, value]) => [columnOf(field), value]))
}

/** `data` is parsed apart from its row, because it may already have the greatest depth that the parser takes. */
function parseRow(columns: string, data: string | null): JsonObject {
  const row = parseExactJson(columns, ROW_BYTES_MAX) as JsonObject
  try {
    return { ...row, data: parseExactJson(data ?? 'null', ROW_BYTES_MAX) }
  } catch (error) {
    if (!(error instanceof FormatError)) throw error
    // No event has such data, so somebody has changed the row. The extra field makes it differ.
    return { ...row, 'unreadable data': error.code }
  }
}

/** PostgreSQL has no negative zero. */
function withoutNegativeZero(value: unknown): unknown {
  if (value instanceof SpelledNumber) return /^-[0.]+(e|$)/i.test(value.spelled) ? 0 : value
  if (Array.isArray(value)) return value.map(withoutNegativeZero)
  if (!isObject(value)) return value
  return Object.fromEntries(
    Object.entries(value).map(([name, member]) => [name, withoutNegativeZero(member)]),
  )
}

/** As the documents have it. PostgreSQL also has microseconds, years before 1, and infinity. */
const TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d{1,3})?(?:Z|\+00:00)$/

/** Without empty columns, and with times in one spelling. */
function comparable(collection: Collection, row: JsonObject): JsonObject {
  const types = COLUMNS[collection]
  const isTime = (column: string, value: Json) =>
    TIME.test(String(value)) &&
    Object.entries(types).some(
      ([field, type]) => columnOf(field) === column && type.startsWith('timestamptz'),
    )
  const entries = Object.entries(row).filter(([, value]) => value !== null)
  return Object.fromEntries(
    entries.map(([column, value]): [string, Json] => [
      column,
      isTime(column, value!) ? Date.parse(String(value)) : (withoutNegativeZero(value) as Json),
    ]),
  )
}
