/** Reads the events in an entry, and names them in words. */

import { splitEvents } from '../../../../src/ledger/entry-events.ts'
import { PAYLOAD_TYPES, WITH_EVENTS } from '../../../../src/ledger/payload-types.ts'
import type { EntryView } from '../../../api/results.ts'
import { kindInWords } from '../../../capture/event-facts.ts'

export interface ShownEvent {
  readonly id?: string
  readonly source?: string
  readonly type?: string
  readonly subject?: string
  readonly time?: string
  /** W3C Trace Context, by the CloudEvents extension for distributed tracing. */
  readonly traceparent?: string
  /** The pipeline run in which `qat` recorded the event (src/FORMATS.md section 4). */
  readonly commit?: string
  readonly repository?: string
  readonly ref?: string
  readonly workflow?: string
  readonly job?: string
  readonly actor?: string
  readonly link?: string
  readonly redacted?: string
  readonly data?: unknown
}

/** Every node sends a DSSE envelope in this form. */
const envelopeOf = ({ entry }: EntryView) =>
  entry as { readonly payload: string; readonly payloadType: string }

export function payloadText(view: EntryView): string {
  return new TextDecoder().decode(
    Uint8Array.from(atob(envelopeOf(view).payload), (char) => char.charCodeAt(0)),
  )
}

/** Empty for the ledger's own records and for in-toto statements. */
export function eventsOf(view: EntryView): readonly ShownEvent[] {
  const { payloadType } = envelopeOf(view)
  if (!WITH_EVENTS.includes(payloadType) || payloadType === PAYLOAD_TYPES.inToto) return []
  return splitEvents(JSON.parse(payloadText(view)))
}

const RECORDS: Readonly<Record<string, string>> = {
  [PAYLOAD_TYPES.inToto]: 'attestation',
  [PAYLOAD_TYPES.genesis]: 'founding of the ledger',
  [PAYLOAD_TYPES.member]: 'founding member',
  [PAYLOAD_TYPES.change]: 'change of the members',
  [PAYLOAD_TYPES.epoch]: 'record of an epoch',
  [PAYLOAD_TYPES.group]: 'signature of a group',
  [PAYLOAD_TYPES.seal]: 'seal of a block',
}

export function titleOf(view: EntryView): string {
  const [event, ...others] = eventsOf(view)
  if (!event) return RECORDS[envelopeOf(view).payloadType] ?? envelopeOf(view).payloadType
  const what = kindInWords(event.type ?? '')
  return others.length > 0 ? `${what} and ${others.length} more` : what
}
