/**
 * Connections to PostgreSQL. No state outlives a transaction, so a pooler such as PgBouncer may give the connection to other
 * clients in between.
 */
import pg from 'pg'

const CONNECT_MS = 10_000
/** A database that is cut off does not end its connections. */
const ANSWER_MS = 60_000
/**
 * Somebody could add functions that hide from this program what others see. So only PostgreSQL's own are used, and a query
 * fails if a policy hides rows. The server's own timeouts release the locks of a writer that was cut off.
 */
const BEGIN = `BEGIN; SET LOCAL search_path TO pg_catalog; SET LOCAL row_security TO off; SET LOCAL TIME ZONE 'UTC';
  SET LOCAL DateStyle TO ISO; SET LOCAL statement_timeout TO ${ANSWER_MS - 5_000};
  SET LOCAL idle_in_transaction_session_timeout TO ${ANSWER_MS}`

/** @param signal cuts the connection, also if the server does not respond */
export async function connectPostgres(
  url: string,
  application: string,
  signal?: AbortSignal,
): Promise<pg.Client> {
  signal?.throwIfAborted()
  const client = new pg.Client({
    connectionString: url,
    application_name: application,
    connectionTimeoutMillis: CONNECT_MS,
    query_timeout: ANSWER_MS,
  })
  // A lost connection also fails the query that runs, or the next one.
  client.on('error', () => {})
  signal?.addEventListener('abort', () => client.connection.stream.destroy(), { once: true })
  await client.connect()
  return client
}

/** Calls for one client must not overlap. */
export async function inTransaction<T>(client: pg.Client, work: () => Promise<T>): Promise<T> {
  try {
    await client.query(BEGIN)
    const result = await work()
    await client.query('COMMIT')
    return result
  } catch (error) {
    await client.query('ROLLBACK').catch(() => {})
    throw error
  }
}

/** Resolves names by the user's search path. A pooled connection may still have that of another client. */
export function queryOnUserPath(
  client: pg.Client,
  text: string,
  values: unknown[] = [],
): Promise<pg.QueryResult> {
  return inTransaction(client, async () => {
    await client.query('SET LOCAL search_path TO DEFAULT')
    return client.query(text, values)
  })
}
