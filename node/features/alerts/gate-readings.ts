/** Gate exceptions that expire, emergency releases without approval, and images without a pass: a pure function of the entries. */
import { isObject, UNPRINTABLE } from '../../../src/json.ts'
import { ATTRIBUTE_BYTES_MAX } from '../../../src/limits.ts'
import { claimsOf } from '../../api/entry-filter.ts'
import { eventsIn } from '../../api/own-event.ts'
import type { EntryView } from '../../api/results.ts'
import { EMERGENCY, EMERGENCY_APPROVED, GRANTED, WITHDRAWN } from '../../capture/exception-facts.ts'
import {
  DAY,
  emergencyIn,
  emergencyState,
  exceptionState,
  exceptionsIn,
  timeText,
} from '../../history/model/exceptions.ts'
import { currentSnapshots, imagesWithoutPass, referenceOf, SNAPSHOT } from '../../history/model/running.ts'
import { type RecordedEvent, recordedEvent } from '../../history/recorded-event.ts'
import { counted } from '../../platform/text.ts'
import type { Reading } from './judge.ts'
import type { RuleName } from './rules.ts'

export const GATE_RULES: readonly RuleName[] = [
  'exception-ends',
  'emergency-unapproved',
  'running-without-pass',
]
/** What ends an alert comes after what raises it, so that reading type by type raises none by mistake. */
export const WATCHED_TYPES: readonly string[] = [GRANTED, EMERGENCY, WITHDRAWN, EMERGENCY_APPROVED, SNAPSHOT]
/** An alert outlasts the last snapshot of its environment, or the deadline for an approval, by this time. */
export const KEPT_MS = 30 * DAY

/** These limits are for each reporter, so that none can displace the alerts of another. */
const EVENTS_MAX = 1_000
const ENVIRONMENTS_MAX = 200
const READINGS_MAX = 50
/** Of one environment. One more alert counts the others. */
const IMAGES_MAX = 10
const TEXT_BYTES_MAX = 2_000

interface Event extends RecordedEvent {
  /** The id of its entry. */
  readonly entry: string
}

interface Finding extends Reading {
  readonly event: Event
}

interface Environment {
  events: Event[]
  findings: readonly Finding[]
  /** Events that `findings` does not reflect yet. */
  added: number
}

export class GateReadings {
  /** By type and reporter. */
  readonly #events = new Map<string, Event[]>()
  /** By reporter and name, the one with the oldest snapshot first. */
  readonly #environments = new Map<string, Map<string, Environment>>()

  /** Adds an entry's events of these types. Those of each type must come in the order of the log. */
  add(view: EntryView, types = WATCHED_TYPES): void {
    if (!claimsOf(view.entry).some(({ type }) => types.includes(type))) return
    const place = {
      index: view.index!,
      recordedMs: Date.parse(view.recorded!),
      submitter: view.submitter ?? '',
    }
    for (const each of eventsIn(view).filter(({ type }) => types.includes(String(type)))) {
      const event = { ...recordedEvent(each, place), entry: view.id }
      if (event.type !== SNAPSHOT) {
        const key = `${event.type} ${event.reporter}`
        this.#events.set(key, [...(this.#events.get(key) ?? []), event].slice(-EVENTS_MAX))
      } else if (isObject(each.data)) this.#addSnapshot({ ...event, data: each.data })
    }
  }

