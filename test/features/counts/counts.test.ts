/** `event.count` and `event.list` against a plain scan of seeded ledgers. */
import assert from 'node:assert/strict'
import { claimsOf } from '../../../node/api/entry-filter.ts'
import { FACET_VALUES_MAX, Facet } from '../../../node/features/counts/facet.ts'
import { activitiesOf } from '../../../node/features/counts/rows.ts'
import { search } from '../../../node/features/counts/search.ts'
import { Selection } from '../../../node/features/counts/selection.ts'
import { Tally } from '../../../node/features/counts/tally.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { claimsInScope, isInScope } from '../../../node/rpc/roles.ts'
import { QatError } from '../../../src/errors.ts'
import { matches } from '../../../src/ledger/pattern.ts'
import { PAYLOAD_TYPES } from '../../../src/ledger/payload-types.ts'
import { cloudEvent, DIGESTS, HOUR_MS, Ledger, openIndex, picker, START_MS } from './random-ledger.ts'

const FACETS = ['source', 'type', 'actor', 'namedActor', 'outcome', 'phase']
const SHOP = { sources: ['//shop/*'], types: ['*'] }
const EVERYTHING = { facets: [...FACETS, 'subject'], facetLimit: 100, histogram: { by: 'phase' } }

/** The matching events, the latest first. */
function plainScan(
  { views },
  { time = 'recorded', from, to, openCritical, ...wanted } = {},
  scope = undefined,
) {
  const all = views
    .filter(({ entry }) => !scope || isInScope(entry, scope))
    .flatMap((view) =>
      activitiesOf(view).map(({ event, ...activity }, position) => {
        const recorded = Date.parse(view.recorded)
        const ms = time === 'recorded' || !event.time ? recorded : Math.min(recorded, Date.parse(event.time))
        const subjects = event.id ? [event.subject] : claimsOf(view.entry).map(({ subject }) => subject)
        return {
          ...activity,
          actor:
            activity.kind === 'passed gate' ? activity.reporter : (activity.namedActor ?? activity.reporter),
          source: event.source,
          type: event.type,
          subjects,
          ms,
          index: view.index,
          position,
        }
      }),
    )
  const isOpen = (each) =>
    each.findings?.critical > 0 &&
    all.findLast(({ findings }) => findings?.series === each.findings.series) === each
  const has = (each, [name, want]) =>
    (name === 'subject' ? each.subjects : [each[name] ?? '']).some((value) =>
      Array.isArray(want) ? want.includes(value) : matches(want, value),
    )
  return all
    .filter(
      (each) => Object.entries(wanted).every((pair) => has(each, pair)) && (!openCritical || isOpen(each)),
    )
    .filter(({ ms }) => (!from || ms >= Date.parse(from)) && (!to || ms <= Date.parse(to)))
    .reverse()
    .sort((a, b) => b.ms - a.ms)
}

function randomFilter({ below, pick }, spanMs) {
  const instant = () => new Date(START_MS + below(spanMs)).toISOString()
  const choices = {
    source: () => pick(['//shop/*', '//bank/ci', ['//shop/cd', 'in-toto']]),
    type: () => pick(['deploy*', 'scan.report', '**n***o*t*e**']),
    subject: () => pick(['w*', ['w*'], 'Größe', 'sha256:*', `sha256:${DIGESTS[2]}`]),
    actor: () => pick(['dana', ['mei', 'ci']]),
    outcome: () => pick(['failure', '']),
    openCritical: () => true,
    from: instant,
    to: instant,
  }
  const chosen = Object.entries(choices).flatMap(([name, make]) => (below(6) === 0 ? [[name, make()]] : []))
  return { time: pick(['recorded', 'happened']), ...Object.fromEntries(chosen) }
}

async function listAll(list, filter, scope, limit = 7) {
  const page = await list({ ...filter, limit }, scope)
  assert.deepEqual(
    new Set(page.entries.map(({ index }) => index)),
    new Set(page.events.map(({ index }) => index)),
  )
  if (page.next === undefined) return page.events
  return [...page.events, ...(await listAll(list, { ...filter, cursor: page.next }, scope, limit))]
}

async function indexed(ledger, kv = undefined, rows = undefined) {
  const opened = openIndex(ledger, kv, rows)
  await opened.catchUp()
  return opened
}

