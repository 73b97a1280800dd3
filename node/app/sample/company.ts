/** The fictional company of the sample data: its teams, services and systems. All hosts are under the reserved domain `.example`. */
import { toHex, utf8 } from '../../../src/bytes.ts'
import { sha256 } from '../../../src/crypto/hash.ts'

export const SAMPLE_LEDGER = 'sample-data.example/audit'

export const GITHUB = 'https://github.sample.example'
export const JENKINS = 'https://jenkins.sample.example'
export const REGISTRY = 'registry.sample.example'
export const PAGERDUTY = 'https://pagerduty.sample.example'

/** The webhooks of the first node, by name. */
export const HOOKS = {
  github: { connector: 'github', source: `${GITHUB}/*` },
  jenkins: { connector: 'jenkins', source: `${JENKINS}/job/*` },
  harbor: { connector: 'harbor', source: `https://${REGISTRY}/*` },
  pagerduty: { connector: 'pagerduty', source: PAGERDUTY },
} as const

export type HookName = keyof typeof HOOKS

/** The submitters that sign with keys of their own, by name. */
export const SIGNERS = {
  'storefront-ci': { team: 'storefront', types: ['*'] },
  'payments-ci': { team: 'payments', types: ['*'] },
  'release-gate': { team: 'security', types: ['gate.*', 'snapshot.*'] },
  'security-lead': { team: 'security', types: ['exception.*'] },
} as const

export type SignerName = keyof typeof SIGNERS

export interface Service {
  readonly name: string
  readonly team: 'storefront' | 'payments'
  readonly ci: 'github' | 'jenkins'
  readonly tests: number
  /** Packages that it depends on, with their versions. */
  readonly packages: Readonly<Record<string, string>>
}

export const WEB: Service = {
  name: 'web',
  team: 'storefront',
  ci: 'github',
  tests: 214,
  packages: { 'sample-router': '4.2.0', 'sample-templates': '1.9.3', 'sample-images': '0.31.1' },
}
export const SEARCH: Service = {
  name: 'search',
  team: 'storefront',
  ci: 'github',
  tests: 96,
  packages: { 'sample-router': '4.2.0', 'sample-index': '2.0.4' },
}
export const CHECKOUT: Service = {
  name: 'checkout',
  team: 'payments',
  ci: 'jenkins',
  tests: 341,
  packages: { 'sample-router': '4.2.0', 'sample-money': '3.1.0', 'sample-xml': '2.4.2' },
}

/** A pull request. */
export interface Change {
  readonly service: Service
  readonly number: number
  readonly branch: string
  /** The tip of the main branch before the merge. */
  readonly parent: string
  readonly author: string
  readonly reviewers: readonly string[]
  /** The first version fails its tests, and a reviewer asks for changes. */
  readonly isReworked?: true
}

export interface Finding {
  readonly id: string
  readonly severity: 'CRITICAL' | 'HIGH' | 'MEDIUM' | 'LOW'
  readonly packageName: string
}

/** A version of a service, built from `commit`. */
export interface Release {
  readonly service: Service
  readonly version: string
  readonly commit: string
  /** The number of the pipeline run. */
  readonly run: number
  /** Who starts the pipeline. */
  readonly by: string
  readonly findings: readonly Finding[]
}

const hashOf = (text: string): string => toHex(sha256(utf8(`sample data: ${text}`)))

export const commitNamed = (name: string): string => hashOf(name).slice(0, 40)
export const mergeCommitOf = ({ service, number }: Pick<Change, 'service' | 'number'>): string =>
  commitNamed(`merge ${service.name} ${number}`)
export const repositoryOf = ({ team, name }: Service): string => `${team}/${name}`
export const imageOf = (service: Service): string => `${REGISTRY}/${repositoryOf(service)}`
export const subjectOf = ({ service, version }: Release): string => `${service.name}@${version}`
/** The SHA-256 of the release's image, in hex. */
export const digestOf = (release: Release): string => hashOf(subjectOf(release))

/** An image that somebody has started by hand. No event names it. */
export const UNGATED_IMAGE = `${REGISTRY}/payments/export@sha256:${hashOf('export')}`
