/** Compiles the project's own JSON Schemas into functions that check values. */
import { Ajv, type ValidateFunction } from 'ajv'

/**
 * Compiling the meta-schema and optimizing the generated code would take a tenth of a node's startup. Strict mode still
 * refuses unknown keywords, and values of the wrong type.
 */
const ajv = new Ajv({
  strict: true,
  allowUnionTypes: true,
  verbose: true,
  meta: false,
  validateSchema: false,
  code: { optimize: false },
})

/** Compiles each schema object once, and keeps the result for as long as the process runs. */
export function compileSchema<T>(schema: object): ValidateFunction<T> {
  return ajv.compile<T>(schema)
}
