/** One line that names the worst open problem. */
import { Icon, type Tone, useLoaded } from '../components/index.ts'
import { may } from '../ledger/access.ts'
import { tick } from '../ledger/live.ts'
import { call } from '../ledger/rpc.ts'
import { alerts, alertsProblem } from '../parts/alert-list.ts'
import { count, visible } from '../parts/format.ts'
import { linkTo } from '../parts/route.ts'
import { eventLink } from '../search/addresses.ts'
import { badge } from '../verifier/trust.ts'
import { explore } from './links.ts'
import { type OpenProblem, openProblems } from './problems.ts'
import type { Summary } from './summary.ts'
import type { Checks } from './use-checks.ts'

const LINKS = {
  alerts: linkTo(['alerts']),
  network: linkTo(['network']),
  snapshots: explore('all', 'kind:snapshot'),
  findings: explore('all', 'findings:critical'),
}

export function StatusLine({
  summary,
  checks,
}: {
  readonly summary: Summary | undefined
  readonly checks: Checks
}) {
  const { tone, title, detail = '', page } = useStatus(summary, checks)
  return (
    <div class="status-line" data-tone={tone} role="status">
      <Icon name={tone} />
      <p>
        <strong>{visible(title)}</strong> <span>{visible(detail)}</span>
      </p>
      {page && <Details page={page} />}
    </div>
  )
}

function Details({ page }: { readonly page: NonNullable<OpenProblem['page']> }) {
  if (typeof page === 'string') return <a href={LINKS[page]}>View {page}</a>
  if (page.release === undefined) return <a href={eventLink(page.event.listed)}>View deployment</a>
  return <a href={linkTo(['releases', page.release])}>View release</a>
}

function useStatus(
  summary: Summary | undefined,
  checks: Checks,
): Omit<OpenProblem, 'tone'> & { readonly tone: Tone } {
  const { value: cluster, problem } = useLoaded(
    (signal) => call('cluster.status', {}, { signal }),
    [tick.value],
  )
  const hasAlerts = may('read-all')
  const [worst, ...others] = openProblems({
    distrust: badge.value.state === 'false' ? 'The badge at the top has the details.' : undefined,
    failure: problem ?? (hasAlerts ? alertsProblem.value : undefined),
    cluster,
    critical: summary?.critical,
    ...checks,
    alerts: alerts.value?.open,
  })
  if (worst) {
    const more =
      others.length > 0 ? `${count(others.length, 'more problem is', 'more problems are')} open.` : ''
    return { ...worst, detail: `${worst.detail ?? ''} ${more}` }
  }
  // Only what has been loaded can be called healthy.
  if (!cluster || !checks.gates || !checks.running || (hasAlerts && !alerts.value))
    return { tone: 'pending', title: 'Checking the ledger …' }
  const nodes = `${count(cluster.nodes.length, 'node is', 'nodes are')} online, and new entries become final.`
  return {
    tone: 'ok',
    title: hasAlerts ? 'The node reports no problems.' : 'The node reports a healthy cluster.',
    detail: `${nodes} ${hasAlerts ? 'No alert is open.' : 'Your token cannot read alerts.'}`,
    page: 'network',
  }
}
