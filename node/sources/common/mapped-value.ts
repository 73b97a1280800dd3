/** One field of a mapping: where its value is in a record, and how it is translated. */
import { type Static, Type } from 'typebox'
import { errorMessage, FormatError } from '../../../src/errors.ts'
import { isObject, type Json, type JsonObject } from '../../../src/json.ts'
import { matches } from '../../../src/ledger/pattern.ts'
import { checkSchema, fieldName } from '../../platform/check-schema.ts'
import { csvRows } from '../../platform/csv.ts'
import type { Path } from '../../platform/yaml-text.ts'
import { readPath, scalarText, valuesAt } from './record-path.ts'

const Text = Type.Optional(Type.String({ minLength: 1, maxLength: 1_024 }))
const Choice = Type.Object(
  {
    path: Text,
    text: Text,
    needs: Text,
    pattern: Text,
    column: Type.Optional(Type.Integer({ minimum: 1 })),
    values: Type.Optional(Type.Record(Type.String(), Type.Union([Type.String(), Type.Null()]))),
  },
  { additionalProperties: false },
)
type Choice = Static<typeof Choice>

/** Empty if the record has nothing there. `unlisted` if `values` lacks its value, and `omitted` if that gives null. */
type Found = readonly Json[] | 'unlisted' | 'omitted'
/** @param data the fields that have been mapped so far */
type Read = (record: JsonObject, data: JsonObject) => Found

export interface MappedValue {
  /** Its paths, for messages. */
  readonly from: string
  readonly read: Read
}

/**
 * Reads a path, an object with options, or a list of these, of which the first with a value counts. Throws FormatError.
 * @param earlier the fields that `needs` may name
 */
export function readMappedValue(setting: Json, place: Path, earlier: readonly string[]): MappedValue {
  const isList = Array.isArray(setting) && setting.length > 0
  const choices = (isList ? setting : [setting]).map((each, i) => {
    const at = isList ? [...place, i] : place
    const choice = choiceOf(each, at)
    try {
      return { from: choice.path ?? choice.text, read: readerOf(choice, earlier) }
    } catch (cause) {
      throw new FormatError('bad-field', `"${fieldName(at)}": ${errorMessage(cause)}`, {}, { cause })
    }
  })
  return {
    from: [...new Set(choices.map(({ from }) => from))].join(' or '),
    read(record, data) {
      let none: Found = []
      for (const { read } of choices) {
        const found = read(record, data)
        if (typeof found === 'string') none = found
        else if (found.length > 0) return found
      }
      return none
    },
  }
}

function choiceOf(setting: Json, place: Path): Choice {
  if (typeof setting === 'string') return setting.includes('{') ? { text: setting } : { path: setting }
  // YAML reads `{id}` without quotes as an object.
  if (isObject(setting) && !Object.values(setting).includes(null)) {
    checkSchema(Choice, setting, place)
    if ('path' in setting !== 'text' in setting) return setting
  }
  const forms =
    'a path, a template in quotes such as "{table}/{row}", or an object with either "path" or "text"'
  throw new FormatError('bad-field', `"${fieldName(place)}" must be ${forms}.`)
}

function readerOf({ path, text, needs, pattern, column, values }: Choice, earlier: readonly string[]): Read {
  if (needs !== undefined && !earlier.includes(needs))
    throw new FormatError('bad-field', `"needs" must name an earlier field of "data", which ${needs} is not.`)
  const steps = path === undefined ? undefined : readPath(path)
  const take = steps ? (record: JsonObject) => valuesAt(record, steps) : templateOf(text!)
  const expression = pattern === undefined ? undefined : new RegExp(pattern, 's')
  const translate = values && translatorOf(values)
  return (record, data) => {
    if (needs !== undefined && !Object.hasOwn(data, needs)) return []
    const found = take(record).filter((value) => typeof value !== 'string' || value.trim() !== '')
    if (!expression && !column && !translate) return found
    let texts = found.flat().flatMap((value) => scalarText(value) ?? [])
    if (expression) texts = texts.flatMap((each) => expression.exec(each)?.slice(0, 2).at(-1) || [])
    if (column) texts = texts.flatMap((each) => cellOf(each, column) || [])
    if (!translate) return texts
    const translated = texts.map(translate)
    const kept = translated.filter((each) => typeof each === 'string')
    if (kept.length > 0 || texts.length === 0) return kept
    return translated.includes(undefined) ? 'unlisted' : 'omitted'
  }
}

/** A template has a value only if each of its paths has one. */
function templateOf(template: string): (record: JsonObject) => Json[] {
  const parts = template.split(/\{([^{}]*)\}/).map((part, i) => (i % 2 === 0 ? part : readPath(part)))
  if (template.includes('${') || parts.some((part) => typeof part === 'string' && /[{}]/.test(part)))
    throw new FormatError('bad-field', 'Put each path in single braces without "$", as in "{table}/{row}".')
  return (record) => {
    const texts = parts.map((part) =>
      typeof part === 'string' ? part : scalarText(valuesAt(record, part)[0] ?? null) || undefined,
    )
    return texts.includes(undefined) ? [] : [texts.join('')]
  }
}

/** An exact entry comes before the patterns. Letter case does not matter. */
function translatorOf(values: NonNullable<Choice['values']>): (text: string) => string | null | undefined {
  const entries = Object.entries(values).map(([from, to]) => [from.toLowerCase(), to] as const)
  return (text) => {
    const word = text.toLowerCase()
    return (entries.find(([from]) => from === word) ?? entries.find(([from]) => matches(from, word)))?.[1]
  }
}

function cellOf(row: string, column: number): string | undefined {
  try {
    const [first] = csvRows(row, ',')
    return first?.cells[column - 1]
  } catch (error) {
    if (error instanceof FormatError) return undefined
    throw error
  }
}
