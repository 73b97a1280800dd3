/** The questions that a proof of completeness answers, and the rows of an epoch that each of them needs. */
import { FormatError } from '../errors.ts'
import { fields, isObject, type Json, oneOf, text } from '../json.ts'
import {
  isSubjectName,
  KEY_KINDS,
  KEYED_PAYLOAD_TYPES,
  type KeyedLeaf,
  keyedClaims,
  nameKey,
  pairInKey,
  SUBJECT_NAMES_MAX,
  subjectKey,
  subjectNameKey,
  textKey,
} from '../ledger/epoch-rows.ts'
import { MEMBER_NAME_BYTES_MAX } from '../ledger/names.ts'
import { matches } from '../ledger/pattern.ts'
import { ATTRIBUTE_BYTES_MAX } from '../limits.ts'

/** Asks for the entries that meet all of these conditions. It has at least one. */
export type Question = {
  /** Patterns, in which `*` matches any text. */
  readonly source?: string
  readonly type?: string
  /** Exact texts. */
  readonly subject?: string
  /** All subjects that begin with this text and `@`. Only epochs of protocol version 3 or later answer this. */
  readonly subjectName?: string
  /** A member's name, whichever keys it has had. */
  readonly submitter?: string
  /** Of the admins' leaves: member records, membership changes or decisions. */
  readonly payloadType?: string
  /** Entries with an event that describes a file. A node answers this, but `complete.json` cannot ask it. */
  readonly file?: true
  /** No entries, but the first and the last row of each type, which prove what types occur. Only a node answers this, too. */
  readonly types?: true
}

export const QUESTION_FIELDS = [
  'source',
  'type',
  'subject',
  'subjectName',
  'submitter',
  'payloadType',
] as const
export const QUESTIONS_MAX = 256

/** Throws FormatError. */
export function questionFromJson(value: Json | undefined): Question {
  const given = fields(value, 'A question', [], QUESTION_FIELDS)
  const names = QUESTION_FIELDS.filter((name) => Object.hasOwn(given, name))
  if (names.length === 0) {
    throw new FormatError('missing-field', `A question needs one of: ${QUESTION_FIELDS.join(', ')}.`)
  }
  const read = (name: (typeof QUESTION_FIELDS)[number]): string =>
    name === 'payloadType'
      ? oneOf(given[name], '"payloadType"', KEYED_PAYLOAD_TYPES)
      : text(given[name], `"${name}"`, name === 'submitter' ? MEMBER_NAME_BYTES_MAX : ATTRIBUTE_BYTES_MAX)
  if (names.includes('subjectName') && !isSubjectName(read('subjectName'))) {
    const message = `The name of a subject must have no "*", and at most ${SUBJECT_NAMES_MAX - 1} "@".`
    throw new FormatError('bad-field', message)
  }
  return Object.fromEntries(names.map((name) => [name, read(name)]))
}

/** A question to a node. Throws FormatError. */
export function queryFromJson(value: Json | undefined): Question {
  const isOnly = (name: string) => isObject(value) && value[name] === true && Object.keys(value).length === 1
  return isOnly('file') ? { file: true } : isOnly('types') ? { types: true } : questionFromJson(value)
}

/** In any order. The `expected` ones differ from each other. */
export function sameQuestions(expected: readonly Question[], given: readonly Question[]): boolean {
  const isGiven = (a: Question) => given.some((b) => QUESTION_FIELDS.every((name) => a[name] === b[name]))
  return expected.length === given.length && expected.every(isGiven)
}

/** Whether one event meets the question's conditions on source, type and subject. */
export function claimMatches(question: Question, claim: KeyedLeaf['claims'][number]): boolean {
  return (
    matches(question.source ?? '*', claim.source) &&
    matches(question.type ?? '*', claim.type) &&
    (question.subject === undefined || question.subject === claim.subject) &&
    (question.subjectName === undefined || claim.subject.startsWith(`${question.subjectName}@`))
  )
}

