/** The questions about ways around the gate, and about what the ledger was not told. */
import assert from 'node:assert/strict'
import { CONTROL_MAPS } from '../../../node/features/reports/controls/control-maps.ts'
import { isCounted } from '../../../node/features/reports/populations/population.ts'
import type { Answer } from '../../../node/features/reports/questions/answer.ts'
import { readSourceTimes } from '../../../node/features/reports/source-times.ts'
import { ALERT_RULES_TYPE } from '../../../node/history/model/silences.ts'
import { formatInstant, type JsonObject } from '../../../src/json.ts'
import { ask, FROM, type Happened, HOUR, periodOf } from './period.ts'

const NOISE: Happened = [0, 'noise']
const COMMIT = 'c'.repeat(40)
const at = (hours: number) => formatInstant(FROM + hours * HOUR)
const answer = (kind: string, ...happened: Happened[]) => ask({ ask: kind }, periodOf(...happened))
const finding = ({ found, short }: Answer) => `${found}: ${short}`
const column = ({ population }: Answer, name: string) =>
  population.items.filter(isCounted).map(({ cells }) => cells?.[name])

describe('gate exceptions in a report', () => {
  const terms = { evidence: 'successful test', reason: 'flaky' }
  const grant = (hours: number, subject: string, lasts: number): Happened => [
    hours,
    'exception.granted',
    { subject, data: { ...terms, seconds: lasts * 3_600 } },
    'security',
  ]
  const decided = (type: string, entry: number): Happened => {
    const exceptions = [{ ...terms, entry, subject: 'web@1', grantedBy: 'security', until: at(10) }]
    return [2, type, { subject: 'web@1', data: { needs: [{ met: true, exceptions }] } }, 'gate']
  }

  it('are no gap if there are none, unless the ledger has nothing of the period', () => {
    for (const kind of ['exceptions', 'emergencies'])
      assert.deepEqual([answer(kind, NOISE).found, answer(kind).found], ['evidence', 'gap'])
  })

  it('are all that were in force, with their state at the end of the period and their uses', () => {
    const found = answer(
      'exceptions',
      ...[grant(-90, 'over@1', 5), grant(-80, 'web@1', 90), grant(1, 'api@1', 500), grant(1, 'db@1', 500)],
      ...[decided('gate.refused', 1), decided('gate.passed', 1)],
      [3, 'exception.withdrawn', { subject: 'api@1' }],
      [250, 'exception.withdrawn', { subject: 'db@1' }],
      grant(260, 'later@1', 5),
    )
    assert.equal(finding(found), 'exceptions: 3 gate exceptions, 1 used')
    assert.deepEqual(column(found, 'state'), ['expired', 'withdrawn', 'active'])
    assert.deepEqual(column(found, 'uses'), [1, 0, 0])
  })

  it('count one use for a release, however many decisions it has', () => {
    const found = answer('exceptions', decided('gate.warned', 9), decided('gate.passed', 9))
    assert.equal(column(found, 'uses')[0], 1)
  })

  it('include one that only a decision names', () => {
    assert.deepEqual(column(answer('exceptions', decided('gate.passed', 9)), 'granted_by'), [
      'security, according to gate',
    ])
  })

  it('include the releases that only warning mode has let through', () => {
    const found = answer('exceptions', [1, 'gate.warned', { subject: 'web@7' }])
    assert.match(finding(found), /^exceptions: .*warning mode: web@7$/)
    assert.deepEqual(
      found.population.items.map(({ result }) => result),
      ['exception'],
    )
  })

  it('are asked about together with the other ways around the gate', () => {
    for (const [name, { controls }] of Object.entries(CONTROL_MAPS)) {
      const asked = new Set(controls.flatMap(({ questions }) => questions.map((each) => each.ask)))
      for (const kind of ['emergencies', 'running', 'unreported'])
        assert.equal(asked.has(kind), asked.has('exceptions'), `${name}: ${kind}`)
    }
  })

  it('annotate a failed item of that release and evidence, and do not hide it', () => {
    const deployed = (hours: number, subject: string): Happened => [hours, 'deploy', { subject }]
    const period = periodOf(
      NOISE,
      grant(1, 'web@1', 9),
      decided('gate.passed', 1),
      deployed(3, 'web@1'),
      deployed(4, 'web@2'),
      deployed(11, 'web@1'),
    )
    const lacking = (needs: string) =>
      ask({ ask: 'each', events: 'deployment', needs, link: 'subject' }, period)
    const tested = lacking('successful test')
    assert.equal(finding(tested), 'exceptions: 3 of 3 deployments lack a successful test')
    const [covered, other, late] = column(tested, 'gate_exception')
    assert.match(covered, /exception in entry 1 for successful test, by security, .*"flaky"$/)
    assert.equal(other, undefined)
    assert.match(late, /but the exception in entry 1 expired/)
    assert.ok(column(lacking('approval'), 'gate_exception').every((note) => note === undefined))
    assert.equal(column(lacking('passed gate'), 'gate_exception')[0], covered)
  })
})

