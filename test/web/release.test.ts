/** What the Releases page concludes from events, whoever has recorded them. */
import assert from 'node:assert/strict'
import type { EntryView } from '../../node/api/results.ts'
import { activitiesOf } from '../../node/features/counts/rows.ts'
import { openProblems } from '../../node/web/dashboard/overview/problems.ts'
import { isLive, ungatedAmong } from '../../node/web/dashboard/overview/ungated.ts'
import { releaseEvent, releaseOf } from '../../node/web/dashboard/releases/release.ts'
import { toBase64, utf8 } from '../../src/bytes.ts'
import type { JsonObject } from '../../src/json.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'

type Logged = readonly [submitter: string, type: string, data?: JsonObject, more?: JsonObject]

function eventsOf(logged: readonly Logged[]) {
  return logged.map(([submitter, type, data = {}, more], i) => {
    const event = {
      specversion: '1.0',
      id: `${i}`,
      source: 'https://ci.example',
      subject: 'web@1',
      type,
      data,
      ...more,
    }
    const entry = { payloadType: PAYLOAD_TYPES.event, payload: toBase64(utf8(JSON.stringify(event))) }
    const view = { index: i + 1, entry, submitter } as unknown as EntryView
    return releaseEvent({
      ...activitiesOf(view)[0]!,
      view,
      key: `${i}`,
      position: 0,
      recordedMs: i,
      happenedMs: i,
    })
  })
}

const release = (...logged: Logged[]) => releaseOf('web@1', eventsOf(logged))

const policy = { name: 'gate.yaml', sha256: 'f'.repeat(64) }
const need = { phase: 'test', evidence: 'successful test' }
const MET = { policy, needs: [{ ...need, met: true, entries: [0] }] }
const REFUSAL: Logged = [
  'gate',
  'gate.refused',
  { policy, needs: [{ ...need, met: false, against: 'None.' }] },
]
const PASS: Logged = ['gate', 'gate.passed', MET]
const DEPLOY: Logged = ['ci', 'deploy']

const verdicts = (...logged: Logged[]) =>
  release(...logged).standing.map(({ verdict, event }) => `${verdict} ${event.reporter}`)

describe('a release', () => {
  it("keeps a refusal until the same gate's next decision", () => {
    assert.deepEqual(verdicts(REFUSAL, PASS), ['passed gate'])
    assert.deepEqual(verdicts(PASS, REFUSAL), ['refused gate'])
    assert.deepEqual(verdicts(REFUSAL, ['intern', 'gate.passed', MET]), ['refused gate', 'passed intern'])
    const claimed: Logged = ['intern', 'gate.passed', MET, { authid: 'gate' }]
    assert.deepEqual(verdicts(REFUSAL, claimed), ['refused gate', 'passed intern'])
    const other: Logged = ['gate', 'gate.passed', { ...MET, policy: { ...policy, name: 'lax.yaml' } }]
    assert.deepEqual(verdicts(REFUSAL, other), ['refused gate', 'passed gate'])
  })

  it('takes no pass without rules and cited evidence', () => {
    const needs = [
      [],
      [null],
      'all',
      [{ ...need, met: 'yes', entries: [0] }],
      [{ ...need, met: true, entries: [99, -1, '0'] }],
    ]
    for (const data of [{}, { needs: MET.needs }, ...needs.map((each) => ({ policy, needs: each }))])
      assert.deepEqual(verdicts(REFUSAL, ['gate', 'gate.passed', data]), ['refused gate', 'unsupported gate'])
  })

  it('judges a deployment by the decisions before it, about its artifact', () => {
    const despite = (...logged: Logged[]) => release(...logged).deployments.map((each) => each.despite)
    const [one, other] = ['a', 'b'].map((digit) => ({ artifact: `sha256:${digit.repeat(64)}` }))
    assert.deepEqual(despite(PASS, DEPLOY, REFUSAL), [undefined])
    assert.deepEqual(despite(DEPLOY, PASS), ['no pass'])
    assert.deepEqual(despite(REFUSAL, DEPLOY, PASS), ['refusal'])
    assert.deepEqual(despite(['gate', 'gate.passed', { ...MET, ...one }], ['ci', 'deploy', other!]), [
      'no pass',
    ])
    assert.deepEqual(despite(['ci', 'deploy.failed']), [])
  })

  it('has the evidence of its commit, but not the decisions or deployments of other subjects', () => {
    const commit = 'c'.repeat(40)
    const { events, standing } = release(
      ['ci', 'test.passed', {}, { subject: 'suite', commit }],
      ['ci', 'test.passed', {}, { subject: 'suite', commit: 'd'.repeat(40) }],
      ['gate', 'gate.passed', MET, { subject: 'search@1', commit }],
      ['ci', 'deploy', {}, { subject: 'search@1', commit }],
      ['ci', 'deploy', {}, { commit }],
    )
    assert.deepEqual([events.map(({ index }) => index), standing], [[5, 1], []])
  })

  it('goes by the last review of each person', () => {
    const review = (login: string, state: string, id: number): Logged => [
      'ci',
      'dev.cdevents.change.reviewed.0.3.0',
      { sender: { login }, review: { id, state } },
    ]
    const problem = (...logged: Logged[]) => release(...logged).phases[1]!.groups[0]!.problem
    assert.equal(problem(review('mei', 'changes_requested', 1), review('mei', 'approved', 2)), undefined)
    assert.equal(
      problem(review('mei', 'changes_requested', 1), review('omar', 'approved', 2)),
      'not approved',
    )
  })

  it("shows a failure until its own reporter's next run, and marks the phase of an unmet need", () => {
    const test = (...logged: Logged[]) => release(...logged).phases.find(({ phase }) => phase === 'test')!
    const failed: Logged = ['ci', 'test.failed']
    assert.deepEqual(test(failed, ['ci', 'test.passed']).groups, [
      { label: 'test run', count: 2, problem: undefined },
    ])
    assert.equal(test(failed, ['intern', 'test.passed']).groups[0]!.problem, 'failed')
    assert.deepEqual([test(REFUSAL).hasProblem, test(REFUSAL, PASS).hasProblem], [true, false])
  })
})

