/**
 * Which values of which events are sealed by a client or a node, so that no sender needs to think of it. The rules are a
 * list, such as
 *
 *     [{ "source": "//shop*", "type": "shop.order.*", "seal": ["data.email"], "dataSubject": "data.customer" }]
 */
import { resolve } from 'node:path'
import { FormatError, QatError } from '../../src/errors.ts'
import { SpelledNumber } from '../../src/exact-json.ts'
import { array, fields, isObject, isText, type Json, type JsonObject, text } from '../../src/json.ts'
import { clearCopies, type SealPlan } from '../../src/ledger/clear-copies.ts'
import { matches, overlap } from '../../src/ledger/pattern.ts'
import { isPseudonym } from '../../src/ledger/pseudonym.ts'
import { isSealed, sealedFields, valueAt } from '../../src/ledger/sealed.ts'
import { ATTRIBUTE_BYTES_MAX, ENTRY_BYTES_MAX } from '../../src/limits.ts'
import { inFile, readJsonInput } from '../platform/files.ts'
import { OperationError } from '../platform/operation-error.ts'
import { resemblingFields, sameFields } from './similar-fields.ts'

const RULES_MAX = 256
const PLACES_MAX = 64
const TEXT_CHARS_MAX = 1_024

export interface SealRule {
  /** Patterns of the events. */
  readonly source: string
  readonly type: string
  /** JSON Pointers to what is sealed if the event has it. */
  readonly seal: readonly string[]
  /** JSON Pointer to the name of the person. */
  readonly dataSubject: string
  /** The subject becomes the person's pseudonym, and the name is sealed, too. */
  readonly pseudonym?: true
}

/** @param setting the rules, or the path of their file from `dir` */
export async function loadSealRules(dir: string, setting: Json | undefined): Promise<readonly SealRule[]> {
  if (setting === undefined) return []
  return typeof setting === 'string' ? readSealRulesFile(resolve(dir, setting)) : readSealRules(setting)
}

export async function readSealRulesFile(path: string): Promise<readonly SealRule[]> {
  const json = await readJsonInput(path, ENTRY_BYTES_MAX)
  return inFile(path, () => readSealRules(json))
}

/** Throws FormatError. */
export function readSealRules(json: Json): readonly SealRule[] {
  return array(json, 'The rules', 1, RULES_MAX).map((rule) => {
    const found = fields(rule, 'A rule', ['dataSubject'], ['seal', 'source', 'type', 'pseudonym'])
    const { seal = [], pseudonym = false } = found
    if (typeof pseudonym !== 'boolean')
      throw new FormatError('bad-field', '"pseudonym" must be true or false.')
    const textOf = (name: string) => text(found[name], `"${name}"`, TEXT_CHARS_MAX)
    return {
      source: found.source === undefined ? '*' : textOf('source'),
      type: found.type === undefined ? '*' : textOf('type'),
      seal: array(seal, '"seal"', pseudonym ? 0 : 1, PLACES_MAX).map((place) =>
        placeOf(place, 'A path in "seal"'),
      ),
      dataSubject: placeOf(found.dataSubject, '"dataSubject"'),
      ...(pseudonym && { pseudonym }),
    }
  })
}

function placeOf(json: Json | undefined, what: string): string {
  const pointer = pointerOf(text(json, what, TEXT_CHARS_MAX))
  // Throws if it is no pointer, now and not with the first event that fits.
  valueAt({}, pointer)
  return pointer
}

/** Whether a rule can match an event from a source with this pattern. */
export function sealsSource(rules: readonly SealRule[], pattern: string): boolean {
  return rules.some(({ source }) => overlap(source.toLowerCase(), pattern.toLowerCase()))
}

/** The first rule that matches. */
export function ruleFor(event: JsonObject, rules: readonly SealRule[]): SealRule | undefined {
  const ruleBy = (spell: (text: string) => string) =>
    rules.find(
      ({ source, type }) =>
        matches(spell(source), spell(String(event.source))) &&
        matches(spell(type), spell(String(event.type))),
    )
  return ruleBy((text) => text) ?? ruleBy((text) => text.toLowerCase())
}

