/** The events that an outbox table would give for sample rows, before their encryption. */
import { FormatError } from '../../../src/errors.ts'
import { isObject } from '../../../src/json.ts'
import { editedText } from '../../platform/json-fault.ts'
import { parseRecord } from '../common/json-record.ts'
import type { MappedRecord } from '../common/mapping.ts'
import type { OutboxConfig } from './config.ts'
import { ROW_BYTES_MAX } from './outbox-table.ts'
import { RowEvents } from './row-events.ts'

/** @param body a JSON object for each row, one on a line. The column `id`, or else the line, stands for the primary key */
export function previewRows(config: OutboxConfig, body: Uint8Array): MappedRecord[] {
  const lines = editedText(body).split('\n')
  return lines.flatMap((text, i) => {
    if (text.trim() === '') return []
    const record = /^\s*\{.*\}\s*$/s.test(text) ? parseRecord(text) : undefined
    if (!isObject(record)) {
      const advice = `Make the sample with: psql -Atc 'SELECT to_jsonb(t) FROM ${config.table} t'`
      throw new FormatError('bad-field', `Line ${i + 1} is not a JSON object. ${advice}`)
    }
    const key = String(record.id ?? `line-${i + 1}`)
    const events = new RowEvents(config, { name: config.table, columns: Object.keys(record), hasUuids: true })
    const isShortened = Buffer.byteLength(text) > ROW_BYTES_MAX
    const { event, fault } = events.of({ key, version: key, ctid: '', text, isShortened })
    return { event, ...(fault && { fault: new FormatError('bad-field', fault) }) }
  })
}
