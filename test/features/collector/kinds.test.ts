/** What becomes of the lines of other systems. Those of Vault and Keycloak in logs/ are from real servers. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { googleCloudAudit } from '../../../node/sources/collector/kinds/google-cloud-audit.ts'
import { keycloak } from '../../../node/sources/collector/kinds/keycloak.ts'
import type { LogKind } from '../../../node/sources/collector/kinds/kind.ts'
import { vault } from '../../../node/sources/collector/kinds/vault.ts'
import { eventOf } from '../../../node/sources/common/event.ts'
import type { Json, JsonObject } from '../../../src/json.ts'
import { readEvent } from '../../../src/ledger/event.ts'

const recordsOf = (name: string) =>
  readFileSync(new URL(`logs/${name}.jsonl`, import.meta.url), 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as JsonObject)

/** The event, once the ledger's own rules have accepted it. */
function eventIn(kind: LogKind, record: JsonObject, source = kind.source!) {
  const happening = kind.happeningOf(record, source)
  readEvent({ time: '2026-01-31T12:00:00Z', ...eventOf({ digest: '0' }, happening) })
  assert.ok(happening.source.startsWith(source) && happening.type.startsWith(kind.types))
  return happening
}

describe('the audit logs of Google Cloud', () => {
  // https://cloud.google.com/logging/docs/audit/understanding-audit-logs#sample
  const entry = {
    protoPayload: {
      '@type': 'type.googleapis.com/google.cloud.audit.AuditLog',
      status: {},
      authenticationInfo: { principalEmail: 'jane@acme.example' },
      requestMetadata: { callerIp: '192.0.2.9', callerSuppliedUserAgent: 'canary' },
      serviceName: 'appengine.googleapis.com',
      methodName: 'SetIamPolicy',
      resourceName: 'projects/shop/services/web',
      authorizationInfo: [
        { resource: 'projects/shop', permission: 'resourcemanager.projects.setIamPolicy', granted: true },
      ],
      serviceData: {
        policyDelta: {
          bindingDeltas: [
            { action: 'ADD', role: 'roles/logging.privateLogViewer', member: 'user:jane@acme.example' },
            { action: 'ADD', role: 'roles/viewer', member: 'allUsers' },
          ],
        },
      },
      request: { resource: 'shop', policy: { bindings: [{ members: ['user:jane@acme.example'] }] } },
      response: { etag: 'canary' },
    },
    insertId: '53179D9A9B559.AD6ACC7.B40604EF',
    resource: { type: 'gae_app', labels: { project_id: 'shop' } },
    timestamp: '2019-05-27T16:24:56.135123456Z',
    severity: 'NOTICE',
    logName: 'projects/shop/logs/cloudaudit.googleapis.com%2Factivity',
  }
  const changed = (payload: JsonObject, members: JsonObject = {}) => {
    const { authenticationInfo, serviceName } = entry.protoPayload
    return eventIn(googleCloudAudit, {
      ...entry,
      protoPayload: { authenticationInfo, serviceName, ...payload },
      ...members,
    })
  }

  it('say who may do what from now on, without names of persons', () => {
    assert.deepEqual(eventIn(googleCloudAudit, entry), {
      source: 'https://cloudaudit.googleapis.com/projects/shop',
      type: 'com.google.cloud.audit.activity',
      subject: 'appengine.googleapis.com/projects/shop/services/web',
      time: '2019-05-27T16:24:56.135123456Z',
      data: {
        insertId: '53179D9A9B559.AD6ACC7.B40604EF',
        severity: 'NOTICE',
        protoPayload: { serviceName: 'appengine.googleapis.com', methodName: 'SetIamPolicy' },
        permissions: [{ permission: 'resourcemanager.projects.setIamPolicy', granted: true }],
        bindings: [
          { action: 'ADD', role: 'roles/logging.privateLogViewer', member: 'user' },
          { action: 'ADD', role: 'roles/viewer', member: 'allUsers' },
        ],
      },
    })
  })

  it('name service accounts and buckets, but neither objects nor accounts of persons', () => {
    const account = 'ci@shop.iam.gserviceaccount.com'
    const key = `projects/-/serviceAccounts/${account}/keys/7`
    const authenticationInfo = {
      principalEmail: account,
      serviceAccountKeyName: `//iam.googleapis.com/${key}`,
    }
    const { data, subject } = changed({ authenticationInfo, resourceName: key })
    assert.deepEqual([data.principal, subject], [account, `appengine.googleapis.com/${key}`])
    const subjects = {
      'projects/_/buckets/shop/objects/letter to jane.pdf': '/projects/_/buckets/shop/objects',
      'organizations/7/users/jane': '/organizations/7/users',
      'projects/shop/people/jane@acme.example/x': '/projects/shop/people',
    }
    for (const [resourceName, expected] of Object.entries(subjects))
      assert.equal(changed({ resourceName }).subject, `appengine.googleapis.com${expected}`)
  })

  it('name jobs of CI systems that have no service account', () => {
    const pool =
      '//iam.googleapis.com/projects/7/locations/global/workloadIdentityPools/github/subject/repo:acme/web'
    const person = '//iam.googleapis.com/locations/global/workforcePools/acme/subject/jane'
    const principalOf = (principalSubject: string) =>
      changed({ authenticationInfo: { principalSubject } }).data.principal
    assert.equal(principalOf(`principal:${pool}`), `principal:${pool}`)
    assert.equal(principalOf(`principal:${person}`), undefined)
  })

  it('tell which policy has denied a request', () => {
    const logName = 'organizations/7/logs/cloudaudit.googleapis.com%2Fpolicy'
    const metadata = {
      violationReason: 'NO_MATCHING_ACCESS_LEVEL',
      vpcServiceControlsUniqueId: 'u',
      x: 'canary',
    }
    const violationInfo = [{ constraint: 'constraints/gcp.resourceLocations', errorMessage: 'canary' }]
    const { source, type, data } = changed(
      {
        metadata,
        status: { code: 7, message: 'canary' },
        policyViolationInfo: { orgPolicyViolationInfo: { violationInfo } },
      },
      { logName },
    )
    assert.deepEqual(
      [source, type],
      ['https://cloudaudit.googleapis.com/organizations/7', 'com.google.cloud.audit.policy'],
    )
    assert.deepEqual(data.constraints, [{ constraint: 'constraints/gcp.resourceLocations' }])
    assert.deepEqual((data.protoPayload as JsonObject).status, { code: 7 })
    assert.doesNotMatch(JSON.stringify(data), /canary/)
  })

  it('may have lines of other logs', () => {
    for (const logName of ['projects/shop/logs/run.googleapis.com%2Fstderr', 'x', 7, undefined] as Json[]) {
      const { type } = eventIn(googleCloudAudit, { logName, textPayload: 'canary' } as JsonObject)
      assert.match(type, /^com\.google\.cloud\.audit\.(stderr|unknown)$/)
    }
  })
})

