/** What reports and gates need of an event: what happened, who did it, who vouches for it, and what it belongs to. */
import { isObject, type Json, type JsonObject } from '../../src/json.ts'
import { gatewayName } from '../api/own-event.ts'
import { reporterOf } from '../api/reporter.ts'
import { capturedFacts } from '../capture/captured-facts.ts'
import { type Declaration, type DeclaredEvent, type Evidence, endingOf } from '../capture/declaration.ts'
import { commitOf, scalarAt, withCustom } from '../capture/event-facts.ts'
import { isUnreadable } from '../capture/evidence/declarations.ts'
import { readScan, type Scan } from '../capture/evidence/read-scan.ts'
import { GATE_TYPES } from '../capture/gate-types.ts'
import { textAt, textsAt } from '../capture/members.ts'
import type { ReleaseFacts } from '../capture/release-facts.ts'
import { type Actors, actorsOf } from './actors.ts'
import { artifactsOf, builtFromIn } from './artifacts.ts'
import { SHORT_DIGITS } from './commits.ts'
import { ATTESTED } from './declarations/attestations.ts'
import { readEvidence } from './declarations/read-evidence.ts'
import { PLAIN_WORDS } from './declarations/words.ts'

export interface RecordedEvent extends Actors {
  /** The place of its entry in the ledger. */
  readonly index: number
  /** The place of the seal of its block. Unknown if the entry was read without the block. */
  readonly seal?: number | undefined
  /** When its block was sealed, in ms since 1970. */
  readonly recordedMs: number
  /** That of its producer. Statements of attestations have none. */
  readonly id?: string
  readonly type: string
  /** The kind of statement that an attestation of somebody else holds, as a URI. */
  readonly predicateType?: string
  readonly source: string
  readonly subject: string
  /** Who told the ledger: the submitter, or the holder of a token or the webhook for whom a node signed. */
  readonly reporter: string
  /** The reporter is a platform whose webhook names who acted. A node has verified it, and made the event. */
  readonly isByPlatform?: true
  /** What it is declared to be evidence of. Undefined if nothing declares it. */
  readonly evidence?: readonly Evidence[]
  /** The sender's word for how it ended, in lower case. Users' own groups of events select by it. */
  readonly outcome?: string
  /** Why it was done, as an audit record says. */
  readonly purpose?: string
  /** All digits, or the first 12 if the sender gives no more. */
  readonly commit?: string
  /** Of a question to a gate: the user has named the commit. Otherwise it is that of whichever pipeline asks. */
  readonly isCommitNamed?: true
  /** The head of the pull request, if the pipeline has run on a trial merge of it. */
  readonly headCommit?: string
  /**
   * What it is the newest state of: the name of a pipeline, task, report or gate, or the id of a review. Later events of the same
   * series replace earlier ones.
   */
  readonly series?: string
  /** Of a gate: the SHA-256 digest of the rules that it has followed. */
  readonly rules?: string
  /** The file that it describes. */
  readonly report?: ReportFile
  /** The digests of the artifacts that it is about, as `algorithm:hex`. */
  readonly artifacts?: readonly string[]
  /** Artifacts that it names without a digest, and the digests of the files that it has made. */
  readonly mentions?: readonly string[]
  /** Its subject is a pull or merge request, and its commit is the head. */
  readonly isOfRequest?: true
  /** The commits that merging that request creates. */
  readonly mergeCommits?: readonly string[]
  /** The name in a subject such as `web@1.2`, unless that is a whole repository and its commit. */
  readonly service?: string
  /** The id of the alert that it is about. */
  readonly alert?: string
  /** What a scanner has found, if it is the report of one. */
  readonly scan?: Scan
  /** What it says about the chain of a release. */
  readonly facts?: ReleaseFacts
  /** Only of the types that the reader of the ledger has asked for. */
  readonly data?: JsonObject
}

export interface ReportFile {
  readonly name: string
  /** With its directory. Earlier releases recorded only the name. */
  readonly path?: string
  /** The workflow and job that recorded it: parallel jobs have reports of the same name. */
  readonly job?: string
  /** The run and its attempt, if the CI system numbers them. */
  readonly attempt?: string
  readonly isUnreadable?: true
  /** The file was not read, because this one of the same call could not be opened. */
  readonly unopened?: string
}