describe('emergency releases in a report', () => {
  const emergency = { reason: 'outage', approvedBy: ['*'], withinHours: 24, maxDays: 7 }
  const released = (hours: number): Happened => [hours, 'gate.emergency', { data: { emergency } }, 'oncall']
  const approved = (hours: number, by = 'cab'): Happened => [hours, 'emergency.approved', {}, by]

  it('need a timely approval by somebody else, also across the ends of the period', () => {
    const cases: [Happened[], string][] = [
      [[released(1), approved(2)], 'evidence'],
      [[released(239), approved(250)], 'evidence'],
      [[released(239)], 'gap'],
      [[released(1)], 'exceptions'],
      [[released(-1)], 'exceptions'],
      [[released(-2_000)], 'exceptions'],
      [[released(-99), approved(5)], 'exceptions'],
      [[released(-99), approved(-5)], 'evidence'],
      [[[-99, 'gate.emergency']], 'evidence'],
      [[released(1), approved(26)], 'exceptions'],
      [[released(1), approved(2, 'oncall')], 'exceptions'],
      [[[1, 'gate.emergency']], 'exceptions'],
    ]
    for (const [happened, found] of cases)
      assert.equal(answer('emergencies', ...happened).found, found, JSON.stringify(happened))
  })
})

describe('what ran, in a report', () => {
  const results = [{ name: 'shop/rogue', digest: `sha256:${'d'.repeat(64)}`, verdict: 'unrecorded' }]
  const running = (...snapshots: [hours: number, data?: JsonObject, by?: string][]) =>
    finding(
      answer(
        'running',
        [-99, 'noise'],
        ...snapshots.map(([hours, more, by], asked): Happened => {
          const data = { asked, part: 1, parts: 1, running: 3, results: [], ...more }
          return [hours, 'snapshot.taken', { subject: 'production', data }, by]
        }),
      ),
    )

  it('is a gap without a complete snapshot of the period', () => {
    for (const found of [
      running(),
      running([-1], [241]),
      running([1, { parts: 2 }]),
      running([1, { results: 7 }]),
    ])
      assert.match(found, /^gap/)
  })

  it('names an image that has stopped since, or that only another reporter no longer sees', () => {
    const named = 'exceptions: 1 image without a pass: shop/rogue'
    assert.equal(running([1, { results }], [2]), named)
    assert.equal(running([-5, { results }], [-4, {}, 'other'], [1, {}, 'other']), named)
    assert.equal(
      running([-5, { results }], [-4], [1, { ignored: ['kube-system/*'] }]),
      'evidence: no image without a pass in 1 snapshot of production; up to 9 d 23 h without one; not judged: kube-system/*',
    )
  })

  it('names an image that ran by a gate exception, which no decision need cite', () => {
    const data = {
      asked: 0,
      part: 1,
      parts: 1,
      running: 1,
      results: [{ ...results[0], verdict: 'excepted' }],
    }
    assert.match(
      answer('running', NOISE, [1, 'snapshot.taken', { data }]).text,
      /1 image ran by a gate exception.*: shop\/rogue/,
    )
  })

  it('is a gap if the snapshots of one environment have stopped', () => {
    const data = { asked: 0, part: 1, parts: 1, running: 3, results: [] }
    const taken = (hours: number, subject: string): Happened => [hours, 'snapshot.taken', { subject, data }]
    const found = answer('running', [-9, 'noise'], taken(-1, 'production'), taken(1, 'staging'))
    assert.match(finding(found), /^gap: .*no snapshot of production/)
  })
})

