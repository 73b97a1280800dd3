/**
 * The sample data as a list of steps. Events state when they happened, over the last six days. The ledger records them all now:
 * its own times are never set.
 */
import type { RuleName } from '../../features/alerts/rules.ts'
import {
  CHECKOUT,
  type Change,
  commitNamed,
  digestOf,
  type Finding,
  GITHUB,
  imageOf,
  JENKINS,
  mergeCommitOf,
  type Release,
  repositoryOf,
  SEARCH,
  type Service,
  type SignerName,
  subjectOf,
  UNGATED_IMAGE,
  WEB,
} from './company.ts'
import {
  branchProtection,
  collaborator,
  type Delivery,
  imagePush,
  incident,
  jobOf,
  pipelineRun,
  pullRequest,
  push,
} from './deliveries.ts'
import { billOfMaterials, GATE_RULES, junitReport, provenance, quantumJob, trivyReport } from './files.ts'

export interface QatCall {
  readonly args: readonly string[]
  /** Without one, the command gets the devnet's token. */
  readonly signer?: SignerName
  readonly env?: Readonly<Record<string, string>>
  /** Written first, by their paths from the command's working directory. */
  readonly files?: Readonly<Record<string, string>>
  /** The expected exit code; 0 by default. */
  readonly exit?: number
}

export type Action =
  | { readonly deliveries: readonly Delivery[] }
  | { readonly qat: QatCall }
  | { readonly retiredAgent: 'submit' }
  | { readonly acknowledge: RuleName; readonly comment: string }

/** Returns the same action for the same time, so that a step that was interrupted can be retried. */
export type Step = (nowMs: number) => Action

export interface Chapter {
  readonly title: string
  readonly steps: readonly Step[]
}

const MINUTE_MS = 60_000
const HOUR_MS = 60 * MINUTE_MS

const HOTFIX_COMMIT = commitNamed('hotfix')
const merged = (service: Service, number: number): string => mergeCommitOf({ service, number })

const CHANGES = {
  basket: {
    service: WEB,
    number: 412,
    branch: 'basket-badge',
    parent: merged(WEB, 409),
    author: 'dana',
    reviewers: ['eli'],
  },
  images: {
    service: WEB,
    number: 415,
    branch: 'lazy-images',
    parent: merged(WEB, 412),
    author: 'eli',
    reviewers: ['mei'],
    isReworked: true,
  },
  sizes: {
    service: WEB,
    number: 418,
    branch: 'size-guide',
    parent: merged(WEB, 415),
    author: 'dana',
    reviewers: ['eli'],
  },
  synonyms: {
    service: SEARCH,
    number: 87,
    branch: 'synonyms',
    parent: merged(SEARCH, 85),
    author: 'mei',
    reviewers: ['dana'],
  },
  typos: {
    service: SEARCH,
    number: 90,
    branch: 'typos',
    parent: merged(SEARCH, 87),
    author: 'mei',
    reviewers: ['eli'],
    isReworked: true,
  },
  refunds: {
    service: CHECKOUT,
    number: 231,
    branch: 'refunds',
    parent: merged(CHECKOUT, 229),
    author: 'omar',
    reviewers: ['priya', 'jonas'],
  },
  invoices: {
    service: CHECKOUT,
    number: 236,
    branch: 'invoices',
    parent: HOTFIX_COMMIT,
    author: 'priya',
    reviewers: ['omar', 'jonas'],
  },
  upgrade: {
    service: CHECKOUT,
    number: 238,
    branch: 'upgrade-xml',
    parent: merged(CHECKOUT, 236),
    author: 'omar',
    reviewers: ['priya', 'jonas'],
  },
} as const satisfies Record<string, Change>

const ROUTER: Finding = { id: 'SAMPLE-0101', severity: 'LOW', packageName: 'sample-router' }
const IMAGES: Finding = { id: 'SAMPLE-0214', severity: 'MEDIUM', packageName: 'sample-images' }
const MONEY: Finding = { id: 'SAMPLE-0327', severity: 'HIGH', packageName: 'sample-money' }
const XML: Finding = { id: 'SAMPLE-0442', severity: 'CRITICAL', packageName: 'sample-xml' }
const INDEX: Finding = { id: 'SAMPLE-0518', severity: 'CRITICAL', packageName: 'sample-index' }

function releaseOf(change: Change, version: string, findings: readonly Finding[]): Release {
  const { service, number, author } = change
  return { service, version, commit: mergeCommitOf(change), run: 10 * number + 2, by: author, findings }
}

