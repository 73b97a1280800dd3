/** The connector for any JSON records, whose fields a mapping names. A body has one record, an array, or one on each line. */
import { hash } from 'node:crypto'
import { FormatError } from '../../../src/errors.ts'
import { exactCanonicalJson } from '../../../src/exact-json.ts'
import type { Json } from '../../../src/json.ts'
import { BLOCK_BYTES_MAX } from '../../../src/limits.ts'
import { editedText, jsonFault } from '../../platform/json-fault.ts'
import { checkContainers } from '../common/fields.ts'
import { mapRecord, parseRecord } from '../common/json-record.ts'
import type { Mapping } from '../common/mapping.ts'
import { valuesAt } from '../common/record-path.ts'
import { hmac } from './connectors/hmac.ts'
import type { Connector } from './delivery/connector.ts'
import { itemsIn } from './delivery/json-items.ts'
import { BadRecord, checkRecordCount, type Mapped, PartialRecord, readRecord } from './delivery/records.ts'

export const JSON_CONNECTOR = 'json'

export function jsonConnector(mapping: Mapping): Connector {
  return {
    title: 'Any JSON record',
    verify: [...hmac.verify, { kind: 'standard-webhooks' }, { kind: 'shared-secret', in: 'authorization' }],
    mapping,
    map({ body, source }) {
      const records = textsIn(body).flatMap((text) => recordsIn(text, mapping))
      checkRecordCount(records.length)
      return records.map((each) => (each instanceof BadRecord ? each : eventOf(each, mapping, source)))
    },
  }
}

/** Each text is parsed by itself, so that a fault affects only its own record. */
function textsIn(body: Uint8Array): string[] {
  if (body.length > BLOCK_BYTES_MAX)
    throw new FormatError(
      'too-large',
      `A delivery of JSON records may have at most ${BLOCK_BYTES_MAX} bytes.`,
    )
  checkContainers(body)
  const text = editedText(body).trim()
  let texts = [text]
  if (jsonFault(text) === undefined) {
    if (text.startsWith('[')) texts = Array.from(itemsIn(Buffer.from(text), 1), String)
  } else if (!text.startsWith('[') && /^\{.*\}[ \t]*$/m.test(text))
    texts = text.split('\n').flatMap((line) => line.trim() || [])
  checkRecordCount(texts.length)
  return texts
}

function recordsIn(text: string, { records }: Mapping): (Json | BadRecord)[] {
  const value = readRecord(text, () => parseRecord(text))
  const listed = records && !(value instanceof BadRecord) ? valuesAt(value, records) : []
  return listed.length > 0 ? listed.flat() : [value]
}

function eventOf(record: Json, mapping: Mapping, source: string): Mapped {
  // A sender may repeat a record in another batch, or with other white space.
  const text = exactCanonicalJson(record)
  return readRecord(text, () => {
    const { event, fault } = mapRecord(record, hash('sha256', text), mapping, source)
    return fault ? new PartialRecord(event, fault) : event
  })
}
