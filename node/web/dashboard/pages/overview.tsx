/** What happened lately, and does anything need attention? */
import { useMemo } from 'preact/hooks'
import { Card, Empty, Notice, PageHeader, Problem, Tabs, useLoaded } from '../components/index.ts'
import { progress, tick } from '../ledger/live.ts'
import { call } from '../ledger/rpc.ts'
import { Activity } from '../overview/activity.tsx'
import { EventsOverTime, Sources, Tiles } from '../overview/counts.tsx'
import { RunningCard } from '../overview/running.tsx'
import { StatusLine } from '../overview/status-line.tsx'
import { loadSummary, PERIODS, type Period, type Summary, summaryVersion } from '../overview/summary.ts'
import { useChecks } from '../overview/use-checks.ts'
import { count, visible } from '../parts/format.ts'
import { linkTo, route } from '../parts/route.ts'
import { MixedNotice } from '../search/mixed.tsx'

export function Overview() {
  const periods = Object.keys(PERIODS) as Period[]
  const chosen = periods.find((each) => each === route.value.query.get('since'))
  const version = useMemo(() => summaryVersion(progress.peek()?.size, tick.value), [tick.value])
  const { value: summary, problem } = useLoaded(
    (signal) => loadSummary(call, chosen, signal),
    [chosen, version],
  )
  const checks = useChecks(summary)
  const tabs = periods.map((since) => ({
    label: PERIODS[since].label,
    href: linkTo([], { since }),
    isCurrent: since === (chosen ?? summary?.period),
  }))
  return (
    <>
      <PageHeader
        title="Overview"
        note="Events by the time they happened. Counts are the node's claim, and are not verified."
      >
        <Tabs name="Period" tabs={tabs} isSegmented />
      </PageHeader>
      <StatusLine summary={summary} checks={checks} />
      {problem && <Problem>The events could not be counted. {visible(problem)}</Problem>}
      <Tiles summary={summary} />
      {checks.running && <RunningCard images={checks.running.images} />}
      {summary && <Events summary={summary} />}
    </>
  )
}

function Events({ summary }: { readonly summary: Summary }) {
  const { total, indexed, size, partial, mixed = 0 } = summary.events
  return (
    <>
      {indexed < size && (
        <Notice tone="pending">
          The node is still indexing, and has counted {indexed.toLocaleString()} of {size.toLocaleString()}{' '}
          records.
        </Notice>
      )}
      {partial && <Notice tone="info">The counts leave out older events. Choose a shorter period.</Notice>}
      {mixed > 0 && <MixedNotice>The counts leave out {count(mixed, 'event')}</MixedNotice>}
      {total > 0 ? (
        <>
          <EventsOverTime summary={summary} />
          <div class="columns">
            <Activity summary={summary} />
            <Sources summary={summary} />
          </div>
        </>
      ) : (
        indexed >= size && mixed === 0 && <NoEvents period={summary.period} />
      )}
    </>
  )
}

function NoEvents({ period }: { readonly period: Period }) {
  const command = `qat log --rpc ${location.origin} --token TOKEN --type deploy --subject web@1.0.0`
  return (
    <Card>
      {period === 'all' ? (
        <Empty icon="overview" title="No events yet" command={command}>
          Record the first one with an API token of this node:
        </Empty>
      ) : (
        <Empty icon="clock" title={`No events in the last ${PERIODS[period].label}`}>
          <a href={linkTo([], { since: 'all' })}>Show all time</a>
        </Empty>
      )}
    </Card>
  )
}