const WEB_RELEASE = releaseOf(CHANGES.sizes, '1.4.2', [ROUTER, IMAGES])
const SEARCH_RELEASE = releaseOf(CHANGES.typos, '0.9.0', [ROUTER, INDEX])
const REFUSED: Release = {
  ...releaseOf(CHANGES.invoices, '2.7.0', [ROUTER, MONEY, XML]),
  service: { ...CHECKOUT, packages: { ...CHECKOUT.packages, 'sample-xml': '2.4.1' } },
}
const FIXED = releaseOf(CHANGES.upgrade, '2.7.1', [ROUTER, MONEY])
const HOTFIX: Release = {
  service: CHECKOUT,
  version: '2.6.1',
  commit: HOTFIX_COMMIT,
  run: 2_330,
  by: 'jonas',
  findings: [],
}

/** The release that passes by an exception. */
export const EXCEPTED_SUBJECT = subjectOf(SEARCH_RELEASE)
/** The release that the gate refuses. */
export const REFUSED_SUBJECT = subjectOf(REFUSED)

export function storyOf(startedMs: number): Chapter[] {
  const ago = (hours: number): number => startedMs - hours * HOUR_MS
  const week =
    (...deliveries: Delivery[]): Step =>
    () => ({ deliveries })
  return [
    {
      title: 'Two teams merge a week of changes',
      steps: [
        aboutSample,
        // Early, because the alert opens only after ten seconds.
        () => ({ retiredAgent: 'submit' }),
        week(
          branchProtection(CHECKOUT, 2, 'priya', ago(144)),
          collaborator(SEARCH, 'added', 'mei', 'dana', ago(143)),
          ...pullRequest(CHANGES.basket, ago(142), ago(120)),
          ...pullRequest(CHANGES.refunds, ago(138), ago(96)),
        ),
        week(
          ...pullRequest(CHANGES.synonyms, ago(118), ago(92)),
          ...pullRequest(CHANGES.images, ago(98), ago(66)),
          collaborator(CHECKOUT, 'removed', 'contractor-4', 'priya', ago(70)),
        ),
        week(
          collaborator(WEB, 'added', 'noor', 'eli', ago(50)),
          ...pullRequest(CHANGES.typos, ago(72), ago(22)),
          ...pullRequest(CHANGES.sizes, ago(48), ago(3)),
        ),
      ],
    },
    {
      title: 'A Qiskit job runs three circuits on simulators',
      steps: [
        () => ({
          qat: {
            args: ['log', '--batch', 'quantum-job.json', '--require'],
            files: { 'quantum-job.json': quantumJob(ago(30)) },
          },
        }),
      ],
    },
    {
      title: `The hotfix ${subjectOf(HOTFIX)} resolves an incident, but has no approval`,
      steps: [
        () => ({
          deliveries: [
            incident('triggered', ago(27)),
            incident('acknowledged', ago(26.9)),
            push({ ...HOTFIX, branch: 'main', before: mergeCommitOf(CHANGES.refunds) }, ago(26.6)),
            releaseRun(HOTFIX, ago(26.55)),
            imagePush(HOTFIX, ago(26.45)),
            releaseRun(HOTFIX, ago(26.4), 'success'),
          ],
        }),
        () => deployment(HOTFIX)(ago(26.3)),
        () => ({
          deliveries: [incident('resolved', ago(26.2)), ...pullRequest(CHANGES.invoices, ago(25), ago(1))],
        }),
      ],
    },
    {
      title: `${subjectOf(SEARCH_RELEASE)} passes the gate by an exception for one finding, and is deployed`,
      steps: [...build(SEARCH_RELEASE), grantException, gate(SEARCH_RELEASE, 0), deployment(SEARCH_RELEASE)],
    },
    {
      title: `The gate refuses ${subjectOf(REFUSED)}: its scan has a critical finding`,
      steps: [...build(REFUSED), gate(REFUSED, 1)],
    },
    {
      title: `${subjectOf(FIXED)} fixes the finding, passes the gate and is deployed`,
      steps: [
        (nowMs) => ({ deliveries: pullRequest(CHANGES.upgrade, nowMs - 100, nowMs) }),
        ...build(FIXED),
        gate(FIXED, 0),
        deployment(FIXED),
      ],
    },
    {
      title: 'An alert about a build agent with an unknown key is acknowledged',
      steps: [
        () => ({
          acknowledge: 'refused-signatures',
          comment: 'Sample data: a retired build agent still used its old key. It is switched off now.',
        }),
      ],
    },
    {
      title: `${subjectOf(WEB_RELEASE)} passes the gate and is deployed`,
      steps: [...build(WEB_RELEASE), gate(WEB_RELEASE, 0), deployment(WEB_RELEASE)],
    },
    {
      title: 'A snapshot of production finds an image that has bypassed the gate',
      steps: [
        takeSnapshot,
        () => ({
          acknowledge: 'running-without-pass',
          comment: 'Sample data: it was started by hand. The payments team will release it through the gate.',
        }),
      ],
    },
  ]
}