describe('the counts of events', () => {
  for (const seed of ['one', 'two', 'three']) {
    it(`equal a plain scan, and list what they count (seed ${seed})`, async () => {
      const ledger = new Ledger(seed).grow(40)
      const { count, list, store } = await indexed(ledger)
      assert.ok(store.summaries.length > 3)
      const random = picker(seed)
      let found = 0
      for (let i = 0; i < 20; i++) {
        const filter = randomFilter(random, ledger.timeMs - START_MS)
        const scope = random.pick([
          undefined,
          undefined,
          SHOP,
          { sources: ['*'], types: ['deploy*', 'scan.*'] },
        ])
        const expected = plainScan(ledger, filter, scope)
        found += expected.length
        const histogram = { by: 'phase', buckets: 8 + random.below(90), offsetMinutes: 330 }
        const counts = await count({ ...filter, facets: FACETS, facetLimit: 100, histogram }, scope)
        const critical = expected.reduce((sum, { findings }) => sum + (findings?.critical ?? 0), 0)
        assert.deepEqual([counts.total, counts.critical, counts.partial], [expected.length, critical, false])
        for (const name of FACETS) {
          const values = [...Map.groupBy(expected, (each) => each[name] ?? '')]
            .map(([value, events]) => ({ value, count: events.length, lastMs: events[0].ms }))
            .sort((a, b) => b.count - a.count || (a.value < b.value ? -1 : 1))
          assert.deepEqual(counts.facets[name], { values, distinct: values.length, partial: false })
        }
        const { fromMs, stepMs, series } = counts.histogram
        assert.equal(
          series.flatMap((each) => each.counts).reduce((a, b) => a + b, 0),
          expected.length,
        )
        for (const { value, counts: bars } of series) {
          const own = expected.filter(({ phase = '' }) => phase === value)
          const inBar = (_, bar) => own.filter(({ ms }) => Math.floor((ms - fromMs) / stepMs) === bar).length
          assert.deepEqual(bars, bars.map(inBar))
          assert.ok(bars.length <= histogram.buckets)
        }
        const places = expected.map(({ index, position }) => ({ index, position }))
        assert.deepEqual(await listAll(list, filter, scope), places, JSON.stringify(filter))
      }
      assert.ok(found > 200, `${found} events were compared`)
    })
  }

  it('are for a limited reader those of a ledger without the other entries', async () => {
    const [whole, own] = [0, 1].map(() => new Ledger('scope').grow(40))
    own.views = own.views.filter(({ entry }) => isInScope(entry, SHOP))
    assert.ok(own.views.length < whole.views.length)
    const [all, only] = [await indexed(whole), await indexed(own)]
    for (const { index, entry } of whole.views) if (!isInScope(entry, SHOP)) all.sensitive.add(index)
    const withoutMixed = ({ mixed: _, ...rest }) => rest
    for (const params of [EVERYTHING, { openCritical: true }, { ...EVERYTHING, source: '//bank/ci' }])
      assert.deepEqual(withoutMixed(await all.count(params, SHOP)), await only.count(params))
    assert.deepEqual(withoutMixed(await all.list({ limit: 9 }, SHOP)), await only.list({ limit: 9 }))
    const missed = whole.views.flatMap(({ entry }) =>
      isInScope(entry, SHOP) ? [] : claimsInScope(entry, SHOP),
    )
    assert.ok(missed.length > 0)
    assert.equal((await all.count(EVERYTHING, SHOP)).mixed, missed.length)
  })

  it('tell only source, type and time of a sensitive entry', async () => {
    const answers = []
    for (const [subject, actor, outcome] of [
      ['salaries', 'eve', 'failure'],
      ['web', 'dana', 'success'],
    ]) {
      const secret = cloudEvent({ id: 'secret', type: 'deploy', subject, data: { actor, outcome } })
      const ledger = new Ledger('sensitive').grow(5).addBlock([[PAYLOAD_TYPES.event, secret]])
      const { count, sensitive } = await indexed(ledger)
      sensitive.add(ledger.views.at(-1).index)
      const filters = [{}, { actor: 'eve' }, { subject: 'sal*' }, { outcome: 'failure' }]
      answers.push(await Promise.all(filters.map((filter) => count({ ...EVERYTHING, ...filter }))))
      assert.deepEqual([answers.at(-1)[0].total, answers.at(-1)[0].withheld], [plainScan(ledger).length, 1])
    }
    assert.deepEqual(answers[0], answers[1])
  })

  it('begin days at the midnight of the reader', async () => {
    const { count } = await indexed(new Ledger('days').grow(5))
    const to = new Date(START_MS + 150 * HOUR_MS).toISOString()
    const { histogram } = await count({ to, histogram: { buckets: 8, offsetMinutes: -300 } })
    assert.deepEqual([histogram.fromMs, histogram.stepMs], [START_MS - 19 * HOUR_MS, 24 * HOUR_MS])
    const extreme = { from: '0001-01-01T00:00:00Z', to: '9999-12-31T23:59:59Z', histogram: { buckets: 8 } }
    assert.ok((await count(extreme)).histogram.series[0].counts.length <= 8)
  })

  it('follow a bounded number of values, each exactly', () => {
    const facet = new Facet()
    const rows = Uint16Array.from({ length: 6_000 }, (_, i) => i)
    for (const prefix of ['a', 'b', 'c']) {
      const values = [...rows].map((row) => (row === rows.length - 1 ? 'often' : `${prefix}${row}`))
      facet.add({ ids: rows, values }, new Float64Array(rows.length), rows)
    }
    const values = [{ value: 'often', count: 3, lastMs: 0 }]
    assert.deepEqual(facet.view(1, 'count'), { values, distinct: FACET_VALUES_MAX, partial: true })
  })

  it('say when they are behind, or have left out old segments', async () => {
    const ledger = new Ledger('partial').grow(40)
    const { index, count, catchUp } = openIndex(ledger)
    await index.step()
    const early = await count()
    assert.ok(early.indexed < early.size)
    assert.equal(early.total, plainScan(ledger).filter((each) => each.index < early.indexed).length)
    await catchUp()
    const selection = new Selection({})
    const tally = new Tally(selection, {})
    const { partial } = await search({ index, clock: systemClock, onRead: () => {} }, selection, tally, 2)
    assert.ok(partial && tally.view().total < plainScan(ledger).length)
  })
})

