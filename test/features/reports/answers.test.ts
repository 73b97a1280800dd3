/** The questions of reports: what counts as evidence, as an exception and as a gap. */
import assert from 'node:assert/strict'
import { readdir } from 'node:fs/promises'
import { readControlMap } from '../../../node/features/reports/controls/control-map.ts'
import { CONTROL_MAPS } from '../../../node/features/reports/controls/control-maps.ts'
import type { Answer } from '../../../node/features/reports/questions/answer.ts'
import { stepsOf } from '../../../node/features/reports/questions/times.ts'
import { recordedEvent } from '../../../node/history/recorded-event.ts'
import type { Json, JsonObject } from '../../../src/json.ts'
import { refused } from '../../ledger/fixture.ts'
import { ask, DAY, FROM, type Happened, HOUR, periodOf } from './period.ts'

const [HEAD, MERGED] = ['a'.repeat(40), 'b'.repeat(40)]

const APPROVED = {
  ...{ ask: 'each', events: 'deployment', needs: 'approval', link: 'change' },
  ...{ when: 'before', notBy: 'edit' },
}
const pull = (sender: string, more: JsonObject = {}) => {
  const pull_request = { head: { sha: HEAD }, ...(more.pull_request as JsonObject) }
  return {
    subject: 'acme/web/pull_request/7',
    data: { customData: { sender: { login: sender }, ...more, pull_request } },
  }
}
const OPENED = [1, 'dev.cdevents.change.created.0.4.0', pull('grace')] as const
const REVIEWED = [
  2,
  'dev.cdevents.change.reviewed.0.3.0',
  pull('linus', { review: { state: 'approved' } }),
] as const
const CLOSED = [
  3,
  'dev.cdevents.change.merged.0.3.0',
  pull('grace', { pull_request: { merge_commit_sha: MERGED } }),
] as const
const DEPLOYED = [4, 'com.github.deployment.created', { data: { deployment: { sha: MERGED } } }] as const

/** Why the events are exceptions. */
const reasons = ({ tables }: Answer) => tables.flatMap(({ rows }) => rows.map((row) => row.at(-2)))

