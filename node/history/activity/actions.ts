/** The verbs for events: by what they are evidence of, or else by their type. Each fits between an actor and a subject. */
import type { Evidence, EvidenceKind } from '../../capture/declaration.ts'
import { kindInWords } from '../../capture/event-facts.ts'

/** The verb for a success, that for a failure, and the one for any other outcome, which claims neither. */
type Verbs = readonly [success: string, failure?: string, other?: string]

const VERBS: Readonly<Record<EvidenceKind, Verbs>> = {
  push: ['pushed to'],
  edit: ['proposed changes in'],
  approval: ['approved', 'did not approve', 'reviewed'],
  'merged change': ['merged'],
  'successful test': ['tested', 'tested', 'reported a test of'],
  'security scan': ['scanned', 'reported a failed scan of', 'reported a scan of'],
  'list of components': ['recorded an SBOM of'],
  'provenance statement': ['recorded unverified provenance of'],
  'verified provenance statement': ['verified the provenance of'],
  'published artifact': ['published'],
  'passed gate': ['allowed the release of', 'refused the release of'],
  'gate exception': ['granted an exception for'],
  'emergency release': ['made an emergency release of'],
  'emergency approval': ['approved the emergency release of', 'did not approve the emergency release of'],
  snapshot: ['recorded what runs in'],
  deployment: ['deployed', 'failed to deploy', 'reported a deployment of'],
  alert: ['raised the alert'],
  acknowledgement: ['acknowledged'],
  incident: ['opened the incident'],
  resolution: ['resolved'],
  'report to an authority': ['notified an authority of'],
  'read of protected data': ['read', 'failed to read', 'requested'],
  'creation of protected data': ['created', 'failed to create', 'asked to create'],
  'change of protected data': ['changed', 'failed to change', 'asked to change'],
  'deletion of protected data': ['deleted', 'failed to delete', 'asked to delete'],
  'export of protected data': ['exported', 'failed to export', 'asked to export'],
  'disclosure of protected data': ['disclosed', 'failed to disclose', 'asked to disclose'],
  'read of the ledger': ['read the ledger at'],
  'change of access rights': ['changed access rights of', 'failed to change access rights of'],
  'failed login': ['failed to log in to'],
  'use of administrator rights': ['used admin rights on', 'failed to use admin rights on'],
  'change of a key or password': ['changed a credential of', 'failed to change a credential of'],
  erasure: ['erased', 'failed to erase'],
  'destruction of keys': ['destroyed the keys of'],
  'review of the log': ['reviewed'],
  'restore test': ['tested a restore of', 'tested a restore of'],
  'decision of an AI system': ['decided on'],
  'human review': ['reviewed', 'reviewed'],
  'circuit version': ['recorded the circuit'],
  'quantum job': ['ran the quantum job', 'ran the quantum job'],
  'quantum execution': ['executed', 'failed to execute'],
  'access to a quantum computer': ['accessed'],
}

/** Undefined if no verb is true of this outcome. */
export function verbOf({ kind, outcome, word }: Evidence): string | undefined {
  if (kind === 'passed gate' && word === 'warned') return 'would have refused'
  const [success, failure, other] = VERBS[kind]
  return outcome === 'success' ? success : outcome === 'failure' ? failure : other
}

/** After other last words, such as "degraded", the actor is not who did it. */
const DEED =
  /^(.+) (opened|closed|reopened|created|deleted|added|removed|edited|updated|read|viewed|exported|disclosed|published|requested|queued|started|finished|completed)$/

const OWN_VERBS: ReadonlyMap<string, string> = new Map([
  ['alert ended', 'resolved the alert'],
  ['alert rules changed', 'changed the'],
  ['exception withdrawn', 'withdrew an exception for'],
  ['gate asked', 'asked the gate for'],
  ['push', 'pushed'],
  ['reconciliation started', 'began to reconcile'],
  ['reconciliation finished', 'reconciled'],
  ['reconciliation unreported', 'found an unreported commit in'],
  ['snapshot asked', 'began a snapshot of'],
])

/** Such as "closed issue" for `com.github.issues.closed`. Undefined if the type names no deed. */
export function verbInType(type: string, subject: string): string | undefined {
  // `qat log --event TEXT` makes both from the text, which a sentence should not say twice.
  if (type === subject.toLowerCase().replaceAll(' ', '.')) return 'logged'
  const words = kindInWords(type)
  const [, thing, deed] = DEED.exec(words) ?? []
  return thing === undefined || OWN_VERBS.has(words)
    ? OWN_VERBS.get(words)
    : `${deed} ${thing.replace(/^issues$/, 'issue').replace(/(?<=^(?:pipeline|task|testsuite))run$/, '')}`
}