const once = (id: string, ms: number): string[] => [
  '--id',
  id,
  '--time',
  new Date(ms).toISOString(),
  '--require',
]

const aboutSample: Step = (nowMs) => {
  const text = 'This ledger starts with sample data. Its teams, people, services and findings are fictional.'
  const names = ['--source', 'https://sample.example', '--type', 'sample.started', '--subject', 'sample data']
  return { qat: { args: ['log', ...names, '--data', JSON.stringify({ text }), ...once('about', nowMs)] } }
}

const grantException: Step = () => ({
  qat: {
    args: [
      ...['gate', 'exception', 'grant', '--subject', subjectOf(SEARCH_RELEASE), '--finding', INDEX.id],
      ...['--reason', 'No fix is available yet, and the affected import function is switched off.'],
      ...['--for', '14d', '--by', 'ines', '--source', 'https://security.sample.example'],
    ],
    signer: 'security-lead',
  },
})

const takeSnapshot: Step = () => {
  const released = [WEB_RELEASE, SEARCH_RELEASE, FIXED].map(
    (release) => `${imageOf(release.service)}@sha256:${digestOf(release)}`,
  )
  return {
    qat: {
      args: [
        ...['gate', 'snapshot', 'running.txt', '--environment', 'production'],
        ...['--source', 'https://production.sample.example', '--ledger-policy', '../policy'],
      ],
      signer: 'release-gate',
      files: { 'running.txt': `${[...released, UNGATED_IMAGE].join('\n')}\n` },
      exit: 1,
    },
  }
}

function releaseRun({ service, run, commit, by }: Release, ms: number, result?: 'success'): Delivery {
  return pipelineRun({ service, number: run, commit, by, pipeline: 'release', ...(result && { result }) }, ms)
}

/** A command in a job of the release's pipeline, with the variables that its CI system sets. */
function inPipeline({ service, commit, run, by }: Release, job: string, call: QatCall): Action {
  const url = `${JENKINS}/job/${jobOf(service, 'release')}/`
  const env =
    service.ci === 'jenkins'
      ? {
          ...{ JENKINS_URL: JENKINS, JOB_URL: url, JOB_NAME: jobOf(service, 'release'), STAGE_NAME: job },
          ...{ BUILD_NUMBER: String(run), BUILD_URL: `${url}${run}/`, BUILD_USER_ID: by },
          ...{ GIT_COMMIT: commit, BRANCH_NAME: 'main' },
        }
      : {
          ...{ GITHUB_ACTIONS: 'true', GITHUB_SERVER_URL: GITHUB, GITHUB_REPOSITORY: repositoryOf(service) },
          ...{
            GITHUB_WORKFLOW: 'release',
            GITHUB_JOB: job,
            GITHUB_RUN_ID: String(run),
            GITHUB_RUN_ATTEMPT: '1',
          },
          ...{ GITHUB_ACTOR: by, GITHUB_SHA: commit, GITHUB_REF_NAME: 'main' },
        }
  return { qat: { signer: `${service.team}-ci`, env, ...call } }
}

function build(release: Release): Step[] {
  const subject = subjectOf(release)
  const reports = {
    [`${subject}/junit.xml`]: junitReport(release),
    [`${subject}/trivy.json`]: trivyReport(release),
    [`${subject}/sbom.cdx.json`]: billOfMaterials(release),
  }
  const statement = `${subject}/provenance.json`
  return [
    (nowMs) => ({ deliveries: [releaseRun(release, nowMs)] }),
    (nowMs) =>
      inPipeline(release, 'test', {
        args: [
          'log',
          '--subject',
          subject,
          ...once(`reports-${subject}`, nowMs),
          '--file',
          ...Object.keys(reports),
        ],
        files: reports,
      }),
    () =>
      inPipeline(release, 'build', {
        args: ['attest', statement, '--require'],
        files: { [statement]: provenance(release) },
      }),
    (nowMs) => ({ deliveries: [imagePush(release, nowMs), releaseRun(release, nowMs, 'success')] }),
  ]
}

function gate(release: Release, exit: 0 | 1): Step {
  const about = ['--subject', subjectOf(release), '--commit', release.commit]
  return () =>
    inPipeline(release, 'gate', {
      args: ['gate', ...about, '--artifact', `sha256:${digestOf(release)}`, '--ledger-policy', '../policy'],
      signer: 'release-gate',
      files: { 'gate.yaml': GATE_RULES },
      exit,
    })
}

function deployment(release: Release): Step {
  const subject = subjectOf(release)
  const data = JSON.stringify({ environment: 'production', artifact: `sha256:${digestOf(release)}` })
  return (nowMs) =>
    inPipeline(release, 'deploy', {
      args: [
        'log',
        '--type',
        'deploy',
        '--subject',
        subject,
        '--data',
        data,
        ...once(`deploy-${subject}`, nowMs),
      ],
    })
}