describe('the questions of a report', () => {
  it('take the name of a sender from the gateway of a node, and from nobody else', () => {
    const event = { type: 'deploy', source: 'https://ci.example', subject: 'web', authid: 'webhook/github' }
    const reporter = (submitter: string) =>
      recordedEvent(event, { index: 0, seal: 0, recordedMs: FROM, submitter }).reporter
    assert.equal(reporter('gateway-alpha'), 'webhook/github')
    assert.equal(reporter('mallory'), 'mallory')
  })

  it('finds the approval of a deployment through the merge, which has made a new commit', () => {
    const { found, short } = ask(APPROVED, periodOf(OPENED, REVIEWED, CLOSED, DEPLOYED))
    assert.deepEqual([found, short], ['evidence', '1 of 1 deployment has an approval'])
  })

  it('names each deployment without an approval that counts, and why', () => {
    const by = (sender: string, state = 'approved') =>
      [2, 'dev.cdevents.change.reviewed.0.3.0', pull(sender, { review: { state } })] as const
    const updated = { pull_request: { head: { sha: 'c'.repeat(40) } } }
    const cases: readonly (readonly [readonly Happened[], string])[] = [
      [[OPENED, CLOSED, DEPLOYED], 'no approval is recorded'],
      [[OPENED, by('linus', 'commented'), CLOSED, DEPLOYED], 'no approval is recorded'],
      [[OPENED, by('grace'), CLOSED, DEPLOYED], 'the approval is by grace, who also made the edit'],
      [[REVIEWED, CLOSED, DEPLOYED], 'no edit is recorded, so its author is not known'],
      [[OPENED, CLOSED, DEPLOYED, [6, REVIEWED[1], REVIEWED[2]]], 'the approval came 2 h after it'],
      [
        [
          OPENED,
          REVIEWED,
          [2.5, 'dev.cdevents.change.updated.0.3.0', pull('grace', updated)],
          CLOSED,
          DEPLOYED,
        ],
        'there was another edit after the approval',
      ],
      [[OPENED, REVIEWED, CLOSED, [4, 'deploy.web']], 'it names no commit'],
    ]
    for (const [happened, why] of cases) {
      const answer = ask(APPROVED, periodOf(...happened))
      assert.deepEqual([answer.found, reasons(answer)], ['exceptions', [why]])
    }
  })

  it('does not take the approval of one change for that of another with which it shares a dependency', () => {
    const dependencies = [MERGED, HEAD].map((gitCommit) => ({ digest: { gitCommit } }))
    const predicate = { buildDefinition: { resolvedDependencies: dependencies } }
    const provenance = [3, 'https://slsa.dev/provenance/v1', { data: { predicate } }] as const
    const answer = ask(APPROVED, periodOf(OPENED, REVIEWED, provenance, DEPLOYED))
    assert.deepEqual(reasons(answer), ['no approval is recorded'])
  })

  it('says how fast alerts were answered, and which ones were not in time', () => {
    const alert = (hours: number, step: string, id: string) =>
      [
        hours,
        `dev.quantum-audit-trail.alert.${step}.v1`,
        { source: '//audit.example/alerts', data: { alert: id } },
      ] as const
    const period = periodOf(
      ...[
        alert(1, 'opened', 'x'),
        alert(2, 'opened', 'y'),
        alert(3, 'acknowledged', 'x'),
        alert(5, 'opened', 'z'),
      ],
      alert(50, 'acknowledged', 'y'),
      // The first answer counts, also if it is late.
      alert(100, 'acknowledged', 'y'),
    )
    const question = { ask: 'each', events: 'alert', needs: 'acknowledgement', link: 'alert', when: 'after' }
    const answer = ask({ ...question, withinHours: 24 }, period)
    assert.equal(answer.short, '2 of 3 alerts lack an acknowledgement')
    assert.deepEqual(reasons(answer), ['the acknowledgement took 2 d', 'no acknowledgement is recorded'])
    // The longest time is that of the late answer, and not the longest one that is allowed.
    assert.match(answer.text, /2 d \(longest\)/)
    assert.deepEqual(
      answer.plots[1]!.series.map(({ values }) => values),
      [
        [0, 1, 0, 0, 0, 0, 0],
        [0, 0, 0, 1, 0, 0, 1],
      ],
    )
  })

  it('does not complain of an answer for which there is still time', () => {
    const question = { ask: 'each', events: 'incident', needs: 'resolution', link: 'subject', when: 'after' }
    const opened = (hours: number, subject: string) => [hours, 'incident.opened', { subject }] as const
    const answered = [2, 'incident.closed', { subject: 'a' }] as const
    const both = ask({ ...question, withinHours: 24 }, periodOf(opened(1, 'a'), answered, opened(230, 'b')))
    assert.deepEqual(
      [both.found, both.short],
      ['evidence', '1 of 1 incident has a resolution; 1 more not yet due'],
    )
    assert.match(both.text, /Not counted: 1 not yet due/)
    const one = ask({ ...question, withinHours: 24 }, periodOf(opened(230, 'b')))
    assert.deepEqual([one.found, one.short], ['gap', '1 incident, not yet due'])
    assert.equal(ask(question, periodOf(opened(230, 'b'))).found, 'exceptions')
  })

  it('looks before and after the period for what belongs to its events, and counts only those in it', () => {
    const question = { ask: 'each', events: 'incident', needs: 'resolution', link: 'subject', when: 'after' }
    const period = periodOf(
      [-5, 'incident.opened', { subject: 'old' }],
      [239, 'incident.opened'],
      [250, 'incident.closed'],
    )
    assert.equal(ask(question, period).short, '1 of 1 incident has a resolution')
  })

  it('finds the times without something that must be regular, also at the ends of the period', () => {
    const question = { ask: 'regular', events: 'security scan', everyDays: 3 }
    const scans = (...days: number[]) => periodOf(...days.map((day) => [24 * day, 'scan.report'] as const))
    assert.equal(ask(question, scans(1, 4, 7, 9)).found, 'evidence')
    assert.equal(ask(question, scans(4, 7, 9)).short, 'no: 4 d without one')
    assert.equal(ask(question, scans(1, 4, 7, 9)).short, 'yes: at most 3 d without one')
    assert.equal(ask(question, scans(-1, 2, 5, 8)).found, 'evidence')
    assert.equal(ask(question, scans(1, 3, 6)).found, 'exceptions')
    // Each day, but later on some days than on others.
    const daily = (...hours: number[]) =>
      periodOf(
        ...hours.map((hour, day) => [24 * day + hour, 'scan.report'] as const).filter(([hour]) => hour >= 0),
      )
    const each = { ...question, everyDays: 1 }
    assert.equal(ask(each, daily(9, 17, 8, 23, 9, 9, 10, 9, 9, 1)).found, 'evidence')
    assert.equal(
      ask(each, daily(9, 17, 8, Number.NEGATIVE_INFINITY, 9, 9, 10, 9, 9, 1)).tables[0]!.rows.length,
      1,
    )
    assert.equal(
      ask(each, daily(Number.NEGATIVE_INFINITY, 9, 9, 9, 9, 9, 9, 9, 9, 9)).tables[0]!.rows.length,
      1,
    )
    // Ten days cannot show that something happens every month.
    assert.equal(ask({ ...question, everyDays: 30 }, scans(1, 3, 6)).found, 'gap')
  })

  it('counts who did something, with failures apart', () => {
    const login = (hours: number, actor: string, outcome: string) =>
      [hours, 'data.read', { data: { actor, outcome } }] as const
    const period = periodOf(login(1, 'ada', 'success'), login(2, 'bob', 'denied'), login(3, 'ada', 'success'))
    const answer = ask({ ask: 'list', events: 'read of protected data', by: 'actor' }, period)
    assert.equal(answer.short, '3 reads of protected data, by ada and bob')
    assert.match(
      answer.text,
      /3 reads of protected data in this period\. 1 of them failed\. Reported by ci \(3\)\./,
    )
    assert.deepEqual(
      answer.tables[0]!.rows.map((row) => row.slice(0, 3)),
      [
        ['ada', '2', '0'],
        ['bob', '1', '1'],
      ],
    )
  })

  it('claims nothing for an empty period', () => {
    const questions = [
      { ask: 'log' },
      { ask: 'list', events: 'incident', by: 'actor' },
      { ask: 'regular', events: 'security scan', everyDays: 7 },
      APPROVED,
    ]
    for (const question of questions) {
      const answer = ask(question, periodOf())
      assert.deepEqual([answer.found, answer.cited], ['gap', []], question.ask)
    }
  })

  it('reports that the ledger has convicted one of its nodes', () => {
    const answer = ask(
      { ask: 'log' },
      periodOf([1, 'dev.quantum-audit-trail.evidence.v1', { subject: 'bravo' }]),
    )
    assert.equal(answer.found, 'exceptions')
    assert.equal(answer.short, 'intact: 1 event verified, but 1 node equivocated')
    assert.equal(answer.tables[0]!.rows[0]![1], 'bravo')
  })

  it('calls the log intact only if no entry is missing', () => {
    const period = periodOf([1, 'build'], [2, 'build'])
    assert.equal(ask({ ask: 'log' }, period).short, 'intact: 2 events verified')
    assert.match(ask({ ask: 'log' }, { ...period, hasUnjustifiedGap: true }).short, /^entries are missing/)
  })

  it('says why it counts fewer deployments than there are events about them', () => {
    const repository = { full_name: 'acme/web' }
    const status = (hours: number, state: string): Happened => [
      hours,
      'com.github.deployment_status.created',
      {
        authid: 'webhook/github',
        data: { repository, deployment: { id: 7, sha: HEAD }, deployment_status: { state } },
      },
    ]
    const question = { ask: 'list', events: 'deployment', by: 'source' }
    const { short, text } = ask(question, periodOf(status(1, 'failure'), status(2, 'success')))
    assert.equal(short, '1 deployment')
    assert.match(text, /There are 2 events for 1 deployment, because/)
  })

  it('splits every period into steps that hold each moment once', () => {
    for (const span of [60_000, HOUR, 36 * HOUR, 10 * DAY, 92 * DAY, 366 * DAY, 5 * 366 * DAY]) {
      const to = FROM + 7 * HOUR + span
      const steps = stepsOf(FROM + 7 * HOUR, to)
      assert.ok(steps.labels.length <= 62, `${span}`)
      assert.equal(steps.of(to - 1), steps.labels.length - 1)
      assert.deepEqual([steps.of(FROM + 7 * HOUR), steps.of(to)], [0, undefined])
    }
  })
})

