/** `qat node config check` finds what would stop a node at its start, and not only what the schema knows. */
import assert from 'node:assert/strict'
import { FEATURES } from '../../node/features/list.ts'
import { schemaFault } from '../../node/platform/check-schema.ts'
import { schemaOf } from '../../node/plugin/feature.ts'
import { QatError } from '../../src/errors.ts'
import type { JsonObject } from '../../src/json.ts'
import { scratch } from '../cli/run-qat.ts'

const SECRETS = [{ file: 'absent' }]

/** Settings that match the schema, and cannot be used. */
const UNUSABLE: Readonly<Record<string, readonly JsonObject[]>> = {
  qkd: [{ mode: 'prefer', server: 'https://127.0.0.1:8580', ca: 'absent', cert: 'absent', key: 'absent' }],
  witness: [{ witnesses: [{ key: 'x', url: 'https://witness.example' }] }],
  timestamps: [{ authorities: [{ url: 'https://tsa.example', roots: 'absent' }] }],
  alerts: [{ webhooks: [{ url: 'https://hook.example', secretFile: 'absent' }] }],
  login: [
    {
      issuer: 'http://id.example',
      clientId: 'qat',
      roles: [{ claim: 'groups', value: 'x', role: 'reader' }],
    },
  ],
  jobs: [
    { issuers: [{ issuer: 'http://gitlab.example', rules: [{ claims: { sub: 'x' }, sources: ['x'] }] }] },
  ],
  webhooks: [
    {
      hooks: [{ name: 'github', connector: 'github', secrets: SECRETS, source: 'https://github.com/acme/*' }],
    },
    { streams: [{ name: 'events', from: 'nats://127.0.0.1', source: '*' }] },
  ],
  cloudtrail: [
    { trails: [{ from: 'trail', queue: 'https://sqs.eu-west-1.amazonaws.com/1/trail' }] },
    { trails: [{ from: 'trail', keys: 'absent' }] },
  ],
  collector: [{ logs: [{ kind: 'kubernetes-audit', from: 'audit.log' }] }],
  postgres: [
    { outboxes: [{ from: 'mysql://db.example', table: 'audit', source: '//app' }] },
    { outboxes: [{ from: 'postgres://db.example', table: 'audit', source: '//app', mapping: 'absent' }] },
  ],
  vault: [{ rules: 'absent' }],
  tracing: [{ url: 'http://collector:99999/v1/traces' }],
  mirrors: [{ to: ['mysql://db.example'] }, { to: ['kafka://127.0.0.1:9092'] }],
}

describe('the check of settings', () => {
  const { path } = scratch()

  for (const each of FEATURES) {
    const { name, config, check } = each
    // The only setting of `sensitive` is a Boolean.
    if (!config || name === 'sensitive') continue
    it(`finds what ${name} cannot use`, async () => {
      for (const settings of UNUSABLE[name] ?? assert.fail('Give settings that cannot be used.')) {
        assert.equal(schemaFault(await schemaOf(each), settings), undefined)
        await assert.rejects(async () => check?.(path(), settings), QatError)
      }
    })
  }
})
