/** Events as people read them: actor, action, outcome, phase and sentence. */
import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { PHASES } from '../../../node/capture/shorthand.ts'
import { ROWS_VERSION } from '../../../node/features/counts/rows.ts'
import { activitiesIn } from '../../../node/history/activity/activity.ts'
import { phaseOf } from '../../../node/history/activity/phase.ts'
import { DECLARATIONS } from '../../../node/sources/declarations.ts'
import { CONNECTORS } from '../../../node/sources/webhooks/connectors/list.ts'
import { PAYLOAD_TYPES } from '../../../src/ledger/payload-types.ts'
import { samplesOf } from '../../support/webhook-sender.ts'

function read(fields: object, submitter = 'ci') {
  const payload = Buffer.from(JSON.stringify({ source: '//ci', subject: 'web@1.4.2', ...fields }))
  return activitiesIn({ payloadType: PAYLOAD_TYPES.event, payload }, submitter, DECLARATIONS)[0]!
}

function firstSample(name: string) {
  const { headers = {}, body } = samplesOf(name).deliveries[0]!
  const delivery = { headers, covers: [], query: '', digest: '0', source: '/', fields: [] }
  return read(CONNECTORS[name]!.map({ ...delivery, body: Buffer.from(JSON.stringify(body)) })[0]!)
}

