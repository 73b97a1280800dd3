/**
 * Attributes that `qat log` or the gateway added to an event because the producer left them out. The extension
 * attribute `filledin` lists them. A producer that sends an event again sends the same attributes again, but the
 * added time, token, node and place in a spool may differ.
 */
import { FormatError } from '../errors.ts'
import type { JsonObject } from '../json.ts'

/** The extension attribute: the names of the added attributes, separated by spaces. */
const FILLED_IN = 'filledin'
/** The place of an event in a spool: see spool-chain.ts. */
export const SPOOL_ATTRIBUTES = ['spool', 'spoolnumber', 'spoolprevious', 'spoolsalt'] as const
/** The pipeline run that recorded the event: another attempt or step may record it again. */
const CONTEXT_ATTRIBUTES = [
  'repository',
  'commit',
  'ref',
  'workflow',
  'job',
  'run',
  'attempt',
  'actor',
  'link',
  'traceparent',
] as const
/** Counts the secrets that the client has removed, such as `environment:2 github-token:1`. */
export const REDACTED = 'redacted'
/** What a client may fill in before a gateway signs the event. */
const BY_CLIENT: readonly string[] = ['time', ...SPOOL_ATTRIBUTES, ...CONTEXT_ATTRIBUTES, REDACTED]
/** Only gateways set these: the CloudEvents "Auth Context" extension, and our own binding to one ledger. */
const BY_GATEWAY: readonly string[] = ['authtype', 'authid', 'authclaims', 'ledger']
const FILLABLE: readonly string[] = [...BY_CLIENT, ...BY_GATEWAY]

/** Adds those of `attributes` that the event lacks, and lists them. */
export function fillIn(event: JsonObject, attributes: JsonObject): JsonObject {
  const names = Object.keys(attributes).filter((name) => !Object.hasOwn(event, name))
  if (names.length === 0) return event
  const filled = Object.fromEntries(names.map((name) => [name, attributes[name]!]))
  return { ...event, ...filled, [FILLED_IN]: [...filledIn(event), ...names].join(' ') }
}

/** Takes back an attribute that was filled in. */
export function unfill(event: JsonObject, name: string): JsonObject {
  const names = filledIn(event)
  if (!names.includes(name)) return event
  const { [name]: _, [FILLED_IN]: __, ...rest } = event
  const others = names.filter((each) => each !== name)
  return others.length === 0 ? rest : { ...rest, [FILLED_IN]: others.join(' ') }
}

/** Throws FormatError bad-event if the producer of the event has set attributes that are for clients to fill in. */
export function checkUnfilled(event: JsonObject): void {
  for (const name of [FILLED_IN, ...SPOOL_ATTRIBUTES]) {
    if (!Object.hasOwn(event, name)) continue
    throw new FormatError(
      'bad-event',
      `"${name}" is reserved for the client that fills in attributes. Leave it out.`,
      { name },
    )
  }
}

/** Throws FormatError bad-event if the sender of the event says itself what the gateway has to say about it. */
export function checkUnstamped(event: JsonObject): void {
  const name = BY_GATEWAY.find((each) => Object.hasOwn(event, each))
  if (name === undefined) return
  throw new FormatError('bad-event', `"${name}" is set by the gateway; leave it out.`, { name })
}

/**
 * Checks an event that a client sends to a gateway. Throws FormatError bad-event if the list names anything that the
 * event lacks, or that clients may not fill in, or if a place in a spool is not in the list.
 */
export function checkFilledByClient(event: JsonObject): void {
  const list = event[FILLED_IN]
  const names = typeof list === 'string' ? list.split(' ') : []
  const isValid =
    names.every(
      (name, i) => BY_CLIENT.includes(name) && Object.hasOwn(event, name) && names.indexOf(name) === i,
    ) &&
    SPOOL_ATTRIBUTES.every((name) => names.includes(name) === Object.hasOwn(event, name)) &&
    names.length > 0 === Object.hasOwn(event, FILLED_IN)
  if (isValid) return
  const which = BY_CLIENT.join(', ')
  throw new FormatError(
    'bad-event',
    `"${FILLED_IN}" must list the attributes that the client filled in, of: ${which}. Producers leave it out.`,
    { name: FILLED_IN },
  )
}

/** The names of the attributes that were added. */
export function filledIn(event: JsonObject): readonly string[] {
  const list = event[FILLED_IN]
  return typeof list === 'string' ? list.split(' ').filter((name) => FILLABLE.includes(name)) : []
}

/** The event as its producer sent it. */
export function asGiven(event: JsonObject): JsonObject {
  return withoutFilled(event, FILLABLE)
}

/** The event without `filledin`, and without those of `attributes` that it lists. */
export function withoutFilled(event: JsonObject, attributes: readonly string[]): JsonObject {
  const names = filledIn(event).filter((name) => attributes.includes(name))
  if (!Object.hasOwn(event, FILLED_IN)) return event
  return Object.fromEntries(
    Object.entries(event).filter(([name]) => name !== FILLED_IN && !names.includes(name)),
  )
}
