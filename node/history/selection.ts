/**
 * Which events a gate or a report needs. Reading any superset of them must give the verdict of reading all events, so a
 * selection errs on the side of more.
 */
import { describesFile } from '../../src/ledger/event.ts'
import { EXCEPTION_TYPES } from '../capture/exception-facts.ts'
import type { Call } from '../client/complete-epochs.ts'
import type { Pair } from '../client/epoch-index.ts'
import type { AuditEvent } from '../client/reader-types.ts'
import { commitsOf, isAbbreviated } from './commits.ts'
import type { Group } from './groups.ts'
import type { RecordedEvent } from './recorded-event.ts'

export interface Selection {
  /** All events of such a source and type. */
  readonly wants: (pair: Pair) => boolean
  /** `wants` gives the same answer for every source, so the sources need not be listed. */
  readonly isByType?: boolean
  /** All events about this subject. */
  readonly subject?: string
  /** All events that describe a file. A failed report counts against a release under any type. */
  readonly files?: boolean
  /** The verdict relates events by their commits. */
  readonly joinsCommits?: boolean
}

/** The ends of the commands of `qat run`, whose exit codes overrule reports. */
export const COMMANDS: Group = { types: ['dev.cdevents.taskrun.finished.*'] }
/** What leads from an artifact to its commit and to its manifests. */
export const OF_ARTIFACTS: Group = { kinds: ['provenance statement', 'published artifact'] }
/** What grants, ends or approves an exception or an emergency release. A passed gate may depend on these. */
export const OF_EXCEPTIONS: Group = { types: [...EXCEPTION_TYPES] }

/** Lets a reader skip what a selection does not need. */
export interface Narrowing {
  /** Calls the node that serves the log. Static files have none. */
  readonly call?: Call | undefined
  readonly selection: Selection
  /** Called once if many events are read because the index of the epochs cannot be used. */
  readonly onSlow?: ((notice: string) => void) | undefined
}

export function isSelected(
  { wants, subject, files }: Selection,
  event: Pair & Pick<AuditEvent, 'subject' | 'data'>,
): boolean {
  return event.subject === subject || (files === true && describesFile(event.data)) || wants(event)
}

export const NO_NODE = 'tiles and backups have no index of the epochs'
export const ABBREVIATED =
  'an event abbreviates its commit, and only all events tell whether that is ambiguous'

export function needsAllEvents({ joinsCommits }: Selection, events: readonly RecordedEvent[]): boolean {
  return joinsCommits === true && events.some((event) => commitsOf(event).some(isAbbreviated))
}

/** So many take about a second to read. */
const SLOW_EVENTS = 20_000

/** Returns a function that counts the events of a full scan, and explains the scan once they are many. */
export function slowNotice(why: string, onSlow: Narrowing['onSlow']): (events: number) => void {
  let total = 0
  return (events) => {
    if (total < SLOW_EVENTS && total + events >= SLOW_EVENTS)
      onSlow?.(`Reading is slow: every entry must be read, because ${why}.`)
    total += events
  }
}
