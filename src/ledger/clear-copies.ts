/**
 * Finds copies of encrypted values in the rest of an event, where they could never be erased. Equal texts also occur by chance,
 * such as row 4711 about patient 4711, so what counts as a copy depends on the value and on the place.
 */
import { isObject, type Json, type JsonObject } from '../json.ts'
import { filledIn } from './filled-in.ts'
import { escaped, isSealed, valueAt } from './sealed.ts'

/** What is sealed in an event, and whose data it is. */
export interface SealPlan {
  readonly pointers: readonly string[]
  readonly dataSubject: string
  /** The subject of the event is replaced with the person's pseudonym. */
  readonly pseudonym?: true
}

export interface ClearCopy {
  readonly attribute: string
  /** In `data`: the value that has the copy, or the object that has it in the name of a member. */
  readonly pointer?: string
  /** The value that was found, possibly in another letter case. */
  readonly text: string
}

interface Secret {
  readonly text: string
  /** `person`: the data subject. `field`: a whole encrypted field. `part`: a value within one, or `before` or `after`. */
  readonly kind: 'person' | 'field' | 'part'
  readonly pointer: string
}

/** `fixed`: chosen from a few names. `serial`: has counters and times. `name`: of a member. `free`: all others. */
type Place = 'fixed' | 'serial' | 'name' | 'free'

