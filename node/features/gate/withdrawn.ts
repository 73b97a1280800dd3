/** Asks a node what a withdrawal has ended, so that a typing error is noticed. It needs no right to read all, and verifies nothing. */
import { envelopeFromJson } from '../../../src/ledger/dsse.ts'
import { withoutVersion } from '../../capture/evidence/scan.ts'
import type { ExceptionScope, GateException } from '../../capture/exception-facts.ts'
import { entryPages } from '../../client/entry-pages.ts'
import { eventsInEnvelope } from '../../client/envelope-events.ts'
import { readReply } from '../../client/replies.ts'
import type { Target } from '../../client/rpc.ts'
import { exceptionState, exceptionsIn } from '../../history/model/exceptions.ts'
import { type RecordedEvent, recordedEvent } from '../../history/recorded-event.ts'

export interface Withdrawn {
  readonly ended: readonly GateException[]
  /** The active grants for any release of the same service. */
  readonly remaining: readonly GateException[]
}

const ENTRIES_MAX = 10_000

/** @param entry of the withdrawal */
export async function withdrawnBy(
  target: Target,
  { subject }: ExceptionScope,
  entry: number,
): Promise<Withdrawn> {
  const service = withoutVersion(subject)
  const query = { type: 'exception.*', subject: `${service}*` }
  const events: RecordedEvent[] = []
  for await (const page of entryPages(target, query, { wanted: ENTRIES_MAX, linearizable: true })) {
    for (const view of page) {
      const place = {
        index: view.index!,
        recordedMs: Date.parse(view.recorded!),
        submitter: view.submitter ?? '',
      }
      const found = readReply(view.entry, (json) => eventsInEnvelope(envelopeFromJson(json)))
      events.unshift(...found.map((event) => recordedEvent(event, place)))
    }
  }
  const grants = events
    .filter((each) => withoutVersion(each.subject) === service)
    .flatMap((each) => exceptionsIn(each))
  const stateOf = (grant: GateException) => exceptionState(grant, events, events.at(-1)!.recordedMs)
  return {
    ended: grants.filter((each) => stateOf(each).withdrawal?.index === entry),
    remaining: grants.filter((each) => stateOf(each).state === 'active'),
  }
}
