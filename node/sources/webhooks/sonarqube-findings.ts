/**
 * A webhook of SonarQube tells the quality gate of an analysis, but not what was found. So the node follows these
 * events in the ledger, asks SonarQube for the findings of each, and records them like the reports of other scanners.
 * SonarQube only has the findings of a branch's newest analysis. Any other analysis is recorded as incomplete.
 */
import { errorCode, errorMessage, FormatError, isSendersFault } from '../../../src/errors.ts'
import type { JsonObject } from '../../../src/json.ts'
import { actorsOf, eventsIn } from '../../api/own-event.ts'
import type { EntryView } from '../../api/results.ts'
import {
  type Finding,
  fittedToEntry,
  type Severity,
  scanFacts,
  severityOfWord,
  worstOf,
} from '../../capture/evidence/scan.ts'
import { at, known, objectsAt, textAt } from '../../capture/members.ts'
import type { Follower } from '../../kernel/followers.ts'
import type { Kernel } from '../../kernel/kernel.ts'
import { timeOf } from '../common/fields.ts'
import type { ApiAccess, Hook, Received } from './receive.ts'
import { ApiError, ask } from './sonarqube-api.ts'

const GATE_TYPE = 'com.sonarsource.quality-gate'
const TOOL = 'SonarQube'
/** SonarQube gives no more issues of one search. */
const ISSUES_MAX = 10_000
const PAGE_ISSUES = 500
/** After so long without an answer, later analyses get their turn. */
const GIVE_UP_MS = 86_400_000

/** The words of SonarQube's "standard experience". Elsewhere, "critical" is the worst. */
const SEVERITIES: Readonly<Record<string, Severity>> = {
  BLOCKER: 'critical',
  CRITICAL: 'high',
  MAJOR: 'medium',
  MINOR: 'low',
  INFO: 'info',
}

/** @param record takes events like those of a delivery */
export function findingsFollower(
  { name, source, findings }: Pick<Hook, 'name' | 'source'> & { readonly findings: ApiAccess },
  { clock, logger }: Pick<Kernel, 'clock' | 'logger'>,
  record: (received: Received) => Promise<unknown>,
): Follower {
  return {
    name: `findings-${name}`,
    startsAtEnd: true,
    kinds: ['entry'],
    filter: { type: GATE_TYPE, source },
    async onItem(item, signal) {
      if (item.kind !== 'entry') return
      const claims = JSON.stringify({ api: findings.api, entry: item.entry.id })
      const sender = { name: `webhook/${name}`, claims, sources: [source], types: ['scan.report'] }
      /** Throws the error if another attempt may help. Later analyses must not wait for one that is hopeless. */
      const giveUp = (gate: JsonObject, error: unknown): void => {
        const isOld = clock.now() - Date.parse(item.entry.recorded ?? '') > GIVE_UP_MS
        const isLasting = errorCode(error) === 'lasting' || isSendersFault(error)
        if (signal.aborted || !(isOld || isLasting)) throw error
        const facts = { hook: name, event: gate.id, error: errorMessage(error) }
        logger.error(facts, 'the findings of an analysis are not recorded')
      }
      for (const gate of gatesIn(item.entry, name)) {
        const analysis = analysisOf(gate)
        if (analysis === undefined) continue
        const data = await findingsOf(analysis, findings, signal).catch((error: unknown) => {
          giveUp(gate, error)
          return withoutFindings('unavailable')
        })
        await record({ events: [reportOf(gate, data)], sender }).catch((error: unknown) =>
          giveUp(gate, error),
        )
      }
    },
  }
}

/** Only those that the webhook itself has brought: others must not learn by this token what it may read. */
function gatesIn(view: EntryView, name: string): readonly JsonObject[] {
  const actorOf = actorsOf(view)
  return eventsIn(view).filter((_, i) => actorOf(i) === `webhook/${name}`)
}

interface Analysis {
  readonly project: string
  /** The parameter that names its branch or pull request. */
  readonly place: Readonly<Record<string, string>>
  readonly date: string | undefined
  readonly revision: string | undefined
}

/** Undefined for an analysis that has failed, because it has no findings. */
function analysisOf({ data }: JsonObject): Analysis | undefined {
  const project = textAt(data, 'project.key')
  if (project === undefined || textAt(data, 'qualityGate.status') === undefined) return undefined
  const branch = textAt(data, 'branch.name')
  const isRequest = textAt(data, 'branch.type') === 'PULL_REQUEST'
  // The Community Build knows only the main branch, and no parameter for it.
  const place =
    branch === undefined || at(data, 'branch.isMain') === true
      ? {}
      : { [isRequest ? 'pullRequest' : 'branch']: branch }
  return { project, place, date: textAt(data, 'analysedAt'), revision: textAt(data, 'revision') }
}

