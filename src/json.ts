/** Strict JSON: reads I-JSON (RFC 7493), writes canonical JSON (RFC 8785), and gives typed access to fields. */
import canonicalize from 'canonicalize'
import { equalBytes, exceedsUtf8, fromUtf8, utf8 } from './bytes.ts'
import { FormatError } from './errors.ts'
import { JSON_DEPTH_MAX } from './limits.ts'

export type Json = null | boolean | number | string | Json[] | { [key: string]: Json }
export type JsonObject = { [key: string]: Json }

/**
 * Parses a JSON text. Rejects some texts that `JSON.parse` accepts: duplicate names in an object, lone surrogates,
 * numbers outside the range of a double, nesting deeper than JSON_DEPTH_MAX, invalid UTF-8, and input longer than
 * `bytesMax`. Throws FormatError.
 */
export function parseJson(input: Uint8Array | string, bytesMax: number): Json {
  return parseNoting(input, bytesMax).value
}

export interface Noted {
  readonly text: string
  readonly value: Json
  /** The first number that `JSON.stringify` would spell in another way. */
  readonly respelled: string | undefined
  /** Whether a name in the text has a backslash: see `readValue`. */
  readonly hasEscapedName: boolean
}

/** Like `parseJson`, and says what its callers have to know of the text. */
export function parseNoting(input: Uint8Array | string, bytesMax: number): Noted {
  if (typeof input === 'string' ? exceedsUtf8(input, bytesMax) : input.length > bytesMax) {
    throw new FormatError('too-large', `The JSON text exceeds ${bytesMax} bytes.`, { length: input.length })
  }
  const text = typeof input === 'string' ? input : fromUtf8(input)
  return parseOrdinary(text) ?? parseThoroughly(text)
}

/** Like `parseNoting`, for any text. It alone decides why a text is rejected. */
export function parseThoroughly(text: string): Noted {
  const noted = scan(text)
  try {
    const value = JSON.parse(text) as Json
    return { text, value: noted.hasEscapedName ? readValue(text, Number) : value, ...noted }
  } catch (cause) {
    throw new FormatError('json-syntax', 'The text is not valid JSON.', {}, { cause })
  }
}

const ESCAPED_SURROGATE = /\\u[dD][89a-fA-F]/

/**
 * Parses a valid text without escaped names and escaped surrogates, and returns undefined for any other. It allocates nothing
 * but the value: an object with a duplicate name has fewer members than its text has colons.
 */
export function parseOrdinary(text: string): Noted | undefined {
  let backslash = text.indexOf('\\')
  if (!text.isWellFormed() || (backslash >= 0 && ESCAPED_SURROGATE.test(text))) return undefined
  let respelled: string | undefined
  let isEscaped = false
  let depth = 0
  let colons = 0
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i)
    if (code === 0x22) {
      i = closingQuote(text, i)
      if (i < 0) return undefined
      isEscaped = backslash >= 0 && backslash < i
      if (isEscaped) backslash = text.indexOf('\\', i)
    } else if (code === 0x3a) {
      if (isEscaped) return undefined
      colons++
    } else if (code === 0x7b || code === 0x5b) {
      if (++depth > JSON_DEPTH_MAX) return undefined
    } else if (code === 0x7d || code === 0x5d) {
      if (--depth < 0) return undefined
    } else if (code === 0x2d || (code >= 0x30 && code <= 0x39)) {
      const spelled = text.slice(i, numberEnd(text, i) + 1)
      const value = Number(spelled)
      if (!Number.isFinite(value)) return undefined
      if (String(value) !== spelled) respelled ??= spelled
      i += spelled.length - 1
    }
  }
  let value: Json
  try {
    value = JSON.parse(text) as Json
  } catch {
    return undefined
  }
  return countMembers(value) === colons ? { text, value, respelled, hasEscapedName: false } : undefined
}

/** The members of all objects in a value. */
function countMembers(value: Json): number {
  if (typeof value !== 'object' || value === null) return 0
  const items = Array.isArray(value) ? value : Object.values(value)
  let members = items === value ? 0 : items.length
  for (const item of items) if (typeof item === 'object') members += countMembers(item)
  return members
}

/**
 * Reads a valid JSON text name by name. The V8 of Node 24 (13.6) can take the name "\n" for "\\", depending on what the process
 * has parsed before. So nodes would disagree about an entry with such a name.
 * @param numberOf returns what stands for a number, by its spelling
 */
