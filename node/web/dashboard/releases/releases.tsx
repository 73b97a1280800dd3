/** Releases: each subject that a gate has decided on or that was deployed, with its line from Plan to Monitor. */
import { useEffect, useState } from 'preact/hooks'
import { Card, Empty, PageHeader, Pager, Problem, Tabs, Time, useLoaded } from '../components/index.ts'
import { access } from '../ledger/access.ts'
import { tick } from '../ledger/live.ts'
import { brief, visible } from '../parts/format.ts'
import { linkTo, route } from '../parts/route.ts'
import { DeploymentWarning, Verdict } from './decision.tsx'
import { ExceptionLine } from './exceptions.tsx'
import { IndexLag, useRelease } from './index-lag.tsx'
import { findSubjects, type LoadedRelease, loadRelease, VIEWS } from './load.ts'
import { PhaseLine } from './phase-line.tsx'

const PAGE_SIZE = 10
const TABS = {
  all: 'All',
  refused: 'Refusals',
  warned: 'Warnings',
  emergency: 'Emergencies',
  deployed: 'Deployments',
} as const

export function Releases() {
  const { query } = route.value
  const named = query.get('view') ?? ''
  const view = Object.hasOwn(VIEWS, named) ? (named as keyof typeof VIEWS) : 'all'
  const text = query.get('q') ?? ''
  const [draft, setDraft] = useState(text)
  useEffect(() => setDraft(text), [text])
  const link = (to: { view?: string; q?: string; page?: number }) => {
    const { view: shown, q, page = 1 } = { view, q: text, ...to }
    return linkTo(['releases'], {
      ...(shown !== 'all' && { view: shown }),
      ...(q && { q }),
      ...(page > 1 && { page: String(page) }),
    })
  }
  const submit = (event: SubmitEvent) => {
    event.preventDefault()
    location.hash = link({ q: draft.trim() })
  }
  return (
    <>
      <PageHeader title="Releases" note="The evidence of each version, and what the gate decided.">
        <form onSubmit={submit}>
          <input
            id="search"
            type="search"
            aria-label="Filter by subject"
            placeholder="Filter by subject"
            maxLength={200}
            value={draft}
            onInput={({ currentTarget }) => setDraft(currentTarget.value)}
          />
        </form>
        <Tabs
          isSegmented
          name="Releases to show"
          tabs={Object.entries(TABS).map(([name, label]) => ({
            label,
            href: link({ view: name }),
            isCurrent: name === view,
          }))}
        />
      </PageHeader>
      <List key={`${view} ${text}`} view={view} text={text} linkToPage={(page) => link({ page })} />
    </>
  )
}

interface ListProps {
  readonly view: keyof typeof VIEWS
  readonly text: string
  readonly linkToPage: (page: number) => string
}

function List({ view, text, linkToPage }: ListProps) {
  const { value, problem } = useLoaded((signal) => findSubjects(view, text, signal), [tick.value])
  if (!value) return problem ? <Problem>{visible(problem)}</Problem> : <p role="status">Loading …</p>
  const { subjects, hasMore, isBehind } = value
  const last = Math.max(1, Math.ceil(subjects.length / PAGE_SIZE))
  const page = Math.min(last, Math.max(1, Math.floor(Number(route.value.query.get('page'))) || 1))
  const first = (page - 1) * PAGE_SIZE
  const shown = subjects.slice(first, first + PAGE_SIZE)
  const turn = (to: number) => () => {
    location.hash = linkToPage(to)
  }
  const isEverything = view === 'all' && text === '' && !hasMore && !isBehind && !access.value?.scope
  return (
    <>
      {problem && <Problem>This list may be out of date. {visible(problem)}</Problem>}
      {isBehind && <IndexLag />}
      <Card isFlush>
        {shown.length > 0 ? (
          <>
            <div class="release-row release-head" aria-hidden="true">
              <span>Release</span>
              <span>Events from Plan to Monitor</span>
              <span>Gate decision</span>
              <span>Last deployment</span>
            </div>
            <ul class="list releases">
              {shown.map((found) => (
                <Row key={found.subject} {...found} isBehind={isBehind} />
              ))}
            </ul>
          </>
        ) : isEverything ? (
          <Empty
            icon="release"
            title="No releases yet"
            command={'qat gate --subject app@1.0\nqat log --type deploy --subject app@1.0'}
          >
            A release appears when a gate decides on it by the rules in gate.yaml, or when it is deployed.
          </Empty>
        ) : (
          <Empty icon="search" title="No release was found" />
        )}
        {last > 1 && (
          <Pager
            name="Releases"
            text={`${first + 1}–${first + shown.length} of ${subjects.length}`}
            onPrevious={page > 1 ? turn(page - 1) : undefined}
            onNext={page < last ? turn(page + 1) : undefined}
          />
        )}
      </Card>
      <p class="muted small">
        {hasMore && 'The node has more releases than these. Filter by subject to find older ones. '}
        The node has selected these events. A successful pipeline is under Build, but can count as a test.
        Everybody who may log gate events can record a decision, so check who recorded it.
      </p>
    </>
  )
}

/** Rows load one after another, so that a page of them does not crowd the node. */
let queue: Promise<unknown> = Promise.resolve()

function inTurn(subject: string, signal: AbortSignal): Promise<LoadedRelease> {
  const loading = queue.then(() => {
    signal.throwIfAborted()
    return loadRelease(subject, signal)
  })
  queue = loading.catch(() => undefined)
  return loading
}

interface RowProps {
  readonly subject: string
  readonly lastMs: number
  readonly isBehind: boolean
}

function Row({ subject, lastMs, isBehind }: RowProps) {
  const { value: release, problem } = useRelease((signal) => inTurn(subject, signal), lastMs, isBehind)
  return (
    <li class="release-row">
      <div>
        <a href={linkTo(['releases', subject])}>{brief(subject)}</a>
        <span class="muted small">
          Recorded <Time at={lastMs} />
        </span>
      </div>
      {problem ? (
        <span data-state="bad">It could not be read. {visible(problem)}</span>
      ) : release ? (
        <Cells release={release} />
      ) : (
        <span class="muted">Loading …</span>
      )}
    </li>
  )
}

function Cells({ release }: { readonly release: LoadedRelease }) {
  const [decision, ...others] = release.standing
  const [deployment] = release.deployments
  const doubtful = release.deployments.find(({ despite }) => despite !== undefined)
  const reason = decision?.needs.find(({ isMet }) => !isMet)?.against
  return (
    <>
      <PhaseLine phases={release.phases} />
      <div class="small">
        <p>
          <Verdict release={release} />{' '}
          {decision && (
            <span class="muted">
              recorded by <b>{visible(decision.event.reporter)}</b>
              {others.length > 0 && `, and ${others.length} more`}
            </span>
          )}
        </p>
        {reason && <p class="release-reason">{visible(reason)}</p>}
        <ExceptionLine release={release} />
      </div>
      <div class="small">
        {deployment ? (
          <>
            <p>
              Deployed {visible(deployment.event.listed.detail ?? '')}
              {deployment.event.listed.namedActor && (
                <>
                  {' '}
                  <span class="muted">by</span> {visible(deployment.event.listed.namedActor)}
                </>
              )}
            </p>
            <p class="muted">
              Happened <Time at={deployment.event.listed.happenedMs} />
            </p>
          </>
        ) : (
          <p class="muted">No deployment found</p>
        )}
        {doubtful && <DeploymentWarning deployment={doubtful} />}
      </div>
    </>
  )
}