describe("the Overview's status line", () => {
  const problems = (...logged: Logged[]) => {
    const events = eventsOf(logged).toReversed()
    const decisions = events.filter(({ type }) => type !== 'deploy')
    const gates = { ungated: ungatedAmong(events.filter(isLive), decisions), hasGate: decisions.length > 0 }
    return openProblems({ gates }).map(({ tone, title }) => `${tone}: ${title}`)
  }
  const deploy = (environment: string, subject = 'web@1', data = {}): Logged => [
    'ci',
    'deploy',
    { environment, ...data },
    { subject },
  ]

  it('names a deployment that no gate had passed, and a refused one first', () => {
    const ungated = 'web@1 was deployed to production without passing a gate.'
    assert.deepEqual(problems(PASS, deploy('production')), [])
    assert.deepEqual(problems(deploy('production'), PASS), [`warn: ${ungated}`])
    assert.deepEqual(problems(deploy('production')), [`info: ${ungated}`])
    assert.deepEqual(problems(deploy('staging'), PASS), [])
    assert.deepEqual(problems(REFUSAL, deploy('eu-1'), deploy('production', 'web@2')), [
      'bad: web@1 was deployed to eu-1 although a gate had refused it.',
      'warn: web@2 was deployed to production without passing a gate.',
    ])
  })

  it('names a deployment after a warning, or after the end of an exception', () => {
    const passUntil = (ms: number): Logged => {
      const exceptions = [
        { entry: 1, subject: 'web@*', evidence: need.evidence, until: new Date(ms).toISOString() },
      ]
      return ['gate', 'gate.passed', { policy, needs: [{ ...MET.needs[0]!, exceptions }] }]
    }
    const withdrawal = (subject: string): Logged => ['security', 'exception.withdrawn', {}, { subject }]
    const [live, ended] = [
      deploy('production'),
      ['warn: web@1 was deployed to production after its pass had ended.'],
    ]
    assert.deepEqual(problems(passUntil(2), live), [])
    assert.deepEqual(problems(passUntil(1), live), ended)
    assert.deepEqual(problems(passUntil(1), PASS, live), [])
    assert.deepEqual(problems(passUntil(1), ['intern', 'gate.passed', MET], live), ended)
    assert.deepEqual(problems(passUntil(9), withdrawal('web@*'), live), ended)
    assert.deepEqual(problems(passUntil(9), withdrawal('api@*'), live), [])
    assert.deepEqual(problems(passUntil(9), live, withdrawal('web@*')), [])
    assert.match(problems(['gate', 'gate.warned', REFUSAL[2]!], live)[0]!, /^warn: .* would have refused it/)
  })

  it("finds the decision for a platform's deployment by its commit", () => {
    const [commit, other] = ['a'.repeat(40), 'b'.repeat(40)]
    const passed: Logged = ['gate', 'gate.passed', { ...MET, commit }]
    assert.deepEqual(problems(passed, deploy('production', 'deployments/7', { commit })), [])
    assert.deepEqual(problems(passed, deploy('production', 'deployments/7', { commit: other })), [
      'warn: deployments/7 was deployed to production without passing a gate.',
    ])
  })
})
