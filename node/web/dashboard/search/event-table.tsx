/** A table of events: who did what to which subject, and how it ended. A mark says what this browser has verified. */
import { useMemo } from 'preact/hooks'
import type { EventTime } from '../../../api/event-filter.ts'
import type { Outcome } from '../../../capture/declaration.ts'
import { actorText } from '../../../history/actors.ts'
import { type Column, DataTable, PhaseIcon, Pill, Time, type Tone } from '../components/index.ts'
import { Mark, usePlaced } from '../entries/entries.tsx'
import type { ListedEvent } from '../ledger/events.ts'
import { brief, visible, withoutHost } from '../parts/format.ts'
import { eventLink } from './addresses.ts'

const TONES: Readonly<Record<Outcome, Tone>> = {
  success: 'ok',
  failure: 'bad',
  cancelled: 'neutral',
  skipped: 'neutral',
  unknown: 'pending',
}

export function OutcomePill({ outcome }: { readonly outcome: Outcome | undefined }) {
  return outcome ? <Pill tone={TONES[outcome]}>{outcome}</Pill> : null
}

interface Props {
  readonly name: string
  readonly events: readonly ListedEvent[]
  readonly time?: EventTime | undefined
  /** The key of the event that is open. */
  readonly current?: string | undefined
  /** With more events than this, the table has a pager. */
  readonly pageSize?: number
}

export function EventTable({ name, events, time = 'happened', current, pageSize }: Props) {
  const placed = usePlaced(useMemo(() => [...new Set(events.map(({ view }) => view))], [events]))
  const columns: Column<ListedEvent>[] = [
    {
      title: time === 'happened' ? 'Happened' : 'Recorded',
      class: 'when',
      cell: (event) => (
        <>
          <Mark placed={placed.get(event.view.id)} /> <Time at={event[`${time}Ms`]} />
        </>
      ),
    },
    {
      title: 'Actor',
      class: 'actor',
      cell: (event) =>
        event.namedActor === undefined ? (
          <span class="muted">{actorText(event)}</span>
        ) : (
          brief(event.namedActor)
        ),
    },
    {
      title: 'Action',
      class: 'action',
      cell: (event) => (
        <a href={eventLink(event)} title={visible(event.sentence)}>
          <PhaseIcon phase={event.phase} /> {visible(event.action)}
        </a>
      ),
    },
    {
      title: 'Subject',
      class: 'subject',
      cell: ({ object, detail, findings, isRecord }) => (
        <>
          {withoutHost(brief(object))}{' '}
          {detail && (
            <span
              class={isRecord ? 'muted purpose' : 'muted'}
              data-state={findings?.critical ? 'bad' : undefined}
            >
              {visible(detail)}
            </span>
          )}
        </>
      ),
    },
    { title: 'Outcome', class: 'outcome', cell: ({ outcome }) => <OutcomePill outcome={outcome} /> },
  ]
  return (
    <div class="events-box">
      <DataTable
        name={name}
        class="entries events"
        columns={columns}
        rows={events}
        keyOf={({ key }) => key}
        isCurrent={({ key }) => key === current}
        {...(pageSize !== undefined && { pageSize })}
      />
    </div>
  )
}
