/** Inputs that look like good news and are none, and harmless ones that must not stop a release. All are made up. */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { pipelineContext } from '../../node/capture/context/pipeline-context.ts'
import { KINDS } from '../../node/capture/declaration.ts'
import { summaryOf } from '../../node/capture/evidence/summary.ts'
import { GATE_TYPES } from '../../node/capture/gate-types.ts'
import { expand } from '../../node/capture/shorthand.ts'
import { describeFile } from '../../node/cli/evidence-file.ts'
import FORMER from '../../node/history/former-groups.json' with { type: 'json' }
import { itemsOf } from '../../node/history/groups.ts'
import { recordedEvent } from '../../node/history/recorded-event.ts'
import { utf8 } from '../../src/bytes.ts'
import type { JsonObject } from '../../src/json.ts'
import { scratch } from '../cli/run-qat.ts'
import { TestLedger } from './test-ledger.ts'

const [TEST, SCAN] = ['successful test', 'security scan']
const commit = 'a'.repeat(40)

const ledger = () => new TestLedger()
const file = (path: string) => ({ file: { name: path.split('/').at(-1)!, path } })
const green = (path: string) => ({ ...file(path), tests: 2, passed: 2 })
const red = (path: string) => ({ ...file(path), tests: 2, failed: 1 })
const unopened = (path: string) => ({ ...file(path), unopened: path })

describe('a report whose file is missing', () => {
  it('takes its predecessor out of force until it is recorded again', () => {
    const runs = ledger().log('test.report', green('a.xml')).log('file.report', unopened('a.xml'))
    assert.equal(runs.answer(TEST), 'a.xml was to be recorded again, but it could not be opened.')
    assert.equal(runs.log('test.report', green('a.xml')).answer(TEST), 'met')
  })

  it('does so for all that a glob would have matched', () => {
    const runs = ledger().log('test.report', green('out/run-1.trx')).log('file.report', unopened('**/*.trx'))
    assert.match(runs.answer(TEST), /could not be opened/)
    assert.equal(runs.log('test.report', green('out/run-2.trx')).answer(TEST), 'met')
  })

  it('stops nothing if the path was mistyped or is of another job', () => {
    const runs = ledger().log('test.report', green('a.xml')).log('file.report', unopened('a.xlm'))
    assert.equal(runs.log('file.report', unopened('*.xml'), { job: 'lint' }).answer(TEST), 'met')
  })
})

describe('an audit report', () => {
  const question = { ask: 'each', events: 'deployment', needs: TEST, link: 'subject', when: 'before' }
  const tested = () => ledger().log('test.report', green('a.xml'))

  it('counts against a deployment what a gate would have', () => {
    const later: [string, JsonObject][] = [
      ['file.report', unopened('a.xml')],
      ['test.report', { ...file('a.xml'), tests: 0 }],
      ['unit.tests', red('b.xml')],
    ]
    for (const [type, data] of later) {
      assert.equal(tested().log(type, data).log('deploy').report(question).found, 'exceptions', type)
      assert.equal(tested().log('deploy').log(type, data).report(question).found, 'evidence', type)
    }
  })

  it('forgets an unreadable file that has turned out to be of another kind', () => {
    const runs = tested()
      .log('file.report', { ...file('b.json'), unreadable: ['test', 'scan'] })
      .log('scan.report', { ...file('b.json'), findings: {} })
    assert.equal(runs.log('deploy').report(question).found, 'evidence')
  })

  it('reads the patterns in controls of an earlier release as the declared kinds', () => {
    const count = (events: TestLedger, name: string, groups: JsonObject = FORMER) =>
      events.report({ ask: 'list', events: name, by: 'type' }, groups)
    assert.ok(Object.keys(FORMER).every((name) => name in KINDS))
    assert.equal(count(ledger().log('com.fortify.scan.app_version_updated'), SCAN).found, 'gap')
    const deployed = ledger()
      .log('com.example.deploy')
      .log('acme.rollout')
      .log('io.fluxcd.deployment.progressing')
    const withTypes = (types: string[]) => ({ deployment: { ...FORMER.deployment, types } })
    const added = withTypes([...FORMER.deployment.types, 'acme.rollout'])
    assert.deepEqual(
      count(deployed, 'deployment', added)
        .cited.map(({ type }) => type)
        .sort(),
      ['acme.rollout', 'com.example.deploy'],
    )
    assert.equal(count(deployed, 'deployment', withTypes(['acme.rollout'])).short, '1 deployment')
  })
})

