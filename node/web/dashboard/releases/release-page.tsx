/** One release: what the gate decided and why, its evidence from Plan to Monitor, and the proof for an auditor. */
import { useMemo, useState } from 'preact/hooks'
import type { FinalEntry } from '../../../../src/light/collect-proof-set.ts'
import {
  Card,
  DataTable,
  Empty,
  Hash,
  Icon,
  Notice,
  PageHeader,
  PhaseIcon,
  Problem,
  phaseLabel,
  Time,
  useLoaded,
} from '../components/index.ts'
import { Mark, usePlaced } from '../entries/entries.tsx'
import { evidenceOfMany } from '../ledger/evidence.ts'
import { tick } from '../ledger/live.ts'
import { call } from '../ledger/rpc.ts'
import { save } from '../ledger/save.ts'
import { brief, count, visible } from '../parts/format.ts'
import { linkTo, route } from '../parts/route.ts'
import { eventLink } from '../search/addresses.ts'
import { Reasons } from './chain.tsx'
import { DecisionCard, DOUBTS } from './decision.tsx'
import { ExceptionsCard } from './exceptions.tsx'
import { IndexLag, useRelease } from './index-lag.tsx'
import { type LoadedRelease, loadRelease } from './load.ts'
import { Phases } from './phase-line.tsx'
import { isVersioned, type ReleaseEvent } from './release.ts'

const DECISIONS_SHOWN = 3
const PAGE_SIZE = 10

export function ReleasePage({ subject }: { readonly subject: string }) {
  // Counting is cheap, so the release is read again only when it has new events.
  const counted = useLoaded((signal) => call('event.count', { subject: [subject] }, { signal }), [tick.value])
  const total = counted.value?.total
  const isBehind = counted.value !== undefined && counted.value.indexed < counted.value.size
  const loaded = useRelease(
    async (signal) => (total === undefined ? undefined : loadRelease(subject, signal)),
    total,
    isBehind,
  )
  const [release, problem] = [loaded.value, loaded.problem ?? counted.problem]
  const [commit, artifacts] = [release?.commit, release?.anchor?.artifacts]
  const name = subject.slice(0, subject.lastIndexOf('@') + 1)
  const note = release && (
    <span class="release-facts">
      {commit && (
        <span>
          Commit <Hash of={commit} />
        </span>
      )}
      {artifacts && (
        <span>
          Artifact <Hash of={artifacts[0]!.split(':')[1]!} />
        </span>
      )}
      {isVersioned(subject) && <a href={linkTo(['releases'], { q: name })}>All versions</a>}
    </span>
  )
  return (
    <>
      <PageHeader
        title={visible(subject)}
        note={note}
        parent={{ label: 'Releases', href: linkTo(['releases']) }}
      >
        {release && release.events.length > 0 && <ProofButton release={release} />}
      </PageHeader>
      {problem && (
        <Problem>The release could not be read, so this page may be out of date. {visible(problem)}</Problem>
      )}
      {isBehind && <IndexLag />}
      {release ? <Body release={release} /> : !problem && <p role="status">Loading …</p>}
    </>
  )
}

