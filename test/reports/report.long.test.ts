/** Reports from a real ledger: what they verify, what they prove, and that nobody can write markup into them. */
import assert from 'node:assert/strict'
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { readProof } from '../../node/client/proof-input.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { readControlMap } from '../../node/features/reports/controls/control-map.ts'
import {
  builtInMap,
  CONTROL_MAPS,
  type Framework,
} from '../../node/features/reports/controls/control-maps.ts'
import { type Made, makeReport } from '../../node/features/reports/make-report.ts'
import { reportPage } from '../../node/features/reports/page/report-page.ts'
import { writeReport } from '../../node/features/reports/write-report.ts'
import { ERASED_TYPE } from '../../node/features/vault/erased-event.ts'
import { readPeriod } from '../../node/history/read-period.ts'
import { RecentEvents } from '../../node/history/recent-events.ts'
import { storeFiles } from '../../node/sinks/tiles/store-files.ts'
import { utf8 } from '../../src/bytes.ts'
import { ProofError } from '../../src/errors.ts'
import { genesisState } from '../../src/ledger/chain.ts'
import { evidenceToJson } from '../../src/ledger/evidence.ts'
import { EVIDENCE_EVENT_TYPE } from '../../src/ledger/evidence-event.ts'
import { policyOf } from '../../src/ledger/membership.ts'
import type { LogToRead } from '../../src/light/open-log.ts'
import { verifyBundle } from '../../src/light/verify.ts'
import { printPolicy } from '../../src/notes/policy.ts'
import { FROM, quarter } from '../features/reports/quarter.ts'
import { exampleTwoSeals } from '../ledger/evidence-fixture.ts'
import { blockOn, entryOf, exampleGenesis, LEDGER, TIME } from '../ledger/fixture.ts'
import { fillStore, makeChain } from '../store/fixture.ts'
import { logToRead, prunedLog } from '../support/log-to-read.ts'
import { memoryKv } from '../support/memory-kv.ts'

const DAY = 86_400_000
const DAYS = 12

