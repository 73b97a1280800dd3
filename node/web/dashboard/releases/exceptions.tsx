/** The gate exceptions and emergency releases of a release, with their state at the ledger's time. */
import type { EmergencyRelease, GateException } from '../../../capture/exception-facts.ts'
import {
  emergencyIn,
  emergencyState,
  exceptionState,
  exceptionsIn,
} from '../../../history/model/exceptions.ts'
import type { RecordedEvent } from '../../../history/recorded-event.ts'
import { Card, Pill, Time, usePaged } from '../components/index.ts'
import { brief, visible } from '../parts/format.ts'
import { eventLink } from '../search/addresses.ts'
import type { LoadedRelease } from './load.ts'
import type { ReleaseEvent } from './release.ts'

const PAGE_SIZE = 5
const STATES = {
  active: ['info', 'Active'],
  expired: ['warn', 'Expired'],
  withdrawn: ['warn', 'Withdrawn'],
  pending: ['warn', 'Approval pending'],
  approved: ['ok', 'Approved'],
  overdue: ['bad', 'Approval overdue'],
} as const

interface Props {
  readonly release: LoadedRelease
}

export function ExceptionsCard({ release }: Props) {
  const { exceptions, emergencies } = release.reliance
  const title =
    exceptions.length === 0
      ? 'Emergency releases'
      : `Gate exceptions${emergencies.length > 0 ? ' and emergency releases' : ''}`
  const { shown, pager } = usePaged([...emergencies, ...exceptions], PAGE_SIZE, title)
  if (!release.ledger) return null
  const note = (
    <>
      At the ledger's time, <Time at={release.ledger.timeMs} />
    </>
  )
  return (
    <Card title={title} note={note} isFlush>
      <ul class="states">
        {shown.map((each, i) =>
          'releasedBy' in each ? (
            <Emergency key={i} of={each} release={release} />
          ) : (
            <Exception key={i} of={each} release={release} />
          ),
        )}
      </ul>
      {pager}
    </Card>
  )
}

function Exception({ of, release }: Props & { readonly of: GateException }) {
  const { entry, subject, finding, evidence = '', grantedBy, reason, isVex } = of
  const { state, withdrawal } = exceptionState(of, release.exceptionEvents, release.ledger!.timeMs)
  // The end of a VEX statement comes from the rules, which the page does not know.
  const isSame = (other: GateException) =>
    (['grantedBy', 'subject', 'evidence', 'finding', 'reason'] as const).every(
      (name) => other[name] === of[name],
    ) &&
    (other.isVex || other.endMs === of.endMs)
  const grant = release.cited(entry)?.find((event) => exceptionsIn(event, 1).some(isSame))
  return (
    <li>
      {state === 'active' && (release.isPartial || !grant) ? (
        <Pill tone="pending">State unknown</Pill>
      ) : (
        <State of={state} />
      )}
      <div>
        <p>
          <b>{visible(finding ?? evidence)}</b>, for {brief(subject)}: <q>{visible(reason)}</q>
        </p>
        <p class="small">
          {isVex ? 'VEX statement' : 'Granted'} <By event={grant} name={grantedBy} entry={entry} />, until{' '}
          <Time at={of.endMs} />.
          <Later verb="Withdrawn" event={withdrawal} />
        </p>
      </div>
    </li>
  )
}

function Emergency({ of, release }: Props & { readonly of: EmergencyRelease }) {
  const { entry, releasedBy, reason, approvedBy, dueMs } = of
  const { exceptionEvents: events, ledger } = release
  const { state, approval } = emergencyState(of, events, ledger!.timeMs)
  const declared = release.cited(entry)?.find((event) => emergencyIn(event)?.releasedBy === releasedBy)
  return (
    <li>
      <Approval of={of} release={release} />
      <div>
        <p>
          <b>Emergency release</b>: <q>{visible(reason)}</q>
        </p>
        <p class="small">
          Released <By event={declared} name={releasedBy} entry={entry} />. An approval
          {approvedBy.length > 0 && ` by ${visible(approvedBy.join(' or '))}`}{' '}
          {state === 'pending' ? 'is' : 'was'} due at <Time at={dueMs} />.
          <Later verb="Approved" event={approval} />
          <Later verb="Withdrawn" event={exceptionState(of, events, ledger!.timeMs).withdrawal} />
        </p>
      </div>
    </li>
  )
}

/** One line for a row of the list: the emergency release that is most urgent, or else the exception that ends first. */
export function ExceptionLine({ release }: Props) {
  const { reliance, standing, exceptionEvents: events, ledger } = release
  if (!ledger) return null
  const isOpen = (each: EmergencyRelease) => !emergencyState(each, events, ledger.timeMs).approval
  const emergency = reliance.emergencies.findLast(isOpen) ?? reliance.emergencies[0]
  if (emergency) {
    return (
      <p class="release-reason">
        <Approval of={emergency} release={release} /> Emergency: <q>{visible(emergency.reason)}</q>
      </p>
    )
  }
  const [first, ...others] = (standing[0]?.needs ?? [])
    .flatMap(({ exceptions = [] }) => exceptions)
    .map((each) => ({ ...each, ...exceptionState(each, events, ledger.timeMs) }))
    .sort((a, b) => a.endMs - b.endMs)
  if (!first) return null
  return (
    <p class="release-reason">
      Exception for {visible(first.finding ?? first.evidence ?? '')} by {visible(first.grantedBy)},{' '}
      {first.state === 'active' ? 'until' : first.state} <Time at={first.endMs} />
      {others.length > 0 && `, and ${others.length} more`}
    </p>
  )
}

function Approval({ of, release }: Props & { readonly of: EmergencyRelease }) {
  const { state, approval } = emergencyState(of, release.exceptionEvents, release.ledger!.timeMs)
  if (!approval && release.isPartial) return <Pill tone="warn">No approval visible</Pill>
  return state === 'overdue' && approval ? <Pill tone="warn">Approved late</Pill> : <State of={state} />
}

function State({ of }: { readonly of: keyof typeof STATES }) {
  const [tone, text] = STATES[of]
  return <Pill tone={tone}>{text}</Pill>
}

interface ByProps {
  /** Undefined if the entry could not be read, or differs from what the decision says about it. */
  readonly event: ReleaseEvent | undefined
  readonly name: string
  readonly entry: number
}

function By({ event, name, entry }: ByProps) {
  const actor = event?.namedActor ?? name
  return (
    <>
      by <b>{visible(name)}</b> {actor !== name && `(${visible(actor)}) `}in{' '}
      {event ? (
        <a href={eventLink(event.listed)}>entry {entry}</a>
      ) : (
        <span data-state="warn">entry {entry}, which is unreadable or does not say so</span>
      )}
    </>
  )
}

function Later({ verb, event }: { readonly verb: string; readonly event: RecordedEvent | undefined }) {
  if (!event) return null
  return (
    <>
      {' '}
      {verb} <By event={event as ReleaseEvent} name={event.reporter} entry={event.index} />, at{' '}
      <Time at={event.recordedMs} />.
    </>
  )
}
