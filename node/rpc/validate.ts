/** Checks parameters against their schema, compiled at the first call. An error is one sentence. */
import type { ErrorObject, ValidateFunction } from 'ajv'
import type { TSchema } from 'typebox'
import type { Json, JsonObject } from '../../src/json.ts'
import { type RpcError, rpcError } from '../api/errors.ts'
import { compileSchema } from '../platform/compile-schema.ts'

/** Returns the parameters if they match the schema. Throws RpcError `invalid-params`. */
export type ParamsCheck = (params: Json | undefined) => JsonObject

export function compileParams(schema: TSchema): ParamsCheck {
  let fits: ValidateFunction<JsonObject> | undefined
  return (params = {}) => {
    if (Array.isArray(params)) {
      throw rpcError('invalid-params', 'Send the parameters by name, as an object, not as a list.')
    }
    fits ??= compileSchema<JsonObject>(schema)
    if (fits(params)) return params
    throw invalidParams(fits.errors?.[0])
  }
}

function invalidParams(error: ErrorObject | undefined): RpcError {
  const path = error?.instancePath ?? ''
  return rpcError('invalid-params', describeError(error), path === '' ? {} : { path })
}

function describeError(error: ErrorObject | undefined): string {
  const where = error?.instancePath ? `"${error.instancePath.slice(1)}"` : 'The parameters'
  switch (error?.keyword) {
    case 'additionalProperties':
      return `There is no parameter ${JSON.stringify(String(error.params.additionalProperty).slice(0, 64))}.`
    case 'required':
      return `The parameter "${error.params.missingProperty}" is missing.`
    case 'minProperties':
    case 'maxProperties':
      return 'Give exactly one of the parameters of this method.'
    case 'enum':
      return `${where} must be one of: ${error.params.allowedValues.join(', ')}.`
    case 'pattern':
      return `${where} does not match the pattern in its schema (see rpc.discover).`
    default:
      return `${where} ${error?.message ?? 'are invalid'}.`
  }
}