describe('a report', function () {
  this.timeout(60_000)
  let log: LogToRead
  let made: Made
  let scratch = ''
  const make = async (
    from: LogToRead,
    fromMs = FROM,
    toMs = FROM + DAYS * DAY,
    framework: keyof typeof CONTROL_MAPS = 'soc2',
  ) => makeReport(from, readControlMap(CONTROL_MAPS[framework]), { fromMs, toMs })
  before(async () => {
    scratch = await mkdtemp(join(tmpdir(), 'qat-report-'))
    log = await quarter(DAYS)
    made = await make(log)
  })
  after(() => rm(scratch, { recursive: true, force: true }))

  const answers = ({ report }: Made) => report.controls.flatMap((control) => control.answers)

  it('writes a page, and a proof of every entry that it counts', async () => {
    const dir = join(scratch, 'whole')
    assert.deepEqual(await writeReport(dir, made, log.policy), ['report.html', 'evidence.html'])
    assert.deepEqual((await readdir(dir)).sort(), ['evidence.html', 'populations', 'report.html'])
    const page = await readFile(join(dir, 'report.html'), 'utf8')
    const proven = new Set<number>()
    for (const bundle of (await readProof(join(dir, 'evidence.html'))).bundles(utf8(log.policy))) {
      const verdict = await verifyBundle(opensslSuite, bundle, { now: log.now() })
      assert.ok(verdict.ok)
      proven.add(verdict.proves.index)
    }
    assert.deepEqual(proven, new Set(answers(made).flatMap(({ cited }) => cited.map(({ index }) => index))))
    for (const [, index] of page.matchAll(/evidence\.html#entry-(\d+)/g)) assert.ok(proven.has(Number(index)))
    assert.match(page, /All \d+ entries that the answers cite are proven in evidence\.html/)
  })

  it('has the same built-in controls with and without the schema check', () => {
    for (const [name, file] of Object.entries(CONTROL_MAPS))
      assert.deepEqual(builtInMap(name as Framework), readControlMap(file))
  })

  it('gives the same answers for a part of the period, counted from the same entries', async () => {
    const [first, second] = [await make(log, FROM, FROM + 5 * DAY), await make(log, FROM + 5 * DAY)]
    const events = ({ report }: Made) => report.period.log.events
    assert.equal(events(first) + events(second), events(made))
    assert.ok(events(first) > 0 && events(second) > 0)
  })

  it('counts decisions of the administrators by their signatures, and not by what an event calls itself', async () => {
    const gdpr = await make(log, FROM, FROM + DAYS * DAY, 'gdpr')
    const erased = answers(gdpr).find(({ question }) => question.startsWith('What was erased'))!
    assert.deepEqual(
      erased.cited.map(({ subject, reporter }) => [subject, reporter]),
      [['case 7', 'administrators of the ledger']],
    )
    const dir = join(scratch, 'gdpr')
    assert.ok((await writeReport(dir, gdpr, log.policy)).includes('evidence.html'))
  })

  it('believes no submitter who speaks for nodes, for others, or of lies that are not proven', async () => {
    const genesis = await exampleGenesis()
    const about = { type: EVIDENCE_EVENT_TYPE, ledger: LEDGER }
    const proven = { ...about, id: 'true', subject: 'bob', data: evidenceToJson(await exampleTwoSeals()) }
    const entries = [
      await entryOf({ ...about, id: 'false', subject: 'ada', data: {} }),
      await entryOf({ ...proven, authid: 'alice' }),
      await entryOf({ type: ERASED_TYPE, id: 'erased', subject: 'case 7' }),
    ]
    const block = await blockOn(genesisState(genesis), entries)
    const { events } = await readPeriod(await logToRead({ genesis, blocks: [{ block, entries }] }), {
      fromMs: TIME,
      toMs: TIME + DAY,
    })
    assert.deepEqual(
      events.map(({ type, subject, reporter }) => [type, subject, reporter]),
      [
        [`not proven: ${EVIDENCE_EVENT_TYPE}`, 'ada', 'ci'],
        [EVIDENCE_EVENT_TYPE, 'ada', 'ci'],
        [`not by a node: ${ERASED_TYPE}`, 'case 7', 'ci'],
      ],
    )
  })

  it('proves changes of the members, also to a reader whose policy is older', async () => {
    const chain = await makeChain(4, 3, 2)
    const policy = printPolicy(policyOf(LEDGER, chain.genesis.membership))
    const read = await storeFiles(await fillStore(memoryKv(), chain))
    const changed = await make({ ...log, read, policy, now: () => TIME + 120_000 }, TIME, TIME + DAY)
    const { cited } = answers(changed)[0]!
    assert.deepEqual(
      cited.map(({ subject, reporter }) => [subject, reporter]),
      [['submitter cd', 'the ledger']],
    )
    const files = await writeReport(join(scratch, 'changed'), changed, policy)
    assert.ok(files.includes('evidence.html'))
  })

  it('reads on as the log grows, and refuses another history', async () => {
    const chain = await makeChain(6, 3)
    const policy = printPolicy(policyOf(LEDGER, chain.genesis.membership))
    const filesOf = async (blocks: typeof chain, applied?: number) =>
      storeFiles(await fillStore(memoryKv(), blocks, applied))
    const whole = await filesOf(chain)
    let read = await filesOf(chain, 3)
    const source = { ...log, read: (path: string) => read(path), policy, now: () => TIME + 120_000 }
    const recent = new RecentEvents(source, 1)
    await recent.read()
    const { events, size } = recent
    const early = events.length
    read = whole
    await recent.read()
    const anew = new RecentEvents(source, 1)
    await anew.read()
    assert.ok(early > 0 && early < events.length && size < recent.size)
    assert.deepEqual(events, anew.events)
    read = await filesOf(await makeChain(9, 3, 4))
    await assert.rejects(recent.read())
    assert.deepEqual(events, anew.events)
  })

  it('reports on what is left of a log whose oldest entries were pruned', async () => {
    const chain = await makeChain(6, 100, 0, [1, 2, 3, 4, 5, 6])
    const pruned = await prunedLog(chain, 1)
    const whole = { ...(await logToRead(pruned.chain)), now: pruned.now }
    const { report } = await make(pruned, TIME, TIME + DAY)
    const isWhole = async (source: LogToRead) => {
      const recent = new RecentEvents(source, 3)
      await recent.read()
      return recent.isWhole
    }
    assert.deepEqual([await isWhole(pruned), await isWhole(whole)], [false, true])
    assert.deepEqual([report.period.log.firstBlock, report.period.log.events], [4, 300])
    const page = reportPage(report, '')
    assert.match(page, /It begins on 2026-01-31 12:00 UTC/)
    assert.match(page, /This report is incomplete.* before 2026-01-31 12:00 UTC were pruned/)
    assert.doesNotMatch(page, /No record of the period is missing|class="found evidence"/)
    const later = await make(pruned, TIME + 31 * DAY, TIME + 32 * DAY)
    assert.doesNotMatch(reportPage(later.report, ''), /incomplete/)

    // The search for the beginning of a period skips a missing bundle, also if the log begins intact.
    const inside = await prunedLog(chain, 4)
    const holed: LogToRead = {
      ...inside,
      read: async (path) => (path === 'minimum-index' ? undefined : inside.read(path)),
    }
    const fromMs = TIME + 1_500
    const seen = async (given: LogToRead) => {
      const source = { ...given, now: () => fromMs + 2 * DAY }
      const recent = new RecentEvents(source, 2)
      await recent.read()
      const { prunedToMs } = await readPeriod(source, { fromMs, toMs: fromMs + DAY, marginMs: 0 })
      return [recent.isWhole, prunedToMs !== undefined]
    }
    assert.deepEqual(await seen(whole), [true, false])
    assert.deepEqual(await seen(holed), [false, true])
  })

  it('does not claim to cover what is older than a pruned entry', async () => {
    const { report } = await make(await prunedLog(await makeChain(9, 100), 7), TIME, TIME + DAY)
    assert.deepEqual([report.period.log.firstBlock, report.period.log.events], [9, 100])
    assert.match(reportPage(report, ''), /It begins on/)
  })

  it('limits its evidence to the time that the ledger covers, and has none if the view is stale', async () => {
    const source = await logToRead(await makeChain(2, 2, 0, [1, 2]))
    const pageAt = async (nowMs: number, toMs: number) =>
      reportPage((await make({ ...source, now: () => nowMs }, TIME, toMs)).report, '')
    const idle = await pageAt(TIME + DAY / 2, TIME + DAY / 2)
    assert.match(idle, /✓ Evidence<\/span><br><small>until 2026-01-31 12:00 UTC/)
    assert.doesNotMatch(idle, /incomplete|No record of the period is missing/)
    const stale = await pageAt(TIME + 8 * DAY, TIME + DAY / 2)
    assert.match(stale, /This report is incomplete.* ends on 2026-01-31 12:00 UTC/)
    assert.doesNotMatch(stale, /class="found evidence"/)
    assert.match(await pageAt(TIME + 8 * DAY, TIME + 2_000), /✓ Evidence<\/span><\/td>/)
  })

  it('says of an empty period that nothing was recorded, and proves nothing', async () => {
    const empty = await make(log, FROM - 400 * DAY, FROM - 300 * DAY)
    assert.ok(answers(empty).every(({ found }) => found === 'gap'))
    assert.equal(empty.evidence, undefined)
    const page = reportPage(empty.report, '')
    assert.match(page, /It begins on 2025-09-11/)
    assert.doesNotMatch(page, /incomplete/)
    assert.match(page, /Nothing was recorded in this period/)
  })

  it('is refused if the source changes a byte, or has another ledger than the policy', async () => {
    const read: LogToRead['read'] = async (path) => {
      const bytes = await log.read(path)
      if (!path.startsWith('tile/entries/')) return bytes
      const changed = bytes!.slice()
      changed[changed.length - 200]! ^= 1
      return changed
    }
    await assert.rejects(make({ ...log, read }), ProofError)
    const policy = log.policy.replaceAll('audit.example/payments', 'audit.example/other')
    await assert.rejects(make({ ...log, policy }))
  })

  it('shows what events say as text', () => {
    const { controls, ...report } = made.report
    const [control, ...others] = controls
    const attack = '<script>alert(1)</script>\u202e"'
    const answer = { ...control!.answers[0]!, text: attack }
    const page = reportPage({ ...report, controls: [{ ...control!, answers: [answer] }, ...others] }, '')
    assert.ok(!page.includes('<script') && !page.includes('\u202e'))
    assert.match(page, /&lt;script&gt;alert\(1\)&lt;\/script&gt;\\u202e&quot;/)
  })
})
