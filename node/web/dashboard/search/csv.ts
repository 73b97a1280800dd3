/** The result of a search as CSV (RFC 4180) that spreadsheets open correctly, with one row for each event. */
import { decodeExactEvents } from '../../../../src/ledger/entry-events.ts'
import { kindInWords } from '../../../capture/event-facts.ts'
import type { ListedEvent } from '../ledger/events.ts'
import { payloadText } from '../parts/event.ts'

/** `index` and `id` are those of the entry, so the events of a batch share them. */
const COLUMNS = [
  ...['index', 'recorded', 'event', 'type', 'subject', 'source', 'submitter', 'id', 'payload'],
  ...['event_id', 'event_time', 'actor', 'action', 'outcome', 'phase'],
]

/** Without it, Excel reads the file in the system's code page. */
const BYTE_ORDER_MARK = '\ufeff'
/** Excel's limit. It continues a longer cell in a new row. */
const CELL_LENGTH_MAX = 32_767
const TRUNCATED = '… [truncated: save as JSON lines for the whole text]'

/** Where the list separator is a semicolon, Excel also begins a cell after one, and after a line break. */
const FORMULA = /(^|[;\r\n])(?=[^\S\r\n]*"*[=+\-@＝＋－＠])/g
/** A spreadsheet would turn 007, 1.10, 1e5 or 3-4 into another number or a date. */
const NUMERIC = /^\s*[.,]?\d[\d.,:/eE%+\-\s]*$/
const PLAIN_INTEGER = /^(?:0|[1-9]\d{0,10})$/

type Row = Pick<ListedEvent, 'view' | 'position' | 'event' | 'namedActor' | 'action' | 'outcome' | 'phase'>

export function csvOf(events: readonly Row[]): string {
  const texts = new Map<Row['view'], readonly string[]>()
  const rows = events.map(({ view, position, event, namedActor, action, outcome, phase }) => {
    if (!texts.has(view)) texts.set(view, eventTexts(payloadText(view)))
    const { type, subject, source } = event
    return [
      ...[view.index, view.recorded, kindInWords(type), type, subject, source, view.submitter, view.id],
      // An escape keeps the JSON's value, which an apostrophe would change.
      texts.get(view)![position]!.replace(/;(?=\s*"*[=+\-@＝＋－＠])/g, '\\u003b'),
      ...[event.id, event.time, namedActor, action, outcome, phase],
    ]
  })
  return BYTE_ORDER_MARK + [COLUMNS, ...rows].map((row) => `${row.map(cell).join(',')}\r\n`).join('')
}

/** The JSON of each event, with its numbers as they were spelled. */
function eventTexts(payload: string): string[] {
  if (!payload.trimStart().startsWith('[')) return [payload.replace(/[\r\n]+/g, ' ')]
  return decodeExactEvents(payload).map((event) => JSON.stringify(event))
}

/** An apostrophe keeps a spreadsheet from running or converting a text. */
function cell(value: string | number | undefined): string {
  const text = String(value ?? '')
  const isConverted = typeof value === 'string' && NUMERIC.test(text) && !PLAIN_INTEGER.test(text)
  const safe = (isConverted ? `'${text}` : text).replace(FORMULA, "$1'")
  const fitted =
    safe.length > CELL_LENGTH_MAX ? safe.slice(0, CELL_LENGTH_MAX - TRUNCATED.length) + TRUNCATED : safe
  return `"${fitted.replaceAll('"', '""')}"`
}