/**
 * What the first matching rule demands. Undefined if there is nothing to seal. Throws a QatError, which quotes no value, if the
 * rule does not fit the event.
 * @param complete looks for copies of the values, which can take long in a large event
 */
export function planFor(
  event: JsonObject,
  rules: readonly SealRule[],
  complete = withoutCopies,
): SealPlan | undefined {
  const rule = ruleFor(event, rules)
  if (!rule) return undefined
  const { pointers, dataSubject, hasSeveral } = fieldsFor(event, rule)
  const { pseudonym } = rule
  if (pointers.length === 0) {
    const isDone = !pseudonym || (isPseudonym(event.subject) && sealedFields(event).length > 0)
    if (isDone) return undefined
  }
  if (dataSubject !== undefined)
    return complete(event, { pointers, dataSubject, ...(pseudonym && { pseudonym }) }, rule.source)
  const problem = hasSeveral
    ? 'names several people. Send one event for each.'
    : 'does not name the person. Give the id there as a number or a line of text, or limit the rule by "source" and "type".'
  const message = `A rule encrypts fields of this event, but ${dotted(rule.dataSubject)} ${problem}`
  throw new OperationError('usage', message)
}

/** As `planFor`. A node also gets events whose fields no rule can reach, and those that it has replaced before. */
export function nodePlanFor(
  event: JsonObject,
  rules: readonly SealRule[],
  complete = withoutCopies,
): SealPlan | undefined {
  if (isReportOfSource(event)) return undefined
  const { data, data_base64: bytes } = event
  if (isObject(data) && isSealed(data.original) && Object.keys(data).sort().join() === 'original,unfit')
    return undefined
  if ((typeof data !== 'string' && typeof bytes !== 'string') || !ruleFor(event, rules))
    return planFor(event, rules, complete)
  const message =
    'A rule encrypts fields of this event, but its data is text or base64. Send it as a JSON object.'
  throw new FormatError('bad-event', message)
}

/** Whether a node would encrypt any of the event. */
export function hasClearFields(event: JsonObject, rules: readonly SealRule[]): boolean {
  try {
    return nodePlanFor(event, rules, (_, plan) => plan) !== undefined
  } catch (error) {
    if (error instanceof QatError) return true
    throw error
  }
}

/** A source's own report of an unreadable record or a rewritten log has nothing of the content, and is about no person. */
function isReportOfSource({ type, source, subject, data }: JsonObject): boolean {
  if (subject !== source || !isObject(data)) return false
  const names = Object.keys(data).sort().join()
  if (type === 'dev.quantum-audit-trail.log.rewritten.v1') return names === 'file,kind,lines,node'
  if (/^dev\.quantum-audit-trail\.\w+\.unreadable$/.test(String(type))) return names === 'reason'
  return String(type).endsWith('.unreadable') && names === ''
}

/**
 * The plan for fields that the caller has named, with their other spellings. They replace a rule, unless it gives a pseudonym.
 * Throws a QatError.
 */
export function planOfFields(
  event: JsonObject,
  named: readonly string[],
  dataSubject: string,
  rules: readonly SealRule[] = [],
): SealPlan {
  const pointers = outermost([...named, ...named.flatMap((pointer) => sameFields(event.data, pointer))])
  const rule = ruleFor(event, rules)
  const byRule = rule?.pseudonym && planFor(event, rules, (_, plan) => plan)
  if (!byRule) return withoutCopies(event, { pointers, dataSubject })
  if (byRule.dataSubject === dataSubject)
    return withoutCopies(
      event,
      { ...byRule, pointers: outermost([...byRule.pointers, ...pointers]) },
      rule.source,
    )
  const message =
    'A rule gives this event the pseudonym of another person than the data subject. Use the same id in both.'
  throw new OperationError('usage', message)
}