describe('the audit log of Vault', () => {
  const events = recordsOf('vault').map((record) => eventIn(vault, record, 'https://vault.example'))

  it('says who did what to which secret, and who could not log in', () => {
    const facts = events.map(({ type, subject, data }) => [type, subject, data.failed ?? false])
    const login = 'https://vault.example/auth/userpass/login'
    assert.deepEqual(facts, [
      ['com.hashicorp.vault.response.create', 'https://vault.example/secret/data/shop/db', false],
      ['com.hashicorp.vault.response.read', 'https://vault.example/secret/data/shop/db', false],
      ['com.hashicorp.vault.request.update', login, false],
      ['com.hashicorp.vault.response.update', login, false],
      ['com.hashicorp.vault.request.update', login, false],
      ['com.hashicorp.vault.response.update', login, true],
    ])
    assert.deepEqual(events[0]!.data.policies, ['root'])
    assert.ok((events[3]!.data.auth as JsonObject).entity_id)
  })

  it('keeps secrets, their HMACs and names of persons outside', () => {
    assert.doesNotMatch(JSON.stringify(events), /hmac|jane|127\.0/)
    const named = {
      path: 'identity/entity/name/jane-doe',
      namespace: { path: 'team/' },
    }
    const { subject } = eventIn(vault, { type: 'request', request: named }, 'https://vault.example')
    assert.equal(subject, 'https://vault.example/team/identity/entity/name')
  })
})

describe('the log of Keycloak', () => {
  const SOURCE = 'https://sso.example'
  const records = recordsOf('keycloak')
  const events = records.map((record) => eventIn(keycloak, record, SOURCE))
  const jane = 'bd1ea11f-2cf7-47bb-be80-4451657ee480'

  it('says who has logged in, and what admins have changed', () => {
    const facts = events.map(({ type, subject, data }) => [type, subject.slice(SOURCE.length), data.error])
    assert.deepEqual(facts, [
      ['org.keycloak.server.INFO', '', undefined],
      ['org.keycloak.admin.CREATE', `/users/${jane}`, undefined],
      ['org.keycloak.user.LOGIN_ERROR', `/users/${jane}`, 'invalid_user_credentials'],
      ['org.keycloak.user.LOGIN_ERROR', '', 'user_not_found'],
      ['org.keycloak.user.LOGIN_ERROR', '', undefined],
      ['org.keycloak.admin.ACTION', `/users/${jane}/reset-password`, undefined],
      ['org.keycloak.user.LOGIN', `/users/${jane}`, undefined],
      ['org.keycloak.user.LOGIN_ERROR', '', 'user_not_found'],
      ['org.keycloak.user.LOGIN_ERROR', '', undefined],
    ])
    assert.doesNotMatch(JSON.stringify(events), /"jane|127\.0|sessionId|token_id/)
  })

  it('does not believe what somebody writes into the name of a client', () => {
    const forged = records.filter(({ message }) => /clientId="(?:no|x)\\/.test(String(message)))
    assert.equal(forged.length, 2)
    for (const record of forged)
      assert.deepEqual(eventIn(keycloak, record, SOURCE).data, {
        loggerName: 'org.keycloak.events',
        realmName: 'shop',
      })
    const message = 'type="LOGIN_ERROR", clientId="x, userId=", userId="null", error="not_allowed"'
    const { data } = eventIn(keycloak, { loggerName: 'org.keycloak.events', message }, SOURCE)
    assert.deepEqual([data.clientId, data.userId, data.error], ['x, userId=', undefined, 'not_allowed'])
  })

  it('has no names of clients that do not exist, because anybody can write anything into them', () => {
    const message = 'type="LOGIN_ERROR", realmName="shop", clientId="canary", error="client_not_found"'
    const { data } = eventIn(keycloak, { loggerName: 'org.keycloak.events', message }, SOURCE)
    assert.doesNotMatch(JSON.stringify(data), /canary/)
  })

  it('has ids of persons without the names that some contain', () => {
    const message = 'operationType="UPDATE", userId="f:7:joe", resourcePath="users/f:7:jane/groups"'
    const { subject, data } = eventIn(keycloak, { loggerName: 'org.keycloak.events', message }, SOURCE)
    assert.deepEqual([subject, data.userId], [`${SOURCE}/users/f:7/groups`, 'f:7'])
  })
})