describe('the index of events', () => {
  const fresh = async (ledger) => (await indexed(ledger)).count(EVERYTHING)

  it('counts nothing twice after crashes and failed writes', async () => {
    const ledger = new Ledger('crashes')
    const { below } = picker('crashes')
    const { kv } = openIndex(ledger)
    let failures = 0
    for (let start = 0; start < 12; start++) {
      ledger.grow(4)
      const { index } = openIndex(ledger, kv)
      for (let step = below(8); step > 0; step--) {
        kv.failure = below(3) === 0 ? new Error('The disk is full.') : undefined
        await index.step().catch(() => failures++)
      }
    }
    kv.failure = undefined
    assert.ok(failures > 0 && kv.map.size > 0)
    assert.deepEqual(await (await indexed(ledger, kv)).count(EVERYTHING), await fresh(ledger))
  })

  it('is rebuilt for a shorter or another ledger, and if it is corrupt', async () => {
    for (const other of [new Ledger('first').grow(10), new Ledger('second').grow(50)]) {
      const { kv } = await indexed(new Ledger('first').grow(40))
      assert.deepEqual(await (await indexed(other, kv)).count(EVERYTHING), await fresh(other))
    }
    const ledger = new Ledger('corrupt').grow(20)
    const { kv, count, catchUp } = await indexed(ledger)
    const { get } = kv
    kv.get = () => Promise.reject(new QatError('store-damaged', 'A checksum is wrong.'))
    assert.equal((await count()).partial, true)
    kv.get = get
    await catchUp()
    assert.deepEqual(await count(EVERYTHING), await fresh(ledger))
  })

  for (const crash of [false, true]) {
    it(`forgets what retention prunes${crash ? ', also if the node crashes in between' : ''}`, async () => {
      const gone = (id) => [
        PAYLOAD_TYPES.event,
        cloudEvent({ id, subject: 'old-subject', data: { actor: 'old-actor' } }),
      ]
      const ledger = new Ledger('pruned')
        .addBlock([gone('a')])
        .grow(20)
        .addBlock([gone('b')])
      let opened = await indexed(ledger)
      const isStored = () =>
        [...opened.kv.map.values()].some((value) => /old-/.test(Buffer.from(value).toString()))
      const isCounted = async () => /old-/.test(JSON.stringify(await opened.count(EVERYTHING)))
      assert.ok(isStored() && (await isCounted()))
      const isDue = ({ index, entry }) => index % 3 === 0 || atob(entry.payload).includes('old-')
      for (let height = 1; height <= ledger.height; height++) {
        const entries = ledger.prune(height, isDue)
        if (crash) opened = openIndex(ledger, opened.kv)
        await opened.index.pruned(height, crash ? 0 : entries)
        await opened.index.step()
      }
      assert.ok(!isStored() && !(await isCounted()))
      await opened.catchUp()
      assert.deepEqual(await opened.count(EVERYTHING), await fresh(ledger))
    })
  }
})