/** The clear fields that a rule means. Clear text cannot be taken back, so what nearly matches counts, too. */
export function fieldsFor(
  event: JsonObject,
  rule: SealRule,
): {
  readonly pointers: readonly string[]
  readonly dataSubject: string | undefined
  readonly hasSeveral: boolean
} {
  const names = placesOf(event, rule.dataSubject)
  const [personAt = rule.dataSubject] = names
  // The first person's list would disclose the others, and theirs would lack the event.
  const listed = names.filter((pointer) => withoutIndexes(pointer) === withoutIndexes(personAt))
  const people = new Set(listed.flatMap((pointer) => nameOf(valueAt(event, pointer)) ?? []))
  const hasSeveral = rule.pseudonym === true && people.size > 1
  const dataSubject = hasSeveral ? undefined : nameOf(valueAt(event, personAt))
  const values = rule.seal.flatMap((pointer) => {
    const places = placesOf(event, pointer)
    // A `name` in another place may be that of a product, so it counts only in an event about a person.
    if (places.length > 0 || dataSubject === undefined) return places
    return resemblingFields(event.data, pointer).filter((other) => other !== personAt)
  })
  const all = outermost(rule.pseudonym ? [...values, ...names] : values)
  return { pointers: all.filter((pointer) => !isSealed(valueAt(event, pointer))), dataSubject, hasSeveral }
}

/** With a pseudonym, other fields of the data that repeat a value are sealed, too. Any other copy is an error. */
export function withoutCopies(event: JsonObject, plan: SealPlan, sourcePattern = '*'): SealPlan {
  const copies = clearCopies(event, plan, sourcePattern)
  if (copies.length === 0) return plan
  const place = copies.find(({ pointer }) => !(plan.pseudonym && pointer))?.attribute
  if (place === undefined)
    return { ...plan, pointers: outermost([...plan.pointers, ...copies.map(({ pointer }) => pointer!)]) }
  const message =
    `A value to be encrypted also appears in "${place}" of the event, where it could never be erased. ` +
    (place === 'subject'
      ? 'Leave it out there, or use a rule with "pseudonym".'
      : `Leave it out there${place === 'data' ? ', or encrypt it there, too' : ''}.`)
  throw new FormatError('bad-event', message, { place })
}

const withoutIndexes = (pointer: string): string => pointer.replace(/\/\d+(?=\/)/g, '')

const dotted = (pointer: string): string => `data${pointer.replaceAll('/', '.')}`

/** The place itself comes first, if the event has it. */
function placesOf(event: JsonObject, pointer: string): string[] {
  return [...(valueAt(event, pointer) === undefined ? [] : [pointer]), ...sameFields(event.data, pointer)]
}

function nameOf(person: Json | undefined): string | undefined {
  const name = typeof person === 'number' || person instanceof SpelledNumber ? JSON.stringify(person) : person
  return typeof name === 'string' && isText(name, ATTRIBUTE_BYTES_MAX) ? name : undefined
}

/** Without repeats, and without what is sealed as a part of another value. */
function outermost(pointers: readonly string[]): string[] {
  const all = new Set(pointers)
  const isWithin = (pointer: string) => {
    for (let at = pointer.indexOf('/'); at >= 0; at = pointer.indexOf('/', at + 1))
      if (all.has(pointer.slice(0, at))) return true
    return false
  }
  return [...all].filter((pointer) => !isWithin(pointer))
}

/** `data.user.email` is easier to write than the JSON Pointer `/user/email`, which can also name keys with dots. */
export function pointerOf(spelled: string): string {
  if (spelled.startsWith('/') || spelled === '') return spelled
  const [first, ...steps] = spelled.split('.')
  if (first === 'data') return steps.map((step) => `/${step}`).join('')
  const message = `Only values in the data of an event can be encrypted: write "data.email" or "/email", not ${JSON.stringify(spelled)}.`
  throw new OperationError('usage', message)
}
