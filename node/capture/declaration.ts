/**
 * The vocabulary of evidence. Each connector and report reader declares what its events are evidence of, and gates and reports
 * count nothing else. A declaration reads an event as the ledger holds it, so it also applies to events of earlier releases.
 */
import type { Json } from '../../src/json.ts'
import type { ReleaseFacts } from './release-facts.ts'

/** The kinds of evidence, with their plurals. Gate rules and control maps refer to them by these names. */
export const KINDS = {
  push: 'pushes',
  edit: 'edits',
  approval: 'approvals',
  'merged change': 'merged changes',
  'successful test': 'successful tests',
  'security scan': 'security scans',
  'list of components': 'lists of components',
  'provenance statement': 'provenance statements',
  'verified provenance statement': 'verified provenance statements',
  'published artifact': 'published artifacts',
  'passed gate': 'passed gates',
  'gate exception': 'gate exceptions',
  'emergency release': 'emergency releases',
  'emergency approval': 'emergency approvals',
  snapshot: 'snapshots',
  deployment: 'deployments',
  alert: 'alerts',
  acknowledgement: 'acknowledgements',
  incident: 'incidents',
  resolution: 'resolutions',
  'report to an authority': 'reports to an authority',
  'read of protected data': 'reads of protected data',
  'creation of protected data': 'creations of protected data',
  'change of protected data': 'changes of protected data',
  'deletion of protected data': 'deletions of protected data',
  'export of protected data': 'exports of protected data',
  'disclosure of protected data': 'disclosures of protected data',
  'read of the ledger': 'reads of the ledger',
  'change of access rights': 'changes of access rights',
  'failed login': 'failed logins',
  'use of administrator rights': 'uses of administrator rights',
  'change of a key or password': 'changes of keys and passwords',
  erasure: 'erasures',
  'destruction of keys': 'destructions of keys',
  'review of the log': 'reviews of the log',
  'restore test': 'restore tests',
  'decision of an AI system': 'decisions of AI systems',
  'human review': 'human reviews',
  'circuit version': 'circuit versions',
  'quantum job': 'quantum jobs',
  'quantum execution': 'quantum executions',
  'access to a quantum computer': 'accesses to quantum computers',
} as const

export type EvidenceKind = keyof typeof KINDS

/** Only `success` meets a need. `skipped` counts neither for nor against it, and the other three count against it. */
export type Outcome = 'success' | 'failure' | 'skipped' | 'cancelled' | 'unknown'

/** The words that a sender uses for each outcome, in lower case. */
export type OutcomeWords = Readonly<Partial<Record<Outcome, readonly string[]>>>

export interface Ending {
  readonly outcome: Outcome
  /** The sender's own word for it, in lower case. */
  readonly word?: string | undefined
}

export interface Evidence extends Ending {
  readonly kind: EvidenceKind
  /** Who did it, if that is not the actor of the whole event. */
  readonly actor?: string | undefined
  /**
   * What it is the newest state of, such as a pipeline or an environment. It replaces earlier evidence of the same source and
   * series. The default is the event's subject.
   */
  readonly series?: string | undefined
  /** Identifies the series instead of its name, if two can have the same name. */
  readonly seriesId?: string | undefined
  /** The same for all events about one occurrence, such as the request and the result of a deployment. Reports count it once. */
  readonly occurrence?: string | undefined
  /**
   * The sender repeats this state in messages about other things. It counts only if it differs from the previous one of the
   * subject: an edit by its commit, anything else by the word of its actor.
   */
  readonly mayRepeat?: true | undefined
  /** It reports an open finding without saying how many there are. */
  readonly isOpenFinding?: true | undefined
  /** It can stop a release, and never meets a need, such as a report that was recorded with a type of another kind. */
  readonly isOnlyAgainst?: true | undefined
}

/** What one event says. */
export interface Reading {
  /** Empty if the event is evidence of nothing. */
  readonly evidence: readonly Evidence[]
  readonly actor?: string | undefined
  /** The commit that it is about, with at least 12 digits. For a pull request, its head. */
  readonly commit?: string | undefined
  /** The commits that merging the pull request creates. */
  readonly mergeCommits?: readonly (string | undefined)[]
  /** Its subject is a pull or merge request, to which its commits belong. */
  readonly isOfRequest?: boolean
  /** The artifacts that it is about, as `algorithm:hex`. */
  readonly artifacts?: readonly string[]
  readonly facts?: ReleaseFacts | undefined
}

export interface DeclaredEvent {
  readonly type: string
  readonly source: string
  readonly subject: string
  /** With the members of a CDEvent's `customData` at the top. */
  readonly data: Json | undefined
}

/**
 * Returns undefined for the events of other senders. The right to log is granted by type, so the type must decide which kinds an
 * event can be evidence of: its data may only say less, or count against a release.
 */
export type Declaration = (event: DeclaredEvent) => Reading | undefined

/** The predicate types of SLSA provenance. */
export const PROVENANCE = /^https:\/\/slsa\.dev\/provenance\//

export const NOTHING: Reading = { evidence: [] }
export const SUCCESS: Ending = { outcome: 'success' }

/** A word that is missing or not listed gives `unknown`. */
export function endingOf(given: string | undefined, words: OutcomeWords): Ending {
  const word = given?.toLowerCase()
  const [outcome] = Object.entries(words).find(([, list]) => word !== undefined && list.includes(word)) ?? []
  return { outcome: (outcome as Outcome | undefined) ?? 'unknown', word }
}

/** Evidence that is not about a result: the event says that the thing has happened. */
export function happened(...kinds: readonly EvidenceKind[]): Evidence[] {
  return kinds.map((kind) => ({ kind, ...SUCCESS }))
}

/** `change.merged` for `dev.cdevents.change.merged.0.3.0`; undefined for a type that is not one of CDEvents. */
export function cdeventKind(type: string): string | undefined {
  return /^dev\.cdevents\.([a-z]+\.[a-z]+)\./.exec(type)?.[1]
}

/** The rest of a type after a sender's prefix; undefined if it has another one. */
export function after(prefix: string, type: string): string | undefined {
  return type.startsWith(prefix) ? type.slice(prefix.length) : undefined
}

/** For a sender whose events are evidence of nothing, whatever their types sound like. */
export function noEvidence(prefix: string): Declaration {
  return ({ type }) => (type.startsWith(prefix) ? NOTHING : undefined)
}
