/** The latest events, as sentences, without the nodes' housekeeping. */
import { useMemo } from 'preact/hooks'
import type { EventFilter } from '../../../api/event-filter.ts'
import { Card, PhaseIcon, Pill, Problem, Time, useLoaded } from '../components/index.ts'
import { Mark, usePlaced } from '../entries/entries.tsx'
import { type ListedEvent, listEvents } from '../ledger/events.ts'
import { brief, visible } from '../parts/format.ts'
import { eventLink } from '../search/addresses.ts'
import { explore } from './links.ts'
import { ACTIVITY_SHOWN, type Summary } from './summary.ts'

/** What nodes record about their own routine. Their alerts have the status line and a page of their own. */
const HOUSEKEEPING =
  /^(?:qkd\.link|dev\.quantum-audit-trail\.(?:epoch|time-stamp|ledger\.queried|retention\.pruned|alert\.(?:opened|ended)))\./
/** These run on a schedule, and are news only if they have found something. */
const COMPARISONS = /^(?:snapshot\.(?:asked|taken)|reconciliation\.(?:started|finished))$/
/** The first page is enough unless it has housekeeping, and listing a sensitive entry counts as reading it. */
const PAGE_SIZES = [ACTIVITY_SHOWN, 20, 100, 100]

const isHousekeeping = ({ event, reporter, detail }: ListedEvent) =>
  (reporter.startsWith('node ') && HOUSEKEEPING.test(event.type)) ||
  (COMPARISONS.test(event.type) && detail === undefined)

async function loadActivity(filter: EventFilter, signal: AbortSignal): Promise<ListedEvent[]> {
  const found: ListedEvent[] = []
  let cursor: string | undefined
  for (const limit of PAGE_SIZES) {
    const { events, next } = await listEvents(filter, { limit, cursor, signal })
    found.push(...events.filter((event) => !isHousekeeping(event)))
    if (found.length >= ACTIVITY_SHOWN || next === undefined) break
    cursor = next
  }
  return found.slice(0, ACTIVITY_SHOWN)
}

export function Activity({ summary: { period, filter, events } }: { readonly summary: Summary }) {
  const { value, problem } = useLoaded((signal) => loadActivity(filter, signal), [period, events.total])
  const placed = usePlaced(useMemo(() => [...new Set(value?.map(({ view }) => view))], [value]))
  return (
    <Card
      title="Recent activity"
      note="Without the nodes' housekeeping"
      actions={<a href={explore(period)}>All events</a>}
      isFlush
    >
      {problem && <Problem>{visible(problem)}</Problem>}
      <ol class="activity">
        {value?.map((event) => (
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
      {value?.length === 0 && <p class="muted">The latest events are all housekeeping.</p>}
    </Card>
  )
}

function Sentence({ of: event }: { readonly of: ListedEvent }) {
  const { namedActor: actor = '', sentence } = event
  const rest = sentence.slice(actor.length).replace(/ \(failed\)$/, '')
  return (
    <a href={eventLink(event)} title={visible(sentence)}>
      <strong>{brief(actor)}</strong>
      {brief(rest)}
    </a>
  )
}
