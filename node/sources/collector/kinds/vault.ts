/**
 * The file of Vault's audit device, which has a line for each request and one for its answer:
 * https://developer.hashicorp.com/vault/docs/audit
 */
import type { JsonObject } from '../../../../src/json.ts'
import { at, known, textAt, textsAt } from '../../../capture/members.ts'
import { pick, timeOf, wordAt } from '../../common/fields.ts'
import type { LogKind } from './kind.ts'

const VAULT = 'com.hashicorp.vault.'

/** No tokens, data, addresses and names of persons, also if Vault has written their HMAC. Persons have the id of an entity. */
const FIELDS = {
  request: ['id', 'operation', 'mount_type', 'mount_point'],
  auth: ['entity_id', 'token_type'],
  'auth.policy_results': ['allowed'],
} satisfies Record<string, readonly string[]>

const POLICIES_MAX = 50

/** What comes after these paths names persons, as in `auth/userpass/login/jane`. */
const OF_PERSONS = /^(?:auth|identity)\/.*?\/(?:login|users|name)(?=\/)/

export const vault: LogKind = {
  types: VAULT,
  // Vault does not say which server it is.
  source: undefined,
  identity: ['request.id', 'type', 'time'],
  happeningOf(record, source) {
    const policies = textsAt(record, 'auth.policies')
    return {
      source,
      type: `${VAULT}${wordAt(record, 'type') ?? 'record'}.${wordAt(record, 'request.operation') ?? 'unknown'}`,
      subject: `${source}/${textAt(record, 'request.namespace.path') ?? ''}${pathIn(record)}`,
      time: timeOf(record.time),
      data: {
        ...pick(record, FIELDS),
        ...known({
          policies: policies.length > 0 ? policies.slice(0, POLICIES_MAX) : undefined,
          // The text may name persons.
          failed: hasFailed(record) || undefined,
        }),
      },
    }
  },
}

/**
 * Old versions write an empty `error` after a success. A refused login may have its error only in the data of the response,
 * where a stored secret can have a key of that name, too. So that counts only for auth methods.
 */
function hasFailed(record: JsonObject): boolean {
  const isSet = (path: string) => (at(record, path) ?? '') !== ''
  return isSet('error') || (pathIn(record).startsWith('auth/') && isSet('response.data.error'))
}

function pathIn(record: JsonObject): string {
  const path = at(record, 'request.path')
  return typeof path === 'string' ? (OF_PERSONS.exec(path)?.[0] ?? path).toWellFormed() : ''
}
