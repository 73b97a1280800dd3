/** A hybrid job: a classical program, and all that it ran on quantum computers. */
import { useState } from 'preact/hooks'
import { numberAt, type Recorded, textAt } from '../../../features/quantum/read-record.ts'
import { recordType } from '../../../features/quantum/record-types.ts'
import { countsOf, inOrder, spansOf } from '../../../features/quantum/time-line.ts'
import { Card, Hash, NoPage, PageHeader, Pill, Problem, Time } from '../components/index.ts'
import { brief, count, duration, visible } from '../parts/format.ts'
import { linkTo } from '../parts/route.ts'
import { SaveProof } from '../search/export.tsx'
import { searchFor } from '../search/search.ts'
import { jobLink, QUANTUM } from './links.tsx'
import { More } from './more.tsx'
import { useRecords, useShown } from './records.ts'
import { Run, transpilationOf } from './run.tsx'
import { Legend, TimeLine } from './time-line.tsx'

/** Entries of one page. An entry has one record, or many if it is a batch, so a page fills the rows of the time line. */
const LIMIT = 50
const ROWS = LIMIT
const RESULTS_SHOWN = 6

export function Job({ id }: { readonly id: string }) {
  const found = useRecords({ subject: id }, { order: 'asc', limit: LIMIT })
  const { placed, problem, isReading } = found
  const ends = useEnds(id)
  // Events of one entry may be about several jobs.
  const own = found.records.filter(({ subject }) => subject === id)
  const known = inOrder(own)
  const { shown: records, rest } = useShown(known, found, ROWS)
  if (problem && records.length === 0) return <NoPage problem={problem} />
  if (records.length === 0)
    return isReading ? null : <NoPage problem={`The ledger has no records of the job ${id}.`} />
  // The first in the ledger: nobody else knew the id before, and any record can name an earlier time.
  const start = own.find(({ name }) => name === 'job.started')
  const end = endOf(start, [...own.filter(({ name }) => name === 'job.ended').toReversed(), ...ends])
  const { source } = start ?? records[0]!
  const times = records.flatMap((record) => [
    Date.parse(record.time),
    ...spansOf(record).flatMap(({ fromMs, toMs }) => [fromMs, toMs]),
  ])
  return (
    <>
      <PageHeader
        parent={QUANTUM}
        title={
          <>
            {visible(textAt(start?.data, 'name') ?? 'Unnamed job')} <Outcome start={start} end={end} />
          </>
        }
      >
        <a class="button" href={linkTo(['explorer'], { q: searchFor('subject', id) })}>
          Open in Explorer
        </a>
        <SaveProof search={{ subject: id }} name={`job-${id.slice(0, 8)}`} />
      </PageHeader>
      <Card>
        <dl>
          <dt>Job</dt>
          <dd>
            <Hash of={id} />
          </dd>
          {start && <Started by={start} end={end} />}
          <Parts of={id} />
        </dl>
      </Card>
      <Results records={records} placed={placed} source={source} />
      <Card title="Timeline" note={<Legend />} isFlush>
        <TimeLine
          records={records}
          placed={placed}
          source={source}
          startMs={start ? Date.parse(start.time) : Math.min(...times)}
          fromMs={Math.min(...times)}
          toMs={Math.max(...times)}
        />
        {!rest.isComplete && end && (
          <p>
            These are the first {count(records.filter(({ name }) => name === 'execution').length, 'run')}
            {numberAt(end.data, 'executions') !== undefined &&
              ` of ${numberAt(end.data, 'executions')!.toLocaleString()}`}
            .
          </p>
        )}
        <More of={rest} what="later records" />
      </Card>
      {problem && <Problem>{problem}</Problem>}
    </>
  )
}

/** The end of a long job is far from its beginning. Others may have recorded one, too. */
export function useEnds(id: string): readonly Recorded[] {
  const search = { type: recordType('job.ended'), subject: id }
  const { records } = useRecords(search, { order: 'desc', limit: LIMIT })
  return records.filter(({ name, subject }) => name === 'job.ended' && subject === id)
}

/** The first that comes from where the job started, or else the first of all. */
export function endOf(start: Recorded | undefined, ends: readonly Recorded[]): Recorded | undefined {
  return ends.find(({ source }) => source === start?.source) ?? ends[0]
}

interface OutcomeProps {
  readonly start: Recorded | undefined
  readonly end: Recorded | undefined
}

export function Outcome({ start, end }: OutcomeProps) {
  const outcome = textAt(end?.data, 'outcome') ?? (end ? 'ended' : 'no end recorded')
  return (
    <Pill tone={end ? (outcome === 'success' ? 'ok' : outcome === 'failure' ? 'bad' : 'neutral') : 'pending'}>
      {visible(outcome)}
      {start && end && start.source !== end.source && `, according to ${visible(end.source)}`}
    </Pill>
  )
}

function Started({
  by: { time, data, commit },
  end,
}: {
  readonly by: Recorded
  readonly end: Recorded | undefined
}) {
  const parent = textAt(data, 'parent')
  const error = textAt(end?.data, 'error')
  const runs = numberAt(end?.data, 'executions')
  return (
    <>
      <dt>Started</dt>
      <dd>
        <Time at={time} />
        {end && `, for ${duration(Math.max(0, Date.parse(end.time) - Date.parse(time)))}`}
        {runs !== undefined && `, with ${count(runs, 'run')}`}
      </dd>
      {error !== undefined && (
        <>
          <dt>Error</dt>
          <dd data-state="bad">{visible(error)}</dd>
        </>
      )}
      {commit !== undefined && (
        <>
          <dt>Commit</dt>
          <dd>
            <a href={linkTo(['explorer'], { q: commit })}>{brief(commit)}</a>
            {data.changed === true && ', with uncommitted changes'}
          </dd>
        </>
      )}
      {parent !== undefined && (
        <>
          <dt>Parent job</dt>
          <dd>
            <a href={jobLink(parent)}>{visible(parent)}</a>
          </dd>
        </>
      )}
    </>
  )
}

/** The jobs that name this one as their parent. */
function Parts({ of: id }: { readonly of: string }) {
  const { records } = useRecords(
    { type: recordType('job.started'), text: [id] },
    { order: 'desc', limit: LIMIT },
  )
  const parts = records.filter(({ name, data }) => name === 'job.started' && data.parent === id)
  if (parts.length === 0) return null
  return (
    <>
      <dt>Child jobs</dt>
      <dd>
        {parts.map(({ subject, data }, i) => (
          <span key={subject}>
            {i > 0 && ', '}
            <a href={jobLink(subject)}>{visible(textAt(data, 'name') ?? subject)}</a>
          </span>
        ))}
      </dd>
    </>
  )
}

function Results({
  records,
  placed,
  source,
}: Pick<Parameters<typeof TimeLine>[0], 'records' | 'placed' | 'source'>) {
  const [shown, setShown] = useState(RESULTS_SHOWN)
  const runs = records.filter(({ name, data }) => name === 'execution' && countsOf(data).length > 0)
  if (runs.length === 0) return null
  return (
    <Card title="Results" note="From the commit to the measured counts">
      <ul class="runs">
        {runs.slice(0, shown).map((run, i) => (
          <Run
            key={i}
            run={run}
            transpilation={transpilationOf(run, records)}
            placed={placed}
            source={source}
          />
        ))}
      </ul>
      {runs.length > shown && (
        <button type="button" onClick={() => setShown(shown + RESULTS_SHOWN)}>
          Show more results
        </button>
      )}
    </Card>
  )
}
