/**
 * What an event can be evidence of, judged by its source and type alone. Gates and reports choose by it which entries
 * they read. test/gate/declared-types.test.ts compares it with the declarations.
 */
import { matches } from '../../src/ledger/pattern.ts'
import { type EvidenceKind, KINDS } from '../capture/declaration.ts'
import type { Pair } from '../client/epoch-index.ts'
import { ATTESTED } from '../history/declarations/attestations.ts'
import { plainNamesOf } from '../history/declarations/plain.ts'
import { readEvidence } from '../history/declarations/read-evidence.ts'
import { RECORD_KINDS, recordPatternsOf, recordTypeOf } from '../history/declarations/record-types.ts'
import type { Group } from '../history/groups.ts'
import { BoundedMap } from '../platform/bounded-map.ts'
import { DECLARATIONS } from './declarations.ts'

type Table = readonly (readonly [pattern: string, ...kinds: EvidenceKind[]])[]

const CHANGE = ['edit', 'approval', 'merged change'] as const
const FORGE = [...CHANGE, 'push', 'successful test'] as const
const ACCOUNTS = ['change of access rights', 'change of a key or password'] as const
const IDENTITY = [...ACCOUNTS, 'failed login', 'use of administrator rights'] as const
const OWN = 'dev.quantum-audit-trail.'

/** The types of each sender, with all kinds that one of them can be. The events of an unlisted sender are always read. */
const SENDERS: Table = [
  ['com.github.*', ...FORGE, ...ACCOUNTS, 'deployment', 'security scan', 'published artifact'],
  ['com.gitlab.*', ...FORGE, ...ACCOUNTS, 'deployment', 'failed login'],
  ['io.gitea.*', ...FORGE, 'published artifact'],
  ['org.bitbucket.*', ...FORGE],
  ['com.azure.devops.*', ...FORGE, 'deployment'],
  ['com.circleci.*', 'successful test'],
  ['io.jenkins.build.*', 'successful test'],
  ['io.argoproj.deployment.*', 'deployment'],
  ['io.fluxcd.deployment.*', 'deployment'],
  ['com.docker.package.pushed', 'published artifact'],
  ['io.goharbor.*', 'published artifact', 'security scan', 'list of components'],
  ['com.fortify.scan.*', 'security scan'],
  ['com.sonarsource.quality-gate', 'security scan'],
  ['com.pagerduty.*', 'incident', 'resolution'],
  ['io.k8s.audit.*', 'use of administrator rights'],
  ['org.keycloak.*', ...IDENTITY],
  ['com.okta.*', ...IDENTITY],
  ['com.hashicorp.vault.*'],
  ['com.amazonaws.*'],
  ['com.azure.monitor.*'],
  ['com.google.cloud.audit.*'],
  ['io.opentelemetry.log*'],
]

/** The other declared types, except those of plain events. */
const GENERAL: Table = [
  ['dev.cdevents.change.*', ...CHANGE],
  ['dev.cdevents.git.push.*', 'push'],
  ['dev.cdevents.pipelinerun.finished.*', 'successful test'],
  ['dev.cdevents.testsuiterun.finished.*', 'successful test'],
  ['dev.cdevents.artifact.published.*', 'published artifact'],
  ['dev.cdevents.service.*', 'deployment'],
  ['dev.cdevents.incident.*', 'incident', 'resolution'],
  ['https://slsa.dev/provenance/*', 'provenance statement'],
  ['https://cyclonedx.org/*', 'list of components'],
  ['https://spdx.dev/Document*', 'list of components'],
  [ATTESTED, 'provenance statement', 'list of components'],
  ['gate.passed', 'passed gate', 'verified provenance statement'],
  ['gate.refused', 'passed gate', 'verified provenance statement'],
  ['gate.warned', 'passed gate', 'verified provenance statement'],
  ['gate.emergency', 'emergency release'],
  ['emergency.approved', 'emergency approval'],
  ['exception.granted', 'gate exception'],
  ['snapshot.taken', 'snapshot'],
  [`${OWN}alert.opened*`, 'alert'],
  [`${OWN}alert.acknowledged*`, 'acknowledgement'],
  [`${OWN}vault.erased*`, 'destruction of keys'],
  [`${OWN}sensitive.read*`, 'read of protected data'],
  [`${OWN}ledger.queried*`, 'read of the ledger'],
  [`${OWN}decision.*`, 'use of administrator rights'],
  [`${OWN}decision.erasure*`, 'erasure'],
  [`${OWN}quantum.circuit.version*`, 'circuit version'],
  [`${OWN}quantum.job.ended*`, 'quantum job'],
  [`${OWN}quantum.execution*`, 'quantum execution'],
  [`${OWN}quantum.access*`, 'access to a quantum computer'],
]

