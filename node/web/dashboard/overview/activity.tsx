/** The latest events, as sentences. */
import { useMemo } from 'preact/hooks'
import { Card, PhaseIcon, Pill, Problem, Time, useLoaded } from '../components/index.ts'
import { Mark, usePlaced } from '../entries/entries.tsx'
import { type ListedEvent, listEvents } from '../ledger/events.ts'
import { brief, visible } from '../parts/format.ts'
import { eventLink } from '../search/addresses.ts'
import { explore } from './links.ts'
import { ACTIVITY_SHOWN, type Summary } from './summary.ts'

export function Activity({ summary: { period, filter, events } }: { readonly summary: Summary }) {
  const { value, problem } = useLoaded(
    (signal) => listEvents(filter, { limit: ACTIVITY_SHOWN, signal }),
    [period, events.total],
  )
  const placed = usePlaced(useMemo(() => [...new Set(value?.events.map(({ view }) => view))], [value]))
  return (
    <Card title="Recent activity" actions={<a href={explore(period)}>All events</a>} isFlush>
      {problem && <Problem>{visible(problem)}</Problem>}
      <ol class="activity">
        {value?.events.map((event) => (
          <li key={event.key}>
            <PhaseIcon phase={event.phase} />
            <Sentence of={event} />
            {event.outcome === 'failure' && <Pill tone="bad">failure</Pill>}
            <span class="unseen">happened</span>
            <Time at={event.happenedMs} />
            <Mark placed={placed.get(event.view.id)} />
          </li>
        ))}
      </ol>
    </Card>
  )
}

function Sentence({ of: event }: { readonly of: ListedEvent }) {
  const { actor, sentence } = event
  const rest = sentence.slice(actor.length).replace(/ \(failed\)$/, '')
  return (
    <a href={eventLink(event)} title={visible(sentence)}>
      <strong>{brief(actor)}</strong>
      {brief(rest)}
    </a>
  )
}
