/** What is usual for a source raises no alert, and what departs from it does. */
import assert from 'node:assert/strict'
import type { EntryView } from '../../../node/api/results.ts'
import { Habits } from '../../../node/features/alerts/habits.ts'
import { replay } from '../../../node/features/alerts/replay.ts'
import { DEFAULT_RULES } from '../../../node/features/alerts/rules.ts'
import { decodeView } from '../../../node/kernel/decoded-entries.ts'
import { viewOf } from './views.ts'

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS
/** A Monday. */
const START_MS = Date.parse('2026-01-05T00:00:00Z')
const SOURCE = 'https://ci.example/builds'

interface Logged {
  readonly atMs: number
  readonly submitter: string
}

/** About eight events an hour from 9 to 17 on working days, by two submitters. */
function* officeHours(weeks: number): Generator<Logged> {
  let seed = 7
  const random = () => {
    seed = (seed * 48_271) % 2_147_483_647
    return seed / 2_147_483_647
  }
  for (let day = 0; day < 7 * weeks; day++) {
    if (day % 7 >= 5) continue
    for (let hour = 9; hour < 17; hour++) {
      const count = 4 + Math.floor(9 * random())
      for (let i = 0; i < count; i++) {
        const atMs = START_MS + day * DAY_MS + hour * HOUR_MS + Math.floor((i * HOUR_MS) / count)
        yield { atMs, submitter: random() < 0.5 ? 'ci' : 'ci-backup' }
      }
    }
  }
}

function entriesOf(logged: readonly Logged[], sourceOf = (_: number) => SOURCE): EntryView[] {
  return logged
    .toSorted((a, b) => a.atMs - b.atMs)
    .map(({ atMs, submitter }, index) => {
      const event = {
        source: sourceOf(index),
        type: 'com.example.build',
        subject: 'web',
        id: `build-${index}`,
      }
      const time = new Date(atMs).toISOString()
      const full = { specversion: '1.0', ...event, time, datacontenttype: 'application/json', data: {} }
      return viewOf(full, index, submitter, atMs)
    })
}

async function* each<T>(items: readonly T[]): AsyncGenerator<T> {
  yield* items
}

const WEEKS = 9

/** Alerts of the last two weeks, as rule and hour. */
async function replayed(logged: readonly Logged[], untilMs = 0): Promise<string[]> {
  const toMs = START_MS + WEEKS * 7 * DAY_MS + untilMs
  const fromMs = START_MS + (WEEKS - 2) * 7 * DAY_MS
  const options = { ledger: 'audit.example/payments', rules: DEFAULT_RULES, fromMs, toMs }
  const found = await replay(each(entriesOf(logged)), options)
  return found.map(({ rule, sinceMs }) => `${rule} ${new Date(sinceMs).toISOString().slice(0, 13)}`)
}

describe('habits of sources', () => {
  const usual = [...officeHours(WEEKS)]
  /** Tuesday of the last week, at midnight. */
  const tuesday = START_MS + (WEEKS - 1) * 7 * DAY_MS + DAY_MS
  const [day] = new Date(tuesday).toISOString().split('T')

  it('raise no alert as long as nothing changes, also at night and at weekends', async () => {
    assert.deepEqual(await replayed(usual), [])
  })

  it('show a burst while its hour lasts', async () => {
    const burst = Array.from({ length: 80 }, (_, i) => ({
      atMs: tuesday + 10 * HOUR_MS + i,
      submitter: 'ci',
    }))
    assert.deepEqual(await replayed([...usual, ...burst]), [`unusual-rate ${day}T10`])
  })

  it('show an event at an hour at which the source was never active', async () => {
    const atNight = { atMs: tuesday + 3 * HOUR_MS, submitter: 'ci' }
    assert.deepEqual(await replayed([...usual, atNight]), [`unusual-hour ${day}T03`])
  })

  it('show somebody new', async () => {
    const stranger = { atMs: tuesday + 11 * HOUR_MS + 1, submitter: 'mallory' }
    assert.deepEqual(await replayed([...usual, stranger]), [`unusual-actor ${day}T11`])
  })

  it('show that a source is silent for longer than over a weekend', async () => {
    // Nothing comes after the last Friday, 17:00. The usual longest pause is 65 hours.
    assert.deepEqual(await replayed(usual, 3 * DAY_MS), [])
    assert.deepEqual(await replayed(usual, 4 * DAY_MS), ['source-silent 2026-03-06T16'])
  })

  it('forget a source that has stopped for good', () => {
    const habits = new Habits()
    for (const entry of entriesOf(usual)) habits.add(decodeView(entry))
    const last = usual.at(-1)!.atMs
    const rulesAfter = (ms: number) => habits.readings(last + ms).map(({ rule }) => rule)
    assert.deepEqual(rulesAfter(55 * DAY_MS), ['source-silent'])
    assert.deepEqual(rulesAfter(57 * DAY_MS), [])
  })

  it('outlast any number of new sources', () => {
    const habits = new Habits()
    for (const entry of entriesOf(usual)) habits.add(decodeView(entry))
    const last = usual.at(-1)!.atMs
    const flood = Array.from({ length: 500 }, (_, i) => ({ atMs: last + i, submitter: 'mallory' }))
    for (const entry of entriesOf(flood, (i) => `https://ci.example/${i}`)) habits.add(decodeView(entry))
    assert.deepEqual(
      habits.readings(last + 5 * DAY_MS).map(({ rule, subject }) => [rule, subject]),
      [['source-silent', SOURCE]],
    )
    assert.equal(habits.save().sources.length, 200)
  })

  it('are the same after they were saved and read', () => {
    const entries = entriesOf(usual)
    const [whole, first] = [new Habits(), new Habits()]
    for (const entry of entries) whole.add(decodeView(entry))
    for (const entry of entries.slice(0, 1_000)) first.add(decodeView(entry))
    const second = new Habits(JSON.parse(JSON.stringify(first.save())))
    for (const entry of entries.slice(1_000)) second.add(decodeView(entry))
    const later = START_MS + (WEEKS * 7 + 5) * DAY_MS
    assert.ok(whole.readings(later).length > 0)
    assert.deepEqual(second.readings(later), whole.readings(later))
  })
})