/** The kinds that a type shows only with certain data. */
const WITH_DATA: Table = [
  ['dev.cdevents.change.*', ...CHANGE],
  ['dev.cdevents.git.push.*', 'push'],
  ['com.azure.devops.change.*', ...CHANGE],
  ['com.azure.devops.ms.vss-pipelines.run-state-changed-event', 'successful test'],
  ['com.github.push', 'push'],
  ['com.gitlab.push', 'push'],
  ['io.gitea.push', 'push'],
  ['org.bitbucket.repo.push', 'push'],
  ['org.bitbucket.repo.refs_changed', 'push'],
  ['com.gitlab.merge_request update', 'edit'],
  ['io.gitea.pull_request.closed', 'merged change'],
  ['io.gitea.status', 'successful test'],
  ['io.gitea.workflow_run.completed', 'successful test'],
  ['io.jenkins.build.*', 'successful test'],
  ['io.fluxcd.deployment.*', 'deployment'],
  ['io.goharbor.*', 'security scan', 'list of components'],
  ['org.keycloak.admin.*', 'change of access rights'],
  ['com.okta.user.session.start', 'failed login'],
  [ATTESTED, 'provenance statement', 'list of components'],
  ['gate.passed', 'verified provenance statement'],
  ['gate.refused', 'verified provenance statement'],
  ['gate.warned', 'verified provenance statement'],
  ['file.report', 'successful test', 'security scan', 'list of components'],
]

export interface Potential {
  /** Whether a declaration reads such events. */
  readonly isDeclared: boolean
  /** With any data, apart from the summary of a file, which can count against a release under any type. */
  readonly kinds: readonly EvidenceKind[]
  /** Such an event can connect commits to a pull request. */
  readonly isOfRequest: boolean
}

const known = new BoundedMap<string, Potential>(10_000)

export function potentialOf({ source, type }: Pair): Potential {
  const key = `${source}\n${type}`
  const potential = known.get(key) ?? probe({ source, type })
  known.set(key, potential)
  return potential
}

function probe({ source, type }: Pair): Potential {
  const event = { source, type, subject: '', data: undefined }
  if (DECLARATIONS.some((sender) => sender(event)) && !SENDERS.some(([pattern]) => matches(pattern, type)))
    return { isDeclared: true, kinds: Object.keys(KINDS) as EvidenceKind[], isOfRequest: true }
  const reading = readEvidence(event, DECLARATIONS)
  const action = reading ? undefined : recordTypeOf(type)?.action
  const kinds = new Set([
    ...(action ? RECORD_KINDS[action] : []),
    ...(reading?.evidence ?? []).map(({ kind }) => kind),
    ...WITH_DATA.flatMap(([pattern, ...more]) => (matches(pattern, type) ? more : [])),
  ])
  // CycloneDX lists components and their vulnerabilities in one file.
  if (kinds.has('list of components')) kinds.add('security scan')
  return { isDeclared: reading !== undefined, kinds: [...kinds], isOfRequest: reading?.isOfRequest === true }
}

/** Whether an event of this source and type can belong to the group. */
export function mayBeIn({ kinds = [], types = [] }: Group, pair: Pair): boolean {
  // A group's types also match the predicate type in the data of an attestation, which is a URI.
  const isListed = (pattern: string) =>
    matches(pattern, pair.type) || (pair.type === ATTESTED && /\*|:\/\//.test(pattern))
  return types.some(isListed) || potentialOf(pair).kinds.some((kind) => kinds.includes(kind))
}

/** Patterns of the types that can be evidence of a kind, in their usual spelling. They match some other types, too. */
export function typePatternsOf(kind: EvidenceKind): string[] {
  const plain = plainNamesOf(kind).flatMap((name) => [`${name}*`, `*.${name}*`])
  return [
    ...plain,
    ...recordPatternsOf(kind),
    ...[...GENERAL, ...SENDERS].flatMap(([pattern, ...kinds]) => (kinds.includes(kind) ? [pattern] : [])),
  ]
}