export function readValue(text: string, numberOf: (spelled: string) => Json): Json {
  let at = 0
  // The text is valid, so what is between two tokens can be skipped.
  const next = () => {
    while (' \t\r\n,:'.includes(text[at]!)) at++
    return text[at]
  }
  const readText = () => {
    const start = at
    at = stringEnd(text, start) + 1
    return unescapeString(text.slice(start, at))
  }
  const read = (): Json => {
    const first = next()
    if (first === '"') return readText()
    if (first === '[') {
      const items: Json[] = []
      for (at++; next() !== ']'; ) items.push(read())
      at++
      return items
    }
    if (first === '{') {
      const members: [string, Json][] = []
      for (at++; next() !== '}'; ) members.push([readText(), read()])
      at++
      return Object.fromEntries(members)
    }
    const start = at
    while (at < text.length && /[-+.\w]/.test(text[at]!)) at++
    const token = text.slice(start, at)
    return /^[a-z]/.test(token) ? (JSON.parse(token) as Json) : numberOf(token)
  }
  return read()
}

/** Encodes a JSON value in canonical form (RFC 8785), in UTF-8. */
export function canonicalJson(value: Json): Uint8Array {
  let text: string | undefined
  try {
    text = canonicalize(value)
  } catch (cause) {
    throw new FormatError('bad-field', 'The value has no canonical JSON form (RFC 8785).', {}, { cause })
  }
  if (text === undefined) throw new FormatError('bad-field', 'The value has no JSON form.')
  return utf8(text)
}

/** Parses JSON that must be in canonical form (RFC 8785), so that each value has one encoding. */
export function parseCanonicalJson(bytes: Uint8Array, bytesMax: number): Json {
  const value = parseJson(bytes, bytesMax)
  if (!equalBytes(canonicalJson(value), bytes)) {
    throw new FormatError('json-not-canonical', 'The JSON is not in canonical form (RFC 8785).')
  }
  return value
}

/** Checks in one pass what JSON.parse does not report; JSON.parse checks the syntax. */
function scan(text: string): Pick<Noted, 'respelled' | 'hasEscapedName'> {
  let respelled: string | undefined
  let hasEscapedName = false
  const names: (Set<string> | undefined)[] = []
  let nameExpected = false
  // Most texts have no string that could hold a lone surrogate.
  const isPlain = !text.includes('\\u') && text.isWellFormed()
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i)
    if (code === 0x22) {
      const end = stringEnd(text, i)
      if (isPlain && !nameExpected) {
        i = end
        continue
      }
      const raw = text.slice(i + 1, end)
      const value = raw.includes('\\') ? unescapeString(text.slice(i, end + 1)) : raw
      if (!value.isWellFormed()) throw new FormatError('bad-utf8', 'A string holds a lone surrogate.')
      const seen = names.at(-1)
      if (nameExpected && seen) {
        if (seen.has(value)) {
          throw new FormatError(
            'json-duplicate-key',
            `The object has the name ${JSON.stringify(value.slice(0, 64))} twice.`,
          )
        }
        seen.add(value)
        hasEscapedName ||= raw.includes('\\')
        nameExpected = false
      }
      i = end
    } else if (code === 0x7b || code === 0x5b) {
      if (names.length >= JSON_DEPTH_MAX) {
        throw new FormatError('json-too-deep', `JSON may be nested ${JSON_DEPTH_MAX} levels deep at most.`)
      }
      names.push(code === 0x7b ? new Set() : undefined)
      nameExpected = code === 0x7b
    } else if (code === 0x7d || code === 0x5d) {
      names.pop()
      nameExpected = false
    } else if (code === 0x2c) {
      nameExpected = names.at(-1) !== undefined
    } else if (code === 0x2d || (code >= 0x30 && code <= 0x39)) {
      const end = numberEnd(text, i)
      const spelled = text.slice(i, end + 1)
      const value = Number(spelled)
      if (!Number.isFinite(value)) throw badNumber(text, i, spelled)
      if (String(value) !== spelled) respelled ??= spelled
      i = end
    }
  }
  return { respelled, hasEscapedName }
}

function stringEnd(text: string, start: number): number {
  const end = closingQuote(text, start)
  if (end < 0) throw new FormatError('json-syntax', 'A JSON string does not end.')
  return end
}

/** Negative if the string that opens at `start` does not end. */
function closingQuote(text: string, start: number): number {
  for (let at = start + 1; ; at++) {
    at = text.indexOf('"', at)
    if (at < 0) return at
    let slashes = 0
    while (text.charCodeAt(at - 1 - slashes) === 0x5c) slashes++
    if (slashes % 2 === 0) return at
  }
}

function unescapeString(token: string): string {
  try {
    return JSON.parse(token) as string
  } catch (cause) {
    throw new FormatError('json-syntax', 'A JSON string is malformed.', {}, { cause })
  }
}

function numberEnd(text: string, start: number): number {
  let end = start
  while (end + 1 < text.length && '0123456789-+.eE'.includes(text[end + 1]!)) end++
  return end
}