function Body({ release }: { readonly release: LoadedRelease }) {
  const { subject, events, standing, deployments, phases, isPartial, isSearchCut } = release
  const phase = phases.find((each) => each.phase === route.value.query.get('phase'))?.phase
  const recorders = [...new Set(standing.map(({ event }) => visible(event.reporter)))]
  const doubtful =
    deployments.find(({ despite }) => despite === 'refusal') ?? deployments.find(({ despite }) => despite)
  const here = (query = {}) => linkTo(['releases', subject], query)
  const partial = isPartial && (
    <Notice tone="warn">
      This is a partial view: your token reads only a part of the ledger, or the node has more events than it
      listed. A refusal or a failure may be missing.
    </Notice>
  )
  if (events.length === 0) {
    return (
      <>
        {partial}
        <Card>
          <Empty
            icon="release"
            title="No event with this subject was found"
            command="qat gate --subject NAME@VERSION"
          />
        </Card>
      </>
    )
  }
  return (
    <>
      {partial}
      {doubtful?.despite && (
        <Notice tone={DOUBTS[doubtful.despite][0]}>
          <strong>{DOUBTS[doubtful.despite][2]}</strong>{' '}
          <a href={eventLink(doubtful.event.listed)}>{brief(doubtful.event.listed.sentence)}</a>, recorded at{' '}
          <Time at={doubtful.event.recordedMs} />.
        </Notice>
      )}
      {standing.length > 1 && (
        <Notice tone="warn">
          <strong>{standing.length} decisions stand side by side,</strong> recorded by{' '}
          {recorders.slice(0, 10).join(', ')}. A decision replaces only an earlier one of the same recorder
          and rules. Refusals come first.
        </Notice>
      )}
      <ExceptionsCard release={release} />
      {standing.slice(0, DECISIONS_SHOWN).map((decision) => (
        <DecisionCard key={decision.event.listed.key} decision={decision} release={release} />
      ))}
      {standing.length === 0 && !doubtful && (
        <Notice tone="neutral">No gate decision was found for this subject.</Notice>
      )}
      <Card title="Chain of custody">
        <Reasons reasons={release.chain} events={events} />
      </Card>
      <Card title="From Plan to Monitor" note={count(events.length, 'event')}>
        <Phases phases={phases} current={phase} hrefOf={(to) => here(to === phase ? {} : { phase: to })} />
      </Card>
      <Card
        isFlush
        title={phase ? `${phaseLabel(phase)} events` : 'Events'}
        actions={phase && <a href={here()}>Show all</a>}
      >
        <Events key={phase} events={events} phase={phase} />
      </Card>
      <p class="muted small">
        The node has selected these events by the subject, commit, pull request and artifact of the release.{' '}
        {isSearchCut &&
          'It stopped early when it searched for the commit and the artifact, so older events may be missing. '}
        For a check that the node left nothing out, run <code>qat gate</code>, or make a{' '}
        <a href={linkTo(['compliance'])}>compliance report</a>.
      </p>
    </>
  )
}

const entriesOf = (events: readonly ReleaseEvent[]) => [
  ...new Map(events.map(({ index, listed }) => [index, listed.view])).values(),
]

function Events({
  events,
  phase,
}: {
  readonly events: readonly ReleaseEvent[]
  readonly phase: string | undefined
}) {
  const placed = usePlaced(useMemo(() => entriesOf(events), [events]))
  return (
    <DataTable
      name="Events"
      class="list release-events"
      rows={events.filter(({ listed }) => phase === undefined || listed.phase === phase)}
      keyOf={({ listed }) => listed.key}
      pageSize={PAGE_SIZE}
      columns={[
        { title: 'Recorded', class: 'fit wide', cell: ({ recordedMs }) => <Time at={recordedMs} /> },
        {
          title: 'Event',
          class: 'release-event',
          cell: (event) => (
            <>
              <PhaseIcon phase={event.listed.phase} />{' '}
              <a href={eventLink(event.listed)}>{brief(event.listed.sentence)}</a>
            </>
          ),
        },
        { title: 'Reported by', class: 'wide', cell: ({ reporter }) => visible(reporter) },
        {
          title: 'Entry',
          class: 'fit',
          cell: ({ index, listed }) => (
            <>
              <Mark placed={placed.get(listed.view.id)} /> {index}
            </>
          ),
        },
      ]}
    />
  )
}

/** Saves one page that proves the entries of the release, and those that its decisions cite. */
function ProofButton({ release: { subject, events, standing, cited } }: { readonly release: LoadedRelease }) {
  const [share, setShare] = useState<number>()
  const [problem, setProblem] = useState<string>()
  const download = async () => {
    if (share !== undefined) return
    const indexes = standing.flatMap(({ needs }) => needs.flatMap(({ entries }) => entries))
    const entries = entriesOf([...events, ...indexes.flatMap((index) => cited(index) ?? [])])
    setProblem(undefined)
    setShare(0)
    try {
      const { size } = await call('checkpoint.get')
      if (entries.some(({ index }) => index! >= size))
        throw new Error('An entry is not final yet. Try again.')
      const page = await evidenceOfMany(
        entries.toSorted((a, b) => a.index! - b.index!) as FinalEntry[],
        setShare,
      )
      save(`proof-${subject.replace(/[^\w.@-]+/g, '-').slice(0, 100)}.html`, 'text/html', page)
    } catch (error) {
      setProblem((error as Error).message)
    }
    setShare(undefined)
  }
  return (
    <>
      {problem && (
        <span role="alert" data-state="bad">
          {visible(problem)}
        </span>
      )}
      <button type="button" id="evidence" class="main" onClick={download}>
        <Icon name="download" />
        {share === undefined
          ? 'Download proof for the auditor'
          : `Collecting the proof: ${Math.round(100 * share)} %`}
      </button>
    </>
  )
}