  /** @param sensitive the entries whose content an alert must not repeat */
  readings(nowMs: number, sensitive: ReadonlySet<number> = new Set()): Reading[] {
    const events = [...this.#events.values()].flat().sort((a, b) => a.index - b.index)
    const releases = [...Map.groupBy(events, ({ subject }) => subject).values()]
    const environments = [...this.#environments.values()].flatMap((byName) => [...byName.values()])
    for (const environment of environments) if (environment.added > 0) settle(environment)
    const findings = [
      ...limited(releases.flatMap((each) => endingExceptions(each, nowMs)).sort((a, b) => a.value - b.value)),
      ...limited(
        releases.flatMap((each) => unapproved(each, nowMs)).sort((a, b) => b.event.index - a.event.index),
      ),
      ...environments
        .flatMap((each) => each.findings)
        .filter(({ event }) => nowMs - event.recordedMs < KEPT_MS),
    ]
    return findings.map(({ event, subject, text, ...reading }) => ({
      ...reading,
      ...(sensitive.has(event.index)
        ? { subject: event.subject, text: `See entry ${event.index}, which is marked as sensitive.` }
        : { subject: fitted(subject, ATTRIBUTE_BYTES_MAX), text: fitted(text, TEXT_BYTES_MAX) }),
      entry: event.entry,
    }))
  }

  #addSnapshot(event: Event): void {
    const byName = this.#environments.get(event.reporter) ?? new Map<string, Environment>()
    const environment = byName.get(event.subject) ?? { events: [], findings: [], added: 0 }
    byName.delete(event.subject)
    this.#environments.set(event.reporter, byName.set(event.subject, environment))
    if (byName.size > ENVIRONMENTS_MAX) byName.delete(byName.keys().next().value!)
    // Settling reads all kept events, so it waits until they have doubled.
    if (2 * ++environment.added > environment.events.push(event)) settle(environment)
  }
}

/** Drops the snapshots that later ones have replaced. */
function settle(environment: Environment): void {
  const parts = currentSnapshots(environment.events).flatMap((snapshot) => snapshot.parts)
  environment.events = parts.map(({ event }) => event).slice(-EVENTS_MAX)
  environment.findings = withoutPass(environment.events)
  environment.added = 0
}

/** The newest images are named, so that old ones cannot hide a new one. */
function withoutPass(events: readonly Event[]): Finding[] {
  const images = imagesWithoutPass(events).filter(({ ended }) => !ended)
  const common = { rule: 'running-without-pass', value: images.length } as const
  const named = images.slice(-IMAGES_MAX).map(({ environment, image, sinceMs, last }) => ({
    ...{ ...common, event: last, sinceMs },
    subject: `${environment}: ${referenceOf(image)}`,
    text: `${referenceOf(image)} runs in ${environment} without a pass. ${image.why ?? ''}`.trim(),
  }))
  if (images.length <= IMAGES_MAX) return named
  const { environment, sinceMs, last } = images[0]!
  const text = `${environment} runs ${counted(images.length - IMAGES_MAX, 'more image')} without a pass.`
  return [...named, { ...common, event: last, sinceMs, subject: environment, text }]
}

/** Reasons are left out of all texts: alerts go to chat services, and are never pruned. */
function endingExceptions(events: readonly Event[], nowMs: number): Finding[] {
  const withdrawals = events.filter(({ type }) => type === WITHDRAWN)
  const active = events
    .flatMap((event) => exceptionsIn(event).map((exception) => ({ ...exception, event })))
    .filter((each) => exceptionState(each, withdrawals, nowMs).state === 'active')
    .sort((a, b) => a.endMs - b.endMs)
  // A node does not know whose grants the rules accept, so only the same credential renews one.
  const latest = new Map(
    active.map((each) => [JSON.stringify([each.grantedBy, each.evidence, each.phase, each.finding]), each]),
  )
  return [...latest.values()].map(({ event, subject, evidence, finding, grantedBy, endMs }) => ({
    ...{ rule: 'exception-ends' as const, event, subject, fact: event.entry },
    value: (endMs - nowMs) / DAY,
    text: `The exception of ${subject} for ${finding ?? evidence}, granted by ${grantedBy}, expires at ${timeText(endMs)}.`,
  }))
}

function unapproved(events: readonly Event[], nowMs: number): Finding[] {
  const approvals = events.filter(({ type }) => type === EMERGENCY_APPROVED)
  return events.flatMap((event) => {
    const emergency = emergencyIn(event)
    if (!emergency || nowMs - emergency.dueMs >= KEPT_MS) return []
    const { state, approval } = emergencyState(emergency, approvals, nowMs)
    if (approval) return []
    const { subject, releasedBy, dueMs } = emergency
    const lack = state === 'pending' ? 'needs an approval' : 'was not approved'
    return {
      ...{ rule: 'emergency-unapproved' as const, event, subject },
      // Acknowledging the reminder does not silence the alert at the deadline.
      fact: `${event.entry} ${state}`,
      value: (100 * (nowMs - event.recordedMs)) / Math.max(1, dueMs - event.recordedMs),
      text: `The emergency release of ${subject} by ${releasedBy} ${lack} by ${timeText(dueMs)}.`,
    }
  })
}

function limited(findings: readonly Finding[]): Finding[] {
  return [...Map.groupBy(findings, ({ event }) => event.reporter).values()].flatMap((own) =>
    own.slice(0, READINGS_MAX),
  )
}

/** The ledger would refuse, or nodes ignore, an alert whose text is too long or has control characters. */
function fitted(text: string, bytesMax: number): string {
  const clean = text.split(UNPRINTABLE).join(' ')
  if (Buffer.byteLength(clean) <= bytesMax) return clean
  const { read } = new TextEncoder().encodeInto(clean, new Uint8Array(bytesMax - 3))
  return `${clean.slice(0, read)}…`
}
