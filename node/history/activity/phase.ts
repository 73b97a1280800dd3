/** The phase of the software life cycle, from Plan to Monitor, that an event belongs to. */
import type { EvidenceKind } from '../../capture/declaration.ts'
import { WITHDRAWN } from '../../capture/exception-facts.ts'
import type { Phase } from '../../capture/shorthand.ts'
import { SNAPSHOT_ASKED } from '../model/running.ts'
import { RECONCILIATION_TYPES } from '../model/unreported.ts'

/** All other kinds belong to `operate`. */
const KIND_PHASES: Readonly<Partial<Record<EvidenceKind, Phase>>> = {
  push: 'code',
  edit: 'code',
  approval: 'code',
  'merged change': 'code',
  'circuit version': 'code',
  'provenance statement': 'build',
  'verified provenance statement': 'release',
  'successful test': 'test',
  'security scan': 'test',
  'list of components': 'release',
  'published artifact': 'release',
  'passed gate': 'release',
  'gate exception': 'release',
  'emergency release': 'release',
  'emergency approval': 'release',
  deployment: 'deploy',
  alert: 'monitor',
  acknowledgement: 'monitor',
  incident: 'monitor',
  resolution: 'monitor',
  'report to an authority': 'monitor',
}

/** By the whole type, because applications use words such as "exception" in other senses. */
const OWN_PHASES: ReadonlyMap<string, Phase> = new Map([
  [WITHDRAWN, 'release'],
  [SNAPSHOT_ASKED, 'operate'],
  ...RECONCILIATION_TYPES.map((type) => [type, 'code'] as const),
])

/** The first part of a type that begins with one of these words decides. */
const TYPE_WORDS: readonly (readonly [Phase, RegExp])[] = [
  ['plan', /^(plan$|issues?|ticket|milestone|project|discussion)/],
  ['code', /^(code$|push|commit|change|branch|pull_request|merge|repository|create$|delete$|fork)/],
  ['build', /^(build|workflow|pipeline|taskrun|job)/],
  ['test', /^(test|check|scan|code_scanning|quality|coverage|dependabot|vulnerability|sarif|vex)/],
  ['release', /^(release|artifact|package|tag|sign|sbom|gate$|permit$)/],
  ['deploy', /^(deploy|environment|service|page_build)/],
  ['monitor', /^(incident|alert|monitor|alarm|qkd|evidence)/],
  ['operate', /^(operate$|member|team|access|config|secret|login|key|org_|organi[sz]ation|installation)/],
  ['operate', /^(status|amazonaws$|audit$|okta$|vault$|retention$|quantum$)/],
]

/** @param kind what the event is declared to be evidence of */
export function phaseOf(type: string, kind?: EvidenceKind): Phase | undefined {
  if (kind === undefined) return OWN_PHASES.get(type) ?? phaseInType(type)
  // A pipeline counts as a test for a gate, but people look for it among the builds.
  if (kind === 'successful test' && phaseInType(type) === 'build') return 'build'
  return KIND_PHASES[kind] ?? 'operate'
}

function phaseInType(type: string): Phase | undefined {
  const words = type.toLowerCase().replace('dev.quantum-audit-trail.', '').split(/[.:/]/)
  for (const word of words) for (const [phase, names] of TYPE_WORDS) if (names.test(word)) return phase
  return undefined
}
