/**
 * An entry of Google Cloud's audit logs, which are Admin Activity, Data Access, System Event and Policy Denied:
 * https://cloud.google.com/logging/docs/audit/understanding-audit-logs
 */
import type { Json, JsonObject } from '../../../src/json.ts'
import { at, known, objectsAt, textAt } from '../../capture/members.ts'
import type { Happening } from './event.ts'
import { pick, timeOf } from './fields.ts'
import { GOOGLE_AUDIT } from './log-records.evidence.ts'

export const googleSource = 'https://cloudaudit.googleapis.com'

/** No requests, answers, texts, IP addresses and e-mail addresses of persons. */
const FIELDS = {
  '': ['insertId', 'severity'],
  protoPayload: ['serviceName', 'methodName'],
  'protoPayload.status': ['code'],
  'protoPayload.authenticationInfo': ['serviceAccountKeyName'],
  // Of VPC Service Controls.
  'protoPayload.metadata': ['violationReason', 'vpcServiceControlsUniqueId', 'dryRun'],
} satisfies Record<string, readonly string[]>

const LIST_MAX = 10

/** A service account, a job of a CI system, or everybody. */
const IMPERSONAL = /\.gserviceaccount\.com$|\/workloadIdentityPools\/|^all(?:Authenticated)?Users$/

/**
 * What an entry of the log says, from Pub/Sub and from files.
 * @param otherwise the source of entries that do not name their project
 */
export function googleHappening(entry: JsonObject, base: string, otherwise = base): Happening {
  // Such as `projects/acme/logs/cloudaudit.googleapis.com%2Factivity`.
  const name = textAt(entry, 'logName') ?? ''
  const [owner] = /^\w+\/[\w.:-]+(?=\/logs\/)/.exec(name) ?? []
  const [log = 'unknown'] = /(?<=\/|%2F)[\w-]{1,64}$/.exec(name) ?? []
  const payload = at(entry, 'protoPayload')
  const source = owner === undefined ? otherwise : `${base}/${owner}`
  const who = textAt(at(payload, 'authenticationInfo'), 'principalEmail', 'principalSubject') ?? ''
  return {
    source,
    type: GOOGLE_AUDIT + log,
    // As in the CloudEvents that Google makes of these entries.
    subject: [textAt(payload, 'serviceName') ?? source, ...resourceIn(payload)].join('/'),
    time: timeOf(entry.timestamp, entry.receiveTimestamp),
    data: {
      ...pick(entry, FIELDS),
      ...known({
        principal: IMPERSONAL.test(who) ? who : undefined,
        permissions: listOf(payload, 'authorizationInfo', (each) =>
          pick(each, { '': ['permission', 'granted'] }),
        ),
        // Who may do what from now on.
        bindings: listOf(payload, 'serviceData.policyDelta.bindingDeltas', (each) => ({
          ...pick(each, { '': ['action', 'role'] }),
          ...known({ member: memberIn(each) }),
        })),
        constraints: listOf(payload, 'policyViolationInfo.orgPolicyViolationInfo.violationInfo', (each) =>
          pick(each, { '': ['constraint'] }),
        ),
      }),
    },
  }
}

/** The parts of the resource's name, up to the first one that a person has chosen or that names a person. */
function resourceIn(payload: Json | undefined): string[] {
  const name = at(payload, 'resourceName')
  const parts = typeof name === 'string' ? name.toWellFormed().split('/') : []
  const end = parts.findIndex(
    (part, i) =>
      /^(?:objects|users|accounts)$/.test(parts[i - 1] ?? '') || (/@/.test(part) && !IMPERSONAL.test(part)),
  )
  return end < 0 ? parts : parts.slice(0, end)
}

/** Such as `serviceAccount:ci@acme.iam.gserviceaccount.com` and `allUsers`, but only `user` of `user:jane@acme.example`. */
function memberIn(binding: JsonObject): string | undefined {
  const member = textAt(binding, 'member')
  return member === undefined || IMPERSONAL.test(member) ? member : /^\w+(?=:)/.exec(member)?.[0]
}

function listOf(
  value: Json | undefined,
  path: string,
  itemOf: (item: JsonObject) => JsonObject,
): JsonObject[] | undefined {
  const items = objectsAt(value, path).slice(0, LIST_MAX).map(itemOf)
  return items.length > 0 ? items : undefined
}
