/** Builds the OpenRPC document that `rpc.discover` returns from the table of methods (https://spec.open-rpc.org). */

import { Type } from 'typebox'
import { RPC_ERRORS, type RpcErrorName } from '../api/errors.ts'
import { SubscriptionEvent } from '../api/results.ts'
import { type Method, method } from './method.ts'
import type { Need } from './roles.ts'
import { params } from './schemas.ts'

/** The OpenRPC version that the document follows. */
const OPENRPC_VERSION = '1.3.2'
/** Version of this interface. A change that breaks correct clients raises the major version. */
const INTERFACE_VERSION = '1.0.0'

/**
 * Adds `rpc.discover`, which describes all methods, to `methods`.
 * @param paths the right that each path of the server needs; read at the first call
 */
export function withDiscovery(
  methods: readonly Method[],
  paths: Readonly<Record<string, Need>> = {},
): readonly Method[] {
  let document: object | undefined
  const all: readonly Method[] = [
    ...methods,
    method({
      name: 'rpc.discover',
      summary: 'Describes this interface (OpenRPC).',
      params: params({}),
      result: Type.Unsafe<object>({ type: 'object', description: 'An OpenRPC document' }),
      errors: [],
      needs: 'nothing',
      isIdempotent: true,
      reads: true,
      // Cached, since the methods never change.
      handle: () => {
        document ??= openRpcDocument(all, paths)
        return document
      },
    }),
  ]
  return all
}

export function openRpcDocument(methods: readonly Method[], paths: Readonly<Record<string, Need>>): object {
  return {
    openrpc: OPENRPC_VERSION,
    info: {
      title: 'Quantum Audit Trail',
      description:
        'JSON-RPC 2.0 over HTTP (POST /rpc) and WebSocket (/ws). Every error has a stable code in ' +
        'data.code. `x-needs` and `x-paths` name the permissions that callers need. ' +
        'A method with `x-idempotent` may be retried at any node.',
      version: INTERFACE_VERSION,
    },
    methods: methods.map(describe),
    'x-paths': paths,
    components: {
      schemas: { SubscriptionEvent },
      errors: Object.fromEntries(errorNames().map((name) => [name, describeError(name)])),
    },
  }
}

function describe(method: Method): object {
  return {
    name: method.name,
    summary: method.summary,
    'x-needs': method.needs,
    ...(method.isIdempotent && { 'x-idempotent': true }),
    tags: method.socketOnly ? [{ name: 'websocket' }] : [{ name: 'http' }, { name: 'websocket' }],
    paramStructure: 'by-name',
    params: describeParams(method),
    result: { name: 'result', schema: method.result },
    errors: errorsOf(method).map((name) => ({ $ref: `#/components/errors/${name}` })),
  }
}

function errorsOf({ errors, needs }: Method): readonly RpcErrorName[] {
  return [...errors, ...(needs === 'nothing' ? [] : (['unauthorized', 'forbidden'] as const)), 'rate-limited']
}

/** OpenRPC requires that required parameters come before optional ones. */
function describeParams({ params }: Method): object[] {
  const required = new Set(params.required)
  return Object.entries(params.properties)
    .map(([name, schema]) => ({ name, required: required.has(name), schema }))
    .sort((a, b) => Number(b.required) - Number(a.required))
}

function describeError(name: RpcErrorName): object {
  const { code, meaning } = RPC_ERRORS[name]
  return { code, message: meaning, data: name }
}

function errorNames(): RpcErrorName[] {
  return Object.keys(RPC_ERRORS) as RpcErrorName[]
}
