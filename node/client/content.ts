/** What a recorder takes, and what it says about each part of it. */
import { QatError } from '../../src/errors.ts'
import type { Json, JsonObject } from '../../src/json.ts'
import type { Submission } from '../api/results.ts'
import type { Verdict } from './submitter.ts'

/** Events that are recorded together. */
export interface EventContent {
  readonly events: readonly JsonObject[]
  /** Records of the keys of sealed fields. */
  readonly keys?: readonly Json[]
}

/** What is recorded: events, or an in-toto statement, which needs a signer. */
export type Content = EventContent | { readonly statement: Uint8Array }

/** Source and id identify an event. */
export interface EventName {
  readonly source: Json
  readonly id: Json
}

export function nameOf({ source, id }: JsonObject): EventName {
  return { source: source!, id: id! }
}

/** What became of one content. `events` are as they were submitted: redacted and sealed. A statement has none. */
export type Result = { readonly events: readonly JsonObject[] } & (
  | { readonly verdicts: readonly Verdict[] }
  /** No node has confirmed it. If there is a spool, it waits there. */
  | { readonly unconfirmed: QatError }
)

/** What became of one event. An error is a refusal if it is the verdict of the ledger. */
export interface EventResult {
  readonly event: JsonObject
  readonly verdict: Submission | QatError
  readonly isRefused: boolean
}

/**
 * The result of each given event. Sealing may split a batch, but it keeps the order of the events.
 * @param batches the given events as they were distributed to contents
 */
export function inGivenOrder(
  given: readonly JsonObject[],
  batches: readonly (readonly JsonObject[])[],
  results: readonly Result[],
): EventResult[] {
  const each = results.flatMap((result) =>
    result.events.map((event, i): EventResult => {
      if ('unconfirmed' in result) return { event, verdict: result.unconfirmed, isRefused: false }
      const verdict = result.verdicts[i] ?? result.verdicts[0]!
      return { event, verdict, isRefused: verdict instanceof QatError }
    }),
  )
  const byEvent = new Map(batches.flat().map((event, i) => [event, each[i]!]))
  return given.map((event) => byEvent.get(event)!)
}
