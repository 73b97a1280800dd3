/** What a submitter's spool has numbered and the ledger lacks raises an alert, until it comes or somebody has seen it. */
import assert from 'node:assert/strict'
import { replay } from '../../../node/features/alerts/replay.ts'
import { DEFAULT_RULES } from '../../../node/features/alerts/rules.ts'
import { SpoolGaps } from '../../../node/features/alerts/spool-gaps.ts'
import { decodeView } from '../../../node/kernel/decoded-entries.ts'
import type { JsonObject } from '../../../src/json.ts'
import { chainEvents, type Link } from '../../../src/ledger/spool-chain.ts'
import { viewOf } from './views.ts'

const START_MS = Date.parse('2026-01-05T09:00:00Z')
const SPOOL = 'a1b2c3d4e5f60718'

/** Events 1 to `count` as they leave a spool. */
function chained(count: number, spool = SPOOL): JsonObject[] {
  let last: Link = { number: 0 }
  return Array.from({ length: count }, (_, i) => {
    const event = {
      specversion: '1.0',
      source: '//ci',
      type: 'build',
      subject: 'web',
      id: String(i),
      data: {},
    }
    const next = chainEvents([event], spool, last, '2026-01-05T09:00:00Z')
    last = next.last
    return { ...next.events[0]!, datacontenttype: 'application/json' }
  })
}

describe('gaps in spools', () => {
  const events = chained(9)
  /** The ledger gets the events with these numbers, in this order, a second apart. */
  const found = (numbers: readonly number[], submitter = 'ci', gaps = new SpoolGaps()) => {
    for (const [i, number] of numbers.entries())
      gaps.add(decodeView(viewOf(events[number - 1]!, i, submitter, START_MS + 1_000 * i)))
    return gaps
  }
  const texts = (gaps: SpoolGaps) =>
    gaps.readings(START_MS).map(({ text }) => /events? \d+( to \d+)?/.exec(text)![0])

  it('are found, also several, and close when the events come late', () => {
    assert.deepEqual(texts(found([1, 2, 3, 4])), [])
    assert.deepEqual(texts(found([1, 3, 4, 8])), ['event 2', 'events 5 to 7'])
    assert.deepEqual(texts(found([1, 3, 4, 8, 6])), ['event 2', 'event 5', 'event 7'])
    assert.deepEqual(texts(found([1, 3, 4, 8, 6, 5, 2, 7, 7])), [])
  })

  it('begin with the first event that is known', () => {
    assert.deepEqual(texts(found([5, 6, 8])), ['event 7'])
  })

  it('are those of one submitter: nobody can make or close them for another', () => {
    const gaps = found([1, 2, 4])
    found([3, 9], 'somebody else', gaps)
    assert.deepEqual(texts(gaps), ['event 3', 'events 4 to 8'])
  })

  it('are not forgotten because another submitter makes many', () => {
    const gaps = found([1, 2, 4])
    const many = chained(260)
    for (let i = 0; i < many.length; i += 2) gaps.add(decodeView(viewOf(many[i]!, i, 'mallory', START_MS)))
    assert.equal(texts(gaps).length, 100)
    for (let i = 1; i < many.length; i += 2) gaps.add(decodeView(viewOf(many[i]!, i, 'mallory', START_MS)))
    assert.deepEqual(texts(gaps), ['event 3'])
  })

  it('are still known after a restart', () => {
    const saved = JSON.parse(JSON.stringify(found([1, 3]).save()))
    assert.deepEqual(texts(found([6, 2], 'ci', new SpoolGaps(saved))), ['events 4 to 5'])
  })

  it('raise an alert after some minutes', async () => {
    async function* entries() {
      for (const [i, number] of [1, 3].entries()) yield viewOf(events[number - 1]!, i, 'ci', START_MS + i)
    }
    const options = { ledger: 'audit.example/payments', rules: DEFAULT_RULES, fromMs: START_MS }
    const until = (ms: number) => replay(entries(), { ...options, toMs: START_MS + ms })
    assert.deepEqual(await until(200_000), [])
    const [alert, ...more] = await until(1_000_000)
    assert.equal(alert?.rule, 'spool-gap')
    assert.equal(alert.subject, '//ci')
    assert.deepEqual(more, [])
  })
})
