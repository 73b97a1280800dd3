/** The outbox table and the settings of the application guide, so that tests and the bench use what readers copy. */
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import { parse } from 'yaml'
import type { JsonObject } from '../../src/json.ts'

export const GUIDE = readFileSync(new URL('../../docs/guides/application-audit.md', import.meta.url), 'utf8')
export const CREATE_OUTBOX = /^CREATE TABLE audit_outbox .*?^\);/ms.exec(GUIDE)![0]

/** Of `cannot_connect_now`. */
const STARTING = '57P03'

export function outboxSettings(from: string): JsonObject {
  const settings = parse(/<<YAML\n(.*?)^YAML/ms.exec(GUIDE)![1]!)
  settings.postgres.outboxes[0].from = from
  return settings
}

/** Runs statements on a connection of their own, once the server has started. Returns the rows of the last one. */
export async function sql(url: string, text: string, values?: unknown[]): Promise<JsonObject[]> {
  const client = new pg.Client(url)
  try {
    await client.connect()
    return [await client.query(text, values)].flat().at(-1)!.rows
  } catch (error) {
    if (!(error instanceof pg.DatabaseError) || error.code !== STARTING) throw error
  } finally {
    await client.end()
  }
  await sleep(100)
  return sql(url, text, values)
}

/** A statement that adds changes of the charts `chart-FIRST` and following, which belong to the patients in turn. */
export function insertChanges(first: number, count: number, people: number): string {
  return `INSERT INTO audit_outbox (actor, action, object, purpose, patient, before, after)
    SELECT 'doctor-' || i % 50, 'update', 'chart-' || i, 'treatment', 'MRN-' || 100000 + i % ${people},
      jsonb_build_object('diagnosis', 'suspected ' || md5(i::text)), jsonb_build_object('diagnosis', 'confirmed ' || md5(i::text))
    FROM generate_series(${first}, ${first + count - 1}) i`
}