/** The claims of a leaf that meet all conditions of one of the questions. */
export function answersIn<Claim extends KeyedLeaf['claims'][number]>(
  { payloadType, submitter, claims }: Omit<KeyedLeaf, 'claims'> & { readonly claims: readonly Claim[] },
  questions: readonly Question[],
): Claim[] {
  const asked = questions.filter(
    (each) =>
      (each.submitter ?? submitter) === submitter && (each.payloadType ?? payloadType) === payloadType,
  )
  return claims.filter((claim: Claim) => asked.some((question) => claimMatches(question, claim)))
}

/** One condition of a question: a range of rows, and a test for those in it. */
export interface Lookup {
  readonly prefix: Uint8Array
  /** For a key that begins with `prefix`. */
  readonly accepts: (key: Uint8Array) => boolean
  /** The rows between two keys that pass it may be left out. */
  readonly skipsBetween?: (one: Uint8Array, other: Uint8Array) => boolean
  /** A missing row means nothing unless the epoch shows that it has the names of subjects. */
  readonly needsNames?: boolean
  /** The sum of the counts that a leaf has in the accepted rows. */
  readonly countIn: (leaf: KeyedLeaf) => number
}

export function lookupsOf({
  source,
  type,
  subject,
  subjectName,
  submitter,
  payloadType,
  file,
  types,
}: Question): Lookup[] {
  const lookups: Lookup[] = []
  const exact = (prefix: Uint8Array, countIn: Lookup['countIn'], needsNames = false): void => {
    lookups.push({ prefix, accepts: (key) => key.length === prefix.length, countIn, needsNames })
  }
  if (source !== undefined || type !== undefined) lookups.push(pairLookup(source ?? '*', type ?? '*'))
  if (subject !== undefined) exact(subjectKey(subject), (leaf) => countMatching({ subject }, leaf))
  if (subjectName !== undefined)
    exact(subjectNameKey(subjectName), (leaf) => countMatching({ subjectName }, leaf), true)
  if (submitter !== undefined) {
    exact(nameKey(KEY_KINDS.submitter, submitter), (leaf) =>
      leaf.submitter === submitter ? keyedClaims(leaf).length : 0,
    )
  }
  if (payloadType !== undefined) {
    exact(nameKey(KEY_KINDS.payloadType, payloadType), (leaf) => Number(leaf.payloadType === payloadType))
  }
  if (file) {
    exact(Uint8Array.of(KEY_KINDS.file), (leaf) => keyedClaims(leaf).filter(({ hasFile }) => hasFile).length)
  }
  if (types)
    lookups.push({
      prefix: Uint8Array.of(KEY_KINDS.type),
      accepts: () => false,
      skipsBetween: isSameType,
      countIn: () => 0,
    })
  return lookups
}

/** Rows are sorted, so all between two rows of one type have that type. A zero byte ends it. */
function isSameType(one: Uint8Array, other: Uint8Array): boolean {
  for (let i = 0; i < one.length && one[i] === other[i]; i++) if (one[i] === 0) return true
  return false
}

/** Takes the longer prefix, which usually has fewer rows. */
function pairLookup(source: string, type: string): Lookup {
  const bySource = pairPrefix(KEY_KINDS.source, source, type)
  const byType = pairPrefix(KEY_KINDS.type, type, source)
  return {
    prefix: byType.length > bySource.length ? byType : bySource,
    accepts(key) {
      const pair = pairInKey(key)
      if (!pair) throw new FormatError('bad-field', 'A row has an invalid key.')
      return matches(source, pair.source) && matches(type, pair.type)
    },
    countIn: (leaf) => countMatching({ source, type }, leaf),
  }
}

function pairPrefix(kind: number, outer: string, inner: string): Uint8Array {
  return textKey(kind, `${outer}\0${inner}`.split('*', 1)[0]!)
}

function countMatching(question: Question, leaf: KeyedLeaf): number {
  return keyedClaims(leaf).filter((claim) => claimMatches(question, claim)).length
}
