/** Any submitter can record an event of any shape, so one that a strict reader rejects counts as nothing. */
import { isSendersFault } from '../../../src/errors.ts'
import type { JsonObject } from '../../../src/json.ts'
import type { RecordedEvent } from '../recorded-event.ts'

/** Undefined if the event was read without its `data`, or if `read` throws FormatError. */
export function readData<T>(
  { data }: Pick<RecordedEvent, 'data'>,
  read: (data: JsonObject) => T,
): T | undefined {
  try {
    return data && read(data)
  } catch (error) {
    if (isSendersFault(error)) return undefined
    throw error
  }
}