describe('a plain event', () => {
  it('meets no need if its data or a negation says that it failed', () => {
    const cases: [string, string, JsonObject?][] = [
      [TEST, 'tests.not.passed'],
      [TEST, 'test.finished', { tests: 10, failures: 2 }],
      [TEST, 'test.passed', { failed: ['login'] }],
      ['approval', 'approval.not.granted'],
      ['approval', 'approval', { decision: 'rejected' }],
      ['approval', 'approval', { approved: 'false' }],
      ['deployment', 'deploy', { exit_code: 1 }],
      ['deployment', 'deploy', { exitCode: '1' }],
      ['deployment', 'deploy', { result: false }],
      [SCAN, 'scan', { error: 'no database' }],
    ]
    for (const [need, type, data] of cases)
      assert.notEqual(ledger().log(type, data).answer(need), 'met', `${type} ${JSON.stringify(data)}`)
    const fine = { tests: 10, failures: 0, error: null, exit_code: '0' }
    assert.equal(ledger().log('test.no.gpu.passed', fine).answer(TEST), 'met')
  })

  it('stops no release by announcing a start', () => {
    const answerAfter = (sentence: string) => {
      const { type, data } = expand(sentence, 'deploy', undefined)
      return ledger()
        .log(type!, data as JsonObject)
        .log('deploy')
        .answer('deployment')
    }
    assert.equal(answerAfter('Rollout to production begun'), 'met')
    assert.notEqual(answerAfter('Rollout failed, so rollback started'), 'met')
  })
})

describe('a pipeline', () => {
  const repository = { full_name: 'acme/web', html_url: 'https://github.com/acme/web' }
  let count = 0
  const github = (kind: string, body: object) => ({
    headers: { 'x-github-event': kind, 'x-github-delivery': `key-${count++}` },
    body: { ...body, repository, sender: { login: 'bob' } },
  })
  const updated_at = '2026-01-31T10:00:00Z'
  const run = (event: string, conclusion: string) =>
    github('workflow_run', {
      action: 'completed',
      workflow_run: { id: count, workflow_id: 1, name: 'W', head_sha: commit, event, conclusion, updated_at },
    })
  const answer = (...runs: object[]) =>
    runs
      .reduce<TestLedger>((all, each) => all.deliver('github', each as never), ledger())
      .answer(TEST, { commit })

  it('of GitHub is no test if it did not run for the commit', () => {
    for (const trigger of ['pull_request_target', 'issue_comment', 'dynamic']) {
      assert.equal(answer(run(trigger, 'success')), 'No successful test is recorded.')
      assert.match(answer(run('push', 'failure'), run(trigger, 'success')), /"failure"/)
    }
    assert.equal(answer(run('push', 'success'), run('dynamic', 'failure')), 'met')
    assert.match(answer(run('push', 'success'), run('pull_request_target', 'failure')), /"failure"/)
  })

  it('of a schedule in GitLab does not replace that of the push', () => {
    const runs = ledger()
    const ended = (source: string, status: string) =>
      runs
        .deliver('gitlab', {
          body: {
            object_kind: 'pipeline',
            project: { web_url: 'https://gitlab.com/acme/web' },
            object_attributes: { id: count++, sha: commit, source, status, finished_at: updated_at },
          },
        })
        .answer(TEST, { commit })
    ended('push', 'failed')
    assert.match(ended('schedule', 'success'), /"failed"/)
    assert.equal(ended('web', 'success'), 'met')
  })

  it('keeps the reports of parallel copies of a job apart', () => {
    const systems = [
      (i: string) => ({ CIRCLECI: 'true', CIRCLE_JOB: 'test', CIRCLE_NODE_INDEX: i, CIRCLE_NODE_TOTAL: '2' }),
      (i: string) => ({ BUILDKITE: 'true', BUILDKITE_PARALLEL_JOB: i, BUILDKITE_PARALLEL_JOB_COUNT: '2' }),
    ]
    for (const env of systems) {
      const of = (i: string) => pipelineContext(env(i)).attributes
      const runs = ledger()
        .log('test.report', red('a.xml'), of('0'))
        .log('test.report', green('a.xml'), of('1'))
      assert.match(runs.answer(TEST), /"failure"/)
      assert.equal(runs.log('test.report', green('a.xml'), of('0')).answer(TEST), 'met')
    }
  })

  it('of Tekton replaces the reports of its earlier run', () => {
    const of = (run: string) => {
      const { source, attributes } = pipelineContext({
        TEKTON_PIPELINE_RUN: run,
        TEKTON_TASK_RUN: `${run}-test`,
      })
      return { source: source!, ...attributes }
    }
    const runs = ledger().log('test.report', red('a.xml'), of('app-x7k'))
    assert.equal(runs.log('test.report', green('a.xml'), of('app-p2m')).answer(TEST), 'met')
  })

  it('has no approval by a review that is redelivered after its dismissal', () => {
    const review = (action: string, state: string) =>
      github('pull_request_review', {
        action,
        review: { id: 5, state, commit_id: commit, user: { login: 'bob' } },
        pull_request: { number: 7, head: { sha: commit }, updated_at },
      })
    const approved = ledger().deliver('github', review('submitted', 'approved'))
    assert.equal(approved.answer('approval', { commit }), 'met')
    const late = ledger()
      .deliver('github', review('dismissed', 'dismissed'))
      .deliver('github', review('submitted', 'approved'))
    assert.match(late.answer('approval', { commit }), /"dismissed"/)
  })
})