describe('the activity of an event', () => {
  const severities = { critical: 2, high: 0, medium: 0, low: 0, info: 0 }
  const cases = [
    [
      'deploy',
      { actor: 'dana', environment: 'production' },
      'dana deployed web 1.4.2 to production',
      'success',
      'deploy',
    ],
    ['deploy.failed', {}, 'Failed to deploy web 1.4.2', 'failure', 'deploy'],
    ['deploy.started', {}, 'Reported a deployment of web 1.4.2', 'skipped', 'deploy'],
    ['test.unit', { outcome: 'failed' }, 'Tested web 1.4.2 (failed)', 'failure', 'test'],
    ['scan.report', { severities }, 'Scanned web 1.4.2 with 2 critical findings', 'success', 'test'],
    ['gate.refused', { actor: 'priya' }, 'the gate refused the release of web 1.4.2', 'failure', 'release'],
    ['login.failed', { actor: 'eve' }, 'eve failed to log in to web 1.4.2', 'failure', 'operate'],
    [
      'com.github.issues.closed',
      { sender: { login: 'mei' } },
      'mei closed issue web 1.4.2',
      undefined,
      'plan',
    ],
    ['qkd.link.degraded', {}, 'Link degraded, web 1.4.2', undefined, 'monitor'],
  ] as const
  for (const [type, data, ...expected] of cases) {
    it(`reads ${type} as "${expected[0]}"`, () => {
      const { sentence, outcome, phase } = read({ type, data })
      assert.deepEqual([sentence, outcome, phase], expected)
    })
  }

  it('says what is unusual about the events of gates', () => {
    const said = (type: string, data: object, subject = 'web@1') => read({ type, data, subject }).sentence
    const [scope, commit] = [{ finding: 'CVE-1', by: 'ines' }, 'a'.repeat(40)]
    const snapshot = {
      asked: 7,
      part: 1,
      parts: 1,
      running: 1,
      results: [{ name: 'web', verdict: 'refused' }],
    }
    const branch = { repository: 'web', branch: 'main' }
    const comparison = { ...branch, since: commit, tip: commit, commits: 5, unreported: 2, late: [] }
    assert.deepEqual(
      [
        said('exception.granted', { ...scope, reason: 'No fix', seconds: 60 }),
        said('exception.withdrawn', scope),
        said('gate.passed', { needs: [{ exceptions: [{ entry: 1 }] }] }),
        said('gate.warned', {}),
        said('snapshot.taken', snapshot, 'production'),
        said('reconciliation.unreported', { ...branch, commit }, 'web:main'),
        said('reconciliation.finished', comparison, 'web:main'),
      ],
      [
        'ines granted an exception for web 1 (CVE-1)',
        'ines withdrew an exception for web 1 (CVE-1)',
        'the gate allowed the release of web 1 by exception',
        'the gate would have refused web 1 (warning mode)',
        'the gate recorded what runs in production (1 image without a pass)',
        'Found an unreported commit in web:main (aaaaaaaaaaaa)',
        'Reconciled web:main (2 unreported commits)',
      ],
    )
  })

  it('names the holder of a token only if a node has signed for it', () => {
    const event = { type: 'deploy', authid: 'dana' }
    assert.deepEqual([read(event, 'gateway-alpha').reporter, read(event, 'ci').reporter], ['dana', 'ci'])
  })

  it('says the text of `qat log --event` once', () => {
    const { sentence } = read({ type: 'my.first.event', subject: 'My first event' })
    assert.equal(sentence, 'Logged My first event')
  })

  it('names the rule of an alert', () => {
    const sentences = ['opened', 'acknowledged', 'ended'].map((step) => {
      const type = `dev.quantum-audit-trail.alert.${step}.v1`
      const event = { type, source: '//acme/alerts', subject: 'bravo', data: { rule: 'node-down' } }
      return read(event, 'gateway-alpha').sentence
    })
    assert.deepEqual(sentences, [
      'node alpha raised the alert node-down for bravo',
      'node alpha acknowledged node-down for bravo',
      'node alpha resolved the alert node-down for bravo',
    ])
  })

  it('does not take an event for a deed of the admins by its type', () => {
    const { kind, action } = read({ type: 'dev.quantum-audit-trail.member.removed' })
    assert.deepEqual(
      [kind, action],
      [undefined, 'not by administrators: dev.quantum-audit-trail.member.removed'],
    )
  })

  it('lets the scan of a new version replace the old one, unless it is incomplete', () => {
    const clean = { severities: { ...severities, critical: 0 } }
    const { series } = read({ type: 'scan.report', data: { severities } }).findings
    assert.deepEqual(read({ type: 'scan.report', subject: 'web@2', data: clean }).findings, {
      series,
      critical: 0,
    })
    assert.equal(read({ type: 'scan.report', data: { ...clean, incomplete: true } }).findings, undefined)
  })

  it('has a phase by the words of its type', () => {
    const phases = {
      'com.github.push': 'code',
      'com.github.workflow_run.completed': 'build',
      'com.github.code_scanning_alert.created': 'test',
      'com.github.release.published': 'release',
      'com.github.deployment_status': 'deploy',
      'com.github.organization.member_added': 'operate',
      'com.github.star.created': undefined,
      ...Object.fromEntries(PHASES.map((phase) => [`${phase}.event`, phase])),
    }
    for (const [type, phase] of Object.entries(phases)) assert.equal(phaseOf(type), phase, type)
  })

  it('shares its commit or trace with the other events of the run, whichever system sent them', () => {
    for (const name of ['github', 'gitlab', 'circleci', 'sonarqube', 'jenkins', 'azure-devops', 'flux']) {
      const { commit, phase } = firstSample(name)
      assert.deepEqual(
        [commit, phase !== undefined],
        ['3484a3fb816e0859fd6e1cea078d76385ff50625', true],
        name,
      )
    }
    const trace = '0af7651916cd43dd8448eb211c80319c'
    assert.equal(read({ type: 'note', traceparent: `00-${trace}-b7ad6b7169203331-01` }).trace, trace)
    assert.equal(read({ type: 'note', data: { context: { chainId: 'chain-1' } } }).trace, 'chain-1')
  })

  it('is read as the stored index of counts has it', () => {
    const names = [
      'argocd',
      'azure-devops',
      'bitbucket',
      'circleci',
      'flux',
      'gitea',
      'github',
      'gitlab',
      'harbor',
      'jenkins',
    ]
    const all = [...names.map(firstSample), ...cases.map(([type, data]) => read({ type, data }))]
    const rows = all.map(({ namedActor, outcome, phase, kind, commit, findings }) => [
      namedActor,
      outcome,
      phase,
      kind,
      commit,
      findings,
    ])
    assert.deepEqual(
      [ROWS_VERSION, hash('sha256', JSON.stringify(rows)).slice(0, 16)],
      [3, '843eec156bd0c942'],
      'If events are read differently now, raise ROWS_VERSION, so that nodes rebuild their index.',
    )
  })
})
