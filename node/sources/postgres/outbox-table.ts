/** Reads and deletes the rows of an outbox table. No transaction stays open in between, so a pooled connection is not held. */
import { isDeepStrictEqual } from 'node:util'
import pg from 'pg'
import { connectPostgres, inTransaction } from '../../platform/postgres.ts'
import type { OutboxConfig } from './config.ts'
import { explained } from './errors.ts'
import { shapeOf, type TableShape } from './table-shape.ts'

/** Of a row as JSON. Encrypted and in base64, it still fits into an entry. */
export const ROW_BYTES_MAX = 24_000
/** What is kept of each column if a row is larger. */
export const COLUMN_BYTES_MAX = 1_024
/** Of `pg_advisory_xact_lock`: "qato" in ASCII. */
const LOCK = 0x71_61_74_6f

export interface Row {
  /** The primary key as text. */
  readonly key: string
  /** The key and the transaction that wrote the row. It differs for a row that was changed, or that reuses the key. */
  readonly version: string
  /** Its position in the table, by which messages name it. */
  readonly ctid: string
  /** The columns as a JSON object. */
  readonly text: string
  /** The row is too large, and `text` has only the size of its long columns. */
  readonly isShortened: boolean
}

export interface TableFacts {
  /** With its schema. */
  readonly name: string
  readonly columns: readonly string[]
  /** Its key is a UUID. Other keys can repeat after their rows were deleted, such as those of a sequence that was reset. */
  readonly hasUuids: boolean
}

/** Its methods throw OutboxError, and must not overlap. */
export class OutboxTable {
  readonly facts: TableFacts
  readonly #shape: TableShape
  readonly #client: pg.Client
  readonly #config: OutboxConfig
  readonly #sql: Statements

  private constructor(client: pg.Client, config: OutboxConfig, shape: TableShape) {
    const keys = shape.columns.filter(({ isKey }) => isKey)
    const hasUuids = keys.length === 1 && keys[0]!.type === 'uuid'
    this.facts = {
      name: `${shape.schema}.${shape.name}`,
      columns: shape.columns.map(({ name }) => name),
      hasUuids,
    }
    this.#shape = shape
    this.#client = client
    this.#config = config
    this.#sql = statementsFor(shape, hasUuids)
  }

  /** @param signal cuts the connection */
  static open(config: OutboxConfig, signal: AbortSignal): Promise<OutboxTable> {
    return explained(config.from, async () => {
      const client = await connectPostgres(config.from, 'qat outbox', signal)
      try {
        return new OutboxTable(client, config, await shapeOf(client, config))
      } catch (error) {
        await client.end()
        throw error
      }
    })
  }

  /**
   * Returns `altered` if the rows have other columns than `facts`, whose values would otherwise be lost.
   * @param except the versions of rows to skip
   */
  async read(count: number, except: readonly string[]): Promise<Row[] | 'altered'> {
    const rows = await this.#query<Row>(this.#sql.read, [except, count])
    if (rows.length === 0) return rows
    const shape = await explained(this.#config.from, () => shapeOf(this.#client, this.#config))
    return isDeepStrictEqual(shape, this.#shape) ? rows : 'altered'
  }

  /** The versions of those rows that are still where they were. */
  async remaining(rows: readonly RowName[]): Promise<Set<string>> {
    if (rows.length === 0) return new Set()
    const found = await this.#query<RowName>(this.#sql.find, namesOf(rows))
    return new Set(found.map(({ version }) => version))
  }

  async delete(rows: readonly RowName[]): Promise<void> {
    // Two nodes could otherwise deadlock. A trigger, such as one that archives rows, expects the user's search path.
    const setup = `SELECT pg_advisory_xact_lock(${LOCK}); SET LOCAL search_path TO DEFAULT`
    if (rows.length > 0) await this.#query(this.#sql.delete, namesOf(rows), setup)
  }

  close(): Promise<void> {
    return this.#client.end()
  }

  #query<T extends pg.QueryResultRow>(text: string, values: unknown[], setup = ''): Promise<T[]> {
    return explained(this.#config.from, () =>
      inTransaction(this.#client, async () => {
        // If the database's default is SERIALIZABLE, these statements could make the application's transactions fail.
        await this.#client.query(
          `SET TRANSACTION ISOLATION LEVEL READ COMMITTED; SET LOCAL jit TO off; ${setup}`,
        )
        return (await this.#client.query<T>(text, values)).rows
      }),
    )
  }
}

export type RowName = Pick<Row, 'ctid' | 'version'>
type Statements = Readonly<Record<'read' | 'find' | 'delete', string>>

function namesOf(rows: readonly RowName[]): string[][] {
  return [rows.map(({ ctid }) => ctid), rows.map(({ version }) => version)]
}

function statementsFor({ schema, name, columns }: TableShape, hasUuids: boolean): Statements {
  const quoted = pg.escapeIdentifier
  const table = `${quoted(schema)}.${quoted(name)} t`
  const keys = columns.filter(({ isKey }) => isKey).map(({ name }) => `t.${quoted(name)}`)
  // The text of a row value quotes its parts, so two keys never have the same one.
  const key = keys.length === 1 ? `${keys[0]}::text` : `ROW(${keys.join(', ')})::text`
  const version = `(${key} || '/' || t.xmin::text)`
  const shortened = columns.map(({ name }) => {
    const json = `to_json(t.${quoted(name)})`
    const bytes = `octet_length(${json}::text)`
    return `CASE WHEN ${bytes} > ${COLUMN_BYTES_MAX} THEN json_build_object('omittedBytes', ${bytes}) ELSE ${json} END AS ${quoted(name)}`
  })
  const isLarge = `octet_length(whole.text) > ${ROW_BYTES_MAX}`
  const named = `FROM ${table} WHERE t.ctid = ANY($1::tid[]) AND ${version} = ANY($2::text[])`
  return {
    // Random keys say nothing about the age of a row, and its position says more.
    read: `SELECT ${key} AS key, ${version} AS version, t.ctid::text, ${isLarge} AS "isShortened",
        CASE WHEN ${isLarge} THEN (SELECT row_to_json(s.*)::text FROM (SELECT ${shortened.join(', ')}) s) ELSE whole.text END AS text
      FROM ${table}, LATERAL (SELECT row_to_json(t.*)::text AS text OFFSET 0) whole
      WHERE ${version} NOT IN (SELECT unnest($1::text[])) ${hasUuids ? '' : `ORDER BY ${keys.join(', ')}`} LIMIT $2`,
    find: `SELECT ${version} AS version ${named}`,
    delete: `DELETE ${named}`,
  }
}
