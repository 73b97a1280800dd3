/** The rules for alerts: what is watched, and from which value on it is an alert. */
import { FormatError } from '../../../src/errors.ts'
import { fields, type Json, type JsonObject, object, oneOf } from '../../../src/json.ts'
import { type RequiredSource, requiredSourcesFromJson } from '../../history/model/silences.ts'

export const SEVERITIES = ['info', 'warning', 'critical'] as const
export type Severity = (typeof SEVERITIES)[number]

/** The part of a rule that people may change. */
export interface Rule {
  /** An alert begins when the value reaches this. */
  readonly threshold: number
  readonly severity: Severity
  readonly on: boolean
}

interface BuiltIn extends Omit<Rule, 'on'> {
  readonly unit: string
  readonly watches: string
  /**
   * Who judges it, so that only one node does: the leader, or the node that alone can measure it. What the leader reads
   * from the ledger can be replayed. Nodes that see no leader judge `final-lag` themselves.
   */
  readonly judge: 'leader' | 'ledger' | 'node'
  /** The value falls to the threshold, instead of rising to it. */
  readonly falls?: true
}

const builtIn = <T extends string>(rules: Readonly<Record<T, BuiltIn>>) => rules

export const BUILT_IN = builtIn({
  'node-down': {
    watches: 'how long a node has been offline',
    threshold: 30,
    unit: 's',
    severity: 'critical',
    judge: 'leader',
  },
  'final-lag': {
    watches: 'how long there has been no leader, or ordered entries have waited to become final',
    threshold: 30,
    unit: 's',
    severity: 'critical',
    judge: 'leader',
  },
  'clock-off': {
    watches: "how far a node's clock is from the median of the validators",
    threshold: 5,
    unit: 's',
    severity: 'warning',
    judge: 'leader',
  },
  'block-late': {
    watches: "how far behind the validators' clocks the time of a leader's block was, if they refused it",
    threshold: 10,
    unit: 's',
    severity: 'critical',
    judge: 'leader',
  },
  evidence: {
    watches: 'equivocation proofs: a validator signed two contradicting statements',
    threshold: 1,
    unit: 'pieces',
    severity: 'critical',
    judge: 'ledger',
  },
  'cloud-log': {
    watches: 'findings in a cloud audit log: files that were changed, removed or added',
    threshold: 1,
    unit: 'findings',
    severity: 'critical',
    judge: 'ledger',
  },
  'log-rewritten': {
    watches: 'files of a collected log that no longer begin with the lines that a node had read',
    threshold: 1,
    unit: 'files',
    severity: 'critical',
    judge: 'ledger',
  },
  'disk-full': {
    watches: "disk usage of the volume that holds a node's store",
    threshold: 90,
    unit: '%',
    severity: 'warning',
    judge: 'node',
  },
  'store-corrupt': {
    watches: "corrupt or missing blocks in a node's store, and what the node has repaired within a minute",
    threshold: 1,
    unit: 'findings',
    severity: 'warning',
    judge: 'node',
  },
  'archive-failing': {
    watches:
      "a node's archive: a minute of failures, lost or restored segments, and deletions that it refuses",
    threshold: 1,
    unit: 'findings',
    severity: 'warning',
    judge: 'node',
  },
  'epoch-late': {
    watches: 'how long an epoch has ended without its leaf becoming final',
    threshold: 600,
    unit: 's',
    severity: 'warning',
    judge: 'node',
  },
  'epoch-differs': {
    watches: 'epochs whose final record differs from the one that a node computes from its blocks',
    threshold: 1,
    unit: 'epochs',
    severity: 'critical',
    judge: 'node',
  },
  'history-invalid': {
    watches: 'certified blocks from an archive that break a rule of the ledger or have an invalid signature',
    threshold: 1,
    unit: 'blocks',
    severity: 'critical',
    judge: 'node',
  },
  'time-stamp-late': {
    watches: 'how long a time stamp by an outside authority has been due',
    threshold: 21_600,
    unit: 's',
    severity: 'warning',
    judge: 'node',
  },
  'certificate-ends': {
    watches: "warnings 60, 30 and 7 days before a node's certificate expires, and after it has expired",
    threshold: 60,
    unit: 'days',
    severity: 'warning',
    judge: 'node',
    falls: true,
  },
  'qkd-errors': {
    watches: 'error rate of a QKD link',
    threshold: 8,
    unit: '%',
    severity: 'critical',
    judge: 'node',
  },
  'qkd-keys': {
    watches: 'how long a link has had no new QKD key',
    threshold: 120,
    unit: 's',
    severity: 'warning',
    judge: 'node',
  },
  'refused-signatures': {
    watches: 'entries that a node refused within a minute because of their signature or key',
    threshold: 20,
    unit: 'a minute',
    severity: 'warning',
    judge: 'node',
  },
  'webhooks-wait': {
    watches: 'how long a webhook delivery has waited on a node without being recorded',
    threshold: 300,
    unit: 's',
    severity: 'warning',
    judge: 'node',
  },
  'source-stalled': {
    watches: 'how long a node has been unable to read a trail, log, queue or stream, wholly or in part',
    threshold: 300,
    unit: 's',
    severity: 'warning',
    judge: 'node',
  },
  'mirror-behind': {
    watches: 'how long a database mirror has lagged behind the final events',
    threshold: 600,
    unit: 's',
    severity: 'warning',
    judge: 'node',
  },
  'mirror-differs': {
    watches: "mirror documents that differ from the ledger in the node's spot checks",
    threshold: 1,
    unit: 'documents',
    severity: 'critical',
    judge: 'node',
  },
  'mirror-reduced': {
    watches: 'days on which an HTTP receiver rejected events, and received them without their content',
    threshold: 1,
    unit: 'days',
    severity: 'warning',
    judge: 'ledger',
  },
  'source-silent': {
    watches: 'how long a source has been silent, as a multiple of its usual longest pause',
    threshold: 2,
    unit: 'times',
    severity: 'warning',
    judge: 'ledger',
  },
  'unusual-rate': {
    watches: 'how far the event count of an hour is from the median for that hour of the week',
    threshold: 6,
    unit: 'deviations',
    severity: 'warning',
    judge: 'ledger',
  },
  'unusual-hour': {
    watches: 'for how many weeks a source with regular hours has been inactive at this hour of the week',
    threshold: 4,
    unit: 'weeks',
    severity: 'info',
    judge: 'ledger',
  },
  'unusual-actor': {
    watches: 'for how long only other reporters have logged events of a source',
    threshold: 7,
    unit: 'days',
    severity: 'info',
    judge: 'ledger',
  },
  'spool-gap': {
    watches: "how long an event has been missing from the sequence of a submitter's spool",
    threshold: 300,
    unit: 's',
    severity: 'warning',
    judge: 'ledger',
  },
  'source-overdue': {
    watches: 'how long a required source has been silent, as a multiple of its declared longest silence',
    threshold: 1,
    unit: 'times',
    severity: 'critical',
    judge: 'ledger',
  },
  'exception-ends': {
    watches: 'how soon a gate exception expires',
    threshold: 3,
    unit: 'days',
    severity: 'warning',
    judge: 'ledger',
    falls: true,
  },
  'emergency-unapproved': {
    watches: 'how much of the time for its approval an emergency release has used without getting one',
    threshold: 50,
    unit: '%',
    severity: 'critical',
    judge: 'ledger',
  },
  'running-without-pass': {
    watches: 'images without a pass in the newest snapshot of an environment',
    threshold: 1,
    unit: 'images',
    severity: 'critical',
    judge: 'ledger',
  },
})

