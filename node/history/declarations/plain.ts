/**
 * Plain events, which users log themselves: `deploy`, `com.example.deploy.failed`, `test.unit.passed`. After an optional reversed
 * domain name, the type begins with one of the names below. Its last word or the data gives the outcome.
 */
import { isObject, type Json } from '../../../src/json.ts'
import { isSealed } from '../../../src/ledger/sealed.ts'
import {
  type Declaration,
  type DeclaredEvent,
  type Ending,
  type Evidence,
  type EvidenceKind,
  endingOf,
  happened,
  type Outcome,
  SUCCESS,
} from '../../capture/declaration.ts'
import { summaryEvidence } from '../../capture/evidence/declarations.ts'
import { at, objectsAt, textAt } from '../../capture/members.ts'
import { actionOf } from '../../capture/record-actions.ts'
import { RECORD_KINDS, recordTypeOf } from './record-types.ts'
import { PLAIN_WORDS, plainName } from './words.ts'

/** These types say all by themselves. */
const FACTS: ReadonlyMap<string, EvidenceKind> = new Map([
  ['incident.detected', 'incident'],
  ['incident.opened', 'incident'],
  ['incident.resolved', 'resolution'],
  ['incident.closed', 'resolution'],
  ['incident.reported', 'report to an authority'],
  ['breach.reported', 'report to an authority'],
  ['login.failed', 'failed login'],
  ['login.denied', 'failed login'],
])

/** Further words may follow these. The first name that fits counts. */
const NAMES: readonly (readonly [EvidenceKind, ...string[]])[] = [
  ['deployment', 'deploy', 'deployment', 'deployed'],
  ['approval', 'approval'],
  ['successful test', 'test', 'tests'],
  ['security scan', 'scan'],
  ['list of components', 'sbom'],
  ['erasure', 'data.erased'],
  ['change of access rights', 'access'],
  ['use of administrator rights', 'admin'],
  ['change of a key or password', 'key', 'credential', 'secret'],
  ['review of the log', 'log.reviewed', 'log.review', 'audit.reviewed'],
  ['restore test', 'restore.tested', 'backup.restored'],
  ['decision of an AI system', 'ai.decision'],
  ['human review', 'ai.reviewed', 'ai.overridden'],
]

/** For these kinds the further words say what was done, as in `key.revoked`. Only a few mean that it was not. */
const ACTIONS: readonly EvidenceKind[] = [
  'change of access rights',
  'use of administrator rights',
  'change of a key or password',
  'decision of an AI system',
]
const ACTION_WORDS = { failure: ['failed', 'failure', 'error', 'denied'], skipped: ['requested'] }

/** These end a type without saying how it went. */
const ENDED = ['report', 'done', 'finished', 'completed', 'ended', 'result', 'generated']

const DOMAIN = /^(?:[a-z]{2}|com|org|net|dev|app|edu|gov|cloud)\.[\w-]+\./
const VERSION = /(?:\.v?\d+)+$/
/** The names of fields, in lower case and without separators. */
const OUTCOME_FIELD =
  /^(?:approval|review|test|scan|deploy|deployment)?(?:outcome|result|conclusion|status|state)$/
const DECISION_FIELD = /^(?:approval|review)?(?:decision|verdict)$/
const FLAG_FIELD = /^(?:is)?(?:success|successful|ok|passed|approved)$/
const FAILURE_FIELD = /^(?:failed|failures|error|rejected)$/
/** The buttons of approval workflows. */
const REFUSALS = ['reject', 'deny', 'decline', 'refuse']
/** As in `--event "Tests not passed"`. */
const NEGATIONS = ['not', 'no', 'never', 'partially', 'partly']
const UNKNOWN: Ending = { outcome: 'unknown' }
const WORST_FIRST: readonly Outcome[] = ['failure', 'cancelled', 'unknown', 'skipped', 'success']

/** With what the types of this kind begin, after any domain name. None of them begins with another one. */
export function plainNamesOf(kind: EvidenceKind): string[] {
  const names = [
    ...[...FACTS].flatMap(([type, each]) => (each === kind ? [type] : [])),
    ...NAMES.flatMap(([each, ...more]) => (each === kind ? more : [])),
  ]
  return names.filter((name) => !names.some((other) => other !== name && name.startsWith(other)))
}

export const plainEvents: Declaration = (event) => {
  const type = event.type.toLowerCase().replace(VERSION, '')
  const evidence = read(type, event) ?? read(type.replace(DOMAIN, ''), event) ?? readRecord(type, event)
  return evidence && { evidence }
}

