/**
 * The events by which the ledger keeps alerts: one has begun, was acknowledged, has ended, or the rules have changed.
 * All nodes use one source, and ids that follow from the alert. So two nodes cannot record the same step twice.
 */
import { formatInstant, type JsonObject } from '../../../src/json.ts'
import { ALERT_RULES_TYPE } from '../../history/model/silences.ts'
import type { Reading } from './judge.ts'
import { BUILT_IN, type Rule, type RuleChange, type RuleName, type Severity } from './rules.ts'

const PREFIX = 'dev.quantum-audit-trail.alert'

export const ALERT_TYPES = {
  opened: `${PREFIX}.opened.v1`,
  acknowledged: `${PREFIX}.acknowledged.v1`,
  ended: `${PREFIX}.ended.v1`,
  rules: ALERT_RULES_TYPE,
} as const

export const alertSource = (ledger: string): string => `//${ledger}/alerts`

/** The ledger's name, and the present time in ms since 1970. */
export interface Place {
  readonly ledger: string
  readonly nowMs: number
}

/** What each event says about its alert, so that it can be read alone. */
export interface AlertFacts {
  readonly id: string
  readonly rule: RuleName
  readonly subject: string
  readonly severity: Severity
  readonly text: string
}

export function openedEvent(
  id: string,
  { rule, subject, text, value, entry, fact }: Reading,
  { threshold, severity }: Rule,
  sinceMs: number,
  place: Place,
): JsonObject {
  const { unit } = BUILT_IN[rule]
  const since = formatInstant(sinceMs)
  const rounded = Math.round(100 * value) / 100
  return eventOf('opened', id, subject, place, {
    ...{ alert: id, rule, severity, text, value: rounded, threshold, unit, since },
    ...(entry !== undefined && { entry }),
    ...(fact !== undefined && { fact }),
  })
}

export function acknowledgedEvent(
  { id, subject, rule, severity, text }: AlertFacts,
  by: string,
  comment: string | undefined,
  place: Place,
): JsonObject {
  const data = { alert: id, rule, severity, text, by, ...(comment !== undefined && { comment }) }
  return eventOf('acknowledged', id, subject, place, data)
}

export function endedEvent({ id, subject, rule, severity, text }: AlertFacts, place: Place): JsonObject {
  return eventOf('ended', id, subject, place, { alert: id, rule, severity, text })
}

/** @param id different for each change */
export function rulesEvent(id: string, change: RuleChange, by: string, place: Place): JsonObject {
  return eventOf('rules', id, 'alert-rules', place, { by, ...(change as unknown as JsonObject) })
}

function eventOf(
  step: keyof typeof ALERT_TYPES,
  id: string,
  subject: string,
  { ledger, nowMs }: Place,
  data: JsonObject,
): JsonObject {
  return {
    specversion: '1.0',
    id: `${id}-${step}`,
    source: alertSource(ledger),
    type: ALERT_TYPES[step],
    subject,
    time: formatInstant(nowMs),
    datacontenttype: 'application/json',
    ledger,
    data,
  }
}
