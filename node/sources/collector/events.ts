/** The events of a log, and what a node may record for it. */
import type { JsonObject } from '../../../src/json.ts'
import { matches } from '../../../src/ledger/pattern.ts'
import { COLLECTORS } from '../../api/reporter.ts'
import type { LedgerSource } from '../../plugin/ledger-sources.ts'
import { readableEvent } from '../../plugin/readable-event.ts'
import { loggedEvent } from '../common/event.ts'
import type { LogConfig } from './config.ts'
import type { Line } from './lines.ts'
import { REWRITTEN_TYPE } from './rewritten-event.ts'

/** The same for the same line, so that the ledger takes it once, also from several nodes. */
export function eventOfLine(
  { record, sha256 }: Pick<Line, 'record' | 'sha256'>,
  { kind, source }: LogConfig,
): JsonObject {
  const event = record && readableEvent(() => loggedEvent(kind.happeningOf(record, source), sha256))
  // The ledger refuses an event for which this log may not speak.
  if (event && matches(`${source}*`, String(event.source))) return event
  return loggedEvent({ source, type: `${kind.types}unreadable`, subject: source, data: {} }, sha256)
}

export function sourceFacts({ from, kind, source }: LogConfig): Omit<LedgerSource, 'read'> {
  return {
    name: from,
    failure: 'a log cannot be read now',
    principal: { name: COLLECTORS.logs, sources: [`${source}*`], types: [`${kind.types}*`, REWRITTEN_TYPE] },
  }
}
