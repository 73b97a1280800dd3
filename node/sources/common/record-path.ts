/** Paths into a JSON record, as people know them from jq, JSONPath and JSON Pointer: `agent[requestor=true].who.name`. */
import { FormatError } from '../../../src/errors.ts'
import { parseExactJson, SpelledNumber } from '../../../src/exact-json.ts'
import { isObject, type Json, type JsonObject } from '../../../src/json.ts'
import { matches } from '../../../src/ledger/pattern.ts'

/** A name or an index, or a filter that keeps the items whose value at `path` matches `pattern`. */
type Step = string | { readonly path: RecordPath; readonly pattern: string }
export type RecordPath = readonly Step[]

const STEP =
  /\.?(?:([^.[\]{}"'“”‘’*]+)|"([^"]*)"|\[(?:(\d+)|"([^"]*)"|'([^']*)'|\*?|([^[\]=?!<>]+)==?([^[\]]*))\])/y

/** Throws FormatError. */
export function readPath(written: string): RecordPath {
  const spelled = written.trim()
  if (spelled.startsWith('/')) {
    const names = spelled.split('/').slice(1)
    return names.map((name) => name.replaceAll('~1', '/').replaceAll('~0', '~'))
  }
  if (spelled === '$' || spelled === '.') return []
  const steps: Step[] = []
  let at = /^\$[.[]/.test(spelled) ? 1 : 0
  do {
    STEP.lastIndex = at
    const [all, name, quoted, index, inDouble, inSingle, field, pattern = ''] = STEP.exec(spelled) ?? []
    if (all === undefined) {
      const examples = 'user.name, items[0].id or agent[role=author].name'
      throw new FormatError('bad-field', `${JSON.stringify(written)} is not a path such as ${examples}.`)
    }
    at += all.length
    const step = name ?? quoted ?? index ?? inDouble ?? inSingle
    if (step !== undefined) steps.push(step)
    else if (field !== undefined)
      steps.push({ path: readPath(field), pattern: pattern.trim().replace(/^(["'])(.*)\1$/, '$2') })
  } while (at < spelled.length)
  return steps
}

/** A path that meets a list without an index continues in each item. `null` counts as absent. */
export function valuesAt(value: Json | undefined, path: RecordPath, from = 0): Json[] {
  if (value === undefined || value === null) return []
  const step = path[from]
  if (step === undefined) return [value]
  if (Array.isArray(value)) {
    const isIndex = typeof step === 'string' && /^\d+$/.test(step)
    if (isIndex) return valuesAt(value[Number(step)], path, from + 1)
    return value.flatMap((item) => valuesAt(item, path, from))
  }
  if (!isObject(value)) return []
  if (typeof step === 'string') return valuesInMember(value, path, from)
  const texts = valuesAt(value, step.path).flat().map(scalarText)
  const fits = texts.some((text) => text !== undefined && matches(step.pattern, text))
  return fits ? valuesAt(value, path, from + 1) : []
}

/** Loggers write `{"user.name": …}` as well as `{"user": {"name": …}}`. */
function valuesInMember(value: JsonObject, path: RecordPath, from: number): Json[] {
  for (let end = from + 1; typeof path[end - 1] === 'string'; end++) {
    const name = path.slice(from, end).join('.')
    const found = Object.hasOwn(value, name) ? valuesAt(value[name], path, end) : []
    if (found.length > 0) return found
  }
  return []
}

/** Exporters pad texts and write 4711 as 4711.0, which must not make another person or status of it. */
export function normalized(value: Json): Json {
  if (typeof value === 'string') return value.trim()
  if (!(value instanceof SpelledNumber)) return value
  return parseExactJson(value.spelled.replace(/\.0+$/, ''), value.spelled.length)
}

/** A text, a number with all its digits, `true` or `false`. */
export function scalarText(value: Json): string | undefined {
  if (value === null || Array.isArray(value) || isObject(value)) return undefined
  return typeof value === 'string' ? value.trim() : JSON.stringify(normalized(value))
}