describe('unreported commits in a report', () => {
  const branch = { repository: 'acme/web', branch: 'main' }
  const found = (hours: number, committed: number): Happened => [
    hours,
    'reconciliation.unreported',
    { data: { ...branch, commit: COMMIT, committed: at(committed) } },
  ]
  const compared = (unreported: number, late: string[] = []): Happened => [
    5,
    'reconciliation.finished',
    { data: { ...branch, since: COMMIT, tip: COMMIT, commits: 4, unreported, late } },
  ]

  it('need a comparison, and count whatever date they claim', () => {
    const cases: [Happened[], RegExp][] = [
      [[NOISE], /^gap/],
      [
        [compared(0)],
        /^evidence: no unreported commit in 1 comparison of acme\/web:main; the last 9 d 19 h not compared$/,
      ],
      [[found(1, -9_000), compared(1)], /^exceptions: 1 unreported commit: c+$/],
      [[compared(0), found(250, 239)], /^exceptions/],
      [[compared(0), found(250, 245)], /^evidence/],
      [[found(1, 1), compared(0, [COMMIT])], /^evidence.*1 commit reported late: c+/],
      [[found(-1, -1), compared(1)], /^evidence: no new .*1 found before the period: c+/],
      [[found(1, 1), compared(0, [COMMIT]), compared(1)], /^exceptions.*that no entry names/],
      [[compared(2)], /^exceptions.*that no entry names/],
    ]
    for (const [happened, expected] of cases)
      assert.match(finding(answer('unreported', ...happened)), expected)
  })

  it('are a gap if the comparisons of one branch have stopped', () => {
    const [, type, { data }] = compared(0)
    const earlier: Happened = [-1, type, { data: { ...data, repository: 'acme/api' } }]
    assert.match(
      finding(answer('unreported', earlier, compared(0))),
      /^gap: .*no comparison of acme\/api:main/,
    )
  })

  it('gain no harmless items after the period, which could crowd others out of a sample', () => {
    const [, ...resolved] = compared(0, [COMMIT])
    assert.equal(
      answer('unreported', compared(0), found(250, 1), [251, ...resolved]).population.items.length,
      1,
    )
  })
})

describe('required sources in a report', () => {
  const sources = [{ source: 'https://ci.*', maxSilence: '5d' }]
  const declared = (hours: number, by = 'gateway-alpha'): Happened => [
    hours,
    ALERT_RULES_TYPE,
    { source: '//ledger/alerts', data: { sources } },
    by,
  ]
  const silences = async (declaration: Happened, ...hours: number[]) => {
    const period = periodOf(declaration, ...hours.map((each): Happened => [each, 'build']))
    return ask({ ask: 'silences' }, period, { sources: await readSourceTimes(undefined, period) })
  }

  it('have each silence with its duration, also at the ends of the period', async () => {
    const found = await silences(declared(-200), -130, 20, 100)
    assert.deepEqual(
      found.tables[0]!.rows.map((row) => row[3]),
      ['6 d 6 h', 'at least 5 d 20 h'],
    )
    assert.deepEqual(column(found, 'duration_seconds'), [150 * 3_600, 140 * 3_600])
  })

  it('say so if they were required for only a part of the period', async () => {
    assert.match((await silences(declared(238), 239)).short, /1 required for only part of the period/)
    assert.doesNotMatch((await silences(declared(-1), 100, 200)).short, /part/)
  })

  it('give evidence only if they were declared by admins, and have reported', async () => {
    const all = [
      silences(declared(0), 100, 200),
      silences(declared(0)),
      silences(declared(200)),
      silences(declared(0, 'ci'), 100, 200),
    ]
    assert.deepEqual(
      (await Promise.all(all)).map(({ found }) => found),
      ['evidence', 'exceptions', 'gap', 'gap'],
    )
  })
})