/** The usual fields, for plain events and for users' own groups. What a declaration says goes first. */
const OUTCOMES = [
  'review.state',
  // Of merge requests: their state only says that they are open.
  'object_attributes.action',
  'subject.content.outcome',
  'outcome',
  'workflow_run.conclusion',
  'check_run.conclusion',
  'deployment_status.state',
  'object_attributes.status',
  'status',
  'state',
]

const SERIES = [
  'review.id',
  'file.path',
  'file.name',
  'subject.content.pipelineName',
  'subject.content.taskName',
  'subject.content.testSuite.name',
  // Of a gate, whose newest answer counts.
  'policy.name',
]

const OF_GATES = new Set([
  'policy',
  'needs',
  'commit',
  'artifact',
  'digests',
  'manifests',
  'environment',
  'emergency',
])

/** A node signs its own events, too. */
const GATEWAY = new RegExp(`^${gatewayName('')}`)

interface Place {
  readonly index: number
  readonly seal?: number | undefined
  readonly recordedMs: number
  readonly submitter: string
}

/**
 * @param event a CloudEvent, or an in-toto statement with the source, type and subject by which the ledger finds it
 * @param senders the declarations of connectors and collectors
 */
export function recordedEvent(
  event: Readonly<Record<string, unknown>>,
  place: Place,
  senders: readonly Declaration[] = [],
): RecordedEvent {
  const { index, seal, recordedMs, submitter } = place
  const given = withLowerCase(withCustom(event.data) as Json | undefined)
  const [type, source, subject] = [event.type, event.source, event.subject].map(String) as [
    string,
    string,
    string,
  ]
  const data = GATE_TYPES.includes(type) ? ofGate(given) : given
  const declared = { type, source, subject, data }
  const reading = readEvidence(declared, senders)
  const report = reportOf(event, data)
  const word = reading?.evidence[0]?.word
  const outcome = wordInType(type) ?? (report && word) ?? textAt(given, ...OUTCOMES) ?? word
  const commit = usableCommit(reading?.commit) ?? commitOf({ ...event, data: given })
  // The attribute describes the pipeline, and the data may name another commit.
  const headCommit = commit === event.commit ? commitOf({ data: { commit: event.headcommit } }) : undefined
  const predicateType = type === ATTESTED ? scalarAt(data, 'claims.predicateType') : undefined
  const scan = readScan(data)
  const series = textAt(data, ...SERIES)
  const rules = type.startsWith('gate.') ? scalarAt(data, 'policy.sha256') : undefined
  const { name, kind } = reporterOf(submitter, event as JsonObject)
  const reporter = name === submitter ? name.replace(GATEWAY, 'node ') : name
  const isByPlatform = kind === 'connector'
  const artifacts = artifactsOf(declared, reading)
  const mergeCommits = usableCommits(reading?.mergeCommits)
  const service = isByPlatform || reading?.isOfRequest ? undefined : serviceOf(subject, event, commit)
  const purpose = textAt(data, 'purpose')
  const alert = scalarAt(data, 'alert')
  // A platform's connector declares which of its times is that of the act. A gate's decision holds from its recording on.
  const hasTime = !isByPlatform && reading?.evidence.length && !type.startsWith('gate.')
  const statedMs = hasTime ? Date.parse(scalarAt(event, 'time') ?? '') : Number.NaN
  const facts = factsOf(declared, {
    ...(!Number.isNaN(statedMs) && { statedMs }),
    ...capturedFacts(event as JsonObject, data),
    ...reading?.facts,
  })
  return {
    ...{ index, seal, recordedMs, type, source, subject },
    ...(typeof event.id === 'string' && { id: event.id }),
    // A type such as "approval" is for those who may log it.
    ...(predicateType?.includes('://') && { predicateType }),
    reporter,
    ...(isByPlatform && { isByPlatform }),
    ...actorsOf(event as JsonObject, given, reading),
    ...(reading && { evidence: reading.evidence }),
    ...(outcome !== undefined && { outcome: outcome.toLowerCase() }),
    ...(commit !== undefined && { commit }),
    ...(type === 'gate.asked' && scalarAt(data, 'commit') !== undefined && { isCommitNamed: true }),
    ...(headCommit !== undefined && { headCommit }),
    ...(series !== undefined && { series }),
    ...(rules !== undefined && { rules }),
    ...(report && { report }),
    ...(artifacts.digests.length > 0 && { artifacts: artifacts.digests }),
    ...(scan && { scan }),
    ...(artifacts.mentions.length > 0 && { mentions: artifacts.mentions }),
    ...(reading?.isOfRequest && { isOfRequest: true }),
    ...(mergeCommits.length > 0 && { mergeCommits }),
    ...(service !== undefined && { service }),
    ...(purpose !== undefined && { purpose }),
    ...(alert !== undefined && { alert }),
    ...(Object.keys(facts).length > 0 && { facts }),
  }
}

