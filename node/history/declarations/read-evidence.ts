/** Finds the declaration of an event. */

import type { Declaration, DeclaredEvent, Reading } from '../../capture/declaration.ts'
import { mistypedEvidence, otherReports } from '../../capture/evidence/declarations.ts'
import { attestations } from './attestations.ts'
import { cdevents } from './cdevents.ts'
import { exceptionEvents } from './exceptions.ts'
import { ownEvents } from './own-events.ts'
import { plainEvents } from './plain.ts'

/** For events that come from no particular sender. */
const GENERAL: readonly Declaration[] = [
  exceptionEvents,
  ownEvents,
  attestations,
  otherReports,
  cdevents,
  plainEvents,
]

/**
 * Undefined if nothing declares the event.
 * @param senders the declarations of connectors and collectors, which go first
 */
export function readEvidence(event: DeclaredEvent, senders: readonly Declaration[]): Reading | undefined {
  const reading = firstReading(event, senders)
  const declared = reading?.evidence ?? []
  const against = mistypedEvidence(event.data, declared)
  return against.length === 0 ? reading : { ...reading, evidence: [...declared, ...against] }
}

function firstReading(event: DeclaredEvent, senders: readonly Declaration[]): Reading | undefined {
  for (const declarations of [senders, GENERAL]) {
    for (const declaration of declarations) {
      const reading = declaration(event)
      if (reading) return reading
    }
  }
  return undefined
}