describe('the control maps', () => {
  it('are all valid, and in the list of frameworks', async () => {
    const files = await readdir(new URL('../../../node/features/reports/controls/', import.meta.url))
    const names = Object.keys(CONTROL_MAPS)
    const maps = files.filter((name) => name.endsWith('.json'))
    assert.deepEqual(maps.sort(), names.map((name) => `${name}.json`).sort())
    for (const file of Object.values(CONTROL_MAPS)) {
      const { controls } = readControlMap(file)
      const numbers = controls.map(({ number }) => number)
      assert.deepEqual([...new Set(numbers)], numbers)
    }
  })

  it('are refused with the place of the fault', async () => {
    const map = CONTROL_MAPS.soc2
    const { controls, ...about } = map
    const [first, ...others] = controls as unknown as { questions: JsonObject[] }[]
    const faults: readonly (readonly [JsonObject, RegExp])[] = [
      [{ events: 'deploiment' }, /controls\[0\]\.questions\[0\].*The known names are/],
      [{ by: 'colour' }, /questions\[0\]\.by.*actor/],
      [{ ask: 'sql' }, /questions\[0\]\.ask.*list/],
      [{ where: 'x' }, /questions\[0\].*where/],
    ]
    for (const [fault, message] of faults) {
      const changed = { ...first, questions: [{ ...first!.questions[0], ...fault }] }
      assert.throws(
        () => readControlMap({ ...about, controls: [changed, ...others] as unknown as Json }),
        (error) => refused('bad-field')(error) && message.test(String(error)),
      )
    }
    assert.throws(() => readControlMap([]), refused('bad-field'))
  })
})
