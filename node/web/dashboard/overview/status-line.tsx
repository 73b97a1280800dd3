/** One line that names the worst open problem. */
import { Icon, type Tone, useLoaded } from '../components/index.ts'
import { may } from '../ledger/access.ts'
import { tick } from '../ledger/live.ts'
import { call } from '../ledger/rpc.ts'
import { alerts, alertsProblem } from '../parts/alert-list.ts'
import { count, visible } from '../parts/format.ts'
import { linkTo } from '../parts/route.ts'
import { badge } from '../verifier/trust.ts'
import { explore } from './links.ts'
import { type OpenProblem, openProblems } from './problems.ts'

const LINKS = {
  alerts: linkTo(['alerts']),
  network: linkTo(['network']),
  findings: explore('all', 'findings:critical'),
}

export function StatusLine({ critical }: { readonly critical: number | undefined }) {
  const { tone, title, detail = '', page } = useStatus(critical)
  return (
    <div class="status-line" data-tone={tone} role="status">
      <Icon name={tone} />
      <p>
        <strong>{visible(title)}</strong> <span>{visible(detail)}</span>
      </p>
      {page && <a href={LINKS[page]}>View {page}</a>}
    </div>
  )
}

function useStatus(critical: number | undefined): Omit<OpenProblem, 'tone'> & { readonly tone: Tone } {
  const { value: cluster, problem } = useLoaded(
    (signal) => call('cluster.status', {}, { signal }),
    [tick.value],
  )
  const hasAlerts = may('read-all')
  const [worst, ...others] = openProblems({
    distrust: badge.value.state === 'false' ? 'The badge at the top has the details.' : undefined,
    failure: problem ?? (hasAlerts ? alertsProblem.value : undefined),
    cluster,
    critical,
    alerts: alerts.value?.open,
  })
  if (worst) {
    const more =
      others.length > 0 ? `${count(others.length, 'more problem is', 'more problems are')} open.` : ''
    return { ...worst, detail: `${worst.detail ?? ''} ${more}` }
  }
  // Only what has been loaded can be called healthy.
  if (!cluster || critical === undefined || (hasAlerts && !alerts.value))
    return { tone: 'pending', title: 'Checking the ledger …' }
  const nodes = `${count(cluster.nodes.length, 'node is', 'nodes are')} online, and new entries become final.`
  return {
    tone: 'ok',
    title: hasAlerts ? 'The node reports no problems.' : 'The node reports a healthy cluster.',
    detail: `${nodes} ${hasAlerts ? 'No alert is open.' : 'Your token cannot read alerts.'}`,
    page: 'network',
  }
}
