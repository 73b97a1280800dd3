/** Reads exceptions and emergency releases, and how a decision cites them. What is malformed grants nothing. */
import { formatInstant, type Json, type JsonObject } from '../../../src/json.ts'
import { isTimestamp } from '../../../src/ledger/timestamp.ts'
import { type Declaration, happened, NOTHING, type Reading } from '../../capture/declaration.ts'
import {
  EMERGENCY,
  EMERGENCY_APPROVED,
  type EmergencyRelease,
  type ExceptionScope,
  type GateException,
  GRANTED,
  REASON_CHARS_MAX,
  type Reliance,
  VEX,
  WITHDRAWN,
} from '../../capture/exception-facts.ts'
import { at, known, objectsAt } from '../../capture/members.ts'
import { timestampMs } from '../../platform/timestamp-ms.ts'
import { approvalEnding } from './plain.ts'
import { readVex } from './vex.ts'

const DAYS_MAX = 3_650

export const exceptionEvents: Declaration = ({ type, subject, data }) => {
  switch (type) {
    case GRANTED:
      return { evidence: happened('gate exception'), facts: readGrant(subject, data) }
    case WITHDRAWN:
      return { ...NOTHING, facts: { withdrawals: [scopeIn(subject, data)] } }
    case EMERGENCY:
      return { evidence: happened('emergency release'), facts: readEmergency(at(data, 'emergency')) }
    case EMERGENCY_APPROVED:
      return { evidence: [{ kind: 'emergency approval', ...approvalEnding(data) }] }
    case VEX:
      return { ...NOTHING, facts: readVex(subject, data) }
    default:
      return undefined
  }
}

/** Unlike `textAt`, it leaves an address as it is: a reason may be the link to a ticket. */
function stringAt(data: Json | undefined, name: string): string | undefined {
  const value = at(data, name)
  return typeof value === 'string' && value.trim() !== '' ? value : undefined
}

function stringsAt(data: Json | undefined, name: string): string[] {
  const list = at(data, name)
  return Array.isArray(list) ? list.filter((each) => typeof each === 'string') : []
}

function positiveAt(data: Json | undefined, name: string, max: number): number | undefined {
  const value = at(data, name)
  return typeof value === 'number' && value > 0 && value <= max ? value : undefined
}

const reasonIn = (data: Json | undefined) =>
  stringAt(data, 'reason')?.slice(0, REASON_CHARS_MAX).toWellFormed()

const SCOPE = ['evidence', 'phase', 'finding'] as const

function scopeIn(subject: string, data: Json | undefined): ExceptionScope {
  return { subject, ...known(Object.fromEntries(SCOPE.map((name) => [name, stringAt(data, name)]))) }
}

function readGrant(subject: string, data: Json | undefined): Reading['facts'] {
  const [scope, reason] = [scopeIn(subject, data), reasonIn(data)]
  const seconds = positiveAt(data, 'seconds', DAYS_MAX * 86_400)
  const isForOne = (scope.evidence === undefined) !== (scope.finding === undefined)
  const isRead = SCOPE.every((name) => scope[name] === at(data, name))
  if (!isForOne || !isRead || reason === undefined || seconds === undefined) return undefined
  return { grants: [{ ...scope, reason, durationMs: Math.floor(1_000 * seconds) }] }
}

function readEmergency(data: Json | undefined): Reading['facts'] {
  const reason = reasonIn(data)
  const withinHours = positiveAt(data, 'withinHours', 24 * DAYS_MAX)
  const maxDays = positiveAt(data, 'maxDays', DAYS_MAX)
  if (reason === undefined || withinHours === undefined || maxDays === undefined) return undefined
  const [approvedBy, authors] = [stringsAt(data, 'approvedBy'), stringsAt(data, 'authors')]
  return { emergency: { reason, withinHours, maxDays, approvedBy, authors } }
}

/** As a decision records it for one requirement. The findings of one VEX document share an item, so that they fit an entry. */
export function relianceJson({ exceptions = [], emergencies = [] }: Reliance): JsonObject {
  const alike = Map.groupBy(exceptions, ({ finding: _, ...rest }) => JSON.stringify(rest))
  const cited = [...alike.values()].map((all) => {
    const { entry, subject, evidence, phase, finding, isVex, grantedBy, reason, endMs } = all[0]!
    const findings = finding === undefined ? undefined : all.map((each) => each.finding!)
    const until = formatInstant(endMs)
    return known({ entry, subject, evidence, phase, findings, vex: isVex, grantedBy, reason, until })
  })
  const released = emergencies.map(({ dueMs, endMs, approvedBy, notBy, ...rest }) => ({
    ...rest,
    approvedBy: [...approvedBy],
    notBy: [...notBy],
    due: formatInstant(dueMs),
    until: formatInstant(endMs),
  }))
  return {
    ...(cited.length > 0 && { exceptions: cited }),
    ...(released.length > 0 && { emergencies: released }),
  }
}

/** @param needs as a decision records them. A time that cannot be read has passed. */
export function readReliance(needs: readonly Json[]): Reliance {
  const msAt = (item: JsonObject, name: string) => {
    const time = stringAt(item, name) ?? ''
    return isTimestamp(time) ? timestampMs(time) : 0
  }
  const shared = (item: JsonObject) => ({
    entry: Math.floor(positiveAt(item, 'entry', Number.MAX_SAFE_INTEGER) ?? 0),
    subject: stringAt(item, 'subject') ?? '',
    reason: reasonIn(item) ?? '',
    endMs: msAt(item, 'until'),
  })
  const itemsOf = (name: string) => needs.flatMap((need) => objectsAt(need, name))
  const exceptions = itemsOf('exceptions').flatMap((item): GateException[] => {
    const exception: GateException = {
      ...scopeIn('', item),
      ...shared(item),
      ...(item.vex === true && { isVex: true }),
      grantedBy: stringAt(item, 'grantedBy') ?? '',
    }
    const findings = stringsAt(item, 'findings')
    return findings.length === 0 ? [exception] : findings.map((finding) => ({ ...exception, finding }))
  })
  const emergencies = itemsOf('emergencies').map(
    (item): EmergencyRelease => ({
      ...shared(item),
      releasedBy: stringAt(item, 'releasedBy') ?? '',
      approvedBy: stringsAt(item, 'approvedBy'),
      notBy: stringsAt(item, 'notBy'),
      dueMs: msAt(item, 'due'),
      ...(typeof item.approval === 'number' && { approval: item.approval }),
    }),
  )
  return relianceOf([{ exceptions, emergencies }])
}

/** All that any of them relies on, each once. It has no empty list. */
export function relianceOf(parts: readonly (Reliance | undefined)[]): Reliance {
  const once = <T>(items: readonly T[]) => [
    ...new Map(items.map((each) => [JSON.stringify(each), each])).values(),
  ]
  const exceptions = once(parts.flatMap((each) => each?.exceptions ?? []))
  const emergencies = once(parts.flatMap((each) => each?.emergencies ?? []))
  return { ...(exceptions.length > 0 && { exceptions }), ...(emergencies.length > 0 && { emergencies }) }
}
