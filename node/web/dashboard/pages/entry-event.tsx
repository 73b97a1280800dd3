/** What one event says. Its values lead to the events that share them. */

import { EXCEPTION_TYPES } from '../../../capture/exception-facts.ts'
import { recordType } from '../../../features/quantum/record-types.ts'
import { actorText } from '../../../history/actors.ts'
import { PhaseIcon, phaseLabel, Time } from '../components/index.ts'
import type { ListedEvent } from '../ledger/events.ts'
import { visible } from '../parts/format.ts'
import { factsOf } from '../parts/kinds.ts'
import { linkTo } from '../parts/route.ts'
import { CircuitOf } from '../quantum/drawing.tsx'
import { See } from '../quantum/see.tsx'
import { isVersioned } from '../releases/release.ts'
import { searchLink } from '../search/addresses.ts'
import { OutcomePill } from '../search/event-table.tsx'
import { searchFor } from '../search/search.ts'
import { GateFacts } from './entry-gate.tsx'
import { RecordFacts } from './entry-record.tsx'
import { Fact } from './fact.tsx'

const BAD = /^(fail|error|denied|critical|high$|\d+ critical)/i

export function EventFacts({ of }: { readonly of: ListedEvent }) {
  const { event, namedActor: actor, reporter, outcome, phase, commit } = of
  const { type, subject, source, time, id } = event
  const said: Readonly<Record<string, string | undefined>> = { By: actor, Outcome: outcome, Commit: commit }
  const facts = factsOf(event).filter(([label, value]) => said[label] !== value)
  const isGate = type.startsWith('gate.')
  const hasRelease =
    isGate || (EXCEPTION_TYPES.includes(type) && isVersioned(subject) && !subject.endsWith('@*'))
  const renamed: Readonly<Record<string, string | undefined>> = {
    Outcome: outcome && 'Stated outcome',
    By: isGate ? 'Requested by' : undefined,
  }
  return (
    <dl class="event">
      <Fact label="Actor">
        {actor === undefined ? actorText(of) : <SearchLink name="actor" value={actor} />}
        {actor !== undefined && reporter !== actor && (
          <span class="muted"> as reported by {visible(reporter)}</span>
        )}
      </Fact>
      {actor === undefined && <Fact label="Reported by">{visible(reporter)}</Fact>}
      <Fact label="Subject">
        <SearchLink name="subject" value={subject} />
        {hasRelease && (
          <>
            {' · '}
            <a href={linkTo(['releases', subject])}>See the release</a>
          </>
        )}
      </Fact>
      <RecordFacts key={of.key} of={of} />
      {outcome && (
        <Fact label="Outcome">
          <OutcomePill outcome={outcome} />
        </Fact>
      )}
      <GateFacts of={of} />
      {time !== undefined && (
        <Fact label="Happened">
          <Time at={time.toUpperCase()} /> <span class="muted">by the sender's clock</span>
        </Fact>
      )}
      {phase && (
        <Fact label="Phase">
          <PhaseIcon phase={phase} /> {phaseLabel(phase)}
        </Fact>
      )}
      {type === recordType('circuit.version') && (
        <Fact label="Circuit">
          <CircuitOf event={event} />
        </Fact>
      )}
      <See event={event} />
      {facts.map(([label, value]) => (
        <Fact key={label} label={renamed[label] ?? label}>
          <span data-state={BAD.test(value) ? 'bad' : undefined}>{visible(value)}</span>
        </Fact>
      ))}
      {commit && (
        <Fact label="Commit">
          <SearchLink name="commit" value={commit} />
        </Fact>
      )}
      <Fact label="Source">
        <SearchLink name="source" value={source} />
      </Fact>
      <Fact label="Type">
        <SearchLink name="type" value={type} />
      </Fact>
      {id !== undefined && <Fact label="Event id">{visible(id)}</Fact>}
    </dl>
  )
}

function SearchLink({ name, value }: { readonly name: string; readonly value: string }) {
  return <a href={searchLink(searchFor(name, value))}>{visible(value)}</a>
}