function reportOf(gate: JsonObject, data: JsonObject): JsonObject {
  const { id, source, subject, traceparent } = gate
  return known({
    specversion: '1.0',
    id: `${id}-findings`,
    source,
    type: 'scan.report',
    subject,
    datacontenttype: 'application/json',
    traceparent,
    commit: textAt(gate.data, 'revision'),
    ref: textAt(gate.data, 'branch.name'),
    data,
  })
}

/** It has no counts, so that nobody can read it as a clean scan. */
function withoutFindings(problem: 'superseded' | 'unavailable'): JsonObject {
  return { tools: [{ name: TOOL }], incomplete: true, problem }
}

/** The data of the report. */
async function findingsOf(analysis: Analysis, access: ApiAccess, signal: AbortSignal): Promise<JsonObject> {
  const { project, place } = analysis
  if (!(await isNewest(analysis, access, signal))) return withoutFindings('superseded')
  const search = (which: Record<string, string>) =>
    issuesOf({ componentKeys: project, ...place, types: 'BUG,VULNERABILITY', ...which }, access, signal)
  const open = await search({ resolved: 'false' })
  const accepted = await search({ resolutions: 'FALSE-POSITIVE,WONTFIX' })
  const now = await ask('qualitygates/project_status', { projectKey: project, ...place }, access, signal)
  // SonarQube lists an analysis before it indexes its issues. So this notices any that has changed the search results.
  if (!(await isNewest(analysis, access, signal))) return withoutFindings('superseded')
  const findings = [
    ...open.issues.map((issue) => findingOf(issue, false)),
    ...accepted.issues.map((issue) => findingOf(issue, true)),
  ]
  return known({
    ...fittedToEntry(scanFacts([{ name: TOOL, version: undefined }], findings)),
    qualityGate: textAt(now, 'projectStatus.status'),
    incomplete: open.isAll && accepted.isAll ? undefined : true,
  })
}

/** Whether this is the newest analysis of its branch or pull request. Throws FormatError if that cannot be told. */
async function isNewest(analysis: Analysis, access: ApiAccess, signal: AbortSignal): Promise<boolean> {
  const newest = await newestBeside(analysis, access, signal)
  const [own, other] = [analysis, newest].map(({ date }) => Date.parse(timeOf(date) ?? ''))
  if (Number.isNaN(own) || Number.isNaN(other))
    throw new FormatError('missing-field', 'SonarQube does not say when the analysis was made.')
  // Dates are whole seconds, which two analyses may share.
  return own === other && (newest.revision === undefined || newest.revision === analysis.revision)
}

async function newestBeside(
  { project, place }: Analysis,
  access: ApiAccess,
  signal: AbortSignal,
): Promise<Pick<Analysis, 'date' | 'revision'>> {
  // The list of analyses has no parameter for pull requests.
  if ('pullRequest' in place) {
    const answer = await ask('components/show', { component: project, ...place }, access, signal)
    return { date: textAt(answer, 'component.analysisDate'), revision: undefined }
  }
  const answer = await ask('project_analyses/search', { project, ...place, ps: '1' }, access, signal)
  const [newest] = objectsAt(answer, 'analyses')
  return { date: textAt(newest, 'date'), revision: textAt(newest, 'revision') }
}

function findingOf(issue: JsonObject, isSuppressed: boolean): Finding {
  const impacts = objectsAt(issue, 'impacts').map((impact) => textAt(impact, 'severity'))
  const own = textAt(issue, 'severity')
  const severity = SEVERITIES[own ?? ''] ?? worstOf(impacts.map(severityOfWord))
  // SonarQube recognises an issue in the next analysis, and leaves it its key.
  const identity = textAt(issue, 'key') ?? null
  return {
    ...{ rule: textAt(issue, 'rule') ?? 'unnamed', level: own ?? severity?.toUpperCase() ?? 'UNKNOWN' },
    ...{ severity, identity, isSuppressed },
  }
}

async function issuesOf(query: Record<string, string>, access: ApiAccess, signal: AbortSignal) {
  const issues: JsonObject[] = []
  for (let page = 1; ; page++) {
    const paging = { ps: String(PAGE_ISSUES), p: String(page) }
    const answer = await ask('issues/search', { ...query, ...paging }, access, signal)
    const found = objectsAt(answer, 'issues')
    const foreign = found.find((issue) => issue.project !== query.componentKeys)
    // A version that did not know a parameter would ignore it, and answer for all projects.
    if (foreign) throw new ApiError('lasting', 'SonarQube responded with issues of another project.')
    issues.push(...found)
    const total = Number(at(answer, 'paging.total'))
    if (Number.isNaN(total))
      throw new FormatError('missing-field', 'SonarQube does not say how many issues there are.')
    const isAll = issues.length >= total
    if (isAll || found.length === 0 || issues.length >= ISSUES_MAX) return { issues, isAll }
  }
}
