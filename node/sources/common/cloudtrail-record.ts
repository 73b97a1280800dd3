/**
 * Makes the event of a record of AWS CloudTrail, from its log files and from EventBridge:
 * https://docs.aws.amazon.com/awscloudtrail/latest/userguide/cloudtrail-event-reference-record-contents.html
 */
import { hash } from 'node:crypto'
import { canonicalJson, isObject, type JsonObject } from '../../../src/json.ts'
import { at, known, objectsAt, textAt } from '../../capture/members.ts'
import { eventOf } from './event.ts'
import { pick, timeOf, wordAt } from './fields.ts'

/** How the types of these events begin. */
export const CLOUDTRAIL = 'com.amazonaws.cloudtrail.'

/** No parameters, answers, messages, addresses, names of users and sessions, and no access keys. */
const FIELDS = {
  '': ['eventSource', 'eventName', 'eventCategory', 'errorCode', 'readOnly', 'sharedEventID'],
  userIdentity: ['type', 'accountId', 'invokedBy'],
  'userIdentity.sessionContext.attributes': ['mfaAuthenticated'],
  insightDetails: ['state', 'eventSource', 'eventName', 'insightType'],
  // Aggregated events summarize the calls of five minutes.
  timeWindow: ['windowStart', 'windowEnd'],
} satisfies Record<string, readonly string[]>

/** Who has given the session. If it was a user, the address has the name. */
const ISSUER = 'userIdentity.sessionContext.sessionIssuer'

/** Resources whose names people do not make from names of persons, as they do with objects in buckets. */
const NAMED = /^AWS::(?:S3::Bucket|KMS::Key|Lambda::Function|DynamoDB::Table|IAM::Role|EC2::\w+|RDS::\w+)$/
const RESOURCES_MAX = 10

/**
 * The digest by which the ledger knows a whole record: that of its canonical form (RFC 8785), because EventBridge and log
 * files may order its members differently. Throws FormatError.
 */
export function recordDigest(record: JsonObject): string {
  return hash('sha256', canonicalJson(record), 'hex')
}

/** Throws FormatError. */
export function recordEvent(record: JsonObject): JsonObject {
  const sha256 = recordDigest(record)
  const account = textAt(record, 'recipientAccountId', 'userIdentity.accountId', 'accountId') ?? 'unknown'
  const region = wordAt(record, 'awsRegion') ?? 'unknown'
  const resources = objectsAt(record, 'resources')
    .flatMap((resource) =>
      NAMED.test(textAt(resource, 'type') ?? '') ? (textAt(resource, 'ARN') ?? []) : [],
    )
    .slice(0, RESOURCES_MAX)
  // The id of a user or role. After the colon comes the name of a session, which often is an e-mail address.
  const principal = /^[^:@]+/.exec(textAt(record, 'userIdentity.principalId') ?? '')?.[0]
  const isRole = textAt(record, `${ISSUER}.type`) === 'Role'
  const service = wordAt(record, 'eventSource', 'insightDetails.eventSource') ?? 'unknown'
  const call =
    wordAt(record, 'eventName', 'insightDetails.eventName') ?? (record.timeWindow ? 'aggregated' : 'unknown')
  return eventOf(
    { digest: sha256 },
    {
      id: wordAt(record, 'eventID', 'eventId'),
      source: `arn:aws:cloudtrail:${region}:${account}`,
      type: CLOUDTRAIL + (wordAt(record, 'eventType') ?? 'record'),
      subject: `${account}/${service}/${call}`,
      time: timeOf(
        record.eventTime,
        at(record, 'timeWindow.windowEnd'),
        at(record, 'timeWindow.windowStart'),
      ),
      data: {
        ...pick(record, isRole ? { ...FIELDS, [ISSUER]: ['arn'] } : FIELDS),
        ...known({ principal, resources: resources.length > 0 ? resources : undefined }),
        sha256,
      },
    },
  )
}

/** The record of CloudTrail in an event of EventBridge. */
export function recordIn({ detail }: JsonObject): JsonObject | undefined {
  return isObject(detail) &&
    typeof (detail.eventID ?? detail.eventId) === 'string' &&
    'eventVersion' in detail
    ? detail
    : undefined
}