function readRecord(type: string, { subject, data }: DeclaredEvent): Evidence[] | undefined {
  const found = recordTypeOf(type)
  if (!found || !(found.isOfData || actionOf(textAt(data, 'action')) === found.action)) return undefined
  const ending = recordEnding(data, found.words)
  const seriesId = JSON.stringify([subject, qualifiersIn(found.words), textAt(data, 'environment')])
  return RECORD_KINDS[found.action].map((kind) => ({ kind, ...ending, seriesId }))
}

/** @param words those of the type after the action */
export function recordEnding(data: Json | undefined, words: readonly string[] = []): Ending {
  const endings = (fields: Json | undefined) => runEndings('read of protected data', words, fields)
  // A node encrypts the whole original of an event that does not fit its rule, and so its outcome.
  const outcome = at(data, 'outcome') ?? [data, at(data, 'original')].find(isSealed)
  // Another field, such as `status: "pending"`, may describe the object. It must not keep an access out of a report.
  if (outcome !== undefined) return worstOf(endings({ outcome })) ?? (isObject(outcome) ? UNKNOWN : SUCCESS)
  const said = worstOf(endings(data))
  if (said?.outcome === 'skipped' && !words.includes(said.word!)) return UNKNOWN
  return said ?? (qualifiersIn(words).length === 0 ? SUCCESS : UNKNOWN)
}

/** Of an event whose type says that it approves. Its data may say otherwise. */
export function approvalEnding(data: Json | undefined): Ending {
  return worstOf(runEndings('approval', [], data)) ?? SUCCESS
}

/** Words such as `unit` in `test.unit.passed` tell series apart. */
const qualifiersIn = (words: readonly string[]) =>
  words.filter((word) => !ENDED.includes(word) && !isOutcomeWord(word))

function read(type: string, { subject, data }: DeclaredEvent): Evidence[] | undefined {
  const fact = FACTS.get(type)
  if (fact) return happened(fact)
  for (const [kind, ...names] of NAMES) {
    const name = names.find((each) => type === each || type.startsWith(`${each}.`))
    if (name === undefined) continue
    const words = type.slice(name.length).split('.').slice(1)
    const said = ACTIONS.includes(kind) ? actionEndings(words, data) : runEndings(kind, words, data)
    const qualifiers = qualifiersIn(words)
    const tools = objectsAt(data, 'tools').map((tool) => textAt(tool, 'name'))
    const seriesId = JSON.stringify([
      subject,
      qualifiers,
      textAt(data, 'environment'),
      [...new Set(tools)].sort(),
      textAt(data, 'category'),
    ])
    const summary = summaryEvidence(kind, data)
    if (summary) return summary.map((each) => ({ ...each, ...worstOf([each, ...said]), seriesId }))
    // A test has to state its result. So has a type with words that may mean anything, such as `approval.retracted`.
    const isEvident = kind !== 'successful test' && (ACTIONS.includes(kind) || qualifiers.length === 0)
    const ending = worstOf(said) ?? (isEvident ? SUCCESS : UNKNOWN)
    return [{ kind, ...ending, seriesId }]
  }
  return undefined
}

const isOutcomeWord = (word: string): boolean => endingOf(word, PLAIN_WORDS).outcome !== 'unknown'

function runEndings(kind: EvidenceKind, words: readonly string[], data: Json | undefined): Ending[] {
  const inType = words.filter(isOutcomeWord).map((word) => endingOf(word, PLAIN_WORDS))
  const decided = kind === 'approval' ? decisionsIn(data) : []
  const inData = [...wordsIn(data), ...decided].filter((word) => !ENDED.includes(word))
  const said = [...inType, ...inData.map((word) => endingOf(word, PLAIN_WORDS))]
  const isNegated = words.some((word, i) => NEGATIONS.includes(word) && isOutcomeWord(words[i + 1] ?? ''))
  const isFailed = valuesOf(data, FAILURE_FIELD).some(isSet) || valuesOf(data, OUTCOME_FIELD).includes(false)
  if (isFailed) return [...said, { outcome: 'failure', word: 'failure' }]
  if (isNegated) return [...said, UNKNOWN]
  if (kind === 'approval' && said.length === 0) said.push(...refusalsIn(data))
  const isSentence = said.length === 0 && words.join() === 'event' && at(data, 'file') === undefined
  return isSentence ? progressIn(textAt(data, 'text')) : said
}

