/**
 * Makes the event of a record of Azure Monitor, from storage and from Event Hubs: the activity log, the logs of Entra ID and those
 * of resources. https://learn.microsoft.com/azure/azure-monitor/platform/resource-logs-schema
 */
import { isObject, type Json, type JsonObject } from '../../../src/json.ts'
import { at, known, objectsAt, textAt } from '../../capture/members.ts'
import type { Happening } from './event.ts'
import { pick, timeOf, wordAt } from './fields.ts'
import { AZURE_MONITOR } from './log-records.evidence.ts'

const RESOURCES = 'https://management.azure.com'

/** No claims, addresses, names of persons and texts. Persons and applications have ids. */
const FIELDS = {
  '': [
    ...['operationName', 'operationVersion', 'category', 'correlationId'],
    ...['resultType', 'resultSignature', 'durationMs'],
  ],
  'identity.authorization': ['action'],
  'identity.authorization.evidence': ['role', 'roleDefinitionId', 'principalId', 'principalType'],
} satisfies Record<string, readonly string[]>

/** In the activity log. */
const ACTIVITY = { properties: ['statusCode', 'eventCategory'] }

/** In the logs of Entra ID: https://learn.microsoft.com/graph/api/resources/signin and directoryaudit. */
const ENTRA = {
  properties: [
    ...['id', 'userId', 'appId', 'resourceId', 'servicePrincipalId', 'clientAppUsed', 'isInteractive'],
    ...['authenticationRequirement', 'conditionalAccessStatus', 'riskState', 'riskLevelDuringSignIn'],
    ...['activityDisplayName', 'operationType', 'loggedByService', 'result'],
  ],
  'properties.status': ['errorCode'],
  'properties.initiatedBy.user': ['id'],
  'properties.initiatedBy.app': ['appId', 'servicePrincipalId'],
} satisfies Record<string, readonly string[]>

const TARGETS_MAX = 10

/** The source of events about a resource, by its id: its subscription, or the tenant. Azure writes ids in any case. */
export function azureSource(resource: string, base = RESOURCES): string {
  return base + (/^\/[^/]+\/[^/]+/.exec(resource.toLowerCase())?.[0] ?? '')
}

/** @param source of records that name no resource, and the begin of all others */
export function azureHappening(given: JsonObject, source: string): Happening {
  const record = inCommonSchema(given)
  const resource = idOf(record.resourceId)
  const isEntra = resource.startsWith('/tenants/') || record.createdDateTime !== undefined
  const targets = objectsAt(record, 'properties.targetResources')
    .slice(0, TARGETS_MAX)
    .map((target) => pick(target, { '': ['id', 'type'] }))
  return {
    // The source identifies an event, so it must remain what it was for records that the ledger already has.
    source: azureSource(idOf(given.resourceId), source),
    type: AZURE_MONITOR + (wordAt(record, 'category') ?? 'record'),
    subject: resource || source,
    time: timeIn(record),
    data: {
      ...pick(record, { ...FIELDS, ...(isEntra ? ENTRA : ACTIVITY) }),
      ...known({
        targets: isEntra && targets.length > 0 ? targets : undefined,
        level: textAt(record, 'level'),
      }),
    },
  }
}

/** Azure writes ids in any case. */
const idOf = (value: Json | undefined): string =>
  typeof value === 'string' ? value.toLowerCase().toWellFormed() : ''

/** Some sign-in records have the columns of Log Analytics: capitalized, and without `properties`. */
function inCommonSchema(record: JsonObject): JsonObject {
  const members = Object.entries(record).map(([name, value]) => [
    name.charAt(0).toLowerCase() + name.slice(1),
    value,
  ])
  const common: JsonObject = { ...Object.fromEntries(members), ...record }
  const isFlat = common.createdDateTime !== undefined && !isObject(common.properties)
  return isFlat ? { ...common, properties: common } : common
}

const TIMES = [
  'time',
  'timeStamp',
  'timestamp',
  'properties.createdDateTime',
  'createdDateTime',
  'timeGenerated',
]

function timeIn(record: JsonObject): string | undefined {
  const values = TIMES.map((path) => at(record, path))
  return timeOf(...values, ...values.map(respelled))
}

/** RFC 3339 for `3/24/2022 2:42:35 PM`, and for times without an offset. Azure's logs are in UTC. */
function respelled(value: Json | undefined): string | undefined {
  if (typeof value !== 'string') return undefined
  const found =
    /^(\d\d?)\/(\d\d?)\/(\d{4}) (\d\d?)(:\d\d:\d\d(?:\.\d+)?)(?:\s([AP])M)?(?: ([+-]\d\d:\d\d))?$/.exec(value)
  if (!found) return `${value}Z`
  const [, month, day, year, hour, rest, half, offset = 'Z'] = found
  const hours = half === undefined ? Number(hour) : (Number(hour) % 12) + (half === 'P' ? 12 : 0)
  const two = (number: unknown) => String(number).padStart(2, '0')
  return `${year}-${two(month)}-${two(day)}T${two(hours)}${rest}${offset}`
}
