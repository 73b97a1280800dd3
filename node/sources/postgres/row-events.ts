/** Makes the event of a row. It is the same on every node and after a restart, so the ledger takes it once. */
import { errorMessage, FormatError } from '../../../src/errors.ts'
import type { Json, JsonObject } from '../../../src/json.ts'
import { escaped } from '../../../src/ledger/sealed.ts'
import type { ToRecord } from '../../kernel/event-recorder.ts'
import { parseRecord } from '../common/json-record.ts'
import { eventOfRecord, FIELDS, type Mapping, readMapping } from '../common/mapping.ts'
import type { OutboxConfig } from './config.ts'
import { COLUMN_BYTES_MAX, ROW_BYTES_MAX, type Row, type TableFacts } from './outbox-table.ts'
import { unreadableRow } from './unreadable-row.ts'

const SHORTENED = `The row has more than ${ROW_BYTES_MAX} bytes, so its columns of more than ${COLUMN_BYTES_MAX} bytes were left out.`

export interface RowEvent extends ToRecord {
  readonly row: Row
  /** Why the event does not have all that it should have of the row. It quotes nothing of the row. */
  readonly fault?: string
}

export class RowEvents {
  readonly #config: OutboxConfig
  readonly #mapping: Mapping
  readonly #table: string
  readonly #hasUuids: boolean

  constructor(config: OutboxConfig, { name, columns, hasUuids }: TableFacts) {
    this.#config = config
    this.#mapping = config.mapping ?? mappingOf(columns, config.source)
    this.#table = name
    this.#hasUuids = hasUuids
  }

  of(row: Row): RowEvent {
    try {
      return this.#mapped(row)
    } catch (error) {
      if (!(error instanceof FormatError)) throw error
      return this.unreadable(row, row.isShortened ? `${SHORTENED} ${error.message}` : error.message)
    }
  }

  unreadable(row: Row, fault: string): RowEvent {
    return { row, fault, event: unreadableRow(this.#config.source, this.#table, row.version, fault) }
  }

  #mapped(row: Row): RowEvent {
    const record = parseRecord(row.text) as JsonObject
    const { event, fault: unmapped } = eventOfRecord(record, this.#mapping, this.#config.source, row.key)
    // Only the key is sure to tell rows apart.
    if (event.id !== row.key) event.data = { id: event.id!, ...(event.data as JsonObject) }
    const fault = row.isShortened
      ? SHORTENED
      : unmapped && !this.#lacksOnlyNulls(event, record) && unmapped.message
    // The id stays free for the whole event, in case the row or the mapping is corrected.
    event.id = this.#idOf(row, event) + (fault ? '/partial' : '')
    return { row, event, bytes: 2 * row.text.length, isIdUnique: this.#hasUuids, ...(fault && { fault }) }
  }

  /** A key that is used again comes with another time, or from another transaction. */
  #idOf({ key, version }: Row, { time }: JsonObject): string {
    if (this.#hasUuids) return key
    return `${this.#table}/${time ? `${key}/${time}` : version}`
  }

  /** With a mapping, a missing value can also mean a wrong path. */
  #lacksOnlyNulls({ unmapped }: JsonObject, record: JsonObject): boolean {
    const fields = String(unmapped).split(' ')
    return !this.#config.mapping && fields.every((name) => (record[name] ?? '') === '')
  }
}

/** Each column is the field of its name. */
function mappingOf(columns: readonly string[], source: string): Mapping {
  const paths = columns.map((name): [string, Json] => [name, { path: `/${escaped(name)}` }])
  try {
    return readMapping({
      ...Object.fromEntries(paths.filter(([name]) => FIELDS.includes(name))),
      subject: ['subject', 'object', { text: source }],
      data: Object.fromEntries(paths.filter(([name]) => !FIELDS.includes(name))),
    })
  } catch (error) {
    const advice =
      'The columns cannot be the fields of an event. Rename them, or add a "mapping" to qat.yaml.'
    throw new FormatError('bad-field', `${advice} As a mapping, they have this fault: ${errorMessage(error)}`)
  }
}
