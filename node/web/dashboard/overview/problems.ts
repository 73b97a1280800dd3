/** Everything that needs the reader's attention, the worst first. Pure. */
import type { ClusterStatus } from '../../../api/results.ts'
import type { AlertView } from '../../../features/alerts/methods.ts'
import { referenceOf } from '../../../history/model/running.ts'
import { brief, count } from '../parts/format.ts'
import type { Running } from './load-running.ts'
import type { GateCheck } from './load-ungated.ts'
import type { Ungated } from './ungated.ts'

export interface OpenProblem {
  readonly tone: 'bad' | 'warn' | 'info'
  readonly title: string
  readonly detail?: string | undefined
  /** The view that has the details. */
  readonly page?: 'alerts' | 'network' | 'findings' | 'snapshots' | Ungated
}

export const SEVERITY_TONES = { critical: 'bad', warning: 'warn', info: 'info' } as const
const RANKS = { bad: 0, warn: 1, info: 2 } as const

type Cluster = Pick<ClusterStatus, 'ready' | 'nodes' | 'note' | 'evidence'>

export function clusterProblems({ ready, nodes, note, evidence }: Cluster): OpenProblem[] {
  const problems: OpenProblem[] = []
  const add = (tone: OpenProblem['tone'], title: string, detail?: string) =>
    problems.push({ tone, title, detail, page: 'network' })
  const accused = [...new Set(evidence.map((proof) => proof.accused))]
  if (accused.length > 0) add('bad', `There is an equivocation proof against ${accused.join(', ')}.`)
  if (!ready.final) add('bad', 'New entries are not becoming final.', note)
  else if (!ready.entries) add('warn', 'This node does not accept entries.', note)
  else if (note !== undefined) add('info', note)
  const offline = nodes.filter(({ online }) => !online).map(({ name }) => name)
  if (offline.length > 0)
    add('warn', `${count(offline.length, 'node is', 'nodes are')} offline: ${offline.join(', ')}.`)
  return problems
}

const DESPITE = {
  warning: 'although a gate in warning mode would have refused it',
  lapse: 'after its pass had ended',
  'no pass': 'without passing a gate',
} as const

function gateProblem(ungated: Ungated, hasGate: boolean): OpenProblem {
  const { subject, listed } = ungated.event
  const deployed = [brief(ungated.release ?? subject), 'was deployed', listed.detail && brief(listed.detail)]
    .filter(Boolean)
    .join(' ')
  if (ungated.despite === 'refusal')
    return { tone: 'bad', title: `${deployed} although a gate had refused it.`, page: ungated }
  const title = `${deployed} ${DESPITE[ungated.despite ?? 'no pass']}.`
  return hasGate
    ? { tone: 'warn', title, page: ungated }
    : { tone: 'info', title, detail: 'No gate has recorded a decision yet.', page: ungated }
}

function runningProblems({ images, isPartial }: Running): OpenProblem[] {
  const problems = [...Map.groupBy(images, ({ environment }) => environment)].map(
    ([environment, found]): OpenProblem => {
      const others = new Set(found.map(({ image }) => referenceOf(image))).size - 1
      const run = others > 0 ? `and ${count(others, 'more image')} run` : 'runs'
      const title = `${brief(found[0]!.image.name)} ${run} in ${brief(environment)} without a pass.`
      return { tone: 'bad', title, page: 'snapshots' }
    },
  )
  if (isPartial)
    problems.push({
      tone: 'info',
      title: 'This page has not read the snapshots of all environments.',
      page: 'snapshots',
    })
  return problems
}

export interface Observed {
  /** Why this browser does not believe the node. */
  readonly distrust?: string | undefined
  /** Why the node's status could not be loaded. Whatever else is known may then be outdated. */
  readonly failure?: string | undefined
  readonly cluster?: Cluster | undefined
  readonly alerts?: readonly Pick<AlertView, 'rule' | 'severity' | 'text' | 'acknowledged'>[] | undefined
  /** Open critical findings of scanners. */
  readonly critical?: number | undefined
  readonly gates?: GateCheck | undefined
  /** Why the deployments could not be compared with the decisions. */
  readonly gatesFailure?: string | undefined
  readonly running?: Running | undefined
  /** Why the snapshots could not be read. */
  readonly runningFailure?: string | undefined
}

export function openProblems({
  distrust,
  failure,
  cluster,
  alerts = [],
  critical = 0,
  gates,
  gatesFailure,
  running,
  runningFailure,
}: Observed): OpenProblem[] {
  const problems: OpenProblem[] = []
  if (distrust !== undefined)
    problems.push({ tone: 'bad', title: 'Verification of this node failed.', detail: distrust })
  if (failure !== undefined)
    problems.push({ tone: 'bad', title: 'The state of the ledger is unknown.', detail: failure })
  if (cluster) problems.push(...clusterProblems(cluster))
  if (running) problems.push(...runningProblems(running))
  if (runningFailure !== undefined)
    problems.push({
      tone: 'warn',
      title: 'Whether all that runs has a pass is unknown.',
      detail: runningFailure,
    })
  if (gates) problems.push(...gates.ungated.map((each) => gateProblem(each, gates.hasGate)))
  if (gatesFailure !== undefined)
    problems.push({
      tone: 'warn',
      title: 'Whether the deployments passed a gate is unknown.',
      detail: gatesFailure,
    })
  const isNamed = running !== undefined && running.images.length > 0 && !running.isPartial
  for (const { rule, severity, text, acknowledged } of alerts) {
    if (isNamed && rule === 'running-without-pass') continue
    const detail = acknowledged && `Acknowledged by ${acknowledged.by}.`
    problems.push({ tone: SEVERITY_TONES[severity], title: text, detail, page: 'alerts' })
  }
  if (critical > 0)
    problems.push({
      tone: 'bad',
      title: `${count(critical, 'critical finding is', 'critical findings are')} open.`,
      page: 'findings',
    })
  return problems.toSorted((a, b) => RANKS[a.tone] - RANKS[b.tone])
}