/** A gate's token must supply no reports, provenance or other links of a chain, so only what a decision is about is read. */
function ofGate(data: Json | undefined): Json | undefined {
  return isObject(data)
    ? Object.fromEntries(Object.entries(data).filter(([name]) => OF_GATES.has(name)))
    : data
}

/** Spreadsheets have columns such as `By` and `Status`. */
function withLowerCase(data: Json | undefined): Json | undefined {
  const names = isObject(data) ? Object.keys(data).filter((name) => /^[A-Z]/.test(name)) : []
  if (names.length === 0) return data
  const fields = data as JsonObject
  return { ...Object.fromEntries(names.map((name) => [name.toLowerCase(), fields[name]!])), ...fields }
}

/** What is declared, and what the usual fields say. */
function factsOf({ type, data }: DeclaredEvent, declared: ReleaseFacts): ReleaseFacts {
  const builtFrom = usableCommits(builtFromIn(data))
  const name = textAt(data, 'subject.content.environment.id', 'environment')
  const manifests = type.startsWith('gate.') ? textsAt(data, 'manifests') : []
  return {
    ...(builtFrom.length > 0 && { builtFrom }),
    ...(name !== undefined && { environment: { name } }),
    ...(manifests.length > 0 && { manifests }),
    ...declared,
    ...(declared.commits && { commits: usableCommits(declared.commits) }),
  }
}

/** Registries and package URLs put a path before the name. */
function serviceOf(
  subject: string,
  { repository = 'commit' }: Readonly<Record<string, unknown>>,
  commit: string | undefined,
): string | undefined {
  const [, name, version] = /^(.*[^/])@([^@/]+)$/.exec(subject) ?? []
  if (name === undefined || name === repository || (version === commit && name.includes('/')))
    return undefined
  return name.slice(name.lastIndexOf('/') + 1).toLowerCase()
}

/** A type such as `smoke.failed` says that it did not succeed, whatever the data says. `ticket.created` says nothing. */
function wordInType(type: string): string | undefined {
  const { outcome, word } = endingOf(type.slice(type.lastIndexOf('.') + 1), PLAIN_WORDS)
  return outcome === 'success' || outcome === 'unknown' || word === 'created' ? undefined : word
}

const usableCommits = (texts: readonly (string | undefined)[] = []) =>
  texts.flatMap((text) => usableCommit(text) ?? [])

function usableCommit(text: string | undefined): string | undefined {
  if (text === undefined || !/^(?!0+$)[0-9a-f]+$/.test(text) || text.length < SHORT_DIGITS) return undefined
  return text.length === 40 || text.length === 64 ? text : text.slice(0, SHORT_DIGITS)
}

function reportOf(event: Readonly<Record<string, unknown>>, data: Json | undefined): ReportFile | undefined {
  const [name, path] = [scalarAt(data, 'file.name'), scalarAt(data, 'file.path')]
  if (name === undefined) return undefined
  const [workflow, task, run, attempt] = ['workflow', 'job', 'run', 'attempt'].map((attribute) =>
    scalarAt(event, attribute),
  )
  // Tekton begins the name of a task with that of the pipeline run, which a rerun does not have.
  const isOfTekton = String(event.source).startsWith('/tekton/') && task?.startsWith(`${run}-`)
  const job = isOfTekton ? task!.slice(run!.length + 1) : task
  const unopened = scalarAt(data, 'unopened')
  return {
    name,
    ...(path !== undefined && { path }),
    ...((workflow ?? job) !== undefined && { job: JSON.stringify([workflow, job]) }),
    ...(attempt !== undefined && { attempt: JSON.stringify([run, attempt]) }),
    ...(isUnreadable(data) && { isUnreadable: true }),
    ...(unopened !== undefined && { unopened }),
  }
}
