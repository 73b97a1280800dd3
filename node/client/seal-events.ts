/**
 * Applies rules to the events that a node takes in. Their senders often cannot be told that a rule does not fit, so such an event
 * gets a substitute, which holds all of it encrypted.
 */
import { hash, randomUUID } from 'node:crypto'
import { FormatError, QatError } from '../../src/errors.ts'
import { formatInstant, isText, type JsonObject } from '../../src/json.ts'
import { FILLED_IN_BYTES } from '../../src/ledger/batches.ts'
import { clearCopies, type SealPlan } from '../../src/ledger/clear-copies.ts'
import { matches } from '../../src/ledger/pattern.ts'
import { isTimestamp } from '../../src/ledger/timestamp.ts'
import { ATTRIBUTE_BYTES_MAX, BATCH_PAYLOAD_BYTES_MAX } from '../../src/limits.ts'
import { type KeyHolders, type KeyOwner, type PersonKey, type PersonKeys, sealEvent } from './seal-keys.ts'
import { fieldsFor, nodePlanFor, ruleFor, type SealRule, withoutCopies } from './seal-rules.ts'

const EVENT_BYTES_MAX = BATCH_PAYLOAD_BYTES_MAX - FILLED_IN_BYTES
/** As a JSON string. In base64, it still fits into an entry. */
const ORIGINAL_BYTES_MAX = 28_000
/** What encryption adds to a value, at least. */
const FIELD_BYTES_MIN = 250
const HIDDEN = 'encrypted'
/** A UUID, or the keyed id that a source has made. */
const OPAQUE_ID = /^(?:[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|keyed-[0-9a-f]{32}(?:-\d+)?)$/i

export interface SealedEvent {
  /** Safe to store and to record. */
  readonly event: JsonObject
  /** False if it is the given event. */
  readonly isSealed: boolean
  /** Why the rule does not fit, without any value. `event` is then the substitute. */
  readonly fault?: QatError
  /** The substitute has only the beginning of the event. */
  readonly isCut?: true
}

/** An event that lacks only its key. */
export interface Draft {
  readonly owner: KeyOwner
  /** Whose salt hides the id, if the person is unknown. Unlike `owner`, it is the same in every month. */
  readonly idOwner?: KeyOwner
  readonly fault?: QatError
  seal(key: PersonKey, idSalt?: string): SealedEvent
}

interface SealContext {
  readonly nowMs?: number
  /** Patterns of the sources that the sender may submit to. */
  readonly sources?: readonly string[] | undefined
}

/** Resolves once a majority of the holders has the keys. `holders` is called only if an event needs a key. */
export async function sealEvents(
  events: readonly JsonObject[],
  rules: readonly SealRule[],
  keys: PersonKeys,
  holders: () => Promise<KeyHolders>,
  { nowMs = Date.now(), sources }: SealContext = {},
): Promise<SealedEvent[]> {
  const drafts = events.map((event) => draftOf(event, rules, nowMs, sources))
  const owners = drafts.flatMap((draft) =>
    [draft?.owner, draft?.idOwner].filter((owner) => owner !== undefined),
  )
  const sealAll = (found: readonly PersonKey[]) => {
    let next = 0
    return events.map((event, i) => {
      const draft = drafts[i]
      if (!draft) return { event, isSealed: false }
      const key = found[next++]!
      return draft.seal(key, draft.idOwner && found[next++]!.salt)
    })
  }
  return owners.length === 0 ? sealAll([]) : keys.with(owners, await holders(), sealAll)
}

/** Undefined if the rules leave the event as it is. */
export function draftOf(
  given: JsonObject,
  rules: readonly SealRule[],
  nowMs: number,
  sources: readonly string[] = [],
): Draft | undefined {
  const matching = ruleFor(given, rules)
  if (!matching) return undefined
  const rule = narrowed(
    matching,
    sources.filter((pattern) => matches(pattern, String(given.source))),
  )
  // A ciphertext is bound to the id.
  const event = { ...given, id: given.id ?? randomUUID() }
  const source = isText(String(given.source), ATTRIBUTE_BYTES_MAX) ? String(given.source) : 'unknown'
  const { pseudonym } = rule
  try {
    const plan = nodePlanFor(event, [rule], boundedPlan)
    if (!plan) return undefined
    const seal = (key: PersonKey): SealedEvent => {
      try {
        return { event: checkedSize(sealEvent(event, plan.pointers, key)), isSealed: true }
      } catch (error) {
        if (!(error instanceof FormatError)) throw error
        // Other messages quote the names of members.
        const message = 'A field to be encrypted already contains an encrypted one.'
        const fault = error.code === 'too-large' ? error : new FormatError('bad-event', message)
        return substituteFor(event, rule, fault, key)
      }
    }
    return { owner: { subject: plan.dataSubject, source, pseudonym }, seal }
  } catch (error) {
    if (!(error instanceof QatError)) throw error
    const fault = error instanceof FormatError ? error : new FormatError('bad-event', error.message)
    const { dataSubject } = fieldsFor(event, rule)
    const prefix = source.slice(0, 256).toWellFormed()
    const month = `${prefix}-${formatInstant(nowMs).slice(0, 7)}`
    const owner =
      dataSubject === undefined ? { subject: month, source } : { subject: dataSubject, source, pseudonym }
    if (dataSubject !== undefined || !pseudonym || OPAQUE_ID.test(String(event.id)))
      return { owner, fault, seal: (key) => substituteFor(event, rule, fault, key) }
    // Only the salt of a pseudonym is stored on a majority, and so is the same whichever holders respond.
    const idOwner = { subject: `${prefix}-ids`, source, pseudonym }
    return {
      owner,
      idOwner,
      fault,
      seal: (key, idSalt) => substituteFor(event, rule, fault, key, saltedId(event, idSalt)),
    }
  }
}

/** The rule with the pattern that fixes most of the source. A person's id can be in that part only by chance. */
function narrowed(rule: SealRule, patterns: readonly string[]): SealRule {
  const fixed = (pattern: string): number => pattern.split('*')[0]!.length
  return { ...rule, source: patterns.reduce((a, b) => (fixed(b) > fixed(a) ? b : a), rule.source) }
}

/**
 * The same for a repeated event, and no test for a guess without the salt. Without the prefix, webhooks would take it for a digest
 * of the content, and other content for a duplicate.
 */
function saltedId({ source, id }: JsonObject, salt: string = randomUUID()): string {
  return `unfit-${hash('sha256', JSON.stringify([salt, source, id])).slice(0, 32)}`
}

function inAnyCase(text: string): RegExp {
  return new RegExp(text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&'), 'giu')
}

/** The work grows with the square of the size, so an event that cannot fit is refused first. */
function boundedPlan(event: JsonObject, plan: SealPlan, sourcePattern?: string): SealPlan {
  const whole = withoutCopies(checkedSize(event, plan.pointers.length), plan, sourcePattern)
  if (whole !== plan) checkedSize(event, whole.pointers.length)
  return whole
}

/** @param fields those that have yet to be encrypted */
function checkedSize(event: JsonObject, fields = 0): JsonObject {
  if (Buffer.byteLength(JSON.stringify(event)) + fields * FIELD_BYTES_MIN <= EVENT_BYTES_MAX) return event
  const message = `With its fields encrypted, the event has more than ${EVENT_BYTES_MAX} bytes. Send smaller values.`
  throw new FormatError('too-large', message)
}

function substituteFor(
  event: JsonObject,
  rule: SealRule,
  fault: QatError,
  key: PersonKey,
  newId?: string,
): SealedEvent {
  const { pointers, dataSubject = '' } = fieldsFor(event, rule)
  const kept = Object.fromEntries(
    ['id', 'source', 'type'].map((name) => [
      name,
      String(event[name] ?? 'unknown').slice(0, ATTRIBUTE_BYTES_MAX),
    ]),
  )
  const copies = clearCopies(event, { pointers, dataSubject, pseudonym: true }, rule.source, kept)
  // A mark first, because a short value may also occur in the replacement.
  const hidden = (name: string) => {
    const texts = new Set(copies.flatMap(({ attribute, text }) => (attribute === name ? [text] : [])))
    const longestFirst = [...texts].sort((a, b) => b.length - a.length)
    const marked = longestFirst.reduce((value, text) => value.replace(inAnyCase(text), '\0'), kept[name]!)
    return marked.replaceAll('\0', HIDDEN)
  }
  const [id, source, type] = [hidden('id'), hidden('source'), hidden('type')]
  const isRenamed = id !== event.id || source !== event.source
  const whole = JSON.stringify(event)
  let original = whole
  while (Buffer.byteLength(JSON.stringify(original)) > ORIGINAL_BYTES_MAX)
    original = original.slice(0, Math.min(ORIGINAL_BYTES_MAX, 0.9 * original.length)).toWellFormed()
  const substitute = {
    specversion: '1.0',
    id: newId ?? (isRenamed ? saltedId(event, key.salt) : id),
    source,
    type,
    subject: 'unknown',
    ...(typeof event.time === 'string' && isTimestamp(event.time) && { time: event.time }),
    datacontenttype: 'application/json',
    data: { unfit: fault.message + (original === whole ? '' : ' Only its beginning is kept.'), original },
  }
  return {
    event: sealEvent(substitute, ['/original'], key),
    isSealed: true,
    fault,
    ...(original !== whole && { isCut: true }),
  }
}
