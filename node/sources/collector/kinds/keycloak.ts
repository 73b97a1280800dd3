/**
 * The log of a Keycloak server, as JSON. Its event listener writes there who has logged in, and what admins have changed:
 * https://www.keycloak.org/docs/latest/server_admin/#auditing-user-events
 */
import type { Json, JsonObject } from '../../../../src/json.ts'
import { textAt } from '../../../capture/members.ts'
import { pick, timeOf, wordAt } from '../../common/fields.ts'
import type { LogKind } from './kind.ts'

const KEYCLOAK = 'org.keycloak.'

/** No names of persons, addresses and sessions. */
const FIELDS = [
  ...['realmName', 'clientId', 'userId', 'error', 'auth_method', 'grant_type', 'identity_provider'],
  ...['resourceType', 'resourcePath'],
]

export const keycloak: LogKind = {
  types: KEYCLOAK,
  // The log does not say which server it is.
  source: undefined,
  identity: ['sequence', 'timestamp'],
  happeningOf(record, source) {
    const { loggerName, level, timestamp } = withPlainNames(record)
    const { message } = record
    const event =
      loggerName === 'org.keycloak.events' && typeof message === 'string' ? membersOf(message) : {}
    // Anybody can write anything into the name of a client that does not exist.
    if (event.error === 'client_not_found') delete event.clientId
    const [user, change] = [wordAt(event, 'type'), wordAt(event, 'operationType')]
    const who = textAt(event, 'userId')
    const subject = textAt(event, 'resourcePath') ?? (who && `users/${who}`)
    const kind = (user && `user.${user}`) ?? (change && `admin.${change}`)
    return {
      source,
      type: KEYCLOAK + (kind ?? `server.${wordAt({ level }, 'level') ?? 'unknown'}`),
      subject: subject ? `${source}/${subject}` : source,
      time: timeOf(timestamp),
      data: { ...pick({ loggerName }, { '': ['loggerName'] }), ...pick(event, { '': FIELDS }) },
    }
  },
}

/** With `--log-file-json-format=ecs`, these members have the names of the Elastic Common Schema. */
function withPlainNames(record: JsonObject): Record<'loggerName' | 'level' | 'timestamp', Json> {
  return {
    loggerName: record.loggerName ?? record['log.logger'] ?? null,
    level: record.level ?? record['log.level'] ?? null,
    timestamp: record.timestamp ?? record['@timestamp'] ?? null,
  }
}

/**
 * Reads `type="LOGIN", userId="…"`. Keycloak writes a quote in a name as `\"`, but a backslash as it is. So after the first
 * backslash nobody can tell its own words from those of somebody who tries to log in.
 */
function membersOf(message: string): JsonObject {
  const [certain] = message.split('\\')
  // A search that begins in the middle of words takes hours for a name of 1 MB.
  const members = [...certain!.matchAll(/\b(\w+)="([^"]*)"/g)]
    .filter(([, , value]) => value !== 'null')
    // Users who are kept elsewhere have their name in their id: f:ID:jane.
    .map(([, name, value]) => [name!, value!.replace(/(?<=^|\/)(f:[^:/]+):[^/]*/, '$1')])
  return Object.fromEntries(members)
}