/** A value of this length is also found within a word. */
const LONG_CHARS = 5
/** Shorter numbers are often ports or process ids, and shorter words often roles, such as `admin`. */
const RARE = { digits: 6, letters: 8 }
/** Only numbers, or the id of an outbox row: the table, the key, and a time or a transaction. */
const ROW_ID = /^[\d/:._-]+$|^[^/]+\/[^/]+\/(?:\d+(?:\/|$)|\d{4}-\d\d-\d\dT)/
const COMPACT_DATE = /^20\d\d(?:0[1-9]|1[0-2])[0-3]\d$/
const UNCHECKED: readonly string[] = ['data', 'specversion', 'datacontenttype', 'time', 'filledin']
const ATTRIBUTES: Readonly<Record<string, Place>> = { source: 'fixed', type: 'fixed', id: 'serial' }
/** A changed row often has these values of its audit record, such as the doctor who is also the actor. */
const RECORD_FIELDS = /^\/(?:actor|action|outcome|purpose)(?:\/|$)/
const ROWS: readonly string[] = ['/before', '/after']
/** UUIDs, and numbers with separators, such as times and addresses, are one word each. */
const WORDS = /[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|\d+(?:[.:]\d+)+|\d{4}-\d\d-\d\d|[\p{L}\p{N}]+/gu
const COMMON: readonly string[] = ['yes', 'none', 'null', 'true', 'n/a']

/**
 * @param pattern the configured one that the source matches
 * @param searched the members of the event in which to look
 */
export function clearCopies(
  event: JsonObject,
  plan: SealPlan,
  pattern: string,
  searched: JsonObject = event,
): ClearCopy[] {
  const secrets = secretsOf(event, plan)
  const copies: ClearCopy[] = []
  const sealed = new Set(plan.pointers)
  const filled = filledIn(event)
  for (const [attribute, value] of Object.entries(searched)) {
    if (UNCHECKED.includes(attribute) || (plan.pseudonym && attribute === 'subject')) continue
    const other = filled.includes(attribute) ? 'serial' : 'free'
    const place = Object.hasOwn(ATTRIBUTES, attribute) ? ATTRIBUTES[attribute]! : other
    const text = textOf(value)
    const varying = (attribute === 'source' ? text.slice(pattern.split('*')[0]!.length) : text).toLowerCase()
    const hasPerson = ({ kind, text: id }: Secret): boolean =>
      kind === 'person' &&
      varying.includes(id.toLowerCase()) &&
      namesPerson(id.toLowerCase(), text, attribute, place)
    for (const secret of secrets)
      if (isCopy(secret, text, attribute, place) || (plan.pseudonym && hasPerson(secret)))
        copies.push({ attribute, text: secret.text })
  }

  const visit = (value: Json | undefined, pointer: string): void => {
    if (sealed.has(pointer) || isSealed(value)) return
    let found: Secret | undefined
    if (Array.isArray(value) || isObject(value)) {
      for (const [name, item] of Object.entries(value)) {
        if (isObject(value)) found ??= secrets.find((secret) => isCopy(secret, name, pointer, 'name'))
        visit(item, `${pointer}/${escaped(name)}`)
      }
    } else found = secrets.find((secret) => isInData(secret, value, pointer, plan))
    if (found) copies.push({ attribute: 'data', pointer, text: found.text })
  }
  visit(searched.data, '')
  return copies
}

function secretsOf(event: JsonObject, { pointers, dataSubject, pseudonym }: SealPlan): Secret[] {
  const secrets: Secret[] = []
  const visit = (value: Json | undefined, pointer: string, kind: Secret['kind']): void => {
    if (Array.isArray(value)) for (const item of new Set(value)) visit(item, pointer, kind)
    else if (isObject(value))
      for (const [name, item] of Object.entries(value)) visit(item, `${pointer}/${name}`, 'part')
    else {
      const text = textOf(value)
      if (text === dataSubject) {
        const inUrl = pseudonym && text.isWellFormed() ? encodeURIComponent(text) : text
        for (const each of new Set([text, inUrl])) secrets.push({ text: each, kind: 'person', pointer })
      } else if (text.length >= (kind === 'part' ? LONG_CHARS : 1)) secrets.push({ text, kind, pointer })
    }
  }
  for (const pointer of pointers)
    visit(valueAt(event, pointer), pointer, ROWS.includes(pointer) ? 'part' : 'field')
  return secrets
}

function isInData(secret: Secret, value: Json | undefined, pointer: string, plan: SealPlan): boolean {
  const text = textOf(value)
  if (plan.pseudonym && secret.kind === 'person') {
    // Such a copy is encrypted, too, so a match by chance does no harm.
    if (!text.toLowerCase().includes(secret.text.toLowerCase())) return false
    return secret.text.length >= LONG_CHARS - 1 ? !isInNumber(secret, text) : hasWord(text, secret.text)
  }
  if (!text.includes(secret.text)) return false
  if (secret.kind === 'part' && RECORD_FIELDS.test(pointer)) return false
  if (secret.kind === 'part' && pointer === '/object') return isCopy(secret, text, pointer, 'serial')
  if (typeof value === 'string') return isCopy(secret, text, pointer, 'free')
  return text === secret.text && (text.length >= LONG_CHARS || isLabeled(secret, text, pointer))
}

/** @param name of the attribute, or the pointer of the field, that has the text */
function isCopy(secret: Secret, text: string, name: string, place: Place): boolean {
  const { text: value, kind } = secret
  if (!text.includes(value)) return false
  const isLong = value.length >= LONG_CHARS
  // A full name or an e-mail address is nowhere by chance.
  if (isLong && (place === 'free' || /\p{L} \p{L}|@/u.test(value))) return true
  if (kind === 'part') return place === 'name' && /\d/.test(value)
  if (isLabeled(secret, text, name)) return true
  if (place === 'fixed' || place === 'serial') {
    const isCounterOrTime = /^\d{1,8}$|^\d{4}-\d\d-\d\d/.test(value)
    return isLong && !isCounterOrTime && (place === 'serial' || /\d/.test(value))
  }
  if (isLong || (name === 'subject' && text === value)) return true
  const isRare = value.length >= (/\p{L}/u.test(value) ? 3 : 4) && !COMMON.includes(value.toLowerCase())
  return isRare && (place === 'free' || kind === 'person') && hasWord(text, value)
}

/** Whether an attribute has the id of a person with a pseudonym as a whole word, in any letter case. */
function namesPerson(id: string, text: string, name: string, place: Place): boolean {
  if (id.length < LONG_CHARS || !hasWord(text, id)) return false
  if (/^\d+$/.test(id)) {
    const isCounter = place === 'serial' && (name !== 'id' || ROW_ID.test(text))
    return id.length >= RARE.digits && !isCounter && !COMPACT_DATE.test(id)
  }
  if (place === 'free' || /[\d@]/.test(id)) return !/^\d{4}-\d\d-\d\d/.test(id)
  const path = name === 'source' ? text.replace(/^(?:[^/]*\/\/|\/)?[^/:]*/, '') : text
  return name !== 'type' && id.length >= RARE.letters && hasWord(path, id)
}

/** Whether the value follows the name of its field, as in `patient/12`, `patients?id=12` or `"patientId": 12`. */
function isLabeled({ text: value, pointer }: Secret, text: string, name: string): boolean {
  const label = namesIn(pointer).at(-1)
  const words = [...namesIn(name), ...namesIn(text)].join(' ')
  const wanted = namesIn(value).join(' ')
  return label !== undefined && wanted !== '' && ` ${words} `.includes(` ${label} ${wanted} `)
}

/** The words in the singular, without `id`. */
function namesIn(text: string): string[] {
  const words = wordsIn(text.replace(/(?<=\p{Ll})(?=\p{Lu})/gu, ' '))
  return words.filter((word) => word !== 'id').map((word) => word.replace(/s$/, ''))
}

function wordsIn(text: string): string[] {
  return text.toLowerCase().match(WORDS) ?? []
}

function hasWord(text: string, value: string): boolean {
  return text === value || ` ${wordsIn(text).join(' ')} `.includes(` ${wordsIn(value).join(' ') || value} `)
}

/** Whether a short value is only a part of a number or a time. The encryption of that field would hint at the value. */
function isInNumber({ text: value }: Secret, text: string): boolean {
  return value.length < LONG_CHARS && /^[\d.:+TZ-]+$/.test(text) && !hasWord(text, value)
}

/** Empty for null, true and false. */
function textOf(value: Json | undefined): string {
  if (typeof value === 'string') return value
  return value === undefined || value === null || typeof value === 'boolean' ? '' : JSON.stringify(value)
}
