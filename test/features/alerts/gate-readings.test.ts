/** The alerts about gate exceptions, emergency releases and snapshots. Times are in hours. */
import assert from 'node:assert/strict'
import { GateReadings } from '../../../node/features/alerts/gate-readings.ts'
import type { Reading } from '../../../node/features/alerts/judge.ts'
import { DEFAULT_RULES, isReached } from '../../../node/features/alerts/rules.ts'
import { isText, type JsonObject } from '../../../src/json.ts'
import { viewOf } from './views.ts'

const HOUR = 3_600_000

describe('the alerts about gates', () => {
  let gates: GateReadings
  let index: number
  beforeEach(() => {
    gates = new GateReadings()
    index = 0
  })

  function record(hour: number, by: string, type: string, data: JsonObject, subject = 'app@1'): void {
    const event = { specversion: '1.0', id: String(++index), source: '/ci', type, subject, data }
    gates.add(
      viewOf(
        { ...event, time: '2099-01-01T00:00:00Z', datacontenttype: 'application/json' },
        index,
        by,
        hour * HOUR,
      ),
    )
  }
  const raised = (hour: number): Reading[] =>
    gates.readings(hour * HOUR).filter(({ rule, value }) => isReached(DEFAULT_RULES, rule, value))
  const counts = (...hours: number[]): number[] => hours.map((hour) => raised(hour).length)
  const grant = (hour: number, by: string, subject?: string, evidence = 'security scan'): void =>
    record(hour, by, 'exception.granted', { evidence, reason: 'Private.', seconds: 100 * 3_600 }, subject)
  function snapshot(hour: number, by: string, names: string[], more: JsonObject = {}): void {
    const results = names.map((name) => ({ name, verdict: 'refused' }))
    record(
      hour,
      by,
      'snapshot.taken',
      { asked: index, part: 1, parts: 1, running: 99, results, ...more },
      'prod',
    )
  }

  it('warn of an exception for its last three days, without its reason', () => {
    grant(0, 'security')
    assert.deepEqual(counts(27, 28, 99, 100), [0, 1, 1, 0])
    assert.equal(
      raised(28)[0]!.text,
      'The exception of app@1 for security scan, granted by security, expires at 1970-01-05 04:00:00 UTC.',
    )
    assert.doesNotMatch(gates.readings(0, new Set([1]))[0]!.text, /security/)
  })

  it('end with a renewal by the same credential, or with a withdrawal', () => {
    grant(0, 'security')
    grant(30, 'stranger')
    assert.deepEqual(counts(31), [1])
    grant(32, 'security')
    assert.deepEqual(counts(33, 70), [0, 2])
    record(71, 'security', 'exception.withdrawn', {})
    assert.deepEqual(counts(72), [0])
  })

  it('are neither displaced nor broken by what another reporter records', () => {
    for (let i = 0; i < 60; i++) grant(0, 'stranger', `other@${i}`, `\n${'€'.repeat(2_000)}`)
    for (const type of ['exception.granted', 'snapshot.taken']) record(0, 'stranger', type, { results: 1 })
    grant(1, 'security')
    assert.deepEqual([raised(50).length, raised(50).at(-1)!.subject], [51, 'app@1'])
    assert.ok(raised(50).every(({ text }) => isText(text, 4_096)))
  })

  it('remind of an approval, and raise another alert at its deadline, until somebody else approves', () => {
    record(0, 'oncall', 'gate.emergency', {
      emergency: { reason: 'Outage.', approvedBy: ['*'], withinHours: 24, maxDays: 7 },
    })
    record(1, 'oncall', 'emergency.approved', {})
    record(1, 'manager', 'emergency.approved', {}, 'app@2')
    assert.deepEqual(counts(11, 12, 24), [0, 1, 1])
    assert.notEqual(raised(23)[0]!.fact, raised(24)[0]!.fact)
    record(30, 'manager', 'emergency.approved', {})
    assert.deepEqual(counts(30), [0])
  })

  it('name an image until a complete snapshot of the same reporter is without it', () => {
    snapshot(0, 'cluster', ['miner'])
    snapshot(1, 'stranger', [])
    snapshot(2, 'cluster', [], { parts: 2 })
    assert.deepEqual(
      raised(3).map(({ text }) => text),
      ['miner runs in prod without a pass.'],
    )
    snapshot(4, 'cluster', [])
    assert.deepEqual(counts(4), [0])
  })

  it('count the images beyond ten, and forget an environment after 30 days', () => {
    snapshot(0, 'cluster', [...'abcdefghijklm'])
    assert.equal(raised(0).at(-1)!.text, 'prod runs 3 more images without a pass.')
    assert.deepEqual(counts(719, 720), [11, 0])
  })
})
