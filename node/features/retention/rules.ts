/**
 * How long the content of entries is kept, as the admins have decided it in the ledger. Pure: every node comes to the
 * same rules.
 */
import { FormatError } from '../../../src/errors.ts'
import { array, count, fields, type Json, type JsonObject, text, texts } from '../../../src/json.ts'
import type { Claim } from '../../../src/ledger/event.ts'
import { matches, maySpeak } from '../../../src/ledger/pattern.ts'
import { ATTRIBUTE_BYTES_MAX } from '../../../src/limits.ts'
import { byPrecedence, type FinalDecision, kindOf } from '../../api/decisions.ts'

export const DECISIONS = 'dev.quantum-audit-trail.decision.'
export const DECISION_TYPES = {
  rules: `${DECISIONS}retention.v1`,
  hold: `${DECISIONS}hold.v1`,
  release: `${DECISIONS}release.v1`,
} as const

interface Patterns {
  /** Patterns, in which `*` stands for any text. */
  readonly sources: readonly string[]
  readonly types: readonly string[]
}

export interface Rule extends Patterns {
  /** Events that match are kept for so many days. */
  readonly days: number
}

/** Keeps events that match, also if a rule lets them go. */
export interface Hold extends Patterns {
  readonly name: string
  readonly reason: string
  /** Patterns; absent for all subjects. */
  readonly subjects?: readonly string[]
}

export interface Retention {
  /** Empty: everything is kept. */
  readonly rules: readonly Rule[]
  readonly holds: readonly Hold[]
  /** Leaf of the decision with the rules. */
  readonly decision?: number
  /** Whether the rows of epochs stay when their entries are pruned. The completeness feature carries this out. */
  readonly keepRows?: true
}

const RULES_MAX = 256
const PATTERNS_MAX = 64
const REASON_BYTES_MAX = 1_000
/** A day at least, so that readers of the log get every entry. */
const DAYS_MIN = 1
const DAYS_MAX = 36_500

/** The ledger's own events: nodes read evidence, alerts and marks again after years. */
const OWN = 'dev.quantum-audit-trail.'
/** These are events of the teams. */
const QUANTUM = `${OWN}quantum.`

/**
 * The rules and holds that follow from the decisions, oldest first. Throws FormatError if one that is in force cannot be
 * read, as after a later release: then nothing may be pruned.
 */
export function retentionOf(decisions: readonly FinalDecision[]): Retention {
  let rules: FinalDecision | undefined
  const holds = new Map<string, FinalDecision>()
  for (const decided of decisions.toSorted(byPrecedence)) {
    const { subject } = decided.event
    const kind = kindOf(decided.event)
    if (kind === 'retention') rules = decided
    else if (kind === 'hold') holds.set(String(subject), decided)
    else if (kind === 'release') {
      dataOf(decided, DECISION_TYPES.release)
      holds.delete(String(subject))
    }
  }
  const policy = rules && fields(dataOf(rules, DECISION_TYPES.rules), 'The decision', ['rules'], ['keepRows'])
  return {
    rules: policy ? rulesFromJson(policy.rules) : [],
    ...(policy?.keepRows === true && { keepRows: true }),
    holds: [...holds].map(([name, hold]) => holdFromJson(name, dataOf(hold, DECISION_TYPES.hold))),
    ...(rules && { decision: rules.index }),
  }
}

/** Throws FormatError if the decision is of another type, as of a later release. */
function dataOf({ index, event }: FinalDecision, type: string): Json | undefined {
  if (event.type === type) return event.data
  const message = `This version of qat does not know ${event.type}, the type of the decision in entry ${index}. Update the node.`
  throw new FormatError('bad-field', message, { index })
}

/** Throws FormatError. */
export function rulesFromJson(value: Json | undefined): Rule[] {
  return array(value, 'The rules', 0, RULES_MAX).map((item) => {
    const { days, ...patterns } = fields(item, 'A rule', ['sources', 'types', 'days'])
    const kept = count(days, '"days"')
    if (kept < DAYS_MIN || kept > DAYS_MAX)
      throw new FormatError('bad-field', `"days" is a number from ${DAYS_MIN} to ${DAYS_MAX}.`)
    return { ...patternsFrom(patterns), days: kept }
  })
}

function holdFromJson(name: string, value: Json | undefined): Hold {
  const { reason, subjects, ...patterns } = fields(
    value,
    'The hold',
    ['sources', 'types', 'reason'],
    ['subjects'],
  )
  return {
    name,
    reason: text(reason, '"reason"', REASON_BYTES_MAX),
    ...patternsFrom(patterns),
    ...(subjects !== undefined && {
      subjects: texts(subjects, '"subjects"', 1, PATTERNS_MAX, ATTRIBUTE_BYTES_MAX),
    }),
  }
}

function isHeldBy(hold: Hold, claim: Claim): boolean {
  return maySpeak(hold, claim) && (hold.subjects?.some((pattern) => matches(pattern, claim.subject)) ?? true)
}

function patternsFrom({ sources, types }: JsonObject): Patterns {
  return {
    sources: texts(sources, '"sources"', 1, PATTERNS_MAX, ATTRIBUTE_BYTES_MAX),
    types: texts(types, '"types"', 1, PATTERNS_MAX, ATTRIBUTE_BYTES_MAX),
  }
}

/**
 * For how many days an entry with these events is kept: as long as the event that is kept longest. Infinite if a hold or
 * no rule covers one of them. If several rules cover an event, the longest time counts.
 */
export function daysToKeep({ rules, holds }: Retention, claims: readonly Claim[]): number {
  const days = claims.map((claim) => {
    const isOwn = claim.type.startsWith(OWN) && !claim.type.startsWith(QUANTUM)
    if (isOwn || holds.some((hold) => isHeldBy(hold, claim))) return Number.POSITIVE_INFINITY
    const covering = rules.filter((rule) => maySpeak(rule, claim))
    return covering.length === 0 ? Number.POSITIVE_INFINITY : Math.max(...covering.map((rule) => rule.days))
  })
  return Math.max(...days)
}