export type RuleName = keyof typeof BUILT_IN
export type Rules = Readonly<Record<RuleName, Rule>>

const NAMES = Object.keys(BUILT_IN) as RuleName[]

export const DEFAULT_RULES = rulesWith({})

/**
 * Reads rules as `qat alerts rules` prints them: an object with `threshold`, `severity` and `on` for each name. What is
 * left out has its default. Throws FormatError.
 */
export function rulesFromJson(value: Json | undefined): Rules {
  const given = object(value, 'The rules')
  const unknown = Object.keys(given).find((name) => !Object.hasOwn(BUILT_IN, name))
  if (unknown !== undefined) {
    const message = `There is no rule ${JSON.stringify(unknown.slice(0, 64))}. The rules are: ${NAMES.join(', ')}.`
    throw new FormatError('unknown-field', message)
  }
  return rulesWith(given)
}

export interface RuleChange {
  readonly rules: Rules
  /** If undefined, they stay as they are, so that a client which does not know of them cannot drop them. */
  readonly sources?: RequiredSource[]
}

/** Reads a file of rules, which may list the required sources as `sources`. Throws FormatError. */
export function ruleChangeFromJson(value: Json | undefined): RuleChange {
  const { sources, ...rules } = object(value, 'The rules')
  return {
    rules: rulesFromJson(rules),
    ...(sources !== undefined && { sources: requiredSourcesFromJson(sources) }),
  }
}

/** Rules from the ledger. A newer node may have recorded some that this one does not know. */
export function recordedRules(value: Json | undefined): Rules {
  const known = Object.entries(object(value, 'The rules')).filter(([name]) => Object.hasOwn(BUILT_IN, name))
  return rulesWith(Object.fromEntries(known))
}

/** Whether the value calls for an alert. */
export function isReached(rules: Rules, name: RuleName, value: number): boolean {
  const { on, threshold } = rules[name]
  const { falls }: BuiltIn = BUILT_IN[name]
  return on && (falls ? value <= threshold : value >= threshold)
}

function rulesWith(given: JsonObject): Rules {
  const rules = NAMES.map((name) => {
    const what = `The rule "${name}"`
    const changed = fields(given[name] ?? {}, what, [], ['threshold', 'severity', 'on'])
    const { threshold = BUILT_IN[name].threshold, severity = BUILT_IN[name].severity, on = true } = changed
    if (typeof threshold !== 'number' || threshold <= 0) {
      throw new FormatError('bad-field', `${what} needs a "threshold" above 0, in ${BUILT_IN[name].unit}.`)
    }
    if (typeof on !== 'boolean') throw new FormatError('bad-field', `${what}: "on" must be true or false.`)
    return [name, { threshold, severity: oneOf(severity, `${what}: "severity"`, SEVERITIES), on }] as const
  })
  return Object.fromEntries(rules) as Record<RuleName, Rule>
}