function badNumber(text: string, start: number, spelled: string): FormatError {
  const before = text.slice(0, start)
  const line = before.split('\n').length
  const column = start - before.lastIndexOf('\n')
  const number = spelled.length > 40 ? `${spelled.slice(0, 40)}…` : spelled
  return new FormatError(
    'bad-field',
    `The number ${number} (line ${line}, column ${column}) is malformed or outside the range of IEEE doubles. ` +
      'Send it as a text, in quotes.',
    { number, line, column },
  )
}

// ---- typed access: `what` names the value in error messages

/** Is the value a JSON object? False for null, arrays and SpelledNumbers. */
export function isObject(value: unknown): value is JsonObject {
  if (typeof value !== 'object' || value === null) return false
  const prototype: unknown = Object.getPrototypeOf(value)
  return prototype === Object.prototype || prototype === null
}

/** Whether the value has objects and lists in more than `levels` levels. */
export function isDeeper(value: unknown, levels: number): boolean {
  const isList = Array.isArray(value)
  if (!isList && !isObject(value)) return false
  return levels === 0 || (isList ? value : Object.values(value)).some((item) => isDeeper(item, levels - 1))
}

export function object(value: Json | undefined, what: string): JsonObject {
  if (!isObject(value)) {
    throw new FormatError('bad-field', `${what} must be a JSON object.`)
  }
  return value
}

/** Checks that the value is an object with all `required` members, and no others except `optional` ones. */
export function fields(
  value: Json | undefined,
  what: string,
  required: readonly string[],
  optional: readonly string[] = [],
): JsonObject {
  const found = object(value, what)
  for (const name of required) {
    if (!Object.hasOwn(found, name))
      throw new FormatError('missing-field', `${what} lacks "${name}".`, { name })
  }
  for (const name of Object.keys(found)) {
    if (!required.includes(name) && !optional.includes(name)) {
      throw new FormatError(
        'unknown-field',
        `${what} has an unknown field ${JSON.stringify(name.slice(0, 64))}.`,
      )
    }
  }
  return found
}

export function array(value: Json | undefined, what: string, min: number, max: number): Json[] {
  if (!Array.isArray(value) || value.length < min || value.length > max) {
    throw new FormatError('bad-field', `${what} must be a list of ${min} to ${max} items.`)
  }
  return value
}

// Characters that CloudEvents 1.0 forbids in strings: U+0000 to U+001F, U+007F to U+009F, and Unicode
// noncharacters.
export const UNPRINTABLE = /[\p{Cc}\p{Noncharacter_Code_Point}]/u

/**
 * Checks for a non-empty string of at most `bytesMax` bytes of UTF-8, without control characters and noncharacters.
 */
export function text(value: Json | undefined, what: string, bytesMax: number): string {
  if (typeof value !== 'string' || value.length === 0 || exceedsUtf8(value, bytesMax)) {
    throw new FormatError('bad-field', `${what} must be a text of 1 to ${bytesMax} bytes.`)
  }
  if (UNPRINTABLE.test(value)) throw new FormatError('bad-field', `${what} holds a control character.`)
  return value
}

/** Whether `text` accepts the string. It spares a frequent caller the name for the error message. */
export function isText(value: string, bytesMax: number): boolean {
  return value.length > 0 && !exceedsUtf8(value, bytesMax) && !UNPRINTABLE.test(value)
}

export function texts(
  value: Json | undefined,
  what: string,
  min: number,
  max: number,
  bytesMax: number,
): string[] {
  return array(value, what, min, max).map((item) => text(item, what, bytesMax))
}

/** Checks for a whole number from 0 to 2^53 − 1. */
export function count(value: Json | undefined, what: string): number {
  if (typeof value !== 'number' || !Number.isSafeInteger(value) || value < 0 || Object.is(value, -0)) {
    throw new FormatError('bad-field', `${what} must be a whole number from 0 to 2^53 - 1.`)
  }
  return value
}

export function oneOf<T extends string>(value: Json | undefined, what: string, allowed: readonly T[]): T {
  const found = allowed.find((item) => item === value)
  if (found === undefined)
    throw new FormatError('bad-field', `${what} must be one of: ${allowed.join(', ')}.`)
  return found
}

/**
 * Reads a time in one of our own records, in milliseconds since 1970. Accepts only `YYYY-MM-DDTHH:MM:SS.mmmZ` from
 * 1970 to the end of 9999. Outside that range ECMAScript writes years with a sign, which RFC 3339 does not allow.
 */
export function instant(value: Json | undefined, what: string): number {
  const ms = typeof value === 'string' && value.length === 24 ? Date.parse(value) : Number.NaN
  if (!(ms >= 0) || formatInstant(ms) !== value) {
    throw new FormatError('bad-field', `${what} must be a UTC time such as 2026-01-31T12:00:00.000Z.`)
  }
  return ms
}

/** The time as our own records spell it. */
export function formatInstant(ms: number): string {
  return new Date(ms).toISOString()
}
