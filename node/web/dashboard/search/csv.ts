/** The result of a search as CSV, with one row for each event. */
import { decodeExactEvents } from '../../../../src/ledger/entry-events.ts'
import { kindInWords } from '../../../capture/event-facts.ts'
import { csvText } from '../../../platform/csv-writer.ts'
import type { ListedEvent } from '../ledger/events.ts'
import { payloadText } from '../parts/event.ts'

/** `index` and `id` are those of the entry, so the events of a batch share them. */
const COLUMNS = [
  ...['index', 'recorded', 'event', 'type', 'subject', 'source', 'submitter', 'id', 'payload'],
  ...['event_id', 'event_time', 'actor', 'action', 'outcome', 'phase'],
]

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
  return csvText([COLUMNS, ...rows], 'save as JSON lines for the whole text')
}

/** The JSON of each event, with its numbers as they were spelled. */
function eventTexts(payload: string): string[] {
  if (!payload.trimStart().startsWith('[')) return [payload.replace(/[\r\n]+/g, ' ')]
  return decodeExactEvents(payload).map((event) => JSON.stringify(event))
}
