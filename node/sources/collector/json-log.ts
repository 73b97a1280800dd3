/** A log with any JSON record on each line, whose fields a mapping names. */
import { FormatError } from '../../../src/errors.ts'
import type { JsonObject } from '../../../src/json.ts'
import { createRedactor } from '../../capture/redaction/redactor.ts'
import { OperationError } from '../../platform/operation-error.ts'
import { loggedEvent } from '../common/event.ts'
import { mapRecord, parseRecord } from '../common/json-record.ts'
import type { MappedRecord, Mapping } from '../common/mapping.ts'
import { valuesAt } from '../common/record-path.ts'
import { LINE_BYTES_MAX, type Line } from './lines.ts'
import type { OpenLog } from './log-files.ts'

export const JSON_KIND = 'json'
/** Marks the events of these logs, whose writer chooses the types and could otherwise pass for another kind. */
export const KIND_ATTRIBUTE = 'logkind'
const UNREADABLE_TYPE = 'dev.quantum-audit-trail.log.unreadable'
const HEAD_BYTES = 65_536
/** By the start of a file. */
const OTHER_FORMS: readonly (readonly [RegExp, string])[] = [
  [/^(?:\xff\xfe|\xfe\xff|[[{]\0|\0[[{]\0)/, 'is in UTF-16 or UTF-32. Write it in UTF-8'],
  [/^\s*\[\s*\{/, `is a JSON array. Write one record on each line, as "jq -c '.[]'" does`],
  [
    /^\s*\{[ \t]*[\r\n]\s*"/,
    'has records of several lines. Write one record on each line, as "jq -c ." does',
  ],
  [/^[^\n]*\}\r\{/, 'ends its lines with CR alone. Use LF or CRLF'],
]

const redactor = createRedactor([])

export function mapLine(
  { text, sha256 }: Pick<Line, 'text' | 'sha256'>,
  mapping: Mapping,
  source: string,
): MappedRecord & { readonly isUnreadable?: true } {
  const marked = (event: JsonObject) => ({ ...event, [KIND_ATTRIBUTE]: JSON_KIND })
  try {
    if (text === undefined)
      throw new FormatError('bad-utf8', `The line is not valid UTF-8, or exceeds ${LINE_BYTES_MAX} bytes.`)
    const record = parseRecord(text.replace(/^\ufeff/, ''))
    if (mapping.records && valuesAt(record, mapping.records).length > 0)
      throw new FormatError('bad-field', 'The line has a list of records, but a log needs one on each line.')
    const mapped = mapRecord(record, sha256, mapping, source)
    return { ...mapped, event: marked(redactor.event(mapped.event).value) }
  } catch (fault) {
    if (!(fault instanceof FormatError)) throw fault
    // The id leaves the record's own free, so that a corrected mapping can still record it.
    const about = { id: `unreadable-${sha256.slice(0, 32)}`, source, type: UNREADABLE_TYPE, subject: source }
    const event = loggedEvent({ ...about, data: { reason: fault.code } }, sha256)
    return { event: marked(event), fault, isUnreadable: true }
  }
}

/** Throws OperationError for JSON in another form, of which every line would be recorded as unreadable for good. */
export async function checkJsonLines(path: string, { read }: Pick<OpenLog, 'read'>): Promise<void> {
  let head = ''
  for await (const chunk of read(0)) {
    head += Buffer.from(chunk.subarray(0, HEAD_BYTES)).toString('latin1')
    if (head.length >= HEAD_BYTES) break
  }
  const [, why] = OTHER_FORMS.find(([start]) => start.test(head.replace(/^\xef\xbb\xbf/, ''))) ?? []
  if (why !== undefined) throw new OperationError('file', `${path} ${why}.`, { path })
}
