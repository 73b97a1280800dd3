/** Makes a whole CloudEvent of what a caller gives. */
import { randomUUID } from 'node:crypto'
import type { Json, JsonObject } from '../../src/json.ts'
import { defaultContentType, readEvent, withoutUnset } from '../../src/ledger/event.ts'
import { checkUnfilled } from '../../src/ledger/filled-in.ts'

type Attributes = { readonly [name in 'id' | 'source' | 'type' | 'subject' | 'time']?: string | undefined }

/** Stands for a missing subject until the rules for encryption have replaced it with a pseudonym, or refused the event. */
export const SUBJECT_BY_RULE = '(the pseudonym)'

/** Adds missing attributes. The id is generated here, once, so that a retry sends the same event. */
export function completeEvent(sent: JsonObject, defaults: Attributes, data?: Json): JsonObject {
  const event = withoutUnset(sent)
  return {
    specversion: '1.0',
    id: event.id ?? defaults.id ?? randomUUID(),
    ...(defaults.source !== undefined && { source: defaults.source }),
    ...(defaults.type !== undefined && { type: defaults.type }),
    ...(defaults.subject !== undefined && { subject: defaults.subject }),
    ...(defaults.time !== undefined && { time: defaults.time }),
    datacontenttype: defaultContentType(event),
    ...(data !== undefined && { data }),
    ...event,
  }
}

/** Throws FormatError for events that every node rejects. The time may be missing, since signing adds it. */
export function checkEvent(event: JsonObject): void {
  checkUnfilled(event)
  readEvent({ time: '1970-01-01T00:00:00Z', ...event })
}
