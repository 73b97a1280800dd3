/** Required sources: their declaration, and their silences. Times are in hours. */
import assert from 'node:assert/strict'
import { rulesEvent } from '../../../node/features/alerts/alert-event.ts'
import { Alerts } from '../../../node/features/alerts/alerts.ts'
import { replay } from '../../../node/features/alerts/replay.ts'
import { ruleChangeFromJson } from '../../../node/features/alerts/rules.ts'
import { isFrom, obligationsOf, silencesOf, sourceListsIn } from '../../../node/history/model/silences.ts'
import { recordedEvent } from '../../../node/history/recorded-event.ts'
import type { Json, JsonObject } from '../../../src/json.ts'
import { viewOf } from './views.ts'

const HOUR = 3_600_000
const ledger = 'audit.example/payments'
const CI = { source: '/ci', maxSilence: '2h' }

/** @param limits by the hour of their declaration. An empty one removes the source. */
function silences(
  limits: Record<number, string>,
  times: number[],
  from: number,
  to: number,
  known = 0,
): string[] {
  const lists = Object.entries(limits).map(([hour, maxSilence], index) => ({
    ...{ index, recordedMs: Number(hour) * HOUR },
    sources: maxSilence ? [{ ...CI, maxSilence }] : [],
  }))
  const period = { fromMs: from * HOUR, toMs: to * HOUR }
  return obligationsOf(lists)
    .flatMap((each) =>
      silencesOf(
        each,
        times.map((hour) => hour * HOUR),
        period,
        known * HOUR,
      ),
    )
    .map(({ begins, fromMs, toMs, ends }) => `${begins} ${fromMs / HOUR}-${toMs / HOUR} ${ends}`)
}

describe('a required source', () => {
  it('is silent only beyond its limit', () => {
    assert.deepEqual(silences({ 0: '2h' }, [2, 4, 7, 9], 0, 10), ['event 4-7 event'])
  })

  it('is silent from its first declaration if it never reports', () => {
    assert.deepEqual(silences({ 5: '2h', 7: '2h', 9: '2h' }, [1], 0, 10), ['declaration 5-10 open'])
  })

  it('has silences that cross the limits of the period', () => {
    assert.deepEqual(silences({ 0: '2h' }, [4, 11, 30], 10, 20), ['event 4-11 event', 'event 11-20 open'])
    assert.deepEqual(silences({ 0: '2h' }, [11], 10, 12, 8), ['unknown 8-11 event'])
  })

  it('is judged by the limit of the time', () => {
    assert.deepEqual(silences({ 0: '2h', 5: '9h' }, [1, 6], 0, 10), ['event 1-6 event'])
    assert.deepEqual(silences({ 0: '2h', 2: '9h' }, [1, 6], 0, 10), [])
    assert.deepEqual(silences({ 0: '9h', 7: '2h' }, [1, 6], 0, 10), ['event 6-10 open'])
    assert.deepEqual(silences({ 0: '2h', 5: '', 9: '2h' }, [1], 0, 10), ['event 1-5 declaration'])
  })

  it('does not report through a reconciliation, unless that is its type', () => {
    const pair = { source: '/ci', type: 'reconciliation.finished' }
    assert.deepEqual(
      [CI, pair].map((required) => isFrom(required, pair)),
      [false, true],
    )
  })

  it('does not report through a check that has only begun', () => {
    for (const type of ['snapshot.asked', 'reconciliation.started']) {
      const source = '/environments/production'
      const counts = (required: object) => isFrom({ source, ...required }, { source, type })
      assert.deepEqual([{}, { type: '*' }, { type }].map(counts), [false, false, true])
    }
  })

  it("does not report through a snapshot that shares the source of a cluster's audit log", () => {
    const counts = (source: string) => isFrom({ source }, { source, type: 'snapshot.taken' })
    assert.deepEqual(['https://k8s.example', '/environments/production'].map(counts), [false, true])
  })

  it('is refused with the reason if it is malformed', () => {
    for (const [sources, message] of [
      [CI, /must be a list/],
      [[{ source: '/ci' }], /lacks "maxSilence"/],
      [[{ ...CI, reporter: 'ci' }], /reporter/],
      [[CI, CI], /twice/],
      [
        Array.from({ length: 100 }, (_, i) => ({
          ...CI,
          source: `/${i}`.padEnd(200, 's'),
          type: 't'.repeat(200),
        })),
        /Shorten/,
      ],
      ...[60, '0s', '2y', 'daily'].map((maxSilence) => [[{ ...CI, maxSilence }], /such as "30m"/]),
    ] as [Json, RegExp][])
      assert.throws(() => ruleChangeFromJson({ sources }), message)
  })

  it('is not removed by rules that omit the list, or by a submitter', () => {
    const alerts = new Alerts(ledger)
    const changes: [string, JsonObject][] = [
      ['gateway-alpha', { sources: [CI] }],
      ['gateway-bravo', {}],
      ['ci', { sources: [] }],
    ]
    const events = changes.map(([submitter, given], index) => {
      const event = rulesEvent(String(index), ruleChangeFromJson(given), 'ada', { ledger, nowMs: 0 })
      alerts.add(viewOf(event, index, submitter, 0))
      return { ...recordedEvent(event, { index, recordedMs: 0, submitter }), data: event.data as JsonObject }
    })
    assert.deepEqual(alerts.sourceLists, [{ index: 0, recordedMs: 0, sources: [CI] }])
    assert.deepEqual(sourceListsIn(events), alerts.sourceLists)
  })

  it('can be tested against past events', async () => {
    const event = {
      specversion: '1.0',
      source: '/ci',
      type: 'build',
      subject: 'web',
      time: '2026-01-31T12:00:00Z',
      datacontenttype: 'application/json',
      data: {},
    }
    async function* entries() {
      for (const hour of [1, 2, 7]) yield viewOf({ ...event, id: String(hour) }, hour, 'ci', hour * HOUR)
    }
    const found = await replay(entries(), {
      ledger,
      ...ruleChangeFromJson({ sources: [CI] }),
      fromMs: 0,
      toMs: 8 * HOUR,
    })
    assert.deepEqual(
      found.map(({ rule, sinceMs, untilMs }) => [rule, sinceMs / HOUR, Math.round(untilMs! / HOUR)]),
      [['source-overdue', 2, 7]],
    )
  })
})
