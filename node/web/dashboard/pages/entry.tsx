/** One entry, in a drawer or on a page of its own: what it says, who vouches for it, and what belongs to it. */
import { useMemo, useState } from 'preact/hooks'
import { indentJson } from '../../../../src/json-text.ts'
import type { EntryView } from '../../../api/results.ts'
import { Card, Drawer, Icon, NoPage, PageHeader, Problem, useLoaded } from '../components/index.ts'
import { Readers, SensitiveNotice, useSensitivity } from '../entries/sensitive.tsx'
import { eventsIn, type ListedEvent } from '../ledger/events.ts'
import { evidenceOfOne } from '../ledger/evidence.ts'
import { call } from '../ledger/rpc.ts'
import { save } from '../ledger/save.ts'
import { payloadText, titleOf } from '../parts/event.ts'
import { brief, count, visible } from '../parts/format.ts'
import { linkTo, route } from '../parts/route.ts'
import { changedLink } from '../search/addresses.ts'
import { EventTable } from '../search/event-table.tsx'
import { EventFacts } from './entry-event.tsx'
import { Verdict } from './entry-proof.tsx'
import { Related } from './related.tsx'

const BATCH_PAGE_SIZE = 10
const TITLE_LENGTH_MAX = 160

export function Entry({ id }: { readonly id: string }) {
  const { opened, problem } = useEntry(id)
  if (problem) return <NoPage problem={problem} />
  if (!opened) return null
  return (
    <>
      <PageHeader title={opened.title} parent={{ label: 'Explorer', href: linkTo(['explorer']) }}>
        <SaveProof id={id} />
      </PageHeader>
      <Card class="entry-page">
        <h2 class="unseen">Details</h2>
        <Details {...opened} />
      </Card>
    </>
  )
}

export function EntryDrawer({ id, onClose }: { readonly id: string; readonly onClose: () => void }) {
  const { opened, problem } = useEntry(id)
  return (
    <Drawer
      title={opened?.title ?? 'Entry'}
      actions={opened && <SaveProof key={id} id={id} />}
      onClose={onClose}
    >
      {problem !== undefined && <Problem>{visible(problem)}</Problem>}
      {/* With the key, nothing of one entry stays beside the next. */}
      {opened && <Details key={id} {...opened} />}
    </Drawer>
  )
}

interface Opened {
  readonly view: EntryView
  readonly events: readonly ListedEvent[]
  /** Its only event, or the one that the address names. */
  readonly chosen: ListedEvent | undefined
  readonly title: string
}

function useEntry(id: string): { readonly opened?: Opened; readonly problem?: string | undefined } {
  const { value: view, problem } = useLoaded((signal) => call('entry.get', { id }, { signal }), [id])
  const events = useMemo(() => (view ? eventsIn(view) : []), [view])
  if (view?.id !== id) return { problem }
  const { query } = route.value
  const isNamed = ({ event, position }: ListedEvent) =>
    String(position) === query.get('position') || event.id === query.get('event')
  const chosen = events.length === 1 ? events[0] : events.find(isNamed)
  const whole =
    chosen?.sentence ?? (events.length > 1 ? `A batch of ${count(events.length, 'event')}` : titleOf(view))
  const title = brief(whole.length > TITLE_LENGTH_MAX ? `${whole.slice(0, TITLE_LENGTH_MAX)}…` : whole)
  return { opened: { view, events, chosen, title } }
}

function Details({ view, events, chosen }: Opened) {
  const sensitivity = useSensitivity(view.id)
  return (
    <div class="stack entry">
      <SensitiveNotice of={sensitivity} />
      <Verdict view={view}>
        {chosen && <EventFacts of={chosen} />}
        {chosen && events.length > 1 && (
          <p class="muted">
            This is event {chosen.position + 1} of {events.length} in its entry.{' '}
            <a href={changedLink({ position: undefined, event: undefined })}>Show all</a>
          </p>
        )}
        {!chosen && events.length > 0 && (
          <EventTable name="Events of this entry" events={events} pageSize={BATCH_PAGE_SIZE} />
        )}
        {chosen && <Related key={chosen.key} to={chosen} />}
      </Verdict>
      <details open={events.length === 0}>
        <summary>What was signed ({view.entry.payloadType})</summary>
        <pre>{indentJson(payloadText(view)).split('\n').map(visible).join('\n')}</pre>
      </details>
      <Readers of={sensitivity} />
    </div>
  )
}

function SaveProof({ id }: { readonly id: string }) {
  const [problem, setProblem] = useState<string>()
  const take = () =>
    evidenceOfOne(id).then(
      (page) => save(`proof-${id.slice(0, 8)}.html`, 'text/html', page),
      (error) => setProblem((error as Error).message),
    )
  return (
    <>
      {problem && <span role="alert">{problem}</span>}
      <button
        type="button"
        id="evidence"
        title="One page that verifies itself in any browser, offline"
        onClick={take}
      >
        <Icon name="download" />
        Save proof
      </button>
    </>
  )
}