/** Ticket systems nest an outcome, as in `status: { name: "Approved" }`, and tables abbreviate a no. */
function decisionsIn(data: Json | undefined): string[] {
  const nested = [...valuesOf(data, OUTCOME_FIELD), ...valuesOf(data, DECISION_FIELD)]
    .filter(isObject)
    .map(
      (value) => textAt(value, 'name', 'value', 'state', 'status', 'outcome', 'result')?.toLowerCase() ?? '',
    )
  const isDenied = wordsOf(data, FLAG_FIELD).some((word) => ['0', 'n', 'f'].includes(word))
  return [...wordsOf(data, DECISION_FIELD), ...nested, ...(isDenied ? ['failure'] : [])]
}

/** Each system has its own name for the field with the answer. So one that states no outcome must not refuse in any field. */
function refusalsIn(data: Json | undefined): Ending[] {
  const valuesIn = (value: Json | undefined) => (isObject(value) ? Object.values(value) : [])
  return valuesIn(data)
    .flatMap((value) => [value, ...valuesIn(value)])
    .flatMap((value) => (typeof value === 'string' ? value.trim().toLowerCase() : []))
    .map(
      (word): Ending =>
        REFUSALS.includes(word) ? { outcome: 'failure', word } : endingOf(word, PLAIN_WORDS),
    )
    .filter(({ outcome }) => outcome === 'failure' || outcome === 'cancelled')
}

/** Shell scripts write numbers and truth values as text. */
function isSet(value: Json | undefined): boolean {
  if (Array.isArray(value)) return value.length > 0
  // `String` throws for an object with a member named `toString`.
  if (isObject(value)) return true
  return (
    value !== undefined && !['', '0', 'false', 'null', 'none', 'no'].includes(String(value).toLowerCase())
  )
}

/** `--phase` with a long `--event` gives a type such as `deploy.event`. Its sentence may only say that something has begun. */
function progressIn(sentence = ''): Ending[] {
  const endings = (sentence.match(/\p{L}+/gu) ?? []).map((word) => endingOf(word, PLAIN_WORDS))
  const worst = worstOf(endings.filter(({ outcome }) => outcome !== 'unknown'))
  return worst?.outcome === 'skipped' && endings.at(-1)!.outcome === 'skipped' ? [worst] : []
}

function actionEndings(words: readonly string[], data: Json | undefined): Ending[] {
  return [...words, ...wordsIn(data)]
    .map((word) => endingOf(word, ACTION_WORDS))
    .filter(({ outcome }) => outcome !== 'unknown')
}

/** Whether a field of this name says how an event ended, so that an empty one differs from none. */
export function isOutcomeField(name: string): boolean {
  return [OUTCOME_FIELD, DECISION_FIELD, FLAG_FIELD].some((field) => field.test(plainName(name)))
}

function valuesOf(data: Json | undefined, field: RegExp): Json[] {
  return Object.entries(isObject(data) ? data : {}).flatMap(([name, value]) =>
    field.test(plainName(name)) ? [value] : [],
  )
}

/** An empty field gives an empty word, which is no known outcome. */
function wordsOf(data: Json | undefined, field: RegExp): string[] {
  return valuesOf(data, field).flatMap((value) =>
    value !== null && typeof value === 'object'
      ? []
      : String(value ?? '')
          .trim()
          .toLowerCase(),
  )
}

/** All that the data says about the outcome, also as `success: false` or as an exit code. */
function wordsIn(data: Json | undefined): string[] {
  const flags = wordsOf(data, FLAG_FIELD).flatMap((word) => {
    if (['true', 'yes'].includes(word)) return 'success'
    if (['false', 'no'].includes(word)) return 'failure'
    // Such a field may also hold a count, a time or a name.
    return word === '' || endingOf(word, PLAIN_WORDS).outcome !== 'unknown' ? word : []
  })
  const exits = wordsOf(data, /^exitcode$/).map((code) => code && (code === '0' ? 'success' : 'failure'))
  return [...wordsOf(data, OUTCOME_FIELD), ...flags, ...exits]
}

/** If type, data and summary disagree, the worst counts. */
function worstOf(endings: readonly Ending[]): Ending | undefined {
  const [worst] = endings.toSorted((a, b) => WORST_FIRST.indexOf(a.outcome) - WORST_FIRST.indexOf(b.outcome))
  return worst && { outcome: worst.outcome, word: worst.word || undefined }
}
