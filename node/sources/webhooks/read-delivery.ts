/**
 * Makes the events of an authenticated delivery, from a webhook or a stream. Whatever cannot become an event of its own becomes
 * an unreadable event under the sender's own source, so no connector has to handle that. Pure.
 */
import { hash } from 'node:crypto'
import { FormatError, type QatError } from '../../../src/errors.ts'
import { isObject, type Json, type JsonObject } from '../../../src/json.ts'
import { checkUnfilled } from '../../../src/ledger/filled-in.ts'
import { matches } from '../../../src/ledger/pattern.ts'
import { rpcError } from '../../api/errors.ts'
import { cdeventKind } from '../../capture/declaration.ts'
import { textAt } from '../../capture/members.ts'
import { createRedactor, type Redactor } from '../../capture/redaction/redactor.ts'
import type { Connector, Delivery } from './delivery/connector.ts'
import { BadRecord, type Mapped, PartialRecord } from './delivery/records.ts'
import type { Secret } from './delivery/schemes.ts'
import { atOnce, type Steps } from './steps.ts'
import { unreadableEvent } from './unreadable.ts'

export interface Sender {
  readonly connector: Connector
  readonly secrets: readonly Secret[]
  /** Pattern of the sources that it may use. */
  readonly source: string
}

export interface ReadDelivery {
  readonly events: readonly JsonObject[]
  /** For each event that is an unreadable one or lacks mapped fields, why. */
  readonly faults: readonly (QatError | undefined)[]
  /** The body as a whole could not be read. */
  readonly isUnreadable?: true
}

/** Redacting so many events takes some tens of milliseconds. */
const EVENTS_PER_STEP = 512

/** @param who names the sender in errors */
export function readDelivery(sender: Sender, delivery: Delivery, who: string): ReadDelivery {
  return atOnce(readInSteps(sender, delivery, who))
}

export function* readInSteps(sender: Sender, delivery: Delivery, who: string): Steps<ReadDelivery> {
  let mapped: readonly Mapped[]
  try {
    mapped = sender.connector.map(delivery)
  } catch (error) {
    if (error instanceof FormatError) return unreadableDelivery(sender, delivery, error)
    throw error
  }
  const faults: (QatError | undefined)[] = []
  const eventFor = (each: Mapped, i: number): JsonObject => {
    if (each instanceof BadRecord) {
      faults[i] = each.error
      return unreadableEvent(delivery.source, each.sha256, each.error.code, each.place)
    }
    if (each instanceof PartialRecord) {
      const event = eventFor(each.event, i)
      faults[i] ??= each.error
      return event
    }
    const result = admit(each, sender, delivery.source, who)
    faults[i] = result.error
    if ('event' in result) return result.event
    const sha256 = digestOfRecord(each, sender.connector.isVerbatim ? undefined : delivery)
    return unreadableEvent(delivery.source, sha256, result.error.code, String(each.id))
  }
  const events: JsonObject[] = []
  for (const [i, each] of mapped.entries()) {
    if (i > 0 && i % EVENTS_PER_STEP === 0) yield
    events.push(eventFor(each, i))
  }
  return { events, faults }
}

export function unreadableDelivery(
  { connector }: Sender,
  { source, digest, headers }: Delivery,
  error: FormatError,
): ReadDelivery {
  // In binary mode, different CloudEvents may have the same body.
  const attributes = Object.entries(headers).filter(
    ([name]) => connector.isVerbatim && name.startsWith('ce-'),
  )
  const event = unreadableEvent(source, digest, error.code, JSON.stringify(attributes.sort()))
  return { events: [event], faults: [error], isUnreadable: true }
}

/**
 * The digest of what an event was made from: its record, else the body, else the event's own JSON.
 * @param mappedFrom undefined if the sender has written the event itself
 */
export function digestOfRecord(
  event: JsonObject,
  mappedFrom: { readonly digest: string | undefined } | undefined,
): string {
  const digest = mappedFrom && (textAt(event, 'data.sha256') ?? mappedFrom.digest)
  return digest ?? hash('sha256', JSON.stringify(event), 'hex')
}

type Admitted = { readonly event: JsonObject; readonly error?: never } | { readonly error: QatError }

/** The event without secrets and under a permitted source, or why there is no such event. */
function admit(mapped: JsonObject, sender: Sender, own: string, who: string): Admitted {
  const { connector } = sender
  try {
    checkUnfilled(mapped)
  } catch (error) {
    if (error instanceof FormatError) return { error }
    throw error
  }
  const event = redactorFor(sender).event(mapped).value
  const source = String(event.source)
  const isPermitted = matches(sender.source, source)
  // A ping names only the server or the organization. That is not somebody else's source.
  const isAboveOwn = !connector.isVerbatim && `${own}/`.startsWith(source.replace(/\/?$/, '/'))
  if (!isPermitted && !isAboveOwn) {
    const message = `${who} takes events from ${sender.source} only, and not from ${source.slice(0, 256)}.`
    const isOnlyCase = matches(sender.source.toLowerCase(), source.toLowerCase())
    if (!isOnlyCase) return { error: rpcError('forbidden', message) }
    // Usually a typing error in qat.yaml, which the sender cannot correct. But some systems have projects that differ only so.
    const hint = 'They differ only in letter case: correct "source" in qat.yaml, and send the delivery again.'
    return { error: new FormatError('bad-field', `${message} ${hint}`) }
  }
  // A header or a default may give the type of a result to a body that reports none.
  if ((!isPermitted || isEmpty(event.data)) && isEvidence(event, connector)) {
    const message = `The body lacks what ${connector.title} sends with such an event from ${sender.source}.`
    return { error: new FormatError('missing-field', message) }
  }
  return { event: isPermitted ? event : { ...event, source: own } }
}

function isEmpty(value: Json | undefined): boolean {
  return Array.isArray(value) || isObject(value) ? Object.values(value).every(isEmpty) : value === undefined
}

function isEvidence({ type, source, subject, data }: JsonObject, { evidence }: Connector): boolean {
  if (!evidence) return false
  const declared = { type: String(type), source: String(source), subject: String(subject), data }
  return cdeventKind(declared.type) !== undefined || (evidence(declared)?.evidence.length ?? 0) > 0
}

const redactors = new WeakMap<Sender, Redactor>()

/** Finds the sender's own secrets, and others by their forms, in names of branches or users and in what senders write. */
function redactorFor(sender: Sender): Redactor {
  const known = redactors.get(sender)
  if (known) return known
  const secrets = sender.secrets.map((secret) => ({ ...secret, kind: 'webhook-secret', asWord: false }))
  const redactor = createRedactor(secrets)
  redactors.set(sender, redactor)
  return redactor
}
