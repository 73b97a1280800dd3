/** Checks files that people write, such as qat.yaml, control maps and the rules of gates, against a JSON Schema. */
import type { ErrorObject } from 'ajv'
import { closestMatch } from 'leven'
import { FormatError } from '../../src/errors.ts'
import type { Json } from '../../src/json.ts'
import { compileSchema } from './compile-schema.ts'
import type { Path } from './yaml-text.ts'

export interface SchemaFault {
  /** The way to the value that is wrong. */
  readonly path: Path
  /** A sentence that names the field. */
  readonly why: string
}

/** The first fault of a value, or undefined if it matches the schema. @param place of the value in its file */
export function schemaFault(schema: object, value: Json, place: Path = []): SchemaFault | undefined {
  const fits = compileSchema(schema)
  if (fits(value)) return undefined
  const error = fits.errors![0]!
  const path = [...place, ...pathOf(error.instancePath)]
  const unknown = error.params.additionalProperty
  return { path: unknown === undefined ? path : [...path, unknown], why: describe(error, path) }
}

/** Throws FormatError, which names the field. @param place of the value in its file */
export function checkSchema(schema: object, value: Json, place: Path = []): void {
  const fault = schemaFault(schema, value, place)
  if (fault) throw new FormatError('bad-field', fault.why)
}

function describe({ keyword, params, message, parentSchema, data }: ErrorObject, path: Path): string {
  const field = path.length === 0 ? 'The file' : `"${fieldName(path)}"`
  switch (keyword) {
    case 'additionalProperties': {
      const name: string = params.additionalProperty
      const known = Object.keys(parentSchema?.properties ?? {})
      return `There is no field "${fieldName([...path, name.slice(0, 64)])}".${meant(name, known)}`
    }
    case 'required':
      return `The field "${fieldName([...path, params.missingProperty])}" is missing.`
    case 'enum':
      return `${field} must be one of: ${params.allowedValues.join(', ')}.${meant(String(data), params.allowedValues)}`
    default:
      return `${field} ${message ?? 'is invalid'}.`
  }
}

function meant(written: string, known: readonly string[]): string {
  const closest = closestMatch(written.slice(0, 64), known, { maxDistance: 3 })
  return closest === undefined ? '' : ` Did you mean "${closest}"?`
}

/** As people write it: `webhooks.hooks[0].name`. */
export function fieldName(path: Path): string {
  return path
    .map((step) => (typeof step === 'number' ? `[${step}]` : `.${step}`))
    .join('')
    .replace(/^\./, '')
}

/** From a JSON Pointer (RFC 6901). Digits are taken for an index. */
function pathOf(pointer: string): Path {
  const steps = pointer.split('/').slice(1)
  return steps.map((step) =>
    /^\d+$/.test(step) ? Number(step) : step.replaceAll('~1', '/').replaceAll('~0', '~'),
  )
}