describe('a scan', () => {
  const { path } = scratch()
  const critical = { id: 'B', properties: { 'security-severity': '9.8' } }
  const criticalIn = async (tool: object, result: object) => {
    const log = { version: '2.1.0', runs: [{ tool, results: [{ ruleId: 'B', level: 'error', ...result }] }] }
    return ((await summaryOf(utf8(JSON.stringify(log))))!.facts.severities as JsonObject).critical
  }

  it('in SARIF has the severity of its own rule', async () => {
    assert.equal(await criticalIn({ driver: { rules: [{ id: 'A' }, critical] } }, { ruleIndex: 0 }), 1)
    const extensions = [{ name: 'pack', rules: [critical] }]
    assert.equal(
      await criticalIn({ driver: {}, extensions }, { rule: { toolComponent: { name: 'pack' } } }),
      1,
    )
    const ofGrype = {
      id: 'B',
      shortDescription: { text: 'CVE-1 critical vulnerability for left package' },
      properties: { 'security-severity': '7.5' },
    }
    assert.equal(await criticalIn({ driver: { rules: [ofGrype] } }, {}), 1)
  })

  it("in a tool's own format stops a gate, unless it has a type of the user", async () => {
    await writeFile(path('semgrep.json'), '{"results":[],"errors":[],"paths":{"scanned":[]}}')
    await writeFile(path('cut.sarif'), '{"runs":[')
    const answer = async (name: string, given?: string) => {
      const { type, data } = await describeFile(path(name), given)
      return ledger()
        .log('scan.done')
        .log(given ?? type, data)
        .answer(SCAN)
    }
    assert.equal(await answer('semgrep.json', 'ci.output'), 'met')
    assert.match(await answer('semgrep.json'), /could not be read/)
    assert.match(await answer('semgrep.json', 'scan.report'), /could not be read/)
    assert.match(await answer('cut.sarif', 'ci.output'), /could not be read/)
  })
})

describe('an event that the role "gate" may record', () => {
  const place = { index: 1, recordedMs: 0, submitter: 'release' } as never
  const recorded = (type: string, data = {}) =>
    recordedEvent({ type, source: '/ci', subject: 'app@1', data }, place)
  const count = (type: string, pattern: string) =>
    itemsOf(recorded(type), { types: [pattern] } as never).length

  it('is not in a group that names only the end of its type', () => {
    assert.deepEqual([count('gate.passed', '*.passed'), count('lint.passed', '*.passed')], [0, 1])
    assert.deepEqual([count('gate.passed', 'gate.*'), count('gate.passed', '*')], [1, 1])
  })

  it('carries no report', () => {
    const isTest = (type: string) =>
      recorded(type, red('a.xml')).evidence?.some(({ kind }) => kind === TEST) === true
    assert.deepEqual([isTest('gate.asked'), isTest('unit.tests')], [false, true])
  })

  it('adds no link to a chain', () => {
    const claims = { sourceCommit: 'a'.repeat(40) }
    const data = { ...red('a.xml'), claims, examined: [`sha256:${'b'.repeat(64)}`], alert: 'x', by: 'ada' }
    const linksOf = ({ report, alert, facts }) => [report?.name, alert, facts?.builtFrom, facts?.examined]
    assert.equal(linksOf(recorded('unit.tests', data)).includes(undefined), false)
    for (const type of GATE_TYPES) {
      assert.deepEqual(linksOf(recorded(type, data)), Array(4).fill(undefined), type)
      assert.equal(recorded(type, data).actor, 'ada')
    }
  })
})
