/** What the reports that `qat log --file` reads are evidence of. kinds.ts gives each format its type. */
import type { Json } from '../../../src/json.ts'
import { type Declaration, type Ending, type Evidence, type EvidenceKind, SUCCESS } from '../declaration.ts'
import { at, textAt, textsAt } from '../members.ts'
import { readScan } from './read-scan.ts'

/** By the first word of a report's type, which `unreadable` uses too. */
const KIND_OF: ReadonlyMap<string, EvidenceKind> = new Map([
  ['test', 'successful test'],
  ['scan', 'security scan'],
  ['sbom', 'list of components'],
])

const UNREADABLE: Ending = { outcome: 'unknown', word: 'unreadable' }

export function isUnreadable(data: Json | undefined): boolean {
  return at(data, 'file.problem') !== undefined || Array.isArray(at(data, 'unreadable'))
}

/** The reports that are evidence of nothing, and files that could not be read. Those count against whatever they may have been. */
export const otherReports: Declaration = ({ type, data }) => {
  if (!['file.report', 'coverage.report'].includes(type)) return undefined
  return { evidence: type === 'file.report' ? unreadableEvidence(data) : [] }
}

function unreadableEvidence(data: Json | undefined): Evidence[] {
  if (!isUnreadable(data)) return []
  // Earlier releases did not record what it may have been.
  const names = at(data, 'unreadable') === undefined ? ['test', 'scan'] : textsAt(data, 'unreadable')
  return names.flatMap((name) => KIND_OF.get(name) ?? []).map((kind) => ({ kind, ...UNREADABLE }))
}

/**
 * `--type`, `--event` and `--phase` give a report another type than its own. What it shows still counts against a release.
 * @param declared what the event is evidence of by its type
 */
export function mistypedEvidence(data: Json | undefined, declared: readonly Evidence[]): Evidence[] {
  // With --type, users keep a tool's own format beside the SARIF or JUnit XML of the same run.
  if (at(data, 'file.name') === undefined || at(data, 'attachment') === true) return []
  const [tests, scan] = [testEnding(data), scanEnding(data)]
  const shown: Evidence[] = at(data, 'unreadable') === undefined ? [] : unreadableEvidence(data)
  if (tests) shown.push({ kind: 'successful test', ...tests })
  if (scan) shown.push({ kind: 'security scan', ...scan })
  return shown
    .filter(({ kind }) => declared.every((each) => each.kind !== kind))
    .map((each) => ({ ...each, isOnlyAgainst: true }))
}

/**
 * What the summary of a report says, for an event whose type is of this kind. Undefined if it has none that fits, or if the kind
 * has no reports.
 */
export function summaryEvidence(kind: EvidenceKind, data: Json | undefined): Evidence[] | undefined {
  if (isUnreadable(data)) return [{ kind, ...UNREADABLE }]
  const scan = scanEnding(data)
  const asScan: Evidence[] = scan ? [{ kind: 'security scan', ...scan }] : []
  const tests = testEnding(data)
  if (kind === 'successful test' && tests) return [{ kind, ...tests }]
  if (kind === 'security scan' && scan) return asScan
  // CycloneDX lists components and their vulnerabilities in one file.
  if (kind === 'list of components' && scan) return [{ kind, ...SUCCESS }, ...asScan]
  const isOtherReport =
    at(data, 'file.format') !== undefined &&
    (kind === 'successful test' ||
      kind === 'security scan' ||
      (kind === 'list of components' && !['cyclonedx', 'spdx'].includes(textAt(data, 'file.format') ?? '')))
  return isOtherReport ? [] : undefined
}

function scanEnding(data: Json | undefined): Ending | undefined {
  if (at(data, 'incomplete') === true) return { outcome: 'unknown', word: 'incomplete' }
  if (readScan(data)) return SUCCESS
  return at(data, 'severities') === undefined ? undefined : UNREADABLE
}

function testEnding(data: Json | undefined): Ending | undefined {
  const [tests, failed = 0, errors = 0, skipped = 0] = ['tests', 'failed', 'errors', 'skipped'].map((name) =>
    at(data, name),
  )
  if (typeof tests !== 'number') return undefined
  if (failed !== 0 || errors !== 0) return { outcome: 'failure', word: 'failure' }
  const outcome = tests > Number(skipped) ? 'success' : 'skipped'
  return { outcome, word: outcome }
}
